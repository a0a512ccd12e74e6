---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/component: cluster-controller
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-cluster-controller
  namespace: vault
rules:
- apiGroups:
  - vaultyard.dev
  resourceNames:
  - vault
  resources:
  - vaultclusters
  verbs:
  - list
  - watch
- apiGroups:
  - vaultyard.dev
  resourceNames:
  - vault
  resources:
  - vaultclusters/status
  verbs:
  - patch
- apiGroups:
  - ""
  resourceNames:
  - vault-document
  resources:
  - configmaps
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - ""
  resourceNames:
  - vault
  - vault-servers
  resources:
  - services
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - apps
  resourceNames:
  - vault
  resources:
  - statefulsets
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - ""
  resourceNames:
  - data-vault-0
  - data-vault-1
  - data-vault-2
  - data-vault-3
  - data-vault-4
  - data-vault-5
  - data-vault-6
  - data-vault-7
  - data-vault-8
  resources:
  - persistentvolumeclaims
  verbs:
  - get
  - list
  - watch
  - patch
- apiGroups:
  - apps
  resourceNames:
  - vault
  resources:
  - statefulsets
  verbs:
  - delete
- apiGroups:
  - apps
  resourceNames:
  - vault-proxy
  resources:
  - deployments
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - policy
  resourceNames:
  - vault
  - vault-proxy
  resources:
  - poddisruptionbudgets
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - networking.k8s.io
  resourceNames:
  - vault-deny
  - vault-servers
  - vault-proxy
  resources:
  - networkpolicies
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - ""
  resourceNames:
  - vault-0
  - vault-1
  - vault-2
  - vault-3
  - vault-4
  - vault-5
  - vault-6
  - vault-7
  - vault-8
  resources:
  - pods
  verbs:
  - list
  - watch
- apiGroups:
  - ""
  resourceNames:
  - vault-0
  - vault-1
  - vault-2
  - vault-3
  - vault-4
  - vault-5
  - vault-6
  - vault-7
  - vault-8
  resources:
  - pods/eviction
  verbs:
  - create
- apiGroups:
  - discovery.k8s.io
  resources:
  - endpointslices
  verbs:
  - list
  - watch
- apiGroups:
  - ""
  resourceNames:
  - vault-event-00
  - vault-event-01
  - vault-event-02
  - vault-event-03
  - vault-event-04
  - vault-event-05
  - vault-event-06
  - vault-event-07
  - vault-event-08
  - vault-event-09
  - vault-event-10
  - vault-event-11
  - vault-event-12
  - vault-event-13
  - vault-event-14
  - vault-event-15
  resources:
  - events
  verbs:
  - create
  - patch
- apiGroups:
  - ""
  resourceNames:
  - vault-dashboard
  resources:
  - configmaps
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - monitoring.coreos.com
  resourceNames:
  - vault
  resources:
  - podmonitors
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - monitoring.coreos.com
  resourceNames:
  - vault
  resources:
  - prometheusrules
  verbs:
  - get
  - list
  - watch
  - create
  - patch
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/component: cluster-controller
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-cluster-controller
  namespace: vault-operations
spec:
  egress:
  - ports:
    - port: 8200
      protocol: TCP
    - port: 8203
      protocol: TCP
    - port: 8204
      protocol: TCP
    to:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: vault
      podSelector:
        matchLabels:
          app.kubernetes.io/component: server
          app.kubernetes.io/instance: vault
  - ports:
    - port: 8200
      protocol: TCP
    to:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: vault
      podSelector:
        matchLabels:
          app.kubernetes.io/component: proxy
          app.kubernetes.io/instance: vault
  - ports:
    - port: 53
      protocol: UDP
    - port: 53
      protocol: TCP
  - ports:
    - port: 443
      protocol: TCP
    - port: 6443
      protocol: TCP
  ingress:
  - from:
    - namespaceSelector:
        matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values:
          - monitoring
    ports:
    - port: 8204
      protocol: TCP
  podSelector:
    matchLabels:
      app.kubernetes.io/component: cluster-controller
      app.kubernetes.io/instance: vault
  policyTypes:
  - Ingress
  - Egress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/component: certificates-controller
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-certificates-controller
  namespace: vault-operations
spec:
  egress:
  - ports:
    - port: 8200
      protocol: TCP
    - port: 8203
      protocol: TCP
    - port: 8204
      protocol: TCP
    to:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: vault
      podSelector:
        matchLabels:
          app.kubernetes.io/component: server
          app.kubernetes.io/instance: vault
  - ports:
    - port: 8200
      protocol: TCP
    to:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: vault
      podSelector:
        matchLabels:
          app.kubernetes.io/component: proxy
          app.kubernetes.io/instance: vault
  - ports:
    - port: 53
      protocol: UDP
    - port: 53
      protocol: TCP
  - ports:
    - port: 443
      protocol: TCP
    - port: 6443
      protocol: TCP
  ingress:
  - from:
    - namespaceSelector:
        matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values:
          - monitoring
    ports:
    - port: 8204
      protocol: TCP
  podSelector:
    matchLabels:
      app.kubernetes.io/component: certificates-controller
      app.kubernetes.io/instance: vault
  policyTypes:
  - Ingress
  - Egress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/component: server
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-servers
  namespace: vault
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/compare-options: IgnoreExtraneous
spec:
  egress:
  - ports:
    - port: 8200
      protocol: TCP
    - port: 8201
      protocol: TCP
    - port: 8203
      protocol: TCP
    to:
    - podSelector:
        matchLabels:
          app.kubernetes.io/component: server
          app.kubernetes.io/instance: vault
  - ports:
    - port: 53
      protocol: UDP
    - port: 53
      protocol: TCP
  - ports:
    - port: 443
      protocol: TCP
    - port: 6443
      protocol: TCP
  ingress:
  - from:
    - podSelector:
        matchLabels:
          app.kubernetes.io/component: server
          app.kubernetes.io/instance: vault
    ports:
    - port: 8200
      protocol: TCP
    - port: 8201
      protocol: TCP
    - port: 8203
      protocol: TCP
  - from:
    - podSelector:
        matchLabels:
          app.kubernetes.io/component: proxy
          app.kubernetes.io/instance: vault
    ports:
    - port: 8200
      protocol: TCP
    - port: 8203
      protocol: TCP
    - port: 8205
      protocol: TCP
  - from:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: vault-operations
      podSelector:
        matchLabels:
          app.kubernetes.io/component: cluster-controller
          app.kubernetes.io/instance: vault
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: vault-operations
      podSelector:
        matchLabels:
          app.kubernetes.io/component: certificates-controller
          app.kubernetes.io/instance: vault
    ports:
    - port: 8200
      protocol: TCP
    - port: 8203
      protocol: TCP
    - port: 8204
      protocol: TCP
  - from:
    - namespaceSelector:
        matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values:
          - monitoring
    ports:
    - port: 8204
      protocol: TCP
  podSelector:
    matchLabels:
      app.kubernetes.io/component: server
      app.kubernetes.io/instance: vault
  policyTypes:
  - Ingress
  - Egress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-proxy
  namespace: vault
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/compare-options: IgnoreExtraneous
spec:
  egress:
  - ports:
    - port: 8200
      protocol: TCP
    - port: 8203
      protocol: TCP
    - port: 8205
      protocol: TCP
    to:
    - podSelector:
        matchLabels:
          app.kubernetes.io/component: server
          app.kubernetes.io/instance: vault
  - ports:
    - port: 53
      protocol: UDP
    - port: 53
      protocol: TCP
  ingress:
  - ports:
    - port: 8200
      protocol: TCP
  - from:
    - namespaceSelector:
        matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values:
          - monitoring
    ports:
    - port: 8204
      protocol: TCP
  podSelector:
    matchLabels:
      app.kubernetes.io/component: proxy
      app.kubernetes.io/instance: vault
  policyTypes:
  - Ingress
  - Egress
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
    release: prometheus
  name: vault
  namespace: vault
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/compare-options: IgnoreExtraneous
spec:
  namespaceSelector:
    matchNames:
    - vault
    - vault-operations
  selector:
    matchLabels:
      app.kubernetes.io/name: vaultyard
      app.kubernetes.io/instance: vault
  podMetricsEndpoints:
  - port: probes
    path: /metrics
    interval: 30s
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
    release: prometheus
  name: vault
  namespace: vault
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/compare-options: IgnoreExtraneous
spec:
  groups:
  - name: vaultyard-vault-vault
    interval: 30s
    rules:
    - alert: VaultyardServerSealed
      expr: vaultyard_server_sealed{namespace="vault",pod=~"vault-[0-8]"} == 1
      for: 2m
      labels:
        severity: critical
        namespace: vault
      annotations:
        summary: "{{ $labels.pod }} is sealed"
        description: >-
          Vaultyard should have unsealed it within seconds. Run `vaultyard why` for the
          cause.
        runbook_url: docs/monitoring.md#vaultyardserversealed
    - alert: VaultyardNoLeader
      expr: >-
        (sum(vaultyard_server_leader{namespace="vault",pod=~"vault-[0-8]"}) or
        vector(0)) < 1
      for: 1m
      labels:
        severity: critical
        namespace: vault
      annotations:
        summary: vault/vault has no leader
        description: >-
          The proxies hold requests and then return 503. A quorum of servers must be
          unsealed and able to reach each other.
        runbook_url: docs/monitoring.md#vaultyardnoleader
    - alert: VaultyardNotServing
      expr: >-
        max(vaultyard_server_leader{namespace="vault",pod=~"vault-[0-8]"}) >
        max(vaultyard_server_serving{namespace="vault",pod=~"vault-[0-8]"})
      for: 2m
      labels:
        severity: critical
        namespace: vault
      annotations:
        summary: The leader of vault/vault fails its test reads
        description: >-
          Clients probably receive errors too. Run `vaultyard status` for the leader's
          response.
        runbook_url: docs/monitoring.md#vaultyardnotserving
    - alert: VaultyardServersMissing
      expr: >-
        (count(vaultyard_server_sealed{namespace="vault",pod=~"vault-[0-8]"}) or
        vector(0)) < 1
      for: 5m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: vault/vault has {{ $value }} of 1 servers
        description: >-
          A server's pod or `vaultyard up` is not running, or cannot be scraped. Without
          a quorum of servers there is no leader, and no requests are served.
        runbook_url: docs/monitoring.md#vaultyardserversmissing
    - alert: VaultyardMajorityMissing
      expr: >-
        (count(vaultyard_server_sealed{namespace="vault",pod=~"vault-[0-8]"}) or
        vector(0)) < 1
      for: 2m
      labels:
        severity: critical
        namespace: vault
      annotations:
        summary: vault/vault has {{ $value }} of 1 servers
        description: >-
          A server's pod or `vaultyard up` is not running, or cannot be scraped. Without
          a quorum of servers there is no leader, and no requests are served.
        runbook_url: docs/monitoring.md#vaultyardmajoritymissing
    - alert: VaultyardServerMetricsMissing
      expr: >-
        vaultyard_server_sealed{namespace="vault",pod=~"vault-[0-8]"} == 0 unless on
        (pod) vault_core_unsealed{namespace="vault",pod=~"vault-[0-8]"}
      for: 15m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: The own metrics of {{ $labels.pod }} are missing
        description: >-
          The alerts on audit failures, latency, leases and root tokens cannot fire for
          this server.
        runbook_url: docs/monitoring.md#vaultyardservermetricsmissing
    - alert: VaultyardRequestsFailed
      expr: >-
        sum(increase(vaultyard_proxy_requests_total{outcome=~"unavailable|broken|silent",namespace="vault",pod=~"vault-proxy-.+"}[5m])) > 0
      for: 1m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: Requests to vault/vault timed out waiting for the leader, or lost it
        description: >-
          Clients received a 502, 503 or 504. The metric's `outcome` label gives the
          cause.
        runbook_url: docs/monitoring.md#vaultyardrequestsfailed
    - alert: VaultyardRequestsSlow
      expr: >-
        sum(rate(vault_core_handle_request_sum{namespace="vault",pod=~"vault-[0-8]"}[5m])) / sum(rate(vault_core_handle_request_count{namespace="vault",pod=~"vault-[0-8]"}[5m])) > 500
      for: 10m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: Requests to vault/vault take more than 500 ms on average
        description: The dashboard's latency row shows whether storage or the audit log is slow.
        runbook_url: docs/monitoring.md#vaultyardrequestsslow
    - alert: VaultyardLeaderUnsteady
      expr: >-
        max(increase(vaultyard_proxy_leader_changes_total{namespace="vault",pod=~"vault-proxy-.+"}[1h])) > 5
      for: 1m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: The leader of vault/vault is changing frequently
        description: Check for slow disks, a slow network or CPU starvation on the servers.
        runbook_url: docs/monitoring.md#vaultyardleaderunsteady
    - alert: VaultyardNoProxy
      expr: >-
        (count(vaultyard_proxy_connections{namespace="vault",pod=~"vault-proxy-.+"}) or
        vector(0)) < 1
      for: 1m
      labels:
        severity: critical
        namespace: vault
      annotations:
        summary: vault/vault has no proxy
        description: >-
          No proxy pod is running, or none can be scraped. Clients reach the servers only
          through a proxy.
        runbook_url: docs/monitoring.md#vaultyardnoproxy
    - alert: VaultyardServerCertificateEnds
      expr: >-
        min by (certificate)
        (vaultyard_certificate_expiry_timestamp_seconds{certificate=~"vault-[0-8]",namespace="vault",pod=~"vault-[0-8]|vault-proxy-.+"} - time()
        and
        vaultyard_certificate_warning_timestamp_seconds{certificate=~"vault-[0-8]",namespace="vault",pod=~"vault-[0-8]|vault-proxy-.+"} < time())
      for: 1m
      labels:
        severity: critical
        namespace: vault
      annotations:
        summary: >-
          The certificate {{ $labels.certificate }} of vault/vault expires in {{ $value |
          humanizeDuration }}
        description: >-
          Its renewal is overdue, and connections fail once it expires. Run `vaultyard
          status` for the cause.
        runbook_url: docs/monitoring.md#vaultyardservercertificateends
    - alert: VaultyardProxyCertificateEnds
      expr: >-
        min by (certificate)
        (vaultyard_certificate_expiry_timestamp_seconds{certificate=~"proxy|proxy-to-.+",namespace="vault",pod=~"vault-[0-8]|vault-proxy-.+"} -
        time() and
        vaultyard_certificate_warning_timestamp_seconds{certificate=~"proxy|proxy-to-.+",namespace="vault",pod=~"vault-[0-8]|vault-proxy-.+"} < time())
      for: 1m
      labels:
        severity: critical
        namespace: vault
      annotations:
        summary: >-
          The certificate {{ $labels.certificate }} of vault/vault expires in {{ $value |
          humanizeDuration }}
        description: >-
          Its renewal is overdue, and connections fail once it expires. Run `vaultyard
          status` for the cause.
        runbook_url: docs/monitoring.md#vaultyardproxycertificateends
    - alert: VaultyardCertificateExpiring
      expr: >-
        min by (certificate)
        (vaultyard_certificate_expiry_timestamp_seconds{certificate!~"vault-[0-8]|proxy|proxy-to-.+|public",namespace="vault",pod=~"vault-[0-8]|vault-proxy-.+"} - time() and vaultyard_certificate_warning_timestamp_seconds{certificate!~"vault-[0-8]|proxy|proxy-to-.+|public",namespace="vault",pod=~"vault-[0-8]|vault-proxy-.+"} < time())
      for: 1m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: >-
          The certificate {{ $labels.certificate }} of vault/vault expires in {{ $value |
          humanizeDuration }}
        description: It must be replaced. Run `vaultyard status` for the remedy.
        runbook_url: docs/monitoring.md#vaultyardcertificateexpiring
    - alert: VaultyardAuditFailing
      expr: >-
        increase(vault_audit_log_request_failure{namespace="vault",pod=~"vault-[0-8]"}[5m]) > 0 or increase(vault_audit_log_response_failure{namespace="vault",pod=~"vault-[0-8]"}[5m]) > 0
      for: 0s
      labels:
        severity: critical
        namespace: vault
      annotations:
        summary: "{{ $labels.pod }} cannot write its audit log"
        description: >-
          A server rejects every request that it cannot audit. Check the free space on
          its volume.
        runbook_url: docs/monitoring.md#vaultyardauditfailing
    - alert: VaultyardRootTokenGenerating
      expr: max(vaultyard_server_generating_root{namespace="vault",pod=~"vault-[0-8]"}) == 1
      for: 0s
      labels:
        severity: critical
        namespace: vault
      annotations:
        summary: A root token is being generated for vault/vault
        description: >-
          If this is not planned, cancel the attempt and check who has access to the
          leader's socket.
        runbook_url: docs/monitoring.md#vaultyardroottokengenerating
    - alert: VaultyardRootTokenCreated
      expr: >-
        count(increase(vault_token_create_root{namespace="vault",pod=~"vault-[0-8]"}[10m]) > 0 or (vault_token_create_root{namespace="vault",pod=~"vault-[0-8]"} unless vault_token_create_root{namespace="vault",pod=~"vault-[0-8]"} offset 10m))
      for: 0s
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: A root token was created in vault/vault
        description: >-
          This is expected after initialisation and `vaultyard keys generate-root`.
          Otherwise, find the request in the audit log.
        runbook_url: docs/monitoring.md#vaultyardroottokencreated
    - alert: VaultyardRootTokenCounted
      expr: >-
        sum(vault_token_count_by_policy{policy="root",namespace="vault",pod=~"vault-[0-8]"} and on (pod) vaultyard_server_leader{namespace="vault",pod=~"vault-[0-8]"} == 1) > 0
      for: 0s
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: The leader of vault/vault counts tokens with the root policy
        description: The count includes root tokens that were created without Vaultyard. Revoke them.
        runbook_url: docs/monitoring.md#vaultyardroottokencounted
    - alert: VaultyardVolumeFillingUp
      expr: >-
        vaultyard_server_volume_free_bytes{namespace="vault",pod=~"vault-[0-8]"} /
        vaultyard_server_volume_size_bytes{namespace="vault",pod=~"vault-[0-8]"} < 0.15 or
        (vaultyard_server_volume_free_bytes{namespace="vault",pod=~"vault-[0-8]"} /
        vaultyard_server_volume_size_bytes{namespace="vault",pod=~"vault-[0-8]"} < 0.4 and
        predict_linear(vaultyard_server_volume_free_bytes{namespace="vault",pod=~"vault-[0-8]"}[6h], 86400) < 0)
      for: 15m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: "The volume of {{ $labels.pod }} is filling up: {{ $value | humanizePercentage }} is free"
        description: Less than 15% is free, or the volume will be full within a day. Enlarge it.
        runbook_url: docs/monitoring.md#vaultyardvolumefillingup
    - alert: VaultyardVolumeFull
      expr: >-
        vaultyard_server_volume_free_bytes{namespace="vault",pod=~"vault-[0-8]"} <
        268435456
      for: 1m
      labels:
        severity: critical
        namespace: vault
      annotations:
        summary: The volume of {{ $labels.pod }} has only {{ $value | humanize1024 }}B free
        description: >-
          A server with a full volume can neither store data nor audit requests. Enlarge
          it now.
        runbook_url: docs/monitoring.md#vaultyardvolumefull
    - alert: VaultyardLeasesGrowing
      expr: >-
        predict_linear(vault_expire_num_leases{namespace="vault",pod=~"vault-[0-8]"}[1h], 86400) > 200000 and deriv(vault_expire_num_leases{namespace="vault",pod=~"vault-[0-8]"}[1h]) > 0 and vault_expire_num_leases{namespace="vault",pod=~"vault-[0-8]"} > 10000 and on (pod) min_over_time(vaultyard_server_leader{namespace="vault",pod=~"vault-[0-8]"}[1h]) == 1
      for: 30m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: vault/vault will have more than 200000 leases within a day
        description: >-
          A client probably logs in or requests credentials in a loop. Find it in the
          audit log.
        runbook_url: docs/monitoring.md#vaultyardleasesgrowing
  - name: vaultyard-vault-operations-vault
    interval: 30s
    rules:
    - alert: VaultyardNoClusterController
      expr: >-
        (max(vaultyard_controller_leads{namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) or vector(0)) < 1
      for: 2m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: vault-cluster-controller in vault-operations has no active pod
        description: >-
          Servers and proxies keep running, but drift is not corrected, changes to the
          document are not applied, and the status is not updated.
        runbook_url: docs/monitoring.md#vaultyardnoclustercontroller
    - alert: VaultyardNoCertificatesController
      expr: >-
        (max(vaultyard_controller_leads{namespace="vault-operations",pod=~"vault-certificates-controller-.+"}) or vector(0)) < 1
      for: 2m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: vault-certificates-controller in vault-operations has no active pod
        description: >-
          Certificates are not being renewed. Servers and proxies keep running until
          their certificates expire.
        runbook_url: docs/monitoring.md#vaultyardnocertificatescontroller
    - alert: VaultyardDriftCorrected
      expr: >-
        sum(increase(vaultyard_drift_corrected_total{namespace="vault-operations",pod=~"vault-cluster-controller-.+"}[15m])) > 0
      for: 0s
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: Objects of vault/vault were changed externally and were reverted
        description: >-
          A user or another controller is changing the cluster's objects. The
          VaultCluster's DriftCorrected condition shows which.
        runbook_url: docs/monitoring.md#vaultyarddriftcorrected
    - alert: VaultyardPublicCertificateExpiring
      expr: >-
        min by (certificate)
        (vaultyard_certificate_expiry_timestamp_seconds{namespace="vault-operations",pod=~"vault-certificates-controller-.+"} - time() and
        vaultyard_certificate_warning_timestamp_seconds{namespace="vault-operations",pod=~"vault-certificates-controller-.+"} < time())
      for: 1m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: >-
          The certificate {{ $labels.certificate }} of vault/vault expires in {{ $value |
          humanizeDuration }}
        description: It must be replaced. Run `vaultyard status` for the remedy.
        runbook_url: docs/monitoring.md#vaultyardpubliccertificateexpiring
    - alert: VaultyardQuorumLost
      expr: >-
        max by (reason)
        (vaultyard_condition{type="Quorum",status="False",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 1m
      labels:
        severity: critical
        namespace: vault
      annotations:
        summary: "vault/vault: quorum lost ({{ $labels.reason }})"
        description: "ServersUnavailable: quorum returns when the unreachable or sealed servers do. DataLost: too many servers have no data. `vaultyard status` names the servers, and `vaultyard recover` rebuilds quorum from a surviving server."
        runbook_url: docs/monitoring.md#vaultyardquorumlost
    - alert: VaultyardNotReady
      expr: >-
        max(vaultyard_condition{type="Ready",status="False",reason!="Upgrading",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 15m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: "vault/vault: the cluster is not ready"
        description: It may still serve clients. Run `vaultyard status` for the cause.
        runbook_url: docs/monitoring.md#vaultyardnotready
    - alert: VaultyardClusterSealed
      expr: >-
        max(vaultyard_condition{type="Sealed",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 0s
      labels:
        severity: critical
        namespace: vault
      annotations:
        summary: "vault/vault: an operator has sealed the cluster"
        description: >-
          No requests are served. `vaultyard status` shows who sealed it and why, and
          `vaultyard unseal` unseals it.
        runbook_url: docs/monitoring.md#vaultyardclustersealed
    - alert: VaultyardPaused
      expr: >-
        max(vaultyard_condition{type="Paused",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 0s
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: "vault/vault: automation is paused"
        description: >-
          Rollouts, drift correction and restarts of hung servers are suspended.
          `vaultyard status` shows who paused them and until when, and `vaultyard resume` resumes
          them.
        runbook_url: docs/monitoring.md#vaultyardpaused
    - alert: VaultyardCapacityLow
      expr: >-
        max by (reason)
        (vaultyard_condition{type="WithinCapacity",status="False",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 15m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: "vault/vault: storage, leases or tokens are near a limit ({{ $labels.reason }})"
        description: "`vaultyard status` shows the figures and the remedy."
        runbook_url: docs/monitoring.md#vaultyardcapacitylow
    - alert: VaultyardSnapshotNotRestored
      expr: >-
        max(vaultyard_condition{type="SnapshotRestored",status="False",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 1h
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: "vault/vault: the last restore test failed"
        description: >-
          The cluster may not be restorable from its snapshots. Run `vaultyard status`
          for the cause, and `vaultyard snapshot verify --restore` to repeat the test.
        runbook_url: docs/monitoring.md#vaultyardsnapshotnotrestored
    - alert: VaultyardPublicCertificateNotServed
      expr: >-
        max(vaultyard_condition{type="PublicCertificate",status="False",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 30m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: "vault/vault: the public certificate is not served"
        description: >-
          Clients of `spec.dns.host` may reject the connection. Run `vaultyard status`
          for the cause.
        runbook_url: docs/monitoring.md#vaultyardpubliccertificatenotserved
    - alert: VaultyardDnsRecordsNotPublished
      expr: >-
        max(vaultyard_condition{type="NamesPublished",status="False",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 30m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: "vault/vault: DNS records are not published"
        description: Run `vaultyard dns` for the answer of each name server.
        runbook_url: docs/monitoring.md#vaultyarddnsrecordsnotpublished
    - alert: VaultyardKeysUnreadable
      expr: >-
        max(vaultyard_condition{type="KeysKept",status="False",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 1m
      labels:
        severity: critical
        namespace: vault
      annotations:
        summary: "vault/vault: the unseal keys cannot be read"
        description: >-
          A server that restarts stays sealed. Restart nothing until the keys are
          restored. Run `vaultyard status` for the cause.
        runbook_url: docs/monitoring.md#vaultyardkeysunreadable
    - alert: VaultyardStoreNotOwned
      expr: >-
        max(vaultyard_condition{type="StoresOwned",status="False",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 15m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: "vault/vault: a store has another owner, or an unknown one"
        description: >-
          Keys or snapshots may not be written to it. `vaultyard status` names the store
          and its owner.
        runbook_url: docs/monitoring.md#vaultyardstorenotowned
    - alert: VaultyardRootTokenInUse
      expr: >-
        max(vaultyard_condition{type="RootTokenRevoked",reason="Generated",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 1m
      labels:
        severity: critical
        namespace: vault
      annotations:
        summary: "vault/vault: a root token is valid"
        description: "`vaultyard status` shows its accessor and the command that revokes it."
        runbook_url: docs/monitoring.md#vaultyardroottokeninuse
    - alert: VaultyardLoginsFailing
      expr: >-
        max(vaultyard_condition{type=~"RootTokenRevoked|ServiceAccountLogins",reason=~"Pending|Refused",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 15m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: "vault/vault: the logins of Vaultyard do not work"
        description: >-
          Vaultyard cannot take snapshots or manage the cluster without them. Run
          `vaultyard status` for the cause.
        runbook_url: docs/monitoring.md#vaultyardloginsfailing
    - alert: VaultyardSealUndone
      expr: >-
        max(vaultyard_condition{type="SealUndone",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 0s
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: "vault/vault: a running server was sealed, and Vaultyard unsealed it"
        description: To keep the cluster sealed, run `vaultyard seal --reason TEXT`.
        runbook_url: docs/monitoring.md#vaultyardsealundone
    - alert: VaultyardAuditNotDelivered
      expr: >-
        max(vaultyard_condition{type="AuditDelivered",reason="Failing",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 5m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: "vault/vault: an audit device does not receive its entries"
        description: >-
          The entries wait on the server's volume until rotation deletes them. `vaultyard
          status` names the device and the error.
        runbook_url: docs/monitoring.md#vaultyardauditnotdelivered
    - alert: VaultyardAuditEntriesLost
      expr: >-
        max(vaultyard_condition{type="AuditDelivered",reason="EntriesLost",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 0s
      labels:
        severity: critical
        namespace: vault
      annotations:
        summary: "vault/vault: audit entries were deleted before a device received them"
        description: The device's log has a gap. `vaultyard status` names the device.
        runbook_url: docs/monitoring.md#vaultyardauditentrieslost
    - alert: VaultyardServerVulnerable
      expr: >-
        max(vaultyard_condition{type="KnownVulnerabilities",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 1h
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: "vault/vault: the server version has known vulnerabilities"
        description: "`vaultyard status` names the version that fixes them."
        runbook_url: docs/monitoring.md#vaultyardservervulnerable
    - alert: VaultyardImageRefused
      expr: >-
        max(vaultyard_condition{type="ImagesAllowed",reason="Refused",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 1m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: "vault/vault: a running image or binary violates the policy"
        description: >-
          Nothing was stopped. `vaultyard status` shows the vulnerability and the command
          that upgrades to a fixed version.
        runbook_url: docs/monitoring.md#vaultyardimagerefused
    - alert: VaultyardImagesNotChecked
      expr: >-
        max(vaultyard_condition{type="ImagesAllowed",reason="NotKnown",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 1h
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: "vault/vault: images cannot be checked for vulnerabilities"
        description: Images or advisories cannot be fetched. Run `vaultyard status` for the cause.
        runbook_url: docs/monitoring.md#vaultyardimagesnotchecked
    - alert: VaultyardRolloutFrozen
      expr: >-
        max(vaultyard_condition{type="RolledOut",reason="Frozen",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 1m
      labels:
        severity: critical
        namespace: vault
      annotations:
        summary: "vault/vault: the rollout is frozen"
        description: >-
          The document cannot be applied, or an updated server did not become healthy. No
          other server will be changed. Run `vaultyard why` for details, then `vaultyard
          apply` to resume, or `vaultyard rollback` to roll back if that is safe.
        runbook_url: docs/monitoring.md#vaultyardrolloutfrozen
    - alert: VaultyardRolloutSlow
      expr: >-
        max(vaultyard_condition{type=~"RolledOut|PluginsRunning",reason="Progressing",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 1h
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: "vault/vault: a rollout has not finished"
        description: "`vaultyard status` shows what it is waiting for."
        runbook_url: docs/monitoring.md#vaultyardrolloutslow
    - alert: VaultyardPluginFailed
      expr: >-
        max(vaultyard_condition{type="PluginsRunning",reason="Failed",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 5m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: "vault/vault: a plugin has failed"
        description: Its mounts may not work. Run `vaultyard plugins` for the cause.
        runbook_url: docs/monitoring.md#vaultyardpluginfailed
    - alert: VaultyardSettingsDrifted
      expr: >-
        max(vaultyard_condition{type="SettingsInSync",status="False",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 5m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: "vault/vault: settings were changed outside Vaultyard, or cannot be checked"
        description: >-
          Run `vaultyard status` for the paths, `vaultyard settings plan` for the
          differences, and `vaultyard settings apply` to revert them. The audit log shows who made
          the change.
        runbook_url: docs/monitoring.md#vaultyardsettingsdrifted
    - alert: VaultyardProxiesNotSpread
      expr: >-
        max by (reason)
        (vaultyard_condition{type="ProxiesSpread",status="False",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 10m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: "vault/vault: a zone has no proxy ({{ $labels.reason }})"
        description: "SinglePointOfFailure: the loss of one node or zone fails every request. Bring back the other nodes."
        runbook_url: docs/monitoring.md#vaultyardproxiesnotspread
    - alert: VaultyardCaNotBackedUp
      expr: >-
        max(vaultyard_condition{type="CaBackedUp",status="False",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 30m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: "vault/vault: the private CA is not backed up"
        description: A rebuilt cluster would have another CA. Run `vaultyard status` for the cause.
        runbook_url: docs/monitoring.md#vaultyardcanotbackedup
    - alert: VaultyardVolumeTerminating
      expr: >-
        max(vaultyard_condition{type="VolumesIntact",status="False",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 5m
      labels:
        severity: critical
        namespace: vault
      annotations:
        summary: "vault/vault: a server's volume is deleted as soon as its pod stops"
        description: Stop no pod. `vaultyard status` names the PersistentVolumeClaim.
        runbook_url: docs/monitoring.md#vaultyardvolumeterminating
    - alert: VaultyardUnreachable
      expr: >-
        max(vaultyard_condition{type="Reachable",reason="Unreachable",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 10m
      labels:
        severity: critical
        namespace: vault
      annotations:
        summary: "vault/vault: requests through the Ingress or Gateway do not reach the leader"
        description: "`vaultyard status` shows the response or the error."
        runbook_url: docs/monitoring.md#vaultyardunreachable
    - alert: VaultyardStalled
      expr: >-
        max(vaultyard_condition{type="Stalled",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 5m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: "vault/vault: the document was rejected, or the cluster cannot start"
        description: Run `vaultyard status` for the cause.
        runbook_url: docs/monitoring.md#vaultyardstalled
    - alert: VaultyardObjectsRefused
      expr: >-
        max(vaultyard_condition{type="OptionalObjectsApplied",status="False",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 15m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: "vault/vault: the API server rejects an Ingress, Gateway or monitoring object"
        description: >-
          The rest of the cluster is unaffected. `vaultyard status` shows the API
          server's error.
        runbook_url: docs/monitoring.md#vaultyardobjectsrefused
    - alert: VaultyardExtraContainerFailing
      expr: >-
        max(vaultyard_condition{type="ExtraContainersHealthy",status="False",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 15m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: "vault/vault: an extra container is failing"
        description: >-
          Its pod is not ready, which can block node drains and rollouts. Run `vaultyard
          status` for the cause.
        runbook_url: docs/monitoring.md#vaultyardextracontainerfailing
---
apiVersion: v1
kind: ConfigMap
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
    grafana_dashboard: "1"
  name: vault-dashboard
  namespace: vault
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/compare-options: IgnoreExtraneous
data:
  vault-vault.json: |
    {
      "title": "Vaultyard vault/vault",
      "tags": [
        "vaultyard"
      ],
      "schemaVersion": 39,
      "editable": true,
      "refresh": "30s",
      "time": {
        "from": "now-3h",
        "to": "now"
      },
      "templating": {
        "list": [
          {
            "name": "source",
            "label": "Prometheus",
            "type": "datasource",
            "query": "prometheus"
          }
        ]
      },
      "panels": [
        {
          "type": "stat",
          "title": "Serving",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "noValue": "unknown",
              "mappings": [
                {
                  "type": "value",
                  "options": {
                    "0": {
                      "text": "no"
                    },
                    "1": {
                      "text": "yes"
                    }
                  }
                }
              ],
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "red",
                    "value": null
                  },
                  {
                    "color": "green",
                    "value": 1
                  }
                ]
              }
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "(max(vaultyard_server_serving{namespace=\"vault\",pod=~\"vault-[0-8]\"}) and count(vaultyard_proxy_connections{namespace=\"vault\",pod=~\"vault-proxy-.+\"})) or vector(0)",
              "legendFormat": "",
              "instant": true
            }
          ],
          "id": 1,
          "gridPos": {
            "x": 0,
            "y": 0,
            "w": 4,
            "h": 4
          }
        },
        {
          "type": "stat",
          "title": "Servers that may still fail",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "red",
                    "value": null
                  },
                  {
                    "color": "green",
                    "value": 1
                  }
                ]
              }
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "max(vaultyard_condition{type=\"ProxiesSpread\",reason=\"SinglePointOfFailure\",namespace=\"vault-operations\",pod=~\"vault-cluster-controller-.+\"}) * 0 or max(vault_autopilot_failure_tolerance{namespace=\"vault\",pod=~\"vault-[0-8]\"} and on (pod) vaultyard_server_leader{namespace=\"vault\",pod=~\"vault-[0-8]\"} == 1) or vector(0)",
              "legendFormat": "",
              "instant": true
            }
          ],
          "id": 2,
          "gridPos": {
            "x": 4,
            "y": 0,
            "w": 5,
            "h": 4
          }
        },
        {
          "type": "stat",
          "title": "Age of the last verified snapshot",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "s",
              "noValue": "none",
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "text",
                    "value": null
                  }
                ]
              }
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "time() - max(vaultyard_snapshot_proven_timestamp_seconds{namespace=\"vault\",pod=~\"vault-[0-8]\"})",
              "legendFormat": "",
              "instant": true
            }
          ],
          "id": 3,
          "gridPos": {
            "x": 9,
            "y": 0,
            "w": 5,
            "h": 4
          }
        },
        {
          "type": "stat",
          "title": "Keys readable",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "noValue": "unknown",
              "mappings": [
                {
                  "type": "value",
                  "options": {
                    "0": {
                      "text": "no"
                    },
                    "1": {
                      "text": "yes"
                    }
                  }
                }
              ],
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "red",
                    "value": null
                  },
                  {
                    "color": "green",
                    "value": 1
                  }
                ]
              }
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "max(vaultyard_condition{type=\"KeysKept\",status=\"True\",namespace=\"vault-operations\",pod=~\"vault-cluster-controller-.+\"}) or 0 * max(vaultyard_condition{type=\"KeysKept\",status=\"False\",namespace=\"vault-operations\",pod=~\"vault-cluster-controller-.+\"})",
              "legendFormat": "",
              "instant": true
            }
          ],
          "id": 4,
          "gridPos": {
            "x": 14,
            "y": 0,
            "w": 5,
            "h": 4
          }
        },
        {
          "type": "stat",
          "title": "Days until a certificate expires",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "decimals": 1,
              "thresholds": {
                "mode": "absolute",
                "steps": [
                  {
                    "color": "red",
                    "value": null
                  },
                  {
                    "color": "text",
                    "value": 0
                  }
                ]
              }
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "(min(vaultyard_certificate_expiry_timestamp_seconds{namespace=\"vault\",pod=~\"vault-[0-8]|vault-proxy-.+\"} or vaultyard_certificate_expiry_timestamp_seconds{namespace=\"vault-operations\",pod=~\"vault-certificates-controller-.+\"}) - time()) / 86400",
              "legendFormat": "",
              "instant": true
            }
          ],
          "id": 5,
          "gridPos": {
            "x": 19,
            "y": 0,
            "w": 5,
            "h": 4
          }
        },
        {
          "type": "row",
          "title": "Traffic",
          "collapsed": false,
          "id": 6,
          "gridPos": {
            "x": 0,
            "y": 4,
            "w": 24,
            "h": 1
          }
        },
        {
          "type": "timeseries",
          "title": "Requests by outcome",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "reqps",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "sum by (outcome) (rate(vaultyard_proxy_requests_total{namespace=\"vault\",pod=~\"vault-proxy-.+\"}[5m]))",
              "legendFormat": "{{outcome}}",
              "instant": false
            }
          ],
          "id": 7,
          "gridPos": {
            "x": 0,
            "y": 5,
            "w": 6,
            "h": 8
          }
        },
        {
          "type": "timeseries",
          "title": "Requests in flight and held",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "none",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "sum(vaultyard_proxy_in_flight{namespace=\"vault\",pod=~\"vault-proxy-.+\"})",
              "legendFormat": "at the leader",
              "instant": false
            },
            {
              "refId": "B",
              "expr": "sum(vaultyard_proxy_held{namespace=\"vault\",pod=~\"vault-proxy-.+\"})",
              "legendFormat": "held",
              "instant": false
            }
          ],
          "id": 8,
          "gridPos": {
            "x": 6,
            "y": 5,
            "w": 6,
            "h": 8
          }
        },
        {
          "type": "timeseries",
          "title": "Retried requests",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "reqps",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "sum by (reason) (rate(vaultyard_proxy_replays_total{namespace=\"vault\",pod=~\"vault-proxy-.+\"}[5m]))",
              "legendFormat": "{{reason}}",
              "instant": false
            }
          ],
          "id": 9,
          "gridPos": {
            "x": 12,
            "y": 5,
            "w": 6,
            "h": 8
          }
        },
        {
          "type": "timeseries",
          "title": "Client connections",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "none",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "sum(vaultyard_proxy_connections{namespace=\"vault\",pod=~\"vault-proxy-.+\"})",
              "legendFormat": "open",
              "instant": false
            }
          ],
          "id": 10,
          "gridPos": {
            "x": 18,
            "y": 5,
            "w": 6,
            "h": 8
          }
        },
        {
          "type": "row",
          "title": "Latency",
          "collapsed": false,
          "id": 11,
          "gridPos": {
            "x": 0,
            "y": 13,
            "w": 24,
            "h": 1
          }
        },
        {
          "type": "timeseries",
          "title": "Request duration",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "ms",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "sum(rate(vault_core_handle_request_sum{namespace=\"vault\",pod=~\"vault-[0-8]\"}[5m])) / sum(rate(vault_core_handle_request_count{namespace=\"vault\",pod=~\"vault-[0-8]\"}[5m]))",
              "legendFormat": "mean",
              "instant": false
            },
            {
              "refId": "B",
              "expr": "max(vault_core_handle_request{quantile=\"0.99\",namespace=\"vault\",pod=~\"vault-[0-8]\"} and on (pod) vaultyard_server_leader{namespace=\"vault\",pod=~\"vault-[0-8]\"} == 1)",
              "legendFormat": "p99",
              "instant": false
            },
            {
              "refId": "C",
              "expr": "sum(rate(vault_core_handle_login_request_sum{namespace=\"vault\",pod=~\"vault-[0-8]\"}[5m])) / sum(rate(vault_core_handle_login_request_count{namespace=\"vault\",pod=~\"vault-[0-8]\"}[5m]))",
              "legendFormat": "mean of logins",
              "instant": false
            }
          ],
          "id": 12,
          "gridPos": {
            "x": 0,
            "y": 14,
            "w": 8,
            "h": 8
          }
        },
        {
          "type": "timeseries",
          "title": "Mean duration of storage and audit operations",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "ms",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "sum(rate(vault_barrier_get_sum{namespace=\"vault\",pod=~\"vault-[0-8]\"}[5m])) / sum(rate(vault_barrier_get_count{namespace=\"vault\",pod=~\"vault-[0-8]\"}[5m]))",
              "legendFormat": "read",
              "instant": false
            },
            {
              "refId": "B",
              "expr": "sum(rate(vault_barrier_put_sum{namespace=\"vault\",pod=~\"vault-[0-8]\"}[5m])) / sum(rate(vault_barrier_put_count{namespace=\"vault\",pod=~\"vault-[0-8]\"}[5m]))",
              "legendFormat": "write",
              "instant": false
            },
            {
              "refId": "C",
              "expr": "sum(rate(vault_audit_log_request_sum{namespace=\"vault\",pod=~\"vault-[0-8]\"}[5m])) / sum(rate(vault_audit_log_request_count{namespace=\"vault\",pod=~\"vault-[0-8]\"}[5m]))",
              "legendFormat": "audit",
              "instant": false
            }
          ],
          "id": 13,
          "gridPos": {
            "x": 8,
            "y": 14,
            "w": 8,
            "h": 8
          }
        },
        {
          "type": "timeseries",
          "title": "Request hold time",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "s",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "histogram_quantile(0.5, sum by (le) (rate(vaultyard_proxy_hold_seconds_bucket{namespace=\"vault\",pod=~\"vault-proxy-.+\"}[5m])))",
              "legendFormat": "median",
              "instant": false
            },
            {
              "refId": "B",
              "expr": "histogram_quantile(0.99, sum by (le) (rate(vaultyard_proxy_hold_seconds_bucket{namespace=\"vault\",pod=~\"vault-proxy-.+\"}[5m])))",
              "legendFormat": "p99",
              "instant": false
            }
          ],
          "id": 14,
          "gridPos": {
            "x": 16,
            "y": 14,
            "w": 8,
            "h": 8
          }
        },
        {
          "type": "row",
          "title": "Raft",
          "collapsed": false,
          "id": 15,
          "gridPos": {
            "x": 0,
            "y": 22,
            "w": 24,
            "h": 1
          }
        },
        {
          "type": "timeseries",
          "title": "Leader",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "none",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "vaultyard_server_leader{namespace=\"vault\",pod=~\"vault-[0-8]\"}",
              "legendFormat": "{{pod}}",
              "instant": false
            }
          ],
          "id": 16,
          "gridPos": {
            "x": 0,
            "y": 23,
            "w": 6,
            "h": 8
          }
        },
        {
          "type": "timeseries",
          "title": "Sealed servers",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "none",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "vaultyard_server_sealed{namespace=\"vault\",pod=~\"vault-[0-8]\"}",
              "legendFormat": "{{pod}}",
              "instant": false
            }
          ],
          "id": 17,
          "gridPos": {
            "x": 6,
            "y": 23,
            "w": 6,
            "h": 8
          }
        },
        {
          "type": "timeseries",
          "title": "Leader changes per hour",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "none",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "max(increase(vaultyard_proxy_leader_changes_total{namespace=\"vault\",pod=~\"vault-proxy-.+\"}[1h]))",
              "legendFormat": "changes",
              "instant": false
            }
          ],
          "id": 18,
          "gridPos": {
            "x": 12,
            "y": 23,
            "w": 6,
            "h": 8
          }
        },
        {
          "type": "timeseries",
          "title": "Mean commit time",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "ms",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "sum(rate(vault_raft_commitTime_sum{namespace=\"vault\",pod=~\"vault-[0-8]\"}[5m])) / sum(rate(vault_raft_commitTime_count{namespace=\"vault\",pod=~\"vault-[0-8]\"}[5m]))",
              "legendFormat": "commit",
              "instant": false
            }
          ],
          "id": 19,
          "gridPos": {
            "x": 18,
            "y": 23,
            "w": 6,
            "h": 8
          }
        },
        {
          "type": "row",
          "title": "Storage",
          "collapsed": false,
          "id": 20,
          "gridPos": {
            "x": 0,
            "y": 31,
            "w": 24,
            "h": 1
          }
        },
        {
          "type": "timeseries",
          "title": "Free space",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "bytes",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "vaultyard_server_volume_free_bytes{namespace=\"vault\",pod=~\"vault-[0-8]\"}",
              "legendFormat": "{{pod}}",
              "instant": false
            }
          ],
          "id": 21,
          "gridPos": {
            "x": 0,
            "y": 32,
            "w": 6,
            "h": 8
          }
        },
        {
          "type": "timeseries",
          "title": "Raft databases",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "bytes",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "vaultyard_server_storage_bytes{namespace=\"vault\",pod=~\"vault-[0-8]\"}",
              "legendFormat": "{{pod}}",
              "instant": false
            }
          ],
          "id": 22,
          "gridPos": {
            "x": 6,
            "y": 32,
            "w": 6,
            "h": 8
          }
        },
        {
          "type": "timeseries",
          "title": "Reclaimable space",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "bytes",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "vaultyard_server_storage_reclaimable_bytes{namespace=\"vault\",pod=~\"vault-[0-8]\"}",
              "legendFormat": "{{pod}}",
              "instant": false
            }
          ],
          "id": 23,
          "gridPos": {
            "x": 12,
            "y": 32,
            "w": 6,
            "h": 8
          }
        },
        {
          "type": "timeseries",
          "title": "Remaining certificate lifetime",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "s",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "min by (certificate) (vaultyard_certificate_expiry_timestamp_seconds{namespace=\"vault\",pod=~\"vault-[0-8]|vault-proxy-.+\"} or vaultyard_certificate_expiry_timestamp_seconds{namespace=\"vault-operations\",pod=~\"vault-certificates-controller-.+\"}) - time()",
              "legendFormat": "{{certificate}}",
              "instant": false
            }
          ],
          "id": 24,
          "gridPos": {
            "x": 18,
            "y": 32,
            "w": 6,
            "h": 8
          }
        },
        {
          "type": "row",
          "title": "Leases",
          "collapsed": false,
          "id": 25,
          "gridPos": {
            "x": 0,
            "y": 40,
            "w": 24,
            "h": 1
          }
        },
        {
          "type": "timeseries",
          "title": "Leases",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "none",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "max(vault_expire_num_leases{namespace=\"vault\",pod=~\"vault-[0-8]\"} and on (pod) vaultyard_server_leader{namespace=\"vault\",pod=~\"vault-[0-8]\"} == 1)",
              "legendFormat": "all",
              "instant": false
            },
            {
              "refId": "B",
              "expr": "max(vault_expire_num_irrevocable_leases{namespace=\"vault\",pod=~\"vault-[0-8]\"} and on (pod) vaultyard_server_leader{namespace=\"vault\",pod=~\"vault-[0-8]\"} == 1)",
              "legendFormat": "irrevocable",
              "instant": false
            }
          ],
          "id": 26,
          "gridPos": {
            "x": 0,
            "y": 41,
            "w": 8,
            "h": 8
          }
        },
        {
          "type": "timeseries",
          "title": "Service tokens",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "none",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "max(vaultyard_server_tokens{namespace=\"vault\",pod=~\"vault-[0-8]\"} and on (pod) vaultyard_server_leader{namespace=\"vault\",pod=~\"vault-[0-8]\"} == 1)",
              "legendFormat": "tokens",
              "instant": false
            }
          ],
          "id": 27,
          "gridPos": {
            "x": 8,
            "y": 41,
            "w": 8,
            "h": 8
          }
        },
        {
          "type": "timeseries",
          "title": "Token creation",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "ops",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "sum by (auth_method) (rate(vault_token_creation{namespace=\"vault\",pod=~\"vault-[0-8]\"}[5m]))",
              "legendFormat": "{{auth_method}}",
              "instant": false
            }
          ],
          "id": 28,
          "gridPos": {
            "x": 16,
            "y": 41,
            "w": 8,
            "h": 8
          }
        },
        {
          "type": "row",
          "title": "Delivery",
          "collapsed": false,
          "id": 29,
          "gridPos": {
            "x": 0,
            "y": 49,
            "w": 24,
            "h": 1
          }
        },
        {
          "type": "timeseries",
          "title": "Servers by version",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "none",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "count by (version) (vaultyard_server_info{namespace=\"vault\",pod=~\"vault-[0-8]\"})",
              "legendFormat": "{{version}}",
              "instant": false
            }
          ],
          "id": 30,
          "gridPos": {
            "x": 0,
            "y": 50,
            "w": 6,
            "h": 8
          }
        },
        {
          "type": "timeseries",
          "title": "Rollout, plugins and settings",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "none",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "max by (type, reason) (vaultyard_condition{type=~\"RolledOut|PluginsRunning|SettingsInSync\",namespace=\"vault-operations\",pod=~\"vault-cluster-controller-.+\"})",
              "legendFormat": "{{type}}: {{reason}}",
              "instant": false
            }
          ],
          "id": 31,
          "gridPos": {
            "x": 6,
            "y": 50,
            "w": 6,
            "h": 8
          }
        },
        {
          "type": "timeseries",
          "title": "Running releases",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "none",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "vaultyard_pipeline_release",
              "legendFormat": "{{pipeline}} {{environment}}: {{release}}",
              "instant": false
            }
          ],
          "id": 32,
          "gridPos": {
            "x": 12,
            "y": 50,
            "w": 6,
            "h": 8
          }
        },
        {
          "type": "timeseries",
          "title": "Environments with the newest release",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "fieldConfig": {
            "defaults": {
              "unit": "none",
              "min": 0
            },
            "overrides": []
          },
          "targets": [
            {
              "refId": "A",
              "expr": "vaultyard_pipeline_done",
              "legendFormat": "{{pipeline}} {{environment}}",
              "instant": false
            }
          ],
          "id": 33,
          "gridPos": {
            "x": 18,
            "y": 50,
            "w": 6,
            "h": 8
          }
        }
      ]
    }
