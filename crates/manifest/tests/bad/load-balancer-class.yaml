apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata:
  name: vault
spec:
  ingress:
    service: {type: NodePort, loadBalancerClass: network load balancer}
