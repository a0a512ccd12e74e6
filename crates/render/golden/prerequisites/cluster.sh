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
: "${CLUSTER_NAME:=vault}" # The name of the GKE cluster.
: "${MACHINE_TYPE:=e2-standard-4}" # The machine type of the nodes.
: "${DELIVERERS:=}" # The IAM principals that run up or deliver, separated by spaces.

gcloud services enable --project="$PROJECT" \
  compute.googleapis.com container.googleapis.com iam.googleapis.com

ZONES=europe-west4-a,europe-west4-b
NODE_ACCOUNT="$CLUSTER_NAME-nodes@$PROJECT.iam.gserviceaccount.com"
SUBNET="$CLUSTER_NAME"
gcloud iam service-accounts describe "$NODE_ACCOUNT" --project="$PROJECT" >/dev/null 2>&1 ||
  gcloud iam service-accounts create "$CLUSTER_NAME-nodes" --project="$PROJECT"
gcloud compute networks describe "$CLUSTER_NAME" --project="$PROJECT" >/dev/null 2>&1 ||
  gcloud compute networks create "$CLUSTER_NAME" --project="$PROJECT" --subnet-mode=custom
gcloud compute networks subnets describe "$SUBNET" --project="$PROJECT" --region="$REGION" >/dev/null 2>&1 ||
  gcloud compute networks subnets create "$SUBNET" --project="$PROJECT" --region="$REGION" \
    --network="$CLUSTER_NAME" --range=10.10.0.0/22 --enable-private-ip-google-access

# Private nodes reach the ACME server, name servers and advisories through Cloud NAT.
gcloud compute routers describe "$CLUSTER_NAME" --project="$PROJECT" --region="$REGION" >/dev/null 2>&1 ||
  gcloud compute routers create "$CLUSTER_NAME" --project="$PROJECT" --region="$REGION" --network="$CLUSTER_NAME"
gcloud compute routers nats describe "$CLUSTER_NAME" --project="$PROJECT" --region="$REGION" \
  --router="$CLUSTER_NAME" >/dev/null 2>&1 ||
  gcloud compute routers nats create "$CLUSTER_NAME" --project="$PROJECT" --region="$REGION" \
    --router="$CLUSTER_NAME" --auto-allocate-nat-external-ips --nat-all-subnet-ip-ranges

gcloud projects add-iam-policy-binding "$PROJECT" \
  --member="serviceAccount:$NODE_ACCOUNT" --role=roles/container.defaultNodeServiceAccount --condition=None

# Dataplane V2 enforces NetworkPolicies. The node counts are per zone.
gcloud container clusters describe "$CLUSTER_NAME" --project="$PROJECT" --location="$REGION" >/dev/null 2>&1 ||
  gcloud container clusters create "$CLUSTER_NAME" --project="$PROJECT" --location="$REGION" \
    ${ZONES:+"--node-locations=$ZONES"} --release-channel=regular --gateway-api=standard \
    --network="$CLUSTER_NAME" --subnetwork="$SUBNET" --enable-ip-alias --enable-dataplane-v2 \
    --enable-private-nodes --no-enable-master-authorized-networks \
    --workload-pool="$PROJECT.svc.id.goog" --workload-metadata=GKE_METADATA \
    --service-account="$NODE_ACCOUNT" --scopes=cloud-platform --machine-type="$MACHINE_TYPE" --shielded-secure-boot \
    --disk-size=25 --num-nodes=1 --enable-autoscaling --min-nodes=1 --max-nodes=3

gcloud compute addresses describe vault-address --project="$PROJECT" --region="$REGION" >/dev/null 2>&1 ||
  gcloud compute addresses create vault-address --project="$PROJECT" --region="$REGION" --subnet="$SUBNET" --purpose=SHARED_LOADBALANCER_VIP

gcloud compute ssl-policies describe modern --project="$PROJECT" --region="$REGION" >/dev/null 2>&1 ||
  gcloud compute ssl-policies create modern --project="$PROJECT" --region="$REGION" --profile=MODERN --min-tls-version=1.2

for member in $DELIVERERS; do
  gcloud projects add-iam-policy-binding "$PROJECT" \
    --member="$member" --role=roles/container.clusterViewer --condition=None
done
