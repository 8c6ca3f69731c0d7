# Runs an open test cluster of three nodes, each in its own container, built from this checkout:
#
#     docker compose up              # or podman-compose up; the first run builds Herald, which takes a few minutes
#     herald cluster status --server https://127.0.0.1:3781
#
# HERALD_OPEN lets anybody register and read, so the ports are published only on 127.0.0.1.
# The web UI is at https://127.0.0.1:3781, or on port 3791 or 3801. Browsers warn about the self-signed certificate.
# The variables S1_PORTS, S2_PORTS and S3_PORTS select other ports on this machine.
# You can kill any one container or stop them all: the nodes find each other by name, even if their addresses change.
# `docker compose down` keeps the accounts, and `docker compose down --volumes` deletes them.
# To run a container in production, see docs/admin/production.md.
name: herald
x-member: &member
  image: herald
  build: {context: ., dockerfile: packaging/Containerfile}
  read_only: true
  cap_drop: [ALL]
  healthcheck: {interval: 2s}

services:
  s1:
    <<: *member
    environment: {HERALD_CLUSTER: s1, HERALD_OPEN: "yes"}
    volumes: ["s1:/data"]
    ports: ["127.0.0.1:${S1_PORTS:-3780-3781}:3780-3781"]
  s2:
    <<: *member
    environment: &joins {HERALD_CLUSTER: s2, HERALD_OPEN: "yes", HERALD_JOIN_FILE: /s1/herald/cluster.token}
    volumes: ["s2:/data", "s1:/s1:ro"]
    ports: ["127.0.0.1:${S2_PORTS:-3790-3791}:3780-3781"]
    depends_on: {s1: {condition: service_healthy}}
  s3:
    <<: *member
    environment: {<<: *joins, HERALD_CLUSTER: s3}
    volumes: ["s3:/data", "s1:/s1:ro"]
    ports: ["127.0.0.1:${S3_PORTS:-3800-3801}:3780-3781"]
    depends_on: {s2: {condition: service_healthy}}

volumes: {s1: , s2: , s3: }
