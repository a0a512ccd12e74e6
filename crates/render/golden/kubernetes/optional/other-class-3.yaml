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
  - networking.k8s.io
  resourceNames:
  - vault
  resources:
  - ingresses
  verbs:
  - get
  - list
  - watch
  - create
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/component: certificates-controller
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-certificates-controller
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
  - ""
  resourceNames:
  - vault-server-certificates
  - vault-identities
  - vault-proxy-certificate
  resources:
  - secrets
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - ""
  resourceNames:
  - vault-ca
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
  - vault-document
  resources:
  - configmaps
  verbs:
  - get
- apiGroups:
  - networking.k8s.io
  resourceNames:
  - vault
  resources:
  - ingresses
  verbs:
  - list
  - watch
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
  - ports:
    - port: 8443
      protocol: TCP
    - port: 10443
      protocol: TCP
  podSelector:
    matchLabels:
      app.kubernetes.io/component: certificates-controller
      app.kubernetes.io/instance: vault
  policyTypes:
  - Ingress
  - Egress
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
              seconds: 5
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
      terminationGracePeriodSeconds: 128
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
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  annotations:
    example.com/team: payments
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/compare-options: IgnoreExtraneous
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault
  namespace: vault
spec:
  ingressClassName: haproxy
  rules:
  - host: vault.vault.test
    http:
      paths:
      - backend:
          service:
            name: vault
            port:
              name: https
        path: /
        pathType: Prefix
  tls:
  - hosts:
    - vault.vault.test
    secretName: vault-proxy-certificate
