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
  - gateway.networking.k8s.io
  resourceNames:
  - vault
  resources:
  - backendtlspolicies
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - gateway.networking.k8s.io
  resourceNames:
  - vault
  resources:
  - httproutes
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - networking.gke.io
  resourceNames:
  - vault
  resources:
  - gcpbackendpolicies
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - networking.gke.io
  resourceNames:
  - vault
  resources:
  - healthcheckpolicies
  verbs:
  - get
  - list
  - watch
  - create
  - patch
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault
  namespace: vault
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/compare-options: IgnoreExtraneous
spec:
  ports:
  - name: api
    port: 8200
    protocol: TCP
    targetPort: 8200
  - appProtocol: HTTPS
    name: https
    port: 443
    protocol: TCP
    targetPort: 8200
  selector:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: vault
  type: ClusterIP
---
apiVersion: apps/v1
kind: Deployment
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
  replicas: 3
  revisionHistoryLimit: 10
  selector:
    matchLabels:
      app.kubernetes.io/component: proxy
      app.kubernetes.io/instance: vault
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      annotations:
        vaultyard.dev/configuration-hash: 8f3aeeea539ceedc4401ca94e96071fcec1dd3ff454990e804fbfa6033d6b14c
      labels:
        app.kubernetes.io/component: proxy
        app.kubernetes.io/instance: vault
        app.kubernetes.io/managed-by: vaultyard
        app.kubernetes.io/name: vaultyard
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - controller
        - proxy
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.name
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.namespace
        - name: VAULTYARD_DOCUMENT
          value: /vaultyard/document/cluster.yaml
        - name: VAULTYARD_PROXIES
          value: "4"
        - name: VAULTYARD_SERVERS
          value: "3"
        image: >-
          registry.example:5000/vaultyard@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
        imagePullPolicy: IfNotPresent
        lifecycle:
          preStop:
            sleep:
              seconds: 60
        livenessProbe:
          failureThreshold: 3
          httpGet:
            path: /alive
            port: 8204
          periodSeconds: 10
          timeoutSeconds: 5
        name: proxy
        ports:
        - containerPort: 8200
          name: api
          protocol: TCP
        - containerPort: 8204
          name: probes
          protocol: TCP
        readinessProbe:
          failureThreshold: 2
          httpGet:
            path: /ready
            port: 8204
          periodSeconds: 1
          timeoutSeconds: 1
        resources:
          limits:
            memory: 592Mi
          requests:
            cpu: 20m
            memory: 32Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - mountPath: /vaultyard/document
          name: document
          readOnly: true
        - mountPath: /vaultyard/certificates
          name: certificates
          readOnly: true
      enableServiceLinks: false
      nodeSelector:
        kubernetes.io/os: linux
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: vault-proxy
      terminationGracePeriodSeconds: 183
      tolerations:
      - effect: NoExecute
        key: node.kubernetes.io/not-ready
        operator: Exists
        tolerationSeconds: 20
      - effect: NoExecute
        key: node.kubernetes.io/unreachable
        operator: Exists
        tolerationSeconds: 20
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: proxy
            app.kubernetes.io/instance: vault
        matchLabelKeys:
        - pod-template-hash
        maxSkew: 1
        nodeTaintsPolicy: Honor
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: DoNotSchedule
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: proxy
            app.kubernetes.io/instance: vault
        matchLabelKeys:
        - pod-template-hash
        maxSkew: 1
        nodeTaintsPolicy: Honor
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - configMap:
          name: vault-document
        name: document
      - name: certificates
        secret:
          defaultMode: 288
          secretName: vault-proxy-certificate
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault
  namespace: vault
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/compare-options: IgnoreExtraneous
spec:
  targetRefs:
  - group: ""
    kind: Service
    name: vault
    sectionName: https
  validation:
    hostname: vault.vault.test
    caCertificateRefs:
    - group: ""
      kind: ConfigMap
      name: vault-ca
---
apiVersion: networking.gke.io/v1
kind: HealthCheckPolicy
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault
  namespace: vault
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/compare-options: IgnoreExtraneous
spec:
  default:
    checkIntervalSec: 5
    timeoutSec: 3
    healthyThreshold: 1
    unhealthyThreshold: 2
    config:
      type: HTTPS
      httpsHealthCheck:
        requestPath: /-/healthy
        portSpecification: USE_FIXED_PORT
        port: 8200
  targetRef:
    group: ""
    kind: Service
    name: vault
---
apiVersion: networking.gke.io/v1
kind: GCPBackendPolicy
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault
  namespace: vault
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/compare-options: IgnoreExtraneous
spec:
  default:
    timeoutSec: 130
    connectionDraining:
      drainingTimeoutSec: 120
  targetRef:
    group: ""
    kind: Service
    name: vault
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault
  namespace: vault
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/compare-options: IgnoreExtraneous
spec:
  parentRefs:
  - group: gateway.networking.k8s.io
    kind: Gateway
    name: shared
    namespace: infra
    sectionName: secure
  hostnames:
  - vault.vault.test
  rules:
  - matches:
    - path:
        type: PathPrefix
        value: /
    backendRefs:
    - group: ""
      kind: Service
      name: vault
      port: 443
      weight: 1
