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
      googleCloudDns: %zone%
  ingress:
    # An external load balancer. `gce-internal` is reachable only from the VPC.
    className: gce
  images:
    # Images are copied here and scanned before they run.
    mirror: %mirror%
    policy:
      maximumFixableSeverity: high
      incompleteScan: refuse
  settings: [settings.yaml]
  settingsSecrets:
    checks-password:
      file: %password_file%
