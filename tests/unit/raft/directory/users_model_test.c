/*
 * The state beside a model of plain lists (model.h), under random requests of every kind in several
 * directories, repetitions, clocks that leap, pins, lists, searches, feeds and loads.
 */
#include "tests/unit/raft/directory/model/model.h"

#include "raft/directory/fsm.h"
#include "raft/directory/protocol/fold.h"
#include "raft/directory/protocol/key.h"
#include "tests/unit/raft/directory/plays.h"

#include <stdlib.h>

#define STEPS    4000u
#define VERSIONS 4u
#define COMMANDS 1024u

struct version {
    bool pinned;
    struct state_view view;
    struct model model;
};

struct play {
    struct chance chance;
    struct plays_style style;
    uint64_t requests, time_ms;
    struct users_command made[COMMANDS]; /* of the last requests, by their number */
    uint8_t tags[COMMANDS][2][CONDITION_BYTES_MAX];
    struct state *state;
    struct state *twin; /* loaded from a snapshot of `state` and given the same since, or nullptr */
    struct model model;
    struct version version[VERSIONS];
};

static uint64_t digest_of(struct state *state)
{
    return fsm_status(state_fsm(state, nullptr)).digest;
}

static void expect_same(const char *differs)
{
    if (differs != nullptr)
        cr_fatal("the state differs from the model in %s", differs);
}

/* Returns a page of random size, which has room for any one user. */
static struct writer any_page(struct play *p)
{
    static uint8_t at[USER_PACKED_BYTES_MAX + 1900];
    return writer_of(at, USER_PACKED_BYTES_MAX + chance_below(&p->chance, 1900));
}

/* --- lists and searches ----------------------------------------------------------------------- */

/* A user that is to be found. In a search by prefix, `text` is the one by which it is found. */
struct hit {
    const struct user *user;
    struct bytes text;
};

static struct bytes folded(uint8_t at[KEY_TEXT_BYTES_MAX], struct bytes text)
{
    struct writer out = writer_of(at, KEY_TEXT_BYTES_MAX);
    fold_put(&out, text);
    return writer_bytes(&out);
}

static int by_text_and_id(const void *a, const void *b)
{
    const struct hit *x = a, *y = b;
    uint8_t at[2][KEY_TEXT_BYTES_MAX];
    int compared = user_text_compare(folded(at[0], x->text), folded(at[1], y->text));
    return compared != 0 ? compared : (x->user->id > y->user->id) - (x->user->id < y->user->id);
}

static bool is_hit(const struct search *search, struct hit *hit)
{
    const struct user *user = hit->user;
    switch (search->kind) {
    case SEARCH_ALL:
        return true;
    case SEARCH_NAME:
        return bytes_equal(user->name, search->sought);
    case SEARCH_EMAIL:
        return user->email.len > 0 && model_same_email(user->email, search->sought);
    case SEARCH_PREFIX:
        hit->text = fold_begins(user->name, search->sought) ? user->name : user->email;
        return fold_begins(hit->text, search->sought);
    }
    UNREACHABLE();
}

static uint32_t hits_of(const struct model_directory *d, const struct search *search,
                        struct hit *hits)
{
    uint32_t count = 0;
    for (uint64_t i = 0; i < d->users.next; i++) {
        hits[count] = (struct hit){.user = &d->users.at[i]};
        count += hits[count].user->id > search->id && is_hit(search, &hits[count]);
    }
    qsort(hits, count, sizeof(*hits), by_text_and_id);
    return count;
}

/* Counts the hits, and then reads them in pages of any size. */
static void expect_search(struct play *p, const struct state_view *view,
                          const struct model_directory *d, struct search search)
{
    static struct hit hits[STEPS + 1];
    uint32_t count = hits_of(d, &search, hits), next = 0, counted = 0;
    struct search all = search;
    for (bool last = false; !last;)
        counted += search_next(view, &all, 0, nullptr, &last);
    must(counted == count);
    for (bool last = false; !last;) {
        uint32_t limit = (uint32_t)chance_below(&p->chance, 40);
        struct writer out = any_page(p);
        uint32_t found = search_next(view, &search, limit, &out, &last);
        must(limit == 0 || found <= limit);
        struct reader in = reader_of(writer_bytes(&out));
        for (uint32_t i = 0; i < found; i++) {
            struct user user = user_get(&in);
            must(next < count && model_same_user(&user, hits[next++].user));
        }
        must(reader_done(&in));
        if (found > 0 && chance_below(&p->chance, 2) == 0) { /* A client follows the link. */
            search.id = hits[next - 1].user->id;
            search.text = hits[next - 1].text;
        }
    }
    must(next == count);
}

/* Returns the first bytes of a text, with some ASCII letters in the other case. */
static struct bytes any_beginning(struct play *p, struct bytes text, uint8_t store[static 8])
{
    size_t len = chance_below(&p->chance, 8);
    len = len < text.len ? len : text.len;
    for (size_t i = 0; i < len; i++) {
        bool letter = (text.at[i] | 0x20) >= 'a' && (text.at[i] | 0x20) <= 'z';
        store[i] = letter && chance_below(&p->chance, 3) == 0 ? text.at[i] ^ 0x20 : text.at[i];
    }
    return bytes_of(store, len);
}

static void expect_searches(struct play *p, const struct state_view *view,
                            const struct model_directory *d, uint64_t number)
{
    for (unsigned i = 0; i < 16; i++) {
        struct search search = {.kind = (enum search_kind)(i % 4), .directory = number};
        struct user_texts texts = {.name = plays_name(&p->chance, &p->style)};
        uint8_t store[8];
        texts.email = plays_email(&p->chance);
        if (d->users.next > 0 && i >= 8)
            texts = d->users.at[chance_below(&p->chance, d->users.next)].texts;
        search.sought = search.kind == SEARCH_EMAIL || i % 8 == 7 ? texts.email : texts.name;
        if (search.kind == SEARCH_PREFIX)
            search.sought = any_beginning(p, search.sought, store);
        else if (i % 8 >= 4)
            search.id = chance_below(&p->chance, d->last_id + 2);
        expect_search(p, view, d, search);
    }
}

/* --- the feed --------------------------------------------------------------------------------- */

/* Returns the index of the first change after this position, or UINT64_MAX. */
static uint64_t next_change(const struct model_directory *d, struct feed_position position)
{
    uint64_t first = UINT64_MAX;
    for (uint64_t i = 0; i < d->users.next; i++)
        if (d->users.at[i].index > position.after && d->users.at[i].index < first)
            first = d->users.at[i].index;
    for (uint64_t i = d->tombstones.first; i < d->tombstones.next; i++) {
        uint64_t index = d->tombstones.at[i].index;
        if (index > position.after && index > position.begin && index < first)
            first = index;
    }
    return first;
}

/* Reads one change, which must be one of the model's, and returns its index. */
static uint64_t read_change(const struct model_directory *d, struct reader *in)
{
    if (!tombstone_is_next(in)) {
        struct user user = user_get(in), *expected = model_user(d, user.id);
        must(expected != nullptr && model_same_user(&user, expected));
        return user.index;
    }
    struct tombstone tombstone = tombstone_get(in);
    for (uint64_t i = d->tombstones.first; i < d->tombstones.next; i++)
        if (memcmp(&d->tombstones.at[i], &tombstone, sizeof(tombstone)) == 0)
            return tombstone.index;
    return 0;
}

/* From any position on, in pages: each change once, in order, to the end. */
static void expect_feed(struct play *p, const struct state_view *view,
                        const struct model_directory *d, const struct directory_row *row)
{
    struct feed_position position = {.after = chance_below(&p->chance, view->index + 1)};
    position.begin = chance_below(&p->chance, 2) * chance_below(&p->chance, view->index + 1);
    if (chance_below(&p->chance, 4) == 0)
        position = (struct feed_position){0};
    struct feed_position expected = position;
    if (position.after == 0 && position.begin == 0)
        expected.begin = view->index;
    bool gone = d->floor == 0 || (expected.after < d->floor && expected.begin < d->floor);
    uint32_t limit = (uint32_t)chance_below(&p->chance, 40);
    for (bool last = false; !last;) {
        struct writer out = any_page(p);
        must(feed_next(view, row, &position, limit, &out, &last) != gone);
        if (gone)
            return;
        struct reader in = reader_of(writer_bytes(&out));
        uint32_t count = 0;
        for (; reader_left(&in) > 0; count++) {
            expected.after = next_change(d, expected);
            must(read_change(d, &in) == expected.after);
        }
        must(!in.bad && (count > 0 || last) && (limit == 0 || count <= limit));
        must(last == (next_change(d, expected) == UINT64_MAX) && position.begin == expected.begin);
        must(position.after == (last ? view->index : expected.after));
    }
}

/* --- versions --------------------------------------------------------------------------------- */

static void expect_version(struct play *p, const struct version *v)
{
    expect_same(model_compare(&v->model, &v->view));
    for (uint64_t i = 0; i < v->model.directories.next; i++) {
        const struct model_directory *d = &v->model.directories.at[i];
        struct directory_row row;
        if (!directory_find(&v->view, d->name, &row))
            continue;
        expect_searches(p, &v->view, d, row.number);
        expect_feed(p, &v->view, d, &row);
    }
}

static void unpin(struct version *v)
{
    view_unpin(&v->view);
    model_done(&v->model);
    v->pinned = false;
}

static void pin(struct play *p, struct version *v)
{
    unpin(v);
    v->view = view_pin(state_view(p->state));
    model_copy(&v->model, &p->model);
    v->pinned = true;
}

/* --- the play --------------------------------------------------------------------------------- */

/* A new request, or one of those just made, or of any made before. */
static uint64_t any_request(struct play *p)
{
    uint64_t dice = chance_below(&p->chance, 100), made = p->requests;
    if (dice < 85 || made == 0)
        return p->requests++;
    uint64_t recent = made < 2 * p->model.answers_max ? made : 2 * p->model.answers_max;
    return dice < 97 ? made - 1 - chance_below(&p->chance, recent) : chance_below(&p->chance, made);
}

static void copy_tags(struct condition *condition, uint8_t *store)
{
    if (condition->tags.len > 0)
        memcpy(store, condition->tags.at, condition->tags.len);
    condition->tags.at = store;
}

/* A request that came before mostly comes as it was, and at times another under its id. */
static struct users_request next_request(struct play *p)
{
    struct users_request request = plays_request(&p->chance, &p->style, &p->model);
    uint64_t made = p->requests, number = any_request(p), place = number % COMMANDS;
    request.id = request_id_of(number);
    if (number == made) {
        p->made[place] = request.command;
        copy_tags(&p->made[place].if_match, p->tags[place][0]);
        copy_tags(&p->made[place].if_none_match, p->tags[place][1]);
    } else if (made - number <= COMMANDS && chance_below(&p->chance, 4) != 0) {
        request.command = p->made[place];
    }
    return request;
}

static void apply(struct play *p)
{
    uint64_t index = p->model.index + 1 + chance_below(&p->chance, 3) / 2;
    struct users_request request = next_request(p);
    p->time_ms += plays_time_step(&p->chance);
    request.time_ms = p->time_ms - chance_below(&p->chance, 2000); /* leaders' clocks differ */
    request.lag_ms = request.time_ms % 8 == 0 ? request.time_ms % STATE_KEYS_MS : 0;
    struct users_answer expected = model_apply(&p->model, index, &request);
    struct users_answer answer = state_apply(p->state, index, &request);
    if (!model_same_answer(&answer, &expected))
        cr_fatal("command %d got answer %d; the model has %d", request.command.kind, answer.kind,
                 expected.kind);
    if (answer.kind == USERS_DIRECTORY)
        expected.directory.info.history_bytes = answer.directory.info.history_bytes;
    must(state_answered(p->state, &request.id, &request.command, &answer));
    /* A token may have revoked itself. */
    must(answers_equal(&answer, &expected) ||
         (answer.kind == USERS_DENIED && request.command.kind == USERS_REVOKE_TOKEN));
    expect_same(model_compare_counters(&p->model, state_view(p->state)));
    if (p->twin != nullptr) {
        answer = state_apply(p->twin, index, &request);
        must(answers_equal(&answer, &expected) && digest_of(p->twin) == digest_of(p->state));
    }
}

/* Some of these entries raise the format, as when the last member of a cluster was upgraded. */
static void skip(struct play *p)
{
    uint32_t format = 0;
    if (chance_below(&p->chance, 8) == 0)
        format = p->model.format == 0 ? FORMAT_TOMBSTONES
                                      : p->model.format + (p->model.format < FORMAT_LANES);
    model_skip(&p->model, p->model.index + 1 + chance_below(&p->chance, 5), format);
    state_skip(p->state, p->model.index, format);
    if (p->twin != nullptr)
        state_skip(p->twin, p->model.index, format);
}

static void step(struct play *p)
{
    struct version *v = &p->version[chance_below(&p->chance, VERSIONS)];
    uint64_t dice = chance_below(&p->chance, 10000);
    if (dice < 9450) {
        apply(p);
    } else if (dice < 9750) {
        skip(p);
    } else if (dice < 9880) {
        pin(p, v);
    } else if (dice < 9920) {
        unpin(v);
    } else if (dice < 9970) {
        if (!v->pinned)
            pin(p, v);
        expect_version(p, v);
    } else if (dice < 9985) {
        state_check(p->state);
    } else {
        state_free(p->twin);
        p->twin = plays_load(&p->chance, p->state);
    }
}

static uint64_t play(uint64_t seed)
{
    static const uint64_t answers_max[] = {64, 128, 192, 1024};
    static struct play p;
    memset(&p, 0, sizeof(p));
    p.chance.state = seed;
    p.style = plays_style(seed);
    p.time_ms = seed % 3 == 0 ? 5000 : 1700000000000; /* also when no day has passed since 1970 */
    model_init(&p.model, answers_max[seed % ARRAY_LEN(answers_max)]);
    p.state = state_new(p.model.answers_max);
    for (unsigned i = 0; i < STEPS; i++)
        step(&p);
    pin(&p, &p.version[0]);
    expect_version(&p, &p.version[0]);
    for (unsigned i = 0; i < VERSIONS; i++)
        unpin(&p.version[i]);
    view_check(state_view(p.state), 1);
    uint64_t digest = digest_of(p.state);
    state_free(p.state);
    state_free(p.twin);
    model_done(&p.model);
    return digest;
}

TestSuite(users_model, .timeout = 300);

Test(users_model, the_directory_behaves_as_arrays_do, .description = "slow")
{
    for (uint64_t seed = 1; seed <= 32; seed++)
        play(seed);
}

Test(users_model, the_same_requests_give_the_same_digest, .description = "slow")
{
    for (uint64_t seed = 100; seed < 104; seed++)
        cr_assert(eq(u64, play(seed), play(seed)));
}
