# Merged into vaultyard.yaml for acceptance.
spec:
  servers:
    replicas: 1
