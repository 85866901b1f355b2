# Defaults of Docker and Compose that would harm an operator, and what the shipped files and pages do about them.
# shellcheck shell=bash disable=SC2154,SC2034,SC2317

# Prints each `docker run` of the manual on one line.
run_commands() { cat "$root"/docs/*/*.md | sed -E ':a; /\\$/ { N; s/\\\n *//; ba }' | grep '^ *docker run '; }
all_commands_have() { run_commands | grep -E -- "$1" >commands && ! grep -vF -- "$2" commands; } # which, option

three_nodes_have() { # a condition for jq
    compose --file "$root/deploy/container/compose.yml" --profile token config --format json | jq -e "[.services[] | $1] | all"
}

check_pages() {
    step "the manual's lasting containers have a bounded log" all_commands_have 'run -d ' '--log-driver json-file --log-opt max-size='
    step 'those that print a key or a backup have none' all_commands_have 'age-keygen| cat | print ' '--log-driver none'
    step 'and no service of Compose prints a backup' eval "! grep -E 'compose .*run [^&|]* (recover|backup|print) ' $root/docs/*/*.md"
    step 'the three nodes have a bounded log' three_nodes_have 'select(.command != ["token"]) | .logging.options["max-size"]'
    step 'the service that prints their token has none' three_nodes_have '.command != ["token"] or .logging.driver == "none"'
    step "and do not ask the host's resolver for each other" \
        three_nodes_have '.network_mode == "none" or (.dns_search == ["."] and .dns_opt == ["ndots:1"])'
    step "their page says how to replace Docker's public resolver" grep ROLLCALL_DNS_SERVERS "$root/docs/operate/container.md"
}

example_arrives() {
    grep -o "ROLLCALL_BRAND='.*#.*'" "$work/saved.env" >>.env && docker compose run --rm -T rollcall printenv ROLLCALL_BRAND | grep -x 'Acme #1'
    set -- $?
    cp "$work/saved.env" .env
    return "$1"
}

# Compose looks at its output to decide on a terminal. `script` supplies one.
advice_works() {
    refuses 'need the option -T' typed 'container verify' &&
        script --quiet --return --command "${compose_program[*]} exec -T rollcall rollcall-container verify <$work/KEY" /dev/null
}

# The stranger would answer with 404, and log the request.
stranger_gets_nothing() {
    local mock
    python3 -m http.server --bind "$stranger" --directory "$work/empty" 8080 >"$work/stranger.log" 2>&1 &
    mock=$!
    within 30 status_is 200 "$stranger:8080" && answers_with 502 "$users" -H "Authorization: Bearer $provider" &&
        ! grep scim "$work/stranger.log"
    set -- $?
    kill "$mock"
    cat "$work/stranger.log"
    return "$1"
}

# The restore's input stays open and empty, as when an operator waits for a prompt.
start_waiting_restore() {
    compose run --name waiting rollcall restore --from-remote "$(newest_file rollcall)" < <(sleep 600) >"$work/waiting.log" 2>&1 &
    within 60 grep 'reading the secret key from standard input' "$work/waiting.log"
}

# The timeout is Docker's default. Without one, podman would kill at once.
caddy_stops_by_itself() {
    rm -f "$work"/stream-*
    open_streams "$host" && docker compose stop --timeout 10 caddy &&
        [ "$(fact "${container/-rollcall-/-caddy-}" .State.ExitCode)" = 0 ]
}

pitfalls() {
    local streams
    step "the quoted example of .env reaches the container" example_arrives
    step 'without a key, verify gives advice that works at a terminal' advice_works
    step 'Rollcall is stopped' docker compose stop rollcall
    step 'Caddy sends nothing to another machine of that name' stranger_gets_nothing
    step 'a restore without a terminal says that it waits for the key' start_waiting_restore
    step 'a second one says how to find the first' refuses 'docker ps' restore_unnamed
    step 'which is listed there, and removed' eval 'docker ps | grep -w waiting && remove_container waiting && start_host'
    step 'Caddy stops in time while streams are open' caddy_stops_by_itself
    step 'and starts again' start_host
}
