# Merged into vaultyard.yaml for production. The rehearsal uses it too, without buckets, DNS records or load balancer.
spec:
  servers:
    replicas: 3
  keys:
    encryption:
      awsKms: {keyId: alias/vault-production, region: %region%}
    store:
      s3: {bucket: vault-%account%-production-keys, region: %region%}
  certificates:
    backup: true
  snapshots:
    interval: 1h
    retain: 48
    restoreTest: {interval: 24h}
    store:
      s3: {bucket: vault-%account%-production-snapshots, region: %region%}
  audit:
    # Collect the output of containers, for example with CloudWatch Container Insights.
    stdout: {}
  dns:
    host: vault.%domain%
