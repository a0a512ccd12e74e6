# Merged into vaultyard.yaml for production and its rehearsal. `vaultyard check --production --environment production`
# shows what would be lost with the Kubernetes cluster: without the bucket, everything.
spec:
  servers:
    replicas: 3
  certificates:
    backup: true
  %unless_bucket%keys:
  %unless_bucket%  encryption:
  %unless_bucket%    age:
  %unless_bucket%      recipients: [%recipient%]
  %unless_bucket%      identityFile: %identity_file%
  %unless_bucket%  store:
  %unless_bucket%    s3: {prefix: production/keys, %bucket%}
  snapshots:
    interval: 6h
    %unless_bucket%store:
    %unless_bucket%  s3: {prefix: production/snapshots, %bucket%}
