# The environment of .ci/run and .ci/release.
# shellcheck shell=bash
cd "$(dirname "$0")/.." || exit 2
[ $# -eq 0 ] || { echo "$0 takes no arguments. \`make help\` lists the targets that run a part." >&2 && exit 2; }

# These would narrow the run, or let it test something other than this tree's usual build.
unset COMPILER DRIVERS LIBRARIES LINT_ONLY LTO MAKEFLAGS PYTEST_ADDOPTS ROLLCALL_BIN SLOW T VARIANT
unset COMPANIES EXHAUSTIVE MIRROR_FACTS MIRROR_STORIES NIGHT RACERS STORIES STORY_RUNS
# With CI=true, a warning stops the build, and a failed installation fails its tests instead of skipping them.
export CI=true CONSOLE_PICTURES=no

# The same seed gives the same storms and life stories, and the same order of Python's sets.
use_seed() { # the seed, unless CI_SEED names another
    export SEED=${CI_SEED:-$1} PYTHONHASHSEED=${CI_SEED:-$1}
    [[ $SEED =~ ^[0-9]{1,9}$ ]] || { echo "CI_SEED must be a number of up to nine digits, not '$SEED'." >&2 && exit 2; }
    echo "  SEED  $SEED"
}
