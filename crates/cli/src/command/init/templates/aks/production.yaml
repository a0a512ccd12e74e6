# Merged into vaultyard.yaml for production. The rehearsal uses it too, without buckets, DNS records or load balancer.
spec:
  servers:
    replicas: 3
    serviceAccount:
      annotations:
        # `tofu output client_ids` has the value, under vault/vault.
        azure.workload.identity/client-id: CLIENT_ID
  keys:
    encryption:
      azureKeyVault: {vaultUrl: "https://%unique%.vault.azure.net", keyName: production}
    store:
      azureBlob: {account: %unique%, container: production-keys}
  certificates:
    backup: true
  snapshots:
    interval: 1h
    retain: 48
    restoreTest: {interval: 24h}
    store:
      azureBlob: {account: %unique%, container: production-snapshots}
  audit:
    # Collect the output of containers, for example with Container insights.
    stdout: {}
  dns:
    host: vault.%domain%
    serviceAccountAnnotations:
      # `tofu output client_ids` has the value, under vault-operations/vault-certificates-controller.
      azure.workload.identity/client-id: CLIENT_ID
