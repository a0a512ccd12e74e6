apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata: {name: vault}
spec:
  audit:
    file: {maxSize: 16Gi, retain: 100}
    stdout: {}
    socket: {address: "unix:///run/vector/audit.sock"}
    syslog: {address: "tls://logs.example.com:6514", facility: local3, tag: vault-audit}
    http:
      url: http://127.0.0.1:9880/vault?source=audit
      format: ndjson
      headers:
        Authorization: {file: /etc/vaultyard/collector-token}
