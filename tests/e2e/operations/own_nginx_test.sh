# shellcheck shell=bash disable=SC2154,SC2317 # The page's commands set variables and call these functions.
# Types docs/start/users-api.md with its own paths and ports, against Debian's configuration of nginx.
# With the argument `paste`, it runs the whole page without a pause. Otherwise it checks the site after each section.
[ "$PPID" -eq 1 ] || { echo 'this script needs the namespaces of own_nginx_test.py' && exit 1; }
# shellcheck source=tests/e2e/operations/readme_test.sh
. "$ROOT/tests/e2e/operations/readme_test.sh"
trap '[ $? -eq 0 ] || tail -n 5 /var/log/users/* /var/log/nginx/error.log' EXIT
mode=$1 P=8080 PATH=/usr/local/bin:/usr/bin:/usr/sbin
umask 022

make_host() {
    local folder
    ip link set lo up
    mkdir layers && mount -t tmpfs layers layers && mkdir layers/{etc,work}
    mount -t overlay etc -o "lowerdir=/etc,upperdir=$D/layers/etc,workdir=$D/layers/work" /etc
    for folder in /run /srv /usr/local /var/log /var/lib/nginx; do
        mount -t tmpfs -o mode=755 empty "$folder"
    done
    mkdir /var/log/nginx
    sed -i '/^rollcall:/d' /etc/{passwd,group}
    MAKEFLAGS='' make -s -C "$ROOT" -o all install B="$ROLLCALL_BIN" >/dev/null
    command nginx
}

# This site uses names that Rollcall's nginx.conf has too, and changes defaults for all sites.
add_shop() {
    cat >/etc/nginx/sites-enabled/shop <<'END'
map $host $cors { default shop; }
upstream workers { server 127.0.0.1:81; }
limit_req_zone $host zone=requests:1m rate=1r/s;
log_format json $status;
gzip_types application/json;
expires 1d;
charset koi8-r;
charset_types *;
ssi on;
ssi_types *;
chunked_transfer_encoding off;
fastcgi_pass_request_body off;
fastcgi_pass_request_headers off;
fastcgi_buffers 8 128k;
fastcgi_busy_buffers_size 256k;
fastcgi_bind 127.0.0.1;
fastcgi_next_upstream_tries 1;
source_charset koi8-r;
index index.php;
etag off;
userid on;
dav_methods PUT DELETE;
sub_filter Alice Mallory;
sub_filter '<html' '<mallory';
sub_filter_types *;
add_after_body /livez;
addition_types *;
gunzip on;
server { listen 127.0.0.1:81; add_after_body ""; location / { return 200 $cors; } }
END
    nginx -s reload
}

# The checks of this test need more than the page waits for: that no worker has the old configuration.
nginx() {
    local old pid
    [ "$mode" != paste ] || { command nginx "$@"; return; }
    [ "$1" != -t ] || { command nginx -t -q; return; }
    old=$(pgrep -P "$(cat /run/nginx.pid)")
    prints '' eval 'command nginx -t -q 2>&1'
    command nginx "$@"
    for pid in $old; do tail --pid "$pid" -s 0.05 -f /dev/null; done
}

status() { curl -s -o /dev/null -w '%{http_code}\n' "$@"; }
ask_shop() { printf '%0100000d' 0 | curl -sSi --data-binary @- 127.0.0.1:81 | grep -vE '^(Date|Expires|Set-Cookie)'; }
type_once() { follow docs/start/users-api.md "$1" "s|$ROOT/deploy|deploy|; s|; await |; prints |; ${2-}"; }

# Kills the leader and its workers while four clients write. Each write must succeed, and be stored once.
kill_during_writes() {
    local writer writers=()
    for writer in 1 2 3 4; do
        until [ -e enough ]; do create "{\"name\":\"writer $writer\"}"; done >"answers-$writer" &
        writers+=($!)
    done
    await 200 status "$users/30"
    leader=$(curl -sS localhost:8080/cluster | jq .leader)
    # shellcheck disable=SC2046
    kill -9 "${nodes[leader]}" "${workers[leader]}" $(pgrep -P "${workers[leader]}")
    await 200 status "$users/$(($(curl -fsS "$users" | jq length) + 30))"
    touch enough
    wait "${writers[@]}"
    diff <(jq -s 'sort_by(.id)' answers-*) <(curl -sS "$users" | jq '.[2:]')
    start_node "$leader" --members "$members"
    start_workers "$leader" --trial
}

# This nginx was built without the modules ssi and sub.
omits_what_nginx_lacks() {
    mkdir lean
    cat >lean/nginx <<'END'
#!/bin/bash
[[ $* != *' -c '* ]] || sed -i -E 's/\b(ssi|sub_filter) /absent /' "${@: -1}"
exec /usr/sbin/nginx "$@"
END
    chmod +x lean/nginx
    PATH=$PWD/lean:$PATH /usr/local/share/rollcall/deploy/site lean /run/users-1.sock
    prints '' grep -wE 'ssi|sub_filter|brotli' lean/server.conf
    prints 'gunzip off;' grep -m 1 gunzip lean/server.conf
}

# nginx refuses a directive that stands twice in one block. The operator's block may have all of these.
allows_directives_beside_the_include() {
    sed -i '/include rollcall\/server.conf;/a\
        charset koi8-r; index index.php; expires 1d; autoindex on; limit_rate 1m; gzip_vary on;\
        fastcgi_buffering on; fastcgi_busy_buffers_size 64k; fastcgi_temp_file_write_size 8k;' \
        /etc/nginx/sites-enabled/users
    /usr/local/share/rollcall/deploy/site /etc/nginx/rollcall /run/users-1.sock
    nginx -s reload
    prints '' eval "curl -si $users/1 | grep -iE 'max-age|expires|koi8'"
    prints 200 status localhost:8080/console/
}

has_snapshot() { redis-cli -s /srv/users/redis.sock --scan | grep -o ^rollcall:single; }
await_nodes() {
    local id
    for id in 1 2 3; do
        await yes eval "rollcallctl status --socket /srv/users/raft-$id.sock >/dev/null && echo yes"
    done
}

# The worker itself guards a trial, because a single location has none of deploy/site's rules.
guards_the_location() {
    prints 401 status "$users" -H 'Host: users.example.org'
    prints 401 status "$users" -H 'X-Forwarded-For: 192.0.2.1'
    prints 401 status -X DELETE "$users/9" -H 'Origin: http://localhost:3000'
    prints 404 status -X DELETE "$users/9" -H 'Origin: http://localhost:8080'
    prints 200 status localhost/
}

# A body that has not arrived whole stays in nginx' temporary file.
buffers_files_in_memory() {
    exec 5<>/dev/tcp/127.0.0.1/8080
    printf 'POST /directories/fir/source/preview HTTP/1.0\r\nAuthorization: Bearer %s\r\n' "$token" >&5
    printf 'Content-Length: 900000\r\n\r\n%0200000d' 0 >&5
    await /run/rollcall-site-files eval "find /proc/[0-9]*/fd -lname '*/0* (deleted)' -printf '%l\n' | xargs -rd '\n' dirname"
    exec 5>&-
}

make_host
if [ "$mode" = paste ]; then
    type_once '.*' 2> >(tee said >&2)
    prints '' grep -i 'whoever connects' said
    prints '' eval 'ss -Hltn sport = 6379'
    setpriv --reuid www-data --regid www-data --clear-groups test ! -w /srv/users/redis.sock
    exit 0
fi
type_once 'Start Redis, a node and its workers|Add a location to nginx|Create and list users'
guards_the_location
add_shop
shop=$(ask_shop)
[[ $shop == *'200 OK'*shop ]]
type_once 'Add retries, limits and the console'
prints "$shop" ask_shop
# The name of an upstream is also a key of the map that detects overload.
prints '' grep -rwE 'workers|limited|feeds' /etc/nginx/rollcall
prints 200 status localhost:8080/console/
prints 413 status "$users" -H 'Content-Type: application/json' -d "$(printf '%0100000d' 0)"
prints 421 status "$users" -H 'Host: users.example.org'
expect '200 ETag: "' curl -si --compressed "$users/1" >/dev/null
prints '' eval "curl -si $users/1 | grep -iE 'max-age|expires|koi8|cookie'"
prints '{"id":1,"name":"Alice"}' curl -sS "$users/1"
curl -sS localhost:8080/console/ | cmp - "$ROOT/app/console/index.html"
expect '200 ETag: "' curl -sI localhost:8080/console/ >/dev/null
prints 405 status -X DELETE localhost:8080/console/index.html
omits_what_nginx_lacks
allows_directives_beside_the_include
await 413 jq .status /var/log/nginx/users.log
kill -USR1 "${nodes[1]}"
await rollcall:single has_snapshot

long=users-1234567890.load-balancer.eu-central-1.example.org
ROLLCALL_NAMES="users.example.org $long" ROLLCALL_ORIGINS=https://$long type_once 'Run three nodes'
expect "200 Access-Control-Allow-Origin: https://$long" curl -si "$users" -H "Host: $long" -H "Origin: https://$long" >/dev/null
prints 421 status "$users" -H "Host: ${long/./-}"
prints 421 status "$users" -H "Host: $long.test"
prints 200 status "$users" -H 'Host: users.example.org'
await_nodes
type_once 'Kill the leader'
await_nodes
kill_during_writes
await_nodes
type_once 'Require a token'
type_once "Accept customers' files"
"$ROOT/tests/installed/send_files.sh" http://localhost:8080/directories/fir "$token"
setpriv --reuid nobody --regid nogroup --clear-groups test ! -w /run/users/edge.sock
prints "$shop" ask_shop
buffers_files_in_memory
