# Three nodes with TLS on one machine. In this directory:
#
#   stormglass cert init n1 n2 n3 && (umask 077; openssl rand -hex 32 | tee certs/{root,n1,n2,n3}/dynamodb.key >/dev/null)
#   sudo chown -R 10001 certs/n1 certs/n2 certs/n3
#   docker compose up --build --wait
#   stormglass status --certs certs/root
#
# DynamoDB's protocol is on the ports 8001 to 8003; ../docs/dynamodb.md has the steps for access keys.
# Commands that contact every member, such as `cluster backup`, run inside: docker compose exec n1 stormglass cluster backup --certs /certs
name: stormglass

x-node: &node
  image: stormglass
  build: { context: ../.., dockerfile: cluster/deploy/Containerfile }
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  stop_grace_period: 30s
  # It fails until tables can be created, and without a majority.
  healthcheck:
    test: [CMD, curl, --fail, --silent, --cacert, /certs/ca.crt, "https://127.0.0.1:8000/ready"]
    interval: 10s
    start_period: 30s

x-environment: &environment
  STORMGLASS_SERVE_DATA: /var/lib/stormglass/data
  STORMGLASS_SERVE_NODES: '{ n1: "n1:7101", n2: "n2:7101", n3: "n3:7101" }'
  STORMGLASS_SERVE_LISTEN: 0.0.0.0:7101
  STORMGLASS_SERVE_HTTP: 0.0.0.0:8101
  STORMGLASS_SERVE_DYNAMODB: 0.0.0.0:8000
  STORMGLASS_SERVE_DYNAMODB_KEY: /certs/dynamodb.key
  STORMGLASS_SERVE_SECURITY_CERTS: /certs

services:
  n1:
    <<: *node
    environment: { <<: *environment, STORMGLASS_SERVE_NODE: n1 }
    volumes: ["n1:/var/lib/stormglass", "./certs/n1:/certs:ro"]
    ports: ["127.0.0.1:7101:7101", "127.0.0.1:8101:8101", "127.0.0.1:8001:8000"]
  n2:
    <<: *node
    environment: { <<: *environment, STORMGLASS_SERVE_NODE: n2 }
    volumes: ["n2:/var/lib/stormglass", "./certs/n2:/certs:ro"]
    ports: ["127.0.0.1:7102:7101", "127.0.0.1:8102:8101", "127.0.0.1:8002:8000"]
  n3:
    <<: *node
    environment: { <<: *environment, STORMGLASS_SERVE_NODE: n3 }
    volumes: ["n3:/var/lib/stormglass", "./certs/n3:/certs:ro"]
    ports: ["127.0.0.1:7103:7101", "127.0.0.1:8103:8101", "127.0.0.1:8003:8000"]

volumes: { n1: {}, n2: {}, n3: {} }
