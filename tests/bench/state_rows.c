/*
 * What users cost in raft/directory: memory, and the processor time to create, list, save and load
 * them. Equal times per user at two sizes show that an operation is linear.
 *
 *     state_rows [USERS [DIRECTORIES]]
 */
#include "raft/directory/admin/query.h"
#include "raft/directory/fsm.h"
#include "tests/bench/samples.h"
#include "tests/unit/raft/directory/people.h"

#include <malloc.h>
#include <stdio.h>
#include <time.h>

static uint64_t users, directories;
static uint8_t piece[2 * FSM_TEXT_BYTES_MAX];

static double processor_ns(void)
{
    return (double)clock() * 1e9 / CLOCKS_PER_SEC;
}

/* All that malloc has taken from the system, free gaps included. */
static double heap_bytes(void)
{
    struct mallinfo2 heap = mallinfo2();
    return (double)(heap.arena + heap.hblkhd);
}

static void report(const char *what, double total, const char *unit)
{
    printf("%-22s %8.0f %s a user\n", what, total / (double)users, unit);
}

static void list(const struct state_view *view, enum search_kind kind, const char *what)
{
    double began = processor_ns();
    uint64_t found = 0;
    for (uint64_t directory = 0; directory < directories; directory++) {
        struct search search = {.kind = kind, .directory = directory};
        for (bool last = false; !last;) {
            struct writer out = writer_of(piece, 64u << 10);
            found += search_next(view, &search, 0, &out, &last);
        }
    }
    assert(found == users);
    report(what, processor_ns() - began, "ns");
}

/* As fsm_pack, in the texts that Redis holds. */
static uint64_t pack_text(const struct fsm *fsm, const struct map *rows, uint64_t rank,
                          struct writer *out)
{
    static uint8_t text[FSM_TEXT_BYTES_MAX];
    struct map_cursor cursor;
    struct map_row row;
    map_seek(&cursor, rows, (struct map_range){rank, rows->count});
    for (; writer_room(out) > FSM_TEXT_BYTES_MAX + 9 && map_next(&cursor, &row); rank++) {
        struct writer to = writer_of(text, sizeof(text));
        fsm->ops->field_put(&to, row.key);
        struct bytes field = writer_bytes(&to);
        fsm->ops->value_put(&to, row);
        put_u8(out, row.key.at[0]);
        put_bytes(out, field);
        put_bytes(out, writer_since(&to, field.at + field.len));
    }
    return rank;
}

static int unpack_text(struct fsm *fsm, struct bytes packed)
{
    int result = 0;
    for (struct reader in = reader_of(packed); result == 0 && reader_left(&in) > 0;) {
        unsigned table = get_u8(&in);
        struct bytes field = get_bytes(&in);
        result = fsm->ops->load_text(fsm, table, field, get_bytes(&in));
    }
    return result;
}

static void save_and_load(const struct fsm_version *version, bool as_text)
{
    struct fsm *fsm = state_fsm(state_new(64), nullptr);
    double began = processor_ns(), saving = 0;
    for (uint64_t rank = 0; rank < version->rows.count;) {
        struct writer out = writer_of(piece, sizeof(piece));
        saving -= processor_ns();
        rank = as_text ? pack_text(fsm, &version->rows, rank, &out)
                       : fsm_pack(&version->rows, rank, &out);
        saving += processor_ns();
        int result = (as_text ? unpack_text : fsm_unpack)(fsm, writer_bytes(&out));
        assert(result >= 0);
    }
    struct fsm_summary summary = fsm_summary_of(version);
    int result = fsm->ops->loaded(fsm, &summary);
    assert(result == 0);
    report(as_text ? "save as text" : "save packed", saving, "ns");
    report(as_text ? "load from text" : "load packed", processor_ns() - began - saving, "ns");
    fsm_destroy(fsm);
}

int main(int argc, char **argv)
{
    users = argc > 1 ? number_option("USERS", argv[1], 1, 100000000) : 1000000;
    directories = argc > 2 ? number_option("DIRECTORIES", argv[2], 1, 1000000) : 1;
    double heap = heap_bytes();
    struct state *state = people_state(directories);
    if (directories > 1)
        printf("%-22s %8.0f bytes\n", "empty directory",
               (heap_bytes() - heap) / (double)directories);
    heap = heap_bytes();
    double began = processor_ns();
    people_create(state, users, directories);
    report("create", processor_ns() - began, "ns");
    report("memory", heap_bytes() - heap, "bytes");
    list(state_view(state), SEARCH_ALL, "list by id");
    list(state_view(state), SEARCH_PREFIX, "list by name");
    struct fsm *fsm = state_fsm(state, nullptr);
    struct fsm_version version = fsm->ops->pin(fsm);
    fsm_destroy(fsm);
    save_and_load(&version, false);
    save_and_load(&version, true);
    map_drop(&version.rows);
    return 0;
}
