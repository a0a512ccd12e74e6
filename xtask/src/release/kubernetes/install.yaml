# Installs one cluster with Vaultyard RELEASE_VERSION. Replace REPOSITORY and SERVERS with your repositories,
# edit the document below as needed, and apply this file:
#
#   kubectl apply -f vaultyard-RELEASE_VERSION-install.yaml
#   kubectl logs --namespace vaultyard-installer --follow job/vaultyard
#
# The job retries `vaultyard up` until the cluster is ready, then drops its permissions and is removed. Apply this
# file again after changing it. Deleting its objects does not delete the cluster; use `vaultyard destroy` for that.
apiVersion: v1
kind: Namespace
metadata:
  name: vaultyard-installer
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: vaultyard
  namespace: vaultyard-installer
data:
  vaultyard.yaml: |
    apiVersion: vaultyard.dev/v1alpha1
    kind: VaultCluster
    metadata: {name: vault, namespace: vault}
    spec:
      servers: {replicas: 3}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: vaultyard
  namespace: vaultyard-installer
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: vaultyard-installer
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects:
- {kind: ServiceAccount, name: vaultyard, namespace: vaultyard-installer}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: vaultyard
  namespace: vaultyard-installer
spec:
  backoffLimit: 100000
  ttlSecondsAfterFinished: 0
  template:
    spec:
      restartPolicy: OnFailure
      serviceAccountName: vaultyard
      securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      volumes:
      - {name: document, configMap: {name: vaultyard}}
      containers:
      - name: vaultyard
        image: &image REPOSITORY@RELEASE_DIGEST
        args: [up, --file=/document/vaultyard.yaml, --delete-binding=vaultyard-installer]
        env:
        - {name: VAULTYARD_TARGET, value: kubernetes}
        - {name: VAULTYARD_IMAGE, value: *image}
        - {name: VAULTYARD_SERVER_IMAGE, value: SERVERS}
        volumeMounts:
        - {name: document, mountPath: /document}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
