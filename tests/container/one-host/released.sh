# Hosts of earlier releases, each with its release's folder and .env: their backups are restored, and they are upgraded and
# go back. Their programs and scripts come from tests/upgrade/build, and are laid over this release's image.
# shellcheck shell=bash disable=SC2154,SC2034,SC2317

make_released_image() {
    local share=$work/released/share/rollcall
    rm -rf "$work/released"
    install -D -t "$work/released/bin" "$released"/build/debug/rollcall{ctl,-node,-app,-sender,-connector} &&
        mkdir -p "$share" && cp -r "$released"/{deploy,nginx.conf} "$share" && chmod -R a+rX "$work/released" &&
        printf 'FROM localhost/rollcall\nCOPY . /usr/local\n' >"$work/released/Dockerfile" &&
        build_image -t on-the-host "$work/released"
}

set_up_released() { IMAGE=on-the-host start_afresh "$1" "$released"; } # host
runs_release() { docker exec "$container" cat /usr/local/bin/rollcall-node | cmp - "$released/build/debug/rollcall-node"; }
has_format() { docker exec "$container" rollcallctl member list | grep -x "format $1"; } # number

# The cache that no image shares is called private.
frees_the_disk() {
    [ "$engine" = docker ] || return 0
    docker buildx du | grep -E '^Private:\s+[1-9]' && typed prune && docker buildx du | grep -E '^Private:\s+0B' &&
        docker image inspect on-the-host:previous
}

# Nothing can be built or pulled without a network, so a tag stands for the new image.
upgrade() {
    local page
    page=$(section one-host Upgrade) && typed 'make -C' SOURCE "$root --dry-run ENGINE=podman" | grep PACKAGES_AS_OF= &&
        typed 'tag rollcall rollcall:' rollcall on-the-host && typed 'mv backup.new' && docker tag rollcall on-the-host &&
        IMAGE=on-the-host typed 'container backup' && is_serving && ! runs_release && frees_the_disk
}

bring_image_back() { typed 'tag rollcall:previous' rollcall on-the-host; }

go_back_by_restore() {
    bring_image_back && typed ROLLCALL_CLUSTER= && IMAGE=on-the-host typed '<before-upgrade.backup' && is_serving
}

is_compressed() { with_bucket_key rclone cat "vault:backups/$1" | age -d -i "$work/KEY" | gzip -t; } # CLUSTER/FILE

add_restore_settings() {
    section container Restore | grep '^    ROLLCALL_' | sed "s/AGE-SECRET-KEY-…/$(grep ^AGE "$work/KEY")/" >>.env
}

restore_released_backup() { # CLUSTER/FILE
    cp "$work/saved.env" .env
    step 'it is lost, with all but the first backup of that release' eval "lose_host && as_owner rclone delete vault:backups --exclude /$1"
    step 'one command restores that' eval 'restore_unnamed && start_new_host && is_up_to_date && lose_host'
}

host_of_0_10_0() {
    local backup released=$root/build/upgrade/0.10.0
    [ -e "$released/commit" ] || { say "SKIP    release 0.10.0 is not in this clone's history"; return; }
    step 'release 0.10.0 has an image' make_released_image
    step 'a host runs it, with an empty bucket' eval 'set_up_released last && runs_release'
    step 'and backs a leaver up' eval 'connect_customer && ann_joins && ann_leaves && joins dee && note_cluster'
    backup=$(newest_file rollcall)
    step "the page's commands upgrade the host" upgrade
    step 'it has its data in the new format' eval 'within 60 has_format 14 && is_up_to_date'
    step 'verify works with its settings' with_key typed 'container verify'
    step "the page's commands take it back to 0.10.0" go_back_by_restore
    step 'it has its data in the old format, and copies it' eval 'within 60 has_format 10 && is_up_to_date && within 30 note_cluster'
    restore_released_backup "$backup"
}

host_of_0_9_0() {
    local backup released=$root/build/upgrade/0.9.0
    [ -e "$released/commit" ] || { say "SKIP    release 0.9.0 is not in this clone's history"; return; }
    step 'release 0.9.0 has an image' make_released_image
    step 'a host runs it, with an empty bucket' eval 'set_up_released old && runs_release'
    step 'and backs a leaver up' eval 'connect_customer && ann_joins && ann_leaves && joins dee && note_cluster'
    backup=$(newest_file rollcall)
    step 'without compression' refuses 'not in gzip format' is_compressed "$backup"
    step "the page's commands upgrade the host" upgrade
    step 'it keeps its interval' within 30 eval 'call /metrics | grep -x "rollcall_backup_interval_seconds 300"'
    step 'verify works with its settings' with_key typed 'container verify'
    step 'and has copied a compressed backup' is_compressed "$(newest_file rollcall)"
    step 'a deleted directory is loaded from the backup of 0.9.0' \
        eval "delete_directory acme && load_directory ${backup#*/} && is_up_to_date"
    step "the page's commands take it back to 0.9.0" go_back_by_restore
    step 'it has its data in the old format, and copies it' eval 'within 60 has_format 10 && is_up_to_date && within 30 note_cluster'
    restore_released_backup "$backup"
}

# Release 0.8.0 refuses a backup while its scheduled one is being written, so `note_cluster` may need another try.
host_of_0_8_0() {
    local backup released=$root/build/upgrade/0.8.0
    [ -e "$released/commit" ] || { say "SKIP    release 0.8.0 is not in this clone's history"; return; }
    step 'release 0.8.0 has an image' make_released_image
    step 'a host runs it, with an empty bucket' eval 'set_up_released older && within 30 has_format 9'
    step 'and backs a leaver up' eval 'connect_customer && ann_joins && ann_leaves && joins dee && within 30 note_cluster'
    backup=$(newest_file rollcall)
    step 'this release chooses and restores that backup in a trial' eval "with_key try --from-remote 2>&1 | grep 'restored $backup'"
    step "the page's commands upgrade the host" upgrade
    step 'it has its data in the new format' eval 'within 60 has_format 14 && is_up_to_date'
    step 'verify works with its settings' with_key typed 'container verify'
    step "the page's commands take it back to 0.8.0" go_back_by_restore
    step 'it has its data in the old format, and copies it' eval 'within 60 has_format 9 && is_up_to_date && within 30 note_cluster'
    restore_released_backup "$backup"
    step 'so do the three settings of 0.8.0' eval 'add_restore_settings && start_new_host && is_up_to_date'
    step 'the doctor reports the key among them' is_diagnosed restore_key
    step "and so does this test's search" eval '! key_is_nowhere'
}
