# A private Herald server with daily backups, behind Caddy, which gets its certificate from Let's Encrypt.
# docs/admin/production.md has all steps. Run these commands as root in this directory, with docker compose or podman-compose:
#
#     echo DOMAIN=herald.example.org > .env
#     docker compose up -d           # the first run builds Herald, which takes a few minutes
#     docker compose exec herald herald admin link
#
# `docker compose down --volumes` deletes the accounts, the messages, the uploaded files and the backups.
name: herald-production

services:
  herald:
    image: herald
    build: {context: ../.., dockerfile: packaging/Containerfile}
    restart: always
    read_only: true
    cap_drop: [ALL]
    environment:
      HERALD_ADDRESS: https://${DOMAIN:?write DOMAIN=herald.example.org into the file .env}
      HERALD_BACKUP_DIR: /backups
      HERALD_BACKUP_FILES: shared # Copy the whole volume, because a single backup does not contain the uploaded files.
      # Caddy terminates TLS, and reports each client's address.
      HERALD_TLS: "off"
      HERALD_PLAINTEXT: "yes"
      HERALD_FORWARDED_FROM: 172.29.81.2
      HERALD_LISTEN: 127.0.0.1:3780
    volumes: ["data:/data", "backups:/backups", "./secrets:/secrets:ro,z"] # site.yaml names the files in ./secrets.
    networks: {proxy: {ipv4_address: 172.29.81.3}}
  caddy:
    image: docker.io/library/caddy:2
    command: [caddy, run, --config, /etc/caddy/Caddyfile]
    environment: {DOMAIN: "${DOMAIN}"}
    restart: always
    ports: ["80:80", "443:443", "443:443/udp"]
    volumes: ["certificates:/data", "./caddy:/etc/caddy:ro,z"]
    networks: {proxy: {ipv4_address: 172.29.81.2}}

# Herald trusts Caddy by its address, so the addresses are fixed. If this subnet is in use, replace 172.29.81 here and in ./caddy.
# The network has only IPv4, so Docker gives all IPv6 clients one address, and they share its rate limits.
networks:
  proxy:
    ipam: {config: [{subnet: 172.29.81.0/29}]}

volumes: {data: , backups: , certificates: }
