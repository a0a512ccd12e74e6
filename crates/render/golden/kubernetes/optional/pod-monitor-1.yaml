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
          Its unsealer should have unsealed it within seconds. Run `vaultyard why` and
          check the log of the unsealer container.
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
          A pod is not running, or its metrics cannot be scraped. Without a quorum of
          servers there is no leader, and no requests are served.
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
          A pod is not running, or its metrics cannot be scraped. Without a quorum of
          servers there is no leader, and no requests are served.
    - alert: VaultyardRequestsFailed
      expr: >-
        sum(increase(vaultyard_proxy_requests_total{namespace="vault",pod=~"vault-proxy-.+",outcome=~"unavailable|broken|silent"}[5m])) > 0
      for: 1m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: Requests to vault/vault timed out waiting for the leader, or lost it
        description: >-
          Clients received a 502, 503 or 504. The metric's `outcome` label gives the
          cause.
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
    - alert: VaultyardServerCertificateEnds
      expr: >-
        vaultyard_certificate_expiry_timestamp_seconds{namespace="vault",pod=~"vault-[0-8]"} - time() < 432000
      for: 1m
      labels:
        severity: critical
        namespace: vault
      annotations:
        summary: >-
          A certificate of {{ $labels.pod }} expires in {{ $value | humanizeDuration }}
          and has not been renewed
        description: >-
          Check the log of the certificates controller. Connections will fail once the
          certificate expires.
    - alert: VaultyardProxyCertificateEnds
      expr: >-
        vaultyard_certificate_expiry_timestamp_seconds{namespace="vault",pod=~"vault-proxy-.+"} - time() < 432000
      for: 1m
      labels:
        severity: critical
        namespace: vault
      annotations:
        summary: >-
          A certificate of {{ $labels.pod }} expires in {{ $value | humanizeDuration }}
          and has not been renewed
        description: >-
          Check the log of the certificates controller. Connections will fail once the
          certificate expires.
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
    - alert: VaultyardRolloutFrozen
      expr: >-
        max(vaultyard_condition{type="RolledOut",reason="Frozen",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 1m
      labels:
        severity: critical
        namespace: vault
      annotations:
        summary: The rollout of vault/vault is frozen
        description: >-
          The document cannot be applied, or an updated server did not become healthy. No
          other server will be changed. Run `vaultyard why` for details, then `vaultyard
          apply` to resume, or `vaultyard rollback` to roll back if that is safe.
    - alert: VaultyardSettingsDrifted
      expr: >-
        max(vaultyard_condition{type="SettingsInSync",status="False",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 5m
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: The settings of vault/vault were changed outside Vaultyard, or cannot be checked
        description: >-
          Run `vaultyard status` for the paths, `vaultyard settings plan` for the
          differences, and `vaultyard settings apply` to revert them. The audit log shows who made
          the change.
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
    - alert: VaultyardClusterSealed
      expr: >-
        max(vaultyard_condition{type="Sealed",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 0s
      labels:
        severity: critical
        namespace: vault
      annotations:
        summary: vault/vault was sealed by an operator
        description: >-
          No requests are served. `vaultyard status` shows who sealed it and why, and
          `vaultyard unseal` unseals it.
    - alert: VaultyardPaused
      expr: >-
        max(vaultyard_condition{type="Paused",namespace="vault-operations",pod=~"vault-cluster-controller-.+"}) == 1
      for: 0s
      labels:
        severity: warning
        namespace: vault
      annotations:
        summary: The automation of vault/vault is paused
        description: >-
          Rollouts, drift correction and restarts of hung servers are suspended.
          `vaultyard status` shows who paused them and until when, and `vaultyard resume` resumes
          them.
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
          "id": 1,
          "type": "timeseries",
          "title": "Sealed (1) and unsealed (0) servers",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "gridPos": {
            "x": 0,
            "y": 0,
            "w": 8,
            "h": 8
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
              "datasource": {
                "type": "prometheus",
                "uid": "${source}"
              },
              "expr": "vaultyard_server_sealed{namespace=\"vault\",pod=~\"vault-[0-8]\"}",
              "legendFormat": "{{pod}}"
            }
          ]
        },
        {
          "id": 2,
          "type": "timeseries",
          "title": "Leader",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "gridPos": {
            "x": 8,
            "y": 0,
            "w": 8,
            "h": 8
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
              "datasource": {
                "type": "prometheus",
                "uid": "${source}"
              },
              "expr": "vaultyard_server_leader{namespace=\"vault\",pod=~\"vault-[0-8]\"}",
              "legendFormat": "{{pod}}"
            }
          ]
        },
        {
          "id": 3,
          "type": "timeseries",
          "title": "Certificate lifetime",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "gridPos": {
            "x": 16,
            "y": 0,
            "w": 8,
            "h": 8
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
              "datasource": {
                "type": "prometheus",
                "uid": "${source}"
              },
              "expr": "vaultyard_certificate_expiry_timestamp_seconds{namespace=\"vault\"} - time()",
              "legendFormat": "{{pod}} {{certificate}}"
            }
          ]
        },
        {
          "id": 4,
          "type": "timeseries",
          "title": "Requests by outcome",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "gridPos": {
            "x": 0,
            "y": 8,
            "w": 8,
            "h": 8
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
              "datasource": {
                "type": "prometheus",
                "uid": "${source}"
              },
              "expr": "sum by (kind, outcome) (rate(vaultyard_proxy_requests_total{namespace=\"vault\",pod=~\"vault-proxy-.+\"}[5m])) > 0",
              "legendFormat": "{{kind}} {{outcome}}"
            }
          ]
        },
        {
          "id": 5,
          "type": "timeseries",
          "title": "Requests in flight and held",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "gridPos": {
            "x": 8,
            "y": 8,
            "w": 8,
            "h": 8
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
              "datasource": {
                "type": "prometheus",
                "uid": "${source}"
              },
              "expr": "sum(vaultyard_proxy_in_flight{namespace=\"vault\",pod=~\"vault-proxy-.+\"})",
              "legendFormat": "at the leader"
            },
            {
              "refId": "B",
              "datasource": {
                "type": "prometheus",
                "uid": "${source}"
              },
              "expr": "sum(vaultyard_proxy_held{namespace=\"vault\",pod=~\"vault-proxy-.+\"})",
              "legendFormat": "waiting"
            }
          ]
        },
        {
          "id": 6,
          "type": "timeseries",
          "title": "Request hold time",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "gridPos": {
            "x": 16,
            "y": 8,
            "w": 8,
            "h": 8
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
              "datasource": {
                "type": "prometheus",
                "uid": "${source}"
              },
              "expr": "histogram_quantile(0.5, sum by (le) (rate(vaultyard_proxy_hold_seconds_bucket{namespace=\"vault\",pod=~\"vault-proxy-.+\"}[5m])))",
              "legendFormat": "half of them"
            },
            {
              "refId": "B",
              "datasource": {
                "type": "prometheus",
                "uid": "${source}"
              },
              "expr": "histogram_quantile(0.99, sum by (le) (rate(vaultyard_proxy_hold_seconds_bucket{namespace=\"vault\",pod=~\"vault-proxy-.+\"}[5m])))",
              "legendFormat": "99 of 100"
            }
          ]
        },
        {
          "id": 7,
          "type": "timeseries",
          "title": "Retried requests",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "gridPos": {
            "x": 0,
            "y": 16,
            "w": 8,
            "h": 8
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
              "datasource": {
                "type": "prometheus",
                "uid": "${source}"
              },
              "expr": "sum by (reason) (rate(vaultyard_proxy_replays_total{namespace=\"vault\",pod=~\"vault-proxy-.+\"}[5m]))",
              "legendFormat": "{{reason}}"
            }
          ]
        },
        {
          "id": 8,
          "type": "timeseries",
          "title": "Client connections",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "gridPos": {
            "x": 8,
            "y": 16,
            "w": 8,
            "h": 8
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
              "datasource": {
                "type": "prometheus",
                "uid": "${source}"
              },
              "expr": "vaultyard_proxy_connections{namespace=\"vault\",pod=~\"vault-proxy-.+\"}",
              "legendFormat": "{{pod}}"
            }
          ]
        },
        {
          "id": 9,
          "type": "timeseries",
          "title": "Leader changes per hour",
          "datasource": {
            "type": "prometheus",
            "uid": "${source}"
          },
          "gridPos": {
            "x": 16,
            "y": 16,
            "w": 8,
            "h": 8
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
              "datasource": {
                "type": "prometheus",
                "uid": "${source}"
              },
              "expr": "increase(vaultyard_proxy_leader_changes_total{namespace=\"vault\",pod=~\"vault-proxy-.+\"}[1h])",
              "legendFormat": "{{pod}}"
            }
          ]
        }
      ]
    }
