# These checks run in each environment after every change. If one fails, the release stops and is rolled back if that
# is safe. settings.yaml creates their user.
apiVersion: vaultyard.dev/v1alpha1
kind: Verification
metadata:
  name: vault
spec:
  checks:
  - name: a user writes and reads a secret
    login:
      userpass:
        user: checks
        passwordFile: %password_file%
    keyValue: {mount: secret, path: checks/test}
  - name: that user cannot read the secrets of a team
    login:
      userpass:
        user: checks
        passwordFile: %password_file%
    request:
      path: secret/data/shop/test
      expect: {status: 403}
  - name: the certificate is valid for another day
    servedCertificate: {validFor: 24h}
