#!/bin/sh
# The Google Cloud prerequisites of the cluster vault/vault.
# By hand: A GKE cluster with Workload Identity, before anything else; or pass --cluster.
# This script is idempotent.
set -euf
FILE=$(mktemp)
trap 'rm -f "$FILE"' EXIT

: "${PROJECT:?The ID of the project that GKE runs in}"

gcloud services enable --project="$PROJECT" \
  container.googleapis.com
gcloud services enable --project=p \
  cloudkms.googleapis.com

gcloud kms keyrings describe r --project=p --location=europe-west4 >/dev/null 2>&1 ||
  gcloud kms keyrings create r --project=p --location=europe-west4

gcloud kms keys describe seal --project=p --location=europe-west4 --keyring=r >/dev/null 2>&1 ||
  gcloud kms keys create seal --project=p --location=europe-west4 --keyring=r --purpose=encryption
period=$(gcloud kms keys describe seal --project=p --location=europe-west4 --keyring=r --format='value(rotationPeriod)')
[ -n "$period" ] ||
  gcloud kms keys update seal --project=p --location=europe-west4 --keyring=r \
    --rotation-period=90d --next-rotation-time=+P90D

NUMBER=$(gcloud projects describe "$PROJECT" --format='value(projectNumber)')
WORKLOADS="principal://iam.googleapis.com/projects/$NUMBER/locations/global/workloadIdentityPools/$PROJECT.svc.id.goog/subject"

gcloud kms keys add-iam-policy-binding seal --project=p --location=europe-west4 --keyring=r \
  --member="$WORKLOADS/ns/vault/sa/vault" --role=roles/cloudkms.cryptoKeyEncrypterDecrypter --condition=None

gcloud kms keys add-iam-policy-binding seal --project=p --location=europe-west4 --keyring=r \
  --member="$WORKLOADS/ns/vault/sa/vault" --role=roles/cloudkms.viewer --condition=None
