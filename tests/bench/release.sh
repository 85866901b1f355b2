# Three nodes of this tree beside three of the last release, each cluster with the nginx
# configuration and deploy/ of its own version; sourced by run.
# shellcheck shell=bash disable=SC2154,SC2034

RELEASED=${RELEASED_TREE:-$PWD/build/bench/released} # from tests/upgrade/build --optimised
RELEASED_VERSION=$(sed -n '$s/ .*//p' tests/upgrade/releases)
declare -A release_urls release_acknowledged release_unknown release_tokens

RELEASE_SCIM_USERS=1000 # that the filter looks for

# release_up tree|released [TREE]: a cluster with ten users, and the directory `acme` for SCIM
release_up() {
    three_up "$@" && users_ten || return
    curl -s -o /dev/null "$url/directories" -H 'Content-Type: application/json' -d '{"name":"acme","match":"externalId"}'
    scim_import acme $RELEASE_SCIM_USERS || return
    scim_token=$(token_for_scim)
    release_remember "$1" $((10 + RELEASE_SCIM_USERS))
}

# release_remember tree|released USERS: keeps the present cluster and token for release_choose
release_remember() {
    release_tokens[$1]=$scim_token release_urls[$1]=$(declare -p three_url)
    release_acknowledged[$1]=$2 release_unknown[$1]=0
}

# release_choose tree|released: the functions of three.sh work on this cluster from now on
release_choose() {
    three=$TMP/$1 acknowledged=${release_acknowledged[$1]} unknown=${release_unknown[$1]}
    scim_token=${release_tokens[$1]}
    eval "${release_urls[$1]/declare -A/declare -gA}"
}

# release_scim PREFIX filter|create: as measure_service
release_scim() {
    local arguments=("$RELEASE_SCIM_USERS")
    # wrk makes a few requests that it never sends, so the numbers leave a gap.
    [ "$2" = filter ] || arguments=($((2 * (acknowledged + unknown))) "$(scim_user_template)")
    line=$(wrk -t1 -c64 -d$((round_ms / 1000))s -s "$BENCH/release.lua" -H "Authorization: Bearer $scim_token" \
        "$url/directories/acme/scim/v2/Users" -- "$2" "${arguments[@]}" | grep '^requests=')
    record "$1" "$line"
    [ "$2" = filter ] || acknowledged=$((acknowledged + $(field requests "$line"))) unknown=$((unknown + 64))
}

# release_measure PREFIX MODE: 64 connections to the leader's nginx
release_measure() {
    cpu_mark nginx "$(children "$(cat "$dir/nginx.pid")")"
    cpu_mark workers "$(cat "$dir/app.pid")"
    cpu_mark nodes "$(raft_pids 1 2 3)"
    cpu_mark redis "$(cat "$three"/*/redis.pid)"
    case $2 in
    filter | create) release_scim "$1" "$2" ;;
    *) measure_service "$1" "$2" 64 "$url" ;;
    esac
    cpu_a_request "$1" nginx workers nodes redis "$line"
}

# release_round MODE
release_round() {
    local side
    for side in tree released; do
        release_choose $side
        with_leader "release.$1" release_measure "release.$1.$side" "$1"
        release_acknowledged[$side]=$acknowledged release_unknown[$side]=$unknown
    done
}

# release_rows TITLE MODE TARGET
release_rows() {
    local key=release.$2 unit
    row head "$1" 'this tree' "$RELEASED_VERSION"
    for unit in rate p50_us p99_us {nginx,workers,nodes,redis}.cpu_us; do
        row row "  $unit" "$key.tree.$unit" "$key.released.$unit"
    done
    row row '  CPU that others used, %' "$key.others"
    row ratio "$1, c=64 / $RELEASED_VERSION" "$key.tree.rate" "$key.released.rate" '>=' "$3"
}

release_is_built() {
    [[ -n ${RELEASED_TREE-} || -e $RELEASED/commit ]] ||
        { row text "  skipped: release $RELEASED_VERSION is not in this clone's history"; return 1; }
}

# release_compare MODE…: a target of 0.9 means "not slower", because equal builds differ by almost that much
release_compare() {
    local mode side scim_token
    row text ''
    row text "Beside release $RELEASED_VERSION, three nodes each, through their leader's nginx; CPU is for a request:"
    release_is_built || return
    release_up tree && ROLLCALL_BIN=$RELEASED/build/release release_up released "$RELEASED" || return
    elections=0
    for mode; do
        in_rounds "release.$mode" release_round "$mode"
        case $mode in
        get) release_rows 'GET /users of 10' get 0.9 ;;
        item) release_rows 'GET /users/{id}' item 0.9 ;;
        filter) release_rows 'SCIM filter on userName' filter 0.9 ;;
        post) release_rows 'POST /users' post 0.9 ;;
        create) release_rows 'SCIM create' create 0.9 ;;
        esac
    done
    for side in tree released; do
        release_choose $side
        check_three_users
        three_down
    done
}

part_create() { release_compare post create; }
part_release() { release_compare get item filter post create; } # Writes are last, so that both sides read the same users.
