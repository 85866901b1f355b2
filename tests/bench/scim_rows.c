/*
 * The memory that raft/directory takes for a user that SCIM wrote, and for a membership. It prints
 * one line of key=value.
 *
 *     scim_rows [USERS]
 */
#include "tests/bench/samples.h"
#include "tests/unit/raft/directory/people.h"

#include <malloc.h>
#include <stdio.h>

#define GROUPS          1000u
#define GROUPS_PER_USER 5u
#define MEMBERS_AT_ONCE 4000u /* So many fit into one entry. */

/* Returns all that malloc has taken from the system, free gaps included. */
static double heap_bytes(void)
{
    struct mallinfo2 heap = mallinfo2();
    return (double)(heap.arena + heap.hblkhd);
}

static void apply(struct state *state, struct users_scim write)
{
    people_apply(state, (struct users_command){.kind = USERS_SCIM, .scim = write}, USERS_SCIM_DONE);
}

/* Writes a pattern. Each digit in it stands for 8 letters that depend on the seed and the digit. */
static void put_pattern(struct writer *out, const char *pattern, uint64_t seed)
{
    for (; *pattern != '\0'; pattern++)
        if (*pattern >= '0' && *pattern <= '9')
            people_put_letters(out, seed * 10 + (uint64_t)(*pattern - '0'), 8);
        else
            put_u8(out, (uint8_t)*pattern);
}

/* Creates a resource from a pattern, and returns the size of its document. */
static size_t create(struct state *state, enum item_type type, const char *pattern, uint64_t seed)
{
    uint8_t memory[512];
    struct writer out = writer_of(memory, sizeof(memory));
    put_pattern(&out, pattern, seed);
    struct bytes document = writer_bytes(&out);
    apply(state, (struct users_scim){SCIM_CREATE, (uint8_t)type, .change = document});
    return document.len;
}

/* Adds users at even distances to a group, and returns their number. */
static uint64_t fill_group(struct state *state, uint64_t group, uint64_t users)
{
    const uint64_t distance = GROUPS / GROUPS_PER_USER;
    uint64_t added = 0;
    for (uint64_t id = group % distance + 1; id <= users;) {
        uint8_t memory[MEMBERS_AT_ONCE * 10];
        struct writer out = writer_of(memory, sizeof(memory));
        uint64_t previous = 0;
        put_u8(&out, MEMBERS_AMEND);
        for (unsigned n = 0; n < MEMBERS_AT_ONCE && id <= users; n++, added++, id += distance)
            member_change_put(&out, &previous,
                              (struct member_change){ref_of(ITEM_USER, id), false});
        apply(state,
              (struct users_scim){SCIM_PATCH, ITEM_GROUP, group, .members = writer_bytes(&out)});
    }
    return added;
}

int main(int argc, char **argv)
{
    static const char user[] =
        "{\"externalId\":\"2345\",\"userName\":\"0.1@example.org\","
        "\"name\":{\"givenName\":\"0\",\"familyName\":\"1\"},\"displayName\":\"0 1\","
        "\"emails\":[{\"value\":\"0.1@example.org\",\"type\":\"work\",\"primary\":true}],"
        "\"active\":true}";
    uint64_t users = argc > 1 ? number_option("USERS", argv[1], 1, 100000000) : 100000;
    struct state *state = people_state(1);
    if (argc > 2) /* With any second argument, each creation and membership has its event. */
        state_skip(state, state_view(state)->index + 1, FORMAT_NEWEST);

    double heap = heap_bytes();
    size_t json_bytes = 0;
    for (uint64_t i = 0; i < users; i++)
        json_bytes = create(state, ITEM_USER, user, i);
    double user_bytes = (heap_bytes() - heap) / (double)users;

    for (uint64_t i = 0; i < GROUPS; i++)
        create(state, ITEM_GROUP, "{\"displayName\":\"01\"}", i);
    heap = heap_bytes();
    uint64_t memberships = 0;
    for (uint64_t group = 1; group <= GROUPS; group++)
        memberships += fill_group(state, group, users);

    printf("json_bytes=%zu user_bytes=%.0f membership_bytes=%.0f\n", json_bytes, user_bytes,
           (heap_bytes() - heap) / (double)memberships);
    state_free(state);
    return 0;
}
