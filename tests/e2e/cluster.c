#include "tests/e2e/cluster.h"

#include "tests/e2e/http.h"
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* --- up and down ------------------------------------------------------------------------------ */

struct upping {
    struct cluster *cluster;
    int node, status;
    char output[4096];
};

/* --cluster with all that begin it, for each of these; --join with them for one that comes later.
 */
static void whom_to_meet(const struct upping *upping, char *ret_text, size_t size)
{
    bool founds = upping->node <= upping->cluster->founders;
    int len = snprintf(ret_text, size, founds ? "--cluster " : "--join ");

    for (int node = 1; node <= upping->cluster->founders; node++) {
        if (founds)
            len += snprintf(ret_text + len, size - (size_t)len, "%d=", node);
        len += snprintf(ret_text + len, size - (size_t)len, "%s:7000%s", net_address(node),
                        node < upping->cluster->founders ? "," : "");
    }
}

static void *up(void *context)
{
    struct upping *upping = context;
    char command[512], others[256];

    whom_to_meet(upping, others, sizeof others);
    snprintf(command, sizeof command,
             "ROLLCALL_OPEN_RAFT=yes \"$ROOT/deploy/node\" up --id %d --dir $D/node-%d --http "
             "127.0.0.1:%d --raft %s:7000 %s",
             upping->node, upping->node, CLUSTER_PORT, net_address(upping->node), others);
    net_enter(upping->cluster->net, upping->node);
    upping->status =
        stack_shell(&upping->cluster->stack, command, upping->output, sizeof upping->output);
    net_enter(upping->cluster->net, 0);
    return nullptr;
}

void cluster_up(struct cluster *cluster, int node)
{
    struct upping upping = {.cluster = cluster, .node = node};

    up(&upping);
    cr_assert_eq(upping.status, 0, "node %d does not come up:\n%s", node, upping.output);
}

void cluster_up_all(struct cluster *cluster)
{
    struct upping upping[NET_NODES_MAX];
    pthread_t threads[NET_NODES_MAX];

    for (int i = 0; i < cluster->founders; i++) {
        upping[i] = (struct upping){.cluster = cluster, .node = i + 1};
        cr_assert_eq(pthread_create(&threads[i], nullptr, up, &upping[i]), 0);
    }
    for (int i = 0; i < cluster->founders; i++)
        pthread_join(threads[i], nullptr);
    for (int i = 0; i < cluster->founders; i++)
        cr_assert_eq(upping[i].status, 0, "node %d does not come up:\n%s", i + 1, upping[i].output);
}

void cluster_replace(struct cluster *cluster, int node, int replaced, int asked)
{
    struct upping upping = {.cluster = cluster, .node = node};
    pthread_t thread;
    char command[256];

    cr_assert_eq(pthread_create(&thread, nullptr, up, &upping), 0);
    snprintf(command, sizeof command,
             CTL "member replace %d %d %s:7000 --socket $D/node-%d/raft.sock", replaced, node,
             net_address(node), asked);
    operator_does(&cluster->stack, 0, nullptr, command);
    pthread_join(thread, nullptr);
    cr_assert_eq(upping.status, 0, "node %d does not come up:\n%s", node, upping.output);
    cluster->there[node] = true;
    cluster->there[replaced] = false;
}

void cluster_lose(struct cluster *cluster, int node)
{
    char command[128], output[256];

    cluster->there[node] = false;
    snprintf(command, sizeof command, "cd $D/node-%d && kill -9 $(cat *.pid)", node);
    stack_shell(&cluster->stack, command, output, sizeof output); /* a pid may be there twice */
}

void cluster_down(struct cluster *cluster, int node)
{
    char command[128], output[2048];

    snprintf(command, sizeof command, "\"$ROOT/deploy/node\" down --dir $D/node-%d", node);
    cr_assert_eq(stack_shell(&cluster->stack, command, output, sizeof output), 0, "%s", output);
}

struct cluster cluster_start(void)
{
    return cluster_start_nodes(CLUSTER_NODES);
}

struct cluster cluster_start_nodes(int nodes)
{
    const char *why = nullptr;
    struct cluster cluster = {.net = net_open(&why), .founders = nodes};

    if (cluster.net == nullptr) {
        fprintf(stderr, "skipped: %s\n", why);
        cr_skip_test("%s", why);
    }
    for (int node = 1; node <= nodes; node++)
        cluster.there[node] = true;
    cluster.stack = stack_prepare();
    cluster_up_all(&cluster);
    cluster_settle(&cluster, 30);
    return cluster;
}

void cluster_stop(struct cluster *cluster)
{
    stack_stop(&cluster->stack);
    net_close(cluster->net);
}

/* --- signals ---------------------------------------------------------------------------------- */

pid_t cluster_pid(const struct cluster *cluster, int node, const char *file)
{
    char path[64];

    snprintf(path, sizeof path, "../node-%d/%s", node, file);
    return stack_pid(&cluster->stack, path);
}

void cluster_kill(struct cluster *cluster, int node, const char *file)
{
    stack_kill(cluster_pid(cluster, node, file));
}

static bool has_ended(void *pid)
{
    return !process_lives(*(pid_t *)pid);
}

void cluster_terminate(struct cluster *cluster, int node)
{
    pid_t pid = cluster_pid(cluster, node, "raft.pid");

    cr_assert_eq(kill(pid, SIGTERM), 0);
    cr_assert(wait_for(has_ended, &pid, 15), "node %d does not end on SIGTERM", node);
}

void cluster_pause(struct cluster *cluster, int node)
{
    cr_assert_eq(kill(cluster_pid(cluster, node, "raft.pid"), SIGSTOP), 0);
    cluster->stopped[node] = true;
}

void cluster_resume(struct cluster *cluster, int node)
{
    cr_assert_eq(kill(cluster_pid(cluster, node, "raft.pid"), SIGCONT), 0);
    cluster->stopped[node] = false;
}

/* --- who leads -------------------------------------------------------------------------------- */

static struct answer get(const struct cluster *cluster, int node, const char *path)
{
    struct answer answer;

    net_enter(cluster->net, node);
    answer = http_get(CLUSTER_PORT, path);
    net_enter(cluster->net, 0);
    return answer;
}

static uint64_t number_after(const char *text, const char *name)
{
    const char *at = strstr(text, name);

    return at != nullptr ? strtoull(at + strlen(name), nullptr, 10) : 0;
}

bool cluster_view(const struct cluster *cluster, int node, struct view *ret_view)
{
    struct answer answer;
    bool answered;

    if (cluster->stopped[node] || !cluster->there[node])
        return false;
    answer = get(cluster, node, "/cluster");
    answered = answer.status == 200;
    if (answered)
        *ret_view = (struct view){
            .leads = strstr(answer.body, "\"role\":\"leader\"") != nullptr,
            .leader = (int)number_after(answer.body, "\"leader\":"),
            .term = number_after(answer.body, "\"term\":"),
            .commit = number_after(answer.body, "\"commit\":"),
            .applied = number_after(answer.body, "\"applied\":"),
            .last = number_after(answer.body, "\"last\":"),
        };
    answer_done(&answer);
    return answered;
}

/* 0: nobody who runs leads in the highest term that is known. */
static int find_leader(struct cluster *cluster, uint64_t *ret_term)
{
    uint64_t term = 0;
    int leader = 0;

    for (int node = 1; node <= NET_NODES_MAX; node++) {
        struct view view;

        if (!cluster_view(cluster, node, &view) || view.term < term)
            continue;
        if (view.term > term)
            leader = 0;
        term = view.term;
        if (view.leads)
            leader = node;
    }
    *ret_term = term;
    return leader;
}

struct leading {
    struct cluster *cluster;
    uint64_t after, term;
    int leader;
};

static bool somebody_leads(void *context)
{
    struct leading *leading = context;

    leading->leader = find_leader(leading->cluster, &leading->term);
    return leading->leader != 0 && leading->term > leading->after;
}

int cluster_leader_after(struct cluster *cluster, uint64_t term)
{
    struct leading leading = {.cluster = cluster, .after = term};

    cr_assert(wait_for(somebody_leads, &leading, 20), "nobody leads after term %" PRIu64, term);
    return leading.leader;
}

int cluster_leader(struct cluster *cluster)
{
    return cluster_leader_after(cluster, 0);
}

uint64_t cluster_term(struct cluster *cluster)
{
    uint64_t term;

    (void)find_leader(cluster, &term);
    return term;
}

struct settling {
    struct cluster *cluster;
    char seen[1024];
};

/* All say the same, and one of them leads. What they say is kept, should they never agree. */
static bool is_settled(void *context)
{
    struct settling *settling = context;
    struct view view = {0}, first = {0};
    bool settled = true;
    int leaders = 0, len = 0;

    for (int node = 1; node <= NET_NODES_MAX; node++) {
        struct answer ready;
        bool answered = cluster_view(settling->cluster, node, &view);

        if (!settling->cluster->there[node])
            continue;
        if (answered) {
            ready = get(settling->cluster, node, "/readyz");
            answered = ready.status == 200;
            answer_done(&ready);
        }
        if (len == 0)
            first = view;
        leaders += answered && view.leads;
        settled = settled && answered && view.leader == first.leader && view.term == first.term &&
                  view.applied == first.commit;
        len += snprintf(settling->seen + len, sizeof settling->seen - (size_t)len,
                        "node %d: %s, leader %d, term %" PRIu64 ", commit %" PRIu64
                        ", applied %" PRIu64 "\n",
                        node, answered ? "ready" : "not ready", view.leader, view.term, view.commit,
                        view.applied);
    }
    return settled && leaders == 1;
}

void cluster_settle(struct cluster *cluster, int seconds)
{
    struct settling settling = {.cluster = cluster};

    cr_assert(wait_for(is_settled, &settling, seconds), "the nodes do not settle:\n%s",
              settling.seen);
}
