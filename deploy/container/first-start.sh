# What the entry does with an empty volume: it founds a cluster only if ROLLCALL_BACKUP_REMOTE has no backups, and
# restores one only if ROLLCALL_RESTORE names it. It never writes to the remote.
#
# - A node with ROLLCALL_MEMBERS or ROLLCALL_JOIN skips all this. Any other exits without a listing within 30 s.
# - ROLLCALL_CLUSTER must be a name without backups, so that settings left from an earlier restore bring back nothing
#   old.
# - If the newest file is damaged, or several clusters have used the name, the start ends and lists files to choose
#   from.
# - An interrupted restore begins again at the next start.
# shellcheck shell=bash disable=SC2154,SC2013,SC2015 # the entry sets the variables, and names have no blanks

# Reads a listing. Backups lie at its top if the setting names a cluster's folder, or if a copy command wrote them.
refuse_loose_backups() {
    local file
    file=$(grep -Ex "$BACKUP_NAME" | sort_by_time | tail -n 1)
    [ -z "$file" ] || fail "the volume is empty, but $remote_label has backups outside a cluster's folder, up to $file." \
        "Nothing is started: remove the cluster's name from the end of ROLLCALL_BACKUP_REMOTE, or move the files into a" \
        'folder with that name'
}

# Into `backups` a line CLUSTER/FILE for each backup of the remote.
list_remote() {
    local files advice='check ROLLCALL_BACKUP_REMOTE, the variables of rclone, and that the key may list'
    files=$(timeout -k 1 30 "${RCLONE[@]}" lsf --recursive --max-depth 2 --files-only --low-level-retries 3 "$remote")
    case $? in
    0)
        backups=$(grep -Ex "[A-Za-z0-9._-]+/$BACKUP_NAME" <<<"$files" | sort_by_time)
        [ -n "$backups" ] || refuse_loose_backups <<<"$files"
        return 0
        ;;
    3) advice='no such bucket or folder exists; correct ROLLCALL_BACKUP_REMOTE, or create it for a first cluster' ;;
    124 | 137) advice="it gave no listing in 30 s; $advice" ;;
    esac
    fail "the volume is empty, and $remote_label cannot be listed, so nothing is started: $advice"
}

backups_of() { grep "^${1//./\\.}/" <<<"$backups"; } # cluster

# Prints the backups that may be a cluster's newest: each node's last by time, and its last by serial number. These
# differ if its clock was wrong, or if its numbers began again.
candidates_of() { # cluster
    # shellcheck disable=SC2016 # a program of awk
    local last_of_each='{ last[$(NF - 3), $(NF - 2)] = $0 } END { for (series in last) print last[series] }'
    {
        backups_of "$1" | awk -F- "$last_of_each"
        backups_of "$1" | LC_ALL=C sort | awk -F- "$last_of_each"
        # This host's own clock may be behind, so a time in the future counts too.
        backups_of "$1" | awk -F- '{ print $NF, $0 }' | LC_ALL=C sort | cut -d' ' -f2 | awk -F- "$last_of_each"
    } | sort_by_time | uniq
}

unused_name() { # a cluster's name
    local stem=${1:0:56} number=2
    [[ ! $stem =~ ^(.+)-[0-9]+$ ]] || stem=${BASH_REMATCH[1]}
    while backups_of "$stem-$number" >/dev/null; do number=$((number + 1)); done
    echo "$stem-$number"
}

# Ends the start with each cluster's newest backup, and the settings that restore it.
refuse_with_choices() { # reason
    local cluster files key
    say "$1. Nothing is started. These are each cluster's newest, with the settings that restore it:"
    for cluster in $(cut -d/ -f1 <<<"$backups" | sort -u); do
        files=$(candidates_of "$cluster") key=''
        [[ $files != *.age* ]] || key=' ROLLCALL_RESTORE_KEY=AGE-SECRET-KEY-1…'
        say "  ${files//$'\n'/ or }"
        say "    ROLLCALL_RESTORE=$cluster ROLLCALL_CLUSTER=$(unused_name "$cluster")$key"
    done
    fail 'if the old volume still exists, mount it at /data instead. A new, empty cluster needs a remote folder without backups'
}

refuse_with_files() { # reason, CLUSTER[/FILE]
    local file
    say "$1. Nothing was restored. To choose a file yourself, set one of these:"
    for file in $({ backups_of "${2%%/*}" | tail -n 5 && candidates_of "${2%%/*}"; } | sort_by_time | uniq); do
        [ "$file" = "$2" ] || say "    ROLLCALL_RESTORE=$file"
    done
    exit 1
}

# Prints the downloaded file. Its key passes only through a pipe.
plaintext() { # CLUSTER/FILE
    if [[ $1 == *.age ]]; then
        age --decrypt --identity <(echo "$restore_key" | grep -oE 'AGE-SECRET-KEY-1[A-Z0-9]+') "$download"
    else
        cat "$download"
    fi
}

# Downloads and checks a backup. Into `index` the last entry of the log that it holds.
fetch() { # CLUSTER/FILE
    local said
    [[ $1 != *.age || $restore_key == *AGE-SECRET-KEY-1[A-Z0-9]* ]] ||
        fail "$1 is encrypted: set ROLLCALL_RESTORE_KEY to the line AGE-SECRET-KEY-1… of your key file"
    say "fetching $1"
    rm -f "$download"
    "${RCLONE[@]}" copyto "$remote_top$1" "$download" && [ -f "$download" ] ||
        fail "$1 cannot be fetched: check that the key may read and that the volume has room, and start again"
    if said=$({ plaintext "$1" | rollcallctl check - --bounded; } 2>&1) && [[ $said =~ \ index=([0-9]+) ]]; then
        index=${BASH_REMATCH[1]}
        return 0
    fi
    [[ $said != *@(no identity matched|malformed secret key)* ]] ||
        refuse_with_files "ROLLCALL_RESTORE_KEY does not decrypt $1: set the private key of one of its recipients" "$1"
    echo "$said"
    refuse_with_files "$1 is damaged, or from a newer release" "$1"
}

# Downloads a cluster's newest backup, and puts its name into `file`. The log's index decides, which no clock affects.
fetch_newest() { # cluster
    local candidate index highest=0
    [ "$(backups_of "$1" | awk -F- '{ print $(NF - 3) }' | sort -u | wc -l)" -eq 1 ] ||
        refuse_with_files "several clusters have used the name $1, and the last may have begun empty" "$1"
    for candidate in $(candidates_of "$1"); do
        fetch "$candidate"
        ((index < highest)) || file=$candidate highest=$index
    done
    [ "$file" = "$candidate" ] || fetch "$file"
}

# ROLLCALL_RESTORE may be left from an earlier loss, and the last backups may have missed their copy.
warn_of_later_backups() { # CLUSTER/FILE
    local name=${1#*/} latest=${backups##*$'\n'}
    [ "${latest%/*}" = "${1%/*}" ] || say "warning: another cluster has a later backup: $latest"
    latest=$(find "$ROLLCALL_BACKUP_DIR/" -maxdepth 1 -name "${name%-*-*}-*" -printf '%f\n' 2>/dev/null | sort | tail -n 1)
    [[ ! $latest > $name || $backups == *"$latest"* ]] ||
        say "warning: $ROLLCALL_BACKUP_DIR/$latest is later, and was never copied; the command \`restore\` takes such a file"
}

restore_from_remote() { # CLUSTER[/FILE]
    local name=${ROLLCALL_CLUSTER:-rollcall} download=$dir/tmp/download file=$1 index options=()
    [ -n "$backups" ] || fail "ROLLCALL_RESTORE is set, but $remote_label has no backups: correct ROLLCALL_BACKUP_REMOTE"
    ! backups_of "$name" >/dev/null ||
        refuse_with_choices "the volume is empty, and ROLLCALL_CLUSTER must be a name without backups, but $name has some"
    cut -d/ -f1 <<<"$backups" | grep -Fx -- "${1%%/*}" >/dev/null ||
        refuse_with_choices "ROLLCALL_RESTORE: $remote_label has no backups of that cluster"
    if [[ $1 == */* ]]; then
        grep -qFx -- "$1" <<<"$backups" || refuse_with_files "ROLLCALL_RESTORE: $remote_label has no file $1" "$1"
        fetch "$file"
    else
        fetch_newest "$1"
    fi
    [ "${ROLLCALL_RESTORE_IGNORE_CLOCK-}" != yes ] || options=(--ignore-clock)
    plaintext "$file" | replace_data "$name" - "${options[@]}" 2>&1 |
        sed 's/give --ignore-clock/set ROLLCALL_RESTORE_IGNORE_CLOCK=yes/; /event=restore_ready/s/ text=.*//' ||
        fail "$file was not restored"
    rm -f "$download"
    warn_of_later_backups "$file"
    say "restored $file as cluster $name. Webhooks and sources are paused: follow \"After a restore\" in" \
        'docs/operate/backup.md. Remove ROLLCALL_RESTORE and ROLLCALL_RESTORE_KEY, and keep ROLLCALL_CLUSTER'
}

# Succeeds if the node may start. It runs in a process of its own.
check_first_start() {
    local backups wanted
    set -o pipefail
    wanted=$(tr -d '[:space:]' <<<"${ROLLCALL_RESTORE-}")
    if has_data; then
        [ -z "$restore_key" ] ||
            say 'warning: ROLLCALL_RESTORE_KEY is still set, so whoever reads the settings can decrypt the backups: remove it'
        [ -z "$wanted" ] || say 'ROLLCALL_RESTORE is ignored, because the volume has data'
    elif [ -n "${ROLLCALL_MEMBERS-}${ROLLCALL_JOIN-}" ]; then
        [ -z "$wanted" ] || say 'warning: ROLLCALL_RESTORE is ignored, because a member fetches its data from the others'
    elif [ -z "$remote" ]; then
        [ -z "$wanted" ] || fail 'ROLLCALL_RESTORE needs ROLLCALL_BACKUP_REMOTE, which has the backups'
    else
        list_remote
        if [ -n "$wanted" ]; then
            restore_from_remote "${wanted%/}"
        elif [ -n "$backups" ]; then
            refuse_with_choices "the volume is empty, but $remote_label has backups"
        else
            say "$remote_label has no backups, so a new cluster is founded"
        fi
    fi
}
