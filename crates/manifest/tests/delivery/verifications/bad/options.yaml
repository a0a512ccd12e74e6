apiVersion: vaultyard.dev/v1alpha1
kind: Verification
metadata: {name: vault}
spec:
  checks:
  - {name: retries, request: {path: sys/health}, retries: 11}
  - {name: rehearsal, request: {path: sys/health}, inRehearsal: no}
  - {name: version, login: {tokenFile: /t}, keyValue: {path: a, version: 3}}
