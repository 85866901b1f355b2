# Chooses a backup of the catalog, checks it, and stages its restore.
#
# - CLUSTER/FILE means that file.
# - CLUSTER means its newest backup. It is refused if several cluster ids have used the name.
# - No name means the newest backup of the current cluster (lineage.sh), which must have reached the remote.
# - An older backup never stands in for one that is damaged or cannot be fetched.
#
# The caller names the two functions that `open_backup` needs (backups/fetch.sh). Its `refuse` also shows the choices.
# shellcheck shell=bash disable=SC2154,SC2034 # the entry's files share the variables

downloaded=$dir/tmp/download
# Checksums suffice to choose a file and an undamaged copy of it. `stage_choice` then validates its rows.
check_option=--checksums

# Other text is never repeated in a message, because it may be a misplaced key.
is_choice() { [[ $1 =~ ^$CLUSTER_NAME(/[A-Za-z0-9._-]+)?$ && ${1^^} != *SECRET-KEY* && ${1%/*} != @(.|..) ]]; }

# Backups lie at the remote's top if the setting names a cluster's folder, or if a copy command wrote them.
refuse_loose_backups() {
    [[ -n $backups || -z $loose_backups ]] ||
        fail "$remote_label has backups outside a cluster's folder, up to ${loose_backups##*$'\n'}." \
            "Remove the cluster's name from the end of ROLLCALL_BACKUP_REMOTE, or move the files into a folder with that name"
}

# Sets `file` to the chosen CLUSTER/FILE, and opens it.
choose_backup() { # CLUSTER/FILE, CLUSTER or nothing
    local found
    if [[ $1 == */* ]]; then
        grep -qFx -- "$1" <<<"$backups" || "$refuse" "the cluster ${1%/*} has no file ${1#*/}"
        file=$1
        open_backup "$file"
    elif [ -n "$1" ]; then
        found=$(in_folder "$1" <<<"$backups")
        [ -n "$found" ] || "$refuse" 'there are no backups of that cluster'
        [ "$(cluster_ids <<<"$found" | wc -l)" -eq 1 ] ||
            "$refuse" "several clusters have used the name $1, and the last may have begun empty"
        open_newest "$found" open_backup
    else
        [ -n "$remote_backups" ] || "$refuse" "$remote_label has no backups: check ROLLCALL_BACKUP_REMOTE"
        found=$(current_cluster "$(without_trials <<<"$backups")" "$records" "$record_paths") || "$refuse" "$found"
        [ -n "$(with_id "$found" <<<"$remote_backups")" ] ||
            "$refuse" "the last cluster, with the id $found, has no backup in $remote_label"
        open_newest "$(with_id "$found" <<<"$backups")" open_backup
    fi
}

stage_choice() { # the new cluster's name, options of rollcallctl…
    stage_restore "$1" "$file" with_full_backup "$file" "$path" rollcallctl restore - "${@:2}"
}
