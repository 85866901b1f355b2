# The report of a restore: what was restored, what may be missing, what to do next, and what to delete.
# shellcheck shell=bash disable=SC2154 # the entry sets the variables

# Turns the events of `rollcallctl restore` into text. Its remark on other nodes does not apply to a container.
readable_events() {
    sed -E 's/^.* event=restore_ready .* text="(The trial .*)"$/\1./
        /event=restore_ready /d
        s/^.* event=restore_step step=([0-9]+) text="(.*)"$/\n\1. \2/
        s/^.* event=([a-z_]+ )/\1/
        s/ text="(.*)"$/: \1/'
}

# Scripts read these events of `restore FILE` and ROLLCALL_RESTORE.
print_events() { sed '/event=restore_step /d; /event=restore_ready /s/ text=.*//' <<<"$events" >&2; }

# The operator has named this backup, but perhaps by a setting that is left from an earlier loss.
report_later_backups() { # CLUSTER/FILE
    local id successors latest
    id=$(cluster_ids <<<"$1")
    successors=$(successor_names "$id")
    latest=$(tail -n 1 <<<"$remote_backups")
    if [ -n "$successors" ]; then
        echo "Warning: ${1%/*} had been replaced by $successors, whose writes this backup lacks."
    elif [[ $remote_backups == *"$1"* && ${latest%/*} != "${1%/*}" ]]; then
        echo "Note: another cluster has a later backup: $latest"
    fi
    latest=$({ echo "${1#*/}" && local_files | with_id "$id"; } | sort_by_time | tail -n 1)
    [[ $1$remote_backups == *"$latest"* ]] || echo "Note: $backup_dir/$latest is later, and has no known copy."
}

# No cluster removes the files of another, so an erased person would stay in them.
leftovers() {
    local id
    former_folders
    for id in $(predecessors_of_log "$staged/wal"); do
        [ -z "$(local_files | with_id "$id")" ] || echo "$backup_dir/rollcall-$id-*"
        with_id "$id" <<<"$remote_backups" | cut -d/ -f1 | sort -u | while read -r folder; do
            echo "${remote_top/,*:/:}$folder/rollcall-$id-*"
        done
        [[ -z $remote || -n $remote_backups ]] || echo "any rollcall-$id-* in the folders of $remote_label"
    done
}

report() { # the new cluster's name, the backup, the events of rollcallctl, the folder of the old data or nothing
    local text
    text=$(
        echo "At $(date -u '+%F %T UTC'), Rollcall restored $2 as cluster $1."
        [ -z "$4" ] || echo "The former data is in $4."
        ! grep -qs , "$dir/wal/members" ||
            echo 'The former cluster had other nodes. Do not run them on their old data: they would accept writes and send webhooks.'
        [ -z "$backups" ] || report_later_backups "$2"
        readable_events <<<"$3"
        [ -e "$staged/wal/trial" ] || leftovers |
            sed 's/^/    /; 1i\\nOnce the new cluster is right and its backups are verified, delete the old data and backups:'
    )
    echo "$text"
}
