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
  - gateways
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
  - tlsroutes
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
  - gateway.networking.k8s.io
  resourceNames:
  - vault
  resources:
  - gateways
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
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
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
  gatewayClassName: istio
  listeners:
  - name: https
    port: 443
    protocol: TLS
    hostname: vault.vault.test
    allowedRoutes:
      namespaces:
        from: Same
    tls:
      mode: Passthrough
---
apiVersion: gateway.networking.k8s.io/v1
kind: TLSRoute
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
    name: vault
    sectionName: https
  hostnames:
  - vault.vault.test
  rules:
  - backendRefs:
    - group: ""
      kind: Service
      name: vault
      port: 443
      weight: 1
