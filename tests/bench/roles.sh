# Roles on three nodes: the lookup at login beside PostgreSQL, and what a large mapped group costs; sourced by run.
# shellcheck shell=bash disable=SC2154,SC2034,SC2016

# The whole answer of /access, from indexed tables. UNION ends cycles. OFFSET 0 keeps the planner to the
# index, because it overestimates the rows of a recursion.
ROLES_QUERY="WITH RECURSIVE person AS (SELECT id, doc FROM users WHERE lower(doc->>'userName') = lower(\$1)),
above (grp, direct) AS (SELECT grp, true FROM members WHERE member = (SELECT id FROM person)
    UNION SELECT s.grp, false FROM above, LATERAL (SELECT grp FROM subgroups WHERE member = above.grp OFFSET 0) s),
found AS (SELECT grp AS id, (SELECT doc->>'displayName' FROM groups WHERE id = grp) AS name, bool_or(direct) AS direct,
    ARRAY(SELECT role FROM mappings m WHERE m.grp = above.grp) AS roles FROM above GROUP BY grp)
SELECT json_build_object('user', doc, 'allowed', doc->'active',
    'roles', ARRAY(SELECT DISTINCT unnest(roles) FROM found ORDER BY 1), 'groups', (SELECT json_agg(found) FROM found)) FROM person"

# Prints "group,member". Each user is in 4 of 800 teams, through these in 4 of 200 departments, and through
# these in 2 of the 20 divisions g1001 to g1020.
roles_links() {
    awk -v users="$million" 'BEGIN {
        for (t = 0; t < 800; t++) for (u = int(t / 4) + 1; u <= users; u += 200) print t + 1 "," u
        for (d = 0; d < 200; d++) for (t = d; t < 800; t += 200) print d + 801 ",g" t + 1
        for (v = 0; v < 20; v++) for (d = 0; d < 200; d++) if (int(d / 2) % 20 == v) print v + 1001 ",g" d + 801 }'
}

# roles_mapping KEY METHOD GROUP [ROLE]: one request for scim_send, without the provider's token
roles_mapping() {
    scim_request "$1" "$2" default "mappings/$3" ${4:+"{\"roles\":[\"$4\"]}"} |
        sed '/Authorization/d; s|scim/v2/||; s/scim+json/json/'
}

roles_graph_requests() {
    local body division names=(admin member)
    roles_links | awk -F, '$1 != group { printf "%s{\"displayName\":\"Group-%d\",\"members\":[", (NR > 1 ? "]}\n" : ""), $1 }
        { printf "%s{\"value\":\"%s\"}", ($1 == group ? "," : ""), $2; group = $1 } END { print "]}" }' > "$TMP/roles.groups"
    while read -r body; do scim_request graph POST default Groups "$body"; done < "$TMP/roles.groups"
    for division in {1001..1020}; do roles_mapping graph PUT "g$division" "${names[division % 2]}"; done
}

roles_fill_postgres() {
    roles_links | psql "${endpoint[postgres]#* }" -q -v ON_ERROR_STOP=1 \
        -c 'CREATE TEMPORARY TABLE links (grp bigint, member text)' -c 'COPY links FROM STDIN CSV' -c "
CREATE TABLE subgroups (grp bigint, member bigint, PRIMARY KEY (member, grp));
CREATE TABLE mappings (grp bigint, role text, PRIMARY KEY (grp, role));
INSERT INTO groups SELECT n, jsonb_build_object('displayName', 'Group-' || n) FROM generate_series(1, 1020) n;
INSERT INTO members SELECT grp, member::bigint FROM links WHERE member NOT LIKE 'g%';
INSERT INTO subgroups SELECT grp, substr(member, 2)::bigint FROM links WHERE member LIKE 'g%';
INSERT INTO mappings SELECT n, (ARRAY['admin', 'member'])[n % 2 + 1] FROM generate_series(1001, 1020) n;
CREATE INDEX ON members (member, grp);" -c 'VACUUM ANALYZE' -c CHECKPOINT
}

roles_access_round() {
    bearer=$scim_token peer_load rollcall access 64 "$round_ms" 0 10000000 \
        'GET /directories/default/access?userName=u{U}@example.org' '["admin","member"]'
    peer_load postgres access 64 "$round_ms" 0 10000000 "${ROLES_QUERY//$'\n'/ }"$'\nu{U}@example.org' '["admin","member"]'
}

# roles_group SIZE MEMBERS: creates a group of the first users
roles_group() {
    printf '{"displayName":"%s","members":[%s]}' "$1" "$(seq -s, -f '{"value":"%.0f"}' "$2")" > "$TMP/roles.body"
    scim_send scim_request created POST default 'Groups?attributes=id' "\"@$TMP/roles.body\"" &&
        ids[$1]=$(jq -r .id "$TMP/scim.answer.created")
}

# Every request changes the roles of all members.
roles_map_requests() {
    local size
    for size in tenth large; do
        roles_mapping "map.$size" PUT "${ids[$size]}" billing
        roles_mapping unmap DELETE "${ids[$size]}"
    done
}

# The last user is in neither group, so it gains and loses the role each time.
roles_add_requests() {
    local i size op
    for ((i = 0; i < SCIM_REPEATS; i++)); do
        for size in small large; do
            for op in add remove; do
                scim_request "mapped.$op.$size" PATCH default "Groups/${ids[$size]}" \
                    "{\"Operations\":[{\"op\":\"$op\",\"path\":\"members\",\"value\":[{\"value\":\"$million\"}]}]}"
            done
        done
    done
}

roles_front_requests() {
    local i names=(admin member)
    for i in {1..10}; do roles_mapping map.front PUT "${ids[large]}" "${names[i % 2]}"; done
}

# A front tries a slow write again, and that must not turn a long entry into a 504.
roles_through_front() {
    local name
    free_port
    next_port=$((port + 110))
    locals="$locals $TMP/roles"
    deploy/local up --nodes 3 --port "$port" --dir "$TMP/roles" > "$TMP/up.out" 2>&1 ||
        { fail "roles: $(tail -n 2 "$TMP/up.out")"; return 1; }
    url=http://127.0.0.1:$port
    for name in admin member; do
        curl -s -o /dev/null "$url/roles" -H 'Content-Type: application/json' -d "{\"name\":\"$name\"}"
    done
    scim_token=$(token_for_scim)
    dir=$TMP/roles/node-1 scim_import default "$members" && roles_group large "$members" &&
        scim_send roles_front_requests
    result roles.front.ok "$(grep -c '^map.front 200 ' "$TMP/scim.times")"
    deploy/local down --dir "$TMP/roles" > /dev/null
}

part_roles() {
    local members=$((million > 1000000 ? 100000 : million / 10)) scim_token name round elections=0
    local million=$((members + 1))
    local -A ids
    [ $members -ge 200 ] || { fail 'roles needs --users 2000 or more'; return; }
    row text ''
    row text "Roles, three nodes, $million users who are each in ten groups, three deep:"
    start_rollcall || return
    for name in admin member billing; do
        curl -s -o /dev/null "$url/roles" -H 'Content-Type: application/json' -d "{\"name\":\"$name\"}"
    done
    scim_send roles_graph_requests || return
    [ "$(curl -s "$url/access?id=1" | jq '.groups | length')" = 10 ] || fail 'roles: a user is not in ten groups'
    { start_postgres && roles_fill_postgres; } || { fail 'roles: PostgreSQL was not filled'; return; }
    await_quiet
    for ((round = 0; round < rounds; round++)); do roles_access_round; done
    stop_own
    rm -rf "$TMP/postgres"

    roles_group small 10 && roles_group tenth $((members / 10)) && roles_group large $members || return
    in_rounds roles.map with_leader roles.map scim_send roles_map_requests
    result roles.elections $elections
    for name in small large; do scim_send roles_mapping graph PUT "${ids[$name]}" billing; done
    in_rounds roles.add scim_send roles_add_requests
    three_down
    roles_through_front
    row head '64 connections' Rollcall PostgreSQL
    row row 'access, a second' peers.access.{rollcall,postgres}.rate
    row ratio "access / PostgreSQL's recursive query" peers.access.{rollcall,postgres}.rate '>=' 2
    row head 'ms' large small
    row row 'add a member' scim.mapped.add.{large,small}.ms
    row row 'map a group' scim.map.{large,tenth}.ms
    row ratio "add to a mapped group, $members / 10" scim.mapped.add.{large,small}.ms '<=' 1.2
    row ratio "map a group, $members / $((members / 10))" scim.map.{large,tenth}.ms '<=' 12
    row limit 'elections during these mappings' roles.elections '<=' 0 ''
    row limit 'of ten through the front, with 200' roles.front.ok '>=' 10 ''
}
