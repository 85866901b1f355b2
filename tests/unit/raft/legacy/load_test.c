/* States of earlier releases. tests/e2e/storage/formats_test.c reads what those really wrote. */
#include "raft/legacy/legacy.h"

#include "raft/base/siphash.h"
#include "raft/directory/fsm.h"
#include "tests/unit/raft/directory/support.h"

#include <errno.h>

#define ANSWERS_MAX 128u
enum { USERS, NEXT_ID, CHANGED, TIME, ANSWERS_FIRST, ANSWERS_NEXT, KEYS_FIRST, KEYS_NEXT, DIGEST };

/* A state as release 0.2 sent it to another node. */
struct old_state {
    uint64_t numbers[FSM_LEGACY_NUMBERS];
    struct writer part[2];
    uint8_t bytes[2][1 << 16];
};

static void pack_item(struct old_state *old, uint64_t id, uint64_t version, const struct row *row)
{
    struct writer *out = &old->part[FSM_LEGACY_ITEMS];
    const uint8_t *start = out->at;
    put_u64(out, row->table == TABLE_USERS ? id : id | UINT64_C(0xff) << 56);
    put_u64(out, version);
    if (row->table == TABLE_USERS) {
        put_bytes(out, row->user.name);
        put_bytes(out, row->user.email);
        old->numbers[USERS]++;
    } else {
        put_u64(out, id != 0 ? row->tombstone.time_ms : 0);
    }
    old->numbers[DIGEST] += siphash((struct siphash_key){.low = 1}, writer_since(out, start));
}

static void pack_reply(struct old_state *old, const struct row *row)
{
    bool keyed = row->table == TABLE_KEYS;
    struct bytes answer = keyed ? row->keyed.answer : row->answer.answer;
    uint8_t bytes[256];
    struct writer hashed = writer_of(bytes, sizeof(bytes)), *out = &old->part[FSM_LEGACY_ANSWERS];
    put_u8(&hashed, keyed);
    put_u64(&hashed, keyed ? row->keyed.sequence : row->answer.sequence);
    put_raw(&hashed, keyed ? row->keyed.key : row->answer.request);
    put_raw(&hashed, keyed ? row->keyed.fingerprint : bytes_of_text(""));
    put_u64(&hashed, keyed ? row->keyed.time_ms : row->answer.command);
    put_u8(out, keyed ? 1 : 3);
    put_raw(out, writer_since(&hashed, bytes + 1));
    put_bytes(out, answer);
    put_raw(&hashed, answer);
    old->numbers[DIGEST] += siphash((struct siphash_key){.low = 2}, writer_bytes(&hashed));
    old->numbers[ANSWERS_FIRST] -= !keyed;
}

static void pack(const struct state_view *view, struct old_state *old)
{
    struct map_cursor cursor;
    memset(old->numbers, 0, sizeof(old->numbers));
    for (size_t i = 0; i < 2; i++)
        old->part[i] = writer_of(old->bytes[i], sizeof(old->bytes[i]));
    old->numbers[TIME] = view->counters.time_ms;
    old->numbers[ANSWERS_FIRST] = old->numbers[ANSWERS_NEXT] = view->counters.answers;
    map_seek(&cursor, &view->rows, (struct map_range){0, view->rows.count});
    for (struct row row; view_next(&cursor, &row);) {
        if (row.table == TABLE_DIRECTORIES) {
            old->numbers[NEXT_ID] = row.directory.last_id + 1;
            old->numbers[CHANGED] = row.directory.changed;
            old->numbers[KEYS_FIRST] = row.directory.keys_first;
            old->numbers[KEYS_NEXT] = row.directory.keys;
            pack_item(old, 0, row.directory.floor, &row);
        } else if (row.table == TABLE_USERS) {
            pack_item(old, row.user.id, row.user.version, &row);
        } else if (row.table == TABLE_TOMBSTONES) {
            pack_item(old, row.tombstone.id, row.tombstone.version, &row);
        } else {
            pack_reply(old, &row);
        }
    }
    must(!old->part[0].bad && !old->part[1].bad);
}

/* Returns the loaded state, or nullptr if it is refused. Each part comes twice, as in a scan. */
static struct state *load_packed(const struct old_state *old, uint64_t index)
{
    char text[128];
    struct writer why = writer_of(text, sizeof(text));
    struct state *state = state_new(ANSWERS_MAX);
    struct fsm_legacy_load *load =
        legacy_ops.begin(state_fsm(state, &legacy_ops), 5, index, old->numbers);
    int result = 0;
    for (unsigned i = 0; result == 0 && i < 4; i++)
        result = legacy_ops.packed(load, i % 2, writer_bytes(&old->part[i % 2]), &why);
    if (result == 0)
        result = legacy_ops.end(load, &why);
    legacy_ops.close(load);
    must(result == 0 || (result == -EBADMSG && writer_len(&why) > 0));
    if (result == 0)
        return state;
    state_free(state);
    return nullptr;
}

/* Hours pass between requests, so keys and tombstones expire, and keys are used again. */
static void play(struct state *state, struct chance *chance, uint64_t index)
{
    struct users_request request = create_request(index, bytes_of_text("Alice"));
    struct users_command *command = &request.command;
    uint64_t id = 1 + chance_below(chance, 1 + index / 3), kind = chance_below(chance, 4);
    request.time_ms += index * 600000 + index / 500 * STATE_TOMBSTONES_MS;
    command->keyed = chance_below(chance, 4) > 0;
    command->key.id = request_id_of(chance_below(chance, 400));
    command->key.fingerprint = request_id_of(kind);
    if (kind == 0) {
        command->kind = USERS_DELETE;
        command->delete.id = id;
    } else if (kind == 1) {
        command->kind = USERS_PATCH;
        command->patch = (struct users_patch){id, 1, {.name = bytes_of_text("Bob")}};
    }
    (void)state_apply(state, index, &request);
}

static struct state *played(uint64_t last)
{
    struct state *state = state_new(ANSWERS_MAX);
    struct chance chance = {1};
    state_skip(state, 1, FORMAT_TOMBSTONES);
    for (uint64_t index = 2; index <= last; index++)
        play(state, &chance, index);
    return state;
}

static uint64_t digest_of(struct state *state)
{
    return fsm_status(state_fsm(state, &legacy_ops)).digest;
}

Test(legacy_load, gives_the_state_that_a_replay_of_the_log_gives)
{
    static struct old_state old;
    for (uint64_t last = 1; last < 1200; last += 53) {
        struct state *replayed = played(last);
        pack(state_view(replayed), &old);
        struct state *loaded = load_packed(&old, last);
        cr_assert_not_null(loaded);
        state_check(loaded);
        struct chance chance[2] = {{last}, {last}};
        for (uint64_t index = last + 1; index < last + 100; index++) {
            must(digest_of(loaded) == digest_of(replayed));
            play(replayed, &chance[0], index);
            play(loaded, &chance[1], index);
        }
        state_free(replayed);
        state_free(loaded);
    }
    cr_assert(old.numbers[KEYS_FIRST] > 0 && old.numbers[ANSWERS_FIRST] > 0);
}

Test(legacy_load, refuses_packed_bytes_with_any_change_or_cut)
{
    static struct old_state old;
    struct state *state = played(12);
    pack(state_view(state), &old);
    for (struct writer *part = old.part; part < old.part + 2; part++) {
        uint8_t *end = part->at;
        for (uint8_t *at = part->start; at < end; at++) {
            *at ^= 0x41;
            must(load_packed(&old, 12) == nullptr);
            *at ^= 0x41;
            part->at = at;
            must(load_packed(&old, 12) == nullptr);
            part->at = end;
        }
    }
    state_free(state);
}

/* Release 0.2 saved this after it had created Alice under a key, and created and deleted Bob. */
static const uint64_t saved_numbers[] = {1, 3, 4, 1798265503674, 0, 3, 0, 1, 0x9667db0e3649a6ac};
static struct {
    unsigned table;
    const char *field;
    char value[256];
} saved[] = {
    {0, "0", "0:-1@0 1:2 2:-4@1798265503674"},
    {1, "1", "{\"id\":1,\"name\":\"Alice\",\"email\":\"a@example.org\"}"},
    {2, "k0",
     "0 235d61ae2d1e8cb2e7ea63c67271c7ea 25f500601003b79bb42bff5109d74487 1798265503660 2 created "
     "1 2\n"},
    {2, "0",
     "0 53cf1e84095a25895145f2342b4138af 7775446341179442696 2 created 1 2\n"
     "1 e7e8b84b647c31715c550519034abe32 11759837092236974968 3 created 2 3\n"
     "2 8c20b6d05343eac93c1726de9f396ed8 6516981324864456381 4 deleted 2\n"},
};

static int load_saved(void)
{
    char text[128];
    struct writer why = writer_of(text, sizeof(text));
    struct state *state = state_new(ANSWERS_MAX);
    struct fsm_legacy_load *load =
        legacy_ops.begin(state_fsm(state, &legacy_ops), 5, 4, saved_numbers);
    int result = 0;
    for (size_t i = 0; result == 0 && i < 2 * ARRAY_LEN(saved); i++)
        result = legacy_ops.text(load, saved[i / 2].table, bytes_of_text(saved[i / 2].field),
                                 bytes_of_text(saved[i / 2].value), &why);
    if (result == 0)
        result = legacy_ops.end(load, &why);
    legacy_ops.close(load);
    state_free(state);
    return result;
}

Test(legacy_load, refuses_the_text_of_a_snapshot_with_any_change_or_cut)
{
    cr_assert_eq(load_saved(), 0);
    for (size_t i = 0; i < ARRAY_LEN(saved); i++) {
        for (char *at = saved[i].value; *at != '\0'; at++) {
            char was = *at;
            for (size_t k = 0; k < sizeof("07 -\"\n"); k++) {
                *at = "07 -\"\n"[k];
                must(*at == was || load_saved() == -EBADMSG);
            }
            *at = was;
        }
    }
}
