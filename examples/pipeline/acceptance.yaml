# An overlay: it is merged into vaultyard.yaml and contains only the differences.
spec:
  servers:
    replicas: 1
