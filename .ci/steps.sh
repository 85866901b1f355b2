# shellcheck shell=bash
# The steps that .ci/run and .ci/release share. Both start from a clean clone, with nothing but git and
# make (and root, to install the rest). Their last line is the sum, "N passed, N failed[, N skipped]", in
# which each check counts as one test. Before it stand the wall and processor seconds of each step, and
# the commands that repeat the failed ones.
set -u
cd "$(dirname "$0")/.." || exit 2
export WERROR=yes # as in `make check`, which would otherwise rebuild beside the running tests
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export FAILURES_FILE=$work/failures
export CONSOLE_PICTURES=no
touch "$FAILURES_FILE" "$work"/{again,skips,times}

# The same seed gives the same storms, life stories and mutants, and the same order of Python's sets.
use_seed() { # the seed, unless CI_SEED names one
    seed=${CI_SEED:-$1}
    export SEED=$seed PYTHONHASHSEED=$seed
    echo "  SEED  $seed"
}

count() { echo "$1 $2 $3" >>"$work/counts"; } # passed, failed, skipped

# Runs a command, and notes how long it took. Daemons that leave it, as containers do, are not counted.
timed() { # name, command…
    local TIMEFORMAT="$1 %0R %0U %0S"
    { time "${@:2}" 2>&1; } 2>>"$work/times" && return
    echo "  FAIL  $1; again: WERROR=yes SEED=$seed PYTHONHASHSEED=$seed${HEAVY:+ HEAVY=$HEAVY}$(printf ' %q' "${@:2}")" >>"$work/again"
    return 1
}

note_skips() { sed -n "s/^  SKIP  /$1: /p" "$work/$1" >>"$work/skips"; } # the name of a step that has ended

skip() { # name, reason
    echo "  SKIP  $1: $2" | tee "$work/$1"
    note_skips "$1"
    count 0 0 1
}

# Counts each skip that .ci/skips does not list as a failure.
refuse_skips() {
    local line
    while read -r line; do
        echo "  FAIL  unexpected skip in $line" >>"$work/again"
        count 0 1 0
    done < <(grep -avxEf <(grep -v '^#' .ci/skips) "$work/skips")
}

# Prints the sum and exits. Failures are repeated, because a CI service may show only the end of the output.
finish() {
    awk -v all=$SECONDS 'function show(name, wall, cpu) { printf "  TIME  %-16s %5d s, processor %5d s\n", name, wall, cpu }
        NF == 4 { show($1, $2, $3 + $4); sum += $3 + $4 } END { show("all", all, sum) }' "$work/times"
    [ "$(awk '$2 > 0' "$work/counts")" = '' ] || head -n 30 "$FAILURES_FILE"
    cat "$work/again"
    awk '{ p += $1; f += $2; s += $3 }
        END { print p " passed, " f " failed" (s > 0 ? ", " s " skipped" : ""); exit f > 0 }' "$work/counts"
    exit
}

# Runs a command that ends with a sum as tests/run does, and counts its tests.
run_tests() { # name, command…
    local status passed failed skipped
    timed "$@" | tee "$work/$1"
    status=${PIPESTATUS[0]}
    note_skips "$1"
    read -r passed _ failed _ skipped _ < <(grep -axE '[0-9]+ passed, [0-9]+ failed.*' "$work/$1" | tail -n 1)
    [ "$status" -eq 0 ] || [ "${failed:-0}" -gt 0 ] || failed=1
    if [ -z "$failed" ]; then
        echo "  FAIL  $1 ended without a sum" >>"$work/again"
        failed=1
    fi
    grep -a -m 6 '^again[:,]' "$work/$1" >>"$work/again" # These name one seed or mutant.
    count "${passed:-0}" "${failed:-0}" "${skipped:-0}"
}

# Runs a target that counts as one test. It must print OK or SKIP. Its whole output is shown only if it fails.
run_check() { # target, a command to run make with…
    if ! timed "$1" "${@:2}" make "$1" >"$work/$1" || ! grep -a '^  \(OK\|SKIP\) ' "$work/$1"; then
        cat "$work/$1"
        echo "  FAIL  make $1" | tee -a "$FAILURES_FILE"
        count 0 1 0
    elif grep -aq '^  OK ' "$work/$1"; then
        count 1 0 0
    else
        count 0 0 1
    fi
    note_skips "$1"
}

# Runs a command that later steps need. It is counted only if it fails.
prepare() { # name, command…
    timed "$@" >"$work/$1" && note_skips "$1" && return
    tail -n 60 "$work/$1"
    count 0 1 0
    return 1
}

build_all() {
    local tools built=yes
    prepare packages deploy/packages build run test || finish
    # Downloads leave the processor to the compiler. Without Samba, `make test-long` skips a test.
    {
        prepare tools deploy/packages check lint docs browser clients django mirror || exit
        deploy/packages samba >/dev/null 2>&1
        prepare console tests/console/setup && cat "$work/console"
    } &
    tools=$!
    prepare build make all tests && prepare releases tests/upgrade/build || built=no
    wait $tools || built=no
    [ $built = yes ] || finish
    # This runs alone, so that no other step installs or builds beside it.
    run_check check-docs
}

# The tests with a real clock run in turn. All other work gets the processor time that they leave while
# they wait, and may still run when this function returns.
test_all() { # the simulator's fixed seeds of each kind (0: all)
    {
        run_check check nice -n 19
        run_check lint nice -n 19
        run_check check-gates nice -n 19
    } &
    run_tests test make test
    run_tests simulations nice -n 19 env SIM_LONG_SEEDS="$1" tests/run --long build/release/{sim,crash,rot} &
    run_tests test-long make test-long WITHOUT='sim crash rot'
}
