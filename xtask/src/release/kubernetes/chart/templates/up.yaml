apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-helm-up
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
spec:
  backoffLimit: 0
  template:
    spec:
      {{- include "pod" . | nindent 6 }}
        # `helm --timeout` can stop it earlier.
        args: [up, --file=/document/vaultyard.yaml, --timeout=1h]
