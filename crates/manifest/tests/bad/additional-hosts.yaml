apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata:
  name: vault
spec:
  dns:
    zone: example.com
    provider: {rfc2136: {server: ns1.example.com}}
    additionalHosts:
      - secrets.example.com
      - 192.0.2.1
      - "2001:db8::1"
      - "*.example.com"
      - vault.example.com
      - secrets.example.com.
      - active.example.com
      - vault.example.org
