# The recipes of docs/operate/container.md, for `make test-container`. Three addresses of the test's own network
# namespace stand for three machines.
# shellcheck shell=bash disable=SC2154,SC2034,SC2317

# Prints the page's block of commands that contains this text.
recipe() { awk -v RS= -v text="$1" '/^    / && index($0, text)' "$root/docs/operate/container.md"; }

start_on_paas() {
    install -d -m 755 disk && recipe HTTP=PORT | sed "s/^ *//; s/…/$token/" >paas.env &&
        podman run -d --name rollcall --read-only --read-only-tmpfs=false --user 0 -v "$work/disk:/data" \
            --env-file paas.env -e PORT=3000 -e ROLLCALL_URL=https://directory.example.com -p 127.0.0.1:8080:3000 rollcall &&
        is_ready 8080
}

certify_machines() {
    # shellcheck disable=SC2016 # the container's shell expands it
    mkdir ca && podman run --rm --user 0 -v "$PWD/ca:/ca" rollcall sh -c \
        'rollcallctl tls init --dir /ca && for id in 1 2 3; do rollcallctl tls issue $id --dir /ca; done'
}

start_machine() { # id
    ip address add "10.0.0.$1" dev lo && chown -R 10001:10001 "ca/node-$1" &&
        podman run -d --name "machine$1" --restart unless-stopped --read-only \
            -p "10.0.0.$1:8080:8080" -p "10.0.0.$1:7000:7000" -v "machine$1:/data" -v "$PWD/ca/node-$1:/etc/rollcall/tls:ro" \
            -e "ROLLCALL_ID=$1" -e ROLLCALL_MEMBERS=1=10.0.0.1:7000,2=10.0.0.2:7000,3=10.0.0.3:7000 \
            -e ROLLCALL_RAFT=0.0.0.0:7000 -e ROLLCALL_PEER_TLS=require -e "ROLLCALL_ADMIN_TOKEN=$token" rollcall
}

machines_replicate() {
    enrol 8080 Heidi --connect-to ::10.0.0.1: &&
        within 60 eval 'ask 8080 /users --connect-to ::10.0.0.3: | grep Heidi'
}

platforms() {
    token=a-token-of-the-platform
    podman rm --all --force --time 0 >/dev/null 2>&1
    cd "$work" || exit 1
    step "it serves at a platform's port, on a volume of root" eval 'start_on_paas && enrol 8080 Grace'
    step 'as user 10001' podman exec rollcall grep '^Uid:.10001' /proc/1/status
    step 'its health check finds that port' within 30 podman healthcheck run rollcall
    discard

    mkdir machines && cd machines || exit 1
    step 'three machines get certificates' certify_machines
    step 'each runs a container' eval 'start_machine 1 && start_machine 2 && start_machine 3'
    step 'which form a cluster' machines_replicate
}
