# An S3 server for chart.sh and one-host.sh: SeaweedFS with the buckets `backups` and `others`, and keys for the first.
# shellcheck shell=bash disable=SC2154,SC2317

# Containers reach the test's servers at this address. Their network namespace has no route to anything else.
host=192.0.2.1

bucket_settings() {
    echo ROLLCALL_BACKUP_REMOTE=vault:backups
    printf 'RCLONE_CONFIG_VAULT_%s\n' TYPE=s3 PROVIDER=Other "ENDPOINT=http://$host:8333" REGION=us-east-1 \
        ACCESS_KEY_ID=rollcall SECRET_ACCESS_KEY=secret-of-rollcall
}

with_bucket_key() { # command…
    local settings
    mapfile -t settings < <(bucket_settings)
    env -i "${settings[@]}" RCLONE_CONFIG=/dev/null RCLONE_RETRIES=1 RCLONE_LOW_LEVEL_RETRIES=1 "PATH=$PATH" "$@"
}
as_owner() { with_bucket_key RCLONE_CONFIG_VAULT_{ACCESS_KEY_ID=owner,SECRET_ACCESS_KEY=secret-of-owner} "$@"; } # command…

# Its parts talk through sockets with fixed names in /tmp, so it gets a /tmp of its own. That may hide this tree.
run_seaweedfs() {
    cd "$(mktemp -d -p /dev/shm)" && cp "$services/weed" "$work/s3.json" . || return 1
    exec unshare --mount sh -c "mount -t tmpfs seaweedfs /tmp && exec ./weed server -dir /tmp -ip $host -volume.port 8334 \
        -volume.max 100 -master.volumeSizeLimitMB 16 -master.telemetry=false -s3 -s3.config s3.json"
}

start_bucket() {
    ip address add $host dev lo || return 1
    cat >"$work/s3.json" <<END
{"identities": [
  {"name": "owner", "credentials": [{"accessKey": "owner", "secretKey": "secret-of-owner"}], "actions": ["Admin"]},
  {"name": "rollcall", "credentials": [{"accessKey": "rollcall", "secretKey": "secret-of-rollcall"}],
   "actions": ["List:backups", "Read:backups", "Write:backups"]},
  {"name": "reader", "credentials": [{"accessKey": "reader", "secretKey": "secret-of-reader"}],
   "actions": ["List:backups", "Read:backups"]}
]}
END
    run_seaweedfs >"$work/s3.log" 2>&1 &
    within 60 as_owner rclone copy "$work/s3.json" vault:others || { tail "$work/s3.log"; return 1; }
    as_owner rclone mkdir vault:backups
}
