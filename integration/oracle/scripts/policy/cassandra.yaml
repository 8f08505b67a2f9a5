authenticator: PasswordAuthenticator
authorizer: CassandraAuthorizer
roles_validity: 0ms
permissions_validity: 0ms
credentials_validity: 0ms
materialized_views_enabled: true
default_compaction: {class_name: LeveledCompactionStrategy, parameters: {sstable_size_in_mb: 20}}
memtable: {configurations: {trie: {class_name: TrieMemtable}, default: {class_name: SkipListMemtable}}}
read_thresholds_enabled: true
coordinator_read_size_warn_threshold: 100KiB
coordinator_read_size_fail_threshold: 200KiB
range_request_timeout_in_ms: 20000
batch_size_fail_threshold: 1MiB
tracetype_query_ttl: 600
network_authorizer: CassandraNetworkAuthorizer
cidr_authorizer: {class_name: CassandraCIDRAuthorizer, parameters: {cidr_authorizer_mode: ENFORCE}}
