# `vaultyard deliver` deploys each change to acceptance, rehearses it on a copy of production, and then deploys it to
# production. All three run on this machine.
apiVersion: vaultyard.dev/v1alpha1
kind: Pipeline
metadata:
  # The name selects the state directory, so it must be unique on each machine. Do not change it after a delivery.
  name: %name%
spec:
  base: vaultyard.yaml
  verification: checks.yaml
  environments:
  - name: acceptance
    overlay: acceptance.yaml
  - name: rehearsal
    rehearses: production
    after: [acceptance]
  - name: production
    overlay: production.yaml
    after: [rehearsal]
    # With these two fields, a release waits for one of the approvers. Its authors cannot approve it.
    %unless_approvals%protected: true
    %unless_approvals%approvals: {required: 1, approvers: approvers}
