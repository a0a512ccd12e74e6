scrape_configs:
- job_name: vaultyard-vault-vault
  scrape_interval: 30s
  kubernetes_sd_configs:
  - role: pod
    namespaces:
      names:
      - vault
      - vault-operations
    selectors:
    - role: pod
      label: app.kubernetes.io/name=vaultyard,app.kubernetes.io/instance=vault
  relabel_configs:
  - source_labels:
    - __meta_kubernetes_pod_container_port_name
    regex: probes
    action: keep
  - source_labels:
    - __meta_kubernetes_pod_phase
    regex: Failed|Succeeded
    action: drop
  - source_labels:
    - __meta_kubernetes_namespace
    target_label: namespace
  - source_labels:
    - __meta_kubernetes_pod_name
    target_label: pod
  - source_labels:
    - __meta_kubernetes_pod_label_app_kubernetes_io_component
    regex: server
    target_label: job
    replacement: vault
