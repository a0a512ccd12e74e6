#!/bin/sh
# The Google Cloud prerequisites of the pipeline vault.
# By hand: The managed zone example-com in the project dns-project.
# This script is idempotent.
set -euf
FILE=$(mktemp)
trap 'rm -f "$FILE"' EXIT

: "${PROJECT:?The ID of the project that GKE runs in}"
: "${REGION:?The region of the cluster}"
: "${CLUSTER_NAME:=vault}" # The name of the GKE cluster.
: "${MACHINE_TYPE:=e2-standard-4}" # The machine type of the nodes.
: "${DELIVERERS:=}" # The IAM principals that run up or deliver, separated by spaces.
: "${APPROVERS:=}" # The IAM principals that approve releases, separated by spaces.

# Grants the role $4 to the member $3 on the managed zone $1 in the project $2. gcloud can only replace a zone's whole
# policy. The policy's etag makes that fail if it has changed meanwhile.
grant_on_zone() {
  policy=$(gcloud dns managed-zones get-iam-policy "$1" --project="$2" --format=json)
  printf '%s' "$policy" | jq --arg member "$3" --arg role "$4" '
    if any(.bindings[]?; .role == $role and .condition == null and any(.members[]; . == $member)) then .
    else .bindings += [{role: $role, members: [$member]}] end' >"$FILE"
  gcloud dns managed-zones set-iam-policy "$1" --project="$2" --policy-file="$FILE"
}
command -v jq >/dev/null || { echo "cannot grant a role on a managed zone: install jq" >&2; exit 1; }

gcloud services enable --project="$PROJECT" \
  compute.googleapis.com container.googleapis.com iam.googleapis.com storage.googleapis.com
gcloud services enable --project=dns-project \
  dns.googleapis.com
gcloud services enable --project=images-project \
  artifactregistry.googleapis.com containeranalysis.googleapis.com containerscanning.googleapis.com
gcloud services enable --project=p \
  cloudkms.googleapis.com

ZONES=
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

gcloud storage buckets describe gs://acceptance-keys --project="$PROJECT" >/dev/null 2>&1 ||
  gcloud storage buckets create gs://acceptance-keys --project="$PROJECT" --location="$REGION" --uniform-bucket-level-access --public-access-prevention
echo '{"rule":[{"action":{"type":"Delete"},"condition":{"isLive":false,"daysSinceNoncurrentTime":30,"matchesPrefix":["vault/probe-"]}}]}' >"$FILE"
gcloud storage buckets update gs://acceptance-keys --soft-delete-duration=90d --versioning --lifecycle-file="$FILE"

gcloud storage buckets describe gs://all-snapshots --project="$PROJECT" >/dev/null 2>&1 ||
  gcloud storage buckets create gs://all-snapshots --project="$PROJECT" --location="$REGION" --uniform-bucket-level-access --public-access-prevention
gcloud storage buckets update gs://all-snapshots --soft-delete-duration=90d

gcloud kms keyrings describe vault --project=p --location=europe-west4 >/dev/null 2>&1 ||
  gcloud kms keyrings create vault --project=p --location=europe-west4

gcloud kms keys describe acceptance --project=p --location=europe-west4 --keyring=vault >/dev/null 2>&1 ||
  gcloud kms keys create acceptance --project=p --location=europe-west4 --keyring=vault --purpose=encryption
period=$(gcloud kms keys describe acceptance --project=p --location=europe-west4 --keyring=vault --format='value(rotationPeriod)')
[ -n "$period" ] ||
  gcloud kms keys update acceptance --project=p --location=europe-west4 --keyring=vault \
    --rotation-period=90d --next-rotation-time=+P90D

gcloud artifacts repositories describe vault --project=images-project --location=europe-west4 >/dev/null 2>&1 ||
  gcloud artifacts repositories create vault --project=images-project --location=europe-west4 --repository-format=docker

gcloud storage buckets describe gs://production-keys --project="$PROJECT" >/dev/null 2>&1 ||
  gcloud storage buckets create gs://production-keys --project="$PROJECT" --location="$REGION" --uniform-bucket-level-access --public-access-prevention
echo '{"rule":[{"action":{"type":"Delete"},"condition":{"isLive":false,"daysSinceNoncurrentTime":30,"matchesPrefix":["vault/probe-"]}}]}' >"$FILE"
gcloud storage buckets update gs://production-keys --soft-delete-duration=90d --versioning --lifecycle-file="$FILE"

gcloud kms keys describe production --project=p --location=europe-west4 --keyring=vault >/dev/null 2>&1 ||
  gcloud kms keys create production --project=p --location=europe-west4 --keyring=vault --purpose=encryption
period=$(gcloud kms keys describe production --project=p --location=europe-west4 --keyring=vault --format='value(rotationPeriod)')
[ -n "$period" ] ||
  gcloud kms keys update production --project=p --location=europe-west4 --keyring=vault \
    --rotation-period=90d --next-rotation-time=+P90D

gcloud storage buckets describe gs://releases --project="$PROJECT" >/dev/null 2>&1 ||
  gcloud storage buckets create gs://releases --project="$PROJECT" --location="$REGION" --uniform-bucket-level-access --public-access-prevention
gcloud storage buckets update gs://releases --soft-delete-duration=90d --versioning

NUMBER=$(gcloud projects describe "$PROJECT" --format='value(projectNumber)')
WORKLOADS="principal://iam.googleapis.com/projects/$NUMBER/locations/global/workloadIdentityPools/$PROJECT.svc.id.goog/subject"

for member in $DELIVERERS; do
  gcloud projects add-iam-policy-binding "$PROJECT" \
    --member="$member" --role=roles/container.clusterViewer --condition=None
done

gcloud storage buckets add-iam-policy-binding gs://acceptance-keys \
  --member="$WORKLOADS/ns/acceptance/sa/vault" --role=roles/storage.objectCreator --condition=None

gcloud storage buckets add-iam-policy-binding gs://acceptance-keys \
  --member="$WORKLOADS/ns/acceptance/sa/vault" --role=roles/storage.objectViewer --condition=None

gcloud storage buckets add-iam-policy-binding gs://acceptance-keys \
  --member="$WORKLOADS/ns/acceptance/sa/vault" --role=roles/storage.objectUser \
  --condition='title=probes-of-the-key-store,expression=resource.name.startsWith("projects/_/buckets/acceptance-keys/objects/vault/probe-")'

gcloud storage buckets add-iam-policy-binding gs://all-snapshots \
  --member="$WORKLOADS/ns/acceptance/sa/vault" --role=roles/storage.objectCreator \
  --condition='title=snapshots,expression=resource.name.startsWith("projects/_/buckets/all-snapshots/objects/acceptance/")'

gcloud storage buckets add-iam-policy-binding gs://all-snapshots \
  --member="$WORKLOADS/ns/acceptance/sa/vault" --role=roles/storage.objectViewer \
  --condition='title=snapshots,expression=resource.name.startsWith("projects/_/buckets/all-snapshots/objects/acceptance/")'

gcloud storage buckets add-iam-policy-binding gs://all-snapshots \
  --member="$WORKLOADS/ns/acceptance/sa/vault" --role=roles/storage.legacyBucketReader --condition=None

gcloud storage buckets add-iam-policy-binding gs://all-snapshots \
  --member="$WORKLOADS/ns/acceptance/sa/vault" --role=roles/storage.objectUser \
  --condition='title=snapshots,expression=resource.name.startsWith("projects/_/buckets/all-snapshots/objects/acceptance/")'

gcloud kms keys add-iam-policy-binding acceptance --project=p --location=europe-west4 --keyring=vault \
  --member="$WORKLOADS/ns/acceptance/sa/vault" --role=roles/cloudkms.cryptoKeyEncrypterDecrypter --condition=None

grant_on_zone example-com dns-project "$WORKLOADS/ns/acceptance-operations/sa/vault-certificates-controller" roles/dns.admin

for member in $DELIVERERS; do
  gcloud artifacts repositories add-iam-policy-binding vault --project=images-project --location=europe-west4 \
    --member="$member" --role=roles/artifactregistry.writer --condition=None
done

gcloud artifacts repositories add-iam-policy-binding vault --project=images-project --location=europe-west4 \
  --member="serviceAccount:$NODE_ACCOUNT" --role=roles/artifactregistry.reader --condition=None

gcloud artifacts repositories add-iam-policy-binding vault --project=images-project --location=europe-west4 \
  --member="$WORKLOADS/ns/acceptance-operations/sa/vault-images-controller" --role=roles/artifactregistry.reader --condition=None

for member in $DELIVERERS; do
  gcloud projects add-iam-policy-binding images-project \
    --member="$member" --role=roles/containeranalysis.occurrences.viewer --condition=None
done

for member in $DELIVERERS; do
  gcloud projects add-iam-policy-binding images-project \
    --member="$member" --role=roles/serviceusage.serviceUsageConsumer --condition=None
done

gcloud projects add-iam-policy-binding images-project \
  --member="$WORKLOADS/ns/acceptance-operations/sa/vault-images-controller" --role=roles/containeranalysis.occurrences.viewer --condition=None

gcloud storage buckets add-iam-policy-binding gs://production-keys \
  --member="$WORKLOADS/ns/production/sa/vault" --role=roles/storage.objectCreator --condition=None

gcloud storage buckets add-iam-policy-binding gs://production-keys \
  --member="$WORKLOADS/ns/production/sa/vault" --role=roles/storage.objectViewer --condition=None

gcloud storage buckets add-iam-policy-binding gs://production-keys \
  --member="$WORKLOADS/ns/production/sa/vault" --role=roles/storage.objectUser \
  --condition='title=probes-of-the-key-store,expression=resource.name.startsWith("projects/_/buckets/production-keys/objects/vault/probe-")'

gcloud storage buckets add-iam-policy-binding gs://all-snapshots \
  --member="$WORKLOADS/ns/production/sa/vault" --role=roles/storage.objectCreator \
  --condition='title=snapshots,expression=resource.name.startsWith("projects/_/buckets/all-snapshots/objects/production/")'

gcloud storage buckets add-iam-policy-binding gs://all-snapshots \
  --member="$WORKLOADS/ns/production/sa/vault" --role=roles/storage.objectViewer \
  --condition='title=snapshots,expression=resource.name.startsWith("projects/_/buckets/all-snapshots/objects/production/")'

gcloud storage buckets add-iam-policy-binding gs://all-snapshots \
  --member="$WORKLOADS/ns/production/sa/vault" --role=roles/storage.legacyBucketReader --condition=None

gcloud storage buckets add-iam-policy-binding gs://all-snapshots \
  --member="$WORKLOADS/ns/production/sa/vault" --role=roles/storage.objectUser \
  --condition='title=snapshots,expression=resource.name.startsWith("projects/_/buckets/all-snapshots/objects/production/")'

gcloud kms keys add-iam-policy-binding production --project=p --location=europe-west4 --keyring=vault \
  --member="$WORKLOADS/ns/production/sa/vault" --role=roles/cloudkms.cryptoKeyEncrypterDecrypter --condition=None

grant_on_zone example-com dns-project "$WORKLOADS/ns/production-operations/sa/vault-certificates-controller" roles/dns.admin

gcloud artifacts repositories add-iam-policy-binding vault --project=images-project --location=europe-west4 \
  --member="$WORKLOADS/ns/production-operations/sa/vault-images-controller" --role=roles/artifactregistry.reader --condition=None

gcloud projects add-iam-policy-binding images-project \
  --member="$WORKLOADS/ns/production-operations/sa/vault-images-controller" --role=roles/containeranalysis.occurrences.viewer --condition=None

gcloud kms keys add-iam-policy-binding production --project=p --location=europe-west4 --keyring=vault \
  --member="$WORKLOADS/ns/production-rehearsal/sa/vault" --role=roles/cloudkms.cryptoKeyEncrypterDecrypter --condition=None

for member in $DELIVERERS; do
  gcloud storage buckets add-iam-policy-binding gs://production-keys \
    --member="$member" --role=roles/storage.objectViewer --condition=None
done

for member in $DELIVERERS; do
  gcloud storage buckets add-iam-policy-binding gs://releases \
    --member="$member" --role=roles/storage.objectCreator --condition=None
done

for member in $DELIVERERS; do
  gcloud storage buckets add-iam-policy-binding gs://releases \
    --member="$member" --role=roles/storage.objectViewer --condition=None
done

for member in $APPROVERS; do
  gcloud storage buckets add-iam-policy-binding gs://releases \
    --member="$member" --role=roles/storage.objectCreator --condition=None
done

for member in $APPROVERS; do
  gcloud storage buckets add-iam-policy-binding gs://releases \
    --member="$member" --role=roles/storage.objectViewer --condition=None
done
