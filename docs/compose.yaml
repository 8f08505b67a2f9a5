# Three nodes without logins. `docker compose up --wait` returns when all of them serve clients.
x-node: &node
  image: helenus:0.3.0
  environment:
    CASSANDRA_CLUSTER_NAME: Compose
    CASSANDRA_SEEDS: node1,node2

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
