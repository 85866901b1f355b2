# The first run of a file and of an LDAP connector, beside the last release; sourced by run.
# shellcheck shell=bash disable=SC2153,SC2154

# first_measure KEY file|ldap
first_measure() {
    stack_up first || return
    "$BENCH/first_run.py" "$1" "$2" $((million / 10)) "$url" "$dir" "$RELEASE/rollcall-connector" >> "$results" ||
        fail "$1: the run failed, or had a wrong result"
    stack_down
}

part_first() {
    local round kind side program request
    row text ''
    row text "A first run of $((million / 10)) people on one node, while another customer reads and writes:"
    release_is_built || return
    for ((round = 0; round < rounds; round++)); do
        for kind in file ldap; do
            for side in tree released; do
                cold_as $side first_measure "first.$kind.$side" $kind || return
            done
        done
    done
    for kind in file ldap; do
        row head $kind 'this tree' "$RELEASED_VERSION"
        row row 'the run, s' "first.$kind".{tree,released}.s
        row row 'processor, s' "first.$kind".{tree,released}.cpu_s
        for program in connector nginx workers node; do
            row row "  $program" "first.$kind".{tree,released}.${program}_s
        done
        for request in {read,write}_{p50,p99}; do
            row row "neighbour, ${request/_/ } ms" "first.$kind".{tree,released}."$request"_ms
        done
        row ratio "speed of a first run, $kind / $RELEASED_VERSION" "first.$kind".{released,tree}.s '>=' 0.9
    done
}
