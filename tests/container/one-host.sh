# The steps of `make test-one-host`, which types the commands of docs/operate/one-host.md and docs/operate/restore.md.
# tests/container/run sources this in a network namespace of its own, after `make image`.
#
# A host is set up, lost, restored, and upgraded from the last release. STORIES=all adds the rarer losses and mistakes,
# a large customer, and the growth to three hosts. Run those by hand if you change these pages or deploy/container.
# shellcheck shell=bash disable=SC2154,SC2034
page=$(<"$root/docs/operate/one-host.md")
PATH=$services:$PATH
domain=scim.rollcall.test

for part in "$root"/tests/container/{bucket.sh,one-host/*.sh}; do
    # shellcheck source=/dev/null
    . "$part"
done
exec </dev/null # Compose would take over a terminal.

start_world
set_up
serve_customers
check_pages
if [ "${STORIES-}" = all ]; then
    pitfalls
    lost_host
    host_taken_back
    second_loss
    old_host_returns
    trial_beside
    killed_restores
    planned_move
    serve_members
    lost_minute
    wrong_deletion
    grow
    small_volume
else
    lost_host
    host_taken_back
    step 'the secret key is in no file, log or setting' lose_host
fi
host_of_last_release
