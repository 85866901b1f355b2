# A cold start with a long history, beside the last release; sourced by run.
# shellcheck shell=bash disable=SC2153,SC2154,SC2034

# start_fill SIDE: writes --users events, by replacing all members of a group again and again
start_fill() {
    local members=$((million / 50)) scim_token group i bytes events
    stack_up "start-$1" && scim_import default $((2 * members)) || return
    scim_token=$(token_for_scim)
    scim_send scim_request filled POST default Groups '{"displayName":"all"}' || return
    group=$(jq -r .id "$TMP/scim.answer.filled")
    cold_snapshot || return
    bytes=$(cold_redis used_memory) events=$(cold_metric events)
    for i in {0..24}; do
        printf '{"displayName":"all","members":[%s]}' \
            "$(seq -s, -f '{"value":"%.0f"}' $((1 + i % 2)) 2 $((2 * members)))" > "$TMP/start.group"
        scim_send scim_request filled PUT default "Groups/$group?attributes=id" "\"@$TMP/start.group\"" || return
    done
    cold_measure "start.$1" && cold_copy "start.$1" || return
    result "start.$1.event_bytes" $((($(cold_redis used_memory) - bytes) / ($(cold_metric events) - events)))
    stack_down
}

part_start() {
    row text ''
    row text "One node with $million events of memberships:"
    release_is_built || return
    row head '' 'this tree' "$RELEASED_VERSION"
    cold_as released start_fill released && cold_as tree start_fill tree && cold_compare start tree released
    stop_all
    row row "Redis' bytes an event" start.{tree,released}.event_bytes
    row ratio "CPU of a cold start with history / $RELEASED_VERSION" start.{tree,released}.cpu_ms '<=' 1.1
}
