# Three servers on any Kubernetes cluster, reachable through a Service. Needs no cloud services.
#
# The unseal keys and the key that encrypts them are both stored in Secrets. For production, use a KMS and buckets, as
# in gke-production.yaml and eks.yaml.
apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata:
  name: vault
  # The servers run here, and the controllers in vault-operations.
  namespace: vault
spec:
  servers:
    version: 2.7.2
    replicas: 3
    storage:
      raft:
        # One volume per server, from the default StorageClass.
        size: 10Gi
    resources:
      requests: {cpu: 250m, memory: 512Mi}
      limits: {memory: 1Gi}
  snapshots:
    # Stored on the leader's volume.
    interval: 24h
    retain: 7
  kubernetes:
    commonLabels:
      team: platform
