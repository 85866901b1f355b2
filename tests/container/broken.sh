# The part of chart.sh in which things go wrong. An installation of the last release's chart is upgraded, loses first
# one pod and then two with their volumes, and is restored, while Prometheus watches.
# shellcheck shell=bash disable=SC2154,SC2034,SC2317

# --- upgrades ----------------------------------------------------------------------------------------

# The old chart runs today's programs: tests/upgrade covers theirs. A clone without history takes today's chart.
# `--reuse-values` passes the stored values on from upgrade to upgrade, so they are those of the first chart.
unpack_old_chart() {
    local last first=0e47e152 chart=old/deploy/chart
    last=$(sed -n '$s/.* //p' "$root/tests/upgrade/releases")
    mkdir old && { git -C "$root" archive "$last" deploy/chart || tar -c -C "$root" deploy/chart; } | tar -x -C old &&
        { git -C "$root" show $first:deploy/chart/values.yaml || cat "$root/deploy/chart/values.yaml"; } >$chart/values.yaml &&
        sed -i 's/^appVersion: .*/appVersion: released/' $chart/Chart.yaml
}

install_old_chart() {
    unpack_old_chart && podman tag rollcall "$image:released" && age-keygen -o KEY && rm -rf volumes && enter_namespace broken &&
        helm install rollcall old/deploy/chart --set "image.repository=$image,ingress.host=scim.example.org" \
            --set "storage.className=growing,settings.ROLLCALL_BACKUP_RECIPIENTS=$(age-keygen -y KEY)"
}

waits_for_pod_3() {
    run_pods rollcall-3 && is_ready 8083 && within 60 pod probe rollcall-3 "$(date -u -d tomorrow +%FT%TZ)" &&
        within 60 field_is sts/rollcall .status.readyReplicas 3 && ! is_new rollcall-2 &&
        field_is pod/rollcall-3 '..preStop.exec.command[1]' 35
}

# Only a bound claim of such a class can grow, and no storage driver binds one here.
enlarge_claims() {
    echo '{"apiVersion":"storage.k8s.io/v1","kind":"StorageClass","metadata":{"name":"growing"},
        "provisioner":"example.org/none","allowVolumeExpansion":true}' | kubectl create -f - &&
        kubectl patch pvc data-rollcall-{1,2,3} --subresource status -p '{"status":{"phase":"Bound"}}' &&
        within 30 typed 'patch pvc'
}

has_tag() { within 60 field_is "pod/$1" '.spec.containers[0].image' "$image:$2"; } # pod, tag
lose_pod() { podman rm --force --time 0 "$1" && kubectl delete pod "$1"; }

override_once() {
    upgrade --set "$(grep -o 'skipUpgradeCheck=[0-9]*' refusal)" && fails_with 'rollcall-2 is not ready' upgrade
}

find_hook() { hook=$(kubectl get pod -l job-name --field-selector status.phase=Pending -o 'jsonpath={.items[0].metadata.name}'); }
run_hook() { local hook && within 60 find_hook && pod job "$hook"; }

# A failed Job never completes, so the command is not left to wait for it.
hook_refuses() { # message, values
    write_values "${2-}" && ! typed 'helm template' =2m =0 && fails_with "$1" run_hook
}
write_values() {
    typed 'get values' && printf '%s\n' "$1" 'existingSecrets: {token: rollcall-token, authority: rollcall-authority}' >>values.yaml
}
hook_allows() { # values
    write_values "${1-}" || return 1
    run_hook &
    typed 'helm template' 'apply -f' 'apply --dry-run=server -f' && wait $!
}
apply_one_node() { helm template rollcall deploy/chart -f values.yaml --set nodes=1 | kubectl apply --dry-run=server -f -; }

upgrades() {
    local id
    step "the last release's chart is installed" eval 'install_old_chart && serve_pods rollcall-{1,2,3} && writes_ann'
    step "today's chart takes its values as they are" helm upgrade rollcall deploy/chart --reuse-values
    step 'pod 2 stays while pod 3 has only just become ready' waits_for_pod_3
    step 'the rollout gets stuck at pod 2' eval 'pod probe rollcall-3 && within 60 is_new rollcall-2'
    step 'going back to the image of pod 1 is allowed' upgrade --set image.tag=released --dry-run=server
    step 'so is a rollback to the old chart' eval 'typed "helm rollback" && has_tag rollcall-3 released'
    step 'the claims are enlarged' enlarge_claims
    step 'backups are added' eval 'typed cascade=orphan && typed backup.size=20Gi'
    for id in 1 2 3; do
        step "pod $id gets their volume" eval "kubectl delete pod rollcall-$id && serve_pods rollcall-$id"
    done
    step 'the user is still there' eval 'is_rolled_out && scim_has 8083 ann@acme.example'

    step 'without lookup, the hook refuses another number of nodes' hook_refuses 'made with nodes=3' 'nodes: 1'
    step 'and so does the API server' fails_with immutable apply_one_node
    step 'a bad image stops at pod 3' eval 'upgrade --set image.tag=typo && has_tag rollcall-3 typo && podman rm -f -t 0 rollcall-3'
    step 'an upgrade repairs that' eval 'upgrade --set image.tag= && within 60 field_is sts/rollcall .status.updatedReplicas 3'
    step 'which the hook allows too' eval 'hook_allows && serve_pods rollcall-3'

    step 'pod 2 is down' eval 'lose_pod rollcall-2 && enrol 8081 Carol && is_ready 8083'
    step 'so an upgrade is refused by the hook' hook_refuses 'rollcall-2 is not ready'
    step 'unless it is overridden' hook_allows 'skipUpgradeCheck: true'
    step 'Helm refuses it too' fails_with 'rollcall-2 is not ready' upgrade --set image.tag=typo
    step 'and names an override that works once' override_once
}

# --- the restore -------------------------------------------------------------------------------------

start_prometheus() {
    echo "$token" >rollcall.token
    {
        echo 'global: {scrape_interval: 2s, evaluation_interval: 2s}'
        echo 'rule_files: [deploy/monitoring/alerts.yml]'
        sed -n '/^    scrape_configs:/,/^$/s/^    //p' <<<"$page" |
            sed "s/people/broken/; s|- role: pod|&\n        kubeconfig_file: $KUBECONFIG|"
    } >prometheus.yml
    prometheus --web.listen-address 127.0.0.1:9090 --storage.tsdb.path "$(mktemp -d -p /dev/shm)" >prometheus.log 2>&1 &
}
has_result() { curl -fsS 127.0.0.1:9090/api/v1/query --data-urlencode "query=$1" | jq -e '.data.result[0]'; }
prometheus_sees() { within 90 has_result "$1"; } # query

has_fetched() { file=$(typed 'ls /backups' | tail -n 1) && [[ $file == *.age ]] && typed 'cat /backups' FILE "$file"; }
restores() { [ "$(typed 'container restore' FILE "$1" 2>&1 | tee -a /dev/stderr | grep -c 'is restored')" = "$2" ]; } # file, pods

lose_majority() {
    typed 'not-found pvc data' && typed 'not-found pvc data' data- backups- &&
        podman rm --force --ignore --time 0 rollcall-{2,3} && rm -r volumes/{data,backups}-rollcall-{2,3} &&
        kubectl delete pod rollcall-{2,3} && run_pods rollcall-{2,3}
}

wait_in_maintenance() {
    run_pods rollcall-{1,2,3} && pod probe rollcall-1 && pod probe rollcall-2 && pod probe rollcall-3 && is_rolled_out
}

restore() {
    local file
    step 'pod 1 has an encrypted backup' within 120 compgen -G 'volumes/backups-rollcall-1/*/*.age'
    step 'and a later write' enrol 8081 Later
    step 'pods 2 and 3 come back without their volumes' lose_majority
    step 'an alert says so' prometheus_sees 'ALERTS{alertname="RollcallMajorityEmpty",namespace="broken"}'
    step 'a backup fails, and spares the last one' spares_backup 'rollcallctl backup'
    step 'a running node is not restored' fails_with maintenance=true podman exec rollcall-1 rollcall-container restore -

    step 'the maintenance begins' eval 'typed cluster=second && is_observed rollcall && typed "delete pod -l"'
    step 'an alert says that no pod is left' prometheus_sees 'ALERTS{alertname="RollcallGone",namespace="broken"}'
    step 'all pods enter it' wait_in_maintenance
    step 'the scheduled backup is fetched' has_fetched
    head -c -1 "$file" >cut.age
    step 'a damaged copy is refused' restores cut.age 0
    step 'so is the former name' fails_with 'needs a new name' \
        podman exec -e ROLLCALL_CLUSTER=rollcall rollcall-1 rollcall-container restore -
    step 'the survivor says what it has' eval 'typed "container recover" 2>&1 | grep last_index'
    step 'which includes the later write' eval 'typed accept-loss && grep -q Later recovered.backup'
    step 'the scheduled backup is restored' restores "$file" 3
    step "the survivor's log is kept" compgen -G 'volumes/data-rollcall-1/before-second.*/wal/hardstate'
    step 'the maintenance ends' end_maintenance rollcall

    step "the provider's URL and token work" scim_has 8082 https://scim.example.org/directories/acme/scim/v2/Users/
    step "so does the administrator's token" eval 'enrol 8083 Dave && has 8081 Dave && ! lists 8081 Later'
    step 'the Ingress leads to the same Service' field_is ingress/rollcall ..service.name rollcall
    step 'all pods take backups again' prometheus_sees 'count(rollcall_backup_last_success_timestamp_seconds > 0) == 3'
    step 'which are encrypted' eval 'age -d -i KEY volumes/backups-rollcall-2/*/*.age | gzip -dc | grep -c ann@acme.example'
    step 'the alerts end' prometheus_sees 'absent(ALERTS{alertname=~"Rollcall(Gone|MajorityEmpty|NoLeader|HostDown|Backup.*)"})'
}

broken_release() {
    upgrades
    start_prometheus
    restore
}
