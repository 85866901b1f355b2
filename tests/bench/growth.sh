# Many customers on one node, beside the last release; sourced by run. Each version gets its state by
# the requests of growth_fill.py, so it has the history, answers and snapshots that use leaves behind.
# shellcheck shell=bash disable=SC2154,SC2034

growth_users=${DIRECTORY_USERS:-2000}

# A node saves after 100,000 entries at the latest. With the default --users, a stop finds a quarter of that.
growth_unsaved() { echo $((million / 40)); }

# growth_fill FROM TO: grows the stack of $dir between these tenths of --users
growth_fill() {
    local tenth=$((million / 10 / growth_users))
    growth_directories=$(($2 * tenth))
    "$BENCH/growth_fill.py" "${url##*:}" $(($1 * tenth + 1)) "$growth_directories" "$growth_users" ||
        { fail "${dir##*/} was not filled"; return 1; }
}

# growth_stop KEY SIGNAL: ends the node of $dir while providers write, and copies what it leaves
growth_stop() {
    local writer node began
    cold_measure "$1" || return
    node=$(cat "$dir/raft.pid")
    "$BENCH/growth_fill.py" "${url##*:}" 1 "$growth_directories" "$growth_users" --change 2> "$TMP/growth.out" &
    writer=$!
    own $writer
    wait_until 120 cold_status ".applied >= $(($(cold_status .applied) + $(growth_unsaved)))" ||
        { fail "$1: the writes ended early: $(tail -n 1 "$TMP/growth.out")"; return 1; }
    began=$(now_ms)
    kill -"$2" "$node"
    # A process that has ended has no program, also before its parent has reaped it.
    wait_until 30 test ! -e "/proc/$node/exe" || { fail "$1: the node does not stop"; return 1; }
    result "$1.stop_ms" $(($(now_ms) - began))
    stop $writer
    pids=${pids/ $writer/}
    wait_until 600 cold_redis_rests && cold_copy "$1"
}

growth_restart() {
    ROLLCALL_UP_SECONDS=600 "$tree/deploy/node" up --id 1 --dir "$dir" --http "${url#*//}" > "$TMP/up.out" 2>&1 ||
        { fail "${dir##*/} does not start again: $(tail -n 1 "$TMP/up.out")"; return 1; }
}

# growth_ctl KEY ARGUMENT…: records what a command costs, in rollcallctl and in the node
growth_ctl() {
    local node before
    node=$(cat "$dir/raft.pid")
    before=$(cpu_used_ms "$node")
    ROLLCALL_SOCKET=$dir/raft.sock command time -o "$TMP/growth.time" -f '%e %U %S %M' \
        "$RELEASE/rollcallctl" "${@:2}" > "$TMP/growth.out" 2>&1 ||
        { fail "$1: $(tail -n 1 "$TMP/growth.out")"; return 1; }
    record "$1" "$(awk -v node=$(($(cpu_used_ms "$node") - before)) '{ print "ms=" $1 * 1000, "node_ms=" node,
        "cpu_ms=" ($2 + $3) * 1000 + node, "peak_mib=" $4 / 1024 }' "$TMP/growth.time")"
}

# growth_backups SIDE
growth_backups() {
    local key=growth.$1 round
    for ((round = 0; round < cold_rounds; round++)); do
        growth_ctl "$key.all" backup "$dir/all" && growth_ctl "$key.one" backup "$dir/one" --directory c-2 &&
            growth_ctl "$key.check" check "$dir/all" || return
        record "$key" "all.mib=$(cold_disk_mib "$dir/all") one.mib=$(cold_disk_mib "$dir/one")"
        rm "$dir"/{all,one}
    done
}

# growth_side SIDE: the copies that compare the two versions
growth_side() {
    stack_up "growth-$1" && growth_fill 0 3 && growth_backups "$1" && growth_stop "growth.$1" TERM &&
        growth_restart && growth_stop "killed.$1" KILL
}

growth_released() { growth_side released && stack_down; }
growth_tree() { growth_side tree && growth_restart && growth_fill 3 10 && growth_stop growth.large TERM && stack_down; }
growth_tenth() { stack_up "growth-$1" && growth_fill 0 1 && growth_stop "growth.$1" TERM && stack_down; } # SIDE

growth_rows() {
    local unit label
    while IFS='|' read -r unit label; do row row "$label" growth.{tree,released}."$unit"; done <<'END'
all.mib|backup of all, MiB
all.ms|  ms
all.cpu_ms|  CPU ms
all.node_ms|    the node
all.peak_mib|  rollcallctl, peak MiB
one.mib|backup of one, MiB
one.ms|  ms
one.cpu_ms|  CPU ms
one.node_ms|    the node
one.peak_mib|  rollcallctl, peak MiB
check.ms|check of all, ms
check.peak_mib|  peak MiB
END
    row ratio "time of a start after a stop / $RELEASED_VERSION" growth.{tree,released}.ready_ms '<=' 1.1
    row ratio "time of a start after kill -9 / $RELEASED_VERSION" killed.{tree,released}.ready_ms '<=' 1.1
    row ratio "node's CPU of a cold start / $RELEASED_VERSION" growth.{tree,released}.node_ms '<=' 1.1
    row ratio "CPU of a cold start with Redis / $RELEASED_VERSION" growth.{tree,released}.cpu_ms '<=' 1.1
    row ratio "node's resident memory / $RELEASED_VERSION" growth.{tree,released}.node_mib '<=' 1.1
    row ratio "node's peak memory in a start / $RELEASED_VERSION" growth.{tree,released}.peak_mib '<=' 1.1
    row ratio "Redis' used memory / $RELEASED_VERSION" growth.{tree,released}.redis_mib '<=' 1.1
    row ratio "CPU of a backup / $RELEASED_VERSION" growth.{tree,released}.all.cpu_ms '<=' 1.1
    row ratio 'CPU of a backup, one directory / all' growth.tree.{one,all}.cpu_ms '<=' 0.1
    row ratio "node's CPU of a backup, one directory / all" growth.tree.{one,all}.node_ms '<=' 0.1
    row ratio 'CPU of a cold start, large / small' growth.{large,small}.cpu_ms '<=' 12
    row ratio 'time of a cold start, large / small' growth.{large,small}.ready_ms '<=' 10
}

part_growth() {
    row text ''
    row text "Directories of $growth_users SCIM users with groups and roles, one node:"
    release_is_built || return
    [ "$million" -ge $((10 * growth_users)) ] ||
        { fail "growth: --users must be at least ten times DIRECTORY_USERS ($growth_users)"; return 1; }
    if cold_as released growth_released && cold_as tree growth_tree && cold_as tree growth_tenth small &&
        USER_SIZE=1k cold_as tree growth_tenth wide; then
        row head 'after kill -9' 'this tree' "$RELEASED_VERSION"
        cold_compare killed tree released
        row head 'after a stop' 'this tree' "$RELEASED_VERSION" 'this tree, small' 'small, of 1 KiB' 'this tree, large'
        cold_compare growth tree released small wide large
    fi
    stop_all
    growth_rows
}
