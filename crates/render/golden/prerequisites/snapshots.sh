#!/bin/sh
# The Google Cloud prerequisites of the cluster vault/vault.
# By hand: A GKE cluster with Workload Identity, before anything else; or pass --cluster.
# This script is idempotent.
set -euf
FILE=$(mktemp)
trap 'rm -f "$FILE"' EXIT

: "${PROJECT:?The ID of the project that GKE runs in}"
: "${REGION:?The region of the cluster}"

gcloud services enable --project="$PROJECT" \
  container.googleapis.com storage.googleapis.com

gcloud storage buckets describe gs://example-vault-snapshots --project="$PROJECT" >/dev/null 2>&1 ||
  gcloud storage buckets create gs://example-vault-snapshots --project="$PROJECT" --location="$REGION" --uniform-bucket-level-access --public-access-prevention
gcloud storage buckets update gs://example-vault-snapshots --soft-delete-duration=90d

NUMBER=$(gcloud projects describe "$PROJECT" --format='value(projectNumber)')
WORKLOADS="principal://iam.googleapis.com/projects/$NUMBER/locations/global/workloadIdentityPools/$PROJECT.svc.id.goog/subject"

gcloud storage buckets add-iam-policy-binding gs://example-vault-snapshots \
  --member="$WORKLOADS/ns/vault/sa/vault" --role=roles/storage.objectCreator --condition=None

gcloud storage buckets add-iam-policy-binding gs://example-vault-snapshots \
  --member="$WORKLOADS/ns/vault/sa/vault" --role=roles/storage.objectViewer --condition=None

gcloud storage buckets add-iam-policy-binding gs://example-vault-snapshots \
  --member="$WORKLOADS/ns/vault/sa/vault" --role=roles/storage.objectUser \
  --condition='title=snapshots,expression=resource.name.startsWith("projects/_/buckets/example-vault-snapshots/objects/vault/snapshots/")'
