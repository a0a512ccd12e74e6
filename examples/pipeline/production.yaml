# The overlay for production. Set key stores, buckets and host names in overlays: environments must not share them.
spec:
  servers:
    replicas: 3
  snapshots:
    interval: 6h
