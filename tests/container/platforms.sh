# The recipes of docs/operate/container.md, for `make test-container`. Three addresses of the test's own network
# namespace stand for three machines.
# shellcheck shell=bash disable=SC2154,SC2034,SC2317

# Prints the page's block of commands that contains this text.
recipe() { awk -v RS= -v text="$1" '/^    / && index($0, text)' "$root/docs/operate/container.md" | sed s/IMAGE/rollcall/; }

start_on_paas() {
    install -d -m 755 disk && recipe HTTP=PORT | sed "s/^ *//; s/…/$token/" >paas.env &&
        podman run -d --name rollcall --read-only --read-only-tmpfs=false --user 0 -v "$work/disk:/data" \
            --env-file paas.env -e PORT=3000 -e ROLLCALL_URL=https://directory.example.com -p 127.0.0.1:8080:3000 rollcall &&
        is_ready 8080
}

start_machine() { # id
    ip address add "10.0.0.$1" dev lo &&
        eval "$(recipe ROLLCALL_MEMBERS | sed "s| /etc/rollcall/tls| $PWD/ca/node-$1|; s/-p 10.0.0.1/-p 10.0.0.$1/g
            s/ID=1/ID=$1/; s/--name rollcall/--name machine$1/; s/-v rollcall:/-v machine$1:/")"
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
    step 'three machines get certificates' eval "$(recipe 'tls init')"
    step 'each runs a container' eval 'start_machine 1 && start_machine 2 && start_machine 3'
    step 'which form a cluster' machines_replicate
}
