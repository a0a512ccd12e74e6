# The document that all environments share. `vaultyard explain spec.servers` describes the fields.
apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata:
  name: vault
spec:
  servers:
    version: %version%
  settings: [settings.yaml]
  settingsSecrets:
    checks-password:
      file: %password_file%
