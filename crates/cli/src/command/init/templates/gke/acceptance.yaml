# Merged into vaultyard.yaml for acceptance.
spec:
  servers:
    replicas: 1
  keys:
    encryption:
      googleKms:
        key: projects/%project%/locations/%region%/keyRings/vault/cryptoKeys/acceptance
    store:
      googleStorage: {bucket: %project%-vault-acceptance-keys}
  dns:
    host: vault-acceptance.%domain%
