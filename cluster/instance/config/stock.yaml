cluster_name: 'Test Cluster'
num_tokens: 16
# allocate_tokens_for_keyspace: KEYSPACE
allocate_tokens_for_local_replication_factor: 3
# initial_token:
hinted_handoff_enabled: true
# hinted_handoff_disabled_datacenters:
#    - DC1
#    - DC2
max_hint_window: 3h
hinted_handoff_throttle: 1024KiB
max_hints_delivery_threads: 2
# hints_directory: /var/lib/cassandra/hints
hints_flush_period: 10000ms
max_hints_file_size: 128MiB
# max_hints_size_per_host: 0MiB
auto_hints_cleanup_enabled: false
# transfer_hints_on_decommission: true
#hints_compression:
#   - class_name: LZ4Compressor
#     parameters:
# heap_dump_path: /var/lib/cassandra/heapdump
# dump_heap_on_uncaught_exception: true
# hint_window_persistent_enabled: true
batchlog_replay_throttle: 1024KiB
# batchlog_endpoint_strategy: random_remote
authenticator: AllowAllAuthenticator
#  class_name: org.apache.cassandra.auth.MutualTlsAuthenticator
#  parameters:
#    validator_class_name: org.apache.cassandra.auth.SpiffeCertificateValidator
authorizer: AllowAllAuthorizer
role_manager: CassandraRoleManager
network_authorizer: AllowAllNetworkAuthorizer
cidr_authorizer:
  class_name: AllowAllCIDRAuthorizer
  # parameters:
    # cidr_checks_for_superusers: true
    # cidr_authorizer_mode: MONITOR
    # cidr_groups_cache_refresh_interval: 5
    # ip_cache_max_size: 100
# traverse_auth_from_root: false
roles_validity: 2000ms
# roles_update_interval: 2000ms
# roles_cache_active_update: false
permissions_validity: 2000ms
# permissions_update_interval: 2000ms
# permissions_cache_active_update: false
credentials_validity: 2000ms
# credentials_update_interval: 2000ms
# credentials_cache_active_update: false
partitioner: org.apache.cassandra.dht.Murmur3Partitioner
# data_file_directories:
#     - /var/lib/cassandra/data
# local_system_data_file_directory:
# commitlog_directory: /var/lib/cassandra/commitlog
cdc_enabled: false
# cdc_block_writes: true
# cdc_on_repair_enabled: true
# cdc_raw_directory: /var/lib/cassandra/cdc_raw
# disk_access_mode: mmap_index_only
disk_failure_policy: stop
commit_failure_policy: stop
prepared_statements_cache_size:
key_cache_size:
key_cache_save_period: 4h
# key_cache_keys_to_save: 100
# row_cache_class_name: org.apache.cassandra.cache.OHCProvider
row_cache_size: 0MiB
row_cache_save_period: 0s
# row_cache_keys_to_save: 100
counter_cache_size:
counter_cache_save_period: 7200s
# counter_cache_keys_to_save: 100
# saved_caches_directory: /var/lib/cassandra/saved_caches
# cache_load_timeout: 30s
# commitlog_sync_group_window: 1000ms
commitlog_sync: periodic
commitlog_sync_period: 10000ms
# periodic_commitlog_sync_lag_block:
commitlog_segment_size: 32MiB
# commitlog_compression:
#   - class_name: LZ4Compressor
#     parameters:
commitlog_disk_access_mode: legacy
# flush_compression: fast
seed_provider:
  - class_name: org.apache.cassandra.locator.SimpleSeedProvider
    parameters:
      - seeds: "127.0.0.1:7000"
      #  resolve_multiple_ip_addresses_per_dns_record: "false"
concurrent_reads: 32
concurrent_writes: 32
concurrent_counter_writes: 32
concurrent_materialized_view_writes: 32
# networking_cache_size: 128MiB
# file_cache_enabled: false
# file_cache_size: 512MiB
# buffer_pool_use_heap_if_exhausted: true
# disk_optimization_strategy: ssd
memtable:
  configurations:
    skiplist:
      class_name: SkipListMemtable
    trie:
      class_name: TrieMemtable
    default:
      inherits: skiplist
# memtable_heap_space: 2048MiB
# memtable_offheap_space: 2048MiB
# memtable_cleanup_threshold: 0.11
memtable_allocation_type: heap_buffers
# repair_session_space:
# concurrent_merkle_tree_requests: 0
# repair:
#   retries:
#     max_attempts: 10
#     base_sleep_time: 200ms
#     max_sleep_time: 1s
#     merkle_tree_response:
#       base_sleep_time: 30s
#       max_sleep_time: 1m
# commitlog_total_space: 8192MiB
# memtable_flush_writers: 2
# cdc_total_space: 4096MiB
# cdc_free_space_check_interval: 250ms
index_summary_capacity:
index_summary_resize_interval: 60m
trickle_fsync: false
trickle_fsync_interval: 10240KiB
storage_port: 7000
ssl_storage_port: 7001
listen_address: localhost
# listen_interface: eth0
# listen_interface_prefer_ipv6: false
# broadcast_address: 1.2.3.4
# listen_on_broadcast_address: false
#internode_authenticator:
#  class_name: org.apache.cassandra.auth.AllowAllInternodeAuthenticator
#  parameters:
#  class_name: org.apache.cassandra.auth.MutualTlsInternodeAuthenticator
#  parameters:
#    validator_class_name: org.apache.cassandra.auth.SpiffeCertificateValidator
#    trusted_peer_identities: "spiffe1,spiffe2"
#    node_identity: "spiffe1"
start_native_transport: true
native_transport_port: 9042
# native_transport_port_ssl: 9142
# native_transport_max_threads: 128
# native_transport_max_auth_threads: 4
# native_transport_max_frame_size: 16MiB
# native_transport_max_concurrent_connections: -1
# native_transport_max_concurrent_connections_per_ip: -1
native_transport_allow_older_protocols: true
# native_transport_idle_timeout: 60000ms
# native_transport_rate_limiting_enabled: false
# native_transport_max_requests_per_second: 1000000
rpc_address: localhost
# rpc_interface: eth1
# rpc_interface_prefer_ipv6: false
# broadcast_rpc_address: 1.2.3.4
rpc_keepalive: true
# internode_socket_send_buffer_size:
# internode_socket_receive_buffer_size:
incremental_backups: false
snapshot_before_compaction: false
auto_snapshot: true
# auto_snapshot_ttl: 30d
snapshot_links_per_second: 0
#sstable:
#  selected_format: big
# column_index_size: 4KiB
column_index_cache_size: 2KiB
# default_compaction:
#   class_name: SizeTieredCompactionStrategy
#   parameters:
#     min_threshold: 4
#     max_threshold: 32
# concurrent_compactors: 1
# concurrent_validations: 0
concurrent_materialized_view_builders: 1
compaction_throughput: 64MiB/s
sstable_preemptive_open_interval: 50MiB
uuid_sstable_identifiers_enabled: false
# stream_entire_sstables: true
# entire_sstable_stream_throughput_outbound: 24MiB/s
# entire_sstable_inter_dc_stream_throughput_outbound: 24MiB/s
# stream_throughput_outbound: 24MiB/s
# inter_dc_stream_throughput_outbound: 24MiB/s
read_request_timeout: 5000ms
range_request_timeout: 10000ms
write_request_timeout: 2000ms
counter_write_request_timeout: 5000ms
cas_contention_timeout: 1000ms
truncate_request_timeout: 60000ms
request_timeout: 10000ms
# internode_tcp_connect_timeout: 2000ms
# internode_tcp_user_timeout: 30000ms
# internode_streaming_tcp_user_timeout: 300000ms
# internode_application_send_queue_capacity: 4MiB
# internode_application_send_queue_reserve_endpoint_capacity: 128MiB
# internode_application_send_queue_reserve_global_capacity: 512MiB
# internode_application_receive_queue_capacity: 4MiB
# internode_application_receive_queue_reserve_endpoint_capacity: 128MiB
# internode_application_receive_queue_reserve_global_capacity: 512MiB
slow_query_log_timeout: 500ms
# internode_timeout: true
# streaming_keep_alive_period: 300s
# streaming_connections_per_host: 1
# streaming_state_expires: 3d
# streaming_state_size: 40MiB
# streaming_stats_enabled: true
# partition_denylist_enabled: false
# denylist_writes_enabled: true
# denylist_reads_enabled: true
# denylist_range_reads_enabled: true
# denylist_refresh: 600s
# denylist_initial_load_retry: 5s
# denylist_max_keys_per_table: 1000
# denylist_max_keys_total: 10000
# denylist_consistency_level: QUORUM
# phi_convict_threshold: 8
endpoint_snitch: SimpleSnitch
dynamic_snitch_update_interval: 100ms
dynamic_snitch_reset_interval: 600000ms
dynamic_snitch_badness_threshold: 1.0
crypto_provider:
  - class_name: org.apache.cassandra.security.DefaultCryptoProvider
    parameters:
      - fail_on_missing_provider: "false"
server_encryption_options:
  # The next line chooses the peers with which this node uses TLS.
  # It takes one of four words.
  #   "none" chooses no peer.
  #   "dc" chooses the peers in other data centers.
  #   "rack" chooses the peers in other racks.
  #   "all" chooses every peer.
  internode_encryption: none
  # optional: true
  legacy_ssl_storage_port_enabled: false
  keystore: conf/.keystore
  #keystore_password: cassandra
  # ssl_context_factory:
  #     class_name: org.apache.cassandra.security.DefaultSslContextFactory
#  outbound_keystore: conf/.keystore
#  outbound_keystore_password: cassandra
  require_client_auth: false
  truststore: conf/.truststore
  #truststore_password: cassandra
  require_endpoint_verification: false
  # protocol: TLS
  # store_type: JKS
  # cipher_suites: [
  #   TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
  #   TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA,
  #   TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA, TLS_RSA_WITH_AES_128_GCM_SHA256, TLS_RSA_WITH_AES_128_CBC_SHA,
  #   TLS_RSA_WITH_AES_256_CBC_SHA
  # ]
client_encryption_options:
  # With true, clients must use TLS.
  enabled: false
  # optional: true
  keystore: conf/.keystore
  #keystore_password: cassandra
  # ssl_context_factory:
  #     class_name: org.apache.cassandra.security.DefaultSslContextFactory
  require_client_auth: false
  # require_endpoint_verification: false
  # truststore: conf/.truststore
  # truststore_password: cassandra
  # protocol: TLS
  # store_type: JKS
  # cipher_suites: [
  #   TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
  #   TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA,
  #   TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA, TLS_RSA_WITH_AES_128_GCM_SHA256, TLS_RSA_WITH_AES_128_CBC_SHA,
  #   TLS_RSA_WITH_AES_256_CBC_SHA
  # ]
internode_compression: dc
inter_dc_tcp_nodelay: false
trace_type_query_ttl: 1d
trace_type_repair_ttl: 7d
user_defined_functions_enabled: false
transparent_data_encryption_options:
  enabled: false
  chunk_length_kb: 64
  cipher: AES/CBC/PKCS5Padding
  key_alias: testing:1
  # iv_length: 16
  key_provider:
    - class_name: org.apache.cassandra.security.JKSKeyProvider
      parameters:
        - keystore: conf/.keystore
          keystore_password: cassandra
          store_type: JCEKS
          key_password: cassandra
# sai_options:
  # segment_write_buffer_size: 1024MiB
  # prioritize_over_legacy_index: false
tombstone_warn_threshold: 1000
tombstone_failure_threshold: 100000
replica_filtering_protection:
    cached_rows_warn_threshold: 2000
    cached_rows_fail_threshold: 32000
batch_size_warn_threshold: 5KiB
batch_size_fail_threshold: 50KiB
unlogged_batch_across_partitions_warn_threshold: 10
# gc_log_threshold: 200ms
# gc_warn_threshold: 1000ms
# max_value_size: 256MiB
# default_keyspace_rf: 1
# ideal_consistency_level: EACH_QUORUM
# automatic_sstable_upgrade: false
# max_concurrent_automatic_sstable_upgrades: 1
audit_logging_options:
  enabled: false
  logger:
    - class_name: BinAuditLogger
  # audit_logs_dir:
  # included_keyspaces:
  # excluded_keyspaces: system, system_schema, system_virtual_schema
  # included_categories:
  # excluded_categories:
  # included_users:
  # excluded_users:
  # roll_cycle: HOURLY
  # block: true
  # max_queue_weight: 268435456
  # max_log_size: 17179869184
  # archive_command:
  # max_archive_retries: 10
# full_query_logging_options:
  # log_dir:
  # roll_cycle: HOURLY
  # block: true
  # max_queue_weight: 268435456
  # max_log_size: 17179869184
  # archive_command:
  # allow_nodetool_archive_command: false
  # max_archive_retries: 10
# corrupted_tombstone_strategy: disabled
diagnostic_events_enabled: false
#native_transport_flush_in_batches_legacy: false
repaired_data_tracking_for_range_reads_enabled: false
repaired_data_tracking_for_partition_reads_enabled: false
report_unconfirmed_repaired_data_mismatches: false
# auth_read_consistency_level: LOCAL_QUORUM
# auth_write_consistency_level: EACH_QUORUM
# auth_cache_warming_enabled: false
# dynamic_data_masking_enabled: false
materialized_views_enabled: false
sasi_indexes_enabled: false
transient_replication_enabled: false
drop_compact_storage_enabled: false
#use_statements_enabled: true
#client_error_reporting_exclusions:
#  subnets:
#    - 127.0.0.1
#    - 127.0.0.0/31
# read_thresholds_enabled: false
# coordinator_read_size_warn_threshold:
# coordinator_read_size_fail_threshold:
# local_read_size_warn_threshold:
# local_read_size_fail_threshold:
# row_index_read_size_warn_threshold:
# row_index_read_size_fail_threshold:
# keyspaces_warn_threshold: -1
# keyspaces_fail_threshold: -1
# tables_warn_threshold: -1
# tables_fail_threshold: -1
# uncompressed_tables_enabled: true
# columns_per_table_warn_threshold: -1
# columns_per_table_fail_threshold: -1
# secondary_indexes_per_table_warn_threshold: -1
# secondary_indexes_per_table_fail_threshold: -1
# secondary_indexes_enabled: true
# materialized_views_per_table_warn_threshold: -1
# materialized_views_per_table_fail_threshold: -1
# table_properties_warned: []
# table_properties_ignored: []
# table_properties_disallowed: []
# user_timestamps_enabled: true
# maximum_timestamp_warn_threshold:
# maximum_timestamp_fail_threshold:
# minimum_timestamp_warn_threshold:
# minimum_timestamp_fail_threshold:
# group_by_enabled: true
# drop_truncate_table_enabled: true
# drop_keyspace_enabled: true
# page_size_warn_threshold: -1
# page_size_fail_threshold: -1
# read_before_write_list_operations_enabled: true
# partition_keys_in_select_warn_threshold: -1
# partition_keys_in_select_fail_threshold: -1
# in_select_cartesian_product_warn_threshold: -1
# in_select_cartesian_product_fail_threshold: -1
# read_consistency_levels_warned: []
# read_consistency_levels_disallowed: []
# write_consistency_levels_warned: []
# write_consistency_levels_disallowed: []
# partition_size_warn_threshold:
# partition_size_fail_threshold:
# partition_tombstones_warn_threshold: -1
# partition_tombstones_fail_threshold: -1
# column_value_size_warn_threshold:
# column_value_size_fail_threshold:
# collection_size_warn_threshold:
# collection_size_fail_threshold:
# items_per_collection_warn_threshold: -1
# items_per_collection_fail_threshold: -1
# allow_filtering_enabled: true
# simplestrategy_enabled: true
# fields_per_udt_warn_threshold: -1
# fields_per_udt_fail_threshold: -1
# vector_dimensions_warn_threshold: -1
# vector_dimensions_fail_threshold: -1
# alter_table_enabled: true
# data_disk_usage_percentage_warn_threshold: -1
# data_disk_usage_percentage_fail_threshold: -1
# data_disk_usage_max_disk_size:
# minimum_replication_factor_warn_threshold: -1
# minimum_replication_factor_fail_threshold: -1
# maximum_replication_factor_warn_threshold: -1
# maximum_replication_factor_fail_threshold: -1
#zero_ttl_on_twcs_enabled: true
#zero_ttl_on_twcs_warned: true
#non_partition_restricted_index_query_enabled: true
#sai_sstable_indexes_per_query_warn_threshold: 32
#sai_sstable_indexes_per_query_fail_threshold: -1
# sai_string_term_size_warn_threshold: 1KiB
# sai_string_term_size_fail_threshold: 8KiB
# sai_frozen_term_size_warn_threshold: 1KiB
# sai_frozen_term_size_fail_threshold: 8KiB
# sai_vector_term_size_warn_threshold: 16KiB
# sai_vector_term_size_fail_threshold: 32KiB
#default_secondary_index: legacy_local_table
#default_secondary_index_enabled: true
#startup_checks:
#  check_filesystem_ownership:
#    enabled: false
#    ownership_token: "sometoken"
#    ownership_filename: ".cassandra_fs_ownership"
#  check_dc:
#    enabled: true
#  check_rack:
#    enabled: true
#  check_data_resurrection:
#    enabled: false
#    heartbeat_file: /var/lib/cassandra/data/cassandra-heartbeat
#    excluded_keyspaces:
#    excluded_tables:
storage_compatibility_mode: CASSANDRA_4
