# How long a small write waits behind another directory's large change, beside the last release; sourced by run.
# shellcheck shell=bash disable=SC2154,SC2034

# behind_put KEY HALF
behind_put() { scim_send scim_request "$1" PUT default 'Groups/g1?attributes=id' "\"@$TMP/neighbour.$2\""; }

# behind_up tree|released [TREE]: half of the users of `default` are in a mapped group
behind_up() {
    three_up "$@" && scim_import default $((2 * members)) && leader_found || return
    scim_token=$(token_for_scim)
    release_remember "$1" $((2 * members))
    scim_send rules_request setup POST directories '{"name":"few"}' &&
        scim_send rules_request setup POST roles '{"name":"member"}' &&
        scim_send scim_request setup POST default Groups '{"displayName":"all"}' &&
        scim_send roles_mapping setup PUT g1 member && behind_put setup 0
}

# behind_measure SIDE HALF: one connection writes until the replacement has its answer
behind_measure() {
    local put
    behind_put "behind.$1" "$2" &
    put=$!
    until gone $put; do
        REPEAT=429 BEARER=$scim_token "$BIN/peer_load" http "${url#http://}" 1 500 0 10000000 1 1 \
            "$NEIGHBOUR_WRITE" '"id"' || { fail "behind: the writer of $1 ended"; break; }
    done > "$TMP/behind.writes"
    wait $put
    record "behind.$1" "$(tr ' ' '\n' < "$TMP/behind.writes" | awk -F= '
        { sum[$1] += $2 } $1 == "max_us" && $2 > us { us = $2 }
        END { if (NR) print "ms=" us / 1000, "repeated=" sum["repeated"], "errors=" sum["errors"] }')"
}

# A round has two replacements, there and back, because the directions differ in cost.
part_behind() {
    local members=$((million / 10)) scim_token side turn elections=0
    row text ''
    row text "A directory's slowest write while another replaces $members mapped members, three nodes:"
    release_is_built || return
    neighbour_halves
    behind_up tree && ROLLCALL_BIN=$RELEASED/build/release behind_up released "$RELEASED" || return
    for ((turn = 1; turn <= 2 * rounds; turn++)); do
        for side in tree released; do
            release_choose $side
            await_quiet # The other side may still be writing a snapshot.
            with_leader "behind.$side" behind_measure $side $((turn % 2))
        done
    done
    for side in tree released; do
        release_choose $side
        three_down
    done
    result behind.elections $elections
    row head '' 'this tree' "$RELEASED_VERSION"
    row row 'the replacement, ms' scim.behind.{tree,released}.ms
    row row 'slowest write, ms' behind.{tree,released}.ms
    row row 'refusals, repeated' behind.{tree,released}.repeated
    row ratio "wait behind a large change / $RELEASED_VERSION" behind.{tree,released}.ms '<=' 1.1
    row limit 'elections during these changes' behind.elections '<=' 0 ''
}
