# One host, with HTTPS from Caddy and backups in a bucket. The settings are in .env. See docs/operate/one-host.md.
x-container: &container
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges]
  # By default, Docker keeps logs until the disk is full.
  logging:
    driver: json-file
    options: {max-size: 50m, max-file: '4'}

services:
  rollcall:
    <<: *container
    image: ${IMAGE:-rollcall}
    env_file: .env
    environment:
      ROLLCALL_PUBLIC_URL: https://${DOMAIN:?set it in .env}
      ROLLCALL_BACKUP_REMOTE: ${ROLLCALL_BACKUP_REMOTE:?set it in .env}
      ROLLCALL_BACKUP_RECIPIENTS: ${ROLLCALL_BACKUP_RECIPIENTS:?set it in .env}
      # Caddy may get any private address. Publish no port of this service, or others could claim to be any client.
      ROLLCALL_PROXIES: 10.0.0.0/8 172.16.0.0/12 192.168.0.0/16 fc00::/7
    volumes: ['data:/data']
    # nginx buffers customers' files in /dev/shm, which is memory.
    shm_size: 256m
  caddy:
    <<: *container
    image: docker.io/library/caddy:2
    cap_add: [NET_BIND_SERVICE]
    # While Rollcall is stopped, Docker would ask the host's resolver for that name, and tokens could reach another machine.
    dns_search: .
    dns_opt: ['ndots:1']
    environment: {DOMAIN: '${DOMAIN}'}
    ports: ['80:80', '443:443']
    volumes: ['./Caddyfile:/etc/caddy/Caddyfile:ro', 'certificates:/data']

volumes:
  data:
  certificates:
