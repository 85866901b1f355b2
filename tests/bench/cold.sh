# Cold starts of Redis and a node, from a copy of a stack's files; sourced by run.
# shellcheck shell=bash disable=SC2153,SC2154,SC2034

cold_rounds=${START_ROUNDS:-3} # A round at full size takes minutes.

# cold_as SIDE COMMAND…: runs it with the release's programs and deploy/ if SIDE is `released`
cold_as() {
    local RELEASE=$RELEASE tree=.
    [ "$1" != released ] || RELEASE=$RELEASED/build/release tree=$RELEASED
    ROLLCALL_BIN=$(realpath "$RELEASE") ROLLCALL_CLUSTER=bench "${@:2}"
}

cold_status() { "$RELEASE/rollcallctl" status --json --socket "$dir/raft.sock" | jq -e "$1"; }
cold_redis() { redis-cli -s "$dir/redis.sock" info | tr -d '\r' | sed -n "s/^$1://p"; }
cold_metric() { curl -s "$url/metrics" | sed -n "s/^rollcall_$1 //p"; }
cold_mib() { awk -v bytes="$1" 'BEGIN { print bytes / 2 ^ 20 }'; }
cold_disk_mib() { cold_mib "$(du -sB1 "$1" | cut -f1)"; }

cold_redis_rests() {
    [ "$(cold_redis '\(aof_rewrite_in_progress\|aof_rewrite_scheduled\|lazyfree_pending_objects\)' | sort -u)" = 0 ]
}

# Has the node of $dir save all that it has applied.
cold_snapshot() {
    local is_saved
    is_saved=".snapshot_index >= $(cold_status .applied)"
    cold_status "$is_saved" > /dev/null || kill -USR1 "$(cat "$dir/raft.pid")"
    wait_until 600 cold_status "$is_saved" && wait_until 600 cold_redis_rests && return
    fail "${dir##*/}: no snapshot within 600 s"
    return 1
}

# cold_measure KEY: records the sizes of the idle stack of $dir. Redis then rewrites its file, or its
# start would depend on how long ago it last did that.
cold_measure() {
    cold_snapshot || return
    record "$1" "users=$(cold_status .users) events=$(cold_metric events) answers=$(cold_metric remembered_answers)
        node_mib=$(($(rss_kib "$(cat "$dir/raft.pid")") / 1024)) redis_mib=$(cold_mib "$(cold_redis used_memory)")
        redis_rss_mib=$(cold_mib "$(cold_redis used_memory_rss)") aof_mib=$(cold_disk_mib "$dir/redis")"
    redis-cli -s "$dir/redis.sock" bgrewriteaof > /dev/null
    wait_until 600 cold_redis_rests || { fail "$1: Redis does not finish its rewrite"; return 1; }
    record "$1" "rewritten_mib=$(cold_disk_mib "$dir/redis") wal_mib=$(cold_disk_mib "$dir/wal")"
}

# cold_copy KEY: copies the files of $dir for cold_start
cold_copy() {
    mkdir "$TMP/$1.copy"
    cp -a "$dir"/{wal,redis} "$TMP/$1.copy" || { fail "$1: its files were not copied"; return 1; }
}

# cold_start KEY: from no process to a ready node. The files are in the page cache.
cold_start() {
    local dir=$TMP/cold began load_ms node_ms redis_ms log=$TMP/cold/log/node.err
    cp -a "$TMP/$1.copy" "$dir" && sync -f "$dir"
    others_mark
    began=$(now_ms)
    redis_up && load_ms=$(cpu_used_ms "$redis_pid") && node_up || return
    node_ms=$(cpu_used_ms "$node_pid") redis_ms=$(cpu_used_ms "$redis_pid")
    record "$1" "ready_ms=$(($(now_ms) - began)) cpu_ms=$((node_ms + redis_ms)) node_ms=$node_ms
        load_ms=$load_ms serve_ms=$((redis_ms - load_ms)) peak_mib=$(($(peak_kib "$node_pid") / 1024))"
    others_share
    result "$1.others" "$share"
    grep -q event=snapshot_loaded "$log" || { fail "$1: the node did not start from Redis"; return 1; }
    result "$1.replayed" $(($(cold_status .applied) - $(sed -n 's/.*snapshot_loaded index=\([0-9]*\).*/\1/p' "$log")))
    grep -qxF "$1.users $(cold_status .users)" "$results" || fail "$1: the start changed the number of users"
    node_down KILL
    redis_down
    rm -rf "$dir"
}

# cold_compare PART SIDE…: starts the copy PART.SIDE of each side in turn, and adds a column for each
cold_compare() {
    local sides=("${@:2}") keys=() round side unit label
    for side in "${sides[@]}"; do keys+=("$1.$side"); done
    for ((round = 0; round < cold_rounds; round++)); do
        for side in "${sides[@]}"; do cold_as "$side" cold_start "$1.$side" || return; done
    done
    while IFS='|' read -r unit label; do row row "$label" "${keys[@]/%/.$unit}"; done <<'END'
users|users
events|events
answers|remembered answers
node_mib|node, resident MiB
peak_mib|  peak in a start
redis_mib|Redis, used MiB
redis_rss_mib|  resident
wal_mib|disk of the log, MiB
aof_mib|disk of Redis, MiB
rewritten_mib|  after a rewrite
stop_ms|stop, ms
replayed|replayed entries
ready_ms|cold start, ms
cpu_ms|  CPU ms
node_ms|    the node
load_ms|    Redis reads its file
serve_ms|    Redis answers
others|  CPU of others, %
END
}
