# No cloud prerequisites were found for the cluster vault/vault.
