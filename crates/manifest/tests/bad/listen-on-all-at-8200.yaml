apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata:
  name: vault
spec:
  ingress: {listenAddress: 0.0.0.0, advertiseAddress: 192.0.2.5}
