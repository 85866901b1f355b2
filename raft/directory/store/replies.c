/*
 * The reply cache, which makes a retried request take effect only once. It keeps the answers to
 * recent requests by request id. Answers with an Idempotency-Key are also kept for a day, by
 * directory and key.
 *
 * Each answer gets the next sequence number of its table. When there are too many answers, or their
 * texts (users' names and emails) are too long, the oldest page of REPLIES_PAGE answers is evicted.
 * From FORMAT_BOUNDS on, the texts are in TABLE_TEXTS, and retention.c expires texts and keys.
 * Before that format, keys are evicted like answers. Changing these rules needs a new cluster
 * format.
 *
 * Idempotency keys have their own table, so that an answer without a key stays small, and each
 * directory has its own limit. The answer to a PATCH stores the user's texts, because a retry must
 * get the first answer. After the texts have expired, a retry is still not executed, and shows the
 * current user.
 */
#include "raft/directory/protocol/key.h"
#include "raft/directory/store/store_private.h"

/* The bytes of names and emails allowed per cached answer, on average. The limit for the whole
 * cache is this number times its capacity. */
#define TEXT_BYTES_EACH 256u

static struct siphash_key hash_key;

void state_hash_with(struct siphash_key key)
{
    hash_key = key;
}

struct users_answer replies_decode(struct bytes answer)
{
    struct users_answer decoded;
    int result = users_answer_decode(answer, &decoded);
    assert(result == 0);
    return decoded;
}

uint64_t replies_text_bytes(struct bytes answer)
{
    struct users_answer decoded = replies_decode(answer);
    const struct user_texts *texts = &decoded.patched.texts;
    return decoded.kind == USERS_PATCHED ? texts->name.len + texts->email.len : 0;
}

/* Returns true if the oldest page of answers must be evicted, because the answers are too many or
 * their names and emails too large. The size limit does not apply when only one page is left. */
static bool is_over(uint64_t count, uint64_t text_bytes, uint64_t max)
{
    return count > max || (count > REPLIES_PAGE && text_bytes > max * TEXT_BYTES_EACH);
}

/* --- by request id ---------------------------------------------------------------------------- */

static uint32_t hash_of(struct bytes id)
{
    return (uint32_t)siphash(hash_key, id);
}

static uint32_t slot_of(const struct state *state, uint64_t sequence)
{
    return (uint32_t)(sequence % state->answers.capacity);
}

static struct row answer_at(const struct state *state, uint64_t sequence)
{
    struct row row = ROW(TABLE_ANSWERS, answer, .sequence = sequence);
    bool found = view_get(&state->view, &row);
    assert(found);
    return row;
}

bool replies_find(const struct state *state, struct bytes id, struct answer_row *ret_row)
{
    const struct lookup *lookup = &state->answers;
    uint32_t slot = lookup_first(lookup, hash_of(id));
    for (; slot != LOOKUP_NONE; slot = lookup_next(lookup, slot)) {
        uint64_t first = state->answers_first;
        uint32_t ahead = (slot + lookup->capacity - slot_of(state, first)) % lookup->capacity;
        struct row row = answer_at(state, first + ahead);
        if (bytes_equal(row.answer.request, id)) {
            *ret_row = row.answer;
            return true;
        }
    }
    return false;
}

void replies_count(struct state *state, const struct answer_row *row)
{
    lookup_add(&state->answers, hash_of(row->request), slot_of(state, row->sequence));
    state->answers_bytes += replies_text_bytes(row->answer);
}

static void evict_answers(struct state *state)
{
    do {
        struct row row = answer_at(state, state->answers_first++);
        lookup_remove(&state->answers, hash_of(row.answer.request),
                      slot_of(state, row.answer.sequence));
        state->answers_bytes -= replies_text_bytes(row.answer.answer);
        (void)view_delete(&state->view, &row);
    } while (state->answers_first % REPLIES_PAGE != 0);
}

static bool has_own_texts(const struct state_view *view, const struct users_answer *answer)
{
    return answer->kind == USERS_PATCHED && view->counters.format >= FORMAT_BOUNDS;
}

/* Erasing a user must also remove its name and email from answers cached before FORMAT_BOUNDS.
 * Those answers do not record their directory, and user ids are unique only within a directory, so
 * the user's answers cannot be picked out. Names and emails are therefore removed from all of
 * them. */
void replies_begin_scrub(struct state *state)
{
    struct counters_row *counters = &state->view.counters;
    if (counters->format >= FORMAT_BOUNDS && counters->unscrubbed == 0 && state->answers_bytes > 0)
        counters->unscrubbed = counters->answers;
}

void replies_scrub(struct state *state, uint32_t most)
{
    struct counters_row *counters = &state->view.counters;
    if (counters->unscrubbed == 0)
        return;
    for (; most > 0 && counters->unscrubbed > state->answers_first; most--) {
        uint8_t bare[USERS_ANSWER_BYTES_MAX];
        struct writer out = writer_of(bare, sizeof(bare));
        struct row row = answer_at(state, --counters->unscrubbed);
        struct users_answer answer = replies_decode(row.answer.answer);
        if (answer.kind != USERS_PATCHED)
            continue;
        state->answers_bytes -= replies_text_bytes(row.answer.answer);
        answer.patched.texts = (struct user_texts){0};
        users_answer_put(&out, &answer);
        row.answer.answer = writer_bytes(&out);
        view_store(&state->view, &row);
    }
    if (counters->unscrubbed > state->answers_first)
        return;
    counters->unscrubbed = 0;
    counters->erased = state->view.index;
}

void replies_add_texts(const struct state_view *view, const struct directory_row *directory,
                       struct users_answer *answer)
{
    struct users_patched *patched = &answer->patched;
    struct row row = ROW(TABLE_TEXTS, text, directory->number, .version = answer->index);
    struct user now;
    if (!has_own_texts(view, answer) || patched->texts.name.len + patched->texts.email.len > 0)
        return;
    if (view_get(view, &row) &&
        view->counters.time_ms - row.text.time_ms < table_retention(TABLE_TEXTS).age_ms)
        patched->texts = (struct user_texts){row.text.name, row.text.email};
    else if (search_get(view, directory->number, patched->id, &now))
        *patched = (struct users_patched){now.id, now.index + directory->etag_base, now.texts,
                                          now.inactive};
    else
        *answer = (struct users_answer){answer->index, .kind = USERS_NOT_FOUND,
                                        .not_found = {patched->id}};
}

void replies_remember(struct state *state, uint64_t directory, struct bytes id, uint64_t command,
                      struct bytes answer)
{
    struct state_view *view = &state->view;
    uint8_t bare[USERS_ANSWER_BYTES_MAX];
    struct users_answer decoded = replies_decode(answer);
    if (has_own_texts(view, &decoded)) {
        struct writer out = writer_of(bare, sizeof(bare));
        view_add(view,
                 &ROW(TABLE_TEXTS, text, directory, view->index, view->counters.time_ms,
                      decoded.patched.id, decoded.patched.texts.name, decoded.patched.texts.email));
        decoded.patched.texts = (struct user_texts){0};
        users_answer_put(&out, &decoded);
        answer = writer_bytes(&out);
    }
    struct row row =
        ROW(TABLE_ANSWERS, answer, state->view.counters.answers++, id, command, answer);
    view_store(&state->view, &row);
    replies_count(state, &row.answer);
    while (is_over(state->answers.count, state->answers_bytes, state->answers_max))
        evict_answers(state);
}

/* --- by Idempotency-Key ----------------------------------------------------------------------- */

bool replies_find_key(const struct state_view *view, uint64_t directory, struct bytes key,
                      struct keyed_row *ret_row)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer sought = view_index_key(buffer, INDEX_KEYS, directory);
    put_raw(&sought, key);
    struct bytes sequence;
    if (!map_get(&view->indexes, writer_bytes(&sought), &sequence))
        return false;
    struct reader in = reader_of(sequence);
    struct row row =
        ROW(TABLE_KEYS, keyed, .directory = directory, .sequence = key_get_number(&in));
    bool found = view_get(view, &row);
    assert(found);
    *ret_row = row.keyed;
    return true;
}

void replies_forget_key(struct state_view *view, struct directory_row *directory, uint64_t sequence)
{
    struct row row = ROW(TABLE_KEYS, keyed, .directory = directory->number, .sequence = sequence);
    if (!view_get(view, &row))
        return;
    directory->keys_bytes -= replies_text_bytes(row.keyed.answer);
    (void)view_delete(view, &row);
}

static void evict_keys(struct state_view *view, struct directory_row *directory)
{
    for (unsigned i = 0; i < REPLIES_PAGE; i++)
        replies_forget_key(view, directory, directory->keys_first++);
}

void replies_remember_key(struct state *state, struct directory_row *directory,
                          const struct users_key *key, struct bytes answer)
{
    struct row row = ROW(TABLE_KEYS, keyed, .directory = directory->number,
                         .sequence = directory->keys++, .key = {key->id.at, sizeof(key->id.at)},
                         .fingerprint = {key->fingerprint.at, sizeof(key->fingerprint.at)},
                         .time_ms = state->view.counters.time_ms, .answer = answer);
    view_put(&state->view, &row);
    directory->keys_bytes += replies_text_bytes(answer);
    while (state->view.counters.format < FORMAT_BOUNDS &&
           is_over(directory->keys - directory->keys_first, directory->keys_bytes,
                   state_limit(state, STATE_KEYS_MAX)))
        evict_keys(&state->view, directory);
}

void replies_expire_keys(struct state_view *view, struct directory_row *directory)
{
    if (directory->keys - directory->keys_first <= REPLIES_PAGE)
        return;
    /* Keys are evicted in pages of REPLIES_PAGE. The oldest page can go once its newest key has
     * expired. If that key's row is missing, it has already expired and been deleted. */
    struct row newest = ROW(TABLE_KEYS, keyed, .directory = directory->number,
                            .sequence = directory->keys_first + REPLIES_PAGE - 1);
    if (!view_get(view, &newest) || view->counters.time_ms - newest.keyed.time_ms >= STATE_KEYS_MS)
        evict_keys(view, directory);
}
