# A cluster on EKS, with AWS KMS and S3. Clients connect through its Service.
#
# Create the KMS key, the buckets and the IAM role first, and replace the account, region and bucket names.
apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata:
  name: vault
  namespace: vault
spec:
  servers:
    version: 2.7.2
    replicas: 3
    # One server per zone, so that a zone outage does not cost the quorum.
    zones: [eu-central-1a, eu-central-1b, eu-central-1c]
    storage:
      # The StorageClass must exist.
      raft: {size: 20Gi, storageClassName: gp3}
    serviceAccount:
      annotations:
        # IRSA: the role must trust the ServiceAccount vault/vault, and have access to the key and both buckets.
        eks.amazonaws.com/role-arn: arn:aws:iam::111122223333:role/vault
  keys:
    # The unseal keys are encrypted with AWS KMS and stored outside the cluster.
    encryption:
      awsKms: {keyId: alias/vault-unseal-keys, region: eu-central-1}
    store:
      s3: {bucket: example-vault-keys, region: eu-central-1}
  snapshots:
    interval: 1h
    retain: 48
    store:
      s3: {bucket: example-vault-snapshots, region: eu-central-1}
    restoreTest:
      interval: 24h
  audit:
    # Requires a log agent on the nodes, such as Fluent Bit; see docs/audit.md.
    stdout: {}
  monitoring:
    # Requires prometheus-operator. Only pods in this namespace can read the metrics.
    podMonitor: {namespace: monitoring}
    alerts: true
