# A cluster with settings. The two secrets are files that you create; do not commit them.
apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata: {name: vault}
spec:
  settings: [settings.yaml]
  settingsSecrets:
    oidc-client: {file: /run/secrets/oidc-client}
    postgres-first: {file: /run/secrets/postgres-first}
