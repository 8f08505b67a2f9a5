# Three nodes. `docker compose up --wait` returns when all of them serve clients. containers.md has the steps to run them as a service.
# Clients need no login, unless the file .env or your shell sets CASSANDRA_PASSWORD for the role cassandra.
x-settings: &settings
  CASSANDRA_CLUSTER_NAME: Compose
  CASSANDRA_SEEDS: node1,node2
  CASSANDRA_PASSWORD:
  HELENUS_INTERNODE_SECRET_FILE: /secret/nodes
  HELENUS_INTERNODE_SECRET_OPTIONAL:
  HELENUS_REPLACE_ADDRESS:
  HELENUS_SYSTEM_AUTH_REPLICAS: "3" # logins work while a node is down, also if you turn them on later
  HELENUS_UNDO_WINDOW: 24h

x-node: &node
  image: helenus:0.5.0
  restart: unless-stopped
  stop_grace_period: 1m
  mem_limit: 2g # the node sizes its memtables and caches by this limit
  # The first node that starts draws the secret between the nodes. If several do so at once, ln lets only one of them win.
  command:
    - bash
    - -c
    - |
      trap 'exit 143' TERM
      if [ ! -e /secret/nodes ]; then
        drawn=$$(mktemp -p /secret) || exit
        head -c 32 /dev/urandom | base64 >$$drawn && chown 999 $$drawn && sync $$drawn && ln $$drawn /secret/nodes
        rm $$drawn
      fi
      exec docker-entrypoint.sh

# A node with an empty volume replaces the dead node that had its stable name.
services:
  node1:
    <<: *node
    environment: {<<: *settings, HELENUS_STABLE_NAME: node1}
    ports: ["127.0.0.1:9042:9042"]
    volumes: ["node1:/var/lib/cassandra", "secret:/secret", "shared:/shared"]
  node2:
    <<: *node
    environment: {<<: *settings, HELENUS_STABLE_NAME: node2}
    volumes: ["node2:/var/lib/cassandra", "secret:/secret", "shared:/shared"]
  node3:
    <<: *node
    environment: {<<: *settings, HELENUS_STABLE_NAME: node3}
    volumes: ["node3:/var/lib/cassandra", "secret:/secret", "shared:/shared"]

volumes:
  node1:
  node2:
  node3:
  secret:
  shared: # for backups and other files
