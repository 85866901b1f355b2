# Three nodes on this machine, each with its whole stack; sourced by run.
# shellcheck shell=bash disable=SC2154,SC2034

declare -A three_url three_status

# three_up [NAME [TREE]]: three stacks that know of one another, node I in $three/I; then as
# leader_found leaves it. TREE has the deploy/ that starts them. The array three_hosts may give their addresses.
three_up() {
    local i members='' raft=()
    three=$TMP/${1:-three}
    for i in 1 2 3; do
        free_port
        three_url[$i]=http://127.0.0.1:$port
        free_port
        raft[i]=${three_hosts[i]:-127.0.0.1}:$port
        members=$members${members:+,}$i=${raft[i]}
    done
    for i in 1 2 3; do
        stacks="$stacks $three/$i"
        if ! "${2:-.}/deploy/node" up --id $i --dir "$three/$i" --http "${three_url[$i]#http://}" \
            --raft "${raft[i]}" --cluster "$members" > "$TMP/up.out" 2>&1; then
            fail "node $i: deploy/node up failed: $(tail -n 3 "$TMP/up.out" | tr '\n' ' ')"
            return 1
        fi
    done
    leader_found
}

three_down() {
    local i
    for i in 1 2 3; do
        dir=$three/$i
        stack_down
    done
}

three_ask() {
    local i
    for i in 1 2 3; do
        three_status[$i]=$("$RELEASE/rollcallctl" status --socket "$three/$i/raft.sock" 2> /dev/null)
    done
}

# All three are ready and name one leader in one term.
three_agree() {
    local i
    three_ask
    leader=$(field leader "${three_status[1]}") term=$(field term "${three_status[1]}")
    [ "$leader" -gt 0 ] || return 1
    for i in 1 2 3; do
        [ "$(field leader "${three_status[$i]}")" = "$leader" ] &&
            [ "$(field term "${three_status[$i]}")" = "$term" ] &&
            [ "$(field ready "${three_status[$i]}")" = 1 ] || return 1
    done
}

# leader_found: in $leader, $follower, $followers the ids, in $term the term, in $dir and $url the leader's
leader_found() {
    wait_until 30 three_agree || { fail 'three nodes do not agree on a leader'; return 1; }
    case $leader in 1) followers='2 3' ;; 2) followers='3 1' ;; *) followers='1 2' ;; esac
    follower=${followers% *}
    dir=$three/$leader url=${three_url[$leader]}
}

# with_leader KEY COMMAND…: the command, and whether the leader it began with led to its end
with_leader() {
    local key=$1 began
    shift
    leader_found || return
    began=$term
    "$@"
    three_ask
    [ "$(field term "${three_status[$leader]}")" = "$began" ] ||
        { result "$key.elections" 1; elections=$((elections + 1)); }
}

# --- through nginx --------------------------------------------------------------------------------

raft_pids() {
    local i
    for i; do cat "$three/$i/raft.pid"; done
}

# Every acknowledged user is on every node; of those open when wrk stopped, any or none.
check_three_users() {
    local i users
    leader_found || return
    wait_until 10 three_level || fail 'followers do not catch up with their leader'
    for i in 1 2 3; do
        users=$(field users "${three_status[$i]}")
        ((users >= acknowledged && users <= acknowledged + unknown)) ||
            fail "$acknowledged users acknowledged (and at most $unknown more tried), $users on node $i"
    done
    row text "  $acknowledged users acknowledged, $users on each node; the leader changed during $elections rounds."
}

three_level() {
    three_ask
    [ "$(field applied "${three_status[1]}")" = "$(field applied "${three_status[2]}")" ] &&
        [ "$(field applied "${three_status[2]}")" = "$(field applied "${three_status[3]}")" ]
}
