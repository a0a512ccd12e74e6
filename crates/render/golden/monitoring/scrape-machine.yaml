scrape_configs:
- job_name: vaultyard-production-vault
  scrape_interval: 30s
  static_configs:
  - targets:
    - 127.0.0.10:8202
    labels:
      vaultyard_cluster: production/vault
  - targets:
    - 127.0.0.10:8202
    labels:
      vaultyard_cluster: production/vault
      job: vault
      instance: vault-0
      __metrics_path__: /metrics/vault-0
  - targets:
    - 127.0.0.10:8202
    labels:
      vaultyard_cluster: production/vault
      job: vault
      instance: vault-1
      __metrics_path__: /metrics/vault-1
  - targets:
    - 127.0.0.10:8202
    labels:
      vaultyard_cluster: production/vault
      job: vault
      instance: vault-2
      __metrics_path__: /metrics/vault-2
