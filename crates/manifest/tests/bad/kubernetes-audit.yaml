apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata: {name: vault}
spec:
  audit:
    file: {maxSize: 2Gi}
    socket:
      address: tcp://logs.example.com:5170
      caBundle: "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----"
    syslog: {address: "unix:///dev/log"}
    http:
      url: http://logs.example.com
      headers:
        Authorization: {file: /etc/token}
        Host: {secretKeyRef: {name: logs, key: host}}
        "X Token": {secretKeyRef: {name: logs, key: token}}
