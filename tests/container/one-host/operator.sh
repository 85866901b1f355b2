# What the operator does on a host and in the bucket. A host is a home folder and a Compose project of the same name.
# shellcheck shell=bash disable=SC2154,SC2034,SC2317

go_to() { # host
    export COMPOSE_PROJECT_NAME=$1
    home=$work/homes/$1 container=$1-rollcall-1
    mkdir -p "$home" && cd "$home" && if [ -d rollcall ]; then cd rollcall || return; fi
}

copy_folder() { cd "${1:-$root}" && typed 'cp -r' && typed 'cd ~' && adapt_copy; } # [source tree]
new_host() { go_to "$1" && copy_folder "$root" && cp "$work/saved.env" .env; }       # host

# Empties the bucket, and sets up a host that has nothing to do with the earlier ones.
start_afresh() { # host, source tree
    as_owner rclone delete vault:backups && rm -f "$work/seen" && go_to "$1" && copy_folder "$2" &&
        typed 'editor .env' && start_new_host
}

# Fills in the empty values. The added settings admit the test's receiver, and shorten its waits.
editor() { # file
    local setting
    for setting in DOMAIN=$domain "ROLLCALL_BACKUP_RECIPIENTS=$(age-keygen -y "$work/KEY")" $(bucket_settings); do
        sed -i "s|^${setting%%=*}=$|$setting|" "$1"
    done
    printf '%s\n' "ROLLCALL_WEBHOOK_NETWORKS=127.0.0.1 $host" ROLLCALL_DOCTOR_INTERVAL_MS=500 >>"$1"
    ! grep '=$' "$1" && cp "$1" "$work/saved.env"
}

# Runs a command with one section of restore.md as the page.
under() { page=$(section restore "$1") "${@:2}"; } # heading, command…

with_key() { "$@" <"$work/KEY"; } # command…

at_terminal() { # text of the command
    local terminal=("$root/tests/container/one-host/terminal.py" "$work/KEY")
    typed "$1"
}

# The command must fail, and say this.
refuses() { # pattern, command…
    "${@:2}" >"$work/said" 2>&1
    local code=$?
    cat "$work/said"
    [ $code -ne 0 ] && grep -qE -- "$1" "$work/said"
}

back_up_now() { docker compose exec -T rollcall rollcall-container backup; }
cluster_name() { docker exec "$container" rollcallctl status --json | jq -er .cluster; }
report_has() { under 'After a restore' typed restore-report | grep -E -- "$1"; } # pattern
start_host() { typed 'compose up' && is_serving; }
start_new_host() { start_host && take_token 'container token'; }
restore_unnamed() { under 'Replace a lost host' with_key typed --from-remote; }
restore_named() { under 'Take the whole host back' with_key typed CLUSTER/FILE CLUSTER/FILE "$1"; } # CLUSTER[/FILE]

# Searches the hosts' folders, all volumes, and the engine's logs and settings of all containers.
key_is_nowhere() {
    grep -rlisF -D skip "$(grep ^AGE "$work/KEY" | cut -d- -f4)" "$work/homes" /var/lib/containers/*/{volumes,libpod,*containers} |
        { ! grep .; }
}

cut_power() { docker stop --time 0 "$container" "${container/-rollcall-/-caddy-}"; }
lose_host() { key_is_nowhere && docker compose down --volumes --timeout 0; }

# --- the bucket --------------------------------------------------------------------------------------

bucket_files() { with_bucket_key rclone lsf -R --files-only vault:backups | sort; }
newest_file() { bucket_files | grep "^$1/.*\.age$" | tail -n 1 | grep .; } # cluster
newest_full() { bucket_files | grep "^$1/.*\.backup\.age$" | tail -n 1 | grep .; } # cluster

# `back_up_now` takes a full backup. A scheduled one may follow at any moment, and hold only changes.
newest_copy() { # cluster
    local file
    file=$(newest_full "$1") && with_bucket_key rclone cat "vault:backups/$file" | age -d -i "$work/KEY" | gzip -dcf
}
copy_has() { newest_copy "$1" | grep -cF "$2"; } # cluster, text

# No cluster of this test takes enough backups to thin them, so each file that was ever seen must still be there.
no_backup_is_lost() {
    bucket_files >"$work/present" && [ -s "$work/present" ] && cat "$work/present" >>"$work/seen" &&
        ! grep -vxFf "$work/present" "$work/seen"
}
