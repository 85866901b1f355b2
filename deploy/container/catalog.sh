# Finds the backups that a container could restore, and shows them. It never writes to the remote.
#
# Every backup is called CLUSTER/FILE. The local folder has no names of clusters, so a local file takes the name that
# its cluster id has in the remote or in the volume's present or former data. Failing that, the id is the name.
# shellcheck shell=bash disable=SC2154,SC2034,SC2013 # the entry's files share the variables, and names have no blanks

backups='' remote_backups='' # oldest first
loose_backups=''             # those at the top of the remote, outside any cluster's folder
records='' record_paths=''   # the readable records of restores, and the files that should hold one
read -rd '' backup_dir <<<"${ROLLCALL_BACKUP_DIR-$DEPLOY_BACKUP_DIR}"

# Fills the lists from the remote. After a failure, `fault` has the reason.
list_remote() {
    local files advice='check ROLLCALL_BACKUP_REMOTE, the variables of rclone, and that the key may list'
    fault='ROLLCALL_BACKUP_REMOTE is not set'
    [ -n "$remote" ] || return
    files=$(ask_remote "${LIST_FILES[@]}")
    case $? in
    0)
        remote_backups=$(matching "$CLUSTER_NAME/$BACKUP_NAME" <<<"$files" | sort_by_time)
        backups=$remote_backups
        loose_backups=$(matching "$BACKUP_NAME" <<<"$files" | sort_by_time)
        record_paths=$(matching "$RECORD_PATH" <<<"$files")
        [ -z "$record_paths" ] || records=$(ask_remote "${PRINT_RECORDS[@]}" | matching "$RECORD")
        return 0
        ;;
    3) advice='no such bucket or folder exists; correct ROLLCALL_BACKUP_REMOTE, or create it for a first cluster' ;;
    124 | 137) advice="it gave no listing in 30 s; $advice" ;;
    esac
    fault="$remote_label cannot be listed: $advice"
    return 1
}

# --- the volume ------------------------------------------------------------------------------------

local_files() {
    [ ! -d "$backup_dir" ] || find "$backup_dir/" -maxdepth 1 -type f -printf '%f\n' | matching "$BACKUP_NAME"
}

former_folders() { find /data "$dir" -maxdepth 1 -type d -regex ".*/\.?before-[A-Za-z0-9._-]+\.[A-Za-z0-9]+" 2>/dev/null; }

is_trial_id() { [ -e "$backup_dir/.rollcall-$1.trial" ]; } # id

# Prints nothing for a log that never ran. If a log is too damaged to tell, the name of its last backup has the id.
id_of_log() { # the log's folder
    {
        rollcallctl wal dump "$1" | sed -nE '/^hardstate .* cluster_id=/ { s/.* cluster_id=(.{12}).*/\1/p; q }'
        cluster_ids <"$1/backup-serial"
    } 2>/dev/null | sed -n 1p
}

# Prints a line "ID NAME LOG" for the volume's present data, and for each that a restore has set aside.
local_clusters() {
    local folder id name
    for folder in "$dir" $(former_folders); do
        id=$(id_of_log "$folder/wal")
        name=$(grep -sEx -m 1 "$CLUSTER_NAME" "$folder/cluster")
        [ -z "$id" ] || echo "$id ${name:-$id} $folder/wal"
    done
}

local_records() {
    local id name log
    local_clusters | while read -r id name log; do
        [ ! -e "$log/restored" ] || record_of_log "$log" "$name/rollcall-$id-0"
    done | matching "$RECORD"
}

# Reads backups or records, and omits those of trials.
without_trials() {
    local line
    while read -r line; do
        [[ $line =~ /rollcall-([0-9a-f]{12}) ]] && ! is_trial_id "${BASH_REMATCH[1]}" && echo "$line"
    done
}

add_local_backups() {
    local id name clusters known
    clusters=$(local_clusters)
    known=$(local_records | without_trials)
    for id in $(local_files | cluster_ids); do
        name=$(printf '%s\n' "$remote_backups" "$records" | with_id "$id" | sed -n '1s,/.*,,p')
        [ -n "$name" ] || name=$(grep -m 1 "^$id " <<<"$clusters" | cut -d' ' -f2)
        backups+=$'\n'$(local_files | with_id "$id" | sed "s,^,${name:-$id}/,")
        records+=$'\n'$(with_id "$id" <<<"$known")
    done
    backups=$(sort_by_time <<<"$backups")
}

# --- for people ------------------------------------------------------------------------------------

successor_names() { successors_of "$1" <<<"$records" | cut -d/ -f1 | sort -u | paste -sd' ' | sed 's/ / and /g'; } # id

describe_cluster() { # id
    local name successors state='has no recorded successor'
    name=$(printf '%s\n' "$backups" "$records" | with_id "$1" | sed -n '1s,/.*,,p')
    successors=$(successor_names "$1")
    [ -z "$successors" ] || state="was replaced by $successors"
    ! has_outlived_replacement "$1" "$backups" "$records" || state+=', but took backups afterwards'
    ! is_trial_id "$1" || state='is a trial'
    [ "$1" != "$(id_of_log "$dir/wal")" ] || state+=', and is in this volume'
    echo "Cluster $name (id $1) $state:"
}

lacks_base() { is_changes "$1" && [[ $backups != *"$(bases_of <<<"$1")"* ]]; } # CLUSTER/FILE

# Prints CLUSTER/FILE, with a remark if it lacks its base. A remote that is `unlisted` may still have that base.
describe_backup() { # CLUSTER/FILE
    if ! lacks_base "$1"; then
        echo "$1"
    elif [[ -n $remote && -n ${unlisted-} ]]; then
        echo "$1 (its base is missing from the volume)"
    else
        echo "$1 (unusable: its base is missing)"
    fi
}

show_backups() {
    local id file files places
    for id in $(printf '%s\n' "$backups" "$records" | cluster_ids); do
        describe_cluster "$id"
        files=$(with_id "$id" <<<"$backups")
        [ -n "$files" ] || echo "    no backups, only the record $(with_id "$id" <<<"$record_paths" | paste -sd' ')"
        for file in $files; do
            places=''
            [ ! -f "$backup_dir/${file#*/}" ] || places=local
            [[ $remote_backups != *"$file"* ]] || places+="${places:+, }remote"
            printf '    %s  %-13s  %s\n' "$(time_of "$file")" "$places" "$(describe_backup "$file")"
        done
    done
}
