# The hosts' engine. It is Docker with Compose 2, from tests/container/docker. If that cannot start, or with ENGINE=podman,
# it is podman with conda-forge's Compose. DOCKER_HOST always names a socket that `start_engine` has made.
# shellcheck shell=bash disable=SC2154,SC2034,SC2317,SC2119,SC2120

docker_tree=$root/build/docker
terminal=()

compose() { "${terminal[@]}" "${compose_program[@]}" "$@"; }

# With --rm, the container's log and settings would be gone before `key_is_nowhere` searches them, and podman would tell
# Compose the exit code 0. So the container is removed here.
compose_run() { # arguments of Compose…
    local word words=() code
    for word; do words+=("${word/#--rm/--name=one-off}"); done
    compose "${words[@]}"
    code=$?
    { docker logs one-off && docker inspect one-off && docker rm --force one-off; } >>"$home/one-off.log" 2>&1
    return $code
}

docker() {
    case $* in
    compose*' run --rm '*) compose_run "${@:2}" ;;
    compose*) compose "${@:2}" ;;
    *) "$work/docker" "$@" ;;
    esac
}

build_image() { # arguments…
    if [ "$engine" = docker ]; then docker build "$@"; else podman build --pull-never --layers=false --format docker "$@"; fi
}
remove_container() { # name
    if [ "$engine" = docker ]; then docker rm --force "$1"; else podman rm --force --time 0 "$1"; fi
}

answers_or_ended() { docker info || ! kill -0 "$1"; } # pid

# All services of podman share one store, which has the image. Each Docker has its own.
start_engine() { # name, [a command that enters the host's network]…
    local -x DOCKER_HOST=unix:///run/containers/$1.sock
    if [ "$engine" = podman ]; then
        "${@:2}" podman system service --time 0 "$DOCKER_HOST" >"$work/engine-$1.log" 2>&1 &
        within 30 [ -S "${DOCKER_HOST#unix://}" ]
        return
    fi
    "${@:2}" "$root/tests/container/docker" serve "$1" "$control_group" >"$work/engine-$1.log" 2>&1 &
    disown
    within 60 answers_or_ended $! && docker load --input "$kept" && docker tag localhost/rollcall rollcall
}

end_docker() {
    [ -d "${control_group-}" ] || return 0
    echo 1 >"$control_group/cgroup.kill"
    within 30 grep -x 'populated 0' "$control_group/cgroup.events"
    find "$control_group" -depth -type d -delete
}

# The work folder becomes a shared mount, so that the engines see what later steps mount in it.
start_docker() { # [a command that enters the engine's network]…
    local groups
    [ -e "$docker_tree.made" ] || { tail "$work/docker.log"; return 1; }
    groups=$(findmnt --noheadings --first-only --output TARGET --types cgroup2) &&
        groups+=$(sed -n 's/^0:://p' /proc/self/cgroup) && control_group=$(mktemp -d "$groups/rollcall-XXXXXX") || return 1
    [ -e "$control_group/cgroup.kill" ] || { echo 'it needs Linux 5.14'; return 1; }
    mount --bind "$work" "$work" && mount --make-shared "$work" && cd "$work" || return 1
    start_engine api "$@" || { tail "$work/engine-api.log"; return 1; }
    [ -n "${BUILD_ONLY-}" ] || docker run --rm rollcall true
}

choose_engine() {
    trap 'end_docker; podman rm --all --force --time 0 >/dev/null 2>&1' EXIT
    if [ "${ENGINE-}" != podman ]; then
        engine=docker compose_program=("$work/docker" compose)
        [ ! -e "$docker_tree.made" ] ||
            step "the page's packages bring docker, buildx and Compose" ls "$docker_tree"/usr/{bin/docker,libexec/docker/cli-plugins/docker-{buildx,compose}}
        ln -s "$docker_tree/usr/libexec/docker/cli-plugins" "$DOCKER_CONFIG" &&
            ln -sf "$docker_tree/usr/bin/docker" "$work/docker" || exit 1
        if start_docker >"$work/output" 2>&1; then
            say "        Docker $(docker version --format '{{.Server.Version}}'), Compose $(compose version --short)"
            return
        fi
        tail -n 20 "$work/output" | sed 's/^/        | /'
        echo "  NOTE  $suite: Docker cannot start on this machine, so podman takes its place"
        end_docker
        rm -f "${DOCKER_HOST#unix://}"
    fi
    engine=podman compose_program=(docker-compose)
    ln -sf "$(command -v podman)" "$work/docker"
    step 'podman serves Compose' start_engine api
    say "        $(podman --version), Compose $(compose version --short)"
}
