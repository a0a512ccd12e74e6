apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata: {name: vault}
spec:
  audit:
    file: {maxSize: 1Ki, retain: 0}
    socket: {address: "logs.example.com:5170"}
    syslog: {address: "udp://logs.example.com", facility: kern}
    http:
      url: https://user@logs.example.com
      headers:
        Authorization: Bearer inline
