#!/bin/sh
# Google Cloud resources that the cluster vault/vault needs before `vaultyard up`. This script is idempotent.
set -eu
: "${PROJECT:?the id of the project that GKE runs in}"
: "${REGION:?the region of the cluster}"
# The Google service account that the servers impersonate through GKE Workload Identity.
MEMBER="serviceAccount:vault@p-1.iam.gserviceaccount.com"
gcloud iam service-accounts add-iam-policy-binding vault@p-1.iam.gserviceaccount.com \
  --member="serviceAccount:$PROJECT.svc.id.goog[vault/vault]" \
  --role=roles/iam.workloadIdentityUser --condition=None

gcloud storage buckets describe gs://example-vault-keys --project="$PROJECT" >/dev/null 2>&1 ||
  gcloud storage buckets create gs://example-vault-keys --project="$PROJECT" --location="$REGION" --uniform-bucket-level-access --public-access-prevention
gcloud storage buckets update gs://example-vault-keys --versioning --soft-delete-duration=90d
gcloud storage buckets add-iam-policy-binding gs://example-vault-keys \
  --member="$MEMBER" --role=roles/storage.objectCreator --condition=None
gcloud storage buckets add-iam-policy-binding gs://example-vault-keys \
  --member="$MEMBER" --role=roles/storage.objectViewer --condition=None
# Probes are the only objects that may be deleted.
gcloud storage buckets add-iam-policy-binding gs://example-vault-keys \
  --member="$MEMBER" --role=roles/storage.objectUser \
  --condition='title=probes-of-the-key-store,expression=resource.name.startsWith("projects/_/buckets/example-vault-keys/objects/clusters/vault/probe-")'

gcloud kms keyrings describe vault --project=keys-project --location=europe-west4 >/dev/null 2>&1 ||
  gcloud kms keyrings create vault --project=keys-project --location=europe-west4
gcloud kms keys describe unseal --project=keys-project --location=europe-west4 --keyring=vault >/dev/null 2>&1 ||
  gcloud kms keys create unseal --project=keys-project --location=europe-west4 --keyring=vault --purpose=encryption
gcloud kms keys add-iam-policy-binding unseal --project=keys-project --location=europe-west4 --keyring=vault \
  --member="$MEMBER" --role=roles/cloudkms.cryptoKeyEncrypterDecrypter --condition=None
