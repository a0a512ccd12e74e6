apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata:
  name: vault
spec:
  servers:
    extraVolumes:
    - {name: kerberos, configMap: {name: krb5, defaultMode: 0o755}}
    - {name: login, secret: {secretName: vault-shipper, defaultMode: 288}}
    - {name: spool, emptyDir: {sizeLimit: 1Gi}}
    extraVolumeMounts:
    - {name: kerberos, mountPath: /etc/krb5.conf, subPath: krb5.conf, readOnly: true}
    extraContainers:
    - name: shipper
      image: registry.example.com/shipper@sha256:0000000000000000000000000000000000000000000000000000000000000000
      args: [--listen, 127.0.0.1:9090]
      env:
      - {name: LEVEL, value: info}
      - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
      - {name: TOKEN, valueFrom: {secretKeyRef: {name: vault-shipper, key: token}}}
      ports: [{name: metrics, containerPort: 2020}, {containerPort: 2020, protocol: UDP}]
      resources: {requests: {cpu: 10m}, limits: {memory: 64Mi}}
      volumeMounts: [{name: login, mountPath: /etc/shipper}, {name: spool, mountPath: /var/spool}]
