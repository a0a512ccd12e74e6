#!/bin/sh
# The Google Cloud prerequisites of the cluster vault/vault.
# By hand: A GKE cluster with Workload Identity, before anything else; or pass --cluster.
# By hand: A managed zone for vault.test in the project dns-project.
# This script is idempotent.
set -euf
FILE=$(mktemp)
trap 'rm -f "$FILE"' EXIT

: "${PROJECT:?The ID of the project that GKE runs in}"
: "${REGION:?The region of the cluster}"
: "${NODES:=}" # The service accounts of the nodes, as IAM principals, separated by spaces.
: "${DELIVERERS:=}" # The IAM principals that run up or deliver, separated by spaces.

gcloud services enable --project="$PROJECT" \
  container.googleapis.com storage.googleapis.com
gcloud services enable --project=dns-project \
  dns.googleapis.com
gcloud services enable --project=images-project \
  artifactregistry.googleapis.com containeranalysis.googleapis.com containerscanning.googleapis.com
gcloud services enable --project=keys-project \
  cloudkms.googleapis.com

gcloud storage buckets describe gs://example-vault-keys --project="$PROJECT" >/dev/null 2>&1 ||
  gcloud storage buckets create gs://example-vault-keys --project="$PROJECT" --location="$REGION" --uniform-bucket-level-access --public-access-prevention
echo '{"rule":[{"action":{"type":"Delete"},"condition":{"isLive":false,"daysSinceNoncurrentTime":30,"matchesPrefix":["clusters/vault/probe-"]}}]}' >"$FILE"
gcloud storage buckets update gs://example-vault-keys --soft-delete-duration=90d --versioning --lifecycle-file="$FILE"

gcloud kms keyrings describe vault --project=keys-project --location=europe-west4 >/dev/null 2>&1 ||
  gcloud kms keyrings create vault --project=keys-project --location=europe-west4

gcloud kms keys describe unseal --project=keys-project --location=europe-west4 --keyring=vault >/dev/null 2>&1 ||
  gcloud kms keys create unseal --project=keys-project --location=europe-west4 --keyring=vault --purpose=encryption
period=$(gcloud kms keys describe unseal --project=keys-project --location=europe-west4 --keyring=vault --format='value(rotationPeriod)')
[ -n "$period" ] ||
  gcloud kms keys update unseal --project=keys-project --location=europe-west4 --keyring=vault \
    --rotation-period=90d --next-rotation-time=+P90D

gcloud artifacts repositories describe vault --project=images-project --location=europe-west4 >/dev/null 2>&1 ||
  gcloud artifacts repositories create vault --project=images-project --location=europe-west4 --repository-format=docker

NUMBER=$(gcloud projects describe "$PROJECT" --format='value(projectNumber)')
WORKLOADS="principal://iam.googleapis.com/projects/$NUMBER/locations/global/workloadIdentityPools/$PROJECT.svc.id.goog/subject"

gcloud storage buckets add-iam-policy-binding gs://example-vault-keys \
  --member="$WORKLOADS/ns/vault/sa/vault" --role=roles/storage.objectCreator --condition=None

gcloud storage buckets add-iam-policy-binding gs://example-vault-keys \
  --member="$WORKLOADS/ns/vault/sa/vault" --role=roles/storage.objectViewer --condition=None

gcloud storage buckets add-iam-policy-binding gs://example-vault-keys \
  --member="$WORKLOADS/ns/vault/sa/vault" --role=roles/storage.objectUser \
  --condition='title=probes-of-the-key-store,expression=resource.name.startsWith("projects/_/buckets/example-vault-keys/objects/clusters/vault/probe-")'

gcloud kms keys add-iam-policy-binding unseal --project=keys-project --location=europe-west4 --keyring=vault \
  --member="$WORKLOADS/ns/vault/sa/vault" --role=roles/cloudkms.cryptoKeyEncrypterDecrypter --condition=None

gcloud kms keys add-iam-policy-binding old --project=p --location=global --keyring=old \
  --member="$WORKLOADS/ns/vault/sa/vault" --role=roles/cloudkms.cryptoKeyEncrypterDecrypter --condition=None

gcloud projects add-iam-policy-binding dns-project \
  --member="$WORKLOADS/ns/vault-operations/sa/vault-certificates-controller" --role=roles/dns.admin --condition=None

for member in $DELIVERERS; do
  gcloud artifacts repositories add-iam-policy-binding vault --project=images-project --location=europe-west4 \
    --member="$member" --role=roles/artifactregistry.writer --condition=None
done

for member in $NODES; do
  gcloud artifacts repositories add-iam-policy-binding vault --project=images-project --location=europe-west4 \
    --member="$member" --role=roles/artifactregistry.reader --condition=None
done

gcloud artifacts repositories add-iam-policy-binding vault --project=images-project --location=europe-west4 \
  --member="$WORKLOADS/ns/vault-operations/sa/vault-images-controller" --role=roles/artifactregistry.reader --condition=None

for member in $DELIVERERS; do
  gcloud projects add-iam-policy-binding images-project \
    --member="$member" --role=roles/containeranalysis.occurrences.viewer --condition=None
done

for member in $DELIVERERS; do
  gcloud projects add-iam-policy-binding images-project \
    --member="$member" --role=roles/serviceusage.serviceUsageConsumer --condition=None
done

gcloud projects add-iam-policy-binding images-project \
  --member="$WORKLOADS/ns/vault-operations/sa/vault-images-controller" --role=roles/containeranalysis.occurrences.viewer --condition=None
