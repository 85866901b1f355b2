/*
 * What events add to a directory, and what reading them costs in a short and in a long history. It
 * prints one line of key=value.
 *
 *     event_rows [EVENTS]
 */
#include "raft/directory/admin/query.h"
#include "raft/directory/history/events.h"
#include "tests/bench/samples.h"
#include "tests/unit/raft/directory/people.h"

#include <stdio.h>

#define FEW    1000u
#define ROUNDS 2000u
/* Each user is created, added to the group, and updated so often. */
#define UPDATES 8u

struct sizes {
    uint64_t creation, membership, update; /* The last is beside the old document. */
};

/* Returns what the write has added to `history_bytes`. */
static uint64_t apply(struct state *state, struct users_scim write)
{
    uint64_t before = view_retained_bytes(state_view(state), 0, TABLE_EVENTS);
    people_apply(state,
                 (struct users_command){
                     .actor = bytes_of_text("okta-production"), .kind = USERS_SCIM, .scim = write},
                 USERS_SCIM_DONE);
    return view_retained_bytes(state_view(state), 0, TABLE_EVENTS) - before;
}

static struct bytes document_of(char text[static 128], uint64_t id, uint64_t version)
{
    snprintf(text, 128, "{\"userName\":\"u%07u@example.org\",\"title\":\"t%u\",\"active\":true}",
             (unsigned)id, (unsigned)version);
    return bytes_of_text(text);
}

/* The events of one user lie far apart, as in a real history. */
static struct state *history_of(uint64_t events, struct sizes *sizes)
{
    struct state *state = people_state(1);
    uint64_t users = events / (2 + UPDATES);
    char text[128];
    state_skip(state, 2, FORMAT_NEWEST);
    apply(state, (struct users_scim){SCIM_CREATE, ITEM_GROUP,
                                     .change = bytes_of_text("{\"displayName\":\"all\"}")});
    for (uint64_t id = 1; id <= users; id++) {
        uint8_t change[16];
        struct writer out = writer_of(change, sizeof(change));
        uint64_t previous = 0;
        put_u8(&out, MEMBERS_AMEND);
        member_change_put(&out, &previous, (struct member_change){ref_of(ITEM_USER, id), false});
        sizes->creation = apply(
            state, (struct users_scim){SCIM_CREATE, ITEM_USER, .change = document_of(text, id, 0)});
        sizes->membership = apply(
            state, (struct users_scim){SCIM_PATCH, ITEM_GROUP, 1, .members = writer_bytes(&out)});
    }
    for (uint64_t version = 1; version <= UPDATES; version++)
        for (uint64_t id = 1; id <= users; id++) {
            struct bytes document = document_of(text, id, version);
            sizes->update =
                apply(state, (struct users_scim){SCIM_REPLACE, ITEM_USER, id, .change = document}) -
                document.len;
        }
    return state;
}

/* Reads 100 events at a random place, or all of a random user. */
static void measure(const struct state *state, uint64_t round, bool of_user,
                    struct samples *samples)
{
    static uint8_t page[EVENT_BYTES_MAX];
    const struct state_view *view = state_view(state);
    struct writer out = writer_of(page, sizeof(page));
    struct directory_row directory;
    bool found = directory_find(view, (struct bytes){0}, &directory);
    uint64_t random = siphash((struct siphash_key){round, of_user}, bytes_of_text(""));
    struct events_reader reader = {
        .directory = &directory, .choice = {.order = EVENTS_ASCENDING}, .limit = 100};
    if (of_user)
        reader.choice.user = ref_of(ITEM_USER, 1 + random % directory.last_id);
    else
        reader.cursor.step =
            (struct feed_step){FEED_EVENT, random % (directory.last_event - 100), 0};
    uint64_t began = now_ns();
    found = found && events_next(view, &reader, &out);
    samples_add(samples, now_ns() - began);
    assert(found && writer_len(&out) > 0);
}

int main(int argc, char **argv)
{
    uint64_t many = argc > 1 ? number_option("EVENTS", argv[1], FEW, 2000000) : 1000000;
    struct sizes sizes = {0};
    struct state *states[] = {history_of(FEW, &sizes), history_of(many, &sizes)};
    struct samples times[4] = {0};
    for (uint64_t round = 0; round < ROUNDS; round++)
        for (size_t i = 0; i < ARRAY_LEN(times); i++)
            measure(states[i % 2], round, i >= 2, &times[i]);
    printf("creation_bytes=%u membership_bytes=%u update_bytes=%u page.small_us=%.1f "
           "page.large_us=%.1f user.small_us=%.1f user.large_us=%.1f\n",
           (unsigned)sizes.creation, (unsigned)sizes.membership, (unsigned)sizes.update,
           samples_us(&times[0], 0.5), samples_us(&times[1], 0.5), samples_us(&times[2], 0.5),
           samples_us(&times[3], 0.5));
    return 0;
}
