# The steps of `make test-chart`, which types the commands of docs/operate/kubernetes.md. tests/container/run sources this in
# a network namespace of its own. Kubernetes' own controllers create and replace the pods, and pod.py runs them.
# shellcheck shell=bash disable=SC2154,SC2034,SC2317
page=$(cat "$root/docs/operate/kubernetes.md" && section restore 'Restore on Kubernetes')
image=registry.example.org/rollcall
unset "${!HELM_@}" "${!KUBERNETES_@}" "${!ETCD_@}"
export KUBECONFIG=$work/kubeconfig HOME=$work
ln -s "$root/deploy" deploy

# --- the control plane -------------------------------------------------------------------------------

start_control_plane() {
    local secret
    secret=$(openssl rand -hex 16) && echo "$secret,test,test,system:masters" >users.csv &&
        openssl genrsa -out accounts.key 2048 || return 1
    cat >"$KUBECONFIG" <<END
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: 'https://127.0.0.1:6443', certificate-authority: api/apiserver.crt}}]
users: [{name: test, user: {token: '$secret'}}]
contexts: [{name: test, context: {cluster: test, user: test, namespace: people}}]
current-context: test
END
    etcd --data-dir "$(mktemp -d -p /dev/shm)" --listen-peer-urls http://127.0.0.1:2380 \
        --{listen,advertise}-client-urls=http://127.0.0.1:2379 >etcd.log 2>&1 &
    within 60 status_is 200 127.0.0.1:2379/health || { tail etcd.log; return 1; }
    kube-apiserver --etcd-servers http://127.0.0.1:2379 --{bind,advertise}-address=127.0.0.1 --cert-dir api \
        --endpoint-reconciler-type none --token-auth-file users.csv --service-cluster-ip-range 10.96.0.0/24 \
        --service-account-issuer test --service-account-{key,signing-key}-file=accounts.key >api.log 2>&1 &
    within 120 status_is 200 --cacert api/apiserver.crt -H "Authorization: Bearer $secret" https://127.0.0.1:6443/readyz ||
        { tail api.log; return 1; }
    kube-controller-manager --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false \
        --controllers statefulset,serviceaccount,disruption,job,garbagecollector,pvc-protection >controllers.log 2>&1 &
    enter_namespace people
}

enter_namespace() { # name
    kubectl create namespace "$1" && kubectl label namespace "$1" pod-security.kubernetes.io/enforce=restricted &&
        kubectl config set-context --current --namespace "$1" && within 60 kubectl get serviceaccount default
}

field() { kubectl get "$1" -o "jsonpath={$2}"; }  # object, path
field_is() { [ "$(field "$1" "$2")" = "$3" ]; } # object, path, value
secrets() { field secret/rollcall-token .data && field secret/rollcall-authority .data; }
secrets_are() { [ "$(secrets)" = "$1" ]; }
upgrade() { typed 'helm upgrade rollcall' deploy/chart "deploy/chart $*"; } # options…
is_rolled_out() { typed 'rollout status' status 'status --timeout 5m'; }
fails_with() { ! "${@:2}" >refusal 2>&1 && cat refusal && grep -qF -- "$1" refusal; } # message, command…

# --- pods --------------------------------------------------------------------------------------------

pod() { "$root/tests/container/pod.py" "$@"; }

is_new() { # pod
    local uid
    uid=$(field "pod/$1" .metadata.uid) && [ "$uid" != "$(fact "$1" .Config.Labels.uid)" ]
}

# Waits until the controller has made a new pod of each name, and runs it in place of the old one. Pod N gets port 808N.
run_pods() { # pod…
    local name
    for name; do within 60 is_new "$name" || return 1; done
    podman rm --force --ignore --time 300 "$@" || return 1
    for name; do pod start "$name" "808${name##*-}" || return 1; done
}

discard_pods() { podman rm --all --force --time 0 >/dev/null 2>&1; }
is_observed() { within 60 field_is "sts/$1" .status.observedGeneration "$(field "sts/$1" .metadata.generation)"; } # release

serve_pods() { # pod…
    local name
    run_pods "$@" || return 1
    for name; do is_ready "808${name##*-}" && within 60 pod probe "$name" || return 1; done
}

# `kubectl exec` needs a kubelet.
kubectl() {
    local word words=()
    [ "$1" = exec ] || { command kubectl "$@"; return; }
    for word; do [ "$word" = -- ] || words+=("$word"); done
    podman "${words[@]}"
}

scim() { token=$provider ask "$1" /directories/acme/scim/v2/Users "${@:2}"; } # port, arguments…
answer_has() { scim "$1" | grep -F "$2"; }                                    # port, text
scim_has() { within 60 answer_has "$@"; }
has_declared() { ask 8081 /attributes | grep -F "$1"; }
make_provider() { provider=$(ask 8081 /tokens -d '{"name":"idp","role":"write","directory":"acme"}' | jq -er .token); }

# On a busy machine a write may take effect without an answer, so each try ends with a read.
add_directory() { ask 8081 /directories -d '{"name":"acme"}'; ask 8081 /directories/acme; }
add_ann() { scim 8081 -d '{"userName":"ann@acme.example","externalId":"key-ann"}'; answer_has 8081 ann@acme.example; }
writes_ann() { token=$(typed 'get secret') && within 30 add_directory && within 30 make_provider && within 30 add_ann; }
has_backup() { within 60 compgen -G "volumes/$1/*/*.backup*"; } # claim

make_bucket_secret() {
    start_bucket && bucket_settings >bucket.env && echo "ROLLCALL_BACKUP_RECIPIENTS=$(age-keygen | age-keygen -y)" >>bucket.env &&
        typed 'from-env-file'
}
has_copy() {
    local files=(volumes/shared/rollcall-1/*.backup.age)
    with_bucket_key rclone cat "vault:backups/rollcall/${files[0]##*/}" | cmp - "${files[0]}"
}

changes_token() {
    local old=$token
    token=a-token-of-the-operator
    kubectl patch secret rollcall-token --patch "{\"stringData\":{\"token\":\"$token\"}}" && pod mount rollcall-1 &&
        is_revoked 8081 "$old" && within 30 ask 8081 /cluster
}

# --- the steps ---------------------------------------------------------------------------------------

three_nodes() {
    local before id
    step 'one command installs three nodes' typed 'helm install rollcall'
    step 'their pods are admitted, and pass their probes' serve_pods rollcall-{1,2,3}
    step 'the generated token adds a directory, and SCIM writes to it' writes_ann
    step 'no pod logs it' eval "! printed rollcall-1 $token && logs_no_token rollcall-1"
    step 'a pod creates no other' fails_with ROLLCALL_ADMIN_TOKEN_FILE podman exec rollcall-1 rollcall-container token
    step 'each takes a backup by itself' eval 'has_backup data-rollcall-1/node && has_backup data-rollcall-3/node'
    step 'they speak only TLS' within 30 speaks_only_tls
    step 'a customer sends files' sends_files rollcall-2 http://127.0.0.1:8082
    step 'which stay in memory' keeps_files_in_memory rollcall-2 256
    step "a node cannot read the authority's key" \
        eval 'podman exec rollcall-1 find -L /etc/rollcall /data -name "*.key" -type f -printf %f | grep -x node.key'
    step 'the budget lets one pod go' within 60 field_is pdb/rollcall .status.disruptionsAllowed 1
    step 'a changed Secret changes the token' changes_token

    before=$(secrets)
    # shellcheck disable=SC2016 # the brand must arrive as it is
    echo 'settings: {ROLLCALL_BRAND: A $(B) $$ C, ROLLCALL_SNAPSHOT_ENTRIES: 1000000, ROLLCALL_MOVED: no,
        ROLLCALL_ATTRIBUTES: "manager,badge=Badge number"}' >more.yaml
    step "the operator makes a Secret with a bucket's key" make_bucket_secret
    step 'an upgrade adds settings, a volume for backups and an Ingress' upgrade -f more.yaml --set existingSecrets.settings=bucket,files.readers=1 \
        --set backup.existingClaim=shared,ingress.host=scim.example.org,ingress.tlsSecret=https
    step 'it keeps the secrets' secrets_are "$before"
    for id in 3 2 1; do
        step "pod $id is replaced, and has the user" eval "serve_pods rollcall-$id && scim_has 808$id ann@acme.example"
    done
    step 'the rollout is complete' is_rolled_out
    step 'the brand has arrived' eval 'podman exec rollcall-1 printenv ROLLCALL_BRAND | grep -Ff - more.yaml'
    step 'so has the number of readers' eval 'podman exec rollcall-1 printenv ROLLCALL_FILE_READERS | grep -x 1'
    step 'the declared attributes are served' within 60 has_declared 'Badge number'
    step 'the Service keeps a browser at one pod' field_is service/rollcall .spec.sessionAffinity ClientIP
    step 'the Ingress leads to the Service' field_is ingress/rollcall ..service.name rollcall
    step "and keeps customers' files off the controller's disk" \
        field_is ingress/rollcall '.metadata.annotations.nginx\.ingress\.kubernetes\.io/proxy-request-buffering' off
    step 'URLs have its host' scim_has 8081 https://scim.example.org/directories/acme
    step 'the shared claim gets a backup' has_backup shared
    step 'which is copied to the bucket' within 120 has_copy
    step 'a backup is fetched' within 30 typed 'rollcallctl backup'
    step 'and so are the values' typed 'get values'

    step "an upgrade switches the Service's affinity off" upgrade --set service.sessionAffinity=None
    step 'the Service then has none' field_is service/rollcall .spec.sessionAffinity None

    step 'another number of nodes is refused' fails_with 'made with nodes=3' upgrade --set nodes=1
    step 'so is a misspelt value' fails_with replicas upgrade --set replicas=1
    step 'and a setting of the chart' fails_with 'the chart sets it' upgrade --set settings.ROLLCALL_PEER_TLS=off
    step 'and a port that the probes would miss' fails_with 'the chart sets it' upgrade --set settings.ROLLCALL_HTTP=0.0.0.0:81
    step 'it is uninstalled and installed again' eval 'helm uninstall rollcall && typed "helm install rollcall"'
    step 'with the same secrets' secrets_are "$before"
    discard_pods
}

make_own_secrets() {
    token=a-token-in-an-existing-secret
    mkdir ca && podman run --rm --user 0 -v "$work/ca:/ca" rollcall rollcallctl tls init --dir /ca --cluster third &&
        kubectl create secret generic authority --from-file ca &&
        kubectl create secret generic files --from-file ca/ca.crt &&
        kubectl create secret generic token --from-literal token=$token &&
        kubectl create secret generic settings --from-literal ROLLCALL_WEBHOOK_CA=/etc/rollcall/files/ca.crt
}

end_maintenance() { # release
    typed maintenance=false rollcall "$1" && is_observed "$1" && typed 'delete pod -l' rollcall "$1" && serve_pods "$1"-{1,2,3}
}

restored_nodes() {
    step 'the operator makes Secrets' make_own_secrets
    step 'the old release is uninstalled' typed 'helm uninstall'
    step 'a release for a restore uses the Secrets' typed 'helm install rollcall-b' =rollcall-token \
        "=token$(printf ,existingSecrets.%s authority=authority files=files settings=settings)"
    step 'and generates none' eval '! kubectl get secrets -o name | grep ^secret/rollcall-b'
    step 'its pods wait' run_pods rollcall-b-{1,2,3}
    step 'the backup is restored' typed 'container restore' 'age -d -i KEY FILE | kubectl exec -i rollcall' \
        'cat rollcall.backup | kubectl exec -i rollcall-b'
    step 'the maintenance ends' end_maintenance rollcall-b
    step 'the nodes have the user, under its URL' scim_has 8083 https://scim.example.org/directories/acme/scim/v2/Users/
    step 'the Ingress leads to them' field_is ingress/rollcall-b ..service.name rollcall-b
    step 'they take backups' within 60 compgen -G 'volumes/shared/rollcall-b-1/*.backup'
    step 'they have the settings of the Secret' podman exec rollcall-b-1 printenv ROLLCALL_WEBHOOK_CA
    step "and the operator's token and authority" within 30 speaks_only_tls
    discard_pods
}

# No source is connected, so nothing asks the URL in the key.
make_google_secret() {
    openssl genrsa 2048 | jq -Rs '{type: "service_account", private_key: ., client_id: "42",
        client_email: "rollcall@project.iam.example", token_uri: "http://127.0.0.1:9100/token"}' >key.json &&
        kubectl create secret generic google --from-file key.json
}

one_node() {
    step "the operator makes a Secret with Google's key" make_google_secret
    step 'one node is installed, as another user' helm install one deploy/chart \
        --set "image.repository=$image,nodes=1,backup.size=1Gi,existingSecrets.token=rollcall-token" \
        --set podSecurityContext.runAsUser=4242,podSecurityContext.fsGroup=4343,existingSecrets.google=google
    step 'SCIM writes to it' eval 'serve_pods one-rollcall-1 && writes_ann'
    step 'Google is on' within 60 printed one-rollcall-1 'event=google_on client_id=42'
    step 'its second claim gets a backup' has_backup backups-one-rollcall-1
    step 'its pod is replaced' eval 'kubectl delete pod one-rollcall-1 && serve_pods one-rollcall-1'
    step 'and has the user' scim_has 8081 ann@acme.example
    discard_pods
}

# shellcheck source=tests/container/bucket.sh
. "$root/tests/container/bucket.sh"
# shellcheck source=tests/container/broken.sh
. "$root/tests/container/broken.sh"

step 'helm finds no fault' helm lint --strict "$root/deploy/chart" --set image.repository=$image
step 'the image has the version of the tree' podman tag rollcall "$image:$(sed -n 's/^VERSION *:= //p' "$root/Makefile")"
step 'the pods get a network' podman network create pods
step 'a control plane starts, and enforces Pod Security "restricted"' start_control_plane
three_nodes
restored_nodes
one_node
broken_release
