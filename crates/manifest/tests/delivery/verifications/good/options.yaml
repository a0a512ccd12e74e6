apiVersion: vaultyard.dev/v1alpha1
kind: Verification
metadata: {name: vault}
spec:
  checks:
  - name: the smoke tests pass
    login:
      tokenFile: /etc/vault/{environment}.token
    command: [./smoke.sh, "{environment}"]
    retries: 2
    inRehearsal: false
  - {name: version 1, login: {tokenFile: /t}, keyValue: {path: smoke, version: 1}}
