# A production cluster on GKE, with Cloud KMS, Cloud Storage, Cloud DNS and a certificate from Let's Encrypt.
#
# Replace the project, region, buckets and domain. Then print the Google Cloud resources that must exist first:
#
#   vaultyard render --target kubernetes --prerequisites terraform -f examples/gke-production.yaml
apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata:
  name: vault
  namespace: vault
spec:
  servers:
    version: 2.7.2
    replicas: 3
    # One server per zone, so that a zone outage does not cost the quorum.
    zones: [europe-west1-b, europe-west1-c, europe-west1-d]
    storage:
      raft: {size: 20Gi, storageClassName: premium-rwo}
    resources:
      requests: {cpu: 500m, memory: 1Gi}
      limits: {memory: 2Gi}
    serviceAccount:
      annotations:
        # Workload Identity: this account needs access to the KMS key and both buckets.
        iam.gke.io/gcp-service-account: vault-servers@my-project.iam.gserviceaccount.com
  keys:
    # The unseal keys are encrypted with Cloud KMS and stored outside the cluster.
    encryption:
      googleKms:
        key: projects/my-project/locations/europe-west1/keyRings/vault/cryptoKeys/unseal-keys
    store:
      googleStorage: {bucket: my-project-vault-keys}
  snapshots:
    interval: 1h
    retain: 48
    store:
      googleStorage: {bucket: my-project-vault-snapshots}
    restoreTest:
      interval: 24h
  audit:
    # Cloud Logging collects the output of containers; see docs/audit.md.
    stdout: {}
  dns:
    zone: example.com
    host: vault.example.com
    # The certificates controller needs roles/dns.admin; see docs/names.md.
    provider:
      googleCloudDns: {project: my-project}
  certificates:
    backup: true
    public:
      acme: {email: platform@example.com, challenge: dns-01}
  ingress:
    # An external load balancer. Use gce-internal to stay within the VPC.
    className: gce
    gce:
      # The name of a reserved global address.
      staticIpName: vault
    proxy:
      # Trust X-Forwarded-For from Google's load balancers. Add the reserved address too.
      trustedProxies: [130.211.0.0/22, 35.191.0.0/16]
  monitoring:
    # Google Cloud Managed Service for Prometheus.
    podMonitoring: {}
    alerts: true
