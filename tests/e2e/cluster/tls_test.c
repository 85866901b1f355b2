/* Certificates between nodes, as an operator deals with them; the runbook's section of that name.
 */
#include "tests/e2e/load.h"
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#define TLS  CTL "tls "
#define DIR  " --dir $D/tls"
#define NODE "\"$ROOT/deploy/node\" "
#define EACH "for i in 1 2 3; do "
/* What tls issue made is brought to the host. */
#define BRING  "mkdir -p $D/node-$i/peer-tls; cp $D/tls/node-$i/* $D/node-$i/peer-tls/; "
#define RELOAD NODE "reload --dir $D/node-$i || exit; "
#define UP                                                                                      \
    NODE "up --id $i --dir $D/node-$i --http 127.0.0.1:$((P + i)) --raft 127.0.0.1:$((P + 100 " \
         "+ i)) || exit; "
#define READY "until curl -sf localhost:$((P + i))/readyz >/dev/null; do sleep 0.1; done; "
/* One node after the other stops, in good order, and comes back. */
#define RESTART "kill $(cat $D/node-$i/raft.pid); " UP READY "done"
/* Connections of a node, with TLS or without. */
#define HAS(kind, count)                                                                           \
    "until curl -s localhost:$((P + i))/metrics | grep 'peer_connections{tls=\"" kind "\"} " count \
    "$'; do sleep 0.1; done; "

static void issue(const struct stack *stack)
{
    operator_does(stack, 0, "trusts", EACH TLS "issue $i" DIR " && " BRING "done; echo trusts");
}

/* A cluster that runs without TLS changes to it, and gets new certificates and a new authority. */
Test(tls, a_cluster_changes_to_it_while_it_works, .timeout = 300, .description = "slow")
{
    struct stack stack = stack_start_nodes(3);
    struct load *load = load_start(stack.port, 4, true);

    operator_does(&stack, 0, "not on their hosts", TLS "init" DIR);
    issue(&stack);
    operator_does(&stack, 0, nullptr, "export ROLLCALL_PEER_TLS=accept; " EACH RESTART);
    operator_does(&stack, 0, nullptr, EACH HAS("no", "0") HAS("yes", "4") "done");
    operator_does(&stack, 0, nullptr, EACH RESTART);
    operator_does(&stack, 0, "364 days", "sleep 1; " CTL "member list --socket $N/raft.sock");

    /* Renewal. */
    issue(&stack);
    operator_does(&stack, 0, "event=tls-loaded", EACH RELOAD "done");

    /* A new authority: trusted beside the old one first, and alone last. */
    operator_does(&stack, 1, "--renew", TLS "init" DIR);
    operator_does(&stack, 0, nullptr, TLS "init --renew" DIR);
    operator_does(&stack, 0, "event=tls-loaded",
                  EACH "cp $D/tls/ca.crt $D/node-$i/peer-tls/; " RELOAD "done");
    issue(&stack);
    operator_does(&stack, 0, "event=tls-loaded", EACH RELOAD "done");
    operator_does(&stack, 0, "only the newest authority", TLS "retire" DIR);
    operator_does(&stack, 0, "event=tls-loaded",
                  EACH "cp $D/tls/ca.crt $D/node-$i/peer-tls/; " RELOAD "done");
    operator_does(&stack, 0, nullptr, EACH HAS("yes", "4") "done");

    /* The key of node 3 is known to others: its certificate is still valid, and of no use. */
    operator_does(&stack, 0, nullptr,
                  "umask 077; i=4; " TLS "issue $i" DIR " && " BRING
                  "\"$ROOT/deploy/local\" member replace 3 --dir $D");
    operator_does(&stack, 0, nullptr, "for i in 1 2 4; do " HAS("yes", "4") "done");
    operator_does(&stack, 0, "364 days", "sleep 1; " TLS "show" DIR " | grep node-4");
    load_end_without_failure(load, stack.port);
    stack_stop(&stack);
}

Test(tls, what_does_not_fit_is_refused_and_the_old_certificate_holds, .timeout = 120)
{
    struct stack stack = stack_prepare_nodes(3);

    operator_does(&stack, 0, nullptr, TLS "init" DIR);
    issue(&stack);
    stack_up(&stack);
    operator_does(&stack, 0, nullptr, EACH HAS("yes", "4") "done");
    operator_does(&stack, 1, "event=tls-refused",
                  "truncate -s 100 $N/peer-tls/node.crt; " NODE "reload --dir $N");
    operator_does(&stack, 0, "peer_tls_refused 1", "curl -s localhost:$((P + 1))/metrics");
    operator_enrols(stack.port, 1, 5);
    operator_does(&stack, 1, "names rollcall:rollcall/2, but this node is rollcall:rollcall/1",
                  "cp $D/tls/node-2/* $N/peer-tls/; " NODE "reload --dir $N");
    /* Whoever has no certificate is told nothing, and neither is who speaks no TLS. */
    operator_does(
        &stack, 0, "certificate required",
        "openssl </dev/null s_client -ign_eof -tls1_3 -connect 127.0.0.1:$((P + 101)) 2>&1 "
        "| grep -o 'certificate required'");
    operator_does(&stack, 0, "does not speak TLS",
                  "echo hello >/dev/tcp/127.0.0.1/$((P + 101)); until grep -h 'does not speak TLS' "
                  "$N/log/raft.log; do sleep 0.1; done");
    operator_enrols(stack.port, 6, 10);
    stack_stop(&stack);
}

/* Gives node $i a certificate that ends in five seconds. */
#define SHORTEN                                                                              \
    "cd $D/tls && : >index && printf '%s\\n' [own] database=index serial=serial "            \
    "policy=own_policy "                                                                     \
    "copy_extensions=copyall [own_policy] commonName=optional >ca.conf && "                  \
    "openssl x509 -x509toreq -copy_extensions copyall -in node-$i/node.crt "                 \
    "-key node-$i/node.key -out request && "                                                 \
    "openssl ca -batch -notext -config ca.conf -name own -rand_serial -md sha256 -outdir . " \
    "-cert ca.crt -keyfile ca.key -in request -out $D/node-$i/peer-tls/node.crt "            \
    "-enddate $(date -ud '5 seconds' +%y%m%d%H%M%SZ) || exit; "
#define LISTS(text)                                                                    \
    "until " CTL "member list --socket $N/raft.sock | tee $D/list | grep '" text "'; " \
    "do sleep 0.2; done; "

Test(tls, no_host_may_fail_until_expired_certificates_are_renewed, .timeout = 120,
     .description = "slow")
{
    struct stack stack = stack_prepare_nodes(3);

    operator_does(&stack, 0, nullptr, TLS "init" DIR);
    issue(&stack);
    stack_up(&stack);
    operator_does(&stack, 0, nullptr, EACH HAS("yes", "4") "done");
    operator_does(&stack, 0, nullptr, CTL "lead 1 --socket $N/raft.sock");
    operator_does(&stack, 0, nullptr,
                  "i=2; until " SHORTEN NODE "reload --dir $D/node-2; do :; done");
    operator_does(&stack, 0, nullptr, LISTS("renew it") "! grep 'may fail' $D/list");
    operator_does(&stack, 0, nullptr, "i=2; " BRING RELOAD LISTS("1 host may fail now"));
    stack_stop(&stack);
}
