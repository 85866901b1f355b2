/*
 * Converts the packed state of an earlier release to the rows of the directory `default`. Another
 * node may reach this state by replaying that release's log, so both ways must give the same rows.
 *
 * The packed state has three kinds of record, with these fields:
 *
 *   user        id, log index, name, email
 *   tombstone   id | LEGACY_TOMBSTONE, log index, time
 *   reply       a LEGACY_OF_* tag, sequence number, identification, answer with its length
 *
 * The tombstone with id 0 comes first, and its index is the directory's `floor`. A reply is
 * identified either by an idempotency key with its fingerprint and time, or by a request id. With
 * LEGACY_OF_REQUEST, the command's digest follows the request id.
 *
 * The old digest is the sum of the SipHashes of all records, except for the replies that are tagged
 * LEGACY_OF_FORGOTTEN_KEY.
 */
#include "raft/legacy/load.h"

#include "raft/base/siphash.h"
#include "raft/directory/store/allocate.h"

#include <errno.h>

static const struct siphash_key item_key = {.low = 1}, reply_key = {.low = 2};

int legacy_refuse(struct writer *why, const char *phrase)
{
    put_text(why, phrase);
    return -EBADMSG;
}

struct fsm_legacy_load *legacy_load_begin(struct fsm *fsm, uint32_t format, uint64_t index,
                                          const uint64_t numbers[FSM_LEGACY_NUMBERS])
{
    if (format != LEGACY_FORMAT_FIRST && format != 4 && format != 5)
        return nullptr;
    struct fsm_legacy_load *load = allocate(sizeof(*load));
    *load = (struct fsm_legacy_load){.state = state_of(fsm), .format = format, .index = index};
#define TAKE_NUMBER(type, name) load->meta.name = *numbers++;
    LEGACY_META_FIELDS(TAKE_NUMBER)
    return load;
}

void legacy_load_close(struct fsm_legacy_load *load)
{
    if (load != nullptr)
        map_drop(&load->versions);
    free(load);
}

/*
 * Loads a row, and updates the digest and the user count. A row that is already loaded is skipped,
 * because a Redis scan may return a field twice.
 */
static bool add(struct fsm_legacy_load *load, struct row row, uint64_t hash)
{
    struct row known = row;
    if (view_get(state_view(load->state), &known))
        return true;
    load->digest += hash;
    load->users += row.table == TABLE_USERS;
    return load->users <= load->meta.users && state_load(load->state, &row) == 0;
}

static bool load_item(struct fsm_legacy_load *load, struct reader *in)
{
    const uint8_t *start = in->at;
    uint64_t id = get_u64(in), version = get_u64(in);
    struct row row = {.table = TABLE_USERS, .user = {.id = id, .version = version}};
    if (id >= LEGACY_TOMBSTONE) {
        id -= LEGACY_TOMBSTONE;
        row.table = TABLE_TOMBSTONES;
        row.tombstone = (struct tombstone_row){0, version, ITEM_USER, id, get_u64(in), {0}};
    } else {
        row.user.name = get_bytes(in);
        row.user.email = get_bytes(in);
    }
    if (in->bad || id >= load->meta.next_id || version == 0 || version > load->index)
        return false;
    uint64_t hash = siphash(item_key, bytes_of(start, (size_t)(in->at - start)));
    if (row.table == TABLE_USERS || id != 0)
        return add(load, row, hash);
    if (load->floor == 0) {
        load->floor = version;
        load->digest += hash;
    }
    return true;
}

static bool load_reply(struct fsm_legacy_load *load, struct reader *in)
{
    const struct legacy_meta *meta = &load->meta;
    bool first = load->format == LEGACY_FORMAT_FIRST;
    uint8_t of = get_u8(in);
    bool keyed = of == LEGACY_OF_KEY || of == LEGACY_OF_FORGOTTEN_KEY;
    const uint8_t *start = in->at;
    uint64_t sequence = get_u64(in);
    struct bytes id = get_raw(in, sizeof(struct request_id));
    struct bytes fingerprint = get_raw(in, keyed ? sizeof(struct request_id) : 0);
    uint64_t number = keyed || !first ? get_u64(in) : 0; /* the time, or the command's digest */
    struct bytes head = bytes_of(start, (size_t)(in->at - start)), bytes = get_bytes(in);
    if (in->bad || (!keyed && of != (first ? LEGACY_OF_REQUEST_FIRST : LEGACY_OF_REQUEST)) ||
        sequence < (keyed ? meta->keys_first : meta->answers_first) ||
        sequence >= (keyed ? meta->keys_next : meta->answers_next))
        return false;
    if (of == LEGACY_OF_FORGOTTEN_KEY)
        return bytes.len == 0;

    uint8_t hashed[64 + USERS_ANSWER_BYTES_MAX];
    struct writer out = writer_of(hashed, sizeof(hashed));
    struct users_answer answer;
    put_u8(&out, keyed);
    put_raw(&out, head);
    put_raw(&out, bytes);
    if (out.bad || users_answer_decode(bytes, &answer) != 0 || answer.kind > USERS_KEY_REUSED ||
        answer.index > load->index)
        return false;
    struct row row = {.table = TABLE_ANSWERS, .answer = {sequence, id, number, bytes}};
    if (keyed)
        row = (struct row){TABLE_KEYS, .keyed = {0, sequence, id, fingerprint, number, bytes}};
    return add(load, row, siphash(reply_key, writer_bytes(&out)));
}

int legacy_load_packed(struct fsm_legacy_load *load, enum fsm_legacy_part part, struct bytes packed,
                       struct writer *why)
{
    bool items = part == FSM_LEGACY_ITEMS;
    for (struct reader in = reader_of(packed); reader_left(&in) > 0;) {
        if (!(items ? load_item : load_reply)(load, &in))
            return legacy_refuse(why, items ? "a user is invalid" : "a reply is invalid");
    }
    return 0;
}

int legacy_load_end(struct fsm_legacy_load *load, struct writer *why)
{
    const struct legacy_meta *meta = &load->meta;
    if (load->users != meta->users || load->digest != meta->digest)
        return legacy_refuse(why, "its digest or counts differ");

    struct row directory = {TABLE_DIRECTORIES, .directory = {
                                                   .name = bytes_of_text(DIRECTORY_DEFAULT),
                                                   .last_id = meta->next_id - 1,
                                                   .changed = meta->changed,
                                                   .floor = load->floor,
                                                   .keys_first = meta->keys_first,
                                                   .keys = meta->keys_next,
                                               }};
    struct row counters = {TABLE_COUNTERS,
                           .counters = {.time_ms = meta->time_ms, .answers = meta->answers_next}};
    if (meta->next_id - 1 > USER_ID_MAX || state_load(load->state, &directory) != 0 ||
        state_load(load->state, &counters) != 0 || state_load_end(load->state, load->index) != 0)
        return legacy_refuse(why, "its users and counters contradict each other");
    return 0;
}
