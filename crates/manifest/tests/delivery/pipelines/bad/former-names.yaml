apiVersion: vaultyard.dev/v1alpha1
kind: Pipeline
metadata: {name: vault}
spec:
  base: vaultyard.yaml
  environments:
  - {name: a, renamedFrom: a}
  - {name: b, renamedFrom: c}
  - {name: c, renamedFrom: old}
  - {name: d, renamedFrom: old}
  removed: [a, old, test, test]
