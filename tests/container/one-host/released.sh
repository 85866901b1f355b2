# A host of release 0.8.0, with that release's folder and .env: its backups are restored, and it is upgraded and goes back.
# Its programs and scripts come from tests/upgrade/build, and are laid over this release's image.
# shellcheck shell=bash disable=SC2154,SC2034,SC2317

released=$root/build/upgrade/0.8.0

make_released_image() {
    local share=$work/released/share/rollcall
    install -D -t "$work/released/bin" "$released"/build/debug/rollcall{ctl,-node,-app,-sender,-connector} &&
        mkdir -p "$share" && cp -r "$released"/{deploy,nginx.conf} "$share" && chmod -R a+rX "$work/released" &&
        printf 'FROM localhost/rollcall\nCOPY . /usr/local\n' >"$work/released/Dockerfile" &&
        podman build --pull-never --layers=false --format docker -t released -t on-the-host "$work/released"
}

set_up_released() {
    as_owner rclone delete vault:backups && rm "$work/seen" && go_to released && copy_folder "$released" &&
        typed 'editor .env' && IMAGE=on-the-host start_new_host
}
has_format() { podman exec "$container" rollcallctl member list | grep -x "format $1"; } # number

# Nothing can be built or pulled without a network, so a tag stands for the new image.
upgrade() {
    local page
    page=$(section one-host Upgrade) && typed 'make -C' SOURCE "$root --dry-run ENGINE=podman" | grep PACKAGES_AS_OF= &&
        typed 'mv backup.new' && podman tag rollcall on-the-host && IMAGE=on-the-host typed 'container backup' && is_serving
}

go_back() {
    podman tag released on-the-host && typed ROLLCALL_CLUSTER= && IMAGE=on-the-host typed '<before-upgrade.backup' && is_serving
}

add_restore_settings() {
    section restore 'Restore other containers' | grep '^    ROLLCALL_' | sed "s/AGE-SECRET-KEY-…/$(grep ^AGE "$work/KEY")/" >>.env
}

released_host() {
    local backup
    [ -e "$released/commit" ] || { say "SKIP    release 0.8.0 is not in this clone's history"; return; }
    step 'release 0.8.0 has an image' make_released_image
    step 'a host runs it, with an empty bucket' eval 'set_up_released && within 30 has_format 9'
    step 'and backs a leaver up' eval 'connect_customer && ann_joins && ann_leaves && joins dee && note_cluster'
    backup=$(newest_file rollcall)
    step 'this release chooses and restores that backup in a trial' eval "with_key try --from-remote 2>&1 | grep 'restored $backup'"
    step "the page's commands upgrade the host" upgrade
    step 'it has its data in the new format' eval 'within 60 has_format 10 && is_up_to_date'
    step 'verify works with its settings' with_key typed 'container verify'
    step "the page's commands take it back to 0.8.0" go_back
    step 'it has its data in the old format, and copies it' eval 'within 60 has_format 9 && is_up_to_date && note_cluster'
    cp "$work/saved.env" .env
    step 'it is lost, with all but the backup of 0.8.0' eval "lose_host && as_owner rclone delete vault:backups --exclude /$backup"
    step 'one command restores that' eval 'restore_unnamed && start_new_host && is_up_to_date && lose_host'
    step 'so do the three settings of 0.8.0' eval 'add_restore_settings && start_new_host && is_up_to_date'
    step 'the doctor reports the key among them' is_diagnosed restore_key
    step "and so does this test's search" eval '! key_is_nowhere'
}
