/*
 * Converts a Redis snapshot of format 2, 4 or 5 to the packed records that load.c reads. The
 * snapshot has three hashes, shown here as name, field → value:
 *
 *   indexes   id / 64 → "7:12 8:-13@TIME": the last change of user 7, and the tombstone of user 8
 *   users     id → {"id":7,"name":"Alice","email":"alice@example.org"}
 *   answers   sequence / 64 → lines "SEQUENCE REQUEST COMMAND INDEX created ID ETAG"; format 2 has
 *             no COMMAND. "k" sequence / 64 → "SEQUENCE KEY FINGERPRINT TIME INDEX created …"
 */
#include "raft/legacy/load.h"

#include "raft/directory/protocol/key.h"
#include "raft/directory/protocol/user_json.h"
#include "raft/legacy/legacy.h"

enum { INDEXES, USERS, ANSWERS };
#define PACKED_BYTES_MAX (80u + USERS_ANSWER_BYTES_MAX)

/* If the input continues with `text`, consumes it and returns true. */
static bool take(struct reader *in, const char *text)
{
    struct reader ahead = *in;
    json_get_literal(&ahead, text);
    if (!ahead.bad)
        *in = ahead;
    return !ahead.bad;
}

/* Consumes the literal `text`, and returns the number that follows it. */
static uint64_t get_after(struct reader *in, const char *text)
{
    json_get_literal(in, text);
    return json_get_u64(in);
}

static struct bytes version_key(uint8_t key[9], uint64_t id)
{
    struct writer out = writer_of(key, 9);
    key_put_number(&out, id);
    return writer_bytes(&out);
}

static int load_indexes(struct fsm_legacy_load *load, struct reader *in, struct writer *why)
{
    int result = 0;
    for (const char *gap = ""; result == 0 && reader_left(in) > 0; gap = " ") {
        uint8_t packed[24], key[9];
        struct writer out = writer_of(packed, sizeof(packed));
        uint64_t id = get_after(in, gap);
        bool deleted = take(in, ":-");
        put_u64(&out, deleted ? id | LEGACY_TOMBSTONE : id);
        put_u64(&out, get_after(in, deleted ? "" : ":"));
        put_u64(&out, deleted ? get_after(in, "@") : 0);
        if (in->bad)
            return legacy_refuse(why, "it is not a list of id:index");
        if (deleted)
            result = legacy_load_packed(load, FSM_LEGACY_ITEMS, writer_bytes(&out), why);
        else
            map_put(&load->versions, version_key(key, id), bytes_of(packed + 8, 8));
    }
    return result;
}

/* Parses a user's JSON, and writes its id, `version`, name and email. Returns the id. */
static uint64_t pack_user(struct reader *in, struct bytes version, struct writer *out)
{
    uint8_t bytes[USER_TEXTS_BYTES_MAX];
    struct writer texts = writer_of(bytes, sizeof(bytes));
    struct user user = user_json_get(in, &texts);
    put_u64(out, user.id);
    put_raw(out, version);
    put_bytes(out, user.name);
    put_bytes(out, user.email);
    return user.id;
}

static int load_user(struct fsm_legacy_load *load, struct reader field, struct reader *in,
                     struct writer *why)
{
    uint8_t packed[PACKED_BYTES_MAX], key[9];
    struct writer out = writer_of(packed, sizeof(packed));
    struct bytes version;
    uint64_t id = json_get_u64(&field);
    if (!reader_done(&field) || !map_get(&load->versions, version_key(key, id), &version))
        return legacy_refuse(why, "the hash `indexes` does not list that user");
    if (pack_user(in, version, &out) != id || !reader_done(in))
        return legacy_refuse(why, "it is not the JSON of that user");
    return legacy_load_packed(load, FSM_LEGACY_ITEMS, writer_bytes(&out), why);
}

/* Packs "12 created 7 12" or "13 patched 13 {"id":7,…} replayed" as users_answer_put does. */
static void pack_answer(struct reader *in, struct writer *out)
{
    static const char *const words[] = {[USERS_CREATED] = " created",
                                        [USERS_REJECTED] = " rejected",
                                        [USERS_REPLACED] = " replaced",
                                        [USERS_PATCHED] = " patched",
                                        [USERS_DONE] = " deleted",
                                        [USERS_NOT_FOUND] = " not-found",
                                        [USERS_EMAIL_TAKEN] = " email-taken",
                                        [USERS_CONDITION_FAILED] = " condition-failed",
                                        [USERS_KEY_REUSED] = " key-reused"};
    uint8_t kind = USERS_CREATED, number[8];
    put_u64(out, get_after(in, " "));
    while (kind < ARRAY_LEN(words) && !take(in, words[kind]))
        kind++;
    uint8_t *replayed = out->at;
    put_u8(out, 0);
    put_u8(out, kind);
    struct writer first = writer_of(number, sizeof(number));
    put_u64(&first, get_after(in, " "));
    if (kind == USERS_PATCHED && take(in, " "))
        pack_user(in, writer_bytes(&first), out);
    else
        put_raw(out, writer_bytes(&first));
    if (kind == USERS_CREATED || kind == USERS_REPLACED || kind == USERS_CONDITION_FAILED)
        put_u64(out, get_after(in, " "));
    *replayed = take(in, " replayed");
}

static void pack_id(struct reader *in, struct writer *out)
{
    json_get_literal(in, " ");
    for (size_t i = 0; i < sizeof(struct request_id); i++)
        put_u8(out, (uint8_t)get_hex(in, 2));
}

static int load_reply(struct fsm_legacy_load *load, bool keyed, struct reader *in,
                      struct writer *why)
{
    uint8_t packed[PACKED_BYTES_MAX], bytes[USERS_ANSWER_BYTES_MAX];
    struct writer out = writer_of(packed, sizeof(packed)), answer = writer_of(bytes, sizeof(bytes));
    bool first = load->format == LEGACY_FORMAT_FIRST;
    put_u8(&out, keyed ? LEGACY_OF_KEY : first ? LEGACY_OF_REQUEST_FIRST : LEGACY_OF_REQUEST);
    put_u64(&out, json_get_u64(in));
    pack_id(in, &out);
    if (keyed)
        pack_id(in, &out);
    if (keyed || !first)
        put_u64(&out, get_after(in, " "));
    if (keyed && take(in, " forgotten"))
        packed[0] = LEGACY_OF_FORGOTTEN_KEY;
    else
        pack_answer(in, &answer);
    put_bytes(&out, writer_bytes(&answer));
    if (!take(in, "\n") || answer.bad)
        return legacy_refuse(why, "it is not a list of answers");
    return legacy_load_packed(load, FSM_LEGACY_ANSWERS, writer_bytes(&out), why);
}

static int load_text(struct fsm_legacy_load *load, unsigned table, struct bytes field,
                     struct bytes value, struct writer *why)
{
    struct reader name = reader_of(field), in = reader_of(value);
    if (table != ANSWERS)
        return table == USERS ? load_user(load, name, &in, why) : load_indexes(load, &in, why);
    bool keyed = take(&name, "k");
    int result = 0;
    while (result == 0 && reader_left(&in) > 0)
        result = load_reply(load, keyed, &in, why);
    return result;
}

#define NUMBER_NAME(type, name) #name,
const struct fsm_legacy_ops legacy_ops = {
    .number_name = {LEGACY_META_FIELDS(NUMBER_NAME)},
    .table_name = {"indexes", "users", "answers"},
    .begin = legacy_load_begin,
    .text = load_text,
    .packed = legacy_load_packed,
    .end = legacy_load_end,
    .close = legacy_load_close,
};
