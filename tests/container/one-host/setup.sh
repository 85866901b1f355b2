# The set-up of docs/operate/one-host.md, and what its clients then get.
# shellcheck shell=bash disable=SC2154,SC2034,SC2317

has_nine_steps() { [ "$(section one-host 'Set it up' | grep -oE '^    |&&' | wc -l)" = 9 ]; }

# The container stays for the search, because removing it would only unlink its log.
make_key() { typed age-keygen --rm '--name keygen' >"$work/KEY" && key_is_nowhere && docker rm keygen; }

serial() { openssl s_client -connect "$domain:443" </dev/null 2>/dev/null | openssl x509 -noout -serial; }

serves_through_renewal() {
    local first now end=$((SECONDS + 90 * patience))
    first=$(serial) || return 1
    while [ $SECONDS -lt $end ]; do
        now=$(serial) && answers_with 200 /livez || return 1
        [ "$now" = "$first" ] || return 0
        sleep 0.5
    done
    return 1
}

has_all_streams() { [ "$(grep -ls . "$work"/stream-* | wc -l)" = 64 ]; }
feed_gives() { answers_with "$1" /changes -H "Authorization: Bearer $token" --interface "${@:2}"; } # status, address, arguments…

# Open streams use up a limit however slow the machine is, which a rate would not.
open_streams() { # address
    curl -sN --parallel --parallel-max 64 --max-time 600 --cacert "$work/root.crt" --interface "$1" -o "$work/stream-#1" \
        -H "Authorization: Bearer $token" -H 'Accept: text/event-stream' "https://$domain/changes?since=now#[1-64]" &
    streams=$!
    within 60 has_all_streams
}

set_up() {
    step 'the setup has nine commands' has_nine_steps
    step 'the folder is copied' eval 'go_to first && copy_folder'
    step 'a key is created, which the engine does not log' make_key
    step 'a start without the settings says where they belong' eval 'typed "compose up" 2>&1 | grep "set it in .env"'
    step 'they are entered' typed 'editor .env'
    step 'the host starts' typed 'compose up'
    step 'the next command, typed at once, prints a token' take_token 'container token'
    step 'it gets a certificate' is_serving
    step 'the token works, and is not in the log' eval "call /tokens && logs_no_token $container"
    step 'plain HTTP is redirected' status_is 308 "http://$domain/users"
    step 'a request needs a token' eval 'answers_with 401 /users && answers_with 401 /metrics'
    step 'the container is read-only' docker exec "$container" sh -c '[ ! -w /tmp ] && grep " / [^ ]* ro," /proc/mounts'
    step 'an encrypted backup arrives by itself' within 120 newest_copy rollcall
    step 'verify takes the key at a terminal, and does not show it' at_terminal 'container verify'
    step 'it refuses another key' refuses 'does not decrypt' eval 'age-keygen | typed "container verify"'
    step 'the doctor finds nothing' is_healthy
}

serve_customers() {
    local streams greedy=192.0.2.11 other=192.0.2.12
    ip address add $greedy dev lo && ip address add $other dev lo || exit 1
    step 'a customer is connected' connect_customer
    start_receiver users
    step "a joiner's webhook arrives" eval 'ann_joins && within 60 receiver_has_active 1'
    step 'another customer sends files through Caddy' sends_files "$container" "https://$domain" --cacert "$work/root.crt"
    step 'which stay in memory' keeps_files_in_memory "$container" 256
    step 'no request fails while the certificate is renewed' serves_through_renewal
    step 'a client opens as many streams as it may' open_streams $greedy
    step 'and gets no more' feed_gives 503 $greedy
    step 'nor by naming another address' feed_gives 503 $greedy -H 'X-Forwarded-For: 127.0.0.1' -H "X-Real-IP: $other"
    step 'another client is served' feed_gives 200 $other
    step 'and logged under its address' within 30 docker exec "$container" grep "\"client\":\"$other\"" /data/node/log/reads.log
    kill "$streams"
    step 'the next backup has the customer' eval 'back_up_now && copy_has rollcall ann@acme.example'
}
