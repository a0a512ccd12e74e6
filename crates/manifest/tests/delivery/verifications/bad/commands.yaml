apiVersion: vaultyard.dev/v1alpha1
kind: Verification
metadata: {name: vault}
spec:
  checks:
  - {name: empty, command: []}
  - {name: no program, command: ["", a]}
  - {name: not a list, command: ./smoke.sh}
  - {name: a number, command: [sleep, 5]}
  - {name: two probes, request: {path: sys/health}, command: [./smoke.sh]}
