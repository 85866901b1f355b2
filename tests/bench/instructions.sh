# The instructions of a request in nginx, worker, leader and follower, counted by callgrind; sourced by run.
# With --keep, the profiles stay in callgrind.SIDE/KIND.PROCESS of the run's folder, for callgrind_annotate.
# shellcheck shell=bash disable=SC2154,SC2034

INSTRUCTIONS_REQUESTS=1000 # of each kind
INSTRUCTIONS_REPORT='{"connected":true,"sequence":1,"remaining":0,"unmanaged":0}'
INSTRUCTIONS_LEAVE='{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],'
INSTRUCTIONS_LEAVE+='"Operations":[{"op":"replace","path":"active","value":false}]}'

# instructions_programs FOLDER: puts these programs and nginx into $profiles, all but rollcallctl and the sender under callgrind
instructions_programs() {
    local program
    mkdir "$profiles"
    ln -s "$1"/rollcall{ctl,-sender} "$profiles"
    for program in "$1"/rollcall-{node,app} "$(command -v nginx)"; do
        printf '#!/usr/bin/env bash\nLD_PRELOAD=%q exec valgrind -q --tool=callgrind --instr-atstart=no %q %q %q "$@"\n' \
            "$PWD/$BIN/instructions.so" "--vgdb-prefix=$profiles/vgdb" "--callgrind-out-file=$profiles/%p" \
            "$program" > "$profiles/${program##*/}"
        chmod +x "$profiles/${program##*/}"
    done
}

# Starts the leader's nginx again, as one process under callgrind.
instructions_nginx() {
    stop "$(< "$dir/nginx.pid")"
    echo 'master_process off;' >> "$dir/nginx.conf"
    PATH=$profiles:$PATH nginx_at "$dir"
    wait_until 30 curl -sf "$url/livez" || { fail "instructions: nginx: $(tail -n 1 "$dir/log/nginx.err")"; return 1; }
}

# instructions_requests KIND FIRST LAST: prints requests in the form of curl's --config.
# The names are in no order, and `access` asks for those of `scim`, which `leavers` deactivates.
# `directory`, `joiner` and `report` prepare a directory for each `leaver`, whose deactivation schedules a warning.
instructions_requests() {
    local i name user directory id
    user=$(scim_user_template | jq -R .)
    for ((i = $2; i <= $3; i++)); do
        printf -v name '%08x' $((i * 2654435761 % 2 ** 32))
        directory=acme id=$i
        [[ $1 != @(joiner|leaver) ]] || directory=$name id=1
        [ "$i" -eq "$2" ] || echo next
        printf '%s\n' 'output = /dev/null' 'max-time = 60' 'write-out = "%{http_code}\n"'
        [[ $1 =~ plain|directory|report ]] || echo "header = \"Authorization: Bearer $scim_token\""
        case $1 in
        plain) printf '%s\n' "url = $url/users" 'header = Content-Type:application/json' "data = {\"name\":\"$name\"}" ;;
        access) echo "url = $url/directories/acme/access?userName=s$name@example.org" ;;
        directory) printf '%s\n' "url = $url/directories" "json = {\"name\":\"$name\",\"match\":\"externalId\"}" ;;
        report) printf '%s\n' "url = $url/directories/$name/report" 'request = PUT' "json = $INSTRUCTIONS_REPORT" ;;
        leaver | leavers)
            printf '%s\n' "url = $url/directories/$directory/scim/v2/Users/$id" 'request = PATCH' "json = $INSTRUCTIONS_LEAVE"
            ;;
        scim | joiner)
            printf '%s\n' "url = $url/directories/$directory/scim/v2/Users" 'header = Content-Type:application/scim+json'
            echo "data = ${user//'{n}'/$name}"
            ;;
        esac
    done
}

# instructions_send KIND FIRST LAST: over 64 connections; it returns when the follower has applied them too
instructions_send() {
    local good
    good=$(instructions_requests "$@" |
        curl --no-progress-meter --parallel --parallel-immediate --parallel-max 64 --config - | grep -c '^20[014]$')
    [ "$good" -eq $(($3 - $2 + 1)) ] || { fail "instructions: only $good requests of kind $1 succeeded"; return 1; }
    curl -sf -o /dev/null "${three_url[$follower]}/users/1" || fail 'instructions: the follower does not answer'
}

# instructions_tell COMMAND…: gives a command to the callgrind of each counted process
instructions_tell() {
    local pid
    for pid in "${counted[@]}"; do
        timeout 30 vgdb --vgdb-prefix="$profiles/vgdb" --pid="$pid" "$@" > "$TMP/vgdb.out" 2>&1 ||
            { fail "instructions: vgdb $*: $(tail -n 1 "$TMP/vgdb.out")"; return 1; }
    done
}

# instructions_prepare KIND: a report makes a deactivation costlier, so both releases get the same ones
instructions_prepare() {
    local last=$((200 + INSTRUCTIONS_REQUESTS))
    case $1 in
    leavers) curl -sSf -X PUT "$url/directories/acme/report" --json "$INSTRUCTIONS_REPORT" ;;
    leaver) instructions_send directory 1 $last && instructions_send joiner 1 $last && instructions_send report 1 $last ;;
    esac
}

# instructions_count SIDE KIND: the first 200 requests open connections and fill buffers, and do not count
instructions_count() {
    local process
    instructions_prepare "$2" && instructions_send "$2" 1 200 && instructions_tell zero &&
        instructions_send "$2" 201 $((200 + INSTRUCTIONS_REQUESTS)) && instructions_tell dump || return
    for process in "${!counted[@]}"; do
        mv "$profiles/${counted[$process]}".* "$profiles/$2.$process"
    done
    record "instructions.$2.$1" "$(cd "$profiles" && awk -v requests=$INSTRUCTIONS_REQUESTS '$1 == "totals:" {
            split(FILENAME, name, "."); printf "%s=%d ", name[2], $2 / requests
            all += (name[2] == "follower" ? 2 : 1) * $2 }
        END { printf "all=%d\n", all / requests }' "$2".*)"
}

# instructions_side SIDE PROGRAMS TREE: without scrubbing and with few heartbeats, so that time does not count
instructions_side() {
    local profiles=$TMP/callgrind.$1 kind scim_token began
    local -A counted
    instructions_programs "$(realpath "$2")"
    ROLLCALL_BIN=$profiles ROLLCALL_WORKERS=0 ROLLCALL_ELECTION_MS=3000 ROLLCALL_HEARTBEAT_MS=300 \
        ROLLCALL_SCRUB_KIB_PER_S=0 three_up "instructions.$1" "$3" && instructions_nginx || return
    wait_until 30 curl -sf "$url/directories" -H 'Content-Type: application/json' -d '{"name":"acme","match":"externalId"}'
    scim_token=$(token_for_scim) began=$term
    counted=([nginx]=$(< "$dir/nginx.pid") [worker]=$(< "$dir/app.pid")
        [leader]=$(< "$dir/raft.pid") [follower]=$(< "$three/$follower/raft.pid"))
    instructions_tell instrumentation on &&
        for kind in plain scim access leavers leaver; do instructions_count "$1" $kind || break; done
    leader_found
    [ "$term" = "$began" ] || fail 'instructions: an election has mixed up the counts'
    stop_own
    three_down
}

# instructions_rows KIND TITLE [LIMIT]
instructions_rows() {
    local key=instructions.$1 process
    row head "$2" 'this tree' "$RELEASED_VERSION"
    for process in nginx worker leader follower all; do
        row row "  $process" "$key.tree.$process" "$key.released.$process"
    done
    row ratio "$2, instructions / $RELEASED_VERSION" "$key.tree.all" "$key.released.all" '<=' "${3:-1.03}"
}

part_instructions() {
    make -s -f "$BENCH/Makefile" "$BIN/instructions.so" || { fail 'instructions: the library does not build'; return; }
    row text ''
    row text "Instructions of a request, outside the kernel; 'all' is nginx, the worker, the leader and two followers:"
    instructions_side tree "$RELEASE" .
    release_is_built && instructions_side released "$RELEASED/build/release" "$RELEASED"
    instructions_rows plain 'POST /users'
    instructions_rows scim 'SCIM create'
    instructions_rows access 'GET /access'
    instructions_rows leavers 'further deactivation' 1.02
    instructions_rows leaver 'first deactivation' 1.02
}
