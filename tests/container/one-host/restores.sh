# The losses and mistakes of docs/operate/restore.md, one after the other. Ann leaves after the first restore, so she is
# active again whenever a later one takes the stale cluster. `current` names the cluster that serves the customer.
# shellcheck shell=bash disable=SC2154,SC2034,SC2317

note_cluster() { current=$(cluster_name) && back_up_now && copy_has "$current" ann@acme.example && no_backup_is_lost; }
is_up_to_date() { ann_is_active false && is_known dee; }
has_no_data() { docker compose run --rm rollcall test ! -e /data/node/wal; }

report_has_the_steps() {
    local heading count=0
    under 'After a restore' typed restore-report | tee report
    while read -r heading; do
        grep -qF "$heading" report && count=$((count + 1))
    done < <(section restore 'After a restore' | sed -n 's/^### //p')
    [ $count = 4 ] && grep -qw idp report
}

resume_as_printed() {
    under 'After a restore' typed /webhooks/ID 'TOKEN localhost:8080/webhooks/ID' \
        "$token localhost:8080/webhooks/$(jq -r .id "$work/webhook.json")"
}

lost_host() {
    step 'the host fails' eval 'no_backup_is_lost && cut_power'
    step 'a new one is started without a restore' eval 'new_host next && typed "compose up"'
    step 'it names the command for one' within 60 printed "$container" 'restore --from-remote'
    step 'and serves nobody' within 60 answers_with 502 '/access?userName=ann@acme.example'
    step "Caddy's log of that names no person" eval 'docker compose logs caddy >said && grep :502 said && ! grep ann@ said'
    # podman may ignore a stop that falls between two restarts.
    step 'its container is removed' within 30 remove_container "$container"
    step 'one command restores it, with the key from a terminal' under 'Replace a lost host' at_terminal --from-remote
    step 'it starts, and gets a new token' under 'Replace a lost host' start_new_host
    step 'no setting has changed' cmp .env "$work/saved.env"
    step 'the container is replaced' eval 'docker compose up -d --force-recreate rollcall && is_serving'
    step "the report still has the page's four steps, and names the token" report_has_the_steps
    start_receiver users
    step 'the doctor reports the paused webhook' is_diagnosed webhooks_paused
    step "which the page's request resumes" resume_as_printed
    step "the provider's URL and token still work" eval 'ann_leaves && joins dee'
    step "the leaver's webhook arrives" within 60 receiver_has_active 0
    step 'backups go on under a new name' note_cluster
    step 'the doctor finds nothing' is_healthy
}

delete_former_data() { # a backup of the former cluster
    local id=${1#*/rollcall-}
    under "Delete the old cluster's data" typed 'rm -rf' ID "${id%%-*}" &&
        docker exec "$container" ls /data /data/node/backups >files && grep '\.age$' files && ! grep -E "before-|${id%%-*}" files
}

host_taken_back() {
    local good undo='Take the whole host back'
    good=$(newest_file "$current")
    step 'the customer is deleted, and that is backed up' eval 'call "/directories/acme?confirm=acme" -X DELETE && back_up_now'
    step 'a running host is not restored' refuses 'stop its container' restore_named "$good"
    step 'it is stopped' under "$undo" typed 'compose stop'
    step 'without a name, the restore only lists the backups' refuses "UTC .*$good" under "$undo" with_key typed --from-remote
    step 'a wrong key is refused' refuses 'does not decrypt' under "$undo" typed CLUSTER/FILE CLUSTER/FILE "$good < <(age-keygen)"
    step 'the backup from before the mistake is restored' restore_named "$good"
    step 'the host starts' under "$undo" start_host
    step 'with the customer and the same token' eval 'is_up_to_date && call /directories/acme'
    step 'the old data is where the report says' docker exec "$container" sh -c \
        'grep -om 1 "/data/before-.*[^.]" /data/node/restore-report | xargs -I {} ls {}/wal/hardstate | grep .'
    step 'backups go on' note_cluster
    step 'the old data and its local backups are deleted' delete_former_data "$good"
}

# Types every command of `page` in order, from the top of the source tree. The test already has the engine and the
# image, so their commands must only equal those of the set-up.
paste_on() { # a new host
    local commands command
    mapfile -t commands < <(sed -n 's/^    //p' <<<"$page")
    go_to "$1" && cd "$root" || return 1
    for command in "${commands[@]}"; do
        case $command in
        'apt install '* | 'make image') section one-host 'Set it up' | grep -xF "    $command" ;;
        'cd '*) typed "$command" && adapt_copy ;;
        *--from-remote) with_key typed "$command" ;;
        *'container token') take_token "$command" && is_serving ;;
        *) typed "$command" SAVED "$work/saved.env" ;;
        esac || return 1
    done
}

second_loss() {
    local uncopied
    step 'that host is lost too' lose_host
    step 'the next gets a key that cannot write' eval 'new_host third && sed -i "/ACCESS_KEY/s/rollcall$/reader/" .env'
    step 'of three clusters, it restores the last' eval 'restore_unnamed && start_new_host && is_up_to_date'
    uncopied=$(cluster_name)
    step 'verify fails there' refuses AccessDenied with_key typed 'container verify'
    step 'and the doctor says so' is_diagnosed backup_uncopied
    step 'it is lost before its first copy' lose_host
    step 'the section for a lost host is pasted on a new one' under 'Replace a lost host' paste_on fourth
    step 'which brings the users back' is_up_to_date
    step 'from the same cluster' report_has "restored $current/"
    step 'backups go on' note_cluster
    step 'under a name that the lost host did not have' [ "$current" != "$uncopied" ]
}

delete_first_cluster() {
    local id
    id=$(newest_file rollcall | cut -d- -f2)
    under "Delete the old cluster's data" typed 'rclone delete' \
        "BUCKET/CLUSTER --include 'rollcall-ID" "backups/rollcall --include 'rollcall-$id" &&
        sed -i '\,^rollcall/,d' "$work/seen" && ! newest_file rollcall && no_backup_is_lost
}

old_host_returns() {
    step 'the present host is lost' lose_host
    step 'the first comes back, with the leaver active' eval 'go_to first && start_host && ann_is_active true'
    step 'it copies the newest backup of all' back_up_now
    step 'its doctor says that it was replaced' is_diagnosed cluster_replaced
    step 'it is taken down' lose_host
    step 'a new host does not choose' refuses 'rollcall .*took backups afterwards' eval 'new_host fifth && restore_unnamed'
    step 'it lists the right cluster' grep "$current .*no recorded successor" "$work/said"
    step 'and has restored nothing' has_no_data
    step 'that cluster is named' restore_named "$current"
    step 'and the leaver stays out' eval 'start_new_host && is_up_to_date && note_cluster'
    step "the first cluster's backups are deleted" delete_first_cluster
}

planned_move() {
    step 'a host is left right after a write' eval 'joins last && key_is_nowhere && under "Move to another host" typed "stop caddy"'
    step 'the next needs no name, whatever was tried and killed' eval 'new_host sixth && restore_unnamed && start_new_host'
    step 'it has that write' eval 'is_up_to_date && is_known last && note_cluster'
    step 'the secret key is in no file, log or setting' lose_host
}
