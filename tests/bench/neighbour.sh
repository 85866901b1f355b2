# What a quiet directory feels while another one scans, or replaces a large group; sourced by run.
# shellcheck shell=bash disable=SC2154,SC2034

# neighbour_load KEY CONNECTIONS REQUEST EXPECTED
neighbour_load() {
    record "neighbour.$1" "$(BEARER=$scim_token "$BIN/peer_load" http "${url#http://}" "$2" $((3 * round_ms)) \
        "$RANDOM" 10000000 "$SCIM_FEW" 1 "${@:3}")"
}

# The functions below disturb once.
neighbour_alone() { sleep 0.1; }
neighbour_scan() { scim_send scim_request scan GET default 'Users?filter=userName+co+%22nobody%22'; }

# Each PUT replaces all members by others. The next begins a second later, or when this one is done.
neighbour_replace() {
    sleep 1 &
    local pause=$! other=$(($(wc -l < "$TMP/neighbour.puts") % 2))
    echo >> "$TMP/neighbour.puts"
    scim_send scim_request replace PUT default 'Groups/g1?excludedAttributes=members' "\"@$TMP/neighbour.$other\""
    wait $pause
}

# The quiet directory is read over 60 connections, and written over one.
neighbour_round() {
    local kind disturber writer puts
    puts=$(wc -l < "$TMP/neighbour.puts")
    for kind in alone scan replace; do
        await_quiet
        touch "$TMP/neighbour.on"
        while [ -e "$TMP/neighbour.on" ]; do "neighbour_$kind"; done &
        disturber=$!
        neighbour_load "$kind.write" 1 $'POST /directories/few/users\n{"name":"{n}"}' '"id"' &
        writer=$!
        neighbour_load "$kind.read" 60 'GET /directories/few/scim/v2/Users/{u}' example.org
        rm "$TMP/neighbour.on"
        wait $writer $disturber
    done
    result neighbour.replace.us "$(awk '$1 == "scim.replace.ms" { print $2 * 1000 }' "$results" |
        tail -n $(($(wc -l < "$TMP/neighbour.puts") - puts)) | sort -g | tail -n 1)"
}

part_neighbour() {
    local scim_token kind half round members=$((million / 10))
    row text ''
    row text "A directory of $SCIM_FEW users, beside one that scans $((2 * members)) users or replaces $members members:"
    three_up || return
    curl -s -o /dev/null "$url/directories" -H 'Content-Type: application/json' -d '{"name":"few"}'
    scim_import few "$SCIM_FEW" && scim_import default $((2 * members)) && leader_found || return
    scim_token=$(token_for_scim)
    scim_send scim_request created POST default Groups '{"displayName":"all"}' || return
    for half in 0 1; do
        printf '{"displayName":"all","members":[%s]}' \
            "$(seq -s, -f '{"value":"%.0f"}' $((1 + half)) 2 $((2 * members)))" > "$TMP/neighbour.$half"
    done
    : > "$TMP/neighbour.puts"
    results=/dev/null neighbour_replace
    elections=0
    for ((round = 0; round < rounds; round++)); do with_leader neighbour neighbour_round; done
    three_down
    result neighbour.elections $elections
    row head '' alone scan replace
    for kind in read.{rate,p50_us,p99_us,max_us} write.{p50_us,max_us}; do
        row row "$kind" "neighbour."{alone,scan,replace}".$kind"
    done
    row row 'the disturbance, ms' '' scim.scan.ms scim.replace.ms
    for kind in scan replace; do
        row ratio "p99 of reads beside a $kind / alone" "neighbour.$kind.read.p99_us" neighbour.alone.read.p99_us '<=' 3
    done
    row ratio 'slowest write / slowest replacement' neighbour.replace.write.max_us neighbour.replace.us '<=' 1
    row limit 'elections' neighbour.elections '<=' 0 ''
}
