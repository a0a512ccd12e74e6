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

locals {
  zones = ["europe-west4-a", "europe-west4-b"]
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

resource "google_compute_address" "clients" {
  name         = "vault-address"
  project      = var.project
  region       = var.region
  address_type = "INTERNAL"
  purpose      = "SHARED_LOADBALANCER_VIP"
  subnetwork   = google_compute_subnetwork.gke.id
  depends_on   = [google_project_service.compute]
}

resource "google_compute_region_ssl_policy" "clients" {
  name            = "modern"
  project         = var.project
  region          = var.region
  profile         = "MODERN"
  min_tls_version = "TLS_1_2"
  depends_on      = [google_project_service.compute]
}

resource "google_project_iam_member" "deliverers_clusterViewer_project" {
  for_each = var.deliverers
  project  = var.project
  role     = "roles/container.clusterViewer"
  member   = each.value
}
