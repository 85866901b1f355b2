# shellcheck shell=bash
# Runs the jobs of .ci/run and .ci/release in the working tree. The machine needs nothing but git and
# make (and root, to install the rest). The last line is the sum, "N passed, N failed[, N skipped]", in
# which each check counts as one test. Before it stand the wall and processor seconds of each job and
# its steps, and the commands that repeat the failed steps.
set -u
cd "$(dirname "$0")/.." || exit 2
# shellcheck source=.ci/steps.sh
. .ci/steps.sh
# shellcheck source=.ci/jobs.sh
. .ci/jobs.sh

export WERROR=yes # as in `make check`, which would otherwise rebuild beside the running tests
export CONSOLE_PICTURES=no
unset TESTS_JOB
results=$(mktemp -d) || exit 2 # It has a folder for each job.
trap 'rm -rf "$results"' EXIT

simulator_seeds=0 # the number of the simulator's fixed seeds of each kind, or 0 for all
refuses_skips=no
commit='' kept='' # If these are set, the results of this commit are kept in that folder.
chosen=()

has_word() { [[ $2 != *' '* && " $1 " == *" $2 "* && -n $2 ]]; } # list, word

choose_jobs() { # the script's jobs, its arguments…
    local known=$1 job
    shift
    case $* in
    --list) echo "${known// /$'\n'}" && exit ;;
    -h | --help) echo "usage: $0 [--list | JOB…]. The jobs are: $known" && exit ;;
    esac
    for job; do
        has_word "$known" "$job" || { echo "$0: there is no job '$job'. The jobs are: $known" >&2 && exit 2; }
    done
    for job in $known; do
        if has_word "${*:-$known}" "$job"; then chosen+=("$job"); fi
    done
}

# The same seed gives the same storms, life stories and mutants, and the same order of Python's sets.
use_seed() { # the seed, unless CI_SEED names one
    seed=${CI_SEED:-$1}
    [[ $seed =~ ^[0-9]{1,9}$ ]] || { echo "$0: CI_SEED must be a number of up to nine digits, not '$seed'" >&2 && exit 2; }
    export SEED=$seed PYTHONHASHSEED=$seed
    echo "  SEED  $seed"
}

# Prints the commit. Fails if a file is changed or new, or if this is no clone.
clean_commit() {
    local changes
    changes=$(git --no-optional-locks status --porcelain --untracked-files=normal) && [ -z "$changes" ] && git rev-parse HEAD
}

# This precedes the other jobs, so that no two of them install or build the same thing at once.
job_setup() { # jobs…
    local job groups=''
    for job; do groups+=" ${PACKAGES[$job]-}"; done
    prepare packages deploy/packages build run test || return
    # Downloads leave the processor to the compiler.
    {
        # shellcheck disable=SC2086 # a list of words
        prepare tools deploy/packages $groups || exit
        # Without Samba, one test is skipped.
        if has_word "$*" server; then deploy/packages samba >/dev/null 2>&1; fi
        if has_word "$groups" browser; then prepare console tests/console/setup && cat "$work/console.log"; fi
    } &
    prepare build make all tests
    wait
}

has_passed() { [ -e "$1/seconds" ] && awk '$2 > 0 { exit 1 }' "$1/counts"; } # a job's folder

keep_result() { # job
    if [ "$(clean_commit)" != "$commit" ]; then
        echo "  NOTE  The tree has changed, so the result of $1 is not kept."
        return
    fi
    mkdir -p "$kept" && rm -rf "${kept:?}/$1"{,.new} && cp -r "$results/$1" "$kept/$1.new" && mv "$kept/$1"{.new,}
}

# The file `seconds` shows that the job has reached its end.
run_job() ( # job, its arguments…
    begun=$SECONDS
    echo "  JOB   $1"
    record_in "$results/$1"
    "job_$1" "${@:2}"
    [ $refuses_skips = no ] || refuse_skips
    echo $((SECONDS - begun)) >"$work/seconds"
    [ -z "$kept" ] || [ "$1" = setup ] || keep_result "$1"
)

show_times() { # job
    awk -v job="$1" -v wall="$(cat "$results/$1/seconds")" '
        function line(name, wall, cpu) { return sprintf("  TIME  %-18s %5d s, processor %5d s\n", name, wall, cpu) }
        NF == 4 { steps = steps line("  " $1, $2, $3 + $4); sum += $3 + $4 }
        END { printf "%s%s", line(job, wall, sum), (NR > 1 ? steps : "") }' "$results/$1/times"
}

# Prints the sum and exits. Failures are repeated, because a CI service may show only the end of the output.
finish() { # jobs…
    local job
    for job; do
        record_in "$results/$job"
        if [ -e "$work/seconds" ]; then show_times "$job"; else fail "the job $job did not reach its end"; fi
    done
    printf '  TIME  %-18s %5d s\n' 'this run' $SECONDS
    for job; do
        has_passed "$results/$job" || head -n 30 "$results/$job/failures"
    done
    cat "$results"/*/again
    awk '{ p += $1; f += $2; s += $3 }
        END { print p + 0 " passed, " f + 0 " failed" (s > 0 ? ", " s " skipped" : ""); exit f > 0 }' "$results"/*/counts
    exit
}

run_jobs() {
    local job pending=()
    for job in "${chosen[@]}"; do
        if [ -n "$kept" ] && has_passed "$kept/$job"; then
            echo "  KEPT  $job has passed: $kept/$job"
            cp -r "$kept/$job" "$results"
        else
            pending+=("$job")
        fi
    done
    [ ${#pending[@]} -gt 0 ] || finish "${chosen[@]}"
    run_job setup "${pending[@]}"
    has_passed "$results/setup" || finish setup
    for job in "${pending[@]}"; do
        if has_word "$BACKGROUND_JOBS" "$job"; then
            run_job "$job" &
        else
            run_job "$job"
        fi
    done
    wait
    finish setup "${chosen[@]}"
}
