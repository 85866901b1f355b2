# The steps of `make test-one-host`, which types the commands of docs/operate/one-host.md. tests/container/run sources this in
# a network namespace of its own, after `make image`. pebble stands for Let's Encrypt, and Caddy's image is made here.
# shellcheck shell=bash disable=SC2154,SC2034,SC2317
page=$(<"$root/docs/operate/one-host.md")
PATH=$services:$PATH
domain=scim.rollcall.test
container=rollcall-rollcall-1
users=/directories/acme/scim/v2/Users

# shellcheck source=tests/container/bucket.sh
. "$root/tests/container/bucket.sh"

# --- the world around the host -----------------------------------------------------------------------

is_denied() { with_bucket_key rclone "$@" 2>&1 | grep AccessDenied; }

start_pebble() {
    printf '127.0.0.1 localhost\n%s %s\n' "$host" $domain >hosts && mount --bind hosts /etc/hosts &&
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=pebble \
            -addext "subjectAltName=IP:$host" -keyout pebble.key -out pebble.crt || return 1
    cat >pebble.json <<END
{"pebble": {"listenAddress": "$host:14000", "managementListenAddress": "$host:15000", "httpPort": 80, "tlsPort": 443,
            "certificate": "pebble.crt", "privateKey": "pebble.key", "certificateValidityPeriod": 3600}}
END
    PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 PEBBLE_AUTHZREUSE=0 pebble -config pebble.json >pebble.log 2>&1 &
    within 30 curl -fsS --cacert pebble.crt -o root.crt "https://$host:15000/roots/0"
}

# The command, the user and the folders are those of the published image.
make_caddy_image() {
    mkdir caddy && cp "$services/caddy" pebble.crt caddy || return 1
    cat >caddy/Dockerfile <<END
FROM localhost/rollcall
COPY caddy pebble.crt /opt/
USER 0
ENV XDG_CONFIG_HOME=/config XDG_DATA_HOME=/data
HEALTHCHECK NONE
ENTRYPOINT ["/opt/caddy"]
CMD ["run", "--config", "/etc/caddy/Caddyfile", "--adapter", "caddyfile"]
END
    podman build --pull-never --layers=false --format docker -t docker.io/library/caddy:2 caddy
}

# Caddy asks only pebble, and renews a certificate after 18 s. Unlike Docker, podman would mount a writable /tmp.
adapt_copy() {
    sed -i '1r /dev/stdin' Caddyfile <<END
ocsp_stapling off
renew_interval 2s
renewal_window_ratio 0.995
cert_issuer acme {
    dir https://$host:14000/dir
    test_dir https://$host:14000/dir
    trusted_roots /opt/pebble.crt
}
END
    mkdir -p "$work/empty" &&
        echo "services: {rollcall: {volumes: ['$work/empty:/tmp:ro', '$work/empty:/var/tmp:ro']}}" >compose.override.yml
}

# --- the operator ------------------------------------------------------------------------------------

has_eight_steps() { [ "$(sed -n '/^## Set it up/,/^## Watch/p' "$page" | grep -oE '^    |&&' | wc -l)" = 8 ]; }
copy_folder() { cd "$root" && typed 'cp -r' && typed 'cd ~' && adapt_copy; }
make_key() { typed age-keygen >"$work/KEY"; }

# Fills in the empty values. The added settings admit the test's receiver, and shorten its waits.
editor() { # file
    local setting
    for setting in DOMAIN=$domain "ROLLCALL_BACKUP_RECIPIENTS=$(age-keygen -y "$work/KEY")" $(bucket_settings); do
        sed -i "s|^${setting%%=*}=$|$setting|" "$1"
    done
    printf '%s\n' ROLLCALL_WEBHOOK_NETWORKS=127.0.0.1 ROLLCALL_DOCTOR_INTERVAL_MS=500 >>"$1"
    ! grep '=$' "$1" && cp "$1" "$work/saved.env"
}

add_restore_settings() {
    sed -n 's/^    ROLLCALL_/ROLLCALL_/p' "$page" | sed "s/AGE-SECRET-KEY-…/$(grep ^AGE "$work/KEY")/" >>.env
}

lose_host() { podman rm --all --force --time 0 && podman volume rm --all && cd "$work" && rm -r rollcall; }
back_up_now() { docker compose exec -T rollcall rollcall-container backup; }

newest_copy() { # cluster
    local file
    file=$(with_bucket_key rclone lsf "vault:backups/$1" | sort | tail -n 1) && [[ $file == *.age ]] &&
        with_bucket_key rclone cat "vault:backups/$1/$file" | age -d -i "$work/KEY"
}
copy_has() { newest_copy "$1" | grep -cF "$2"; } # cluster, text

# --- the clients -------------------------------------------------------------------------------------

https() { curl -sS --max-time 30 --cacert "$work/root.crt" "${@:2}" "https://$domain$1"; } # path, arguments…
call() { https "$@" --fail-with-body -H "Authorization: Bearer $token" -H 'Content-Type: application/json'; }
answers_with() { [ "$(https "${@:2}" -o /dev/null -w '%{http_code}')" = "$1" ]; } # status, path, arguments…
is_serving() { within 60 answers_with 200 /readyz; }
is_healthy() { within 60 answers_with 200 /doctor && typed 'rollcallctl doctor'; }
is_diagnosed() { within 60 answers_with 503 /doctor && ! typed 'rollcallctl doctor' >said && grep "PROBLEM *$1" said; } # kind

connect_customer() {
    call /directories -d '{"name":"acme","match":"externalId"}' | grep -F "https://$domain/directories/acme/scim/v2" &&
        provider=$(call /tokens -d '{"name":"idp","role":"write","directory":"acme"}' | jq -er .token) &&
        call /webhooks -d '{"url":"http://127.0.0.1:9000/","sync":true}' >"$work/webhook.json"
}
ann_joins() {
    ann=$(token=$provider call $users -d '{"userName":"ann@acme.example","externalId":"key-ann"}' | jq -er .id)
}
ann_leaves() {
    token=$provider call "$users/$ann" -X PATCH -d '{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],
        "Operations":[{"op":"replace","path":"active","value":false}]}'
}

# The example receiver listens on the container's own loopback.
start_receiver() {
    WEBHOOK_SECRET=$(jq -r .secret "$work/webhook.json") nsenter --net --target "$(fact $container .State.Pid)" \
        "$root/deploy/examples/receiver.py" "$work/users.db" 9000 >>"$work/receiver.log" 2>&1 &
}
receiver_has_active() { # 1 or 0
    python3 -c 'import sqlite3, sys; print(*sqlite3.connect(sys.argv[1]).execute("SELECT active FROM users"))' \
        "$work/users.db" | grep -xF "($1,)"
}
resume_webhook() { call "/webhooks/$(jq -r .id "$work/webhook.json")" -X PATCH -d '{"paused":false}'; }

serial() { openssl s_client -connect $domain:443 </dev/null 2>/dev/null | openssl x509 -noout -serial; }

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

# --- the steps ---------------------------------------------------------------------------------------

set_up() {
    step 'the setup has eight commands' has_eight_steps
    step 'the folder is copied' copy_folder
    step 'a key is created' make_key
    step 'a start without the settings says where they belong' eval 'typed "compose up" 2>&1 | grep "set it in .env"'
    step 'they are entered' typed 'editor .env'
    step 'the host starts' typed 'compose up'
    step 'and prints a token' within 60 take_token 'shown only now'
    step 'it gets a certificate' is_serving
    step 'plain HTTP is redirected' status_is 308 "http://$domain/users"
    step 'a request needs a token' eval 'answers_with 401 /users && answers_with 401 /metrics'
    step 'the container is read-only' podman exec $container sh -c '[ ! -w /tmp ] && grep " / [^ ]* ro," /proc/mounts'
    step 'an encrypted backup arrives by itself' within 120 newest_copy rollcall
    step 'the doctor finds nothing' is_healthy
}

serve_customers() {
    local streams greedy=192.0.2.11 other=192.0.2.12
    ip address add $greedy dev lo && ip address add $other dev lo || exit 1
    step 'a customer is connected' connect_customer
    start_receiver
    step "a joiner's webhook arrives" eval 'ann_joins && within 60 receiver_has_active 1'
    step 'no request fails while the certificate is renewed' serves_through_renewal
    step 'a client opens as many streams as it may' open_streams $greedy
    step 'and gets no more' feed_gives 503 $greedy
    step 'nor by naming another address' feed_gives 503 $greedy -H 'X-Forwarded-For: 127.0.0.1' -H "X-Real-IP: $other"
    step 'another client is served' feed_gives 200 $other
    step 'and logged under its address' within 30 printed $container "\"client\":\"$other\""
    kill "$streams"
    step 'the next backup has the customer' eval 'back_up_now && copy_has rollcall ann@acme.example'
}

come_back() {
    step 'the host is lost with its volumes' lose_host
    step 'a new one gets the saved settings' eval 'copy_folder && cp ../saved.env .env && typed "compose up"'
    step 'it names the settings for a restore' within 60 printed $container 'ROLLCALL_RESTORE=rollcall ROLLCALL_CLUSTER=rollcall-2'
    step 'and serves nobody' within 60 answers_with 502 '/access?userName=ann@acme.example'
    step "Caddy's log of that names no person" eval 'docker compose logs caddy >said && grep :502 said && ! grep ann@ said'
    step 'with those settings it restores' eval 'add_restore_settings && typed "compose up" && is_serving'
    step 'and prints a new token' take_token 'shown only now'
    step 'the secret key is removed' eval 'typed "sed -i" && is_serving'
    step 'also from the container' podman exec $container sh -c '! env | grep -rqs AGE-SECRET - /data'
    start_receiver
    step 'the doctor reports the paused webhook' is_diagnosed webhooks_paused
    step 'which is resumed' resume_webhook
    step "the provider's URL and token still work" ann_leaves
    step "the leaver's webhook arrives" within 60 receiver_has_active 0
    step 'backups go on under the new name' within 120 copy_has rollcall-2 ann@acme.example
    step 'beside the old ones' copy_has rollcall ann@acme.example
    step 'the doctor finds nothing' is_healthy
}

# Containers stand for the three hosts. tests/installed restores on installed ones.
restore_three() {
    local page=$root/docs/operate/container.md
    mkdir ../three && cp rollcall.backup "$root/deploy/container/compose.yml" ../three && cd ../three &&
        typed 'compose down' && typed 'node1 rollcallctl restore' && typed 'compose up -d' && all_are_ready
}
has_leaver() { token=$provider ask 8083 "$users/$ann" | grep '"active":false'; }

grow() {
    step 'a last backup is taken' typed 'stop caddy'
    step 'three nodes restore it' restore_three
    step "and have the last write, for the provider's token" within 30 has_leaver
}

start_engine
step 'an S3 server starts' start_bucket
step 'its key opens and creates no other bucket' eval 'is_denied lsf vault:others && is_denied mkdir vault:more'
step 'a certificate authority starts' start_pebble
step 'Caddy has an image' make_caddy_image
set_up
serve_customers
come_back
grow
