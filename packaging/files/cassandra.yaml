# The settings of this node. Every setting of Cassandra 5.0's cassandra.yaml may stand here; a file of an older Cassandra works too.
# What is not set has Cassandra's default.

cluster_name: Test Cluster

# Commit log, hints and saved caches are in this folder too, unless they have one of their own.
data_file_directories:
  - /var/lib/cassandra/data

# Where clients connect. For those of other machines set authenticator: PasswordAuthenticator too.
rpc_address: 127.0.0.1
native_transport_port: 9042

# Where other nodes connect. A node with seeds is one of a cluster: name the same ones on each node.
listen_address: 127.0.0.1
storage_port: 7000
# seed_provider:
#   - class_name: org.apache.cassandra.locator.SimpleSeedProvider
#     parameters:
#       - seeds: "10.0.0.1,10.0.0.2"

# These have their defaults. They stand here for scripts that edit them.
num_tokens: 16
endpoint_snitch: SimpleSnitch
authenticator: AllowAllAuthenticator
authorizer: AllowAllAuthorizer
materialized_views_enabled: false
user_defined_functions_enabled: false
read_request_timeout: 5000ms
range_request_timeout: 10000ms
write_request_timeout: 2000ms
request_timeout: 10000ms
batch_size_warn_threshold: 5KiB
batch_size_fail_threshold: 50KiB
tombstone_warn_threshold: 1000
tombstone_failure_threshold: 100000
auto_snapshot: true
cdc_enabled: false
