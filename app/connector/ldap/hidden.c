#include "app/connector/ldap/hidden.h"

#include <stdio.h>
#include <string.h>

struct hidden_scan {
    struct hidden_signs *signs;
    struct ldap_listing *listing;
    struct session *session;
    const struct records *directory;
    struct source_memo *memo;
    struct dn_index bases;   /* the bases of both users and groups */
    struct dn_index missing; /* the folded names of all missing users and groups */
    bool misses_group;
};

void hidden_index_names(struct dn_index *index, const struct record_item *stored, uint32_t number)
{
    const char *const *field = stored->field;
    char full[2 * RECORD_FIELD_BYTES_MAX + 2];
    snprintf(full, sizeof full, "%s %s", field[RECORD_GIVEN_NAME], field[RECORD_FAMILY_NAME]);
    struct bytes names[] = {bytes_of_text(field[RECORD_NAME]),
                            bytes_of_text(field[RECORD_DISPLAY_NAME]),
                            bytes_of_text(field[RECORD_EMAIL]), bytes_of_text(full),
                            bytes_of(field[RECORD_NAME], strcspn(field[RECORD_NAME], "@"))};
    struct dn_folded folded;
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        dn_index_add(index, dn_fold_value(names[i], &folded), number);
}

static void index_missing(struct hidden_scan *scan)
{
    for (uint32_t i = 0; i < scan->directory->count; i++) {
        const struct record_item *item = &scan->directory->at[i];
        if (item->disabled || !dialect_is_key(&scan->session->dialect, item->key) ||
            records_find(scan->listing->records, item->kind, bytes_of_text(item->key)) !=
                RECORD_NONE)
            continue;
        hidden_index_names(&scan->missing, item, i);
        scan->misses_group |= item->kind == RECORD_GROUP;
    }
}

/*
 * Records a container whose entries are hidden. Any missing entry may be inside, so removals wait
 * for an approval. Samba is exempt, because its lookup by key tells whether an entry is hidden.
 */
static void note_container(struct hidden_scan *scan, const char *dn, const struct error_text *why)
{
    struct dn_folded folded;
    if (scan->session->failed || scan->session->is_samba ||
        memo_note_hidden(scan->memo, dn_fold(dn, &folded)))
        return;
    for (size_t kind = 0; kind < ARRAY_LEN(scan->signs->container); kind++)
        if (dn_index_covers(&scan->session->bases[kind], dn))
            scan->signs->container[kind] = *why;
}

/*
 * Entry `from` refers to `dn` in a member or memberOf value. If `dn` cannot be read, this records
 * evidence that the entry is hidden rather than deleted. A DN whose cn or uid matches no missing
 * record is ignored, because stale references are common.
 *
 * `maintained` is true if the server removes such references when it deletes an entry. If it is
 * false, a dangling reference is normal after a deletion. So the reference is ignored if it looks
 * like a plain deletion: the server reports `dn` as absent, and the parent of `dn` is readable.
 */
static void examine(struct hidden_scan *scan, const char *from, const char *dn, bool maintained)
{
    struct dn_folded folded;
    const struct dn_item *item = nullptr;
    const char *name = dn_own_name(dn, &folded);
    size_t namesakes = name != nullptr ? dn_index_find(&scan->missing, name, &item) : 0;
    if ((name != nullptr && namesakes == 0) || !dn_index_covers(&scan->bases, dn) ||
        ldap_listing_resolve(scan->listing, dn) != RECORD_NONE)
        return;
    enum session_outcome outcome = session_test(scan->session, dn, nullptr);
    if (outcome == SESSION_FOUND)
        return;
    bool has_parent = session_test(scan->session, dn_parent(dn), nullptr) == SESSION_FOUND;
    if (outcome == SESSION_ABSENT && has_parent && !maintained)
        return;
    struct error_text why;
    error_set(&why, "%s may only be hidden, since %s still refers to it." HIDDEN_ADVICE, dn, from);
    if (!has_parent || name == nullptr)
        note_container(scan, has_parent ? dn : dn_parent(dn), &why);
    for (size_t i = 0; i < namesakes; i++)
        dn_index_add(&scan->signs->keys, scan->directory->at[item[i].record].key,
                     (uint32_t)scan->signs->reasons.count);
    dn_index_add(&scan->signs->reasons, why.text, 0);
}

static void visit_referrer(void *context, const struct dialect_entry *entry)
{
    for (BerVarray dn = entry->values[DIALECT_MEMBER_OF]; dn && dn->bv_val; dn++)
        examine(context, entry->dn, dn->bv_val, true);
}

static void visit_parent(void *context, const struct dialect_entry *entry)
{
    struct hidden_scan *scan = context;
    struct session_search children = {.base = entry->dn, .scope = LDAP_SCOPE_ONELEVEL};
    if (session_search(scan->session, &children) == SESSION_FOUND)
        return;
    struct error_text why;
    error_set(&why, "The entries below %s are hidden." HIDDEN_ADVICE, entry->dn);
    note_container(scan, entry->dn, &why);
}

void hidden_search(struct hidden_signs *signs, struct ldap_listing *listing,
                   const struct records *directory, struct source_memo *memo)
{
    struct session *session = &listing->session;
    struct hidden_scan scan = {.signs = signs,
                               .listing = listing,
                               .session = session,
                               .directory = directory,
                               .memo = memo};
    bool is_active_directory = session->dialect.server == DIALECT_ACTIVE_DIRECTORY;
    for (size_t kind = 0; kind < ARRAY_LEN(session->bases); kind++)
        for (size_t i = 0; i < session->bases[kind].count; i++)
            dn_index_add_base(&scan.bases, session->bases[kind].at[i].name);
    index_missing(&scan);
    for (size_t i = 0; i < listing->strays.count && !session->failed; i++)
        examine(&scan, listing->entries[listing->strays.at[i].record].dn,
                listing->strays.at[i].name, is_active_directory);
    struct session_search parents = {
        .filter = "(hasSubordinates=TRUE)", .visit = visit_parent, .context = &scan};
    if (!is_active_directory)
        session_search_all(session, &scan.bases, parents);
    struct session_search referrers = {.filter = session->filter[RECORD_USER],
                                       .attributes = DIALECT_BIT(MEMBER_OF),
                                       .visit = visit_referrer,
                                       .context = &scan};
    if (scan.misses_group)
        session_search_all(session, &session->bases[RECORD_USER], referrers);
    if (scan.bases.full || scan.missing.full || signs->keys.full || signs->reasons.full)
        session_fail(session, "The names of the missing entries take too much memory.");
    memo->saw_all_hidden = !session->failed;
    dn_index_done(&scan.bases);
    dn_index_done(&scan.missing);
}

const char *hidden_reason(struct hidden_signs *signs, const struct record_item *stored)
{
    const struct dn_item *item;
    if (dn_index_find(&signs->keys, stored->key, &item) > 0 && item->record < signs->reasons.count)
        return signs->reasons.at[item->record].name;
    return signs->container[stored->kind].text;
}

void hidden_done(struct hidden_signs *signs)
{
    dn_index_done(&signs->keys);
    dn_index_done(&signs->reasons);
}
