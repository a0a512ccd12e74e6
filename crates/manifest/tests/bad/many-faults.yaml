apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata:
  nmae: vault
spec:
  servers:
    software: opnebao
    version: 2.7
    replicas: 2
    zones: [a, a]
    configuration:
      api_addr: https://vault.test
  keys:
    treshold: 3
    encryption: {googleKms: {}}
  certificates:
    public: {privateCa: {lifetime: 1s}}
  dns:
    zone: vault.test
    host: vault.example.com
  ingress:
    proxy: {maxInFlight: 600, proxyProtocol: true}
  settings: [~/settings.yaml]
