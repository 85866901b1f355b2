# The history of a directory, in the state alone and through nginx; sourced by run.
# shellcheck shell=bash disable=SC2154,SC2034

# events_fill DIRECTORY USERS: each user is created and joins nine groups, so its events lie far apart
events_fill() {
    local group
    scim_import "$1" "$2" && leader_found || return
    for group in {1..9}; do
        printf '{"displayName":"%s","members":[%s]}' "$group" "$(seq -s, -f '{"value":"%.0f"}' "$2")" > "$TMP/events.group"
        scim_send scim_request filled POST "$1" 'Groups?attributes=id' "\"@$TMP/events.group\"" || return
    done
}

# curl resolves the dots, which lead out of scim/v2.
events_requests() {
    local i
    for ((i = 0; i < 4 * SCIM_REPEATS; i++)); do
        scim_request history.small GET few "../../events?user=$((SRANDOM % 100 + 1))"
        scim_request history.large GET default "../../events?user=$((SRANDOM % (million / 10) + 1))"
    done
}

events_round() {
    scim_send events_requests && scim_expect history.small '.events | length == 10' &&
        scim_expect history.large '.events | length == 10'
}

part_events() {
    local scim_token
    row text ''
    row text "Events, in a history of $million beside one of 1,000:"
    record events "$("$BIN/event_rows" "$million")"
    three_up || return
    curl -s -o /dev/null "$url/directories" -H 'Content-Type: application/json' -d '{"name":"few"}'
    scim_token=$(token_for_scim)
    events_fill few 100 && events_fill default $((million / 10)) || return
    await_quiet
    in_rounds events events_round
    three_down
    row limit 'history of a creation' events.creation_bytes '<=' 100 ' bytes'
    row limit 'history of a membership' events.membership_bytes '<=' 100 ' bytes'
    row limit 'history of an update, beside its old document' events.update_bytes '<=' 100 ' bytes'
    row head '' large small
    row row 'a page of 100 in the state, us' events.page.{large,small}_us
    row row "a user's 10 in the state, us" events.user.{large,small}_us
    row row "a user's 10 through nginx, ms" scim.history.{large,small}.ms
    row ratio 'a page of events in the state, large / small' events.page.{large,small}_us '<=' 1.5
    row ratio "a user's history in the state, large / small" events.user.{large,small}_us '<=' 1.5
    row ratio "a user's history through nginx, large / small" scim.history.{large,small}.ms '<=' 1.5
}
