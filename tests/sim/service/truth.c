#include "tests/sim/service/truth.h"

#include "raft/base/siphash.h"
#include "raft/directory/history/sequence.h"
#include "raft/directory/protocol/document.h"
#include "raft/directory/store/person.h"
#include "raft/directory/store/values.h"
#include "tests/sim/service/identities.h"
#include "tests/sim/service/people.h"

#include <stdlib.h>
#include <string.h>

static int compare(const void *first, const void *second)
{
    const struct fact *a = first, *b = second;
    if (a->group != b->group)
        return a->group < b->group ? -1 : 1;
    return (a->ref > b->ref) - (a->ref < b->ref);
}

struct fact *facts_find(const struct facts *facts, struct fact key)
{
    return facts->count > 0 ? bsearch(&key, facts->at, facts->count, sizeof(key), compare)
                            : nullptr;
}

void facts_put(struct facts *facts, struct fact fact)
{
    struct fact *at = facts_find(facts, fact);
    if (at == nullptr) {
        facts->at = service_grow(facts->at, &facts->count, sizeof(fact));
        for (at = &facts->at[facts->count - 1]; at > facts->at && compare(at - 1, &fact) > 0; at--)
            *at = at[-1];
    }
    *at = fact;
}

void facts_remove(struct facts *facts, struct fact key)
{
    struct fact *at = facts_find(facts, key);
    if (at != nullptr)
        memmove(at, at + 1, (--facts->count - (size_t)(at - facts->at)) * sizeof(key));
}

const struct fact *facts_beyond(const struct facts *some, const struct facts *all)
{
    for (size_t i = 0; i < some->count; i++) {
        const struct fact *found = facts_find(all, some->at[i]);
        if (found == nullptr ? !fact_is_empty(some->at[i]) : found->value != some->at[i].value)
            return &some->at[i];
    }
    return nullptr;
}

uint64_t truth_value(struct bytes json)
{
    uint64_t value = bytes_equal(document_member(json, "active"), bytes_of_text("false"));
    struct bytes name = document_member(json, "userName");
    if (name.len == 0 || memmem(name.at, name.len, "mark-", 5) == nullptr)
        name = document_member(json, "displayName");
    return value + siphash((struct siphash_key){0}, name);
}

static struct facts read_facts(const struct state_view *view, uint64_t number, struct facts before)
{
    struct facts facts = {0};
    struct map_cursor cursor;
    struct row row = {TABLE_USERS, .user = {.directory = number}};
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 1)); view_next(&cursor, &row);) {
        uint8_t plain[PERSON_PLAIN_BYTES_MAX];
        struct writer scratch = writer_of(plain, sizeof(plain));
        struct fact fact = {.ref = ref_of(ITEM_USER, row.user.id), .stamp = row.user.version};
        const struct fact *known = facts_find(&before, fact);
        fact.value = known != nullptr && known->stamp == fact.stamp
                         ? known->value
                         : truth_value(values_document(view, &row.user, &scratch));
        facts_put(&facts, fact);
    }
    row = (struct row){TABLE_GROUPS, .group = {.directory = number}};
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 1)); view_next(&cursor, &row);)
        facts_put(&facts, (struct fact){.ref = ref_of(ITEM_GROUP, row.group.id),
                                        .value = truth_value(row.group.document)});
    row = (struct row){TABLE_MEMBERS, .member = {.directory = number}};
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 1)); view_next(&cursor, &row);) {
        uint64_t group = ref_of(ITEM_GROUP, row.member.group);
        if (facts_find(&facts, (struct fact){.ref = group}) != nullptr)
            facts_put(&facts, (struct fact){group, .ref = row.member.member});
    }
    return facts;
}

void truth_record(struct truth *truth, uint32_t name, const struct state_view *view,
                  const struct directory_row *directory)
{
    struct facts before = truth_now(truth);
    truth->exists = directory != nullptr;
    if (directory == nullptr)
        return;
    uint64_t sequence = sequence_reached(view, directory->last_event);
    truth->is_restored = directory->created <= view->counters.id_base;
    if (truth->count > 0 && truth->at[truth->count - 1].sequence == sequence)
        return;
    truth->at = service_grow(truth->at, &truth->count, sizeof(*truth->at));
    truth->at[truth->count - 1] = (struct truth_version){
        sequence, read_facts(view, directory->number, before), identities_is_live(name)};
    people_add_roles(&truth->at[truth->count - 1].facts, name);
}

const struct facts *truth_at(const struct truth *truth, uint64_t sequence)
{
    for (size_t i = truth->count; i-- > 0;)
        if (truth->at[i].sequence == sequence)
            return &truth->at[i].facts;
    return nullptr;
}

bool truth_is_live(const struct truth *truth, uint64_t sequence)
{
    size_t i = truth->count - 1;
    while (i > 0 && truth->at[i - 1].sequence >= sequence)
        i--;
    return truth->at[i].is_live;
}

struct facts truth_now(const struct truth *truth)
{
    return truth->exists ? truth->at[truth->count - 1].facts : (struct facts){0};
}

void truth_done(struct truth *truth)
{
    for (size_t i = 0; i < truth->count; i++)
        free(truth->at[i].facts.at);
    free(truth->at);
}
