#include "raft/directory/verify.h"

#include <errno.h>
#include <string.h>

#include "raft/directory/fsm.h"
#include "raft/directory/protocol/key.h"
#include "raft/directory/store/store_private.h"

#define GROUP_KEY_BYTES 18u

static bool follows_last(struct verifier *v, struct bytes key)
{
    size_t last = v->last_key_bytes;
    int order = memcmp(key.at, v->last_key, key.len < last ? key.len : last);
    memcpy(v->last_key, key.at, key.len);
    v->last_key_bytes = key.len;
    return order > 0 || (order == 0 && key.len > last);
}

static struct bytes group_key(uint8_t buffer[GROUP_KEY_BYTES], uint64_t directory, uint64_t id)
{
    struct writer key = writer_of(buffer, GROUP_KEY_BYTES);
    key_put_number(&key, directory);
    key_put_number(&key, id);
    return writer_bytes(&key);
}

static bool has_group(const struct verifier *v, uint64_t directory, uint64_t id)
{
    uint8_t buffer[GROUP_KEY_BYTES];
    struct bytes value;
    return map_get(&v->groups, group_key(buffer, directory, id), &value);
}

static bool is_new_id(struct verifier *v, uint64_t owner, struct bytes id)
{
    if (owner != v->ids_owner || v->ids.count >= v->kept_max)
        map_drop(&v->ids);
    v->ids_owner = owner;
    return map_put(&v->ids, id, bytes_of_text(""));
}

/* Checks that the reply cache's answers have consecutive numbers and unique request ids. The
 * verifier does not store them, so it advances the counters of `v->kept` as if each had been
 * evicted. */
static bool pass_answer(struct verifier *v, const struct answer_row *answer)
{
    struct state *state = state_of(v->kept);
    bool is_next = state->load.answers == 0 || answer->sequence == state->load.answers;
    state->answers_first = state->load.answers = answer->sequence + 1;
    return is_next && v->passed[TABLE_ANSWERS] < state->answers_max &&
           is_new_id(v, UINT64_MAX, answer->request);
}

/*
 * Runs the checks that compare a row with earlier rows, such as for duplicate ids. state_load.c
 * cannot run them here, because the verifier has not stored those earlier rows in the state.
 */
static bool fits_earlier_rows(struct verifier *v, const struct row *row)
{
    uint8_t buffer[GROUP_KEY_BYTES];
    if (row->table == TABLE_GROUPS && v->compares)
        return map_put(&v->groups, group_key(buffer, row->group.directory, row->group.id),
                       bytes_of_text(""));
    if (row->table == TABLE_DEAD_GROUPS)
        return !has_group(v, row->dead_group.directory, row->dead_group.id);
    if (row->table == TABLE_KEYS)
        return is_new_id(v, row->keyed.directory, row->keyed.key);
    if (row->table == TABLE_AUDIT)
        return row->audit.sequence <= state_of(v->kept)->view.counters.audited;
    return row->table != TABLE_ANSWERS || pass_answer(v, &row->answer);
}

/* Returns true if the row must be stored, because a later check reads it. */
static bool is_kept(const struct verifier *v, const struct row *row)
{
    if (row->table == TABLE_DIRECTORIES)
        return v->compares || bytes_equal(row->directory.name, bytes_of_text(DIRECTORY_DEFAULT));
    if (row->table == TABLE_MEMBERS)
        return v->compares && !has_group(v, row->member.directory, row->member.group);
    if (row->table == TABLE_DEAD_GROUPS || row->table == TABLE_LOADS)
        return v->compares;
    return row->table == TABLE_COUNTERS || row->table == TABLE_ROLES || row->table == TABLE_GARBAGE;
}

static int load(struct fsm *fsm, struct map_row stored)
{
    struct verifier *v = (struct verifier *)fsm;
    struct state *state = state_of(v->kept);
    struct row row;
    int result = row_decode(stored, &row);
    if (result != 0)
        return result;
    bool keeps = is_kept(v, &row);
    if (!follows_last(v, stored.key) || !row_is_well_formed(&row) ||
        (keeps ? state_load : state_load_tally)(state, &row) != 0 || !fits_earlier_rows(v, &row))
        return -EBADMSG;
    if (row.table == TABLE_USERS)
        v->users += !view_get(&state->view, &ROW(TABLE_GARBAGE, garbage, row.user.directory));
    uint64_t hash = map_row_hash(stored.key, stored.value);
    v->digest += hash;
    if (!keeps) {
        v->passed[row.table]++;
        v->passed_digest += hash;
    }
    if (state->view.rows.count + state->load.tallies.count + v->groups.count > v->kept_max) {
        v->compares = false;
        map_drop(&state->load.tallies);
        map_drop(&v->groups);
    }
    return 0;
}

static int loaded(struct fsm *fsm, const struct fsm_summary *summary)
{
    const struct verifier *v = (struct verifier *)fsm;
    struct fsm_summary rest = {summary->index, summary->rows, summary->digest - v->passed_digest};
    for (size_t table = 0; table < ARRAY_LEN(v->passed); table++)
        rest.rows -= v->passed[table];
    if (v->digest != summary->digest)
        return -EBADMSG;
    if (v->compares)
        return v->kept->ops->loaded(v->kept, &rest);
    return state_of(v->kept)->view.rows.count + 1 == rest.rows ? 0
                                                               : -EBADMSG; /* +1: counters row */
}

void verifier_init(struct verifier *verifier, struct fsm *kept, uint64_t kept_max)
{
    static const struct fsm_ops ops = {.load = load, .loaded = loaded};
    *verifier =
        (struct verifier){.fsm = {&ops}, .kept = kept, .kept_max = kept_max, .compares = true};
}

void verifier_done(struct verifier *verifier)
{
    map_drop(&verifier->groups);
    map_drop(&verifier->ids);
}
