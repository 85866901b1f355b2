# The steps of `make test-try`, which types the manual's commands at the trial container, under Docker with Compose 2.
# tests/container/run sources this in a network namespace of its own, which stands for the user's computer.
# shellcheck shell=bash disable=SC2154,SC2034,SC2317

# shellcheck source=tests/container/one-host/engine.sh
. "$root/tests/container/one-host/engine.sh"
exec </dev/null # Compose would take over a terminal.

engine=docker compose_program=("$work/docker" compose)
clone=$work/rollcall
trial=(compose -f deploy/container/try/compose.yml)
desktop=192.0.2.1

# --- the engine and the images -----------------------------------------------------------------------

# This client adds one file to the commands of Compose, because the engine that builds has no bridge. It runs Compose
# directly: without a terminal, Docker's client would repeat a Ctrl-C, and a second one kills the containers.
install_client() {
    ln -s "$docker_tree/usr/libexec/docker/cli-plugins" "$DOCKER_CONFIG" && rm "$work/docker" && override || return 1
    install /dev/stdin "$work/docker" <<END
#!/bin/bash
[ "\$1" != compose ] || exec "$DOCKER_CONFIG/cli-plugins/docker-compose" -f "\$3" -f "$work/override.yml" "\${@:4}"
exec "$docker_tree/usr/bin/docker" "\$@"
END
}

override() { # [further settings of the service run]
    local build='build: {network: host}'
    echo "services: {demo: {$build}, relay: {$build}, run: {$build, ${1-}}}" >"$work/override.yml"
}

# The base has this machine's Node.js and Python, and gets the names of both their images.
# npm trusts the authorities that it trusts on this machine.
make_base() {
    pack_base | docker import --change 'ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin' - base &&
        "$root/tests/portable/add-toolchain" base/toolchain &&
        install -m 644 "${NODE_EXTRA_CA_CERTS:-/dev/null}" base/authorities.pem || return 1
    printf '%s\n' 'FROM base' 'COPY toolchain /' 'COPY authorities.pem /etc/' \
        'ENV NODE_EXTRA_CA_CERTS=/etc/authorities.pem' >base/Dockerfile
    docker build --tag node:26-trixie-slim --tag python:3.15-slim-trixie base
}

is_like_windows() { [ ! -L "$clone/deploy/examples/app/src/rollcall-client" ] && [ "$(git -C "$clone" config core.autocrlf)" = true ]; }

has_the_linked_library() {
    docker run --rm --entrypoint cat rollcall \
        /usr/local/share/doc/rollcall/examples/app/src/rollcall-client/index.ts
}

# Only this engine has the machine's network, for apt and npm. It leaves its cache to the next one.
build_images() {
    trap end_docker EXIT
    install_client || exit 1
    BUILD_ONLY=yes start_docker nsenter --net=/proc/self/fd/8 >"$work/output" 2>&1 ||
        { tail -n 20 "$work/output"; skip 'Docker cannot start on this machine'; }
    exec 8<&-
    say "        Docker $(docker version --format '{{.Server.Version}}'), Compose $(docker "${trial[@]}" version --short)"
    step 'the tree is cloned as on Windows' eval "$root/tests/container/windows-clone $clone && is_like_windows"
    step 'the base is made' make_base
    cd "$clone" || exit 1
    step "the trial's images are built" docker "${trial[@]}" --profile run build
    end_docker
    # Nothing listens there, so the engine resolves no outside name.
    echo 'nameserver 127.0.0.1' >"$work/resolv.conf" && mount --bind "$work/resolv.conf" /etc/resolv.conf || exit 1
    step 'Docker starts again, without a way out' start_docker
    step 'the production image from such a clone lacks no file behind a link' has_the_linked_library
    cd "$clone" || exit 1
}

# --- typing ------------------------------------------------------------------------------------------

# Prints the indented commands under the matching headings.
commands() { # page, pattern of headings
    awk -v pattern="^#+ ($2)\$" '/^```/ { fenced = !fenced } fenced { next } /^##? / { on = $0 ~ pattern }
        on && sub(/^    /, "") && !/^(make|docker|sudo|git) /' "$clone/$1"
}

# Prints the blocks of text that follow commands there.
promised() { # page, pattern of headings
    awk -v pattern="^#+ ($2)\$" '/^```/ { shown = on && typed && $0 == "```text"; next } shown { print; next }
        /^##? / { on = $0 ~ pattern } /./ { typed = /^    / }' "$clone/$1"
}

# Both run the commands on their input, and end at the first that fails.
on_host() { timeout $((120 * patience)) bash -ec "$(cat)"; }
in_container() { timeout $((120 * patience)) docker exec rollcall-run bash -ec "$(cat)"; }

# The page gives only the output that is JSON.
follows_readme() { # terminal, pattern of headings
    commands README.md "$2" | "$1" >"$work/said" && promised README.md "$2" | grep . &&
        diff <(promised README.md "$2") <(grep '^[[{]' "$work/said")
}

# On the page, "http://…" stands for a set-up link.
follows_tutorial() {
    local page=docs/start/tutorial.md
    commands $page '.*' | in_container >"$work/said" &&
        diff <(promised $page '.*') <(sed 's|^http://.*#rc.*|http://…|' "$work/said")
}

# Types these commands between the first of provisioning.md and the rest.
follows_provisioning() { # terminal, commands
    local page=docs/guides/provisioning.md
    "$1" >"$work/said" <<END || return 1
$(commands $page 'Prepare Rollcall')
$2
api POST /directories '{"name":"maple"}'
$(commands $page 'Try it and go live')
END
    ! grep '"status": *"\?[45]' "$work/said" &&
        curl -fsS 'localhost:8080/directories/maple/access?userName=ann@maple.example' | jq -e '.allowed == false'
}

# --- the containers ----------------------------------------------------------------------------------

says_it_is_a_trial() { printed "$1" 'for a trial only' && printed "$1" 'on loopback' && printed "$1" "exec -it $1 bash"; }

# Compares all that listens on this computer, and the engine's own list.
publishes_only() { # container, ports…
    local wanted
    wanted=$(printf '127.0.0.1:%s\n' "${@:2}")
    diff <(echo "$wanted") <(ss -Hltun | awk '{ print $5 }' | sort) &&
        diff <(echo "$wanted") <(docker port "$1" | sed 's/.* -> //' | sort)
}

nothing_runs() { ! docker ps --quiet | grep . && ! ss -Hltun | grep .; }
ended_cleanly() { # containers…
    local name
    within 10 nothing_runs || return 1
    for name; do [ "$(fact "$name" .State.ExitCode)" = 0 ] || return 1; done
}

readme_command() { sed -n 's/^    docker compose/docker compose/p' "$clone/README.md" | sed -n "$1p"; } # number

# Starts Compose as a terminal does, in a process group of its own that takes Ctrl-C.
start_compose() { # the number of the README's command, what it prints last, the file of its terminal
    # The shell empties the file only in the background, so grep could find the last start in it.
    : >"$3"
    # shellcheck disable=SC2046 # the command's words
    setsid env --default-signal=INT $(readme_command "$1") >"$3" 2>&1 &
    foreground=$!
    within 120 eval "grep '$2' $3 || ! kill -0 $foreground"
    cat "$3" && kill -0 "$foreground"
}
start_demo() { start_compose 1 'Ctrl-C stops the demo' "$work/demo-terminal"; }
start_run() { start_compose 2 'Rollcall runs on' "$work/terminal"; }
shows_line() { sed 's/\x1b\[2K//g' "$work/terminal" | grep -xF -- "$1"; } # Compose erases each line before it writes it.
has_returned() { within 70 eval "! kill -0 $foreground"; }
press_ctrl_c() { kill -INT -- "-$foreground" && has_returned; }

# --- the demo ----------------------------------------------------------------------------------------

tell_story() {
    DEMO_COMMAND=$(readme_command 1) DEMO_TERMINAL='docker exec -i rollcall-demo bash' \
        timeout $((300 * patience)) node "$root/tests/stories/demo.js" 8080 >"$work/story" 2>&1 &
    story=$!
    within 120 eval "printed rollcall-demo 'Ctrl-C stops' || ! kill -0 $story"
    cat "$work/story" && kill -0 "$story"
}
story_passes() { wait "$story" || { cat "$work/story" && false; }; }

opens_link() { # text with a set-up link
    status_is 200 "$(grep -om1 'http://[^ ]*#rc[^ ]*' <<<"$1")"
}

demo() {
    step 'one command shows the demo' tell_story
    step 'its ports are published on loopback only' publishes_only rollcall-demo 8130 8131 8132
    step 'its set-up link opens on the host' opens_link "$(printed rollcall-demo 'set-up page')"
    step 'it says that it is a trial' says_it_is_a_trial rollcall-demo
    step 'its story passes in a browser on the host' story_passes
    step 'Ctrl-C has stopped it cleanly' ended_cleanly rollcall-demo
}

# --- the cluster and its webhooks --------------------------------------------------------------------

post() { curl -fsS "localhost:8080$1" -H 'Content-Type: application/json' -d "$2"; } # path, body

# The example receiver checks each signature. It runs on the host, and listens only on 127.0.0.1 or the given address.
receive() { # port, secret, [address]
    sed "s/127.0.0.1/${3:-&}/" "$root/deploy/examples/receiver.py" >"$work/receiver.py"
    WEBHOOK_SECRET=$2 python3 "$work/receiver.py" "$work/$1.db" "$1" >"$work/receiver.log" 2>&1 &
    receiver=$!
}
stop_receiver() { kill "$receiver" && ! wait "$receiver"; }

has_passed_test() { curl -fsS "localhost:8080/webhooks/$1" | jq -e '.last_test.status == 204'; } # id

# Rollcall sends a test only once, and the receiver may not listen yet. So the caller repeats this.
passes_test() { post "/webhooks/$1/test" '' && patience=1 within 2 has_passed_test "$1"; } # id

webhook_reaches_host() { # port, [the receiver's address]
    local id secret status
    read -r id secret < <(post /webhooks "{\"url\":\"http://127.0.0.1:$1/\"}" | jq -r '"\(.id) \(.secret)"') || return 1
    receive "$1" "$secret" "${2-}"
    within 30 passes_test "$id"
    status=$?
    stop_receiver && curl -fsS -X DELETE "localhost:8080/webhooks/$id" && return $status
}

port_is_free() { ! docker exec rollcall-run grep " 0100007F:$(printf %04X "$1") 00000000:0000 0A " /proc/net/tcp; }

# The endpoint is that of the guide to Express.
provisions_from_host() {
    mkdir "$work/shop" && (cd "$work/shop" && follows_provisioning on_host \
        "$(commands docs/guides/express.md 'Make changes immediate with webhooks'); echo \$WEBHOOK_SECRET >secret")
}
application_gets_ann() {
    receive 3000 "$(<"$work/shop/secret")"
    within 90 grep -q ann@maple.example "$work/3000.db" && stop_receiver
}

has_bob() { curl -fsS localhost:8080/users | grep '"name":"Bob"'; }

sends_files_from_host() {
    local customer
    post /directories '{"name":"yew"}' &&
        customer=$(post /tokens '{"name":"hr","role":"write","directory":"yew"}' | jq -er .token) &&
        "$root/tests/installed/send_files.sh" http://localhost:8080/directories/yew "$customer"
}

cluster() {
    local port
    step 'one command starts the cluster' start_run
    step 'its port is published on loopback only' publishes_only rollcall-run 8080
    step 'it says that it is a trial' says_it_is_a_trial rollcall-run
    step 'in lines that can be pasted' shows_line '    docker exec -it rollcall-run bash'
    step 'it serves the console' status_is 200 localhost:8080/console/
    step "the README's lines and tour print what they say" follows_readme in_container 'Rollcall|A tour'
    step 'all three nodes run again' docker exec rollcall-run deploy/local status
    for port in 8000 9000 9001; do
        step "a webhook reaches 127.0.0.1:$port of the host" webhook_reaches_host $port
    done
    step 'port 9000 is then free in the container' within 10 port_is_free 9000
    step 'the tutorial prints what it says' follows_tutorial
    step 'its set-up link opens on the host' opens_link "$(<"$work/said")"
    step 'a customer sends files' sends_files_from_host
    step 'which stay in memory' keeps_files_in_memory rollcall-run 256 build/state
    step 'provisioning.md works on the host' provisions_from_host
    step 'the container says that no application listens' \
        within 60 grep 'no application at 127.0.0.1:3000' "$work/terminal"
    step 'one that starts on 127.0.0.1:3000 gets Ann' application_gets_ann

    step 'the container is killed' eval 'docker kill rollcall-run && has_returned && within 10 nothing_runs'
    step 'it starts again with its data' eval 'start_run && has_bob'
    step 'and with its webhooks' webhook_reaches_host 8000
    step 'Ctrl-C stops it cleanly' eval 'press_ctrl_c && ended_cleanly rollcall-run rollcall-relay'
}

# Docker Desktop's host is not on the engine's loopback, but has a name.
like_desktop() {
    ip address add $desktop dev lo && override "extra_hosts: ['host.docker.internal:$desktop']" || exit 1
    step 'a new container has the data too' eval 'APP_PORTS=5000 start_run && has_bob'
    step 'a webhook reaches host.docker.internal, on a port of APP_PORTS' webhook_reaches_host 5000 $desktop
    step 'it stops' press_ctrl_c
    override
}

fresh_start() {
    local delete
    delete=$(grep -o 'docker compose .* down [a-z -]*' docs/start/tutorial.md)
    step "the tutorial's command deletes the data" eval "$delete && ! docker volume ls --quiet | grep . && start_run"
    step "the README's lines work on the host" follows_readme on_host Rollcall
    step 'provisioning.md works in the container' follows_provisioning in_container ''
    step 'it stops' press_ctrl_c
}

# Both terminals are open at once, and Ctrl-C in one leaves the other alone.
side_by_side() {
    local demo
    step 'the demo starts again' start_demo
    demo=$foreground
    step "the README's second command works while it runs" start_run
    step 'both serve' eval 'status_is 200 localhost:8080/users && status_is 200 localhost:8132/directories/acme'
    step 'the cluster stops, and the demo goes on' eval 'press_ctrl_c && status_is 200 localhost:8132/directories/acme'
    step 'the cluster starts again' start_run
    foreground=$demo step 'the demo stops, and the cluster goes on' eval 'press_ctrl_c && status_is 200 localhost:8080/users'
    step 'that stops too' press_ctrl_c
}

build_images
demo
side_by_side
cluster
like_desktop
fresh_start
