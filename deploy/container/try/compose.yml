# A trial of Rollcall on any machine that has Docker. At the top of the source tree:
#
#     docker compose -f deploy/container/try/compose.yml up --build --no-log-prefix         shows what `make demo` shows
#     docker compose -f deploy/container/try/compose.yml up --build --no-log-prefix run     starts what `make run` starts
#     docker compose -f deploy/container/try/compose.yml --profile run down --volumes       deletes containers and data
#
# Requests need no token, so never publish the ports on another address than 127.0.0.1.
# In the container, relay.py takes each published port at its number plus 10000.
name: rollcall-try

# The services share all layers of their images. With one name for these, parallel builds can collide.
x-trial: &trial
  build:
    context: ../../..
    dockerfile: deploy/container/try/Dockerfile
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  stop_grace_period: 1m
  # nginx buffers customers' files in /dev/shm, which is memory.
  shm_size: 256m

# Webhooks to these ports of 127.0.0.1 go to your computer.
x-webhooks: &webhooks
  APP_PORTS: ${APP_PORTS:-3000 8000 9001}

services:
  demo:
    <<: *trial
    container_name: rollcall-demo
    command: [demo]
    # The demo leaves port 8080 to `run`, so both can run at once.
    ports: ['127.0.0.1:8130:18130', '127.0.0.1:8131:18131', '127.0.0.1:8132:18132']

  run:
    <<: *trial
    container_name: rollcall-run
    profiles: [run]
    command: [run]
    depends_on: [relay]
    environment: *webhooks
    ports: ['127.0.0.1:8080:18080']
    volumes: ['state:/rollcall/build/state', 'relay:/run/relay']

  # On Linux, only a container in the host's network can reach the host's 127.0.0.1. This one opens no port.
  relay:
    <<: *trial
    container_name: rollcall-relay
    profiles: [run]
    command: [relay]
    environment: *webhooks
    network_mode: host
    volumes: ['relay:/run/relay']

volumes:
  state:
  relay:
