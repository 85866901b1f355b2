# Added to one-host/compose.yml, this makes the host one of several. See "Grow to three hosts" in docs/operate/one-host.md.
services:
  rollcall:
    # A joining node tells the others the address at which it listens, so it needs the host's own.
    network_mode: host
    environment:
      ROLLCALL_HTTP: ${ADDRESS:?set it in .env}:8080
      ROLLCALL_RAFT: ${ADDRESS}:7000
      ROLLCALL_PEER_TLS: require
      # Without this setting, an empty host could found a cluster of its own. A host with data ignores it.
      ROLLCALL_JOIN: ${ROLLCALL_JOIN:?set it in .env}
      ROLLCALL_PROXIES: ${ADDRESS} ${BALANCER:?set it in .env}
    volumes: ['./tls:/etc/rollcall/tls:ro']
  # Caddy serves at the first host until the load balancer takes over. Its profile lets it start only by name.
  caddy:
    profiles: [caddy]
    network_mode: host
    ports: !reset []
    extra_hosts: ['rollcall:${ADDRESS}']
