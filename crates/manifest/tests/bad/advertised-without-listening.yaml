apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata:
  name: vault
spec:
  ingress: {advertiseAddress: 192.0.2.5}
