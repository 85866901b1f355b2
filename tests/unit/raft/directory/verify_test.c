/* The verifier must refuse exactly what a load refuses, also where counts and digest are right. */
#include "raft/directory/verify.h"

#include "raft/directory/fsm.h"
#include "tests/unit/raft/directory/script.h"

#define ANSWERS_MAX        64u
#define A(TABLE, arm, ...) ((struct row){TABLE, .arm = {__VA_ARGS__}})

static void put(struct map *rows, struct row row)
{
    static struct view_buffer buffer;
    struct map_row stored;
    must(view_encode(&row, &buffer, &stored));
    (void)map_put(rows, stored.key, stored.value);
}

/* Directory 1 has a group and a deleted one, 2 is deleted, and 3 is being loaded. */
static struct map some_rows(void)
{
    uint8_t at[USERS_ANSWER_BYTES_MAX];
    struct writer out = writer_of(at, sizeof(at));
    users_answer_put(&out, &(struct users_answer){.index = 5, .kind = USERS_NOT_FOUND});
    struct bytes answer = writer_bytes(&out), group = T("{\"displayName\":\"g\"}");
    const struct bytes ids[] = {T("aaaaaaaaaaaaaaab"), T("aaaaaaaaaaaaaaac")};
    struct map rows = {0};
    put(&rows, A(TABLE_COUNTERS, counters, .directories = 3, .answers = 4, .audited = 1));
    put(&rows, A(TABLE_DIRECTORIES, directory, T("default"), .keys = 2));
    put(&rows, A(TABLE_DIRECTORIES, directory, T("acme"), 1, .keys = 2, .last_group = 3,
                 .bytes = group.len + MEMBERSHIP_BYTES));
    put(&rows, A(TABLE_USERS, user, 2, 1, T("Ann"), .version = 1));
    put(&rows, A(TABLE_GROUPS, group, 1, 1, 1, .document = group));
    put(&rows, A(TABLE_LOADS, load, 3, .version = 1));
    put(&rows, A(TABLE_AUDIT, audit, .sequence = 1));
    for (uint64_t i = 0; i < 2; i++) {
        put(&rows, A(TABLE_GARBAGE, garbage, 2 + i));
        put(&rows, A(TABLE_KEYS, keyed, 0, i, ids[i], ids[i], 1, answer));
        put(&rows, A(TABLE_KEYS, keyed, 1, i, ids[i], ids[i], 1, answer));
        put(&rows, A(TABLE_ANSWERS, answer, 2 + i, ids[i], 1, answer));
        put(&rows, A(TABLE_MEMBERS, member, 1, 1 + i, ref_of(ITEM_USER, 1), 1));
        put(&rows, A(TABLE_DEAD_GROUPS, dead_group, 1, 2 + i));
        put(&rows, A(TABLE_ROLES, role, ids[i], .slot = 2 + i));
    }
    return rows;
}

static bool takes(struct fsm *fsm, const struct map *rows, const struct map *announced)
{
    uint8_t packed[4096];
    struct writer out = writer_of(packed, sizeof(packed));
    struct fsm_summary summary = {100, announced->count, announced->digest};
    must(fsm_pack(rows, 0, &out) == rows->count);
    return fsm_unpack(fsm, writer_bytes(&out)) >= 0 && fsm->ops->loaded(fsm, &summary) == 0;
}

static bool verifies(const struct map *rows, const struct map *announced, uint64_t kept_max)
{
    struct verifier v;
    verifier_init(&v, state_fsm(state_new(ANSWERS_MAX), nullptr), kept_max);
    bool is_good = takes(&v.fsm, rows, announced);
    must(v.groups.count <= kept_max && v.ids.count <= kept_max);
    must(directory_count(state_view(state_of(v.kept))) - 1 <= kept_max);
    must(v.users == 0 || !is_good); /* Ann's directory is deleted. */
    verifier_done(&v);
    fsm_destroy(v.kept);
    return is_good;
}

/* Returns true if the rows load. */
static bool compare(const struct map *rows, const struct map *original)
{
    struct fsm *fsm = state_fsm(state_new(ANSWERS_MAX), nullptr);
    bool loads = takes(fsm, rows, rows);
    fsm_destroy(fsm);
    must(verifies(rows, rows, UINT64_MAX) == loads);
    for (uint64_t kept_max = 1; kept_max < 20; kept_max += 3) {
        must(!loads || verifies(rows, rows, kept_max));
        must(verifies(rows, original, kept_max) == (rows == original));
    }
    return loads;
}

Test(verify, agrees_with_a_load_whichever_byte_changes_or_row_is_missing)
{
    struct map rows = some_rows();
    struct map_cursor cursor;
    unsigned outcomes[2] = {0};
    must(compare(&rows, &rows));
    map_seek(&cursor, &rows, (struct map_range){0, rows.count});
    for (struct map_row row; map_next(&cursor, &row);) {
        size_t changes = 3 * (row.key.len + row.value.len);
        for (size_t i = 0; i <= changes; i++) {
            uint8_t at[256] = {0};
            struct writer out = writer_of(at, sizeof(at));
            struct map changed = map_pin(&rows);
            put_raw(&out, row.key);
            put_raw(&out, row.value);
            at[i / 3] ^= (uint8_t)(1 + i % 3);
            (void)map_delete(&changed, row.key);
            if (i < changes)
                (void)map_put(&changed, bytes_of(at, row.key.len),
                              bytes_from(writer_bytes(&out), row.key.len));
            outcomes[compare(&changed, &rows)]++;
            map_drop(&changed);
        }
    }
    must(outcomes[false] > 100 && outcomes[true] > 100);
    map_drop(&rows);
}

Test(verify, refuses_a_row_that_is_repeated_or_out_of_order)
{
    static struct view_buffer buffer;
    for (uint64_t second = 1; second <= 3; second++) {
        struct verifier v;
        struct map_row stored;
        verifier_init(&v, state_fsm(state_new(ANSWERS_MAX), nullptr), 1);
        must(view_encode(&A(TABLE_USERS, user, .id = 2, .version = 1), &buffer, &stored));
        must(v.fsm.ops->load(&v.fsm, stored) == 0);
        must(view_encode(&A(TABLE_USERS, user, .id = second, .version = 1), &buffer, &stored));
        must((v.fsm.ops->load(&v.fsm, stored) == 0) == (second == 3));
        verifier_done(&v);
        fsm_destroy(v.kept);
    }
}
