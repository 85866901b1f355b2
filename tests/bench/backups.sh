# What scheduled backups cost with the settings of the recipe for one host; sourced by run.
# shellcheck shell=bash disable=SC2154

BACKUPS_WRITES=7 # in each minute, which makes 10,000 a day

# backups_timed COMMAND…: adds a line with its seconds, and those in user and kernel mode, to backups.time
backups_timed() {
    ROLLCALL_SOCKET=$dir/raft.sock ROLLCALL_DIR=$dir/wal ROLLCALL_BACKUP_DIR=$TMP/near \
        ROLLCALL_BACKUP_RECIPIENTS=$(age-keygen -y "$TMP/key") ROLLCALL_BACKUP_REMOTE=:local:$TMP/far \
        command time -a -o "$TMP/backups.time" -f '%e %U %S' "$@" > "$TMP/backups.out" 2>&1 ||
        { fail "backups: $(tail -n 1 "$TMP/backups.out")"; return 1; }
}

# backups_tokens: makes a provider's token for each of the first five directories
backups_tokens() {
    local number
    for number in {1..5}; do
        backups_token[number]=$(curl -sf "$url/tokens" -H 'Content-Type: application/json' \
            -d "{\"name\":\"bench\",\"role\":\"write\",\"directory\":\"c-$number\"}" | jq -er .token) || return
    done
}

backups_write() {
    local write number patch='{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],'
    patch+='"Operations":[{"op":"replace","path":"title","value":"TITLE"}]}'
    for ((write = 0; write < BACKUPS_WRITES; write++)); do
        number=$((RANDOM % 5 + 1))
        curl -sf -o /dev/null -X PATCH -H 'Content-Type: application/scim+json' -d "${patch/TITLE/t$SRANDOM}" \
            -H "Authorization: Bearer ${backups_token[number]}" \
            "$url/directories/c-$number/scim/v2/Users/$((SRANDOM % (million / 500) + 1))" || return
    done
}

# backups_minutes KEY COUNT FULL_S KEEP: runs so many minutes of the container's loop, without its pauses
backups_minutes() {
    local minute node before node_ms=0 bytes=0
    node=$(cat "$dir/raft.pid")
    rm -rf "$TMP/near" "$TMP/far" "$TMP/backups.time" "$dir"/wal/backup-*
    for ((minute = 0; minute < $2; minute++)); do
        backups_write || { fail "$1: a write failed"; return 1; }
        rm -f "$dir/wal/backed-up"
        before=$(cpu_used_ms "$node")
        ROLLCALL_BACKUP_FULL_S=$3 ROLLCALL_BACKUP_KEEP=$4 \
            backups_timed env -C "${tree:-.}" sh -c 'deploy/backup --if-due && deploy/backup --copy' || return
        node_ms=$((node_ms + $(cpu_used_ms "$node") - before))
        bytes=$((bytes + $(stat -c %s "$TMP/near/$(< "$dir/wal/backup-serial")")))
    done
    record "$1" "$(awk -v node="$node_ms" -v bytes="$bytes" '{ cpu += $2 + $3 } END {
        print "cpu_ms=" (cpu * 1000 + node) / NR, "node_ms=" node / NR, "mb=" bytes / NR / 1e6,
            "daily_gb=" bytes / NR * 24 * 60 / 1e9
    }' "$TMP/backups.time")"
}

# backups_grow SIDE FIRST LAST: adds these directories, each with a five-hundredth of --users, and measures
backups_grow() {
    "$BENCH/growth_fill.py" "${url##*:}" "$2" "$3" $((million / 500)) || { fail "backups: $1 was not filled"; return 1; }
    backups_tokens || { fail 'backups: a token was not made'; return 1; }
    backups_minutes "backups.$1.changes" 60 3600 59 && backups_minutes "backups.$1.full" "$rounds" 0 1
}

part_backups() {
    local kind
    row text ''
    row text 'An encrypted backup with its copy in each minute, one node, 10,000 writes a day:'
    age-keygen -o "$TMP/key" 2> /dev/null
    stack_up backups && backups_grow small 1 5 && backups_grow large 6 50 && stack_down || return
    row head users $((million / 100)) $((million / 10))
    for kind in full changes; do
        row row "$kind: mean MB" backups.{small,large}.$kind.mb
        row row '  GB a day' backups.{small,large}.$kind.daily_gb
        row row '  CPU ms a minute' backups.{small,large}.$kind.cpu_ms
        row row '    the node' backups.{small,large}.$kind.node_ms
    done
}
