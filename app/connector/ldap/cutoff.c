#include "app/connector/ldap/cutoff.h"

#include "app/connector/display.h"

#include <stdio.h>
#include <stdlib.h>

/* The direct and nested members of one group at a time. */
struct closure {
    const struct records *records;
    /*
     * The index of each group's first membership in records->edge. `mark` and `reached` point into
     * the same allocation.
     */
    uint32_t *first_edge;
    /* For each record, 1 + the number of the last group found to contain it. */
    uint32_t *mark;
    uint32_t *reached;
    uint32_t count;
};

static bool closure_init(struct closure *closure, struct records *records)
{
    size_t count = (size_t)records->count + 1;
    uint32_t *memory = calloc(3 * count, sizeof *memory);
    if (memory == nullptr)
        return false;
    *closure = (struct closure){records, memory, memory + count, memory + 2 * count, 0};
    records_sort(records);
    for (uint32_t i = records->edges; i > 0; i--)
        closure->first_edge[records->edge[i - 1].group] = i - 1;
    return true;
}

static void closure_fill(struct closure *closure, uint32_t group)
{
    const struct records *records = closure->records;
    closure->reached[0] = group;
    closure->mark[group] = group + 1;
    closure->count = 1;
    for (uint32_t i = 0; i < closure->count; i++) {
        uint32_t at = closure->reached[i];
        for (uint32_t j = closure->first_edge[at];
             j < records->edges && records->edge[j].group == at; j++) {
            uint32_t member = records->edge[j].member;
            if (closure->mark[member] != group + 1)
                closure->reached[closure->count++] = member;
            closure->mark[member] = group + 1;
        }
    }
}

static void print_group(struct closure *copied, struct closure *all, uint32_t group)
{
    const struct record_item *record = &copied->records->at[group];
    uint32_t whole = records_find(all->records, RECORD_GROUP, bytes_of_text(record->key));
    if (record->kind != RECORD_GROUP || whole == RECORD_NONE)
        return;
    closure_fill(copied, group);
    closure_fill(all, whole);
    unsigned outside = 0, nested = 0;
    for (uint32_t i = 0; i < all->count; i++) {
        const struct record_item *member = &all->records->at[all->reached[i]];
        if (member->kind != RECORD_USER || member->disabled)
            continue;
        uint32_t user = records_find(copied->records, RECORD_USER, bytes_of_text(member->key));
        if (user == RECORD_NONE)
            outside++;
        else if (copied->mark[user] != group + 1)
            nested++;
    }
    if (outside + nested > 0)
        printf("Members cut off from %s: %u (%u not copied, %u in nested groups that are not "
               "copied).\n",
               display_label(record).text, outside + nested, outside, nested);
}

void cutoff_print(struct ldap_listing *listing)
{
    struct session_settings settings = *listing->session.settings;
    settings.bases[RECORD_USER] = settings.bases[RECORD_GROUP] = *session_roots(&listing->session);
    settings.filter[RECORD_USER] = settings.filter[RECORD_GROUP] = nullptr;
    settings.name[DIALECT_KEY] = listing->session.dialect.name[DIALECT_KEY];
    struct ldap_listing whole = {0};
    struct records records = {.seed = listing->records->seed};
    struct closure copied = {0}, all = {0};
    struct error_text error = {"The connector has too little memory."};
    session_open(&whole.session, &settings);
    bool good = ldap_listing_read(&whole, &records, &error) == 0 &&
                closure_init(&copied, listing->records) && closure_init(&all, &records);
    display_clear();
    for (uint32_t i = 0; good && i < listing->records->count; i++)
        print_group(&copied, &all, i);
    if (!good)
        printf("Members outside the bases and filters could not be counted. %s\n", error.text);
    free(copied.first_edge);
    free(all.first_edge);
    ldap_listing_done(&whole);
    records_done(&records);
}
