/*
 * member …, lead, drain: who belongs to the cluster, over the socket of any of its nodes.
 *
 * A command is asked until the leader has it written down; from then on the cluster sees to it, and
 * this only watches.
 */
#include "app/ctl/ctl.h"

#include "raft/base/json.h"
#include "app/ctl/caller.h"
#include "raft/node/peers/address.h"
#include "raft/sys/clock.h"
#include "raft/sys/message.h"
#include "raft/sys/redact.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define WATCH_MS 200u
/* Without a leader for so long it is given up. */
#define PATIENCE_MS 15000u

/* --- one question ----------------------------------------------------------------------------- */

struct talk {
    struct caller caller;
    const struct ctl_arguments *arguments;
    uint64_t node;               /* whose socket it is; 0: it has not answered yet */
    struct change_response said; /* of the last answer; its slices are in the caller's buffer */
    uint32_t members;
    struct change_member member[RAFT_PEERS_MAX]; /* decoded from `said` */
};

static int take_answer(struct talk *talk, struct bytes response)
{
    if (change_response_decode(response, &talk->said) != 0)
        return -EBADMSG;
    struct reader in = reader_of(talk->said.members);
    for (talk->members = 0; reader_left(&in) > 0 && talk->members < RAFT_PEERS_MAX;)
        talk->member[talk->members++] = change_member_read(&in);
    return reader_done(&in) ? 0 : -EBADMSG;
}

static int ask(struct talk *talk, const struct change *change)
{
    uint8_t encoded[CHANGE_BYTES_MAX];
    struct writer out = writer_of(encoded, sizeof(encoded));
    change_encode(&out, change);
    if (out.bad)
        return -ENAMETOOLONG;
    struct call call = {.kind = CALL_CHANGE, .change = {.call = 1, .change = writer_bytes(&out)}};
    int result = caller_open(&talk->caller, talk->arguments->socket);
    if (result == 0) {
        talk->node = talk->caller.node;
        result = caller_ask(&talk->caller, call, CALL_CHANGE_RESPONSE, &call);
    }
    caller_close(&talk->caller);
    return result == 0 ? take_answer(talk, call.change_response.response) : result;
}

static enum ctl_exit failed(struct talk *talk, int result)
{
    return ctl_report(CTL_FAILED, "%s: %s", talk->arguments->socket,
                      caller_text(&talk->caller, result));
}

static void print_text(const char *before, struct bytes text)
{
    if (text.len > 0)
        message_error("%s%.*s\n", before, (int)text.len, (const char *)text.at);
}

/* It hung up, or is away since: once its removal is written down it ends when it learns of it. */
static bool is_end_of_removed(const struct talk *talk, const struct change *change, int result)
{
    bool removes = (change->kind == CHANGE_REMOVE && change->id == talk->node) ||
                   (change->kind == CHANGE_REPLACE && change->replaced == talk->node);
    return removes && result != -ETIMEDOUT && result != -ECANCELED;
}

/* The command was sent and not refused: it may have been carried out, or may yet be. */
static void print_unknown(const char *why)
{
    message_error("rollcallctl: %s, so it is not known whether the command takes effect: "
                  "look at `rollcallctl member list` on another host\n",
                  why);
}

/* Asks until the leader has it written down, or refuses. */
static enum ctl_exit have_written(struct talk *talk, const struct change *change)
{
    uint64_t begun_ms = clock_ms();
    for (;;) {
        int result = ask(talk, change);
        if (result != 0 && talk->node != 0)
            print_unknown("the node did not answer");
        if (result != 0)
            return failed(talk, result);
        if (talk->said.outcome == CHANGE_DONE)
            return CTL_DONE;
        bool refused = talk->said.outcome == CHANGE_REFUSED;
        if (refused || clock_ms() - begun_ms >= PATIENCE_MS) {
            print_text(refused ? "rollcallctl: refused: " : "rollcallctl: ", talk->said.text);
            if (!refused)
                print_unknown("no leader confirmed it in time");
            return CTL_FAILED;
        }
        usleep(WATCH_MS * 1000);
    }
}

/* --- the members ------------------------------------------------------------------------------ */

/* Returns the member of the last answer that has this id, or nullptr. */
static const struct change_member *find(const struct talk *talk, uint64_t id)
{
    for (uint32_t i = 0; i < talk->members; i++) {
        if (talk->member[i].id == id)
            return &talk->member[i];
    }
    return nullptr;
}

static const char *role_of(const struct change_member *member)
{
    return (member->roles & MEMBER_VOTER) != 0     ? "voter"
           : (member->roles & MEMBER_LEARNER) != 0 ? "learner"
                                                   : "outgoing";
}

static const char *state_of(const struct change_member *member)
{
    const char *text = change_state_text(member->state);
    return text != nullptr ? text : "unknown";
}

static uint64_t lag_of(const struct talk *talk, const struct change_member *member)
{
    return talk->said.last > member->match ? talk->said.last - member->match : 0;
}

static bool is_stuck(const struct change_member *member)
{
    return member->reachable == CHANGE_REACHABLE_STUCK;
}

static bool is_diverged(const struct change_member *member)
{
    return (member->roles & CHANGE_ROLES_DIVERGED) != 0;
}

static void print_table(const struct talk *talk)
{
    uint64_t now_s = clock_wall_ms() / 1000;
    bool has_expired = false;
    printf("%-4s %-24s %-8s %-12s %10s %-9s %-8s %s\n", "ID", "ADDRESS", "ROLE", "STATE", "LAG",
           "REACHABLE", "VERSION", "CERTIFICATE");
    for (uint32_t i = 0; i < talk->members; i++) {
        const struct change_member *member = &talk->member[i];
        char days[32] = "-";
        if (member->certificate_ends > now_s)
            snprintf(days, sizeof(days), "%" PRIu64 " days",
                     (member->certificate_ends - now_s) / 86400);
        else if (member->certificate_ends != 0)
            snprintf(days, sizeof(days), "expired");
        has_expired |= member->certificate_ends != 0 && member->certificate_ends <= now_s &&
                       member->reachable != 0 && (member->roles & MEMBER_VOTER) != 0;
        char replaces[40] = "";
        if (member->replaces != 0)
            snprintf(replaces, sizeof(replaces), "  replaces %" PRIu64, member->replaces);
        printf("%-4" PRIu64 " %-24.*s %-8s %-12s %10" PRIu64 " %-9s %-8.*s %s%s%s%s%s%s\n",
               member->id, (int)member->address.len, (const char *)member->address.at,
               role_of(member), state_of(member), lag_of(talk, member),
               member->reachable ? "yes" : "no",
               member->version.len > 0 ? (int)member->version.len : 1,
               member->version.len > 0 ? (const char *)member->version.at : "-", days,
               member->id == talk->said.leader ? "  leads" : "",
               member->draining ? "  drained" : "", is_stuck(member) ? "  cannot append" : "",
               replaces, is_diverged(member) ? "  diverged" : "");
    }
    if (talk->said.outcome != CHANGE_DONE)
        printf("the leader did not answer: this is what the asked node remembers\n");
    else if (has_expired)
        printf("format %" PRIu32 "\na host with an expired certificate cannot connect again: "
               "renew it before any host stops (docs/operate/secure.md)\n",
               talk->said.format);
    else
        printf("format %" PRIu32 "\n%" PRIu32 " %s may fail now\n", talk->said.format,
               talk->said.spare, talk->said.spare == 1 ? "host" : "hosts");
}

static void print_json(const struct talk *talk)
{
    static uint8_t store[64 << 10];
    struct writer out = writer_of(store, sizeof(store));
    json_begin(&out, nullptr, '{');
    if (talk->said.leader != 0)
        json_add_u64(&out, "leader", talk->said.leader);
    else
        json_add_null(&out, "leader");
    json_add_u64(&out, "last", talk->said.last);
    json_add_u64(&out, "failures_tolerated", talk->said.spare);
    json_add_u64(&out, "format", talk->said.format);
    json_begin(&out, "members", '[');
    for (uint32_t i = 0; i < talk->members; i++) {
        const struct change_member *member = &talk->member[i];
        json_begin(&out, nullptr, '{');
        json_add_u64(&out, "id", member->id);
        json_add_string(&out, "address", member->address);
        json_add_string(&out, "role", bytes_of_text(role_of(member)));
        json_add_string(&out, "state", bytes_of_text(state_of(member)));
        json_add_u64(&out, "lag", lag_of(talk, member));
        json_add_bool(&out, "reachable", member->reachable != 0);
        json_add_string(&out, "version", member->version);
        json_add_bool(&out, "draining", member->draining != 0);
        if (is_stuck(member))
            json_add_bool(&out, "stuck", true);
        if (is_diverged(member))
            json_add_bool(&out, "diverged", true);
        if (member->replaces != 0)
            json_add_u64(&out, "replaces", member->replaces);
        if (member->certificate_ends != 0)
            json_add_u64(&out, "certificate_ends", member->certificate_ends);
        json_end(&out, '}');
    }
    json_end(&out, ']');
    json_end(&out, '}');
    printf("%.*s\n", (int)writer_len(&out), (const char *)store);
}

static enum ctl_exit show(const struct talk *talk, enum ctl_exit code)
{
    if (talk->arguments->json)
        print_json(talk);
    else
        print_table(talk);
    return code;
}

enum ctl_exit ctl_member_list(const struct ctl_arguments *arguments)
{
    struct talk talk = {.arguments = arguments};
    int result = ask(&talk, &(struct change){.kind = CHANGE_LIST});
    if (result != 0)
        return failed(&talk, result);
    bool told = talk.said.outcome == CHANGE_DONE;
    if (!told)
        print_text("rollcallctl: ", talk.said.text);
    return show(&talk, told ? CTL_DONE : CTL_FAILED);
}

/* --- watching --------------------------------------------------------------------------------- */

/* On one line that a terminal rewrites: what is left, and how fast it goes. */
static void show_progress(const struct talk *talk, const struct change *change, uint64_t *lag,
                          uint64_t *seen_ms)
{
    const struct change_member *member = find(talk, change->id);
    uint64_t now_ms = clock_ms();
    if (!isatty(STDERR_FILENO) || now_ms - *seen_ms < 1000 || member == nullptr)
        return;
    uint64_t left = lag_of(talk, member);
    uint64_t rate = *lag > left ? (*lag - left) * 1000 / (now_ms - *seen_ms) : 0;
    fprintf(stderr, "\rnode %" PRIu64 ": %s, %" PRIu64 " entries left, %" PRIu64 " a second\033[K",
            member->id, state_of(member), left, rate);
    *lag = left;
    *seen_ms = now_ms;
}

/* What was asked has come about, and nothing is under way. Only a leader's list shows that. */
static bool is_done(const struct talk *talk, const struct change *change)
{
    const struct change_member *member = find(talk, change->id);
    bool votes = member != nullptr && member->state == CHANGE_VOTER;
    if (talk->said.outcome != CHANGE_DONE)
        return false;
    switch ((enum change_kind)change->kind) {
    case CHANGE_ADD:
        return change->learner ? member != nullptr && member->state == CHANGE_READY : votes;
    case CHANGE_REPLACE:
        return votes && find(talk, change->replaced) == nullptr;
    case CHANGE_REMOVE:
        return member == nullptr;
    case CHANGE_PROMOTE:
        return votes;
    case CHANGE_DEMOTE:
        return member != nullptr && !votes;
    case CHANGE_LIST:
    case CHANGE_ADDRESS:
    case CHANGE_LEAD:
    case CHANGE_DISK:
    case CHANGE_DRAIN:
    case CHANGE_UNDRAIN:
        return true; /* with the answer */
    }
    UNREACHABLE();
}

/* It was written down, and somebody asked for something else since. */
static bool is_given_up(const struct talk *talk, const struct change *change)
{
    const struct change_member *member = find(talk, change->id);
    bool replaces = change->kind == CHANGE_REPLACE;
    if (talk->said.outcome != CHANGE_DONE)
        return false;
    if (!replaces && change->kind != CHANGE_ADD && change->kind != CHANGE_PROMOTE)
        return false;
    if (member == nullptr || member->state == CHANGE_LEAVING)
        return true;
    return replaces && member->state != CHANGE_VOTER && member->replaces != change->replaced;
}

static enum ctl_exit watch(struct talk *talk, const struct change *change)
{
    uint64_t lag = 0, seen_ms = 0;
    while (!talk->arguments->no_wait && !is_done(talk, change)) {
        if (is_given_up(talk, change)) {
            ctl_report(CTL_FAILED, "another command changed the members: see below");
            return show(talk, CTL_FAILED);
        }
        show_progress(talk, change, &lag, &seen_ms);
        usleep(WATCH_MS * 1000);
        int result = ask(talk, &(struct change){.kind = CHANGE_LIST});
        if (result != 0 && is_end_of_removed(talk, change, result))
            return ctl_report(CTL_DONE, "the asked node has ended, as removed nodes do");
        if (result != 0) {
            fputs("rollcallctl: this node does not answer any more, but the cluster finishes the "
                  "change; `rollcallctl member list` on another host shows the progress\n",
                  stderr);
            return failed(talk, result);
        }
    }
    if (seen_ms != 0)
        fprintf(stderr, "\r\033[K");
    return show(talk, CTL_DONE);
}

/* False after saying that it is no id. */
static bool read_id(const char *text, uint64_t *ret_id)
{
    *ret_id = ctl_node_id(text + strspn(text, "0"));
    if (*ret_id == 0)
        ctl_report(CTL_USAGE, "\"%s\" is not the id of a node: expected a number from 1 on",
                   redact(text).text);
    return *ret_id != 0;
}

static bool read_address(const char *text, struct bytes *ret_address)
{
    char host[ADDRESS_HOST_BYTES];
    uint16_t port;
    *ret_address = bytes_of_text(text);
    const char *why = address_read(text, host, &port) != 0
                          ? "expected ADDR:PORT, [ADDR]:PORT or NAME:PORT"
                      : address_is_any(host) ? "no other node can call it"
                                             : nullptr;
    if (why != nullptr)
        message_error("rollcallctl: \"%s\" is not the address of a node: %s\n", redact(text).text,
                      why);
    return why == nullptr;
}

/* Says what a change that is committed still waits for, if that is the start of a new node. */
static void print_awaited(const struct talk *talk, const struct change *change)
{
    const struct change_member *member = find(talk, change->id);
    if (member == nullptr || member->state != CHANGE_INVITED)
        return;
    message_error(
        "rollcallctl: not finished: node %" PRIu64 " has not yet joined from %.*s. Start it there "
        "with --join; the cluster waits for it, also after Ctrl-C. If the address is wrong: "
        "`rollcallctl member address %" PRIu64 " ADDR:PORT`\n",
        member->id, (int)member->address.len, (const char *)member->address.at, member->id);
}

static enum ctl_exit change_members(const struct ctl_arguments *arguments, struct change change)
{
    struct talk talk = {.arguments = arguments};
    enum ctl_exit code = have_written(&talk, &change);
    if (code != CTL_DONE)
        return code;
    print_text("rollcallctl: after this change, ", talk.said.text);
    if (!is_done(&talk, &change))
        print_awaited(&talk, &change);
    return watch(&talk, &change);
}

static enum ctl_exit change_one(const struct ctl_arguments *arguments, enum change_kind kind,
                                const char *address)
{
    struct change change = {.kind = (uint8_t)kind, .learner = arguments->learner};
    return read_id(arguments->word[0], &change.id) &&
                   (address == nullptr || read_address(address, &change.address))
               ? change_members(arguments, change)
               : CTL_USAGE;
}

enum ctl_exit ctl_member_add(const struct ctl_arguments *arguments)
{
    return change_one(arguments, CHANGE_ADD, arguments->word[1]);
}

enum ctl_exit ctl_member_replace(const struct ctl_arguments *arguments)
{
    struct change change = {.kind = CHANGE_REPLACE};
    return read_id(arguments->word[0], &change.replaced) &&
                   read_id(arguments->word[1], &change.id) &&
                   read_address(arguments->word[2], &change.address)
               ? change_members(arguments, change)
               : CTL_USAGE;
}

enum ctl_exit ctl_member_remove(const struct ctl_arguments *arguments)
{
    return change_one(arguments, CHANGE_REMOVE, nullptr);
}

enum ctl_exit ctl_member_promote(const struct ctl_arguments *arguments)
{
    return change_one(arguments, CHANGE_PROMOTE, nullptr);
}

enum ctl_exit ctl_member_demote(const struct ctl_arguments *arguments)
{
    return change_one(arguments, CHANGE_DEMOTE, nullptr);
}

enum ctl_exit ctl_member_address(const struct ctl_arguments *arguments)
{
    return change_one(arguments, CHANGE_ADDRESS, arguments->word[1]);
}

/* A drained node would hand leadership on at once. */
enum ctl_exit ctl_lead(const struct ctl_arguments *arguments)
{
    struct talk talk = {.arguments = arguments};
    struct change change = {.kind = CHANGE_LEAD};
    if (!read_id(arguments->word[0], &change.id))
        return CTL_USAGE;
    int result = ask(&talk, &(struct change){.kind = CHANGE_LIST});
    if (result != 0)
        return failed(&talk, result);
    const struct change_member *member = find(&talk, change.id);
    if (member == nullptr || !member->draining || !member->reachable)
        return change_members(arguments, change);
    return ctl_report(CTL_FAILED,
                      "refused: node %" PRIu64
                      " is drained: run `rollcallctl drain --undo` on its host first",
                      change.id);
}

/* --- drain ------------------------------------------------------------------------------------ */

/* Lists asked for after a drain before it is undone: a new leader may not have heard from all. */
#define DRAIN_CHECKS 3

static bool asked_node_votes(const struct talk *talk)
{
    const struct change_member *self = find(talk, talk->node);
    return self != nullptr && (self->roles & MEMBER_VOTER) != 0;
}

/* Returns why writes need the asked node, by the last list; nullptr if they do not. Other drained
 * voters may stop at any time, so they count as failed. The leader has not counted stuck ones. */
static const char *why_needed(const struct talk *talk)
{
    uint32_t stopping = 0, voters = 0, able = 0;
    if (!asked_node_votes(talk))
        return nullptr;
    if (talk->said.outcome != CHANGE_DONE)
        return talk->said.leader == 0 ? "no leader is known" : "the leader does not answer";
    for (uint32_t i = 0; i < talk->members; i++) {
        const struct change_member *member = &talk->member[i];
        bool votes = (member->roles & MEMBER_VOTER) != 0;
        bool counts = votes && member->reachable != 0 && !is_stuck(member);
        voters += votes;
        able += counts;
        stopping += member->id == talk->node ? !is_stuck(member) : counts && member->draining != 0;
    }
    return talk->said.spare >= stopping && 2 * able > voters
               ? nullptr
               : "the other voting nodes that are up to date and not drained are not a majority";
}

/* Succeeds, and leaves the list in `talk`, if one of so many lists shows that the node may stop. */
static enum ctl_exit check_spare(struct talk *talk, int lists)
{
    const char *why = "";
    for (int i = 0; i < lists; i++) {
        usleep(i > 0 ? WATCH_MS * 1000 : 0);
        int result = ask(talk, &(struct change){.kind = CHANGE_LIST});
        if (result != 0)
            return failed(talk, result);
        why = why_needed(talk);
        if (why == nullptr)
            return CTL_DONE;
    }
    message_error("rollcallctl: refused: %s: writes would stop without this node\n", why);
    if (talk->arguments->json)
        print_json(talk);
    return CTL_FAILED;
}

static enum ctl_exit undrain(const struct ctl_arguments *arguments)
{
    struct talk talk = {.arguments = arguments};
    enum ctl_exit code = have_written(&talk, &(struct change){.kind = CHANGE_UNDRAIN});
    if (code == CTL_DONE)
        fprintf(stderr, "rollcallctl: node %" PRIu64 " is not drained\n", talk.node);
    return code;
}

/*
 * The check before the drain keeps a refused command from changing anything. The check after it is
 * for two hosts that pass the first one at the same time: the leader learns of a drain before it
 * answers that node's next list, so at least one of them sees the other, and undoes its drain.
 */
enum ctl_exit ctl_drain(const struct ctl_arguments *arguments)
{
    struct talk talk = {.arguments = arguments};
    if (arguments->undo)
        return undrain(arguments);
    enum ctl_exit code = check_spare(&talk, 1);
    if (code != CTL_DONE)
        return code;
    const struct change_member *self = find(&talk, talk.node);
    bool was_drained = self != nullptr && self->draining != 0;
    code = have_written(&talk, &(struct change){.kind = CHANGE_DRAIN});
    bool votes = code == CTL_DONE && asked_node_votes(&talk);
    if (votes)
        code = check_spare(&talk, DRAIN_CHECKS);
    if (code != CTL_DONE) {
        if (!was_drained)
            (void)undrain(arguments);
        return code;
    }
    message_error("rollcallctl: node %" PRIu64
                  " %sis drained and may be stopped; `rollcallctl drain "
                  "--undo` or a restart ends the drain\n",
                  talk.node, votes ? "" : "does not vote, ");
    if (arguments->json)
        print_json(&talk);
    return CTL_DONE;
}
