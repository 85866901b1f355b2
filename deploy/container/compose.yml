# Three nodes with TLS between them, at ports 8081 to 8083 of this machine. See docs/operate/container.md.
x-container: &container
  image: ${ROLLCALL_IMAGE:-rollcall}
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges]
  # By default, Docker keeps logs until the disk is full.
  logging:
    driver: json-file
    options: {max-size: 50m, max-file: '4'}

x-node: &node
  <<: *container
  restart: unless-stopped
  # nginx buffers customers' files in /dev/shm, which is memory.
  shm_size: 256m
  # While a node is stopped, Docker would ask the host's resolver for its name, and the others could call another machine.
  dns_search: .
  dns_opt: ['ndots:1']
  depends_on:
    prepare: {condition: service_completed_successfully}

# Add the settings of all nodes here, such as ROLLCALL_PUBLIC_URL.
x-settings: &settings
  ROLLCALL_CLUSTER: ${ROLLCALL_CLUSTER:-rollcall}
  ROLLCALL_MEMBERS: 1=node1:7000,2=node2:7000,3=node3:7000
  ROLLCALL_RAFT: 0.0.0.0:7000

services:
  # It writes the token file and a certificate into each node's volume, and ends. No node gets the authority's key.
  prepare: &prepare
    <<: *container
    command: prepare 1 2 3
    environment:
      ROLLCALL_CLUSTER: ${ROLLCALL_CLUSTER:-rollcall}
      ROLLCALL_ADMIN_TOKEN: ${ROLLCALL_ADMIN_TOKEN:-}
    network_mode: none
    healthcheck: {disable: true}
    volumes: ['authority:/data', 'node1:/nodes/1', 'node2:/nodes/2', 'node3:/nodes/3']
  # `docker compose run --rm token` creates the administrator's token and prints it, so this service has no log.
  token:
    <<: *prepare
    command: token
    profiles: [token]
    logging: {driver: none}
  node1:
    <<: *node
    environment: {<<: *settings, ROLLCALL_ID: 1}
    ports: ['127.0.0.1:8081:8080']
    volumes: ['node1:/data']
  node2:
    <<: *node
    environment: {<<: *settings, ROLLCALL_ID: 2}
    ports: ['127.0.0.1:8082:8080']
    volumes: ['node2:/data']
  node3:
    <<: *node
    environment: {<<: *settings, ROLLCALL_ID: 3}
    ports: ['127.0.0.1:8083:8080']
    volumes: ['node3:/data']

volumes:
  authority:
  node1:
  node2:
  node3:
