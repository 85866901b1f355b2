# The procedures of docs/operate that tests/installed/run types from their pages. Sourced.
# shellcheck shell=bash disable=SC2154,SC2016 # The sourcing script sets variables, and hosts expand their own.

# Types the first block of commands on the page that contains the text, after replacing one part of it.
typed() { # number of the host, page, text, [part, replacement]
    local block
    block=$(awk -v RS= -v text="$3" '/^    / && index($0, text) { print; exit }' "docs/operate/$2.md")
    [ -n "$block" ] || { echo "$2.md lacks: $3"; return 1; }
    at "$1" "set -ex; ${block//"${4-}"/"${5-}"}"
}

status_is() { # status, number of the host, path
    [ "$(at "$2" "curl -s -o /dev/null -w '%{http_code}' -H 'Authorization: Bearer $token' localhost:8080$3")" = "$1" ]
}

operator_gets_a_token() {
    local token line
    { read -r token && read -r line; } < <(typed 1 secure 'rollcallctl token' 2>/dev/null)
    expect "an operator's token is added" at 1 "echo '${line-}' >>/etc/rollcall/tokens"
    expect 'and loaded' typed 1 secure 'reload rollcall-app'
    expect 'it works' within 10 status_is 200 1 /metrics
    expect 'its line is removed' at 1 'sed -i /alice/d /etc/rollcall/tokens && systemctl reload rollcall-app'
    expect 'which revokes it' within 10 status_is 401 1 /metrics
}

# A folder stands for the bucket. The key is that of `backups_are_taken`.
backups_are_verified() {
    expect 'rclone takes the place of the copy command' at 1 'apt install rclone && install -d -o rollcall /bucket &&
        echo RCLONE_CONFIG_VAULT_TYPE=local >/etc/rollcall/backup-copy.env &&
        sed -i /^ROLLCALL_BACKUP_COPY=/d /etc/rollcall/rollcall.conf'
    expect 'the bucket is named' typed 1 backup vault:BUCKET BUCKET /bucket
    expect 'root verifies a backup' typed 1 backup --verify --verify '--verify <backup.key'
    expect 'which is in the bucket' at 1 'ls /bucket/rollcall/*.age'
    expect 'another key fails' eval '! typed 1 backup --verify --verify "--verify < <(age-keygen)"'
    expect 'no file of root is left' at 1 '! find /bucket /home/vault /var/lib/rollcall/wal -user root | grep .'
}

# Host one has lost its majority: two is an empty machine, and three has the data of a removed member.
# The backup is the last one of `backups_are_verified`.
cluster_is_restored() {
    local host
    expect 'the last host serves nobody' within 30 status_is 503 1 /readyz
    expect 'a new machine gets the package' typed 2 upgrade 'apt install ./'
    expect 'a scheduled backup is decrypted' typed 1 restore FILE.age FILE.age '$(ls /bucket/rollcall/*.age | tail -n 1)'
    expect 'and restored beside the old data' typed 1 restore 'restore - --dir'
    for host in 1 3; do
        expect "host $host sets its data aside" typed $host restore wal.old
    done
    expect 'the restored data is moved in, and a new cluster is set up' typed 1 restore 'setup --hosts'
    for host in 2 3; do
        expect "host $host loads its file" typed $host restore 'setup --join' host-2 host-$host
    done
    expect 'HTTPS is set up again' at 1 'rollcallctl setup --certificate certificate.pem --key key.pem'
    for host in 1 2 3; do
        expect "host $host starts" typed $host restore 'enable --now'
    done
    expect 'the new cluster has a leader' within 30 typed 1 restore 'member list'
    for host in 1 2 3; do
        expect "host $host has the users of the backup, and takes the old token" within 30 has $host Alice
    done
    expect 'later users are gone' eval '[ "$(ask 3 "/users?prefix=rebooted")" = "[]" ]'
    expect 'it takes writes' within 30 enrol 2 restored
    expect 'and speaks HTTPS' speaks_https
    expect 'a backup of it is taken' typed 2 backup 'backup rollcall.backup'
    for host in 1 2 3; do
        expect "host $host is in order" at $host 'rollcallctl setup --check'
    done
}
