# Many customers on one node, beside the last release; sourced by run. Each version gets its state by
# the requests of growth_fill.py, so it has the history, answers and snapshots that use leaves behind.
# shellcheck shell=bash disable=SC2154,SC2034

growth_users=${DIRECTORY_USERS:-2000}

# growth_fill SIDE FROM TO: grows the stack of $dir between these tenths of --users, and copies it
growth_fill() {
    local tenth=$((million / 10 / growth_users))
    "$BENCH/growth_fill.py" "${url##*:}" $(($2 * tenth + 1)) $(($3 * tenth)) "$growth_users" ||
        { fail "growth: $1 was not filled"; return 1; }
    cold_copy "growth.$1"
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

growth_released() { stack_up growth-released && growth_fill released 0 3 && growth_backups released && stack_down; }

growth_tree() {
    stack_up growth-tree && growth_fill small 0 1 && growth_fill tree 1 3 && growth_backups tree &&
        growth_fill large 3 10 && stack_down
}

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
    row ratio "node's CPU of a cold start / $RELEASED_VERSION" growth.{tree,released}.node_ms '<=' 1.1
    row ratio "CPU of a cold start with Redis / $RELEASED_VERSION" growth.{tree,released}.cpu_ms '<=' 1.1
    row ratio "node's resident memory / $RELEASED_VERSION" growth.{tree,released}.node_mib '<=' 1.1
    row ratio "node's peak memory in a start / $RELEASED_VERSION" growth.{tree,released}.peak_mib '<=' 1.1
    row ratio "Redis' used memory / $RELEASED_VERSION" growth.{tree,released}.redis_mib '<=' 1.1
    row ratio "CPU of a backup / $RELEASED_VERSION" growth.{tree,released}.all.cpu_ms '<=' 1.1
    row ratio 'CPU of a backup, one directory / all' growth.tree.{one,all}.cpu_ms '<=' 0.1
    row ratio "node's CPU of a backup, one directory / all" growth.tree.{one,all}.node_ms '<=' 0.1
    row ratio 'CPU of a cold start, large / small' growth.{large,small}.cpu_ms '<=' 12
    row ratio 'time of a cold start, large / small' growth.{large,small}.ready_ms '<=' 12
}

part_growth() {
    row text ''
    row text "Directories of $growth_users SCIM users with groups and roles, one node:"
    release_is_built || return
    [ "$million" -ge $((10 * growth_users)) ] ||
        { fail "growth: --users must be at least ten times DIRECTORY_USERS ($growth_users)"; return 1; }
    row head '' 'this tree' "$RELEASED_VERSION" 'this tree, small' 'this tree, large'
    cold_as released growth_released && cold_as tree growth_tree && cold_compare growth tree released small large
    stop_all
    growth_rows
}
