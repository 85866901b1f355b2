# What the entry does with an empty volume: it founds a cluster only if ROLLCALL_BACKUP_REMOTE has no backups, and
# restores one only if ROLLCALL_RESTORE names it. That setting serves platforms on which nobody can type a command.
#
# - A node with ROLLCALL_MEMBERS or ROLLCALL_JOIN skips all this. Any other exits without a listing within 30 s.
# - ROLLCALL_CLUSTER must be a name without backups, so that settings left from an earlier restore bring back nothing
#   old. A name that `restore --from-remote` has overridden gets no backups, and counts as used all the same.
# - Only backups of the remote are chosen, by the rules of choice.sh.
# - A refusal changes nothing, so the container may restart in a loop.
# shellcheck shell=bash disable=SC2154,SC2034,SC2013 # the entry's files share the variables, and names have no blanks

has_backups() { is_choice "$1" && [ -n "$(in_folder "$1" <<<"$backups")" ]; } # a cluster's name
is_used() { has_backups "$1" || [[ $records == *" overrides=$1 "* ]]; }

unused_name() { # a cluster's name
    local stem=${1:0:56} number=2
    [[ ! $stem =~ ^(.+)-[0-9]+$ ]] || stem=${BASH_REMATCH[1]}
    while is_used "$stem-$number"; do number=$((number + 1)); done
    echo "$stem-$number"
}

# Each setting has a line of its own, so that it can be pasted.
show_settings() { # id
    local file files cluster
    files=$(newest_candidates "$(with_id "$1" <<<"$backups")")
    cluster=${files%%/*}
    files=$(for file in $files; do describe_backup "$file"; done)
    describe_cluster "$1"
    echo "  Its newest backup is ${files//$'\n'/ or }"
    echo "    ROLLCALL_RESTORE=$cluster"
    echo "    ROLLCALL_CLUSTER=$(unused_name "$cluster")"
    [[ $files != *.age* ]] || echo '    ROLLCALL_RESTORE_KEY=AGE-SECRET-KEY-1…'
}

refuse_with_clusters() { # reason
    local id
    say "$1. Nothing is started. To restore, stop this container, and run its image with \`restore --from-remote\`:"
    echo '    docker compose stop rollcall && docker compose run --rm rollcall restore --from-remote'
    say 'on a platform that runs no commands, add the settings of one cluster instead:'
    for id in $(cluster_ids <<<"$backups"); do show_settings "$id"; done
    fail 'if the old volume still exists, mount it at /data instead. A new, empty cluster needs a remote folder without backups'
}

refuse_with_files() { # reason
    local file files
    files=$(for file in $(in_folder "${wanted%/*}" <<<"$backups"); do lacks_base "$file" || echo "$file"; done)
    [ -n "$files" ] || fail "$1. Nothing was restored, and that cluster has no full backup in $remote_label"
    say "${1/#the key/ROLLCALL_RESTORE_KEY}. Nothing was restored. To choose a file yourself, set one of these:"
    { tail -n 5 <<<"$files" && grep -vF .since_ <<<"$files" | tail -n 2 && newest_candidates "$files"; } |
        sort_by_time | grep -vFx -- "$wanted" | sed 's/^/    ROLLCALL_RESTORE=/'
    exit 1
}

key_from_setting() { # CLUSTER/FILE
    secret_key=$(printf %s "$restore_key" | extract_keys)
    [ -n "$secret_key" ] || fail "$1 is encrypted: set ROLLCALL_RESTORE_KEY to the line AGE-SECRET-KEY-1… of your key file"
}

restore_by_settings() {
    local refuse=refuse_with_files get_key=key_from_setting clock_advice='set ROLLCALL_RESTORE_IGNORE_CLOCK=yes'
    local name=${ROLLCALL_CLUSTER:-rollcall} secret_key='' options=() file path base_path
    [ -n "$backups" ] || fail "ROLLCALL_RESTORE is set, but $remote_label has no backups: correct ROLLCALL_BACKUP_REMOTE"
    [[ $wanted != *=* ]] || refuse_with_clusters 'ROLLCALL_RESTORE holds several settings: give each a line of its own'
    ! is_used "$name" ||
        refuse_with_clusters "the volume is empty, and ROLLCALL_CLUSTER must be a name without backups, but $name was in use"
    if ! is_choice "$wanted" || ! has_backups "${wanted%/*}"; then
        refuse_with_clusters "ROLLCALL_RESTORE: $remote_label has no backups of that cluster"
    fi
    check_trial
    check_restored_start "$name"
    [ "${ROLLCALL_RESTORE_IGNORE_CLOCK-}" != yes ] || options=(--ignore-clock)
    choose_backup "$wanted"
    stage_choice "$name" "${options[@]}"
    rm -f "$downloaded"{,.base}
    commit_restore print_events
    say 'remove ROLLCALL_RESTORE and ROLLCALL_RESTORE_KEY, and keep ROLLCALL_CLUSTER'
}

# Succeeds if the node may start. It runs in a process of its own.
check_first_start() {
    local wanted=${restore_setting//[[:space:]]/}
    wanted=${wanted%/}
    if has_data; then
        [ -z "$restore_key" ] ||
            say 'warning: ROLLCALL_RESTORE_KEY is still set, so whoever reads the settings can decrypt the backups: remove it'
        [ -z "$wanted" ] ||
            say "ROLLCALL_RESTORE is ignored, because the volume has data; the command \`restore --from-remote\` replaces data"
        [[ ${ROLLCALL_RESTORE_TRIAL-} != yes || -e $dir/wal/trial ]] ||
            say 'warning: ROLLCALL_RESTORE_TRIAL is ignored, because the volume has data: this node is not a trial'
    elif [ -n "${ROLLCALL_MEMBERS-}${ROLLCALL_JOIN-}" ]; then
        [ -z "$wanted" ] || say 'warning: ROLLCALL_RESTORE is ignored, because a member fetches its data from the others'
    elif [ -z "$remote" ]; then
        [ -z "$wanted" ] || fail 'ROLLCALL_RESTORE needs ROLLCALL_BACKUP_REMOTE, which has the backups'
    else
        list_remote || fail "the volume is empty, and nothing is started, because $fault"
        refuse_loose_backups
        if [ -n "$wanted" ]; then
            restore_by_settings
        elif [ -n "$backups" ]; then
            refuse_with_clusters "the volume is empty, but $remote_label has backups"
        else
            say "$remote_label has no backups, so a new cluster is founded"
        fi
    fi
}
