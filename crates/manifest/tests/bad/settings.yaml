apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata:
  name: vault
spec:
  settings: [~/settings.yaml]
  settingsSecrets:
    empty: {}
    relative: {file: password.txt}
    elsewhere: {secretKeyRef: {name: postgres, key: password}}
