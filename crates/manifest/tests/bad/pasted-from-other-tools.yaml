apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata:
  name: vault
spec:
  servers:
    extraVolumes: [{type: secret, name: tls}, {name: scripts, configMap: {name: scripts, defaultMode: 0755}}]
    extraContainers:
    - {name: agent, image: registry.example.com/agent:1, imagePullPolicy: Always, livenessProbe: {}}
  keys:
    encryption:
      azureKeyVault: {vaultUrl: "https://My-Vault.vault.azure.net/keys/unseal/01", keyName: unseal}
  dns:
    provider:
      route53: {hostedZoneId: /hostedzone/Z0123456789}
  ingress:
    service:
      type: LoadBalancer
      loadBalancerIP: 192.0.2.1
      annotations: {service.beta.kubernetes.io/aws-load-balancer-proxy-protocol: "*"}
