# The monitor, a customer's provider, and the application's receiver.
# shellcheck shell=bash disable=SC2154,SC2034,SC2317

users=/directories/acme/scim/v2/Users

https() { curl -sS --max-time 30 --cacert "$work/root.crt" "${@:2}" "https://$domain$1"; } # path, arguments…
call() { https "$@" --fail-with-body -H "Authorization: Bearer $token" -H 'Content-Type: application/json'; }
answers_with() { [ "$(https "${@:2}" -o /dev/null -w '%{http_code}')" = "$1" ]; } # status, path, arguments…
is_serving() { within 60 answers_with 200 /readyz; }
is_healthy() { within 60 answers_with 200 /doctor && typed 'rollcallctl doctor'; }
has_problem() { ! typed 'rollcallctl doctor' >said && grep "PROBLEM *$1" said; } # kind
is_diagnosed() { within 60 answers_with 503 /doctor && within 60 has_problem "$1"; } # kind

connect_customer() {
    call /directories -d '{"name":"acme","match":"externalId"}' | grep -F "https://$domain/directories/acme/scim/v2" &&
        provider=$(call /tokens -d '{"name":"idp","role":"write","directory":"acme"}' | jq -er .token) &&
        call /webhooks -d '{"url":"http://127.0.0.1:9000/","sync":true}' >"$work/webhook.json"
}
ann_joins() {
    ann=$(token=$provider call $users -d '{"userName":"ann@acme.example","externalId":"key-ann"}' | jq -er .id)
}
deactivate() { # path
    call "$1" -X PATCH -d '{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],
        "Operations":[{"op":"replace","path":"active","value":false}]}'
}
ann_leaves() { token=$provider deactivate "$users/$ann"; }
ann_is_active() { token=$provider call "$users/$ann" | grep "\"active\":$1"; } # true or false
joins() { token=$provider call $users -d "{\"userName\":\"$1@acme.example\",\"externalId\":\"key-$1\"}"; } # name
is_known() { token=$provider call $users | grep -F "\"$1@acme.example\""; }                                # name
is_unknown() { token=$provider call $users >"$work/listed" && ! grep -F "\"$1@acme.example\"" "$work/listed"; } # name

# The example receiver listens on the container's own loopback.
start_receiver() { # the name of its database and log
    WEBHOOK_SECRET=$(jq -r .secret "$work/webhook.json") nsenter --net --target "$(fact "$container" .State.Pid)" \
        "$root/deploy/examples/receiver.py" "$work/$1.db" 9000 >>"$work/$1.log" 2>&1 &
}
receiver_has_active() { # 1 or 0
    python3 -c 'import sqlite3, sys; print(*sqlite3.connect(sys.argv[1]).execute("SELECT active FROM users"))' \
        "$work/users.db" | grep -F "($1,)"
}
resume_webhook() { call "/webhooks/$(jq -r .id "$work/webhook.json")" -X PATCH -d '{"paused":false}'; }
