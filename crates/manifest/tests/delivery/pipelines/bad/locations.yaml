apiVersion: vaultyard.dev/v1alpha1
kind: Pipeline
metadata: {name: vault}
spec:
  base: vaultyard.yaml
  environments:
  - {name: a, kubernetes: {context: "", namespace: Vault}}
  - {name: b, kubernetes: gke-prod}
  - {name: c, replacesCluster: 0123456789012345}
  - {name: d, replacesCluster: 12e4567890123456}
  - {name: e, rehearses: a, kubernetes: {}, renamedFrom: f, replacesCluster: abc}
