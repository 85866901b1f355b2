/* Runs seats_test.py, which leaves one mark, and then lets a week pass without a write. */
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>

#define SHOW                                                                          \
    "echo $(curl -s localhost:$P/directories | jq '[.[].mass_removal.users] | max') " \
    "$(curl -s localhost:$((P + 1))/metrics | grep ^rollcall_mass_removals)"

Test(seats, are_counted_and_their_mass_removal_is_marked_for_a_week, .timeout = 300)
{
    struct stack stack = stack_start_nodes(1);

    operator_does(&stack, 0, "4 passed", "\"$ROOT\"/tests/e2e/api/seats_test.py");
    operator_does(&stack, 0, "10 rollcall_mass_removals 1", SHOW);
    operator_does(&stack, 0, NULL,
                  "\"$ROOT\"/deploy/local down --dir $D && mkdir $D/bin && cd $D/bin && "
                  "ln -s \"$ROLLCALL_BIN\"/rollcall{-sender,ctl} . && "
                  "for p in rollcall-{node,app}; do { echo '#!/bin/bash'; "
                  "echo ASAN_OPTIONS+=:verify_asan_link_order=0 FAKETIME=+7d "
                  "LD_PRELOAD=$(ls /usr/lib/*/faketime/libfaketimeMT.so.1) "
                  "FAKETIME_DONT_FAKE_MONOTONIC=1 exec ${ROLLCALL_BIN@Q}/$p '\"$@\"'; "
                  "} >$p; chmod +x $p; done && "
                  "ROLLCALL_BIN=$D/bin \"$ROOT\"/deploy/local up --nodes 1 --dir $D --port $P");
    operator_does(&stack, 0, "null rollcall_mass_removals 0", SHOW);
    stack_stop(&stack);
}
