# Adds to compose.yaml a port of this machine for each node. The nodes tell drivers these addresses, which other containers cannot reach.
services:
  node1:
    environment: {CASSANDRA_BROADCAST_RPC_ADDRESS: 127.0.0.1}
  node2:
    environment: {CASSANDRA_BROADCAST_RPC_ADDRESS: 127.0.0.1, HELENUS_PORT: "9043", CQLSH_PORT: "9043"}
    ports: ["127.0.0.1:9043:9043"]
  node3:
    environment: {CASSANDRA_BROADCAST_RPC_ADDRESS: 127.0.0.1, HELENUS_PORT: "9044", CQLSH_PORT: "9044"}
    ports: ["127.0.0.1:9044:9044"]
