apiVersion: vaultyard.dev/v1alpha1
kind: VaultSettings
metadata: {name: x}
