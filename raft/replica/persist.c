/* What the core wants durable: into memory, for other nodes and for apply.c, and into the log. */
#include "raft/replica/turn.h"

static void append_entry(struct driver *driver, raft_index index, raft_term term)
{
    enum raft_entry_kind kind;
    struct bytes payload;
    if (!entries_get(driver->entries, index, &kind, &payload))
        UNREACHABLE(); /* it was pushed just before, or when it was gathered */
    wal_append(driver->wal, index, term, kind, payload);
}

static void push_entry(struct driver *driver, raft_index index, enum raft_entry_kind kind,
                       struct bytes payload)
{
    if (!driver_make_own_room(driver, 1, payload.len))
        UNREACHABLE(); /* looked at before it was let in; the core's own are few and small */
    raft_index pushed = entries_push(driver->entries, kind, payload);
    assert(index_equal(pushed, index));
}

static void push_configuration(struct replica *replica, const struct raft_persist *persist)
{
    struct driver *driver = &replica->driver;
    uint8_t encoded[MEMBERS_BYTES_MAX];
    struct writer out = writer_of(encoded, sizeof(encoded));
    struct members members = membership_next(&replica->membership, driver, &persist->configuration);
    members_put(&out, &members);
    push_entry(driver, persist->first, RAFT_CONFIGURATION, writer_bytes(&out));
    membership_add(&replica->membership, driver, persist->first, &members);
}

static void push_received(struct replica *replica, const struct raft_persist *persist)
{
    const struct peer_message *inbound = &replica->messages.inbound;
    uint32_t count = raft_runs_entries(&persist->entries);
    uint32_t all = raft_runs_entries(&inbound->message.append_entries.entries);
    for (uint32_t i = 0; i < count; i++) {
        const struct peer_entry *entry = &inbound->entry[all - count + i];
        push_entry(&replica->driver, (raft_index){persist->first.n + i}, entry->kind,
                   entry->payload);
    }
    if (count == 1 && inbound->entry[0].kind == RAFT_CONFIGURATION)
        membership_add(&replica->membership, &replica->driver, persist->first,
                       &replica->messages.members);
}

/* Into memory, from where they are. Those of a proposal are there since they were gathered. */
static void push_new(struct replica *replica, const struct raft_persist *persist)
{
    uint32_t count = raft_runs_entries(&persist->entries);
    switch (persist->from) {
    case RAFT_FROM_PROPOSAL:
        if (persist->kind == RAFT_CONFIGURATION)
            membership_add(&replica->membership, &replica->driver, persist->first,
                           &replica->changes.members);
        return;
    case RAFT_FROM_MESSAGE:
        push_received(replica, persist);
        return;
    case RAFT_FROM_CORE:
        if (count > 0 && persist->kind == RAFT_CONFIGURATION)
            push_configuration(replica, persist);
        else if (count > 0)
            push_entry(&replica->driver, persist->first, persist->kind, bytes_of(nullptr, 0));
        return;
    }
    UNREACHABLE();
}

/* The log begins anew after the snapshot that was received from another node. */
static void reset(struct replica *replica, const struct raft_persist *persist)
{
    struct driver *driver = &replica->driver;
    wal_reset(driver->wal, persist->reset_index, persist->reset_term);
    entries_reset(driver->entries, index_next(persist->reset_index));
    driver->log_start = persist->reset_index.n;
    membership_begin(&replica->membership, driver, persist->reset_index, &replica->receive.members);
}

static void truncate_log(struct replica *replica, const struct raft_persist *persist)
{
    struct driver *driver = &replica->driver;
    struct entries *entries = driver->entries;
    wal_truncate(driver->wal, persist->first_gone, persist->term_before);
    membership_truncate(&replica->membership, driver, persist->first_gone);
    entries_drop_from(entries, persist->first_gone);
    raft_index next = {entries->first.n + entries->count};
    if (!index_equal(next, persist->first_gone)) /* all of them were older than what is held */
        entries_reset(entries, persist->first_gone);
}

void replica_persist(struct replica *replica, const struct raft_persist *persist)
{
    struct driver *driver = &replica->driver;
    if (!persist->wanted)
        return;
    driver->flush->wanted = true;
    if (persist->hard_state)
        wal_hard_state(driver->wal, &persist->hard);
    if (persist->reset)
        reset(replica, persist);
    if (persist->truncate)
        truncate_log(replica, persist);
    push_new(replica, persist);
    raft_index index = persist->first;
    for (uint32_t i = 0; i < persist->entries.runs; i++) {
        for (uint32_t j = 0; j < persist->entries.at[i].count; j++) {
            append_entry(driver, index, persist->entries.at[i].term);
            index = index_next(index);
        }
    }
    wal_mark(driver->wal, persist->mark);
}
