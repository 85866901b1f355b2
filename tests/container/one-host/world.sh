# What surrounds the host: pebble stands for Let's Encrypt, and Caddy's image is made here.
# shellcheck shell=bash disable=SC2154,SC2034,SC2317

is_denied() { with_bucket_key rclone "$@" 2>&1 | grep AccessDenied; }

start_pebble() {
    printf '127.0.0.1 localhost\n%s %s\n' "$host" "$domain" >hosts && mount --bind hosts /etc/hosts &&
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

# With --rm, podman tells Compose the exit code 0. So the container is removed here, and its log and settings are kept
# for `key_is_nowhere`.
compose_run() { # arguments of Compose…
    local word words=() code
    for word; do words+=("${word/#--rm/--name=one-off}"); done
    "${terminal[@]}" docker-compose "${words[@]}"
    code=$?
    { podman logs one-off && podman inspect one-off && podman rm --force one-off; } >>"$home/one-off.log" 2>&1
    return $code
}

terminal=()
docker() {
    case $* in
    compose*' run --rm '*) compose_run "${@:2}" ;;
    compose*) "${terminal[@]}" docker-compose "${@:2}" ;;
    *) podman "$@" ;;
    esac
}

start_world() {
    start_engine
    step 'an S3 server starts' start_bucket
    step 'its key opens and creates no other bucket' eval 'is_denied lsf vault:others && is_denied mkdir vault:more'
    step 'a certificate authority starts' start_pebble
    step 'Caddy has an image' make_caddy_image
}
