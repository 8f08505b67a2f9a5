# broadcast_address: 1.2.3.4
# broadcast_rpc_address: 1.2.3.4

server_encryption_options:
  internode_encryption: none
  # optional: true
  keystore: conf/.keystore
  #keystore_password: cassandra
  # require_client_auth: true
  truststore:
  #truststore_password: cassandra
  require_endpoint_verification: false

client_encryption_options:
  # With true, clients must use TLS.
  enabled: false
  # optional: true
  keystore: conf/.keystore
  #keystore_password: cassandra
  require_client_auth: false
  # truststore: conf/.truststore
  # truststore_password: cassandra
