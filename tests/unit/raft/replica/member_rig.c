#include "tests/unit/raft/replica/member_rig.h"

#include "raft/directory/admin/query.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static uint64_t now_ms(void *context)
{
    return ((struct member_rig *)context)->now_ms;
}

static void on_log_event(void *context, const char *fact, const char *text)
{
    struct member_rig *member = context;
    (void)snprintf(member->logged, sizeof(member->logged), "%s", text);
    member->notes++;
    member->fact = fact;
    size_t len = strlen(member->events);
    (void)snprintf(member->events + len, sizeof(member->events) - len, " %s", fact);
}

uint32_t member_logged(const struct member_rig *member, const char *event)
{
    uint32_t times = 0;
    for (const char *at = member->events; (at = strstr(at, event)) != nullptr; at++)
        times++;
    return times;
}

/* The store has done when the test says so. */
static void on_save(void *context, struct fsm_version version, raft_term term,
                    const struct members *members)
{
    (void)term;
    (void)members;
    ((struct member_rig *)context)->saving = version.index;
    map_drop(&version.rows);
}

static void on_ready(void *context)
{
    (void)context;
}

static void on_readable(void *context, struct replica_client client)
{
    (void)client;
    ((struct member_rig *)context)->readable++;
}

static void on_written(void *context, struct replica_client client, uint64_t index,
                       struct bytes answer)
{
    (void)context, (void)client, (void)index, (void)answer;
}

static bool concerns(void *context, struct replica_client client, struct bytes command)
{
    const struct member_rig *member = context;
    (void)client;
    return search_is_concerned(replica_view(member->replica), member->read_directory, 0, command);
}

static void on_refused(void *context, struct replica_client client, enum call_reason reason)
{
    (void)client;
    ((struct member_rig *)context)->refused = reason;
}

static void on_failed(void *context, const char *what, int error)
{
    (void)context;
    cr_fatal("%s: %d", what, error);
}

static void on_changed(void *context, struct replica_client client, struct bytes response)
{
    struct member_rig *member = context;
    struct change_response said;
    (void)client;
    must(change_response_decode(response, &said) == 0 && said.text.len < sizeof(member->text));
    member->outcome = (enum change_outcome)said.outcome;
    memcpy(member->text, said.text.at, said.text.len);
    member->text[said.text.len] = '\0';
    member->listed_diverged = 0;
    for (struct reader in = reader_of(said.members); reader_left(&in) > 0;) {
        struct change_member row = change_member_read(&in);
        must(!in.bad);
        if ((row.roles & CHANGE_ROLES_DIVERGED) != 0)
            member->listed_diverged |= 1u << row.id;
    }
}

static const struct replica_hooks hooks = {
    .changed = on_changed,
    .now_ms = now_ms,
    .wall_ms = now_ms,
    .readable = on_readable,
    .written = on_written,
    .concerns = concerns,
    .refused = on_refused,
    .log_event = on_log_event,
    .save = on_save,
    .ready = on_ready,
    .failed = on_failed,
};

static void load_chunk(struct member_rig *member, const struct peer_snapshot_chunk *chunk)
{
    int rows = fsm_unpack(member->copy, chunk->rows);
    must(rows > 0 && chunk->after == member->next.after);
    member->next.after += (uint64_t)rows;
}

static void on_sent(struct network *network, raft_node_id to, struct bytes frames)
{
    struct member_rig *member = CONTAINER_OF(network, struct member_rig, network);
    struct frame frame;
    must(to.n != 1 && frame_decode(frames, &frame) == (int64_t)frames.len);
    member->said[frame.kind % ARRAY_LEN(member->said)]++;
    struct peer_control control;
    if (frame.kind == PEER_LIFE && peer_control_decode(frame, &control) == 0)
        member->life = control.life;
    if (frame.kind == PEER_FITNESS && peer_control_decode(frame, &control) == 0)
        member->reported_disk = control.fitness.disk;
    if (frame.kind == PEER_SNAPSHOT_CHUNK && member->copy != nullptr) {
        must(peer_control_decode(frame, &control) == 0);
        load_chunk(member, &control.snapshot_chunk);
    }
    member->appends[to.n % ARRAY_LEN(member->appends)] += frame.kind == RAFT_APPEND_ENTRIES;
    static struct peer_message sent;
    if (peer_message_decode(frame, &sent) == 0 && sent.message.kind == RAFT_APPEND_ENTRIES)
        member->round = sent.message.append_entries.round;
}

static void on_flush(struct network *network)
{
    (void)network;
}

void member_turns(struct member_rig *member)
{
    for (bool more = true; more;) {
        replica_turn(member->replica);
        more = fake_runner_step(&member->runner, RUNNER_LOG) ||
               fake_runner_step(&member->runner, RUNNER_HOUSEKEEPING);
    }
}

static const struct raft_cluster_id cluster = {1, 2};

struct members member_list(void)
{
    struct members members = members_of((const raft_node_id[]){{1}, {2}, {3}}, 3);
    members.cluster = cluster;
    return members;
}

void member_start(struct member_rig *member)
{
    struct replica_options options = {
        .node = 1,
        .cluster = "test",
        .members = 3,
        .member = {{1}, {2}, {3}},
        .election_ms = 60000, /* it never campaigns */
        .heartbeat_ms = 10,
        .snapshot_entries = 1u << 20,
        .random = ++member->random,
        .segment_bytes = member->segment_bytes,
        .piece_bytes = 1024,
        .disk = &member->disk.disk,
        .runner = &member->runner.runner,
        .network = &member->network,
        .hooks = &hooks,
        .context = member,
    };
    fake_runner_init(&member->runner);
    must(replica_open(&options, &member->replica, &member->recovered) == 0);
    if (!member->new_to_all && !cluster_id_known(replica_identity(member->replica).cluster))
        replica_identify(member->replica, cluster);
    struct replica_state state = {.fsm = rig_fsm_new(), .members = member_list()};
    char text[600];
    must(replica_start(member->replica, &state, text, sizeof(text)) == 0);
    member_turns(member);
}

void member_close(struct member_rig *member)
{
    fake_runner_drain(&member->runner);
    replica_close(member->replica);
    member->replica = nullptr;
}

static struct member_rig *begin(bool new_to_all)
{
    struct member_rig *member = calloc(1, sizeof(*member));
    must(member != nullptr);
    member->new_to_all = new_to_all;
    fake_disk_init(&member->disk);
    member->network = (struct network){.send = on_sent, .flush = on_flush};
    member->segment_bytes = RIG_SEGMENT;
    member->now_ms = 1000;
    member->random = 4;
    member_start(member);
    return member;
}

struct member_rig *member_new(void)
{
    return begin(false);
}

struct member_rig *member_unidentified(void)
{
    return begin(true);
}

void member_free(struct member_rig *member)
{
    member_close(member);
    fake_disk_done(&member->disk);
    free(member);
}

static int hear(struct member_rig *member, uint64_t from, struct writer *out)
{
    struct frame frame;
    must(!out->bad && frame_decode(writer_bytes(out), &frame) == (int64_t)writer_len(out));
    return replica_receive(member->replica, (raft_node_id){from}, frame);
}

int member_hear_control(struct member_rig *member, uint64_t from, struct peer_control control)
{
    struct writer out = writer_of(member->bytes, sizeof(member->bytes));
    peer_control_frame(&out, &control);
    return hear(member, from, &out);
}

static struct peer_entry entry_of(const void *context, uint32_t i)
{
    (void)i;
    return ((const struct member_rig *)context)->entry;
}

int member_hear(struct member_rig *member, struct raft_message message)
{
    struct writer out = writer_of(member->bytes, sizeof(member->bytes));
    message.to.n = 1;
    peer_message_frame(&out, &message, entry_of, member);
    int result = hear(member, message.from.n, &out);
    member_turns(member);
    return result;
}

int member_hear_append(struct member_rig *member, uint64_t prev, uint32_t count,
                       struct peer_entry entry)
{
    struct raft_message m = {.from = {2}, .to = {1}, .term = {1}, .kind = RAFT_APPEND_ENTRIES};
    m.append_entries.prev.n = prev;
    m.append_entries.prev_term.n = prev > 0;
    m.append_entries.commit.n = member->withholds_commit ? prev : prev + count;
    m.append_entries.entries.runs = count > 0;
    m.append_entries.entries.at[0].term.n = 1;
    m.append_entries.entries.at[0].count = count;
    member->entry = entry;
    return member_hear(member, m);
}

static void hear_entry(struct member_rig *member, enum raft_entry_kind kind, struct bytes payload)
{
    uint64_t last = raft_status(member->replica->raft).last.n;
    must(member_hear_append(member, last, 1, (struct peer_entry){kind, payload}) == 0);
    member_turns(member);
}

void member_hear_format(struct member_rig *member, uint32_t format)
{
    uint8_t bytes[MEMBERS_BYTES_MAX];
    struct writer out = writer_of(bytes, sizeof(bytes));
    struct members members = member_list();
    members.format = format;
    members_put(&out, &members);
    hear_entry(member, RAFT_CONFIGURATION, writer_bytes(&out));
}

void member_hear_command(struct member_rig *member, struct users_command command)
{
    uint8_t bytes[USERS_REQUEST_BYTES_MAX];
    struct writer out = writer_of(bytes, sizeof(bytes));
    struct request_id id = request_id_of(raft_status(member->replica->raft).last.n);
    users_request_put(&out, &(struct users_request){.id = id, .time_ms = 1, .command = command});
    hear_entry(member, RAFT_COMMAND, writer_bytes(&out));
}

static const struct peer_entry noop = {.kind = RAFT_NOOP};

struct member_rig *member_sure(void)
{
    struct member_rig *member = member_new();
    must(member_hear_append(member, 0, 1, noop) == 0);
    member_close(member);
    member_start(member);
    if (raft_status(member->replica->raft).recovering) { /* it was new: it waits for a floor */
        struct rejoin *rejoin = &member->replica->rejoin;
        rejoin->highest.n = 1;
        rejoin->done = rejoin->untold = true;
        member_turns(member);
    }
    must(!raft_status(member->replica->raft).recovering);
    return member;
}

void member_hear_match(struct member_rig *member, uint64_t from, uint64_t round)
{
    struct raft_status status = raft_status(member->replica->raft);
    struct raft_message m = {
        .from = {from}, .term = status.term, .kind = RAFT_APPEND_ENTRIES_RESPONSE};
    m.append_entries_response.accepted = 1;
    m.append_entries_response.match = status.last;
    m.append_entries_response.round = round;
    must(member_hear(member, m) == 0);
}

void member_elect(struct member_rig *member, uint32_t format)
{
    struct raft_message now = {.from = {2}, .term = {1}, .kind = RAFT_TIMEOUT_NOW};
    member->now_ms += member->replica->driver.options.election_ms; /* it may vote */
    for (uint64_t id = 2; id <= 3; id++) {
        replica_peer_up(member->replica, (raft_node_id){id});
        replica_peer_reads(member->replica, (raft_node_id){id}, format);
    }
    now.timeout_now.transfer = 1;
    must(member_hear(member, now) == 0);
    struct raft_message vote = {.from = {2},
                                .term = raft_status(member->replica->raft).term,
                                .kind = RAFT_REQUEST_VOTE_RESPONSE};
    vote.request_vote_response.granted = 1;
    must(member_hear(member, vote) == 0);
    must(raft_status(member->replica->raft).role == RAFT_LEADER);
}
