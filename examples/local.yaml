# Three OpenBao servers on one machine, for development and CI.
#
#   vaultyard up -f examples/local.yaml
apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata:
  name: vault
spec:
  servers:
    software: openbao
    version: 2.7.2
    replicas: 3
    # Additional settings for the servers' configuration file.
    configuration:
      max_lease_ttl: 720h
  keys:
    shares: 5
    threshold: 3
    # The key that encrypts the unseal keys is stored with the data. Do not use this in production.
    encryption:
      local: {}
  snapshots:
    interval: 6h
    retain: 4
    # Restore a snapshot into a temporary server once a day, to verify it.
    restoreTest:
      interval: 24h
