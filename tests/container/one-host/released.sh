# A host of the last release, with that release's folder and .env: it is upgraded and goes back, and its backup is restored.
# Its programs, which come from tests/installed/build, and its scripts are laid over this release's image.
# shellcheck shell=bash disable=SC2154,SC2034,SC2317

make_released_image() {
    local share=$work/released/share/rollcall
    rm -rf "$work/released"
    dpkg-deb -x "$root"/build/installed/released/rollcall_*.deb "$work/unpacked" &&
        install -D -t "$work/released/bin" "$work"/unpacked/usr/{bin,libexec/rollcall}/* &&
        mkdir -p "$share" && cp -r "$released"/{deploy,nginx.conf} "$share" && chmod -R a+rX "$work/released" &&
        printf 'FROM localhost/rollcall\nCOPY . /usr/local\n' >"$work/released/Dockerfile" &&
        build_image -t on-the-host "$work/released"
}

# The commands are those of that release's page.
set_up_released() { # host
    page=$(<"$released/docs/operate/one-host.md") IMAGE=on-the-host start_afresh "$1" "$released"
}
runs_release() { docker exec "$container" cat /usr/local/bin/rollcall-node | cmp - "$work/released/bin/rollcall-node"; }

has_format_of() { # source tree
    local newest
    newest=$(sed -n 's/^#define FORMAT_NEWEST *\([0-9]*\)u.*/\1/p' "$1/raft/base/formats.h") &&
        docker exec "$container" rollcallctl member list | grep -x "format $newest"
}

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

provider_removes() { # name
    local id
    id=$(joins "$1" | jq -er .id) && token=$provider deactivate "$users/$id" &&
        call "/directories/acme/access?userName=$1@acme.example" | jq -e '.allowed == false'
}

bring_image_back() { typed 'tag rollcall:previous' rollcall on-the-host; }

go_back_by_restore() {
    bring_image_back && typed ROLLCALL_CLUSTER= && IMAGE=on-the-host typed '<before-upgrade.backup' && is_serving
}

add_restore_settings() {
    section container Restore | grep '^    ROLLCALL_' | sed "s/AGE-SECRET-KEY-…/$(grep ^AGE "$work/KEY")/" >>.env
}

restore_released_backup() { # CLUSTER/FILE
    cp "$work/saved.env" .env
    step 'it is lost, with all but the first backup of that release' eval "lose_host && as_owner rclone delete vault:backups --exclude /$1"
    step 'one command restores that' eval 'restore_unnamed && start_new_host && is_up_to_date && lose_host'
}

host_of_last_release() {
    local backup released=$root/build/upgrade/last
    [ -e "$root/build/installed/released/commit" ] || { say "SKIP    the last release is not in this clone's history"; return; }
    step 'the last release has an image' make_released_image
    step 'a host runs it, with an empty bucket' eval 'set_up_released last && runs_release'
    step 'and backs a leaver up' eval 'connect_customer && ann_joins && ann_leaves && joins dee && note_cluster'
    backup=$(newest_full rollcall)
    step "the page's commands upgrade the host" upgrade
    step 'its data rises to the new format' within 60 has_format_of "$root"
    step 'and is complete' is_up_to_date
    step 'its provider deactivates a leaver' provider_removes eve
    step 'the doctor finds nothing' is_healthy
    step 'verify works with its settings' with_key typed 'container verify'
    step "the page's commands take it back" go_back_by_restore
    step 'it has the old format' within 60 has_format_of "$released"
    step 'and its data, which it copies' eval 'is_up_to_date && within 30 note_cluster'
    restore_released_backup "$backup"
    step 'so do three settings' eval 'add_restore_settings && start_new_host && is_up_to_date'
    step 'the doctor reports the key among them' is_diagnosed restore_key
    step "and so does this test's search" eval '! key_is_nowhere'
}
