# Google Cloud resources that the cluster vault/vault needs before `vaultyard up`.

variable "project" {
  description = "The id of the project that GKE runs in."
  type = string
}

data "google_project" "gke" {
  project_id = var.project
}

locals {
  servers = "principal://iam.googleapis.com/projects/${data.google_project.gke.number}/locations/global/workloadIdentityPools/${var.project}.svc.id.goog/subject/ns/vault/sa/vault"
}

resource "google_kms_key_ring" "keys" {
  name = "r"
  project = "p"
  location = "europe-west4"
}

resource "google_kms_crypto_key" "keys" {
  name = "keys"
  key_ring = google_kms_key_ring.keys.id
  purpose = "ENCRYPT_DECRYPT"
  lifecycle {
    prevent_destroy = true
  }
}

resource "google_kms_crypto_key_iam_member" "servers" {
  crypto_key_id = google_kms_crypto_key.keys.id
  role = "roles/cloudkms.cryptoKeyEncrypterDecrypter"
  member = local.servers
}

resource "google_kms_crypto_key" "seal" {
  name = "seal"
  key_ring = google_kms_key_ring.keys.id
  purpose = "ENCRYPT_DECRYPT"
  lifecycle {
    prevent_destroy = true
  }
}

resource "google_kms_crypto_key_iam_member" "seal" {
  crypto_key_id = google_kms_crypto_key.seal.id
  role = "roles/cloudkms.cryptoKeyEncrypterDecrypter"
  member = local.servers
}

resource "google_kms_crypto_key_iam_member" "seal_read" {
  crypto_key_id = google_kms_crypto_key.seal.id
  role = "roles/cloudkms.viewer"
  member = local.servers
}
