/* What a node cannot tell from the truth, and what is neither: see HOSTILE_LIES. */
#include "tests/sim/hostile_lie.h"

#include <string.h>

static struct raft_configuration any_configuration(void)
{
    struct raft_configuration c = {.voters = 1 + (uint32_t)lie_below(3)};
    c.outgoing = lie_below(4) == 0 ? (uint32_t)lie_below(4) : 0;
    c.learners = lie_below(4) == 0 ? (uint32_t)lie_below(4) : 0;
    uint64_t first = lie_below(SIM_NODES);
    for (uint32_t i = 0; i < 4; i++) {
        c.voter[i].n = 1 + (first + i) % SIM_NODES;
        c.outgoing_voter[i].n = 1 + (first + 2 * i) % SIM_NODES;
        c.learner[i].n = 1 + (first + i + 4) % (SIM_NODES + 2);
    }
    return c;
}

/* A term that a node follows: mostly its own. */
static uint64_t any_term(void)
{
    uint64_t dice = lie_below(64);
    if (dice == 0)
        return lie_near(lie_term() + RAFT_TERM_LEAP);
    return dice < 8 ? lie_term() + 1 + lie_below(2) : lie_term();
}

static void draw_entries(void)
{
    static uint8_t commands[ARRAY_LEN(l.entry)][USERS_REQUEST_BYTES_MAX];
    static uint8_t configuration[MEMBERS_BYTES_MAX];
    struct raft_append_entries *a = &l.m.append_entries;
    uint64_t term = a->prev_term.n;
    uint32_t entries = 0;
    a->entries.runs = (uint32_t)lie_below(3);
    for (uint32_t i = 0; i < a->entries.runs; i++) {
        term += i > 0 || lie_below(2) == 0;
        a->entries.at[i].term.n = i == 0 && lie_below(2) == 0 ? l.m.term.n : term;
        a->entries.at[i].count = 1 + (uint32_t)lie_below(2);
        entries += a->entries.at[i].count;
    }
    for (uint32_t i = 0; i < ARRAY_LEN(l.entry); i++) {
        l.entry[i] = (struct peer_entry){.kind = RAFT_NOOP};
        if (lie_below(2) == 0)
            l.entry[i] = (struct peer_entry){RAFT_COMMAND, lie_command(commands[i])};
    }
    if (entries == 1 && lie_below(4) == 0)
        l.entry[0] = (struct peer_entry){RAFT_CONFIGURATION,
                                         lie_configuration(any_configuration(), configuration)};
}

static bool append(void)
{
    lie_begin_append(0);
    l.m.term.n = any_term();
    if (lie_leader_is_known() && lie_below(2) == 0)
        l.m.from = l.lie->from = l.status.leader;
    struct raft_append_entries *a = &l.m.append_entries;
    raft_index start = l.raft->log.start;
    if (lie_below(2) == 0)
        a->prev.n = start.n + lie_below(l.status.last.n - start.n + 1);
    a->prev_term = raft_entry_term(l.raft, a->prev);
    if (lie_below(8) == 0)
        a->prev_term.n = lie_below(l.m.term.n + 1);
    if (lie_below(16) == 0)
        a->prev.n = lie_near(l.status.last.n);
    a->commit.n = lie_near(l.status.last.n);
    a->round = lie_near(l.status.role == RAFT_FOLLOWER ? l.raft->follower.round : 3);
    draw_entries();
    return lie_message(false);
}

static bool vote(void)
{
    lie_begin(lie_below(2) == 0 ? RAFT_REQUEST_VOTE : RAFT_REQUEST_VOTE_RESPONSE);
    l.m.term.n = any_term();
    if (l.m.kind == RAFT_REQUEST_VOTE) {
        l.m.request_vote.last.n = lie_near(l.status.last.n);
        l.m.request_vote.last_term.n = lie_below(l.m.term.n + 1);
        l.m.request_vote.transfer = (uint8_t)lie_below(2);
    } else {
        l.m.request_vote_response.granted = 1;
    }
    return lie_message(false);
}

static bool pre_vote(void)
{
    lie_begin(lie_below(2) == 0 ? RAFT_REQUEST_PRE_VOTE : RAFT_REQUEST_PRE_VOTE_RESPONSE);
    l.m.term.n = any_term();
    uint64_t next = lie_term() + lie_below(3);
    if (l.m.kind == RAFT_REQUEST_PRE_VOTE) {
        l.m.request_pre_vote.next_term.n = next;
        l.m.request_pre_vote.last.n = lie_near(l.status.last.n);
        l.m.request_pre_vote.last_term.n = lie_below(next + 1);
    } else {
        l.m.request_pre_vote_response =
            (struct raft_request_pre_vote_response){{next}, (uint8_t)lie_below(2)};
    }
    return lie_message(false);
}

static bool acknowledgement(void)
{
    lie_begin(RAFT_APPEND_ENTRIES_RESPONSE);
    l.m.term.n = any_term();
    struct raft_append_entries_response *response = &l.m.append_entries_response;
    response->accepted = (uint8_t)lie_below(2);
    response->round = lie_near(l.status.role == RAFT_LEADER ? l.raft->leader.round : 3);
    response->match.n = lie_near(l.status.last.n);
    response->prev.n = lie_near(l.status.last.n);
    response->hint.n = lie_near(l.status.last.n);
    response->hint_term.n = lie_below(l.m.term.n + 1);
    response->recovering = lie_below(4) == 0;
    return lie_message(false);
}

static bool word_of_the_leader(void)
{
    static const uint16_t kinds[] = {RAFT_READ_INDEX, RAFT_READ_INDEX_RESPONSE, RAFT_TIMEOUT_NOW,
                                     RAFT_FORGOT};
    if (lie_leader_is_known())
        l.lie->from = l.status.leader;
    lie_begin(kinds[lie_below(ARRAY_LEN(kinds))]);
    l.m.term.n = any_term();
    uint64_t token = l.victim->replica->reads.token + lie_below(2);
    if (l.m.kind == RAFT_READ_INDEX) {
        l.m.read_index.token = token;
    } else if (l.m.kind == RAFT_READ_INDEX_RESPONSE) {
        l.m.read_index_response.token = token;
        l.m.read_index_response.granted = (uint8_t)lie_below(2);
        l.m.read_index_response.index.n = lie_near(l.status.last.n);
    } else if (l.m.kind == RAFT_FORGOT && lie_below(8) == 0) {
        l.m.forgot.index.n = lie_near(l.status.last.n);
        l.m.forgot.index_term.n = lie_below(l.m.term.n + 1);
    }
    return lie_message(false);
}

static bool forward(void)
{
    static uint8_t at[USERS_REQUEST_BYTES_MAX];
    const struct pending *p = TAILQ_FIRST(&l.victim->replica->writes.sent);
    l.control = (struct peer_control){.kind = PEER_FORWARD,
                                      .forward = {lie_command(at), {1, 1}, l.status.term.n}};
    l.control.forward.ticket.process = lie_any();
    if (p != nullptr && lie_below(2) == 0) {
        l.lie->from = p->sent_to;
        l.control =
            (struct peer_control){.kind = PEER_FORWARD_REFUSED,
                                  .forward_refused = {p->id, (uint8_t)lie_below(8), p->ticket}};
    }
    return l.lie->from.n != l.victim->id && lie_note(false);
}

/* Of a state that differs. */
static bool digest(void)
{
    l.control = (struct peer_control){
        .kind = PEER_DIGEST, .digest = {.index = lie_near(l.victim->replica->driver.applied)}};
    l.control.digest.digest = lie_any();
    return lie_note(false);
}

/* Answers what the node asks, and names any end of a log, and any cluster. */
static bool log_position(void)
{
    const struct replica *replica = l.victim->replica;
    uint64_t term = lie_below(4) == 0 ? lie_near(RAFT_TERM_LEAP) : any_term();
    struct peer_log_position position = {
        .question = replica->driver.options.random + replica->rejoin.questions, .term = term};
    position.last = lie_near(l.status.last.n);
    position.last_term = lie_below(term + 1);
    position.cluster_high = lie_below(2) == 0 ? 0 : lie_any();
    position.cluster_low = lie_below(2);
    l.control = (struct peer_control){.kind = PEER_LOG_POSITION, .log_position = position};
    return lie_note(false);
}

/* What it saw of the node, which may be later than the node is; or that a member was put back. */
static bool life(void)
{
    const struct replica *replica = l.victim->replica;
    bool ours = lie_below(2) == 0;
    uint64_t term = any_term() % RAFT_TERM_MAX;
    struct peer_life said = {.seen_term = term};
    said.asks = (uint8_t)lie_below(2);
    said.disk = lie_any() | 1u;
    said.start = 1 + lie_below(8);
    said.number = lie_any();
    said.term = any_term() % RAFT_TERM_MAX;
    said.rolled_back = (uint8_t)lie_below(2);
    said.seen_disk = ours ? wal_identity(replica->driver.wal).disk : lie_any() | 1u;
    said.seen_start = lie_near(wal_start(replica->driver.wal)) % PEER_START_MAX;
    said.seen_number = lie_below(2) == 0 ? replica->driver.options.random : lie_any();
    said.seen_last = lie_near(l.status.last.n) % RAFT_INDEX_MAX;
    said.seen_last_term = lie_below(term + 1);
    l.control = (struct peer_control){.kind = PEER_LIFE, .life = said};
    return lie_note(false);
}

/* That the node led, and had a longer log then; or that a member leads. */
static bool leading(void)
{
    const struct replica *replica = l.victim->replica;
    struct peer_leading said = {.disk = replica->lives.seen[lie_below(RAFT_PEERS_MAX)].disk};
    said.term = any_term() % RAFT_TERM_MAX;
    said.last = lie_near(l.status.last.n) % RAFT_INDEX_MAX;
    said.seen_disk = lie_below(4) == 0 ? lie_any() : wal_identity(replica->driver.wal).disk;
    said.seen_term = lie_below(2) == 0 ? lie_term() : any_term() % RAFT_TERM_MAX;
    said.seen_last = lie_near(l.status.last.n) % RAFT_INDEX_MAX;
    l.control = (struct peer_control){.kind = PEER_LEADING, .leading = said};
    return lie_note(false);
}

/* --- a whole snapshot ------------------------------------------------------------------------- */

/* The state of a cluster that there is not, made at the first need; the same in all runs. */
static const struct fsm_version *false_state(void)
{
    static struct fsm_version version;
    if (version.index != 0)
        return &version;
    struct fsm *fsm = machine_new_state(l.victim);
    for (uint64_t index = 1; index <= 20; index++) {
        struct users_request request = {
            .id = {{(uint8_t)index}},
            .command = {.kind = USERS_CREATE, .create = {{.name = bytes_of_text("Mallory")}}}};
        (void)state_apply(state_of(fsm), index, &request);
    }
    version = fsm->ops->pin(fsm);
    fsm_destroy(fsm);
    return &version;
}

static bool snapshot(void)
{
    static uint8_t at[MEMBERS_BYTES_MAX];
    const struct snapshot_receive *receive = &l.victim->replica->receive;
    struct fsm_summary summary = fsm_summary_of(false_state());
    uint64_t far = lie_below(8) == 0 ? lie_any() % RAFT_INDEX_MAX : lie_below(20);
    if (receive->phase == RECEIVE_NONE && lie_below(4) == 0) {
        l.control = (struct peer_control){
            .kind = PEER_SNAPSHOT_OFFER,
            .snapshot_offer = {.index = l.status.commit.n + 1 + summary.index + far,
                               .rows = summary.rows,
                               .digest = summary.digest,
                               .term = 1 + lie_below(lie_term() + 1)}};
        l.control.snapshot_offer.members = lie_configuration(any_configuration(), at);
        return lie_note(false);
    }
    if (receive->phase != RECEIVE_FETCHING || receive->summary.digest != summary.digest)
        return false;
    struct writer rows = writer_of(l.text, PEER_CHUNK_BYTES_MAX / 4);
    (void)fsm_pack(&false_state()->rows, 0, &rows);
    l.lie->from = receive->from;
    l.control = (struct peer_control){
        .kind = PEER_SNAPSHOT_CHUNK,
        .snapshot_chunk = {receive->index.n, receive->after, writer_bytes(&rows)}};
    return lie_note(false);
}

/* --- what nodes said -------------------------------------------------------------------------- */

static bool mutated(void)
{
    const struct packet *packet = lie_kept(lie_below(4) != 0);
    if (packet == nullptr || packet->len == 0)
        return false;
    memcpy(l.text, packet->bytes, packet->len);
    for (uint64_t i = lie_below(4); i > 0; i--) {
        uint8_t bit = (uint8_t)(1u << lie_below(8));
        l.text[lie_below(lie_below(2) == 0 ? packet->len : 1 + packet->len / 4)] ^= bit;
    }
    if (packet->from != l.victim->id)
        l.lie->from.n = packet->from;
    return lie_frame(packet->kind, bytes_of(l.text, packet->len), false);
}

/* What was said to somebody else, or by this node. */
static bool readdressed(void)
{
    const struct packet *packet = lie_kept(false);
    if (packet == nullptr)
        return false;
    memcpy(l.text, packet->bytes, packet->len);
    struct writer ids = writer_of(l.text, 16);
    if (!peer_is_control(packet->kind)) {
        put_u64(&ids, l.lie->from.n);
        put_u64(&ids, l.victim->id);
    }
    return lie_frame(packet->kind, bytes_of(l.text, packet->len), false);
}

/* --- one of them ------------------------------------------------------------------------------ */

lie_maker *lie_of_any_kind(void)
{
    static const struct {
        lie_maker *make;
        const char *name;
    } all[] = {
        {append, "an append"},
        {append, "an append"},
        {append, "an append"},
        {vote, "a vote"},
        {pre_vote, "a pre-vote"},
        {acknowledgement, "an acknowledgement"},
        {word_of_the_leader, "a word of the leader"},
        {forward, "a write, or its refusal"},
        {log_position, "the end of a log"},
        {life, "a life"},
        {leading, "a leader's log"},
        {digest, "a digest"},
        {snapshot, "a snapshot"},
        {mutated, "something mutated"},
        {mutated, "something mutated"},
        {readdressed, "something readdressed"},
    };
    uint64_t which = lie_below(ARRAY_LEN(all));
    l.lie->name = all[which].name;
    return all[which].make;
}
