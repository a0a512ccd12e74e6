# The Google Cloud prerequisites of the cluster vault/vault.
# By hand: A GKE cluster with Workload Identity, before anything else; or pass --cluster.
# By hand: A managed zone for vault.test in the project dns-project.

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

variable "nodes" {
  description = "The service accounts of the nodes, as IAM principals."
  type        = set(string)
  default     = []
}

variable "deliverers" {
  description = "The IAM principals that run up or deliver."
  type        = set(string)
  default     = []
}

resource "google_project_service" "container" {
  project            = var.project
  service            = "container.googleapis.com"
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

resource "google_project_service" "cloudkms_keys-project" {
  project            = "keys-project"
  service            = "cloudkms.googleapis.com"
  disable_on_destroy = false
}

resource "google_storage_bucket" "keys" {
  name                        = "example-vault-keys"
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
      matches_prefix             = ["clusters/vault/probe-"]
    }
  }
  soft_delete_policy {
    retention_duration_seconds = 7776000
  }
  lifecycle {
    prevent_destroy = true
  }
}

resource "google_kms_key_ring" "keys" {
  name       = "vault"
  project    = "keys-project"
  location   = "europe-west4"
  depends_on = [google_project_service.cloudkms_keys-project]
}

resource "google_kms_crypto_key" "keys" {
  name            = "unseal"
  key_ring        = google_kms_key_ring.keys.id
  purpose         = "ENCRYPT_DECRYPT"
  rotation_period = "7776000s"
  depends_on      = [google_project_service.cloudkms_keys-project]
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

data "google_project" "gke" {
  project_id = var.project
}

locals {
  workloads = "principal://iam.googleapis.com/projects/${data.google_project.gke.number}/locations/global/workloadIdentityPools/${var.project}.svc.id.goog/subject"
}

resource "google_storage_bucket_iam_member" "create" {
  bucket = google_storage_bucket.keys.name
  role   = "roles/storage.objectCreator"
  member = "${local.workloads}/ns/vault/sa/vault"
}

resource "google_storage_bucket_iam_member" "read" {
  bucket = google_storage_bucket.keys.name
  role   = "roles/storage.objectViewer"
  member = "${local.workloads}/ns/vault/sa/vault"
}

resource "google_storage_bucket_iam_member" "probe" {
  bucket = google_storage_bucket.keys.name
  role   = "roles/storage.objectUser"
  member = "${local.workloads}/ns/vault/sa/vault"
  condition {
    title      = "probes-of-the-key-store"
    expression = "resource.name.startsWith(\"projects/_/buckets/example-vault-keys/objects/clusters/vault/probe-\")"
  }
}

resource "google_kms_crypto_key_iam_member" "servers" {
  crypto_key_id = google_kms_crypto_key.keys.id
  role          = "roles/cloudkms.cryptoKeyEncrypterDecrypter"
  member        = "${local.workloads}/ns/vault/sa/vault"
}

resource "google_kms_crypto_key_iam_member" "former" {
  crypto_key_id = "projects/p/locations/global/keyRings/old/cryptoKeys/old"
  role          = "roles/cloudkms.cryptoKeyEncrypterDecrypter"
  member        = "${local.workloads}/ns/vault/sa/vault"
}

resource "google_project_iam_member" "vault-operations_vault-certificates-controller_admin_dns-project" {
  project = "dns-project"
  role    = "roles/dns.admin"
  member  = "${local.workloads}/ns/vault-operations/sa/vault-certificates-controller"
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
  for_each   = var.nodes
  project    = "images-project"
  location   = "europe-west4"
  repository = google_artifact_registry_repository.images-project_vault.name
  role       = "roles/artifactregistry.reader"
  member     = each.value
}

resource "google_artifact_registry_repository_iam_member" "vault-operations_vault-images-controller_reader_images-project_vault" {
  project    = "images-project"
  location   = "europe-west4"
  repository = google_artifact_registry_repository.images-project_vault.name
  role       = "roles/artifactregistry.reader"
  member     = "${local.workloads}/ns/vault-operations/sa/vault-images-controller"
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

resource "google_project_iam_member" "vault-operations_vault-images-controller_occurrences_viewer_images-project" {
  project = "images-project"
  role    = "roles/containeranalysis.occurrences.viewer"
  member  = "${local.workloads}/ns/vault-operations/sa/vault-images-controller"
}
