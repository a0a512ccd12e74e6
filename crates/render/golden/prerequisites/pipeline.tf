# The Google Cloud prerequisites of the pipeline vault.
# By hand: The managed zone example-com in the project dns-project.

terraform {
  required_providers {
    google = { source = "hashicorp/google", version = ">= 6.0" }
  }
}

variable "project" {
  description = "The ID of the project that GKE runs in."
  type        = string
}

variable "region" {
  description = "The region of the cluster."
  type        = string
}

variable "cluster_name" {
  description = "The name of the GKE cluster."
  type        = string
  default     = "vault"
}

variable "machine_type" {
  description = "The machine type of the nodes."
  type        = string
  default     = "e2-standard-4"
}

variable "deliverers" {
  description = "The IAM principals that run up or deliver."
  type        = set(string)
  default     = []
}

variable "approvers" {
  description = "The IAM principals that approve releases."
  type        = set(string)
  default     = []
}

resource "google_project_service" "compute" {
  project            = var.project
  service            = "compute.googleapis.com"
  disable_on_destroy = false
}

resource "google_project_service" "container" {
  project            = var.project
  service            = "container.googleapis.com"
  disable_on_destroy = false
}

resource "google_project_service" "iam" {
  project            = var.project
  service            = "iam.googleapis.com"
  disable_on_destroy = false
}

resource "google_project_service" "storage" {
  project            = var.project
  service            = "storage.googleapis.com"
  disable_on_destroy = false
}

resource "google_project_service" "dns_dns-project" {
  project            = "dns-project"
  service            = "dns.googleapis.com"
  disable_on_destroy = false
}

resource "google_project_service" "artifactregistry_images-project" {
  project            = "images-project"
  service            = "artifactregistry.googleapis.com"
  disable_on_destroy = false
}

resource "google_project_service" "containeranalysis_images-project" {
  project            = "images-project"
  service            = "containeranalysis.googleapis.com"
  disable_on_destroy = false
}

resource "google_project_service" "containerscanning_images-project" {
  project            = "images-project"
  service            = "containerscanning.googleapis.com"
  disable_on_destroy = false
}

resource "google_project_service" "cloudkms_p" {
  project            = "p"
  service            = "cloudkms.googleapis.com"
  disable_on_destroy = false
}

locals {
  zones = null
}

resource "google_compute_network" "gke" {
  name                    = var.cluster_name
  project                 = var.project
  auto_create_subnetworks = false
  depends_on              = [google_project_service.compute]
}

resource "google_compute_subnetwork" "gke" {
  name                     = var.cluster_name
  project                  = var.project
  region                   = var.region
  network                  = google_compute_network.gke.id
  ip_cidr_range            = "10.10.0.0/22"
  private_ip_google_access = true
}

resource "google_compute_router" "gke" {
  name    = var.cluster_name
  project = var.project
  region  = var.region
  network = google_compute_network.gke.id
}

# Private nodes reach the ACME server, name servers and advisories through Cloud NAT.
resource "google_compute_router_nat" "gke" {
  name                               = var.cluster_name
  project                            = var.project
  region                             = var.region
  router                             = google_compute_router.gke.name
  nat_ip_allocate_option             = "AUTO_ONLY"
  source_subnetwork_ip_ranges_to_nat = "ALL_SUBNETWORKS_ALL_IP_RANGES"
}

resource "google_service_account" "nodes" {
  account_id = "${var.cluster_name}-nodes"
  project    = var.project
  depends_on = [google_project_service.iam]
}

resource "google_project_iam_member" "nodes" {
  project = var.project
  role    = "roles/container.defaultNodeServiceAccount"
  member  = google_service_account.nodes.member
}

resource "google_container_cluster" "gke" {
  name                     = var.cluster_name
  project                  = var.project
  location                 = var.region
  node_locations           = local.zones
  network                  = google_compute_network.gke.id
  subnetwork               = google_compute_subnetwork.gke.id
  initial_node_count       = 1
  remove_default_node_pool = true
  deletion_protection      = true
  depends_on               = [google_project_service.container, google_project_iam_member.nodes]

  # Dataplane V2 enforces NetworkPolicies.
  datapath_provider = "ADVANCED_DATAPATH"

  ip_allocation_policy {}
  private_cluster_config {
    enable_private_nodes = true
  }
  workload_identity_config {
    workload_pool = "${var.project}.svc.id.goog"
  }
  release_channel {
    channel = "REGULAR"
  }
  gateway_api_config {
    channel = "CHANNEL_STANDARD"
  }

  # This applies only to the default node pool, which is removed after the cluster is created.
  node_config {
    disk_size_gb    = 25
    service_account = google_service_account.nodes.email
  }
  lifecycle {
    ignore_changes = [node_config]
  }
}

resource "google_container_node_pool" "gke" {
  name               = "nodes"
  project            = var.project
  location           = var.region
  cluster            = google_container_cluster.gke.name
  initial_node_count = 1

  # The counts are per zone. Nine disks must fit into a new account's SSD quota of 250 GB.
  autoscaling {
    min_node_count = 1
    max_node_count = 3
  }
  node_config {
    machine_type    = var.machine_type
    disk_size_gb    = 25
    service_account = google_service_account.nodes.email
    oauth_scopes    = ["https://www.googleapis.com/auth/cloud-platform"]
    workload_metadata_config {
      mode = "GKE_METADATA"
    }
    shielded_instance_config {
      enable_secure_boot = true
    }
  }
}

resource "google_storage_bucket" "acceptance-keys" {
  name                        = "acceptance-keys"
  project                     = var.project
  location                    = var.region
  uniform_bucket_level_access = true
  public_access_prevention    = "enforced"
  depends_on                  = [google_project_service.storage]
  versioning {
    enabled = true
  }
  lifecycle_rule {
    action {
      type = "Delete"
    }
    condition {
      with_state                 = "ARCHIVED"
      days_since_noncurrent_time = 30
      matches_prefix             = ["vault/probe-"]
    }
  }
  soft_delete_policy {
    retention_duration_seconds = 7776000
  }
  lifecycle {
    prevent_destroy = true
  }
}

resource "google_storage_bucket" "all-snapshots" {
  name                        = "all-snapshots"
  project                     = var.project
  location                    = var.region
  uniform_bucket_level_access = true
  public_access_prevention    = "enforced"
  depends_on                  = [google_project_service.storage]
  soft_delete_policy {
    retention_duration_seconds = 7776000
  }
  lifecycle {
    prevent_destroy = true
  }
}

resource "google_kms_key_ring" "p_vault" {
  name       = "vault"
  project    = "p"
  location   = "europe-west4"
  depends_on = [google_project_service.cloudkms_p]
}

resource "google_kms_crypto_key" "p_vault_acceptance" {
  name            = "acceptance"
  key_ring        = google_kms_key_ring.p_vault.id
  purpose         = "ENCRYPT_DECRYPT"
  rotation_period = "7776000s"
  depends_on      = [google_project_service.cloudkms_p]
  lifecycle {
    prevent_destroy = true
  }
}

resource "google_artifact_registry_repository" "images-project_vault" {
  repository_id = "vault"
  project       = "images-project"
  location      = "europe-west4"
  format        = "DOCKER"
  depends_on    = [google_project_service.artifactregistry_images-project]
}

resource "google_storage_bucket" "production-keys" {
  name                        = "production-keys"
  project                     = var.project
  location                    = var.region
  uniform_bucket_level_access = true
  public_access_prevention    = "enforced"
  depends_on                  = [google_project_service.storage]
  versioning {
    enabled = true
  }
  lifecycle_rule {
    action {
      type = "Delete"
    }
    condition {
      with_state                 = "ARCHIVED"
      days_since_noncurrent_time = 30
      matches_prefix             = ["vault/probe-"]
    }
  }
  soft_delete_policy {
    retention_duration_seconds = 7776000
  }
  lifecycle {
    prevent_destroy = true
  }
}

resource "google_kms_crypto_key" "p_vault_production" {
  name            = "production"
  key_ring        = google_kms_key_ring.p_vault.id
  purpose         = "ENCRYPT_DECRYPT"
  rotation_period = "7776000s"
  depends_on      = [google_project_service.cloudkms_p]
  lifecycle {
    prevent_destroy = true
  }
}

resource "google_storage_bucket" "releases" {
  name                        = "releases"
  project                     = var.project
  location                    = var.region
  uniform_bucket_level_access = true
  public_access_prevention    = "enforced"
  depends_on                  = [google_project_service.storage]
  versioning {
    enabled = true
  }
  soft_delete_policy {
    retention_duration_seconds = 7776000
  }
  lifecycle {
    prevent_destroy = true
  }
}

data "google_project" "gke" {
  project_id = var.project
}

locals {
  workloads = "principal://iam.googleapis.com/projects/${data.google_project.gke.number}/locations/global/workloadIdentityPools/${var.project}.svc.id.goog/subject"
}

resource "google_project_iam_member" "deliverers_clusterViewer_project" {
  for_each = var.deliverers
  project  = var.project
  role     = "roles/container.clusterViewer"
  member   = each.value
}

resource "google_storage_bucket_iam_member" "acceptance_vault_objectCreator_acceptance-keys" {
  bucket     = google_storage_bucket.acceptance-keys.name
  role       = "roles/storage.objectCreator"
  member     = "${local.workloads}/ns/acceptance/sa/vault"
  depends_on = [google_container_cluster.gke]
}

resource "google_storage_bucket_iam_member" "acceptance_vault_objectViewer_acceptance-keys" {
  bucket     = google_storage_bucket.acceptance-keys.name
  role       = "roles/storage.objectViewer"
  member     = "${local.workloads}/ns/acceptance/sa/vault"
  depends_on = [google_container_cluster.gke]
}

resource "google_storage_bucket_iam_member" "acceptance_vault_objectUser_acceptance-keys_probes-of-the-key-store" {
  bucket     = google_storage_bucket.acceptance-keys.name
  role       = "roles/storage.objectUser"
  member     = "${local.workloads}/ns/acceptance/sa/vault"
  depends_on = [google_container_cluster.gke]
  condition {
    title      = "probes-of-the-key-store"
    expression = "resource.name.startsWith(\"projects/_/buckets/acceptance-keys/objects/vault/probe-\")"
  }
}

resource "google_storage_bucket_iam_member" "acceptance_vault_objectCreator_all-snapshots_snapshots" {
  bucket     = google_storage_bucket.all-snapshots.name
  role       = "roles/storage.objectCreator"
  member     = "${local.workloads}/ns/acceptance/sa/vault"
  depends_on = [google_container_cluster.gke]
  condition {
    title      = "snapshots"
    expression = "resource.name.startsWith(\"projects/_/buckets/all-snapshots/objects/acceptance/\")"
  }
}

resource "google_storage_bucket_iam_member" "acceptance_vault_objectViewer_all-snapshots_snapshots" {
  bucket     = google_storage_bucket.all-snapshots.name
  role       = "roles/storage.objectViewer"
  member     = "${local.workloads}/ns/acceptance/sa/vault"
  depends_on = [google_container_cluster.gke]
  condition {
    title      = "snapshots"
    expression = "resource.name.startsWith(\"projects/_/buckets/all-snapshots/objects/acceptance/\")"
  }
}

resource "google_storage_bucket_iam_member" "acceptance_vault_legacyBucketReader_all-snapshots" {
  bucket     = google_storage_bucket.all-snapshots.name
  role       = "roles/storage.legacyBucketReader"
  member     = "${local.workloads}/ns/acceptance/sa/vault"
  depends_on = [google_container_cluster.gke]
}

resource "google_storage_bucket_iam_member" "acceptance_vault_objectUser_all-snapshots_snapshots" {
  bucket     = google_storage_bucket.all-snapshots.name
  role       = "roles/storage.objectUser"
  member     = "${local.workloads}/ns/acceptance/sa/vault"
  depends_on = [google_container_cluster.gke]
  condition {
    title      = "snapshots"
    expression = "resource.name.startsWith(\"projects/_/buckets/all-snapshots/objects/acceptance/\")"
  }
}

resource "google_kms_crypto_key_iam_member" "acceptance_vault_cryptoKeyEncrypterDecrypter_p_vault_acceptance" {
  crypto_key_id = google_kms_crypto_key.p_vault_acceptance.id
  role          = "roles/cloudkms.cryptoKeyEncrypterDecrypter"
  member        = "${local.workloads}/ns/acceptance/sa/vault"
  depends_on    = [google_container_cluster.gke]
}

resource "google_dns_managed_zone_iam_member" "acceptance-operations_vault-certificates-controller_admin_example-com" {
  project      = "dns-project"
  managed_zone = "example-com"
  role         = "roles/dns.admin"
  member       = "${local.workloads}/ns/acceptance-operations/sa/vault-certificates-controller"
  depends_on   = [google_container_cluster.gke]
}

resource "google_artifact_registry_repository_iam_member" "deliverers_writer_images-project_vault" {
  for_each   = var.deliverers
  project    = "images-project"
  location   = "europe-west4"
  repository = google_artifact_registry_repository.images-project_vault.name
  role       = "roles/artifactregistry.writer"
  member     = each.value
}

resource "google_artifact_registry_repository_iam_member" "nodes_reader_images-project_vault" {
  project    = "images-project"
  location   = "europe-west4"
  repository = google_artifact_registry_repository.images-project_vault.name
  role       = "roles/artifactregistry.reader"
  member     = google_service_account.nodes.member
}

resource "google_artifact_registry_repository_iam_member" "acceptance-operations_vault-images-controller_reader_images-project_vault" {
  project    = "images-project"
  location   = "europe-west4"
  repository = google_artifact_registry_repository.images-project_vault.name
  role       = "roles/artifactregistry.reader"
  member     = "${local.workloads}/ns/acceptance-operations/sa/vault-images-controller"
  depends_on = [google_container_cluster.gke]
}

resource "google_project_iam_member" "deliverers_occurrences_viewer_images-project" {
  for_each = var.deliverers
  project  = "images-project"
  role     = "roles/containeranalysis.occurrences.viewer"
  member   = each.value
}

resource "google_project_iam_member" "deliverers_serviceUsageConsumer_images-project" {
  for_each = var.deliverers
  project  = "images-project"
  role     = "roles/serviceusage.serviceUsageConsumer"
  member   = each.value
}

resource "google_project_iam_member" "acceptance-operations_vault-images-controller_occurrences_viewer_images-project" {
  project    = "images-project"
  role       = "roles/containeranalysis.occurrences.viewer"
  member     = "${local.workloads}/ns/acceptance-operations/sa/vault-images-controller"
  depends_on = [google_container_cluster.gke]
}

resource "google_storage_bucket_iam_member" "production_vault_objectCreator_production-keys" {
  bucket     = google_storage_bucket.production-keys.name
  role       = "roles/storage.objectCreator"
  member     = "${local.workloads}/ns/production/sa/vault"
  depends_on = [google_container_cluster.gke]
}

resource "google_storage_bucket_iam_member" "production_vault_objectViewer_production-keys" {
  bucket     = google_storage_bucket.production-keys.name
  role       = "roles/storage.objectViewer"
  member     = "${local.workloads}/ns/production/sa/vault"
  depends_on = [google_container_cluster.gke]
}

resource "google_storage_bucket_iam_member" "production_vault_objectUser_production-keys_probes-of-the-key-store" {
  bucket     = google_storage_bucket.production-keys.name
  role       = "roles/storage.objectUser"
  member     = "${local.workloads}/ns/production/sa/vault"
  depends_on = [google_container_cluster.gke]
  condition {
    title      = "probes-of-the-key-store"
    expression = "resource.name.startsWith(\"projects/_/buckets/production-keys/objects/vault/probe-\")"
  }
}

resource "google_storage_bucket_iam_member" "production_vault_objectCreator_all-snapshots_snapshots" {
  bucket     = google_storage_bucket.all-snapshots.name
  role       = "roles/storage.objectCreator"
  member     = "${local.workloads}/ns/production/sa/vault"
  depends_on = [google_container_cluster.gke]
  condition {
    title      = "snapshots"
    expression = "resource.name.startsWith(\"projects/_/buckets/all-snapshots/objects/production/\")"
  }
}

resource "google_storage_bucket_iam_member" "production_vault_objectViewer_all-snapshots_snapshots" {
  bucket     = google_storage_bucket.all-snapshots.name
  role       = "roles/storage.objectViewer"
  member     = "${local.workloads}/ns/production/sa/vault"
  depends_on = [google_container_cluster.gke]
  condition {
    title      = "snapshots"
    expression = "resource.name.startsWith(\"projects/_/buckets/all-snapshots/objects/production/\")"
  }
}

resource "google_storage_bucket_iam_member" "production_vault_legacyBucketReader_all-snapshots" {
  bucket     = google_storage_bucket.all-snapshots.name
  role       = "roles/storage.legacyBucketReader"
  member     = "${local.workloads}/ns/production/sa/vault"
  depends_on = [google_container_cluster.gke]
}

resource "google_storage_bucket_iam_member" "production_vault_objectUser_all-snapshots_snapshots" {
  bucket     = google_storage_bucket.all-snapshots.name
  role       = "roles/storage.objectUser"
  member     = "${local.workloads}/ns/production/sa/vault"
  depends_on = [google_container_cluster.gke]
  condition {
    title      = "snapshots"
    expression = "resource.name.startsWith(\"projects/_/buckets/all-snapshots/objects/production/\")"
  }
}

resource "google_kms_crypto_key_iam_member" "production_vault_cryptoKeyEncrypterDecrypter_p_vault_production" {
  crypto_key_id = google_kms_crypto_key.p_vault_production.id
  role          = "roles/cloudkms.cryptoKeyEncrypterDecrypter"
  member        = "${local.workloads}/ns/production/sa/vault"
  depends_on    = [google_container_cluster.gke]
}

resource "google_dns_managed_zone_iam_member" "production-operations_vault-certificates-controller_admin_example-com" {
  project      = "dns-project"
  managed_zone = "example-com"
  role         = "roles/dns.admin"
  member       = "${local.workloads}/ns/production-operations/sa/vault-certificates-controller"
  depends_on   = [google_container_cluster.gke]
}

resource "google_artifact_registry_repository_iam_member" "production-operations_vault-images-controller_reader_images-project_vault" {
  project    = "images-project"
  location   = "europe-west4"
  repository = google_artifact_registry_repository.images-project_vault.name
  role       = "roles/artifactregistry.reader"
  member     = "${local.workloads}/ns/production-operations/sa/vault-images-controller"
  depends_on = [google_container_cluster.gke]
}

resource "google_project_iam_member" "production-operations_vault-images-controller_occurrences_viewer_images-project" {
  project    = "images-project"
  role       = "roles/containeranalysis.occurrences.viewer"
  member     = "${local.workloads}/ns/production-operations/sa/vault-images-controller"
  depends_on = [google_container_cluster.gke]
}

resource "google_kms_crypto_key_iam_member" "production-rehearsal_vault_cryptoKeyEncrypterDecrypter_p_vault_production" {
  crypto_key_id = google_kms_crypto_key.p_vault_production.id
  role          = "roles/cloudkms.cryptoKeyEncrypterDecrypter"
  member        = "${local.workloads}/ns/production-rehearsal/sa/vault"
  depends_on    = [google_container_cluster.gke]
}

resource "google_storage_bucket_iam_member" "deliverers_objectViewer_production-keys" {
  for_each = var.deliverers
  bucket   = google_storage_bucket.production-keys.name
  role     = "roles/storage.objectViewer"
  member   = each.value
}

resource "google_storage_bucket_iam_member" "deliverers_objectCreator_releases" {
  for_each = var.deliverers
  bucket   = google_storage_bucket.releases.name
  role     = "roles/storage.objectCreator"
  member   = each.value
}

resource "google_storage_bucket_iam_member" "deliverers_objectViewer_releases" {
  for_each = var.deliverers
  bucket   = google_storage_bucket.releases.name
  role     = "roles/storage.objectViewer"
  member   = each.value
}

resource "google_storage_bucket_iam_member" "approvers_objectCreator_releases" {
  for_each = var.approvers
  bucket   = google_storage_bucket.releases.name
  role     = "roles/storage.objectCreator"
  member   = each.value
}

resource "google_storage_bucket_iam_member" "approvers_objectViewer_releases" {
  for_each = var.approvers
  bucket   = google_storage_bucket.releases.name
  role     = "roles/storage.objectViewer"
  member   = each.value
}
