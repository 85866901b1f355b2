# What deploy/node and deploy/local share: saying what is wrong, finding programs and ports, and
# starting, watching and stopping a part by its pid file. Sourced; the sourcing script sets `dir`,
# `here`, NAME and the tables PID_FILE, PROGRAM, SIGN and STOP_SIGNAL.
#
# A process costs milliseconds, and a cluster's `up` asks hundreds of times. So what is asked again and
# again starts none: it answers in a variable, which its comment names.
# shellcheck shell=bash disable=SC2154,SC2034

umask 077 # what a directory of people leaves on a disk is nobody else's
ulimit -c 0 # a core dump of Redis or nginx would hold users and tokens
trap : PIPE # a server that goes away while it is asked: that write fails, and nothing else does
exec 7<> <(:) # of which nothing ever comes, see pause

# A message may quote a setting that holds a URL, so the URL's user, password and query are hidden.
say() {
    local text=$*
    [[ $text != *:*[@?]* ]] ||
        text=$(LC_ALL=C sed -E 's,://.*@,://***@,; s,(^| )[^ /:]*:[^ /][^ ]*@,\1***@,; s,(://[^ ?]*\?)[^ ]+,\1***,' <<<"$text")
    printf 'rollcall: %s%s\n' "${NAME-}" "$text" >&2
}
fail() {
    say "$*"
    exit 1
}

# --- arguments -----------------------------------------------------------------------------------

# What the environment or a file says is a text until this has judged it: arithmetic runs commands.
set_seconds() { # variable, setting, default
    local value=${!2-$3}
    [[ $value =~ ^(0|[1-9][0-9]{0,4})$ ]] || fail "$2=$value: a number of seconds from 0 to 99999 is needed"
    printf -v "$1" %s "$value"
}
set_seconds UP_SECONDS ROLLCALL_UP_SECONDS 60     # a part that starts
set_seconds DOWN_SECONDS ROLLCALL_DOWN_SECONDS 20 # a part that stops, before it is killed

# A folder that others own or may write to can hold anything under these names: links, pids, numbers.
# Root becomes who owns it, or `rollcall` for one that is new.
check_owner() { # folder, this command…
    local owner group mode folder=$1
    shift
    [ -d "$folder" ] || make_for_rollcall "$folder" || return 0
    read -r owner group mode < <(stat -L -c '%u %g %a' -- "$folder")
    [ "$((8#$mode & 8#22))" -eq 0 ] ||
        fail "others may write to $folder (mode $mode), so its files cannot be trusted: chmod go-w $folder, if all files in it are yours"
    [ "$owner" != "$EUID" ] || return 0
    [ "$EUID" -eq 0 ] ||
        fail "$folder belongs to $(stat -L -c %U -- "$folder") and not to $(id -un): do this as that user, or choose another --dir"
    exec setpriv --reuid "$owner" --regid "$group" --init-groups -- "$@"
}

# Whether this is a root that would start something, and nobody said that it may.
is_mere_root() { # folder
    [ "$EUID" -eq 0 ] && [[ $verb == @(up|run|redis) ]] && [ "${ROLLCALL_ALLOW_ROOT-}" != yes ] && [ ! -e "$1/as-root" ]
}

make_for_rollcall() { # folder
    is_mere_root "$1" && id -u rollcall >/dev/null 2>&1 &&
        install -d -o rollcall -g "$(id -g rollcall)" -m 700 -- "$1"
}

# Whoever breaks into a worker of nginx that is root has the host. So root gets a warning where only this machine
# can connect, and a refusal elsewhere, unless ROLLCALL_ALLOW_ROOT decides. What was allowed once is remembered.
check_root() { # folder, the addresses to listen on…
    local address advice="run this as another user; or create one with useradd --system rollcall, and chown -R $1 to it; or if root is the only user, as in a container, set ROLLCALL_ALLOW_ROOT=yes"
    is_mere_root "$1" || return 0
    [ -z "${ROLLCALL_ALLOW_ROOT-}" ] || fail "everything would run as root, nginx' workers too: $advice"
    for address in "${@:2}" $(sed -n 's/^ *listen  *\([^ ;]*\).*/\1/p' "$1/tls.conf" 2>/dev/null); do
        is_loopback "$address" ||
            fail "everything would run as root, nginx' workers too, and other machines can reach $address: $advice"
    done
    [ -n "${DEPLOY_LOCAL-}" ] || say "warning: everything runs as root, nginx' workers too: $advice"
}

# Whether only this machine can reach an address:port.
is_loopback() { [[ $1 =~ ^(127\.[0-9]+\.[0-9]+\.[0-9]+|localhost|\[::1\]):[0-9]+$ ]]; }

# The folder of a node stands in nginx.conf, in socket addresses and in command lines. Into `unfit` why it cannot.
is_fit_dir() {
    local LC_ALL=C socket=$1/redis.sock
    unfit=
    [ ${#socket} -le 107 ] || unfit=" is too long: a unix socket's path has at most 107 bytes, and $socket has ${#socket}; choose a shorter one"
    [[ $1 =~ ^[A-Za-z0-9/._+@:,=~-]+$ ]] || unfit=': only letters, digits and / . _ + @ : , = ~ - are allowed'
    [ -z "$unfit" ]
}

# Makes `dir` absolute. For a build/state whose path is unfit, deploy/local has made a link with a fit one, and has
# written that into the file `link`. The folder and those of its nodes are then known by that link.
resolve_dir() {
    local folder link unfit
    dir=$(realpath -m -- "$dir")
    for folder in "$dir" "${dir%/*}"; do
        ! is_fit_dir "$folder/node-1" && { read -r link <"$folder/link"; } 2>/dev/null && [ "$link" -ef "$folder" ] || continue
        dir=$link${dir#"$folder"}
        return
    done
}

check_dir() { # folder, advice
    local unfit
    is_fit_dir "$1" || fail "--dir $1$unfit${2-}"
}

check_address() { # option, value
    [[ $2 =~ ^([0-9.]+|\[[0-9a-fA-F:.]+\]|[A-Za-z0-9.-]+):([0-9]{1,5})$ ]] &&
        [ "$((10#${BASH_REMATCH[2]}))" -ge 1 ] && [ "$((10#${BASH_REMATCH[2]}))" -le 65535 ] ||
        fail "$1 $2: an address and a port from 1 to 65535 are needed, as in 127.0.0.1:8080"
}

# Succeeds for http[s]://HOST[:PORT][/PATH], and leaves host, :port and path in BASH_REMATCH. The rules are those of
# app/shared/options.c.
is_url() {
    local LC_ALL=C pattern='^https?://([a-z0-9][a-z0-9.-]*|\[[0-9a-f:.]+\])(:[1-9][0-9]{0,4})?((/[a-z0-9._~%-]+)*/?)$'
    [[ ${#1} -le 200 && ${1,,} =~ $pattern ]] && [ "0${BASH_REMATCH[2]#:}" -le 65535 ]
}

# Validates ROLLCALL_PUBLIC_URL and ROLLCALL_ORIGINS. Sets `public_host`, and `url_edits`, a sed script for guard.conf.
read_urls() {
    local url=${ROLLCALL_PUBLIC_URL-} origin origins lines=''
    public_host='' url_edits=''
    if [ -n "$url" ]; then
        is_url "$url" ||
            fail "ROLLCALL_PUBLIC_URL: $url is not a URL such as https://example.org/directory (no user, query or fragment; at most 200 bytes)"
        [[ ${BASH_REMATCH[1]} == \[* ]] || public_host=${BASH_REMATCH[1]}
        url_edits="/^map .host .public_url /s|\"\"|\"${url%/}\"|;"
    fi
    read -rd '' -a origins <<<"${ROLLCALL_ORIGINS-}"
    for origin in "${origins[@],,}"; do
        is_url "$origin" && [[ -z ${BASH_REMATCH[3]} && $origin != @(http:*:80|https:*:443) ]] ||
            fail "ROLLCALL_ORIGINS: $origin is not an origin such as https://app.example.org or http://localhost:3000 (no path, trailing slash, default port or *; blanks separate origins)"
        [[ $lines == *" $origin 1;"* ]] || lines="$lines\\n    $origin 1;"
    done
    [ -z "$lines" ] || url_edits="$url_edits s|# origins\$|&$lines|; /^map .host .cors_vary /s|\"\"|Origin|"
}

make_dir() {
    install -d -m 700 -- "$1"/{,log,tmp} 2>/dev/null && [ -w "$1" ] ||
        fail "cannot write to $1: choose another --dir"
    [ "$EUID" -ne 0 ] || [ "${ROLLCALL_ALLOW_ROOT-}" != yes ] || : >"$1/as-root"
}

# --- programs ------------------------------------------------------------------------------------

need_programs() {
    local program missing=()
    PATH=$PATH:/usr/sbin:/sbin # where Debian keeps nginx, and users do not look
    for program; do
        command -v "$program" >/dev/null || missing+=("$program")
    done
    [ ${#missing[@]} -eq 0 ] ||
        fail "missing: ${missing[*]}; this installs them: sudo $(printf %q "$here/packages") run"
}

# Valkey serves where Redis is not installed.
REDIS_SERVER=redis-server REDIS_CLI=redis-cli
command -v redis-server >/dev/null || ! command -v valkey-server >/dev/null || REDIS_SERVER=valkey-server
command -v redis-cli >/dev/null || ! command -v valkey-cli >/dev/null || REDIS_CLI=valkey-cli

# ROLLCALL_BIN, or the build beside this script, or where make install put it, or the PATH.
find_bin() {
    local folder found
    for folder in "${ROLLCALL_BIN-}" "$here/../build/release" "$here/../../../bin"; do
        if [ -n "$folder" ] && [ -x "$folder/rollcall-node" ] && [ -x "$folder/rollcall-app" ]; then
            bin=$(cd "$folder" && pwd)
            return
        fi
        [ -z "$folder" ] || [ "$folder" != "${ROLLCALL_BIN-}" ] ||
            fail "ROLLCALL_BIN=$folder holds no rollcall-node and rollcall-app"
    done
    found=$(command -v rollcall-node) && [ -x "${found%/*}/rollcall-app" ] ||
        fail "rollcall-node and rollcall-app are not built: run make, or set ROLLCALL_BIN"
    bin=${found%/*}
}

# Into `connector` the program that reads Google and files; false if it is missing. Debian's package rollcall
# has it in libexec, because the one in bin belongs to the package rollcall-connector.
locate_connector() {
    connector=${bin%/*}/libexec/rollcall/rollcall-connector
    [ -x "$connector" ] || connector=$bin/rollcall-connector
    [ -x "$connector" ]
}

# The same, but also false without a key for Google.
find_connector() { locate_connector && [ -n "${ROLLCALL_GOOGLE_KEY_FILE-}" ]; }

# Becomes a program without our descriptors, in a session of its own, so that a Ctrl-C does not break
# off what daemonizes itself.
become() {
    exec setsid "$@" 7>&- 9>&-
}

# Starts a part that writes no pid file, and sets `started`. The child writes that file while it still shares the lock,
# and ends if it cannot. So `down` finds the part even if `up` is interrupted or the disk is full.
launch() { # part, command…
    { echo "$BASHPID" >"$dir/${PID_FILE[$1]}" && become "${@:2}"; } </dev/null >>"$dir/log/$1.log" 2>&1 &
    started=$!
}

# As whoever this is: workers must reach the sockets of this folder.
nginx_command() { # option…
    local as=
    [ "$EUID" -ne 0 ] || as='user root;'
    (become nginx -p "$dir" -c "$dir/nginx.conf" -e "$dir/log/nginx.log" ${as:+-g "$as"} "$@")
}

# Into `serving` the workers of an nginx that accept connections, each between blanks. It fails if there is none.
find_nginx_workers() { # the master's pid
    local file line
    serving=
    for file in $(grep -lsE "\) [^Z] $1 " /proc/[0-9]*/stat); do
        read_command_line "${file//[!0-9]/}"
        [[ $line != 'nginx: worker process'* || $line == *'shutting down'* ]] || serving+=" ${file//[!0-9]/} "
    done
    [ -n "$serving" ]
}

# Whether a reload is decided: nginx has replaced all workers of `before`, or has put its reason into `error`.
is_reload_decided() { # the master's pid
    local serving worker
    error=$(tail -c "+$((logged + 1))" "$log" 2>/dev/null | grep -aF "[emerg] $1#")
    # nginx tries a port five times.
    ! grep -qv '^$\|Address already in use' <<<"$error" || return 0
    error=
    find_nginx_workers "$1" || return 1
    for worker in $before; do
        [[ $serving != *" $worker "* ]] || return 1
    done
}

# Has nginx load its configuration, and returns once that is in effect. The signal alone proves nothing: an nginx that
# cannot open a port, as after a change from 0.0.0.0 to 127.0.0.1, goes on with all of its old configuration.
reload_nginx() { # the master's pid, its error log, what restarts it
    local started=$1 log=$2 logged before serving error=''
    # An nginx that has no workers yet may not handle the signal either.
    if wait_until "find_nginx_workers $1" nginx; then
        before=$serving
        logged=$(stat -c %s -- "$log" 2>/dev/null) || logged=0
        kill -HUP "$1" && wait_until "is_reload_decided $1" nginx && [ -z "$error" ] && return
    fi
    [ -z "$error" ] || say "${error%%$'\n'*}"
    say "the reload has not taken effect, so nginx keeps its old addresses, certificate and settings. Restart it: $3"
    return 1
}

# --- nginx.conf and what it includes ---------------------------------------------------------------

# nginx buffers a large body in a file, and a customer's file must reach no disk. Into DEPLOY_MEMORY a folder in memory,
# unless that is set. nginx creates the folder at each start, and as root gives it to the user of its workers.
find_memory() { # the folder's name
    if [ -n "${DEPLOY_MEMORY-}" ]; then
        return
    elif [[ -w /run && $(stat -f -c %T /run) == tmpfs ]]; then
        DEPLOY_MEMORY=/run/$1
    elif [ -w /dev/shm ]; then
        DEPLOY_MEMORY=/dev/shm/$1-$EUID
    else
        say "warning: /dev/shm is not writable, so nginx buffers customers' files on a disk: name a folder in memory in DEPLOY_MEMORY"
    fi
}

# The same for the nginx of nginx_command. An ordinary user gets no folder of their own, because systemd would remove
# it when they log out.
find_own_memory() {
    [[ $EUID -eq 0 || ! -w /dev/shm ]] || DEPLOY_MEMORY=${DEPLOY_MEMORY:-/dev/shm}
    find_memory rollcall-node-files
}

# Validates ROLLCALL_READ_LOG. Sets `log_edits`, a sed script that divides the access log in two.
read_log_setting() {
    case ${ROLLCALL_READ_LOG-no} in
    no) log_edits='' ;;
    yes) log_edits='s|^\( *access_log .*\)/access.log \(.*\);|\1/access.log \2_other;\n\1/reads.log \2_read;|' ;;
    *) fail 'ROLLCALL_READ_LOG must be yes or no' ;;
    esac
}

# Prints the folders of this process's control groups, of versions 1 and 2, and those above them, whose limits also hold.
control_groups() {
    local controllers path
    while IFS=: read -r _ controllers path; do
        while [[ $path == /?* ]]; do
            echo "/sys/fs/cgroup/$controllers$path"
            path=${path%/*}
        done
        echo "/sys/fs/cgroup/$controllers"
    done </proc/self/cgroup
}

# Into `workers` the number of nginx' workers. Its own `auto` counts all processors of the host, and each worker
# takes 14 MiB for its connections, twice during a reload.
count_nginx_workers() {
    local group quota period bytes limit limits=()
    workers=${ROLLCALL_NGINX_WORKERS-0}
    [[ $workers =~ ^0*([0-9]{1,3})$ ]] && workers=${BASH_REMATCH[1]} && [ "$workers" -le 256 ] ||
        fail "ROLLCALL_NGINX_WORKERS=$workers: a number from 0 to 256 is needed"
    [ "$workers" -eq 0 ] || return 0
    while read -r group; do
        quota='' period='' bytes=''
        read -r quota period <"$group/cpu.max" ||
            { read -r quota <"$group/cpu.cfs_quota_us" && read -r period <"$group/cpu.cfs_period_us"; }
        read -r bytes <"$group/memory.max" || read -r bytes <"$group/memory.limit_in_bytes"
        [[ ! $quota/$period =~ ^[0-9]+/[0-9]+$ ]] || limits+=($(((quota + period - 1) / period)))
        [[ ! $bytes =~ ^[0-9]{1,18}$ ]] || limits+=($((bytes >> 27)))
    done 2>/dev/null < <(control_groups)
    workers=8
    for limit in "$(OMP_NUM_THREADS='' OMP_THREAD_LIMIT='' nproc)" "${limits[@]}"; do
        [ "$limit" -ge "$workers" ] || workers=$((limit > 0 ? limit : 1))
    done
}

# Into `proxy_edits` the sed script for ROLLCALL_PROXIES. Only this setting needs nginx' module realip. A front is still
# known by its connection: it passes on its clients' headers, which must not turn its tries into separate requests.
read_proxies() {
    local proxy lines=''
    for proxy in ${ROLLCALL_PROXIES-}; do
        check_network ROLLCALL_PROXIES "$proxy"
        lines+="set_real_ip_from $proxy;\\n"
    done
    proxy_edits=${lines:+"s|^# real_ip_header|${lines}real_ip_recursive on;\\nreal_ip_header|; /^map .remote_addr .front /s|remote|realip_remote|"}
}

check_network() { # setting, value
    [[ $2 =~ ^[0-9a-fA-F.:]+(/[0-9]+)?$ ]] || fail "$1: $2 is not an address or network, such as 10.0.0.5 or 10.1.0.0/16"
}

# Writes them for this folder and address. A tls.conf that stands in the folder switches TLS on; names are
# the address's own, the public URL's and ROLLCALL_NAMES, beside this machine ROLLCALL_WATCHERS may ask how it is, and
# ROLLCALL_FRONTS are believed about requests. Each file is replaced whole: nginx may still be reading it for
# the last reload. The container sets DEPLOY_ANY_NAME, which admits every host name. nginx buffers customers' files
# in DEPLOY_MEMORY, if that is set.
write_edge() { # address:port, further sed script, another template than nginx.conf
    local tls='' names='' name watchers='' watcher fronts='' front own=${1%:*} limits='' files new workers proxy_edits log_edits
    count_nginx_workers
    files=$(ulimit -Hn) # more than this nginx may not have, and would say so at each start
    [[ ! $files =~ ^[0-9]+$ ]] || [ "$files" -ge 40000 ] ||
        limits="s/^\\(worker_rlimit_nofile\\) .*/\\1 $files;/; s/^\\( *worker_connections\\) .*/\\1 $((files * 4 / 5));/"
    [ ! -e "$dir/tls.conf" ] || tls='s|^# include tls.conf;|include tls.conf;|'
    read_urls
    read_proxies
    read_log_setting
    for name in "$own" $public_host ${ROLLCALL_NAMES-}; do
        name=${name,,}
        [[ $name =~ ^[a-z0-9.-]+$ || $name == "${own,,}" ]] ||
            fail "ROLLCALL_NAMES: $name is not a host name (letters, digits, - and .)"
        [[ $name =~ ^([0-9.]+|\[.*\]|localhost)$ || $names == *" $name 0;"* ]] ||
            names="$names\\n    $name 0;"
    done
    own=${own#[} own=${own%]}
    case $own in 0.0.0.0 | :: | *[!0-9a-fA-F.:]*) own='' ;; esac
    for watcher in $own ${ROLLCALL_WATCHERS-}; do
        check_network ROLLCALL_WATCHERS "$watcher"
        watchers="$watchers\nallow $watcher;"
    done
    for front in ${ROLLCALL_FRONTS-}; do
        [[ $front =~ ^[0-9]+(\.[0-9]+){3}$|^[0-9a-f]*:[0-9a-f:]+$ ]] ||
            fail "ROLLCALL_FRONTS: $front is not an address as nginx writes it, such as 10.0.0.5 or 2001:db8::5"
        fronts="$fronts\\n    $front 1;"
        watchers="$watchers\nallow $front;" # it asks its own clients who they are
    done
    new=$(mktemp -d "$dir/tmp/conf.XXXXXX") && cp -- "${3:-$here/../nginx.conf}" "$new/nginx.conf" &&
        cp -- "$here"/nginx/{listen,workers,fastcgi,retries,errors,problems,headers,log,guard,watchers,console,large}.conf "$new" &&
        sed -i "${DEPLOY_MEMORY:+s|/var/lib/rollcall/tmp/files|$DEPLOY_MEMORY|}
                s|/var/lib/rollcall|$dir|g; s|127\.0\.0\.1:8080|$1|; $tls
                $limits
                s|^worker_processes auto|worker_processes $workers|
                ${DEPLOY_ANY_NAME:+/^map .host .foreign_host /,/default/s|default 1|default 0|}
                s|^    localhost 0;|&$names|
                s|^    \"unix:\" 1;|&$fronts|
                s|^allow ::1;|&$watchers|
                $url_edits
                $proxy_edits
                $log_edits
                ${2-}" "$new"/{nginx,listen,workers,guard,watchers,large}.conf &&
        point_to_console "$new/console.conf" &&
        mv -f -- "$new"/*.conf "$dir" && rmdir -- "$new" || { rm -rf -- "$new"; return 1; }
}

# nginx interprets " and \ in a path, and has no escape for $. It reaches such a tree through a link.
point_to_console() { # console.conf
    local console=${here%/*}/app/console
    [[ $console != *[\"\\$]* ]] || { ln -sfT -- "$console" "$dir/console" && console=$dir/console; } || return
    sed -i "s|alias .*|alias \"$(sed 's/[&|]/\\&/g' <<<"$console")/\";|" "$1"
}

# Prints a sed script for write_edge, with which nginx asks the workers of several nodes, least busy first: those of a
# node that hangs stay busy. A node that fails a try is passed over for a second; when all of them are, they are asked
# all the same: that is what each one's second line is for. When one says nothing for longer than an election takes,
# another is asked; only SCIM writes wait longer (retries.conf).
# There is no upstream `limited`, because a node that hangs must be passed over by all requests alike.
edits_for_several_nodes() { # the workers' sockets…
    local socket servers='zone workers 64k;\n    least_conn;'
    for socket; do
        servers="$servers\n    server unix:$socket max_fails=1 fail_timeout=1s;"
        servers="$servers\n    server unix:$socket max_fails=0 backup;"
    done
    printf %s "/^upstream limited /,/^}/d; s| limited;| workers;|
        s|^ *server unix:.*|    $servers|
        s|^fastcgi_read_timeout .*|fastcgi_read_timeout 1s;\nfastcgi_next_upstream_tries $#;|
        s|^    1 1;|    0 1;|"
}

# Writes the tls.conf for ROLLCALL_HTTPS, or removes it. The key is in the file of the certificate, where
# `rollcallctl setup` puts it.
write_tls() { # address:port, or nothing
    [ -n "$1" ] || { rm -f -- "$dir/tls.conf"; return; }
    check_address ROLLCALL_HTTPS "$1"
    sed "s|^listen [^ ]*|listen $1|; s|/key\.pem|/certificate.pem|" "$here/nginx/tls.conf" >"$dir/tls.conf.new" &&
        mv -f -- "$dir/tls.conf.new" "$dir/tls.conf"
}

# --- small logs --------------------------------------------------------------------------------------

start_rotate() {
    become "$here/rotate" "$dir" </dev/null >>"$dir/log/rotate.log" 2>&1 &
    started=$!
    wait_until 'runs rotate' rotate
}

# --- who may ask -----------------------------------------------------------------------------------

# The workers' tokens: ROLLCALL_TOKENS, else the file `tokens` of the folder, where there is one.
find_tokens() {
    if [ -z "${ROLLCALL_TOKENS-}" ]; then
        unset ROLLCALL_TOKENS
        [ ! -e "$dir/tokens" ] || export ROLLCALL_TOKENS=$dir/tokens
    else
        [ -r "$ROLLCALL_TOKENS" ] || fail "ROLLCALL_TOKENS=$ROLLCALL_TOKENS: there is no such file to read"
        [[ $ROLLCALL_TOKENS == /* ]] || ROLLCALL_TOKENS=$(realpath -- "$ROLLCALL_TOKENS")
        export ROLLCALL_TOKENS
    fi
}

# Whoever reaches an address that is not this machine's alone must say who may ask there.
check_access() { # address:port
    [ "${ROLLCALL_OPEN_ACCESS-}" != yes ] || [ -z "${ROLLCALL_TOKENS-}" ] ||
        fail "ROLLCALL_OPEN_ACCESS=yes lets everybody in, but $ROLLCALL_TOKENS says who may ask: remove one of the two"
    if is_loopback "$1"; then
        [[ -n ${ROLLCALL_TOKENS-} || ${DEPLOY_TRIAL-} == yes || ${ROLLCALL_OPEN_ACCESS-} == yes ]] ||
            say "warning: there is no token file, so requests without a token are refused: put the second line of \`rollcallctl token NAME --role admin\` into $dir/tokens, and run \`up\` again. For a trial on your own machine, start with --trial"
        return 0
    fi
    [ -n "${ROLLCALL_TOKENS-}" ] || [ "${ROLLCALL_OPEN_ACCESS-}" = yes ] ||
        fail "--http $1 can be reached by other machines, and there are no tokens: put lines of \`rollcallctl token\` into $dir/tokens (or into the file that ROLLCALL_TOKENS names), or set ROLLCALL_OPEN_ACCESS=yes to let everybody in"
}

# What `rollcallctl tls issue` made for this node, in its folder as `peer-tls`, switches TLS between nodes
# on; ROLLCALL_PEER_TLS=accept is for the way there.
find_peer_tls() {
    [ -d "$dir/peer-tls" ] || return 0
    export ROLLCALL_PEER_TLS=${ROLLCALL_PEER_TLS-require}
    export ROLLCALL_PEER_CERT=${ROLLCALL_PEER_CERT-$dir/peer-tls/node.crt}
    export ROLLCALL_PEER_KEY=${ROLLCALL_PEER_KEY-$dir/peer-tls/node.key}
    export ROLLCALL_PEER_CA=${ROLLCALL_PEER_CA-$dir/peer-tls/ca.crt}
}

# --- restored folders ----------------------------------------------------------------------------

# `rollcallctl restore` leaves the files `restore` and `lock` in its --dir. If that was not the folder of a log, a
# first start would serve an empty directory and issue the old ids again. Looks in, below and just above `dir`.
check_restore_place() { # 1 at a first start, the folders of logs…
    local fresh=$1 file files record text
    shift
    for file in "${dir%/*}"/{,wal/}restore "$dir"/{,*/,*/*/,*/*/*/}restore; do
        [ -f "$file" ] && [ -f "${file%/*}/lock" ] && [[ " $* " != *" ${file%/*} "* ]] || continue
        text="$file was restored into a folder that no node reads"
        files=$file
        for record in "${file%/*}"/{restored,trial}; do
            [ ! -f "$record" ] || files="$record $files"
        done
        [ "$fresh" -eq 0 ] || fail "$text: mkdir -p $1 && mv $files $1/, or delete it to start without users"
        say "warning: $text, and is ignored: $dir has a log already"
    done
}

# Into `name` the cluster that a node's folder was restored for; false if no restore waits there.
read_restored_name() { # the node's folder
    [ -f "$1/wal/restore" ] &&
        [[ $("$bin/rollcallctl" check "$1/wal/restore" --checksums 2>&1) =~ \ cluster=\"?([^\ \"]+) ]] &&
        name=${BASH_REMATCH[1]}
}

# --- folders of release f6ed74a ------------------------------------------------------------------

# Whether a log has that release's format, by the magic of its hard state.
is_old_log() { grep -qsaF HRS2 "$1/hardstate" && ! grep -qaF HRS4 "$1/hardstate"; } # folder of the log

# Also if `migrate` was interrupted between its two renames.
needs_migration() { is_old_log "$1/wal" || [ -e "$1/wal.migrated" ]; } # the node's folder

refuse_unmigrated() { # script, the folders of nodes…
    local folder
    for folder in "${@:2}"; do
        ! needs_migration "$folder" ||
            fail "$folder has the format of release f6ed74a (0.1.0). Nothing was changed. Stop all nodes, and convert it with: $1 migrate --dir $dir"
    done
}

# --- one at a time -------------------------------------------------------------------------------

lock() {
    [ ! -L "$1/.lock" ] || fail "$1/.lock is a link: remove it"
    exec 9>>"$1/.lock" || fail "cannot write to $1"
    flock -w "$UP_SECONDS" 9 || fail "another deploy command works on $1; try again when it is done"
}

# --- processes -----------------------------------------------------------------------------------

# Into `line`; nothing for a process that has ended, a zombie included.
read_command_line() { # pid
    local words=()
    { mapfile -d '' -t words <"/proc/$1/cmdline"; } 2>/dev/null
    line=${words[*]:+"${words[*]} "}
}

# Whether a process runs: zombies do not. (Its command line says nothing in the midst of an exec.)
lives() { # pid
    local stat
    { read -r stat <"/proc/$1/stat"; } 2>/dev/null || return 1
    stat=${stat##*) }
    [[ ${stat%% *} != [ZX] ]]
}

# Whether a part runs: its pid file names a process, and that process is it. Its number is in `pid`.
runs() { # part
    read_pid "$1" && is_part "$1" "$pid" && is_program "$1" "$pid"
}

# Into `pid` what the pid file of a part says; empty when that is no number.
read_pid() { # part
    pid=
    { read -r pid <"$dir/${PID_FILE[$1]}"; } 2>/dev/null
    [[ $pid =~ ^[1-9][0-9]*$ ]] || { pid= && return 1; }
}

# Whether a process is ours and runs the program of a part, whatever its command line says.
is_program() { # part, pid
    local name=
    # shellcheck disable=SC2053 # the right side is a pattern
    [ -O "/proc/$2" ] && { read -r name <"/proc/$2/comm"; } 2>/dev/null && [[ $name == ${PROGRAM[$1]} ]]
}

is_part() { # part, pid
    local line
    read_command_line "$2"
    # shellcheck disable=SC2053 # the right side is a pattern
    [ -O "/proc/$2" ] && [[ $line == ${SIGN[$1]} ]]
}

# Into `left` the processes that the dead leader `pid` of a session left behind: workers whose master was
# killed. A pid file may be of before a reboot and its number be anybody's since: they are ours only if
# they run the part's program as this user with a file of this very folder open.
find_orphans() { # part, pid
    local file pattern
    left=()
    kill -0 -- "-$2" 2>/dev/null || return 0 # its process group is empty, as a rule: /proc is not read
    pattern=$(realpath -- "$dir" | sed 's/[][*?\\]/\\&/g')/*
    # After the name come state, parent, group and session.
    for file in $(grep -lsE "\) [^Z] [0-9]+ [0-9]+ $2 " /proc/[0-9]*/stat); do
        file=${file%/stat}
        is_program "$1" "${file#/proc/}" &&
            [ -n "$(find "$file/fd" -lname "$pattern" -print -quit 2>/dev/null)" ] || continue
        left+=("${file#/proc/}")
    done
}

# Makes room for a part that does not run: ends its orphans, removes its pid file and socket.
sweep() { # part
    local pid left file files=("$dir/${PID_FILE[$1]}")
    if read_pid "$1" && ! lives "$pid"; then
        find_orphans "$1" "$pid"
        if [ ${#left[@]} -gt 0 ]; then
            say "$1 was gone and left workers behind: ending ${left[*]}"
            kill -KILL "${left[@]}" 2>/dev/null
            for pid in "${left[@]}"; do
                wait_for_end "lives $pid" 5
            done
        fi
    fi
    case $1 in
    app) files+=("$dir/app.pid") ;;&
    app | redis | raft) [ ! -S "$dir/$1.sock" ] || files+=("$dir/$1.sock") ;;
    nginx) [ ! -S "$dir/front.sock" ] || files+=("$dir/front.sock") ;;
    esac
    for file in "${files[@]}"; do
        [ ! -e "$file" ] || rm -f -- "$file"
    done
}

# Redis and spawn-fcgi remove whatever has the name of their socket.
check_socket() { # part
    local socket=$dir/$1.sock
    [ ! -e "$socket" ] || [ -S "$socket" ] || fail "$socket is not a socket, and would be removed: move it away"
}

# Into `pid` the process of a part, looked for by its command line alone.
find_part() { # part
    local file
    for file in $(grep -lsF -- "$dir" /proc/[0-9]*/cmdline); do
        pid=${file//[!0-9]/}
        ! is_part "$1" "$pid" || return 0
    done
    return 1
}

# Stops a part that up started a moment ago, before it may have written its pid file.
stop_started() { # part
    sleep 0.2
    local pid
    runs "$1" || ! find_part "$1" || echo "$pid" >"$dir/${PID_FILE[$1]}"
    stop_part "$1"
}

# Whether a process is on its way through `become`, as a fork of `up`, setsid, or in the midst of an exec.
is_launching() { # pid
    local line name
    [ -O "/proc/$1" ] && lives "$1" && { read -r name <"/proc/$1/comm"; } 2>/dev/null || return 1
    [ "$name" != setsid ] || return 0
    read_command_line "$1"
    # The pid file may name a kernel thread by now, which has no command line either, and no program.
    [[ -z $line && -e /proc/$1/exe || $line == */node\ up\ * || $line == setsid\ * ]]
}

stop_part() { # part
    local pid left line
    ! read_pid "$1" || wait_for_end "is_launching $pid" "$DOWN_SECONDS"
    if runs "$1"; then
        kill -"${STOP_SIGNAL[$1]}" "$pid" 2>/dev/null
        # nginx would wait for those who wait for changes.
        [ "${STOP_SIGNAL[$1]}" != QUIT ] || wait_for_end "is_part $1 $pid" $((DOWN_SECONDS / 2)) || kill -TERM "$pid" 2>/dev/null
        if ! wait_for_end "is_part $1 $pid" "$DOWN_SECONDS"; then
            say "$1 (pid $pid) did not stop within $DOWN_SECONDS s: killing it"
            find_orphans "$1" "$pid"
            kill -KILL "$pid" "${left[@]}" 2>/dev/null
        fi
        wait_for_end "is_part $1 $pid" 5 || { say "$1 (pid $pid) cannot be stopped"; return 1; }
    elif [ -n "$pid" ] && is_program "$1" "$pid" && read_command_line "$pid" && [ -n "$line" ]; then
        say "$1 (pid $pid) of $dir/${PID_FILE[$1]} was not started from this folder and is left alone: $line"
        return 1
    fi
    sweep "$1"
}

# --- waiting -------------------------------------------------------------------------------------

pause() { ! read -r -t 0.02 -u 7; }

# Waits until the command holds; gives up when a process of `started` dies first, or after UP_SECONDS.
wait_until() { # command, part
    local end=$((SECONDS + UP_SECONDS)) process
    while ! $1; do
        for process in $started; do lives "$process" || return 1; done
        if [ $SECONDS -ge $end ]; then
            say "$2: no answer within $UP_SECONDS s ($1)"
            return 1
        fi
        pause
    done
}

# Waits until the command holds no more, so many seconds at most.
wait_for_end() { # command, seconds
    local end=$((SECONDS + $2))
    while $1; do
        [ $SECONDS -lt $end ] || return 1
        pause
    done
}

# A job can miss a signal, so the signal is repeated.
end_job() { # pid
    trap '' INT TERM HUP
    while lives "$1" && kill "$1" 2>/dev/null; do sleep 0.1; done
}

# Bash 5.2 can drop a trapped signal that arrives during a command substitution. So a job does the work, and this
# process only waits.
interruptibly() { # function
    trap 'end_job $!; exit 130' INT TERM HUP
    "$1" &
    wait $!
}

# A job's handler of signals. It ignores further ones, which would cut its EXIT trap short.
exit_interrupted() {
    trap '' INT TERM HUP
    exit 130
}

# A Google source can be connected once the node has the key's client id. That takes a leader with the same key, and
# a cluster whose nodes all know sources, so the wait is short and its failure is only a warning.
await_google() { # the folders of nodes…
    local folder pid log end=$((SECONDS + 10))
    for folder; do
        log=$folder/log/connector.log
        { read -r pid <"$folder/connector.pid"; } 2>/dev/null || continue
        while lives "$pid" && grep -qsF "pid=$pid event=connector_up" "$log" && ! grep -qsF "pid=$pid event=google_on" "$log"; do
            [ $SECONDS -lt $end ] || { say "warning: Google is not on yet: all nodes need this release and the key ($log)"; return; }
            pause
        done
    done
}

mark_log() { # part
    log_start=0
    [ ! -s "$dir/log/$1.log" ] || log_start=$(stat -c %s -- "$dir/log/$1.log")
}
new_log() { tail -c "+$((log_start + 1))" "$dir/log/$1.log" 2>/dev/null; } # part
show_log() { # part
    say "$1 says:"
    new_log "$1" | tail -n 10 | sed 's/^/    /' >&2
}

# Whether GET path is answered with 200. Into `refusal` the headers and the body of another answer.
answers() { # address:port, path
    local host=${1%:*} port=${1##*:} status=
    host=${host#[} host=${host%]}
    refusal=
    case $host in 0.0.0.0) host=127.0.0.1 ;; ::) host=::1 ;; esac
    {
        exec 8<>"/dev/tcp/$host/$port" &&
            printf 'GET %s HTTP/1.0\r\nHost: localhost\r\n\r\n' "$2" >&8 &&
            read -r -t 5 _ status _ <&8 && [ "$status" != 200 ] && read -r -t 1 -d '' refusal <&8
        exec 8>&-
    } 2>/dev/null
    [ "$status" = 200 ]
}

# --- ports ---------------------------------------------------------------------------------------

# Fails when something listens there already, and says who, where that can be known.
port_free() { # address:port, the option that chooses it, a process whose listeners do not count
    local host=${1%:*} hex table words who line
    printf -v hex %04X "${1##*:}"
    for table in /proc/self/net/tcp /proc/self/net/tcp6; do # /proc/net is hidden from units
        # Listeners (state 0A) come first. The connections after them, many on a busy host, are not read.
        while read -r -a words; do
            same_host "$host" "${words[1]%:*}" "${1##*:}" || continue
            [[ -z ${3-} || -z $(find "/proc/$3/fd" -lname "socket:\[${words[9]}\]" 2>/dev/null) ]] || continue
            who=$(find /proc/[0-9]*/fd -lname "socket:\[${words[9]}\]" 2>/dev/null | head -n 1 | cut -d/ -f3)
            read_command_line "${who:-none}"
            fail "$1 is taken${who:+" by pid $who (${line:0:80})"}; choose another with $2"
        done < <(sed -n "1d; /:0000 0A /!q; /:$hex /p" "$table" 2>/dev/null)
    done
}

# Whether a listener on the kernel's hexadecimal address certainly keeps us from listening on `host`. Where that is
# not known, as for most names, the part's own bind decides.
same_host() { # host, the listener's address, port
    local ours=00000000
    case $1/$2 in
    '[::]'/*) [ ${#2} -eq 32 ] ;;
    '[::1]'/*) [[ $2 =~ ^0{24}0[01]0{6}$ ]] ;;
    '['*) [[ $2 =~ ^0{32}$ ]] ;;
    */$ours$ours$ours$ours) (: <>"/dev/tcp/127.0.0.1/$3") 2>/dev/null ;; # [::] may take IPv4, too
    0.0.0.0/*) [ ${#2} -eq 8 ] ;;
    *)
        [[ ! ${1/#localhost/127.0.0.1} =~ ^([0-9]+)\.([0-9]+)\.([0-9]+)\.([0-9]+)$ ]] ||
            printf -v ours %02X%02X%02X%02X "${BASH_REMATCH[4]}" "${BASH_REMATCH[3]}" "${BASH_REMATCH[2]}" "${BASH_REMATCH[1]}"
        [[ $2 == 00000000 || $2 == "$ours" ]]
        ;;
    esac
}
