# The history of a directory, in the state alone; sourced by run.
# shellcheck shell=bash disable=SC2154

part_events() {
    row text ''
    row text "Events, in a history of $million beside one of 1,000:"
    record events "$("$BIN/event_rows" "$million")"
    row limit 'history of a creation' events.creation_bytes '<=' 100 ' bytes'
    row limit 'history of a membership' events.membership_bytes '<=' 100 ' bytes'
    row limit 'history of an update, beside its old document' events.update_bytes '<=' 100 ' bytes'
    row head 'us' large small
    row row 'a page of 100' events.page.{large,small}_us
    row row "a user's 10" events.user.{large,small}_us
    row ratio 'a page of events, large / small' events.page.{large,small}_us '<=' 1.5
    row ratio "a user's history, large / small" events.user.{large,small}_us '<=' 1.5
}
