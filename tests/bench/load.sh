# Loading one directory from its backup into three nodes; sourced by run.
# shellcheck shell=bash disable=SC2154

load_ctl() {
    "$RELEASE/rollcallctl" "$@" --socket "$dir/raft.sock" < /dev/null > "$TMP/load.out" 2>&1 ||
        { fail "load: $(tail -n 1 "$TMP/load.out")"; return 1; }
}

# load_save NAME USERS: makes the backup of such a directory, in a cluster of its own
load_save() {
    curl -s -o /dev/null "$url/directories" -H 'Content-Type: application/json' -d "{\"name\":\"$1\"}"
    scim_import "$1" "$2" && load_ctl backup "$TMP/$1.backup" --directory "$1"
}

load_measure() {
    local began
    began=$(now_ms)
    load_ctl directory load "$1" "$TMP/$1.backup" && result "load.$1_ms" $(($(now_ms) - began))
}

part_load() {
    row text ''
    row text "Loading a directory of $million users beside one of a tenth, three nodes:"
    three_up source && load_save small $((million / 10)) && load_save large "$million" || return
    three_down
    three_up target || return
    elections=0
    with_leader load load_measure small
    with_leader load load_measure large
    result load.all_elections $elections
    three_down
    row head 'ms' large small
    row row 'directory load' load.{large,small}_ms
    row ratio 'a load, large / small' load.{large,small}_ms '<=' 12
    row limit 'elections during loads' load.all_elections '<=' 0 ''
}
