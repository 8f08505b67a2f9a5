# Adds to compose.yaml what helenus backup and helenus restore need: admin ports with a token, and a volume for the backups.
x-node: &node
  environment:
    HELENUS_ADMIN_ADDRESS: 0.0.0.0
    HELENUS_ADMIN_TOKEN_FILE: /shared/token
  volumes: ["shared:/shared"]

services:
  node1: *node
  node2: *node
  node3: *node

volumes:
  shared:
