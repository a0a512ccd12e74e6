# `vaultyard deliver` deploys each change to acceptance, rehearses it on a copy of production, and then deploys it to
# production. All three run in the current kubeconfig context, unless you set `kubernetes.context`.
apiVersion: vaultyard.dev/v1alpha1
kind: Pipeline
metadata:
  # The name selects the state directory, so it must be unique on each machine. Do not change it after a delivery.
  name: %name%
spec:
  base: vaultyard.yaml
  verification: checks.yaml
  # Releases, approvals and logs, shared by everyone who delivers or approves.
  %unless_bucket%store:
  %unless_bucket%  s3: {prefix: pipeline, %bucket%}
  # By digest. --image and --server-image, or VAULTYARD_IMAGE and VAULTYARD_SERVER_IMAGE, override them.
  %unless_images%images:
  %unless_images%  vaultyard: %image%
  %unless_images%  server: %server_image%
  environments:
  - name: acceptance
    overlay: acceptance.yaml
    kubernetes: {namespace: vault-acceptance}
  - name: rehearsal
    rehearses: production
    after: [acceptance]
  - name: production
    overlay: production.yaml
    kubernetes: {namespace: vault}
    after: [rehearsal]
    # With these two fields, a release waits for one of the approvers. Its authors cannot approve it.
    %unless_approvals%protected: true
    %unless_approvals%approvals: {required: 1, approvers: approvers}
