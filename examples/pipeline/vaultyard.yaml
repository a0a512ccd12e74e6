# The base document, shared by all environments. Change the version and run `vaultyard deliver` to upgrade them.
apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata:
  name: vault
spec:
  servers:
    version: 2.7.2
    configuration:
      max_lease_ttl: 720h
