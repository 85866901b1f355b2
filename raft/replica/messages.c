#include "raft/replica/messages.h"

#include "raft/base/loan.h"

#include <errno.h>

/* --- send ------------------------------------------------------------------------------------- */

/* Leaves the first `count` entries of an append. */
static void shorten(struct raft_runs *runs, uint32_t count)
{
    for (uint32_t i = 0; i < runs->runs; i++) {
        if (runs->at[i].count >= count) {
            runs->at[i].count = count;
            runs->runs = count > 0 ? i + 1 : i;
            return;
        }
        count -= runs->at[i].count;
    }
}

static struct peer_entry entry_of(const void *context, uint32_t i)
{
    const struct messages *messages = context;
    return messages->outbound[i];
}

struct read_back {
    struct messages *messages;
    struct writer *payloads;
    uint32_t count;
    size_t used;
};

static int take_back(void *context, raft_index index, raft_term term, enum raft_entry_kind kind,
                     struct bytes payload)
{
    struct read_back *back = context;
    (void)index, (void)term;
    if (payload.len > RAFT_APPEND_BYTES_MAX - back->used)
        return -ENOBUFS;
    const uint8_t *to = back->payloads->at;
    put_raw(back->payloads, payload);
    back->messages->outbound[back->count++] =
        (struct peer_entry){.kind = kind, .payload = bytes_of(to, payload.len)};
    back->used += payload.len;
    return 0;
}

/*
 * The entries of an append: those that memory has forgotten are read from the disk. Fewer when the
 * core did not know how large they are.
 */
static int gather_entries(struct messages *messages, const struct driver *driver, raft_index first,
                          struct writer *scratch, uint32_t *count)
{
    struct read_back back = {.messages = messages, .payloads = scratch};
    raft_index last = {first.n + *count - 1}, held = driver->entries->first;
    if (*count > 0 && index_less(first, held)) {
        raft_index to = index_min(last, (raft_index){held.n - 1});
        int result = wal_read(driver->wal, first, to, take_back, &back);
        if (result == -ENOBUFS)
            *count = back.count;
        else if (result != 0)
            return result;
    }
    for (uint32_t i = back.count; i < *count; i++) {
        struct peer_entry *entry = &messages->outbound[i];
        if (!entries_get(driver->entries, (raft_index){first.n + i}, &entry->kind, &entry->payload))
            UNREACHABLE();
        back.used += entry->payload.len;
        if (back.used > RAFT_APPEND_BYTES_MAX)
            *count = i;
    }
    return 0;
}

int messages_send(struct messages *messages, const struct driver *driver,
                  struct raft_message *message)
{
    LENT struct writer out = writer_of(driver->frame, DRIVER_FRAME_BYTES);
    LENT struct writer scratch = writer_of(driver->scratch, RAFT_APPEND_BYTES_MAX);
    if (message->kind == RAFT_APPEND_ENTRIES) {
        struct raft_append_entries *append = &message->append_entries;
        uint32_t count = raft_runs_entries(&append->entries);
        int result = gather_entries(messages, driver, index_next(append->prev), &scratch, &count);
        if (result != 0)
            return result;
        shorten(&append->entries, count);
    }
    peer_message_frame(&out, message, entry_of, messages);
    assert(!out.bad);
    driver->options.network->send(driver->options.network, message->to, writer_bytes(&out));
    return 0;
}

/* --- receive ---------------------------------------------------------------------------------- */

/* The entries of an append, as far as the log has room for them. */
struct load {
    uint32_t count, fitting;
    size_t bytes; /* of the fitting ones */
    bool is_configuration;
    struct raft_configuration configuration;
};

/* False when an entry cannot be read, or a configuration is not alone. */
static bool measure(struct messages *messages, const struct driver *driver, size_t room,
                    struct load *ret_load)
{
    const struct peer_message *inbound = &messages->inbound;
    *ret_load = (struct load){.count = raft_runs_entries(&inbound->message.append_entries.entries)};
    for (uint32_t i = 0; i < ret_load->count; i++) {
        const struct peer_entry *entry = &inbound->entry[i];
        size_t log_bytes = wal_entry_bytes(entry->payload.len);
        messages->sizes[i] = (uint32_t)entry->payload.len;
        if (ret_load->fitting == i && log_bytes <= room) {
            room -= log_bytes;
            ret_load->bytes += entry->payload.len;
            ret_load->fitting++;
        }
        if (!driver_can_read(driver, entry->kind, entry->payload))
            return false;
        if (entry->kind != RAFT_CONFIGURATION)
            continue;
        ret_load->is_configuration = true;
        if (ret_load->count != 1 || members_decode(entry->payload, &messages->members) != 0)
            return false;
        ret_load->configuration = members_configuration(&messages->members);
    }
    return true;
}

static bool gives_vote(enum raft_message_kind kind)
{
    return kind == RAFT_REQUEST_VOTE_RESPONSE || kind == RAFT_REQUEST_PRE_VOTE_RESPONSE ||
           kind == RAFT_TIMEOUT_NOW;
}

/* What of an append the log and memory have room for; `ret` is left without a message otherwise. */
static int receive_append(struct messages *messages, const struct driver *driver, size_t room,
                          struct raft_received *ret)
{
    struct load load;
    if (!measure(messages, driver, room, &load))
        return -EBADMSG;
    if (load.is_configuration && !cluster_id_known(wal_identity(driver->wal).cluster))
        return 0; /* as if it were lost: whose it is cannot be told yet */
    bool whole = load.fitting == load.count;
    if (!whole && wal_flushing(driver->wal))
        return -EAGAIN;
    if (!whole) /* its head: whole it might never fit, and come for ever */
        shorten(&messages->inbound.message.append_entries.entries, load.fitting);
    if (load.count > 0 &&
        (load.fitting == 0 || !driver_make_room(driver, load.fitting, load.bytes)))
        return wal_flushing(driver->wal) ? -EAGAIN : 0; /* else as if it were lost */
    messages->configuration = load.configuration;
    *ret = (struct raft_received){
        .message = &messages->inbound.message,
        .bytes = messages->sizes,
        .cut = !whole,
        .configuration = load.is_configuration ? &messages->configuration : nullptr,
    };
    return 0;
}

int messages_receive(struct messages *messages, const struct driver *driver, raft_node_id from,
                     struct frame frame, struct raft_received *ret_received)
{
    const struct raft_message *message = &messages->inbound.message;
    *ret_received = (struct raft_received){.message = nullptr};
    if (peer_message_decode(frame, &messages->inbound) != 0 ||
        !node_id_equal(message->from, from) || message->to.n != driver->options.node)
        return -EBADMSG;
    size_t room = driver_room(driver);
    if (message->kind == RAFT_APPEND_ENTRIES)
        return receive_append(messages, driver, room, ret_received);
    if (room > 0 || !gives_vote(message->kind)) /* a leader opens its term with an entry */
        ret_received->message = message;
    return 0;
}
