apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata:
  name: vault
spec:
  servers:
    plugins:
    - {type: auth, name: ldap, version: v1.0.0, image: "example.com/ldap:v1"}
