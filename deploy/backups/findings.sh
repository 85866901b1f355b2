# What a copy tells the node's doctor. The file `findings` has a line "KIND sentence" for each of these, or is absent:
#
#     backup_uncopied    a copy has failed, and none has ever reached this destination
#     backup_foreign     this cluster's folder of the remote has backups with another cluster id
#     cluster_replaced   the record of a restore names this cluster as a predecessor
#
# A run without a new backup looks at the remote too, so that deleting the named files ends a finding. What the key may
# not list or read is no finding. An outage of the remote leaves the findings as they are.
# shellcheck shell=bash disable=SC2154 # deploy/backup sets the variables

set_finding() { # kind, a sentence or nothing
    local line=${2:+$1 $2} lines
    [ "$line" != "$(grep -s "^$1 " "$findings")" ] || return 0
    [ -z "$2" ] || say "warning: $2"
    if lines=$({ grep -sv "^$1 " "$findings"; echo "$line"; } | grep .); then
        echo "$lines" >"$findings.new" && mv -fT -- "$findings.new" "$findings"
    else
        rm -f -- "$findings"
    fi
}

has_rival() { grep -qsE '^(backup_foreign|cluster_replaced) ' "$findings"; }

# Joins the first lines of its input. The node shows only 300 bytes of a sentence.
first_few() { awk 'NR <= 2 { printf "%s%s", (NR > 1 ? ", " : ""), $0 } NR == 3 { printf " and more" }'; }

# Puts rclone's output and errors into `answer`. It also succeeds if the folder is missing (code 3) or forbidden.
# The lock of copies is held meanwhile, so a listing that hangs gets less time than an upload.
inspect_remote() { # arguments of rclone…
    local copy_s=$((10#$copy_s < 60 ? 10#$copy_s : 60))
    ask_rclone "$@" --log-file /dev/stdout 2>/dev/null
    [[ $? == [03] || ${answer,,} == *@(denied|forbidden|unauthorized|not authorized)* ]]
}

find_foreign_backups() { # the listing of this cluster's folder
    local files id
    id=$(cluster_ids <<<"$series")
    files=$(echo "$1" | matching "$BACKUP_NAME" | cluster_ids | sed "/$id/d; s,.*,$cluster/rollcall-&-*," | first_few)
    set_finding backup_foreign "${files:+The remote has backups of another cluster with the same name: $files.}"
}

find_successors() {
    local answer files id
    id=$(cluster_ids <<<"$series")
    inspect_remote "${PRINT_RECORDS[@]}" || [[ $answer == *" $id "* ]] || return 0
    files=$(echo "$answer" | matching "$RECORD" | successors_of "$id" | cut -d' ' -f1 | sort | first_few)
    set_finding cluster_replaced "${files:+A restore has replaced this cluster, as the remote records in $files.}"
}
