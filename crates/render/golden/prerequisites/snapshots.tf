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

variable "region" {
  description = "The region of the cluster."
  type        = string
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

resource "google_storage_bucket" "snapshots" {
  name                        = "example-vault-snapshots"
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

data "google_project" "gke" {
  project_id = var.project
}

locals {
  workloads = "principal://iam.googleapis.com/projects/${data.google_project.gke.number}/locations/global/workloadIdentityPools/${var.project}.svc.id.goog/subject"
}

resource "google_storage_bucket_iam_member" "create_snapshots" {
  bucket = google_storage_bucket.snapshots.name
  role   = "roles/storage.objectCreator"
  member = "${local.workloads}/ns/vault/sa/vault"
}

resource "google_storage_bucket_iam_member" "read_snapshots" {
  bucket = google_storage_bucket.snapshots.name
  role   = "roles/storage.objectViewer"
  member = "${local.workloads}/ns/vault/sa/vault"
}

resource "google_storage_bucket_iam_member" "snapshot" {
  bucket = google_storage_bucket.snapshots.name
  role   = "roles/storage.objectUser"
  member = "${local.workloads}/ns/vault/sa/vault"
  condition {
    title      = "snapshots"
    expression = "resource.name.startsWith(\"projects/_/buckets/example-vault-snapshots/objects/vault/snapshots/\")"
  }
}
