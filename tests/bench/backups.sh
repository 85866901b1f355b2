# What a scheduled backup costs with the settings of the recipe for one host; sourced by run.
# shellcheck shell=bash disable=SC2154

# backups_measure KEY: takes, checks, compresses and encrypts a backup, and copies it to a folder with rclone
backups_measure() {
    local node before bytes
    node=$(cat "$dir/raft.pid")
    before=$(cpu_used_ms "$node")
    ROLLCALL_SOCKET=$dir/raft.sock ROLLCALL_DIR=$dir/wal ROLLCALL_BACKUP_DIR=$TMP/near ROLLCALL_BACKUP_KEEP=1 \
        ROLLCALL_BACKUP_RECIPIENTS=$(age-keygen -y "$TMP/key") ROLLCALL_BACKUP_REMOTE=:local:$TMP/far \
        command time -o "$TMP/backups.time" -f '%e %U %S' deploy/backup --and-copy > "$TMP/backups.out" 2>&1 ||
        { fail "$1: $(tail -n 1 "$TMP/backups.out")"; return 1; }
    bytes=$(stat -c %s "$TMP"/near/*.age)
    record "$1" "$(awk -v node=$(($(cpu_used_ms "$node") - before)) -v bytes="$bytes" \
        -v plain="$(age -d -i "$TMP/key" "$TMP"/near/*.age | gzip -dc | wc -c)" '{
            print "ms=" $1 * 1000, "cpu_ms=" ($2 + $3) * 1000 + node, "node_ms=" node,
                "plain_mb=" plain / 1e6, "mb=" bytes / 1e6, "daily_gb=" bytes * 24 * 60 / 1e9
        }' "$TMP/backups.time")"
}

# backups_grow SIDE FIRST LAST: adds these directories, each with a five-hundredth of --users, and measures
backups_grow() {
    local round
    "$BENCH/growth_fill.py" "${url##*:}" "$2" "$3" $((million / 500)) || { fail "backups: $1 was not filled"; return 1; }
    for ((round = 0; round < rounds; round++)); do backups_measure "backups.$1" || return; done
}

part_backups() {
    row text ''
    row text 'A scheduled, encrypted backup with its copy, one node:'
    age-keygen -o "$TMP/key" 2> /dev/null
    stack_up backups && backups_grow small 1 5 && backups_grow large 6 50 && stack_down || return
    row head users $((million / 100)) $((million / 10))
    row row 'plain, MB' backups.{small,large}.plain_mb
    row row 'compressed and encrypted, MB' backups.{small,large}.mb
    row row 'one each minute, GB a day' backups.{small,large}.daily_gb
    row row 'ms' backups.{small,large}.ms
    row row 'CPU ms' backups.{small,large}.cpu_ms
    row row '  the node' backups.{small,large}.node_ms
}
