#include "app/worker/api/health.h"

#include "raft/base/json.h"
#include "raft/base/loan.h"

#include <errno.h>

/* --- GET /livez, /readyz ---------------------------------------------------------------------- */

void health_get_livez(struct exchange *x)
{
    bool verbose = request_has_parameter(&x->request, "verbose");
    struct response response = {
        .status = 200,
        .content_type = "text/plain",
        .cache_control = "no-store",
        .body = bytes_of_text(verbose ? "[+]worker ok\nlive\n" : "ok\n"),
    };
    respond(x, &response);
}

enum check { CHECK_NODE, CHECK_LEADER, CHECK_CAUGHT_UP, CHECK_DISK, CHECK_SNAPSHOTS, CHECKS };

static const char *const check_names[] = {
    [CHECK_NODE] = "node", [CHECK_LEADER] = "leader",       [CHECK_CAUGHT_UP] = "caught-up",
    [CHECK_DISK] = "disk", [CHECK_SNAPSHOTS] = "snapshots",
};
static_assert(ARRAY_LEN(check_names) == CHECKS, "each check has its name");

/* What is wrong with each; nullptr where nothing is. */
struct checks {
    const char *fault[CHECKS];
};

/* Others can call this node: it is a member, and its own address is there. */
static bool can_be_called(const struct call_status_response *status)
{
    struct reader in = reader_of(status->members);
    for (unsigned i = 0; i < CALL_MEMBERS_MAX && reader_left(&in) > 0; i++) {
        struct call_member member = call_member_read(&in);
        if (member.id == status->node)
            return member.reachable != 0;
    }
    return true;
}

static bool majority_is_empty(const struct call_status_response *status)
{
    struct reader in = reader_of(status->members);
    for (unsigned i = 0; i < CALL_MEMBERS_MAX && reader_left(&in) > 0; i++) {
        if (bytes_equal(call_member_read(&in).state, bytes_of_text(CALL_MEMBER_EMPTY)))
            return true;
    }
    return false;
}

/* `status` is nullptr when the node did not give one, for the reason `why`. */
static struct checks run_checks(const struct call_status_response *status, const char *why)
{
    struct checks checks = {.fault = {[CHECK_NODE] = why}};
    for (unsigned i = CHECK_NODE + 1; i < CHECKS; i++)
        checks.fault[i] = "the node did not say";
    if (status == nullptr)
        return checks;
    const char *snapshots = call_snapshot_text(status->snapshot_state);
    bool saved = status->snapshot_state == CALL_SNAPSHOT_OK;
    checks.fault[CHECK_NODE] = checks.fault[CHECK_LEADER] = nullptr;
    if (majority_is_empty(status))
        checks.fault[CHECK_LEADER] = "a majority of the voters came back empty; bring their disks "
                                     "back, or recover as docs/operate/repair.md says";
    else if (status->leader == 0)
        checks.fault[CHECK_LEADER] = can_be_called(status)
                                         ? call_reason_text(CALL_NO_LEADER)
                                         : "no leader is known, and other nodes cannot connect: "
                                           "the address or name in --raft is not there (yet)";
    checks.fault[CHECK_CAUGHT_UP] =
        status->ready != 0      ? nullptr
        : status->draining != 0 ? "the node is drained; `rollcallctl drain --undo` ends that"
                                : "this node is behind the leader, or knows no leader";
    bool full = (status->wal_full & CALL_WAL_FULL) != 0;
    if ((status->wal_full & CALL_WAL_STUCK) != 0)
        checks.fault[CHECK_CAUGHT_UP] = call_reason_text(full ? CALL_DISK_FULL : CALL_DISK_STALLED);
    checks.fault[CHECK_DISK] = status->wal_full == 0 ? nullptr
                               : full                ? "full"
                                                     : "too slow, or hangs";
    checks.fault[CHECK_SNAPSHOTS] = saved ? nullptr : snapshots != nullptr ? snapshots : "unknown";
    return checks;
}

/* These alone do not make a node unready: it answers reads as long as it has caught up. */
static bool matters(enum check check)
{
    return check != CHECK_DISK && check != CHECK_SNAPSHOTS;
}

/* What ?exclude=NAME, any number of times, leaves out: bit (1 << check). -EINVAL: no such name. */
static int excluded_checks(const struct request *request, unsigned *ret_excluded)
{
    struct reader in = reader_of(request->query);
    unsigned excluded = 0;
    for (;;) {
        uint8_t name[16];
        struct writer out = writer_of(name, sizeof(name));
        int found = request_parameter_next(&in, "exclude", &out);
        if (found == 0)
            break;
        unsigned i = 0;
        while (i < CHECKS && !bytes_equal(writer_bytes(&out), bytes_of_text(check_names[i])))
            i++;
        if (found < 0 || i == CHECKS)
            return -EINVAL;
        excluded |= 1u << i;
    }
    *ret_excluded = excluded;
    return 0;
}

/* One line a check, in the form that etcd and Kubernetes print: "[+]leader ok". */
static void put_check(struct writer *out, const char *name, const char *fault, bool excluded)
{
    put_text(out, fault == nullptr || excluded ? "[+]" : "[-]");
    put_text(out, name);
    put_text(out, excluded ? " excluded: ok" : fault == nullptr ? " ok" : " failed: ");
    if (!excluded && fault != nullptr)
        put_text(out, fault);
    put_text(out, "\n");
}

static void answer_ready(struct exchange *x, const struct call_status_response *status,
                         const char *why)
{
    static uint8_t store[1024];
    LENT struct writer out = writer_of(store, sizeof(store));
    struct checks checks = run_checks(status, why);
    unsigned excluded = 0;
    int bad = excluded_checks(&x->request, &excluded);
    assert(bad == 0); /* health_get_readyz has looked */
    bool ready = true;
    for (unsigned i = 0; i < CHECKS; i++) {
        bool left_out = (excluded & 1u << i) != 0;
        put_check(&out, check_names[i], checks.fault[i], left_out);
        ready = ready && (left_out || checks.fault[i] == nullptr || !matters((enum check)i));
    }
    put_text(&out, ready ? "ready\n" : "not ready\n");
    bool verbose = request_has_parameter(&x->request, "verbose");
    struct response response = {
        .status = ready ? 200 : 503,
        .content_type = "text/plain",
        .cache_control = "no-store",
        .retry_after = !ready,
        .at_index = status != nullptr,
        .raft_index = status != nullptr ? status->applied : 0,
        .body = ready && !verbose ? bytes_of_text("ok\n") : writer_bytes(&out),
    };
    respond(x, &response);
}

/* --- GET /cluster ----------------------------------------------------------------------------- */

static void add_u64_or_null(struct writer *out, const char *name, bool known, uint64_t value)
{
    if (known)
        json_add_u64(out, name, value);
    else
        json_add_null(out, name);
}

/* False when they are not what they should be. */
static bool add_members(struct writer *out, struct bytes members)
{
    struct reader in = reader_of(members);
    json_begin(out, "members", '[');
    for (unsigned i = 0; i < CALL_MEMBERS_MAX && reader_left(&in) > 0; i++) {
        struct call_member member = call_member_read(&in);
        json_begin(out, nullptr, '{');
        json_add_u64(out, "id", member.id);
        json_add_string(out, "address", member.address);
        json_add_bool(out, "voter", member.voter != 0);
        json_add_string(out, "role", bytes_of_text(member.voter != 0 ? "voter" : "learner"));
        json_add_string_or_null(out, "state", member.state);
        add_u64_or_null(out, "match", member.match_known != 0, member.match);
        json_add_bool(out, "reachable", member.reachable != 0);
        json_add_string_or_null(out, "version", member.version);
        json_end(out, '}');
    }
    json_end(out, ']');
    return reader_done(&in);
}

/* Returns false if they cannot be read. */
static bool add_problems(struct writer *out, struct bytes findings)
{
    struct reader in = reader_of(findings);
    json_begin(out, "problems", '[');
    for (struct call_finding finding; call_finding_next(&in, &finding);) {
        if (finding.state != CALL_FINDING_PROBLEM)
            continue;
        json_begin(out, nullptr, '{');
        json_add_string(out, "kind", finding.kind);
        json_add_string(out, "cause", finding.cause);
        json_end(out, '}');
    }
    json_end(out, ']');
    return reader_done(&in);
}

static void answer_cluster(struct exchange *x, const struct call_status_response *s)
{
    static uint8_t store[16 << 10];
    LENT struct writer out = writer_of(store, sizeof(store));
    const char *role = call_role_text(s->role), *snapshot = call_snapshot_text(s->snapshot_state);
    json_begin(&out, nullptr, '{');
    json_add_string(&out, "cluster", s->cluster);
    json_add_string_or_null(&out, "cluster_id", s->cluster_id);
    json_add_u64(&out, "format", s->format);
    json_add_u64(&out, "node", s->node);
    json_add_string(&out, "role", bytes_of_text(role != nullptr ? role : "unknown"));
    json_add_u64(&out, "term", s->term);
    add_u64_or_null(&out, "leader", s->leader != 0, s->leader);
    json_add_u64(&out, "commit", s->commit);
    json_add_u64(&out, "applied", s->applied);
    json_add_u64(&out, "last", s->last);
    json_begin(&out, "snapshot", '{');
    json_add_u64(&out, "index", s->snapshot_index);
    json_add_string(&out, "state", bytes_of_text(snapshot != nullptr ? snapshot : "unknown"));
    json_end(&out, '}');
    if (call_findings_show_trial(s->findings))
        json_add_bool(&out, "trial", true);
    bool problems_good = add_problems(&out, s->findings);
    bool members_good = add_members(&out, s->members);
    json_end(&out, '}');
    if (out.bad || !problems_good || !members_good) {
        node_client_distrust(x->service->node, "its status cannot be read");
        respond_refused(x, "the node's status could not be read");
        return;
    }
    struct response response = {
        .status = 200,
        .content_type = "application/json",
        .cache_control = "private, no-cache",
        .at_index = true,
        .raft_index = s->applied,
        .body = writer_bytes(&out),
    };
    respond(x, &response);
}

/* --- STATUS, for both ------------------------------------------------------------------------- */

static void on_readyz_answer(struct node_call *call, const struct node_answer *answer)
{
    bool known = answer->kind == NODE_STATUS;
    assert(known || answer->kind == NODE_REFUSED);
    answer_ready(exchange_of(call), known ? answer->status : nullptr,
                 known ? nullptr : answer->refused.why);
}

static void on_cluster_answer(struct node_call *call, const struct node_answer *answer)
{
    if (answer->kind == NODE_STATUS)
        answer_cluster(exchange_of(call), answer->status);
    else
        respond_refusal(exchange_of(call), answer->refused);
}

void health_get_readyz(struct exchange *x)
{
    unsigned excluded;
    if (excluded_checks(&x->request, &excluded) != 0) {
        respond_problem(x, PROBLEM_INVALID_PARAMETER,
                        "`exclude` must name a check: node, leader, caught-up, disk or snapshots");
        return;
    }
    /* Readiness is about now: no waiting for a node to come back. */
    if (!node_client_connected(x->service->node)) {
        answer_ready(x, nullptr, "it cannot be reached");
        return;
    }
    x->call.ask.kind = CALL_STATUS;
    exchange_ask(x, on_readyz_answer);
}

void health_get_cluster(struct exchange *x)
{
    x->call.ask.kind = CALL_STATUS;
    exchange_ask(x, on_cluster_answer);
}

/* --- GET /doctor ------------------------------------------------------------------------------ */

static bool is_healthy(const struct call_status_response *status)
{
    struct reader in = reader_of(status->findings);
    for (struct call_finding finding; call_finding_next(&in, &finding);) {
        if (finding.state == CALL_FINDING_PROBLEM)
            return false;
    }
    return reader_done(&in);
}

static void answer_doctor(struct exchange *x, bool healthy)
{
    struct response response = {
        .status = healthy ? 200 : 503,
        .content_type = "text/plain",
        .cache_control = "no-store",
        .retry_after = !healthy,
        .body = bytes_of_text(healthy ? "ok\n" : "problem: run `rollcallctl doctor`\n"),
    };
    respond(x, &response);
}

static void on_doctor_answer(struct node_call *call, const struct node_answer *answer)
{
    answer_doctor(exchange_of(call), answer->kind == NODE_STATUS && is_healthy(answer->status));
}

/* Unlike /readyz, this waits for a node that restarts, so that a monitor raises no alarm. */
void health_get_doctor(struct exchange *x)
{
    x->call.ask.kind = CALL_STATUS;
    if (exchange_try_ask(x, on_doctor_answer).why != nullptr)
        answer_doctor(x, false);
}
