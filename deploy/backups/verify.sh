# `deploy/backup --verify` proves the way back: it takes a backup, copies it, fetches that file from the remote,
# decrypts it with the key from standard input, and checks it. With ROLLCALL_BACKUP_FULL_S, it does so with a full
# backup and a file of changes, which it merges.
#
# Only a remote can be read back. With a copy command, or a folder on another disk, the local file is checked, and the
# last line says so. Backups that stay on the log's disk fail.
#
# An operator repeats this command until the settings are right, so it removes no backup, here or in the remote,
# unless space is short. The next scheduled backup does that.
# shellcheck shell=bash disable=SC2154,SC2015,SC2034 # deploy/backup shares the variables, and `fail` follows any failure

# Exports the lines NAME=VALUE of a unit's EnvironmentFile. A value may be quoted, and is never run.
export_settings() { # file
    local line name value
    [ -e "$1" ] || return 0
    [ -r "$1" ] || fail "cannot read $1: run this as root"
    while read -r line || [ -n "$line" ]; do
        [[ $line =~ ^([A-Za-z_][A-Za-z0-9_]*)[[:blank:]]*=[[:blank:]]*(.*[^[:space:]])? ]] || continue
        name=${BASH_REMATCH[1]} value=${BASH_REMATCH[2]}
        case $value in
        \'*\') value=${value:1:-1} ;;
        \"*\") value=$(printf %s "${value:1:-1}" | sed -E 's/\\(["\\`$])/\1/g') ;;
        *\\*) value=$(printf %s "$value" | sed -E 's/\\(.)/\1/g') ;;
        esac
        export "$name=$value"
    done <"$1"
}

# On an installed host, the script starts again with the settings and the user of rollcall-backup-copy.service.
enter_service() { # the script's arguments…
    local owner group is_installed=no
    [[ -n ${ROLLCALL_DIR-}${ROLLCALL_BACKUP_DIR+set} || ! -e /etc/rollcall/rollcall.conf ]] || is_installed=yes
    if [[ -z $folder || $is_installed == yes ]]; then
        [ $is_installed = no ] || export ROLLCALL_BACKUP_DIR=/var/lib/rollcall/backups # The settings may replace it.
        export_settings /etc/rollcall/rollcall.conf
        export_settings /etc/rollcall/backup-copy.env
        [[ ${ROLLCALL_BACKUP_DIR-} != /* ]] || exec "$here/backup" "$@"
    elif [[ $EUID -eq 0 && -d $log && ! -O $log ]]; then
        read -r owner group < <(stat -Lc '%u %g' -- "$log")
        exec env -C / -u XDG_CONFIG_HOME "HOME=$(getent passwd "$owner" | cut -d: -f6)" \
            setpriv --reuid "$owner" --regid "$group" --init-groups -- "$here/backup" "$@"
    fi
}

# A set-up ends with this command, so the node may still be starting.
await_node() {
    local end=$((SECONDS + 20))
    until (find_series) 2>/dev/null || ((SECONDS >= end)); do sleep 0.5; done
}

check_taken() { # name, its file, the file of its base if it has one
    local base_path=$3
    { ! is_changes "$1" || check_changes "$1" "$2"; } && check_backup "$1" "$2" || fail "$fault"
}

fetch_copy() { # name, the file to write
    ! is_on_disk_of_data || (($(used_kib "$folder/$1") <= $(allowance_kib))) ||
        fail "$1 was copied, but $folder has too little space left to fetch it: enlarge the disk"
    download "$cluster/$1" "$2" || fail "$1 was copied, but cannot be fetched: let the key of $remote_label read"
}

verify_remote() { # name, that of its base or nothing
    copy 1 || exit
    fetched=$folder/.$series.fetched # The lock of copies is still held, and protects this file.
    trap 'rm -f -- "$fetched"{,.base}' EXIT
    [ -z "$2" ] || fetch_copy "$2" "$fetched.base"
    fetch_copy "$1" "$fetched"
    check_taken "$1" "$fetched" "$fetched.base"
    ! has_rival || fail "the backup is readable, but \`rollcallctl doctor\` has a problem. $(cut -d' ' -f2- "$findings")"
    say "verified $cluster/$1: it came back from $remote_label, and is readable (users: $users)"
}

verify_local() { # name, that of its base or nothing
    check_taken "$1" "$folder/$1" "$folder/$2"
    if is_copying_on; then
        copy 1 || exit
    elif is_on_disk_of "$log"; then
        fail "$folder/$1 is readable, but would be lost with the node's disk: set ROLLCALL_BACKUP_REMOTE"
    fi
    say "verified only the local file $folder/$1 (users: $users). Without ROLLCALL_BACKUP_REMOTE, fetch and check" \
        'the copy at your other site yourself'
}

# Each backup later pushes an older one out, so an attempt with a wrong key takes none.
check_key() {
    local said
    said=$(with_plaintext probe.age <(age "${recipients[@]/#/--recipient=}" </dev/null) cat 2>&1)
    ! blames_key "$said" || fail 'the key does not decrypt the backups: give the secret key of one of ROLLCALL_BACKUP_RECIPIENTS'
}

# For the same reason, an attempt takes no backup while the waiting ones cannot be copied.
check_copying() {
    ! lacks_recipients || (check_remote) || exit
    if is_copying_on && [ -d "$folder" ]; then (copy 1) || exit; fi
}

verify() {
    local keep=99999999 base # `take` and `thin_remote` read `keep`.
    ! is_trial || fail 'this node is a trial, which copies no backups: verify the real cluster'
    if [ ${#recipients[@]} -gt 0 ]; then
        read_secret_key
        check_key
    else
        say "warning: the backups are not encrypted, because ROLLCALL_BACKUP_RECIPIENTS is empty"
    fi
    await_node
    check_copying
    take_lock --wait 3600
    take </dev/null
    ((full_s == 0)) || take changes </dev/null
    trap - EXIT # The copy releases the lock, and the next backup has the same partial file.
    base=$(bases_of <<<"$taken")
    if [ -n "$remote" ]; then verify_remote "$taken" "$base"; else verify_local "$taken" "$base"; fi
}
