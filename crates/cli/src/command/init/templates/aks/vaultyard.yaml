# The document that all environments share. `vaultyard explain spec.servers` describes the fields.
apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata:
  name: vault
spec:
  servers:
    version: %version%
  certificates:
    public:
      acme:
        directory: https://acme-v02.api.letsencrypt.org/directory
        email: %email%
        challenge: dns-01
  dns:
    zone: "%domain%"
    provider:
      azureDns:
        subscriptionId: %subscription%
        resourceGroup: %resource_group%
        zone: "%domain%"
  ingress:
    # Application routing with the Gateway API, on Kubernetes 1.35 or later.
    gatewayApi: {gatewayClassName: approuting-istio}
  settings: [settings.yaml]
  settingsSecrets:
    checks-password:
      file: %password_file%
