# For each alert, the series for which it fires exactly once after 80 minutes, and those for which it does not.
#
# A line is a condition, `TYPE STATUS REASON`, or a series, `COMPONENT METRIC VALUES`. The component is a server's
# ordinal, `proxy`, or a controller. The values are a constant, `START+STEP` for each minute, or promtool's own notation.
VaultyardServerSealed:
  fires: [1 vaultyard_server_sealed 1]
  quiet: [1 vaultyard_server_sealed 0+0x78 1 1]
VaultyardNoLeader:
  fires: []
  quiet:
  - 0 vaultyard_server_leader 0
  - 1 vaultyard_server_leader 1
VaultyardNotServing:
  fires:
  - 0 vaultyard_server_leader 1
  - 0 vaultyard_server_serving 0
  quiet:
  - 0 vaultyard_server_leader 1
  - 0 vaultyard_server_serving 1
  - 1 vaultyard_server_leader 0
  - 1 vaultyard_server_serving 0
VaultyardServersMissing:
  fires:
  - 0 vaultyard_server_sealed 0
  - 1 vaultyard_server_sealed 0
  quiet:
  - 0 vaultyard_server_sealed 0
  - 1 vaultyard_server_sealed 0
  - 2 vaultyard_server_sealed 0
VaultyardMajorityMissing:
  fires: [0 vaultyard_server_sealed 0]
  quiet:
  - 0 vaultyard_server_sealed 0
  - 1 vaultyard_server_sealed 0
VaultyardServerMetricsMissing:
  fires:
  - 0 vaultyard_server_sealed 0
  - 1 vaultyard_server_sealed 0
  - 0 vault_core_unsealed{cluster="vault"} 1
  quiet:
  - 0 vaultyard_server_sealed 0
  - 0 vault_core_unsealed{cluster="vault"} 1
  - 1 vaultyard_server_sealed 1
VaultyardRequestsFailed:
  fires:
  - proxy vaultyard_proxy_requests_total{outcome="unavailable"} 0+1
  quiet:
  - proxy vaultyard_proxy_requests_total{outcome="answered"} 0+9
  - proxy vaultyard_proxy_requests_total{outcome="broken"} 3
VaultyardRequestsSlow:
  fires:
  - 0 vault_core_handle_request_sum 0+6000
  - 0 vault_core_handle_request_count 0+10
  quiet:
  - 0 vault_core_handle_request_sum 0+4000
  - 0 vault_core_handle_request_count 0+10
VaultyardLeaderUnsteady:
  fires: [proxy vaultyard_proxy_leader_changes_total 0+0.1]
  quiet: [proxy vaultyard_proxy_leader_changes_total 9+0.05]
VaultyardNoProxy:
  fires: []
  quiet: [proxy vaultyard_proxy_connections 0]
VaultyardServerCertificateEnds:
  fires:
  - 0 vaultyard_certificate_expiry_timestamp_seconds{certificate="vault-0"} 9000
  - 0 vaultyard_certificate_warning_timestamp_seconds{certificate="vault-0"} 60
  quiet:
  - 0 vaultyard_certificate_expiry_timestamp_seconds{certificate="vault-0"} 9000
  - 0 vaultyard_certificate_warning_timestamp_seconds{certificate="vault-0"} 6000
  - 0 vaultyard_certificate_expiry_timestamp_seconds{certificate="ca"} 9000
  - 0 vaultyard_certificate_warning_timestamp_seconds{certificate="ca"} 60
VaultyardProxyCertificateEnds:
  fires:
  - proxy vaultyard_certificate_expiry_timestamp_seconds{certificate="proxy"} 9000
  - proxy vaultyard_certificate_warning_timestamp_seconds{certificate="proxy"} 60
  quiet:
  - proxy vaultyard_certificate_expiry_timestamp_seconds{certificate="proxy"} 9000
  - proxy vaultyard_certificate_warning_timestamp_seconds{certificate="proxy"} 6000
  - proxy vaultyard_certificate_expiry_timestamp_seconds{certificate="public"} 9000
  - proxy vaultyard_certificate_warning_timestamp_seconds{certificate="public"} 60
VaultyardCertificateExpiring:
  fires:
  - 0 vaultyard_certificate_expiry_timestamp_seconds{certificate="ca"} 9000
  - 0 vaultyard_certificate_warning_timestamp_seconds{certificate="ca"} 60
  - proxy vaultyard_certificate_expiry_timestamp_seconds{certificate="ca"} 9000
  - proxy vaultyard_certificate_warning_timestamp_seconds{certificate="ca"} 60
  quiet:
  - 0 vaultyard_certificate_expiry_timestamp_seconds{certificate="ca"} 9000
  - 0 vaultyard_certificate_warning_timestamp_seconds{certificate="ca"} 6000
  - 0 vaultyard_certificate_expiry_timestamp_seconds{certificate="vault-0"} 9000
  - 0 vaultyard_certificate_warning_timestamp_seconds{certificate="vault-0"} 60
  - proxy vaultyard_certificate_expiry_timestamp_seconds{certificate="proxy"} 9000
  - proxy vaultyard_certificate_warning_timestamp_seconds{certificate="proxy"} 60
VaultyardAuditFailing:
  fires:
  - 0 vault_audit_log_request_failure 0
  - 0 vault_audit_log_response_failure 0+0x78 1 1
  quiet:
  - 0 vault_audit_log_request_failure 4
  - 0 vault_audit_log_response_failure 0
VaultyardRootTokenGenerating:
  fires: [0 vaultyard_server_generating_root 1]
  quiet: [0 vaultyard_server_generating_root 0]
VaultyardRootTokenCreated:
  fires: [0 vault_token_create_root _x76 1+0x4]
  quiet: [0 vault_token_create_root _x60 1+0x20]
VaultyardRootTokenCounted:
  fires:
  - 0 vault_token_count_by_policy{policy="root"} 1
  - 0 vaultyard_server_leader 1
  quiet:
  - 0 vault_token_count_by_policy{policy="root"} 1
  - 0 vaultyard_server_leader 0
  - 1 vaultyard_server_leader 1
  - 1 vault_token_count_by_policy{policy="default"} 5
VaultyardVolumeFillingUp:
  fires:
  - 0 vaultyard_server_volume_free_bytes 3500-10
  - 0 vaultyard_server_volume_size_bytes 10000
  quiet:
  - 0 vaultyard_server_volume_free_bytes 1600
  - 0 vaultyard_server_volume_size_bytes 10000
  - 1 vaultyard_server_volume_free_bytes 9000-10
  - 1 vaultyard_server_volume_size_bytes 10000
VaultyardVolumeFull:
  fires: [0 vaultyard_server_volume_free_bytes 268435455]
  quiet: [0 vaultyard_server_volume_free_bytes 268435456]
VaultyardLeasesGrowing:
  fires:
  - 0 vault_expire_num_leases 20000+200
  - 0 vaultyard_server_leader 1
  quiet:
  - 0 vault_expire_num_leases 20000+50
  - 0 vaultyard_server_leader 1
  - 1 vault_expire_num_leases 0+0x30 50000+0x49
  - 1 vaultyard_server_leader 0+0x30 1+0x49
VaultyardSnapshotOld:
  fires: [0 vaultyard_server_sealed 0]
  quiet:
  - 0 vaultyard_server_sealed 0
  - 0 vaultyard_snapshot_taken_timestamp_seconds 0+60
VaultyardNoClusterController:
  fires: [cluster vaultyard_controller_leads 0]
  quiet: [cluster vaultyard_controller_leads 1]
VaultyardNoCertificatesController:
  fires: [certificates vaultyard_controller_leads 0]
  quiet: [certificates vaultyard_controller_leads 1]
VaultyardNoImagesController:
  fires: [images vaultyard_controller_leads 0]
  quiet: [images vaultyard_controller_leads 1]
VaultyardDriftCorrected:
  fires: [cluster vaultyard_drift_corrected_total 0+0x74 1+0x5]
  quiet: [cluster vaultyard_drift_corrected_total 3]
VaultyardQuorumLost:
  fires: [Quorum False DataLost]
  quiet: [Ready True Ready]
VaultyardNotReady:
  fires: [Ready False Degraded]
  quiet: [Ready False Upgrading]
VaultyardClusterSealed:
  fires: [Sealed True AllServers]
  quiet: [SealUndone True SealedExternally]
VaultyardPaused:
  fires: [Paused True Requested]
  quiet: [Ready True Ready]
VaultyardCapacityLow:
  fires: [WithinCapacity False ManyLeases]
  quiet: [WithinCapacity True Sufficient]
VaultyardSnapshotNotRestored:
  fires: [SnapshotRestored False NotProven]
  quiet: [SnapshotRestored True Proven]
VaultyardPublicCertificateNotServed:
  fires: [PublicCertificate False Refused]
  quiet: [PublicCertificate True Served]
VaultyardDnsRecordsNotPublished:
  fires: [NamesPublished False NotAnswered]
  quiet: [NamesPublished True Answered]
VaultyardKeysUnreadable:
  fires: [KeysKept False Lost]
  quiet: [KeysKept True Readable]
VaultyardStoreNotOwned:
  fires: [StoresOwned False Foreign]
  quiet: [StoresOwned True Owned]
VaultyardRootTokenInUse:
  fires: [RootTokenRevoked False Generated]
  quiet: [RootTokenRevoked False Pending]
VaultyardLoginsFailing:
  fires: [RootTokenRevoked False Pending]
  quiet:
  - RootTokenRevoked False Generated
  - ServiceAccountLogins True Proven
VaultyardSealUndone:
  fires: [SealUndone True SealedExternally]
  quiet: [Sealed True AllServers]
VaultyardAuditNotDelivered:
  fires: [AuditDelivered False Failing]
  quiet: [AuditDelivered True Delivered]
VaultyardAuditEntriesLost:
  fires: [AuditDelivered False EntriesLost]
  quiet: [AuditDelivered False Failing]
VaultyardServerVulnerable:
  fires: [KnownVulnerabilities True MendedVersionIsOut]
  quiet: [Ready True Ready]
VaultyardImageRefused:
  fires: [ImagesAllowed False Refused]
  quiet: [ImagesAllowed False NotKnown]
VaultyardImagesNotChecked:
  fires: [ImagesAllowed False NotKnown]
  quiet: [ImagesAllowed True Allowed]
VaultyardRolloutFrozen:
  fires: [RolledOut False Frozen]
  quiet: [RolledOut False Progressing]
VaultyardRolloutSlow:
  fires: [RolledOut False Progressing]
  quiet:
  - cluster vaultyard_condition{type="RolledOut",status="False",reason="Progressing"} _x40 1+0x40
VaultyardPluginFailed:
  fires: [PluginsRunning False Failed]
  quiet: [PluginsRunning False Progressing]
VaultyardSettingsDrifted:
  fires: [SettingsInSync False Drifted]
  quiet: [SettingsInSync True InSync]
VaultyardProxiesNotSpread:
  fires: [ProxiesSpread False SinglePointOfFailure]
  quiet: [Ready True Ready]
VaultyardCaNotBackedUp:
  fires: [CaBackedUp False Failing]
  quiet: [CaBackedUp True Stored]
VaultyardVolumeTerminating:
  fires: [VolumesIntact False Terminating]
  quiet: [Ready True Ready]
VaultyardUnreachable:
  fires: [Reachable False Unreachable]
  quiet: [Reachable False Forbidden]
VaultyardStalled:
  fires: [Stalled True Refused]
  quiet: [Reconciling True Upgrading]
VaultyardObjectsRefused:
  fires: [OptionalObjectsApplied False Refused]
  quiet: [OptionalObjectsApplied True Applied]
VaultyardExtraContainerFailing:
  fires: [ExtraContainersHealthy False Failing]
  quiet: [ExtraContainersHealthy True NoFailure]
VaultyardPublicCertificateExpiring:
  fires:
  - certificates vaultyard_certificate_expiry_timestamp_seconds{certificate="public"} 9000
  - certificates vaultyard_certificate_warning_timestamp_seconds{certificate="public"} 60
  quiet:
  - certificates vaultyard_certificate_expiry_timestamp_seconds{certificate="public"} 9000
  - certificates vaultyard_certificate_warning_timestamp_seconds{certificate="public"} 6000
