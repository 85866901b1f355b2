# "Restore three hosts" of docs/operate/restore.md, for the hosts of growth.sh. They are three again afterwards.
# shellcheck shell=bash disable=SC2154,SC2034,SC2317

shrinking() { under 'Restore three hosts' typed "$@"; }
recover_host() { under 'Restore three hosts' recovers "$home/recovered.backup"; }
on_all_hosts() { "$@" && at 2 "$@" && at 3 "$@"; } # command…

# The trial's latest events must name this user. It is removed afterwards.
trial_has() { # name
    try 'up -d' && within 60 eval "shrinking oauth2-bearer TOKEN $token | grep $1@" && try 'trial down'
}
try_bucket() (shrinking 'cp -aT' && with_key try --from-remote && trial_has "$1") # name
try_file() (shrinking 'cp -aT' && shrinking CLUSTER=trial && trial_has "$1")     # name

grow_again() {
    step 'the old data and certificates are deleted' eval 'at 2 shrinking --volumes && at 3 shrinking --volumes && shrinking "rm -rf"'
    type_growth
    step 'Caddy is removed again' growing 'rm -sf'
}

# `wrong_deletion` has left two leavers active in the directory.
repeat_removals() {
    local id
    for id in $(active_users acme | grep -vxFf "$work/acme.staff" | cut -d' ' -f1); do
        leaves acme "$id" || return 1
    done
    users_are_staff acme
}

restore_grown() {
    local good
    step 'the removals that the load lost are repeated' through 1 repeat_removals
    step 'three hosts back a leaver up' eval "through 2 leaves acme $(id_of acme acme7) && at 2 back_up_now"
    good=$(has_copies_of 2 | tail -n 1)
    step 'their settings are refused for a trial' refuses 'Restore three hosts' with_key try --from-remote
    step 'a trial runs beside them, in a copy of the folder' try_bucket acme7
    step 'they stop after a mistake' eval 'through 3 delete_directory acme && on_all_hosts shrinking "compose down"'
    step 'their settings are refused for a restore' refuses 'Restore three hosts' restore_named "$good"
    step "the first restores the second's backup in place" eval "shrinking 'sed -i' && restore_named $good && start_host"
    step 'it serves the customer through Caddy, for the same token' users_are_staff acme
    grow_again

    step 'all stop right after a write' eval "through 3 leaves acme $(id_of acme acme8) && on_all_hosts shrinking 'compose down'"
    step 'each saves what it has' on_all_hosts recover_host
    cp "$work/homes/host-3/recovered.backup" "$home" || exit 1
    step "a trial shows that write in the third's file" try_file acme8
    step 'the settings of three hosts are refused for the file' refuses 'Restore three hosts' shrinking CLUSTER=restored
    step 'those of one host restore it' eval 'shrinking "sed -i" && shrinking CLUSTER=restored && shrinking "up -d" && is_serving'
    step 'the application catches up' eval 'resume_webhook && dismiss && within 300 members_are_staff acme'
    grow_again
    step 'the third host has lost no write' within 60 through 3 users_are_staff acme
}
