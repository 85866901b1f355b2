/* The limits of roles/headcount.h. The simulator compares its counts with a model. */
#include "raft/directory/roles/headcount.h"

#include "tests/unit/raft/directory/scim/groups_support.h"

#define MANY (HEADCOUNT_LINKS_MAX + 10)

static void setup(void)
{
    begin(FORMAT_ACTIVE, 0);
}

TestSuite(headcount, .init = setup, .fini = end, .timeout = 300);

static void populate(unsigned users, unsigned groups)
{
    for (unsigned id = 1; id <= users; id++)
        must(RUN(&s, USERS_CREATE, create, {.name = T("Ann")}).created.id == id);
    for (unsigned id = 1; id <= groups; id++)
        write_group(SCIM_CREATE, id, T(""));
}

/* Adds the users, or the groups, from reference `first` to `last` to a group. */
static void link_all(uint64_t id, uint64_t first, uint64_t last)
{
    static uint8_t buffer[1u << 15];
    struct writer out = writer_of(buffer, sizeof(buffer));
    put_u8(&out, MEMBERS_AMEND);
    for (uint64_t ref = first, previous = 0; ref <= last; ref += 2)
        member_change_put(&out, &previous, (struct member_change){ref, false});
    write_group(SCIM_PATCH, id, writer_bytes(&out));
}

static void deactivate_user(uint64_t id)
{
    must(RUN(&s, USERS_PATCH, patch, id, .sets = USERS_SETS_INACTIVE).kind == USERS_PATCHED);
}

static bool counts(uint64_t id, uint64_t users, bool is_partial)
{
    struct headcount count = headcount_of(s.view, 1, id);
    return count.users == users && count.is_partial == is_partial;
}

Test(headcount, inactive_users_count_in_no_position_of_a_group)
{
    populate(9, 2);
    link_all(1, USER(3), USER(7));
    link_all(2, GROUP(1), GROUP(1));
    static const struct {
        uint64_t leaver, left;
    } rows[] = {{1, 5}, {9, 5}, {3, 4}, {7, 3}, {5, 2}, {4, 1}, {8, 1}, {6, 0}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        deactivate_user(rows[i].leaver);
        cr_assert(counts(1, rows[i].left, false) && counts(2, rows[i].left, false), "row %zu", i);
    }
}

Test(headcount, a_large_group_is_counted_cheaply_unless_it_is_nested)
{
    populate(MANY, 2);
    link_all(1, USER(1), USER(MANY));
    link_all(2, GROUP(1), GROUP(1));
    deactivate_user(2);
    uint64_t before = work_meter;
    must(counts(1, MANY - 1, false) && work_meter - before < 50 * WORK_US);
    must(counts(2, HEADCOUNT_LINKS_MAX - 2, true) && work_meter - before < 5 * WORK_MS);
}

Test(headcount, too_many_leavers_or_subgroups_make_the_count_a_lower_bound)
{
    populate(MANY, HEADCOUNT_GROUPS_MAX + 1);
    link_all(1, GROUP(2), GROUP(HEADCOUNT_GROUPS_MAX));
    link_all(2, USER(1), USER(3));
    must(counts(1, 3, false));
    link_all(1, GROUP(HEADCOUNT_GROUPS_MAX + 1), GROUP(HEADCOUNT_GROUPS_MAX + 1));
    must(counts(1, 3, true));

    link_all(3, USER(1), USER(MANY));
    for (uint64_t id = 2; id <= MANY; id++)
        deactivate_user(id);
    uint64_t before = work_meter;
    must(counts(3, 1, true) && work_meter - before < 20 * WORK_MS);
    must(counts(2, 1, false));
}
