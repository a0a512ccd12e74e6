---
apiVersion: v1
kind: Namespace
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
    pod-security.kubernetes.io/audit: restricted
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/warn: restricted
  name: vault
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
---
apiVersion: v1
kind: Namespace
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
    pod-security.kubernetes.io/audit: restricted
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/warn: restricted
  name: vault-operations
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: vaultclusters.vaultyard.dev
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: vaultsettings.vaultyard.dev
  labels:
    app.kubernetes.io/managed-by: vaultyard
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: vaultyard.dev
  scope: Namespaced
  names:
    kind: VaultSettings
    listKind: VaultSettingsList
    plural: vaultsettings
    singular: vaultsettings
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Ready
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].status
    - name: Reason
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      priority: 1
    schema:
      openAPIV3Schema:
        description: >-
          The policies, auth methods and secrets engines of the VaultCluster with the
          same name and namespace. Write access to this object is administrator access to that
          cluster.
        type: object
        required:
        - spec
        properties:
          spec:
            description: The settings, as in a settings file.
            type: object
            x-kubernetes-preserve-unknown-fields: true
          status:
            description: "The result of applying the spec: `observedGeneration` and `conditions`."
            type: object
            x-kubernetes-preserve-unknown-fields: true
            default:
              observedGeneration: -1
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/managed-by: vaultyard
    rbac.authorization.k8s.io/aggregate-to-view: "true"
  name: vaultyard-view
rules:
- apiGroups:
  - vaultyard.dev
  resources:
  - vaultclusters
  - vaultsettings
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - vaultyard.dev
  resources:
  - vaultclusters/status
  - vaultsettings/status
  verbs:
  - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/managed-by: vaultyard
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
  name: vaultyard-edit
rules:
- apiGroups:
  - vaultyard.dev
  resources:
  - vaultclusters
  - vaultsettings
  verbs:
  - create
  - delete
  - deletecollection
  - patch
  - update
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/managed-by: vaultyard
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
  name: vaultyard-admin
rules:
- apiGroups:
  - vaultyard.dev
  resources:
  - vaultclusters/status
  - vaultsettings/status
  verbs:
  - patch
  - update
- apiGroups:
  - cloud.google.com
  resources:
  - backendconfigs
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - networking.gke.io
  resources:
  - frontendconfigs
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - monitoring.googleapis.com
  resources:
  - podmonitorings
  - rules
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vaultyard-vault-vault
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - apiGroups:
      - apps
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resources:
      - statefulsets
      - deployments
      scope: "*"
    - apiGroups:
      - ""
      apiVersions:
      - v1
      operations:
      - CREATE
      resources:
      - pods
      scope: "*"
  validations:
  - expression: >-
      request.resource.resource != 'pods' ||
      dyn(object).spec.?serviceAccountName.orValue('') != "vault" || (dyn(object).metadata.?name.orValue('') in
      ["vault-0","vault-1","vault-2","vault-3","vault-4","vault-5","vault-6","vault-7","vault-8"] &&
      dyn(object).metadata.?ownerReferences.orValue([]).exists(o, o.apiVersion ==
      'apps/v1' && o.kind == 'StatefulSet' && o.name == "vault" &&
      o.?controller.orValue(false)))
    message: only pods of StatefulSet vault may use ServiceAccount vault
  - expression: "!variables.isOurs || (variables.pod.?serviceAccountName.orValue('') == (variables.isServers ? \"vault\" : \"vault-proxy\"))"
    message: >-
      StatefulSet vault must use ServiceAccount vault, and Deployment vault-proxy
      ServiceAccount vault-proxy
  - expression: "!variables.isOurs || (variables.containers.all(c, c.name in (variables.isServers ? [\"unsealer\",\"server\",\"prover\"] : [\"proxy\"])))"
    message: only Vaultyard's containers are allowed
  - expression: "!variables.isOurs || (variables.containers.all(c, c.image.startsWith(variables.images[c.name]) && c.image.substring(size(variables.images[c.name])).matches('^(:[A-Za-z0-9_.-]+)?@sha256:[0-9a-f]{64}$')))"
    message: images must use an allowed repository and be pinned by digest
  - expression: "!variables.isOurs || (variables.containers.all(c, c.?command.orValue([]) == variables.commands[c.name] && c.?args.orValue([]) == variables.arguments[c.name] && (!c.?lifecycle.?postStart.hasValue() || c.lifecycle.postStart.?exec.?command.orValue([]) == [\"vaultyard\",\"controller\",\"prepare\"]) && !c.?lifecycle.?preStop.?exec.hasValue() && !c.?livenessProbe.?exec.hasValue() && !c.?readinessProbe.?exec.hasValue() && !c.?startupProbe.?exec.hasValue()))"
    message: containers may run only the commands that Vaultyard sets
  - expression: "!variables.isOurs || (variables.containers.all(c, !c.?envFrom.hasValue() && c.?env.orValue([]).all(e, !e.?valueFrom.hasValue() || e.valueFrom.?fieldRef.hasValue())))"
    message: environment variables must not reference a Secret or ConfigMap
  - expression: "!variables.isOurs || ((variables.isServers ? variables.serverVolumes : variables.proxyVolumes) && dyn(object).spec.?volumeClaimTemplates.orValue([]).all(v, v.metadata.name == \"data\"))"
    message: only Vaultyard's volumes and volume sources are allowed
  - expression: "!variables.isOurs || (variables.containers.all(c, !(c.name in [\"server\",\"prover\"]) || c.?volumeMounts.orValue([]).all(m, m.name in [\"data\",\"run\",\"seal-files\"])))"
    message: the server must not mount the unsealer's volumes
  - expression: "!variables.isOurs || (!variables.pod.?hostNetwork.orValue(false) && !variables.pod.?hostPID.orValue(false) && !variables.pod.?hostIPC.orValue(false) && variables.containers.all(c, !c.?securityContext.?privileged.orValue(false)))"
    message: host namespaces and privileged containers are not allowed
  variables:
  - expression: >-
      request.resource.resource == 'statefulsets' &&
      dyn(object).metadata.?name.orValue('') == "vault"
    name: isServers
  - expression: >-
      request.resource.resource == 'deployments' &&
      dyn(object).metadata.?name.orValue('') == "vault-proxy"
    name: isProxy
  - expression: variables.isServers || variables.isProxy
    name: isOurs
  - expression: dyn(object).spec.template.spec
    name: pod
  - expression: variables.pod.?initContainers.orValue([]) + variables.pod.containers
    name: containers
  - expression: >-
      dyn({"unsealer":"registry.example:5000/vaultyard","server":"registry.example:5000/openbao/openbao","prover":"registry.example:5000/vaultyard","proxy":"registry.example:5000/vaultyard"})
    name: images
  - expression: >-
      dyn({"unsealer":[],"server":["bao","server","-config=/vaultyard/run/server.json"],"prover":[],"proxy":[]})
    name: commands
  - expression: >-
      dyn({"unsealer":["controller","unsealer"],"server":[],"prover":["controller","prover"],"proxy":["controller","proxy"]})
    name: arguments
  - expression: >-
      variables.pod.?volumes.orValue([]).all(v, (v.name == 'run' && has(v.emptyDir))
      || (v.name == 'document' && v.?configMap.?name.orValue('') == "vault-document")
      || (v.name == 'certificates' && v.?secret.?secretName.orValue('') ==
      "vault-server-certificates") || (v.name == 'identities' && v.?secret.?secretName.orValue('')
      == "vault-identities") || (v.name == 'token' && has(v.projected) &&
      v.projected.sources.all(s, s.?serviceAccountToken.hasValue() || s.?downwardAPI.hasValue() ||
      s.?configMap.?name.orValue('') == 'kube-root-ca.crt')))
    name: serverVolumes
  - expression: >-
      variables.pod.?volumes.orValue([]).all(v, (v.name == 'document' &&
      v.?configMap.?name.orValue('') == "vault-document") || (v.name == 'certificates' &&
      v.?secret.?secretName.orValue('') == "vault-proxy-certificate"))
    name: proxyVolumes
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vaultyard-vault-vault
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  matchResources:
    matchPolicy: Equivalent
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: vault
    objectSelector: {}
  policyName: vaultyard-vault-vault
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vaultyard-vault-vault-keep-keys
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      oldObject.metadata.name in
      ["vault-key-encryption","vault-intent-0001","vault-intent-0002","vault-intent-0003","vault-intent-0004","vault-intent-0005","vault-intent-0006","vault-intent-0007","vault-intent-0008","vault-intent-0009","vault-intent-0010","vault-intent-0011","vault-intent-0012","vault-intent-0013","vault-intent-0014","vault-intent-0015","vault-intent-0016","vault-intent-0017","vault-intent-0018","vault-intent-0019","vault-intent-0020","vault-intent-0021","vault-intent-0022","vault-intent-0023","vault-intent-0024","vault-intent-0025","vault-intent-0026","vault-intent-0027","vault-intent-0028","vault-intent-0029","vault-intent-0030","vault-intent-0031","vault-intent-0032","vault-keys-0001","vault-keys-0002","vault-keys-0003","vault-keys-0004","vault-keys-0005","vault-keys-0006","vault-keys-0007","vault-keys-0008","vault-keys-0009","vault-keys-0010","vault-keys-0011","vault-keys-0012","vault-keys-0013","vault-keys-0014","vault-keys-0015","vault-keys-0016","vault-keys-0017","vault-keys-0018","vault-keys-0019","vault-keys-0020","vault-keys-0021","vault-keys-0022","vault-keys-0023","vault-keys-0024","vault-keys-0025","vault-keys-0026","vault-keys-0027","vault-keys-0028","vault-keys-0029","vault-keys-0030","vault-keys-0031","vault-keys-0032","vault-rekey-0001","vault-rekey-0002","vault-rekey-0003","vault-rekey-0004","vault-rekey-0005","vault-rekey-0006","vault-rekey-0007","vault-rekey-0008","vault-rekey-0009","vault-rekey-0010","vault-rekey-0011","vault-rekey-0012","vault-rekey-0013","vault-rekey-0014","vault-rekey-0015","vault-rekey-0016","vault-rekey-0017","vault-rekey-0018","vault-rekey-0019","vault-rekey-0020","vault-rekey-0021","vault-rekey-0022","vault-rekey-0023","vault-rekey-0024","vault-rekey-0025","vault-rekey-0026","vault-rekey-0027","vault-rekey-0028","vault-rekey-0029","vault-rekey-0030","vault-rekey-0031","vault-rekey-0032","vault-rekeyed-0001","vault-rekeyed-0002","vault-rekeyed-0003","vault-rekeyed-0004","vault-rekeyed-0005","vault-rekeyed-0006","vault-rekeyed-0007","vault-rekeyed-0008","vault-rekeyed-0009","vault-rekeyed-0010","vault-rekeyed-0011","vault-rekeyed-0012","vault-rekeyed-0013","vault-rekeyed-0014","vault-rekeyed-0015","vault-rekeyed-0016","vault-rekeyed-0017","vault-rekeyed-0018","vault-rekeyed-0019","vault-rekeyed-0020","vault-rekeyed-0021","vault-rekeyed-0022","vault-rekeyed-0023","vault-rekeyed-0024","vault-rekeyed-0025","vault-rekeyed-0026","vault-rekeyed-0027","vault-rekeyed-0028","vault-rekeyed-0029","vault-rekeyed-0030","vault-rekeyed-0031","vault-rekeyed-0032","vault-keys-ca-0001","vault-keys-ca-0002","vault-keys-ca-0003","vault-keys-ca-0004","vault-keys-ca-0005","vault-keys-ca-0006","vault-keys-ca-0007","vault-keys-ca-0008","vault-keys-ca-0009","vault-keys-ca-0010","vault-keys-ca-0011","vault-keys-ca-0012","vault-keys-ca-0013","vault-keys-ca-0014","vault-keys-ca-0015","vault-keys-ca-0016","vault-keys-ca-0017","vault-keys-ca-0018","vault-keys-ca-0019","vault-keys-ca-0020","vault-keys-ca-0021","vault-keys-ca-0022","vault-keys-ca-0023","vault-keys-ca-0024","vault-keys-ca-0025","vault-keys-ca-0026","vault-keys-ca-0027","vault-keys-ca-0028","vault-keys-ca-0029","vault-keys-ca-0030","vault-keys-ca-0031","vault-keys-ca-0032","vault-authority"]
    name: keys
  - expression: "!(request.userInfo.username in [\"system:serviceaccount:kube-system:namespace-controller\",\"system:kube-controller-manager\"])"
    name: not-namespace-deletion
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - v1
      operations:
      - DELETE
      resources:
      - secrets
      scope: "*"
  validations:
  - expression: >-
      oldObject.metadata.?annotations[?'vaultyard.dev/may-be-deleted'].orValue('') ==
      'true'
    messageExpression: "'cannot delete the Secret ' + oldObject.metadata.name + ': the cluster vault cannot be recovered without it. To delete it anyway: kubectl -n ' + oldObject.metadata.namespace + ' annotate secret ' + oldObject.metadata.name + ' vaultyard.dev/may-be-deleted=true'"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vaultyard-vault-vault-keep-keys
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  matchResources:
    matchPolicy: Equivalent
    namespaceSelector:
      matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values:
        - vault
        - vault-operations
    objectSelector: {}
  policyName: vaultyard-vault-vault-keep-keys
  validationActions:
  - Deny
---
apiVersion: v1
kind: ServiceAccount
automountServiceAccountToken: false
metadata:
  labels:
    app.kubernetes.io/component: server
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault
  namespace: vault
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
---
apiVersion: v1
kind: ServiceAccount
automountServiceAccountToken: false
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
---
apiVersion: v1
kind: ServiceAccount
automountServiceAccountToken: false
metadata:
  labels:
    app.kubernetes.io/component: cluster-controller
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-cluster-controller
  namespace: vault-operations
---
apiVersion: v1
kind: ServiceAccount
automountServiceAccountToken: false
metadata:
  labels:
    app.kubernetes.io/component: certificates-controller
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-certificates-controller
  namespace: vault-operations
---
apiVersion: v1
kind: ServiceAccount
automountServiceAccountToken: false
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-administrator
  namespace: vault-operations
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
---
apiVersion: v1
kind: ServiceAccount
automountServiceAccountToken: false
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-token-reviewer
  namespace: vault-operations
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
---
apiVersion: v1
kind: ServiceAccount
automountServiceAccountToken: false
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-node-reader
  namespace: vault-operations
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vaultyard-vault-vault
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
rules:
- apiGroups:
  - authentication.k8s.io
  resources:
  - tokenreviews
  verbs:
  - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vaultyard-vault-vault
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: vaultyard-vault-vault
subjects:
- kind: ServiceAccount
  name: vault-token-reviewer
  namespace: vault-operations
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vaultyard-vault-vault-nodes
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
rules:
- apiGroups:
  - ""
  resources:
  - nodes
  - persistentvolumes
  verbs:
  - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vaultyard-vault-vault-nodes
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: vaultyard-vault-vault-nodes
subjects:
- kind: ServiceAccount
  name: vault-node-reader
  namespace: vault-operations
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/component: server
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-unsealer
  namespace: vault
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
rules:
- apiGroups:
  - ""
  resourceNames:
  - vault-key-encryption
  - vault-keys-probe
  - vault-intent-0001
  - vault-intent-0002
  - vault-intent-0003
  - vault-intent-0004
  - vault-intent-0005
  - vault-intent-0006
  - vault-intent-0007
  - vault-intent-0008
  - vault-intent-0009
  - vault-intent-0010
  - vault-intent-0011
  - vault-intent-0012
  - vault-intent-0013
  - vault-intent-0014
  - vault-intent-0015
  - vault-intent-0016
  - vault-intent-0017
  - vault-intent-0018
  - vault-intent-0019
  - vault-intent-0020
  - vault-intent-0021
  - vault-intent-0022
  - vault-intent-0023
  - vault-intent-0024
  - vault-intent-0025
  - vault-intent-0026
  - vault-intent-0027
  - vault-intent-0028
  - vault-intent-0029
  - vault-intent-0030
  - vault-intent-0031
  - vault-intent-0032
  - vault-keys-0001
  - vault-keys-0002
  - vault-keys-0003
  - vault-keys-0004
  - vault-keys-0005
  - vault-keys-0006
  - vault-keys-0007
  - vault-keys-0008
  - vault-keys-0009
  - vault-keys-0010
  - vault-keys-0011
  - vault-keys-0012
  - vault-keys-0013
  - vault-keys-0014
  - vault-keys-0015
  - vault-keys-0016
  - vault-keys-0017
  - vault-keys-0018
  - vault-keys-0019
  - vault-keys-0020
  - vault-keys-0021
  - vault-keys-0022
  - vault-keys-0023
  - vault-keys-0024
  - vault-keys-0025
  - vault-keys-0026
  - vault-keys-0027
  - vault-keys-0028
  - vault-keys-0029
  - vault-keys-0030
  - vault-keys-0031
  - vault-keys-0032
  - vault-rekey-0001
  - vault-rekey-0002
  - vault-rekey-0003
  - vault-rekey-0004
  - vault-rekey-0005
  - vault-rekey-0006
  - vault-rekey-0007
  - vault-rekey-0008
  - vault-rekey-0009
  - vault-rekey-0010
  - vault-rekey-0011
  - vault-rekey-0012
  - vault-rekey-0013
  - vault-rekey-0014
  - vault-rekey-0015
  - vault-rekey-0016
  - vault-rekey-0017
  - vault-rekey-0018
  - vault-rekey-0019
  - vault-rekey-0020
  - vault-rekey-0021
  - vault-rekey-0022
  - vault-rekey-0023
  - vault-rekey-0024
  - vault-rekey-0025
  - vault-rekey-0026
  - vault-rekey-0027
  - vault-rekey-0028
  - vault-rekey-0029
  - vault-rekey-0030
  - vault-rekey-0031
  - vault-rekey-0032
  - vault-rekeyed-0001
  - vault-rekeyed-0002
  - vault-rekeyed-0003
  - vault-rekeyed-0004
  - vault-rekeyed-0005
  - vault-rekeyed-0006
  - vault-rekeyed-0007
  - vault-rekeyed-0008
  - vault-rekeyed-0009
  - vault-rekeyed-0010
  - vault-rekeyed-0011
  - vault-rekeyed-0012
  - vault-rekeyed-0013
  - vault-rekeyed-0014
  - vault-rekeyed-0015
  - vault-rekeyed-0016
  - vault-rekeyed-0017
  - vault-rekeyed-0018
  - vault-rekeyed-0019
  - vault-rekeyed-0020
  - vault-rekeyed-0021
  - vault-rekeyed-0022
  - vault-rekeyed-0023
  - vault-rekeyed-0024
  - vault-rekeyed-0025
  - vault-rekeyed-0026
  - vault-rekeyed-0027
  - vault-rekeyed-0028
  - vault-rekeyed-0029
  - vault-rekeyed-0030
  - vault-rekeyed-0031
  - vault-rekeyed-0032
  - vault-keys-ca-0001
  - vault-keys-ca-0002
  - vault-keys-ca-0003
  - vault-keys-ca-0004
  - vault-keys-ca-0005
  - vault-keys-ca-0006
  - vault-keys-ca-0007
  - vault-keys-ca-0008
  - vault-keys-ca-0009
  - vault-keys-ca-0010
  - vault-keys-ca-0011
  - vault-keys-ca-0012
  - vault-keys-ca-0013
  - vault-keys-ca-0014
  - vault-keys-ca-0015
  - vault-keys-ca-0016
  - vault-keys-ca-0017
  - vault-keys-ca-0018
  - vault-keys-ca-0019
  - vault-keys-ca-0020
  - vault-keys-ca-0021
  - vault-keys-ca-0022
  - vault-keys-ca-0023
  - vault-keys-ca-0024
  - vault-keys-ca-0025
  - vault-keys-ca-0026
  - vault-keys-ca-0027
  - vault-keys-ca-0028
  - vault-keys-ca-0029
  - vault-keys-ca-0030
  - vault-keys-ca-0031
  - vault-keys-ca-0032
  resources:
  - secrets
  verbs:
  - get
  - create
  - patch
- apiGroups:
  - ""
  resourceNames:
  - vault-keys-probe
  resources:
  - secrets
  verbs:
  - delete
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
  - get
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
  - vaultsettings
  verbs:
  - list
  - watch
- apiGroups:
  - vaultyard.dev
  resourceNames:
  - vault
  resources:
  - vaultsettings/status
  verbs:
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/component: server
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-unsealer
  namespace: vault
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: vault-unsealer
subjects:
- kind: ServiceAccount
  name: vault
  namespace: vault
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/component: server
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-token-reviewer
  namespace: vault-operations
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
rules:
- apiGroups:
  - ""
  resourceNames:
  - vault-token-reviewer
  resources:
  - serviceaccounts/token
  verbs:
  - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/component: server
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-token-reviewer
  namespace: vault-operations
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: vault-token-reviewer
subjects:
- kind: ServiceAccount
  name: vault
  namespace: vault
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
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/component: cluster-controller
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-cluster-controller
  namespace: vault
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: vault-cluster-controller
subjects:
- kind: ServiceAccount
  name: vault-cluster-controller
  namespace: vault-operations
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
  namespace: vault-operations
rules:
- apiGroups:
  - coordination.k8s.io
  resourceNames:
  - vault-cluster-controller
  resources:
  - leases
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - coordination.k8s.io
  resourceNames:
  - vault-certificates-controller
  resources:
  - leases
  verbs:
  - list
  - watch
- apiGroups:
  - ""
  resourceNames:
  - vault-node-reader
  resources:
  - serviceaccounts/token
  verbs:
  - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/component: cluster-controller
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-cluster-controller
  namespace: vault-operations
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: vault-cluster-controller
subjects:
- kind: ServiceAccount
  name: vault-cluster-controller
  namespace: vault-operations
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
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/component: certificates-controller
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-certificates-controller
  namespace: vault
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: vault-certificates-controller
subjects:
- kind: ServiceAccount
  name: vault-certificates-controller
  namespace: vault-operations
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
  namespace: vault-operations
rules:
- apiGroups:
  - coordination.k8s.io
  resourceNames:
  - vault-certificates-controller
  resources:
  - leases
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - ""
  resourceNames:
  - vault-authority
  resources:
  - secrets
  verbs:
  - get
  - list
  - watch
  - create
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/component: certificates-controller
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-certificates-controller
  namespace: vault-operations
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: vault-certificates-controller
subjects:
- kind: ServiceAccount
  name: vault-certificates-controller
  namespace: vault-operations
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-deny
  namespace: vault-operations
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/instance: vault
      app.kubernetes.io/name: vaultyard
  policyTypes:
  - Ingress
  - Egress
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
    app.kubernetes.io/component: cluster-controller
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-cluster-controller
  namespace: vault-operations
spec:
  replicas: 2
  revisionHistoryLimit: 10
  selector:
    matchLabels:
      app.kubernetes.io/component: cluster-controller
      app.kubernetes.io/instance: vault
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      labels:
        app.kubernetes.io/component: cluster-controller
        app.kubernetes.io/instance: vault
        app.kubernetes.io/managed-by: vaultyard
        app.kubernetes.io/name: vaultyard
    spec:
      automountServiceAccountToken: true
      containers:
      - args:
        - controller
        - cluster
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
        - name: VAULTYARD_CLUSTER
          value: vault
        - name: VAULTYARD_NAMESPACE
          value: vault
        - name: VAULTYARD_IMAGE
          value: >-
            registry.example:5000/vaultyard@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
        - name: VAULTYARD_SERVER_IMAGE
          value: >-
            registry.example:5000/openbao/openbao:2.7.2@sha256:bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb
        image: >-
          registry.example:5000/vaultyard@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
        imagePullPolicy: IfNotPresent
        livenessProbe:
          failureThreshold: 3
          httpGet:
            path: /alive
            port: 8204
          periodSeconds: 10
          timeoutSeconds: 5
        name: controller
        ports:
        - containerPort: 8204
          name: probes
          protocol: TCP
        readinessProbe:
          failureThreshold: 2
          httpGet:
            path: /ready
            port: 8204
          periodSeconds: 5
          timeoutSeconds: 5
        resources:
          limits:
            memory: 128Mi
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
      serviceAccountName: vault-cluster-controller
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
            app.kubernetes.io/component: cluster-controller
            app.kubernetes.io/instance: vault
        matchLabelKeys:
        - pod-template-hash
        maxSkew: 1
        nodeTaintsPolicy: Honor
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: DoNotSchedule
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: cluster-controller
            app.kubernetes.io/instance: vault
        matchLabelKeys:
        - pod-template-hash
        maxSkew: 1
        nodeTaintsPolicy: Honor
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/component: certificates-controller
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-certificates-controller
  namespace: vault-operations
spec:
  replicas: 2
  revisionHistoryLimit: 10
  selector:
    matchLabels:
      app.kubernetes.io/component: certificates-controller
      app.kubernetes.io/instance: vault
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      labels:
        app.kubernetes.io/component: certificates-controller
        app.kubernetes.io/instance: vault
        app.kubernetes.io/managed-by: vaultyard
        app.kubernetes.io/name: vaultyard
    spec:
      automountServiceAccountToken: true
      containers:
      - args:
        - controller
        - certificates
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
        - name: VAULTYARD_CLUSTER
          value: vault
        - name: VAULTYARD_NAMESPACE
          value: vault
        image: >-
          registry.example:5000/vaultyard@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
        imagePullPolicy: IfNotPresent
        livenessProbe:
          failureThreshold: 3
          httpGet:
            path: /alive
            port: 8204
          periodSeconds: 10
          timeoutSeconds: 5
        name: controller
        ports:
        - containerPort: 8204
          name: probes
          protocol: TCP
        readinessProbe:
          failureThreshold: 2
          httpGet:
            path: /ready
            port: 8204
          periodSeconds: 5
          timeoutSeconds: 5
        resources:
          limits:
            memory: 128Mi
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
      serviceAccountName: vault-certificates-controller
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
            app.kubernetes.io/component: certificates-controller
            app.kubernetes.io/instance: vault
        matchLabelKeys:
        - pod-template-hash
        maxSkew: 1
        nodeTaintsPolicy: Honor
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: DoNotSchedule
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: certificates-controller
            app.kubernetes.io/instance: vault
        matchLabelKeys:
        - pod-template-hash
        maxSkew: 1
        nodeTaintsPolicy: Honor
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
---
apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata:
  name: vault
  namespace: vault
spec: {}
---
apiVersion: v1
kind: ConfigMap
data:
  cluster.yaml: |
    apiVersion: vaultyard.dev/v1alpha1
    kind: VaultCluster
    metadata: {name: vault}
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-document
  namespace: vault
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/compare-options: IgnoreExtraneous
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/instance: vault
    app.kubernetes.io/managed-by: vaultyard
    app.kubernetes.io/name: vaultyard
  name: vault-deny
  namespace: vault
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/compare-options: IgnoreExtraneous
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/instance: vault
      app.kubernetes.io/name: vaultyard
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
  podSelector:
    matchLabels:
      app.kubernetes.io/component: proxy
      app.kubernetes.io/instance: vault
  policyTypes:
  - Ingress
  - Egress
---
apiVersion: v1
kind: Service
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
  clusterIP: None
  ports:
  - name: api
    port: 8200
    protocol: TCP
    targetPort: 8200
  - name: cluster
    port: 8201
    protocol: TCP
    targetPort: 8201
  - name: unsealer
    port: 8203
    protocol: TCP
    targetPort: 8203
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: server
    app.kubernetes.io/instance: vault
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
  - name: https
    port: 443
    protocol: TCP
    targetPort: 8200
  selector:
    app.kubernetes.io/component: proxy
    app.kubernetes.io/instance: vault
  type: ClusterIP
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  labels:
    app.kubernetes.io/component: server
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
  minAvailable: 2
  selector:
    matchLabels:
      app.kubernetes.io/component: server
      app.kubernetes.io/instance: vault
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: policy/v1
kind: PodDisruptionBudget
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
  minAvailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: proxy
      app.kubernetes.io/instance: vault
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  labels:
    app.kubernetes.io/component: server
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
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  podManagementPolicy: Parallel
  replicas: 3
  revisionHistoryLimit: 10
  selector:
    matchLabels:
      app.kubernetes.io/component: server
      app.kubernetes.io/instance: vault
  serviceName: vault-servers
  template:
    metadata:
      annotations:
        vaultyard.dev/configuration-hash: cec31303acc6b83fbcfdb05d653f6bbb842926d8a6166d44c82d1a37e899df51
      labels:
        app.kubernetes.io/component: server
        app.kubernetes.io/instance: vault
        app.kubernetes.io/managed-by: vaultyard
        app.kubernetes.io/name: vaultyard
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - labelSelector:
              matchLabels:
                app.kubernetes.io/component: server
                app.kubernetes.io/instance: vault
            topologyKey: topology.kubernetes.io/zone
      automountServiceAccountToken: false
      containers:
      - command:
        - bao
        - server
        - -config=/vaultyard/run/server.json
        env:
        - name: TMPDIR
          value: /vaultyard/data
        image: >-
          registry.example:5000/openbao/openbao:2.7.2@sha256:bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb
        imagePullPolicy: IfNotPresent
        lifecycle:
          preStop:
            httpGet:
              path: /drained
              port: 8204
        name: server
        ports:
        - containerPort: 8200
          name: api
          protocol: TCP
        - containerPort: 8201
          name: cluster
          protocol: TCP
        - containerPort: 8205
          name: forwarding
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
            cpu: "2"
            memory: 6Gi
          requests:
            cpu: 500m
            memory: 4Gi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - mountPath: /vaultyard/data
          name: data
        - mountPath: /vaultyard/run
          name: run
        - mountPath: /var/run/secrets/kubernetes.io/serviceaccount
          name: run
          readOnly: true
          subPath: serviceaccount
        workingDir: /vaultyard/data
      - args:
        - controller
        - prover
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
        image: >-
          registry.example:5000/vaultyard@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
        imagePullPolicy: IfNotPresent
        name: prover
        resources:
          limits:
            memory: 6272Mi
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
        - mountPath: /vaultyard/data
          name: data
        - mountPath: /vaultyard/run
          name: run
      enableServiceLinks: false
      initContainers:
      - args:
        - controller
        - unsealer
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
        image: >-
          registry.example:5000/vaultyard@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
        imagePullPolicy: IfNotPresent
        lifecycle:
          postStart:
            exec:
              command:
              - vaultyard
              - controller
              - prepare
        livenessProbe:
          failureThreshold: 3
          httpGet:
            path: /alive
            port: 8204
          periodSeconds: 10
          timeoutSeconds: 5
        name: unsealer
        ports:
        - containerPort: 8203
          name: unsealer
          protocol: TCP
        - containerPort: 8204
          name: probes
          protocol: TCP
        resources:
          limits:
            memory: 128Mi
          requests:
            cpu: 20m
            memory: 32Mi
        restartPolicy: Always
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - mountPath: /vaultyard/data
          name: data
        - mountPath: /vaultyard/run
          name: run
        - mountPath: /vaultyard/document
          name: document
          readOnly: true
        - mountPath: /vaultyard/certificates
          name: certificates
          readOnly: true
        - mountPath: /vaultyard/identities
          name: identities
          readOnly: true
        - mountPath: /var/run/secrets/kubernetes.io/serviceaccount
          name: token
          readOnly: true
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
      serviceAccountName: vault
      shareProcessNamespace: true
      terminationGracePeriodSeconds: 60
      volumes:
      - emptyDir:
          medium: Memory
          sizeLimit: 16Mi
        name: run
      - configMap:
          name: vault-document
        name: document
      - name: certificates
        secret:
          defaultMode: 288
          secretName: vault-server-certificates
      - name: identities
        secret:
          defaultMode: 288
          secretName: vault-identities
      - name: token
        projected:
          defaultMode: 288
          sources:
          - serviceAccountToken:
              expirationSeconds: 3600
              path: token
          - configMap:
              items:
              - key: ca.crt
                path: ca.crt
              name: kube-root-ca.crt
          - downwardAPI:
              items:
              - fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.namespace
                path: namespace
  updateStrategy:
    type: OnDelete
  volumeClaimTemplates:
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      labels:
        app.kubernetes.io/component: server
        app.kubernetes.io/instance: vault
      name: data
    spec:
      accessModes:
      - ReadWriteOnce
      resources:
        requests:
          storage: 10Gi
      storageClassName: fast
      volumeMode: Filesystem
    status:
      phase: Pending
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
        vaultyard.dev/configuration-hash: d1b21e0656378f365a82e0fcaa763b47a6f043867632a2c0dcf9cd7e3faf9704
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
