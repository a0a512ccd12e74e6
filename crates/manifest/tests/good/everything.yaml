# Every field that this version supports.
apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata:
  name: trial
  namespace: vault
  labels: {team: payments}
  annotations:
    example.com/note: |
      Two lines
      of text.
spec:
  servers:
    software: openbao
    version: 2.7.2
    replicas: 5
    zones: [a, b, c]
    storage: {raft: {size: 1.5Gi, performanceMultiplier: 5, storageClassName: fast}}
    binary: /opt/openbao/bin/bao
    configuration:
      ui: true
      log_level: debug
      max_lease_ttl: 87600h
      default_max_request_duration: 90s
      nested: {numbers: [1, -2, 3.5], nothing: null}
    environment: {HTTPS_PROXY: "https://out.example:3128"}
    serviceAccount:
      annotations: {iam.gke.io/gcp-service-account: vault@p.iam.gserviceaccount.com}
    resources:
      requests: {cpu: 500m, memory: 4Gi}
      limits: {cpu: 2, memory: "6442450944"}
  keys:
    shares: 1
    threshold: 1
    encryption: {local: {}}
    store: {directory: {path: /var/lib/keys}}
    filesSecret: handed-over
  certificates:
    servers: {privateCa: {lifetime: 24h}}
    public: {privateCa: {lifetime: 1h30m}}
  dns:
    zone: trial.test
    host: secrets.trial.test
    provider: {embedded: {}}
    policy: sync
  ingress:
    proxy:
      maxInFlight: 20
      hold: 5s
      maxHeld: 0
      maxHeldBytes: 64Mi
      trustedProxies: [10.0.0.0/8, "::1"]
      proxyProtocol: true
      open: [metrics, step-down]
  settings: [settings.yaml, teams]
  settingsOverlay: production.yaml
  settingsSecrets:
    oidc-client: {file: /run/secrets/oidc}
  images: {}
