apiVersion: vaultyard.dev/v1alpha1
kind: Pipeline
metadata: {name: vault}
spec:
  base: vaultyard.yaml
  environments:
  - {name: acceptance, kubernetes: {}, replacesCluster: "0123456789012345"}
  - name: production
    kubernetes: {context: "arn:aws:eks:eu-west-1:123456789012:cluster/prod_1", namespace: vault}
    renamedFrom: live
    windows:
    - {from: "09:00", until: "16:00", timeZone: Europe/Amsterdam}
    freezes:
    - {from: 2027-03-27, until: 2027-03-28, timeZone: Europe/Amsterdam, reason: Easter}
    - {from: "2027-05-01T12:00:00Z", until: 2027-05-01, timeZone: Asia/Tokyo, reason: the audit}
  removed: [test]
