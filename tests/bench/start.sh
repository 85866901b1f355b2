# A start from Redis with a long history, beside the last release; sourced by run.
# shellcheck shell=bash disable=SC2153,SC2154,SC2034

# start_fill: the last release writes --users events, by replacing all members of a group again and again
start_fill() {
    local RELEASE=$RELEASED/build/release members=$((million / 50)) scim_token group i
    redis_up && node_up && edge_up && workers_up && scim_import default $((2 * members)) || return
    scim_token=$(token_for_scim)
    scim_send scim_request filled POST default Groups '{"displayName":"all"}' || return
    group=$(jq -r .id "$TMP/scim.answer.filled")
    for i in {0..24}; do
        printf '{"displayName":"all","members":[%s]}' \
            "$(seq -s, -f '{"value":"%.0f"}' $((1 + i % 2)) 2 $((2 * members)))" > "$TMP/start.group"
        scim_send scim_request filled PUT default "Groups/$group?attributes=id" "\"@$TMP/start.group\"" || return
    done
    kill -USR1 "$node_pid"
    wait_until 600 start_is_saved || { fail 'start: the events do not reach Redis'; return 1; }
    node_down
    result start.redis_bytes $(($(start_redis memory usage "$(start_redis keys '*:events')" samples 0) / $(start_events)))
    cp -a "$dir/wal" "$dir/wal.filled"
}

start_redis() { redis-cli -s "$dir/redis.sock" "$@"; }
start_events() { start_redis hlen "$(start_redis keys '*:events')"; }
start_is_saved() { [ "$(start_events)" -gt $((51 * (million / 50))) ]; }

# start_measure tree|released PROGRAMS. This tree raises the format, which the release would refuse. So
# each start gets a copy of the log, and Redis takes no writes.
start_measure() {
    local RELEASE=$2
    start_redis config set min-replicas-to-write 1 > /dev/null
    rm -rf "$dir/wal" && cp -a "$dir/wal.filled" "$dir/wal" && node_up || return
    record "start.$1" "ready_ms=$ready_ms cpu_ms=$(cpu_used_ms "$node_pid") peak_mib=$(($(peak_kib "$node_pid") / 1024))"
    node_down KILL
}

start_round() { start_measure tree "$RELEASE" && start_measure released "$RELEASED/build/release"; }

part_start() {
    local unit
    row text ''
    row text "A node's start from a running Redis, with $million events:"
    release_is_built || return
    dir=$TMP/start
    start_fill && in_rounds start start_round
    stop_all
    row head '' 'this tree' 0.4.0
    for unit in ready_ms cpu_ms peak_mib; do
        row row "  $unit" start.{tree,released}.$unit
    done
    row row 'bytes of an event in Redis' start.redis_bytes
    row ratio 'a start with history / 0.4.0' start.{tree,released}.ready_ms '<=' 0.25
}
