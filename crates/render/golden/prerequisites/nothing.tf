# The cluster vault/vault has no Google Cloud prerequisites.
