# The steps of tests/installed/run and tests/container/run: each is printed with its time, and `failed` counts those
# that fail. Sourced; the sourcing script sets `work`, a folder.
# shellcheck shell=bash disable=SC2154
failed=0

say() { printf '%6.1f  %s\n' "$(seconds)" "$*"; }
seconds() { echo "$EPOCHREALTIME $begun" | awk '{ printf "%.3f", $1 - $2 }'; }
begun=$EPOCHREALTIME

expect() { # what is expected, command…
    local what=$1
    shift
    if "$@" >"$work/output" 2>&1; then say "ok      $what"; else
        say "FAILED  $what"
        tail -n 20 "$work/output" | sed 's/^/        | /'
        failed=$((failed + 1))
    fi
}

# Tries the command until it succeeds, so many seconds at most; PATIENCE times as many on a busy machine.
patience=${PATIENCE:-1}
within() { # seconds, command…
    local end=$((SECONDS + $1 * patience))
    shift
    until "$@" >/dev/null 2>&1; do
        [ $SECONDS -lt $end ] || return 1
        sleep 0.2
    done
}
