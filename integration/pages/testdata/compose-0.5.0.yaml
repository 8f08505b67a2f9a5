# Three nodes. `docker compose up --wait` returns when all of them serve clients.
# Clients need no login, unless your shell or the file .env sets CASSANDRA_PASSWORD for the role cassandra.
x-node: &node
  image: helenus:0.5.0
  environment:
    CASSANDRA_CLUSTER_NAME: Compose
    CASSANDRA_SEEDS: node1,node2
    CASSANDRA_PASSWORD:
    HELENUS_REPLACE_ADDRESS:
    HELENUS_SYSTEM_AUTH_REPLICAS: "3" # logins work while a node is down, also if you turn them on later

services:
  node1:
    <<: *node
    ports: ["127.0.0.1:9042:9042"]
    volumes: ["node1:/var/lib/cassandra"]
  node2:
    <<: *node
    volumes: ["node2:/var/lib/cassandra"]
  node3:
    <<: *node
    volumes: ["node3:/var/lib/cassandra"]

volumes:
  node1:
  node2:
  node3:
