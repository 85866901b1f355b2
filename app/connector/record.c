#include "app/connector/record.h"

#include "raft/base/json.h"

#include <stdlib.h>
#include <string.h>

struct record_chunk {
    struct record_chunk *next;
    size_t used;
    char text[64 << 10];
};

static const char no_memory[] = "the connector has too little memory for it";

#define FLAW(what) "the " what " is not UTF-8 text of at most 1,024 bytes"
static const char *const flaws[RECORD_FIELDS] = {
    [RECORD_NAME] = FLAW("name"),
    [RECORD_DISPLAY_NAME] = FLAW("display name"),
    [RECORD_GIVEN_NAME] = FLAW("given name"),
    [RECORD_FAMILY_NAME] = FLAW("family name"),
    [RECORD_EMAIL] = FLAW("email address"),
    [RECORD_TITLE] = FLAW("title"),
    [RECORD_DEPARTMENT] = FLAW("department"),
    [RECORD_EMPLOYEE_NUMBER] = FLAW("employee number"),
    [RECORD_COST_CENTER] = FLAW("cost center"),
    [RECORD_MANAGER] = FLAW("manager"),
};

static void free_contents(struct records *records)
{
    while (records->chunk) {
        struct record_chunk *next = records->chunk->next;
        free(records->chunk);
        records->chunk = next;
    }
    free(records->at);
    free(records->edge);
    free(records->slot);
}

void records_done(struct records *records)
{
    if (records->keyless)
        free_contents(records->keyless);
    free(records->keyless);
    free_contents(records);
    *records = (struct records){0};
}

bool records_have_field(const struct records *records, enum record_field field)
{
    return field < RECORD_EMPLOYEE_NUMBER || (records->declared >> field & 1);
}

void records_omit_field(struct records *records, enum record_field field)
{
    assert(field >= RECORD_EMPLOYEE_NUMBER && records->count == 0);
    records->declared &= ~(1u << field);
}

static bool usable(struct bytes text, size_t max)
{
    return text.len == 0 || (json_utf8_fits(text, max) && !memchr(text.at, 0, text.len));
}

static const char *copy(struct records *records, struct bytes text)
{
    if (text.len == 0)
        return "";
    struct record_chunk *chunk = records->chunk;
    if (!chunk || text.len >= sizeof chunk->text - chunk->used) {
        bool full = records->text_bytes >= RECORDS_TEXT_BYTES_MAX;
        chunk = full ? nullptr : malloc(sizeof *chunk);
        if (!chunk) {
            records->fault = full ? "it has over 256 MiB of text" : no_memory;
            return "";
        }
        chunk->next = records->chunk;
        chunk->used = 0;
        records->chunk = chunk;
        records->text_bytes += sizeof chunk->text;
    }
    char *at = memcpy(chunk->text + chunk->used, text.at, text.len);
    at[text.len] = '\0';
    chunk->used += text.len + 1;
    return at;
}

/* Returns the slot that has this key, or the free one where it belongs. */
static uint32_t *slot_of(const struct records *records, enum record_class kind, struct bytes key)
{
    for (uint64_t hash = siphash(records->seed, key);; hash++) {
        uint32_t *slot = &records->slot[hash & (2 * records->capacity - 1)];
        if (*slot == 0)
            return slot;
        const struct record_item *record = &records->at[*slot - 1];
        if (record->kind == kind && bytes_equal(bytes_of_text(record->key), key))
            return slot;
    }
}

static void index_record(struct records *records, uint32_t number)
{
    const struct record_item *record = &records->at[number];
    uint32_t *slot = slot_of(records, record->kind, bytes_of_text(record->key));
    if (*slot == 0 && record->key[0])
        *slot = number + 1;
}

static void grow(struct records *records)
{
    uint32_t capacity = records->capacity ? 4 * records->capacity : 16;
    uint32_t *slot = calloc(2 * (size_t)capacity, sizeof *slot);
    struct record_item *at = slot ? realloc(records->at, capacity * sizeof *at) : nullptr;
    if (!at) {
        free(slot);
        records->fault = no_memory;
        return;
    }
    free(records->slot);
    records->at = at;
    records->slot = slot;
    records->capacity = capacity;
    for (uint32_t i = 0; i < records->count; i++)
        index_record(records, i);
}

uint32_t records_find(const struct records *records, enum record_class kind, struct bytes key)
{
    uint32_t found = records->count ? *slot_of(records, kind, key) : 0;
    return found ? found - 1 : RECORD_NONE;
}

uint32_t records_add_stored(struct records *records, const struct record_input *input, uint64_t id)
{
    if (records->count == RECORDS_MAX)
        records->fault = "it has over 1,000,000 users and groups";
    if (!records->fault && records->count == records->capacity)
        grow(records);
    if (records->fault)
        return RECORD_NONE;
    struct record_item *record = &records->at[records->count];
    *record = (struct record_item){.id = id, .kind = input->kind, .disabled = input->disabled};
    record->lacks_login = input->lacks_login;
    /* An invalid key becomes "?", because "" would mean that the record has no externalId. */
    record->key = usable(input->key, RECORD_FIELD_BYTES_MAX) ? copy(records, input->key) : "?";
    for (enum record_field i = 0; i < RECORD_FIELDS; i++) {
        record->field[i] = "";
        if (!records_have_field(records, i))
            continue;
        if (usable(input->field[i], RECORD_FIELD_BYTES_MAX))
            record->field[i] = copy(records, input->field[i]);
        else
            record->flaw = flaws[i];
        /*
         * Treat a blank value as absent. The server drops some blank values, so every run would
         * otherwise write them again.
         */
        if (record->field[i][strspn(record->field[i], " \t\r\n")] == '\0')
            record->field[i] = "";
    }
    if (!record->flaw && !record->field[RECORD_NAME][0])
        record->flaw = "it has no name";
    index_record(records, records->count);
    records->users += input->kind == RECORD_USER;
    records->groups += input->kind == RECORD_GROUP;
    return records->count++;
}

uint32_t records_add(struct records *records, const struct record_input *input)
{
    if (input->key.len == 0 || !usable(input->key, RECORD_KEY_BYTES_MAX))
        records->fault = "it has an entry whose key is not UTF-8 text of 1 to 255 bytes";
    if (records->fault)
        return RECORD_NONE;
    uint32_t known = records_find(records, input->kind, input->key);
    if (known == RECORD_NONE)
        return records_add_stored(records, input, 0);
    records->at[known].disabled |= input->disabled;
    return known;
}

static const char *copy_reason(struct records *records, const char *why)
{
    return copy(records, json_utf8_cut(bytes_of_text(why), RECORD_FIELD_BYTES_MAX));
}

void records_doubt(struct records *records, uint32_t number, const char *why)
{
    if (number != RECORD_NONE && !records->at[number].doubt)
        records->at[number].doubt = copy_reason(records, why);
}

void records_admit_none(struct records *records, const char *why)
{
    if (!records->admits_none)
        records->admits_none = copy_reason(records, why);
}

void records_skip(struct records *records, const char *why)
{
    if (records->skipped++ == 0)
        records->first_skip = copy_reason(records, why);
}

void records_note_keyless(struct records *records, const struct record_input *input)
{
    struct record_input entry = *input;
    entry.key = bytes_of_text("");
    if (!records->keyless)
        records->keyless = calloc(1, sizeof *records->keyless);
    if (!records->keyless) {
        records->fault = no_memory;
        return;
    }
    records_add_stored(records->keyless, &entry, 0);
    if (records->keyless->fault)
        records->fault = records->keyless->fault;
}

void records_set_manager(struct records *records, uint32_t user, uint32_t manager)
{
    assert(records_have_field(records, RECORD_MANAGER));
    records->at[user].has_unlisted_manager = manager == RECORD_NONE;
    records->at[user].field[RECORD_MANAGER] =
        manager == RECORD_NONE ? "" : records->at[manager].key;
}

void records_allow_manager(struct records *records, uint32_t user, uint32_t manager)
{
    assert(records_have_field(records, RECORD_MANAGER));
    records->at[user].allowed_manager = records->at[manager].key;
}

void records_join(struct records *records, uint32_t group, uint32_t member)
{
    if (group == RECORD_NONE || member == RECORD_NONE || group == member)
        return;
    if (records->edges == RECORDS_EDGES_MAX)
        records->fault = "it has over 10,000,000 memberships";
    if (records->fault)
        return;
    if (records->edges == records->edge_capacity) {
        uint32_t capacity = records->edges ? 2 * records->edges : 16;
        struct record_edge *edge = realloc(records->edge, capacity * sizeof *edge);
        if (!edge) {
            records->fault = no_memory;
            return;
        }
        records->edge = edge;
        records->edge_capacity = capacity;
    }
    records->edge[records->edges++] = (struct record_edge){group, member};
}

static int compare_edges(const void *left, const void *right)
{
    const struct record_edge *a = left, *b = right;
    if (a->group != b->group)
        return a->group < b->group ? -1 : 1;
    return (a->member > b->member) - (a->member < b->member);
}

void records_sort(struct records *records)
{
    if (records->edges == 0)
        return;
    qsort(records->edge, records->edges, sizeof *records->edge, compare_edges);
    uint32_t kept = 1;
    for (uint32_t i = 1; i < records->edges; i++) {
        if (compare_edges(&records->edge[i], &records->edge[kept - 1]) != 0)
            records->edge[kept++] = records->edge[i];
    }
    records->edges = kept;
}

uint32_t records_find_edge(const struct records *records, uint32_t group, uint32_t member)
{
    if (records->edges == 0)
        return RECORD_NONE;
    struct record_edge wanted = {group, member};
    const struct record_edge *found =
        bsearch(&wanted, records->edge, records->edges, sizeof wanted, compare_edges);
    return found ? (uint32_t)(found - records->edge) : RECORD_NONE;
}

void record_put_reserved_name(struct writer *out, uint64_t id)
{
    put_text(out, "user-");
    put_decimal(out, id);
}
