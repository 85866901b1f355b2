/* Compares a version of the state with the model. */
#include "tests/unit/raft/directory/model/model.h"

#include "raft/directory/admin/query.h"

#include <strings.h>

static struct bytes encoded(struct users_answer answer, uint8_t buffer[USERS_ANSWER_BYTES_MAX])
{
    struct writer out = writer_of(buffer, USERS_ANSWER_BYTES_MAX);
    if (answer.kind == USERS_DIRECTORY)
        answer.directory.info.history_bytes = 0;
    users_answer_put(&out, &answer);
    return writer_bytes(&out);
}

bool model_same_answer(const struct users_answer *a, const struct users_answer *b)
{
    uint8_t at[2][USERS_ANSWER_BYTES_MAX];
    return bytes_equal(encoded(*a, at[0]), encoded(*b, at[1]));
}

bool model_same_email(struct bytes a, struct bytes b)
{
    return a.len == b.len &&
           (a.len == 0 || strncasecmp((const char *)a.at, (const char *)b.at, a.len) == 0);
}

bool model_same_user(const struct user *a, const struct user *b)
{
    return a->id == b->id && a->index == b->index && a->inactive == b->inactive &&
           bytes_equal(a->name, b->name) && bytes_equal(a->email, b->email);
}

static uint64_t rows_like(const struct state_view *view, struct row like, unsigned fields)
{
    struct map_range range = view_range(view, &like, fields);
    return range.end - range.first;
}

static bool same_counters(const struct model_directory *d, const struct directory_row *row)
{
    return row->created == d->created && row->created_ms == d->created_ms &&
           row->modified_ms == d->modified_ms && row->quota_bytes == d->quota_bytes &&
           row->bytes == d->bytes && row->last_id == d->last_id && row->changed == d->changed &&
           row->last_group == d->last_group && row->floor == d->floor &&
           row->keys_first == d->by_key.first && row->keys == d->by_key.next;
}

const char *model_compare_counters(const struct model *m, const struct state_view *view)
{
    if (view->index != m->index || view->counters.time_ms != m->time_ms)
        return "the index or the time";
    if (view->counters.answers != m->by_request.next ||
        rows_like(view, (struct row){.table = TABLE_ANSWERS}, 0) !=
            m->by_request.next - m->by_request.first)
        return "the number of answers";
    uint64_t directories = 0, users = 0;
    for (uint64_t i = 0; i < m->directories.next; i++) {
        const struct model_directory *d = &m->directories.at[i];
        struct directory_row row;
        if (directory_find(view, d->name, &row) != d->exists)
            return "the set of directories";
        if (d->exists &&
            (!same_counters(d, &row) || search_count(view, row.number) != d->users.next))
            return "a counter of a directory";
        directories += d->exists;
        users += d->users.next;
    }
    if (directory_count(view) != directories || directory_count_users(view) != users)
        return "the number of directories or users";
    return nullptr;
}

static const char *compare_directory(const struct model_directory *d, const struct state_view *view,
                                     uint64_t number)
{
    for (uint64_t i = 0; i < d->users.next; i++) {
        const struct user *expected = &d->users.at[i];
        struct search search = {
            .kind = SEARCH_EMAIL, .directory = number, .sought = expected->email};
        struct user user;
        bool last;
        if (!search_get(view, number, expected->id, &user) || !model_same_user(&user, expected))
            return "a user";
        if (search_next(view, &search, 0, nullptr, &last) != (user.email.len > 0 ? 1 : 0))
            return "the index of emails";
    }
    struct row row = {.table = TABLE_TOMBSTONES, .tombstone.directory = number};
    if (rows_like(view, row, 1) != d->tombstones.next - d->tombstones.first + d->deleted_groups)
        return "the number of tombstones";
    for (uint64_t i = d->tombstones.first; i < d->tombstones.next; i++) {
        const struct tombstone *expected = &d->tombstones.at[i];
        row.tombstone =
            (struct tombstone_row){number, expected->index, ITEM_USER, expected->id, 0, {0}};
        if (!view_get(view, &row) || row.tombstone.time_ms != expected->time_ms)
            return "a tombstone";
    }
    return nullptr;
}

const char *model_compare(const struct model *m, const struct state_view *view)
{
    const char *differs = model_compare_counters(m, view);
    for (uint64_t i = 0; differs == nullptr && i < m->directories.next; i++) {
        struct directory_row row;
        if (directory_find(view, m->directories.at[i].name, &row))
            differs = compare_directory(&m->directories.at[i], view, row.number);
    }
    uint64_t secrets = 0;
    for (uint64_t i = 0; differs == nullptr && i < m->secrets.next; i++) {
        const struct model_secret *secret = &m->secrets.at[i];
        struct row row = {.table = TABLE_SECRETS, .secret.hash = secret->hash};
        if (!secret->revoked && (!view_get(view, &row) || row.secret.token != secret->token.id))
            differs = "a secret";
        secrets += !secret->revoked;
    }
    if (differs == nullptr && rows_like(view, (struct row){.table = TABLE_SECRETS}, 0) != secrets)
        differs = "the number of secrets";
    return differs;
}
