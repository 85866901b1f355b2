# A dead host of three is replaced while clients write as fast as they can; sourced by run.
# shellcheck shell=bash disable=SC2154

# replace_follower: node 4 starts on an empty folder, and votes in its place
replace_follower() {
    local raft join ctl=("$RELEASE/rollcallctl" member)
    free_port
    raft=127.0.0.1:$port
    free_port
    stacks="$stacks $three/4"
    join=$("${ctl[@]}" list --socket "$dir/raft.sock" | awk -v id="$leader" '$1 == id { print $2 }')
    ctl+=(replace "$follower" 4 "$raft" --socket "$dir/raft.sock")
    "${ctl[@]}" --no-wait &&
        deploy/node up --id 4 --dir "$three/4" --http "127.0.0.1:$port" --raft "$raft" --join "$join" &&
        timeout 600 "${ctl[@]}"
}

part_replace() {
    local load unit
    row text ''
    row text "A dead host of three, with $million users, is replaced beside POST /users at c=64:"
    three_up || return
    fill replace.fill
    deploy/node down --dir "$three/$follower" > /dev/null
    record replace.before "$(wrk_line 3 64 post "$url")"
    wrk -t1 -c64 -d600s -s "$BENCH/wrk.lua" "$url/users" -- post $RANDOM > "$TMP/load" &
    load=$!
    started replace replace_follower > "$TMP/up.out" 2>&1 || fail "replace: $(tail -n 2 "$TMP/up.out")"
    kill -INT $load
    wait $load
    record replace.during "$(grep '^requests=' "$TMP/load")"
    result replace.ready_ms "$(field start_ms "$(grep event=ready "$three/4/log/raft.log")")"
    row head '' meanwhile before
    for unit in rate p50_us p99_us max_us; do row row $unit replace.during.$unit replace.before.$unit; done
    row limit 'the new node, from its start until it serves' replace.ready_ms '<=' 15000 ' ms'
    row limit 'member replace, until the new node votes' start.replace '<=' 15000 ' ms'
    row limit 'slowest write during member replace' replace.during.max_us '<=' 250000 ' us'
    row ratio 'POST rate during member replace / before' replace.during.rate replace.before.rate '>=' 0.6
    stop_all
    [ -n "$keep" ] || rm -rf "$three"
}
