# The move to three hosts, for which containers stand. tests/installed restores on installed ones.
# shellcheck shell=bash disable=SC2154,SC2034,SC2317

restore_three() {
    local page=$container_page
    unset COMPOSE_PROJECT_NAME
    mkdir ../three && cp rollcall.backup "$root/deploy/container/compose.yml" ../three && cd ../three &&
        typed 'compose down' && typed 'node1 rollcallctl restore' && typed 'compose up -d' && all_are_ready
}
has_leaver() { token=$provider ask 8083 "$users/$ann" | grep '"active":false'; }

grow() {
    step 'a last backup is taken' typed 'stop caddy'
    step 'three nodes restore it' restore_three
    step "and have the last write, for the provider's token" within 30 has_leaver
    step 'they are removed' docker compose down --volumes --timeout 0
}
