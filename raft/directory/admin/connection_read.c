/* Reading a directory's connection in one version of the state. */
#include "raft/directory/admin/connection.h"

#include "raft/directory/admin/marks.h"
#include "raft/directory/admin/provider.h"
#include "raft/directory/history/refusals.h"
#include "raft/directory/history/unsettled.h"
#include "raft/directory/scim/matching.h"
#include "raft/directory/store/person.h"

bool connection_row_valid(const struct connection_row *row)
{
    return row->id == 0 && row->token_kind < PROVIDER_KINDS &&
           (row->block == 0 || refusal_cause_blocks(row->block)) &&
           (row->token_name.len == 0 ||
            token_name_read(row->token_name, (char[TOKEN_NAME_MAX + 1]){0}));
}

uint64_t connection_passed_us(const struct directory_row *directory,
                              const struct connection_row *connection)
{
    return larger(connection->passed_us, 1000 * directory->wrote_ms);
}

static bool contains(const uint64_t *ids, size_t count, uint64_t id)
{
    for (size_t i = 0; i < count; i++)
        if (ids[i] == id)
            return true;
    return false;
}

/* Returns the unmatched user whom a refused creation has named by its userName or email, or 0. */
static uint64_t unmatched_of(const struct state_view *view, const struct refusal_row *refusal)
{
    uint64_t id = matching_find_unclaimed(view, refusal->directory, refusal->subject);
    struct row row = ROW(TABLE_USERS, user, refusal->directory, .id = refusal->holder);
    return id == 0 && view_get(view, &row) && person_is_unclaimed(&row.user) ? row.user.id : id;
}

size_t connection_find_refused(const struct state_view *view, uint64_t directory, uint64_t now_ms,
                               uint64_t ret_ids[static NOTE_REFUSALS_MAX])
{
    struct row row = ROW(TABLE_REFUSALS, refusal, .directory = directory);
    struct map_cursor cursor;
    size_t count = 0;
    map_seek(&cursor, &view->rows, view_range(view, &row, 1));
    while (count < NOTE_REFUSALS_MAX && view_next(&cursor, &row)) {
        if (!open_refusals_is_creation(&row.refusal, now_ms))
            continue;
        uint64_t id = unmatched_of(view, &row.refusal);
        if (id != 0 && !contains(ret_ids, count, id))
            ret_ids[count++] = id;
    }
    return count;
}

/* The people of an answer, each once. */
struct people {
    uint64_t total;
    size_t count;
    struct connection_person at[CONNECTION_PEOPLE_MAX];
};

static void add_person(struct people *people, uint64_t id, enum connection_loss lost)
{
    people->total++;
    if (people->count < CONNECTION_PEOPLE_MAX)
        people->at[people->count++] = (struct connection_person){id, .lost = (uint8_t)lost};
}

static enum connection_loss loss_of(const struct unsettled_row *row)
{
    if (row->type == UNSETTLED_ASKED)
        return LOST_UNKNOWN;
    return row->removes != 0 ? LOST_REMOVAL : LOST_CHANGE;
}

static void find_people(const struct state_view *view, uint64_t directory, uint64_t now_ms,
                        struct people *people)
{
    uint64_t refused[NOTE_REFUSALS_MAX];
    size_t count = 0;
    if (matching_applies(view, directory))
        count = connection_find_refused(view, directory, now_ms, refused);
    for (size_t i = 0; i < count; i++)
        add_person(people, refused[i], LOST_CREATION);
    for (enum connection_loss lost = LOST_REMOVAL; lost <= LOST_UNKNOWN; lost++) {
        struct row row = ROW(TABLE_UNSETTLED, unsettled, directory,
                             .type = lost == LOST_UNKNOWN ? UNSETTLED_ASKED : ITEM_USER);
        struct map_cursor cursor;
        for (map_seek(&cursor, &view->rows, view_range(view, &row, 2)); view_next(&cursor, &row);)
            if (loss_of(&row.unsettled) == lost && !contains(refused, count, row.unsettled.id))
                add_person(people, row.unsettled.id, lost);
    }
}

void connection_pack(const struct state_view *view, const struct directory_row *directory,
                     uint64_t now_ms, bool shows_people, struct writer *out)
{
    struct connection_row connection = directory_connection(view, directory->number);
    struct marks marks = marks_of(view, directory, TOKEN_ADMIN, now_ms);
    struct people people = {0};
    find_people(view, directory->number, now_ms, &people);
    put_connection_info(out, (struct connection_info){
                                 .state = (uint8_t)marks.state,
                                 .marks = marks.mask,
                                 .block = (uint8_t)connection.block,
                                 .passed_ms = connection_passed_us(directory, &connection) / 1000,
                                 .wrote_ms = directory->wrote_ms,
                                 .token = connection.token_name,
                                 .people_total = people.total});
    for (size_t i = 0; shows_people && i < people.count; i++) {
        uint8_t name[NOTE_SUBJECT_BYTES_MAX];
        struct connection_person person = people.at[i];
        person.name = refusals_name_of(view, directory->number, ref_of(ITEM_USER, person.id), name);
        put_connection_person(out, person);
    }
}
