# These checks run after each change in every environment. They need no credentials, so they also pass on a new cluster.
# For checks that log in and use secrets, see docs/delivery.md.
apiVersion: vaultyard.dev/v1alpha1
kind: Verification
metadata:
  name: vault
spec:
  checks:
  - name: the leader is healthy
    request: {path: sys/health}
    within: 5s
  - name: a request without a token is denied
    request:
      path: sys/mounts
      expect: {status: 403}
  - name: the certificate is valid for another day
    servedCertificate: {validFor: 24h}
