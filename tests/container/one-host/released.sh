# A host of the last release, with that release's folder and .env: it is upgraded and goes back, and its backup is restored.
# Its programs and scripts come from tests/upgrade/build, and are laid over this release's image.
# shellcheck shell=bash disable=SC2154,SC2034,SC2317

make_released_image() {
    local share=$work/released/share/rollcall
    rm -rf "$work/released"
    install -D -t "$work/released/bin" "$released"/build/debug/rollcall{ctl,-node,-app,-sender,-connector} &&
        mkdir -p "$share" && cp -r "$released"/{deploy,nginx.conf} "$share" && chmod -R a+rX "$work/released" &&
        printf 'FROM localhost/rollcall\nCOPY . /usr/local\n' >"$work/released/Dockerfile" &&
        build_image -t on-the-host "$work/released"
}

# The commands are those of that release's page, which reads the token from the log.
set_up_released() { # host
    page=$(<"$released/docs/operate/one-host.md") token_command='shown only now' IMAGE=on-the-host start_afresh "$1" "$released"
}
runs_release() { docker exec "$container" cat /usr/local/bin/rollcall-node | cmp - "$released/build/debug/rollcall-node"; }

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

# This is the changelog's step for a token that has been in a log.
replace_logged_token() {
    local logged=$token
    take_token 'container token' && call /tokens && answers_with 401 /tokens -H "Authorization: Bearer $logged" &&
        logs_no_token "$container"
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

drop_recipients() { sed -i /ROLLCALL_BACKUP_RECIPIENTS/d compose.yml .env && IMAGE=on-the-host start_host; }
copies_nothing() {
    bucket_files >copied && refuses ROLLCALL_BACKUP_RECIPIENTS back_up_now && bucket_files | diff copied -
}

# The operator has taken the key out of the set-up, and upgrades without reading the changelog.
skipped_steps() {
    step 'another host runs the last release' \
        eval 'docker compose down --volumes --timeout 0 && set_up_released hasty && runs_release && connect_customer'
    step 'and copies plain backups' eval 'drop_recipients && back_up_now && bucket_files | grep "\.backup$"'
    step 'it gets the new image, and no other step' eval 'docker tag rollcall on-the-host && IMAGE=on-the-host start_host && ! runs_release'
    step 'its log names the missing setting' printed "$container" 'warning: .*ROLLCALL_BACKUP_RECIPIENTS'
    step 'so does the doctor' eval 'is_diagnosed backup_uncopied && grep ROLLCALL_BACKUP_RECIPIENTS said'
    step 'and a backup, which stays out of the bucket' copies_nothing
    step 'its provider deactivates a leaver' provider_removes eve
    step 'that setting mends it' eval "cp $work/saved.env .env && start_host && back_up_now && copy_has rollcall eve@ && is_healthy"
}

host_of_last_release() {
    local backup released=$root/build/upgrade/last
    [ -e "$released/commit" ] || { say "SKIP    the last release is not in this clone's history"; return; }
    step 'the last release has an image' make_released_image
    step 'a host runs it, with an empty bucket' eval 'set_up_released last && runs_release'
    step 'and backs a leaver up' eval 'connect_customer && ann_joins && ann_leaves && joins dee && note_cluster'
    backup=$(newest_full rollcall)
    step "the page's commands upgrade the host" upgrade
    step 'its data rises to the new format' within 60 has_format_of "$root"
    step 'and is complete' is_up_to_date
    step 'its provider deactivates a leaver' provider_removes eve
    step 'one command replaces the token that was logged' replace_logged_token
    step 'the doctor finds nothing' is_healthy
    step 'verify works with its settings' with_key typed 'container verify'
    step "the page's commands take it back" go_back_by_restore
    step 'it has the old format' within 60 has_format_of "$released"
    step 'and its data, which it copies' eval 'is_up_to_date && within 30 note_cluster'
    restore_released_backup "$backup"
    step 'so do three settings' eval 'add_restore_settings && start_new_host && is_up_to_date'
    step 'the doctor reports the key among them' is_diagnosed restore_key
    step "and so does this test's search" eval '! key_is_nowhere'
    skipped_steps
}
