# Merged into vaultyard.yaml for production. The rehearsal uses it too, without buckets, DNS records or load balancer.
spec:
  servers:
    replicas: 3
  keys:
    encryption:
      googleKms:
        key: projects/%project%/locations/%region%/keyRings/vault/cryptoKeys/production
    store:
      googleStorage: {bucket: %project%-vault-production-keys}
  certificates:
    backup: true
  snapshots:
    interval: 1h
    retain: 48
    restoreTest: {interval: 24h}
    store:
      googleStorage: {bucket: %project%-vault-production-snapshots}
  audit:
    # Cloud Logging collects the output of containers.
    stdout: {}
  dns:
    host: vault.%domain%
  monitoring:
    # Google Cloud Managed Service for Prometheus.
    podMonitoring: {}
    alerts: true
