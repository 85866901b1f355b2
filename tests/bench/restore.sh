# A restore from an encrypted file until /readyz, beside the last release; sourced by run.
# shellcheck shell=bash disable=SC2153,SC2154,SC2034

# restore_fill: leaves a base and a file of changes in $TMP/near, with a fifth of --users
restore_fill() {
    stack_up restore-source || return
    "$BENCH/growth_fill.py" "${url##*:}" 1 100 $((million / 500)) || { fail 'restore: the node was not filled'; return 1; }
    backups_tokens || { fail 'restore: a token was not made'; return 1; }
    backups_minutes restore.source 2 3600 2 && stack_down
}

# restore_stage FILE: checks the file and writes the new log, with the functions of `restore --from-remote`
restore_stage() {
    # shellcheck disable=SC2016 # the inner shell expands these
    backups_timed env -C "$tree" bash -c '
        . deploy/backups/lineage.sh && . deploy/backups/fetch.sh && . deploy/container/choice.sh &&
        PATH=$ROLLCALL_BIN:$PATH backup_dir=$1/near secret_key=$(< "$1/key") && open_backup "$2" &&
        with_full_backup "$2" "$path" rollcallctl restore - --dir "$3/wal" --cluster second' - "$TMP" "$1" "$dir"
}

restore_start() {
    stacks="$stacks $dir"
    ROLLCALL_CLUSTER=second ROLLCALL_UP_SECONDS=600 command time -a -o "$TMP/backups.time" -f '%e %U %S' \
        "$tree/deploy/node" up --id 1 --dir "$dir" --http "${url#*//}" > "$TMP/up.out" 2>&1 &&
        wait_until 600 curl -sf "$url/readyz"
}

# restore_measure KEY FILE
restore_measure() {
    local began
    free_port
    dir=$TMP/restored url=http://127.0.0.1:$port
    rm -rf "$dir" "$TMP/backups.time" && mkdir "$dir" || return
    began=$(now_ms)
    restore_stage "$2" || return
    restore_start || { fail "$1: the node is not ready: $(tail -n 1 "$TMP/up.out")"; return 1; }
    result "$1.ms" $(($(now_ms) - began))
    record "$1" "$(awk -v servers="$(cpu_used_ms "$(cat "$dir"/*.pid)")" '{ cpu[NR] = ($2 + $3) * 1000 } END {
        print "stage_ms=" cpu[1], "start_ms=" cpu[2] + servers, "cpu_ms=" cpu[1] + cpu[2] + servers
    }' "$TMP/backups.time")"
    [ "$(cold_metric users)" = $((100 * (million / 500))) ] || fail "$1: the node has $(cold_metric users) users"
    stack_down
}

part_restore() {
    local round side kind
    row text ''
    row text "A restore of $((million / 5)) users on one node, until /readyz:"
    release_is_built || return
    [ -e "$TMP/key" ] || age-keygen -o "$TMP/key" 2> /dev/null
    cold_as released restore_fill || return # Both versions can read the files of the older one.
    for ((round = 0; round < rounds; round++)); do
        for side in tree released; do
            cold_as $side restore_measure "restore.full.$side" "$(basename "$TMP"/near/*.backup.age)" &&
                cold_as $side restore_measure "restore.changes.$side" "$(basename "$TMP"/near/*.since_*)" || return
        done
    done
    row head '' 'this tree' "$RELEASED_VERSION"
    for kind in full changes; do
        row row "$kind: ms" "restore.$kind".{tree,released}.ms
        row row '  CPU ms' "restore.$kind".{tree,released}.cpu_ms
        row row '    writing the log' "restore.$kind".{tree,released}.stage_ms
        row row '    the first start' "restore.$kind".{tree,released}.start_ms
        row ratio "time of a restore, $kind / $RELEASED_VERSION" "restore.$kind".{tree,released}.ms '<=' 1.1
        row ratio "CPU of a restore, $kind / $RELEASED_VERSION" "restore.$kind".{tree,released}.cpu_ms '<=' 1.1
    done
}
