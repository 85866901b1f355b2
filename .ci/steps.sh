# shellcheck shell=bash
# The kinds of step that a job consists of. Each writes its output and its result to the folder `work`.

record_in() { # folder
    work=$1
    export FAILURES_FILE=$work/failures
    mkdir -p "$work" && touch "$work"/{again,counts,failures,skips,times}
}

count() { echo "$1 $2 $3" >>"$work/counts"; } # passed, failed, skipped

fail() { # reason
    echo "  FAIL  $1" >>"$work/again"
    count 0 1 0
}

# Runs a command, and notes how long it took. Daemons that leave it, as containers do, are not counted.
timed() { # name, command…
    local TIMEFORMAT="$1 %0R %0U %0S"
    { time "${@:2}" 2>&1; } 2>>"$work/times" && return
    echo "  FAIL  $1; again: WERROR=yes SEED=$SEED PYTHONHASHSEED=$SEED${HEAVY:+ HEAVY=$HEAVY}$(printf ' %q' "${@:2}")" >>"$work/again"
    return 1
}

note_skips() { sed -n "s/^  SKIP  /$1: /p" "$work/$1.log" >>"$work/skips"; } # the name of a step that has ended

require_root() { # the name of the step that is otherwise skipped
    [ "$(id -u)" -ne 0 ] || return 0
    echo "  SKIP  $1: namespaces need root" | tee "$work/$1.log"
    note_skips "$1"
    count 0 0 1
    return 1
}

# Counts each skip that .ci/skips does not list as a failure.
refuse_skips() {
    local line
    while read -r line; do
        fail "unexpected skip in $line"
    done < <(grep -avxEf <(grep -v '^#' .ci/skips) "$work/skips")
}

# Runs a command that ends with a sum as tests/run does, and counts its tests.
run_tests() { # name, command…
    local status passed failed skipped
    timed "$@" | tee "$work/$1.log"
    status=${PIPESTATUS[0]}
    note_skips "$1"
    read -r passed _ failed _ skipped _ < <(grep -axE '[0-9]+ passed, [0-9]+ failed.*' "$work/$1.log" | tail -n 1)
    [ "$status" -eq 0 ] || [ "${failed:-0}" -gt 0 ] || failed=1
    if [ -z "$failed" ]; then
        echo "  FAIL  $1 ended without a sum" >>"$work/again"
        failed=1
    fi
    grep -a -m 6 '^again[:,]' "$work/$1.log" >>"$work/again" # These name one seed or mutant.
    count "${passed:-0}" "${failed:-0}" "${skipped:-0}"
}

# Runs a target that counts as one test. It must print OK or SKIP. Its whole output is shown only if it fails.
run_check() { # target, a command to run make with…
    if ! timed "$1" "${@:2}" make "$1" >"$work/$1.log" || ! grep -a '^  \(OK\|SKIP\) ' "$work/$1.log"; then
        cat "$work/$1.log"
        echo "  FAIL  make $1" | tee -a "$FAILURES_FILE"
        count 0 1 0
    elif grep -aq '^  OK ' "$work/$1.log"; then
        count 1 0 0
    else
        count 0 0 1
    fi
    note_skips "$1"
}

# Runs a command that later steps need. It is counted only if it fails.
prepare() { # name, command…
    timed "$@" >"$work/$1.log" && note_skips "$1" && return
    tail -n 60 "$work/$1.log"
    count 0 1 0
    return 1
}
