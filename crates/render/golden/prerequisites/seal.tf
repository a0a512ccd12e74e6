# The Google Cloud prerequisites of the cluster vault/vault.
# By hand: A GKE cluster with Workload Identity, before anything else; or pass --cluster.

terraform {
  required_providers {
    google = { source = "hashicorp/google", version = ">= 6.0" }
  }
}

variable "project" {
  description = "The ID of the project that GKE runs in."
  type        = string
}

resource "google_project_service" "container" {
  project            = var.project
  service            = "container.googleapis.com"
  disable_on_destroy = false
}

resource "google_project_service" "cloudkms_p" {
  project            = "p"
  service            = "cloudkms.googleapis.com"
  disable_on_destroy = false
}

resource "google_kms_key_ring" "seal" {
  name       = "r"
  project    = "p"
  location   = "europe-west4"
  depends_on = [google_project_service.cloudkms_p]
}

resource "google_kms_crypto_key" "seal" {
  name            = "seal"
  key_ring        = google_kms_key_ring.seal.id
  purpose         = "ENCRYPT_DECRYPT"
  rotation_period = "7776000s"
  depends_on      = [google_project_service.cloudkms_p]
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

resource "google_kms_crypto_key_iam_member" "seal" {
  crypto_key_id = google_kms_crypto_key.seal.id
  role          = "roles/cloudkms.cryptoKeyEncrypterDecrypter"
  member        = "${local.workloads}/ns/vault/sa/vault"
}

resource "google_kms_crypto_key_iam_member" "seal_read" {
  crypto_key_id = google_kms_crypto_key.seal.id
  role          = "roles/cloudkms.viewer"
  member        = "${local.workloads}/ns/vault/sa/vault"
}
