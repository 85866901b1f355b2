# A trial beside the real cluster. Both have the same endpoint, and each has a receiver on its own loopback.
# shellcheck shell=bash disable=SC2154,SC2034,SC2317

trial='trial-rollcall-1'

# The trial has no Caddy, so the clients ask within its container.
in_trial() ( # command…
    container=$trial
    token=$trial_token
    https() { docker exec "$trial" curl -sS --max-time 30 "${@:2}" "http://127.0.0.1:8080$1"; }
    "$@"
)

try() { under 'Try a restore' typed "$@"; }
bucket_lacks_trial() { bucket_files >files && grep -q "^$current/" files && ! grep "^$(in_trial cluster_name)/" files; }

create_trial_token() { trial_token=$(docker exec "$trial" rollcall-container token); }

trial_beside() {
    local trial_token
    step 'a trial is restored beside the real cluster' with_key try --from-remote
    step 'it starts' try 'up -d'
    step 'and lists the customer' within 60 eval 'try "directory list" | grep acme'
    step 'it gets a token of its own' create_trial_token
    start_receiver users
    in_trial start_receiver trial
    step 'its receiver listens' within 30 docker exec "$trial" curl -s 127.0.0.1:9000
    step 'its sender runs' within 60 printed "$trial" event=sender_up
    step 'its endpoint is resumed, and a user joins there' in_trial eval 'is_serving && resume_webhook && joins tried'
    step 'the same is done in the real cluster' eval 'resume_webhook && joins real'
    step 'whose webhook arrives' within 60 grep -q real@acme.example "$work/users.db"
    step 'the trial takes a backup' docker exec "$trial" rollcall-container backup
    step 'and copies nothing' bucket_lacks_trial
    step 'the real cluster is not replaced' eval 'note_cluster && is_healthy && is_unknown tried'
    step 'the trial has delivered no webhook' eval "grep GET $work/trial.log && ! grep POST $work/trial.log"
    step 'it is removed, and the real cluster stays' eval 'key_is_nowhere && try "trial down" && is_known real'
}
