# The Google Cloud prerequisites of the cluster vault/vault.
# By hand: A GKE cluster with Workload Identity, before anything else; or pass --cluster.
# By hand: The Google service account vault@p-1.iam.gserviceaccount.com.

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

resource "google_project_service" "container" {
  project            = var.project
  service            = "container.googleapis.com"
  disable_on_destroy = false
}

resource "google_project_service" "iamcredentials" {
  project            = var.project
  service            = "iamcredentials.googleapis.com"
  disable_on_destroy = false
}

resource "google_project_service" "storage" {
  project            = var.project
  service            = "storage.googleapis.com"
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

data "google_service_account" "vault_p-1_iam_gserviceaccount_com" {
  account_id = "vault@p-1.iam.gserviceaccount.com"
}

resource "google_service_account_iam_member" "servers" {
  service_account_id = data.google_service_account.vault_p-1_iam_gserviceaccount_com.name
  role               = "roles/iam.workloadIdentityUser"
  member             = "serviceAccount:${var.project}.svc.id.goog[vault/vault]"
}

resource "google_storage_bucket_iam_member" "create" {
  bucket = google_storage_bucket.keys.name
  role   = "roles/storage.objectCreator"
  member = "serviceAccount:vault@p-1.iam.gserviceaccount.com"
}

resource "google_storage_bucket_iam_member" "read" {
  bucket = google_storage_bucket.keys.name
  role   = "roles/storage.objectViewer"
  member = "serviceAccount:vault@p-1.iam.gserviceaccount.com"
}

resource "google_storage_bucket_iam_member" "probe" {
  bucket = google_storage_bucket.keys.name
  role   = "roles/storage.objectUser"
  member = "serviceAccount:vault@p-1.iam.gserviceaccount.com"
  condition {
    title      = "probes-of-the-key-store"
    expression = "resource.name.startsWith(\"projects/_/buckets/example-vault-keys/objects/clusters/vault/probe-\")"
  }
}

resource "google_kms_crypto_key_iam_member" "servers" {
  crypto_key_id = google_kms_crypto_key.keys.id
  role          = "roles/cloudkms.cryptoKeyEncrypterDecrypter"
  member        = "serviceAccount:vault@p-1.iam.gserviceaccount.com"
}
