# Deploys each change to acceptance, rehearses it on a copy of production, and then deploys it to production.
# All three clusters run on one machine.
#
#   cd examples/pipeline && vaultyard deliver --author you@example.com
apiVersion: vaultyard.dev/v1alpha1
kind: Pipeline
metadata:
  name: vault
spec:
  base: vaultyard.yaml
  verification: checks.yaml
  environments:
  - name: acceptance
    overlay: acceptance.yaml
  # A temporary cluster, created from a new snapshot of production and destroyed afterwards.
  - name: rehearsal
    rehearses: production
    after: [acceptance]
  - name: production
    overlay: production.yaml
    after: [rehearsal]
    # Wait for `vaultyard promote RELEASE production`. To require signed approvals instead, see docs/delivery.md.
    promotion: manual
