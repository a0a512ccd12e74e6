#!/bin/sh
# The Google Cloud prerequisites of the cluster vault/vault.
# By hand: A proxy-only subnet in the region, in the network of the nodes.
# By hand: Cloud Armor: the security policy office-only, with the rules you want.
# This script is idempotent.
set -euf
FILE=$(mktemp)
trap 'rm -f "$FILE"' EXIT

: "${PROJECT:?The ID of the project that GKE runs in}"
: "${REGION:?The region of the cluster}"

gcloud services enable --project="$PROJECT" \
  compute.googleapis.com

gcloud compute addresses describe vault-address --project="$PROJECT" --region="$REGION" >/dev/null 2>&1 ||
  gcloud compute addresses create vault-address --project="$PROJECT" --region="$REGION"

gcloud compute ssl-policies describe modern --project="$PROJECT" --region="$REGION" >/dev/null 2>&1 ||
  gcloud compute ssl-policies create modern --project="$PROJECT" --region="$REGION" --profile=MODERN --min-tls-version=1.2
