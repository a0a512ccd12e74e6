# The Google Cloud prerequisites of the cluster vault/vault.
# By hand: A proxy-only subnet in the region, in the network of the nodes.
# By hand: Cloud Armor: the security policy office-only, with the rules you want.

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

resource "google_project_service" "compute" {
  project            = var.project
  service            = "compute.googleapis.com"
  disable_on_destroy = false
}

resource "google_compute_address" "clients" {
  name       = "vault-address"
  project    = var.project
  region     = var.region
  depends_on = [google_project_service.compute]
}

resource "google_compute_region_ssl_policy" "clients" {
  name            = "modern"
  project         = var.project
  region          = var.region
  profile         = "MODERN"
  min_tls_version = "TLS_1_2"
  depends_on      = [google_project_service.compute]
}
