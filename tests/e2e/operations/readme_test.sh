# shellcheck shell=bash
# Types the commands of a page. readme_test.c sources this file, with the D, P and ROOT of its stack.
set -e
cd "$D"
unset PORT
export TMPDIR=$D PATH=$ROLLCALL_BIN:$PATH
# A receiver that outlived a failed command would keep the shell's output open.
trap 'jobs -pr | xargs -r kill 2>/dev/null || true; wait' EXIT

expect() { # "STATUS TEXT", command…
    local said
    said=$("${@:2}")
    echo "${said:0:2000}"
    [[ $said == HTTP/1.[01]" ${1%% *} "* && $said == *"${1#* }"* ]] && return
    echo "does not answer '$1': ${*:2}"
    exit 1
}

prints() { diff <(echo "$1") - <<<"$("${@:2}")"; } # the output, command…

await() { # a line of the output, command…
    local said deadline=$((SECONDS + 240))
    until said=$("${@:2}" 2>&1) && grep -qxF -- "$1" <<<"${said//$'\r'/}"; do
        ((SECONDS < deadline)) || { echo "does not print '$1' but '$said'" && exit 1; }
        sleep 0.2
    done
}

# Runs the indented lines under the matching headings, with this stack's ports and folder.
# "curl … # 201 text" must answer 201 and contain the text. "… # prints text" must sooner or later
# print that line. Fenced code is not run.
follow() { # page, [pattern of headings], [further edits for sed]
    awk -v pattern="^#+ (${2:-.*})\$" '/^```/ { fenced = !fenced } fenced { next }
        /^##? / { on = $0 ~ pattern }
        on && sub(/^    /, "") { ORS = sub(/\\$/, "") ? "" : "\n"; print }' "$ROOT/$1" |
        sed -E "s|^(.*[^ ]) +# prints (.*)|typed() { \1; }; await '\2' typed|
            s|^(curl .*[^ ]) +# (.*)|expect '\2' \1|
            s|\b9000\b|$((P + 50))|g; s|\b9001\b|$((P + 51))|g; s|\b9002\b|$((P + 52))|g
            s|:8080\b|:$P|g; s|:8082\b|:$((P + 2))|g
            s|^deploy/local up|& --dir $D|; s|deploy/|$ROOT/&|; s|app/clients/|$ROOT/&|
            s|build/release|$ROLLCALL_BIN|; s|build/state|$D|; ${3-}" >"$D/requests"
    [ -s "$D/requests" ] || { echo "$1 has no commands under '${2-}'" && exit 1; }
    # shellcheck source=/dev/null
    . "$D/requests"
}

follow_the_tour() {
    (cd "$ROOT" && tests/e2e/operations/readme_tour "s|:8080|:$P|g; s|build/state|$D|; s|^deploy/local up|& --dir $D|" bash -e)
}

# Runs a page's commands without a pause. Together they must print its blocks of text, in which
# "http://…" stands for a set-up link.
paste_page() { # page
    follow "$1" >printed
    cat printed
    diff <(awk '/^```/ { on = $0 == "```text"; next } on' "$ROOT/$1") <(sed 's|^http://.*#rc.*|http://…|' printed)
}

browse() { curl -sSL -b "$D/$1.cookies" -c "$D/$1.cookies" "${@:2}"; }
account_of() { browse "$1" "$APP_URL/me" | jq -c '[.id, .roles]'; }
open_atlas() { browse "$1" "$APP_URL/projects/atlas" | grep -oP '<h1>\K[^<]*'; }

# Signs a person in at the example application, and prints the heading of the resulting page.
sign_in() {
    local form
    form=$(browse "$1" -f -o /dev/null -w '%{url_effective}' "$APP_URL/login?customer=cedar") &&
        browse "$1" "$form" -d "sub=$(okta claims "$1" | jq -r .sub)" | grep -oP '<h1>\K[^<]*'
}

# Between the commands, this checks what the guide tells its reader to see in a browser.
follow_the_example() {
    local page=deploy/examples/app/README.md
    follow $page 'Start the application|Give it an existing customer|Connect the customer'
    await 'Signed in as Ann Lee' sign_in ann
    await '[1,["admin"]]' account_of ann
    follow $page 'Go live'
    await 'Signed in as Bob Varga' sign_in bob
    await '[2,["member"]]' account_of bob
    await '[1,["admin"]]' account_of ann
    follow $page 'Add a project'
    await 'Project atlas' open_atlas bob
    await 'Access denied' open_atlas ann
    manage end-project cedar atlas
    await 'Access denied' open_atlas bob
    follow $page 'Deprovision a person'
    await '[null,null]' account_of ann
    await 'Access denied' sign_in ann
    await 'Signed in as Ann Novak' sign_in novak
    await '[4,["member"]]' account_of novak
    follow $page 'Members and teams'
    await 'Signed in as Dee Park' sign_in dee
    follow $page 'Clean up'
}

# The customer's server is a slapd, which runs until its script's input is closed.
follow_the_sources() {
    local page=docs/guides/sources.md ldap url
    coproc python3 -B "$ROOT/tests/console/sources.py"
    # shellcheck disable=SC2034 # the trap closes it
    input=${COPROC[1]}
    trap 'exec {input}>&-; wait' EXIT
    read -r ldap <&"${COPROC[0]}"
    url=$(jq -r .fields.Server <<<"$ldap")

    follow $page 'Prepare the directory'
    jq -r .password <<<"$ldap" >password
    cp "$(jq -r '.fields["CA file (optional)"]' <<<"$ldap")" ca.pem
    curl -sS "localhost:$P/tokens" -H 'Content-Type: application/json' \
        -d '{"name":"ldap","role":"write","directory":"corp"}' | jq -r .token >token
    follow $page 'Active Directory and OpenLDAP|Watch the runs' \
        "s|ldaps://dc1.corp.example|$url|; s|dc=example|dc=test|g"
    expect '200 "active_users":2' curl -i "localhost:$P/directories/corp"
}
