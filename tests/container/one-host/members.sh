# A host with two customers, whose application uses `Members`, and the wrong deletion of one of them.
# The file CUSTOMER.staff has a line "ID NAME" for each person who has not left.
# shellcheck shell=bash disable=SC2154,SC2034,SC2317

application() { # arguments…
    SSL_CERT_FILE=$work/root.crt PYTHONPATH=$root/app/clients/python ROLLCALL_URL=https://$domain \
        ROLLCALL_TOKEN=$application_token WEBHOOK_SECRET=$(jq -r .secret "$work/webhook.json") \
        "$root/tests/container/one-host/application.py" "$work/members.db" "$@"
}

start_application() {
    application_token=$(call /tokens -d '{"name":"app","role":"support"}' | jq -er .token) &&
        call /webhooks -d "{\"url\":\"http://$host:9100/\",\"sync\":true,\"batch\":100}" >"$work/webhook.json" || return 1
    application serve "$host" >"$work/application.log" 2>&1 &
    within 60 curl -s "$host:9100"
}

# Prints a configuration for curl, with a request like Okta's for each user.
joiners() { # customer, count
    jq -nr --arg org "$1" --argjson count "$2" --arg token "$provider" --arg ca "$work/root.crt" --arg domain "$domain" '
        range($count) | "\($org)\(.)" as $name | "\($name)@\($org).example" as $email |
        (select(. > 0) | "next"), "fail", "retry 9", "cacert \($ca | tojson)", "oauth2-bearer \($token)",
        "url https://\($domain)/directories/\($org)/scim/v2/Users",
        "json \({userName: $email, externalId: "00u\($name | @base64)", displayName: $name, locale: "en-US", active: true,
            name: {givenName: $name, familyName: "Example"}, emails: [{value: $email, type: "work", primary: true}]
        } | tojson | tojson)"'
}

active_users() { # customer
    local start=1 found
    while found=$(call "/directories/$1/scim/v2/Users?count=1000&startIndex=$start") && [[ $found == *userName* ]]; do
        jq -r '.Resources[] | select(.active) | "\(.id) \(.displayName)"' <<<"$found"
        start=$((start + $(jq .itemsPerPage <<<"$found")))
    done
}

# No job runs, so a repeated `connect` fetches the domain.
verify_domain() { # customer
    call "/directories/$1/domains" -d "{\"name\":\"$1.example\"}" &&
        call "/directories/$1/domains/$1.example" -X PATCH -d '{"verified":true}' && application connect "$1"
}

# Sets `provider` to the customer's token.
provision() { # customer, count
    application connect "$1" && verify_domain "$1" &&
        provider=$(call /tokens -d "{\"name\":\"idp\",\"role\":\"write\",\"directory\":\"$1\"}" | jq -er .token) &&
        under 'After a restore' typed go-live NAME "$1" &&
        joiners "$@" | curl --no-progress-meter --parallel --parallel-max 16 --config - >/dev/null &&
        active_users "$1" >"$work/$1.staff" && [ "$(wc -l <"$work/$1.staff")" = "$2" ]
}

id_of() { awk -v name="$2" '$2 == name { print $1 }' "$work/$1.staff"; } # customer, name
strike() { sed -i "/^$2 /d" "$work/$1.staff"; }                          # customer, id
leaves() { deactivate "/directories/$1/scim/v2/Users/$2" && strike "$@"; } # customer, id
users_are_staff() { active_users "$1" | diff - "$work/$1.staff"; }       # customer
members_are_staff() { application members "$1" | sort | diff - <(cut -d' ' -f2 "$work/$1.staff" | sort); } # customer
has_no_members() { application members "$1" >listed && [ ! -s listed ]; } # customer
has_clean_status() { application status "$1" | jq -e '., (.checked and .failing + .unmanaged + .pending == [])'; } # customer

delete_directory() { call "/directories/$1?confirm=$1" -X DELETE; } # name
load_directory() { grep ^AGE "$work/KEY" | under 'Undo a wrong deletion' typed 'directory load' FILE "$1"; } # file
dismiss() { under 'After a restore' typed dismiss-restored; }

serve_members() {
    step 'a new host has an application with Members' eval "start_afresh busy $root && start_application"
    step 'one customer provisions 10,000 users' provision large 10000
    step 'and another 20' provision acme 20
    step 'all become members' within 300 eval 'members_are_staff acme && members_are_staff large'
}

revoke_again() {
    local id
    id=$(call /tokens | jq -er '.[] | select(.name == "idp" and .directory == "large") | .id') &&
        under 'After a restore' typed 'directory revoke' ID "$id" && call /tokens | jq -e "all(.id != $id)"
}

# Nobody reviews here, so only the application knows the two who left after the backup.
wrong_deletion() {
    local good deleted
    deleted=$(id_of acme acme3)
    step 'somebody leaves before a backup' eval "leaves acme $(id_of acme acme1) && back_up_now"
    good=$(under 'Undo a wrong deletion' typed 'ls /data' | tail -n 1)
    step 'after it, one is deactivated' leaves acme "$(id_of acme acme2)"
    step 'and one is deleted' eval "call $users/$deleted -X DELETE && strike acme $deleted && within 60 members_are_staff acme"
    step 'the customer is deleted, and loses its members' eval 'delete_directory acme && within 60 has_no_members acme'
    step 'somebody leaves at the other customer' leaves large "$(id_of large large9999)"
    step 'the directory is loaded' load_directory "$good"
    step "with the provider's token, and both later leavers active" [ "$(token=$provider active_users acme | wc -l)" = 19 ]
    step 'the warning is dismissed' dismiss
    step 'the application has everybody back except the three leavers' within 120 members_are_staff acme
    step 'the other customer has lost nothing' eval 'users_are_staff large && within 60 members_are_staff large'
    step "the page's command revokes a token" revoke_again
}
