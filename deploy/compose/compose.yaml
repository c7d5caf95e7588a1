# Postgres, three nodes, an edge and the included shop on one machine. See docs/operate/containers.md.
#
# ./secrets is the output of `stockd init`. These variables can be set in .env:
#
#   SITE_HOST   the site's public host name            localhost
#   ROOM        the waiting room's name                spring-tour
#   EVENT       the slug of the event at /             spring-tour
#   PROVIDER    the shop's payment provider            sandbox
#   TAG         the tag of the two images              latest
name: ticketrush

x-logging: &logging
  driver: local # rotates the logs

x-stockd: &stockd
  image: ticketrush-stockd:${TAG:-latest}
  pull_policy: never # the images are built locally
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  logging: *logging
  restart: unless-stopped

x-healthcheck: &healthcheck
  interval: 5s
  timeout: 10s
  retries: 3
  start_period: 1m

x-node: &node
  <<: *stockd
  depends_on:
    migrate: {condition: service_completed_successfully}
  networks:
    default:
      aliases: [nodes] # resolves to all running nodes
  environment:
    STOCKD_SHOP_URL: https://${SITE_HOST:-localhost}
  configs:
    - {source: stockd.toml, target: /etc/ticketrush/stockd.toml}
  secrets: [postgres.dsn, room.keys, secrets.keys, internal.key, gossip.key]
  healthcheck:
    <<: *healthcheck
    test: [CMD, /usr/bin/stockd, probe, "http://127.0.0.1:7101/readyz"]
  stop_grace_period: 30s # more than twice drain_timeout
  ulimits: {nofile: 200000}

services:
  postgres:
    image: docker.io/library/postgres:17
    command: [postgres, -c, max_connections=200]
    environment:
      POSTGRES_PASSWORD_FILE: /run/secrets/postgres.password
    secrets:
      - postgres.password
      # Runs once, when the volume is empty.
      - {source: users.sql, target: /docker-entrypoint-initdb.d/users.sql}
    volumes: ["postgres:/var/lib/postgresql/data"]
    healthcheck:
      <<: *healthcheck
      # Over TCP, because the temporary server that runs users.sql listens only on a Unix socket.
      test: [CMD, pg_isready, --host=127.0.0.1, --username=postgres]
    shm_size: 256mb
    stop_grace_period: 1m
    logging: *logging
    restart: unless-stopped

  migrate:
    <<: *stockd
    command: [migrate]
    depends_on:
      postgres: {condition: service_healthy}
    environment:
      STOCKD_POSTGRES_FILE: /run/secrets/owner.dsn
    secrets: [owner.dsn]
    restart: "no"

  # Separate services instead of replicas, so that each has a stable name and can be upgraded alone.
  node1:
    <<: *node
    hostname: node1
    volumes: ["node1:/var/lib/ticketrush"]
    ports: ["127.0.0.1:7101:7101"] # the API, the admin pages and the metrics, for this machine only
  node2:
    <<: *node
    hostname: node2
    volumes: ["node2:/var/lib/ticketrush"]
  node3:
    <<: *node
    hostname: node3
    volumes: ["node3:/var/lib/ticketrush"]

  shop:
    <<: *stockd
    command:
      - site
      - --addr=:7401
      - --all-events
      - --room=${ROOM:-spring-tour}
      - --event=${EVENT:-spring-tour}
      - --provider=${PROVIDER:-sandbox}
      - --api=http://nodes:7101

  edge:
    <<: *stockd
    image: ticketrush-caddy:${TAG:-latest}
    hostname: edge
    depends_on: [node1, node2, node3, shop]
    environment:
      SITE_HOST: ${SITE_HOST:-localhost}
      ROOM: ${ROOM:-spring-tour}
      EVENT: ${EVENT:-spring-tour}
    configs:
      - {source: Caddyfile, target: /etc/ticketrush/Caddyfile}
    secrets: [room.keys, edge.key]
    volumes: ["edge:/data"] # certificates
    ports: ["80:8080", "443:8443"]
    healthcheck:
      <<: *healthcheck
      test: [CMD, /usr/bin/stockd, probe, "http://127.0.0.1:9180/.wr/v1/${ROOM:-spring-tour}/health"]
    stop_grace_period: 20s # more than grace_period
    ulimits: {nofile: 200000}

configs:
  stockd.toml: {file: ./stockd.toml}
  Caddyfile: {file: ./Caddyfile}

secrets:
  postgres.dsn: {file: ./secrets/node/postgres.dsn}
  room.keys: {file: ./secrets/node/room.keys}
  secrets.keys: {file: ./secrets/node/secrets.keys}
  internal.key: {file: ./secrets/node/internal.key}
  gossip.key: {file: ./secrets/node/gossip.key}
  edge.key: {file: ./secrets/edge/edge.key}
  owner.dsn: {file: ./secrets/operator/owner.dsn}
  users.sql: {file: ./secrets/operator/users.sql}
  postgres.password: {file: ./secrets/operator/postgres.password}

volumes:
  postgres:
  node1:
  node2:
  node3:
  edge:
