#include "app/connector/ldap/listing.h"

#include "app/connector/run.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*
 * Once this many entries were found to hide attributes, the remaining unverified entries are
 * treated as unreadable (records_doubt) without asking the server.
 */
#define DOUBTS_CHECKED_MAX 1000u

/* Returns the record with this name, or RECORD_NONE if there is none or more than one. */
static uint32_t only(struct dn_index *index, const char *name)
{
    const struct dn_item *item;
    return dn_index_find(index, name, &item) == 1 ? item->record : RECORD_NONE;
}

static struct dn_index *folded_index(struct ldap_listing *listing)
{
    struct dn_folded folded;
    for (uint32_t i = listing->folded_records; i < listing->records->count; i++)
        dn_index_add(&listing->folded, dn_fold(listing->entries[i].dn, &folded), i);
    listing->folded_records = listing->records->count;
    return &listing->folded;
}

uint32_t ldap_listing_resolve(struct ldap_listing *listing, const char *dn)
{
    uint32_t record = only(&listing->dn[RECORD_GROUP], dn);
    if (record != RECORD_NONE)
        return record;
    struct dn_folded folded;
    return only(folded_index(listing), dn_fold(dn, &folded));
}

/*
 * Returns the only user with this DN, or RECORD_NONE. Groups are ignored, because one entry can be
 * both a posixAccount and a posixGroup.
 */
static uint32_t find_user(struct ldap_listing *listing, const char *dn)
{
    uint32_t user = only(&listing->dn[RECORD_USER], dn), users = 0;
    if (user != RECORD_NONE)
        return user;
    struct dn_folded folded;
    const struct dn_item *item;
    size_t count = dn_index_find(folded_index(listing), dn_fold(dn, &folded), &item);
    if (count > 2)
        return RECORD_NONE; /* Several entries have this DN. */
    for (size_t i = 0; i < count; i++) {
        if (listing->records->at[item[i].record].kind == RECORD_USER) {
            user = item[i].record;
            users++;
        }
    }
    return users == 1 ? user : RECORD_NONE;
}

/* If the session has a recoverable error, clears it and marks only this record as unreadable. */
static void doubt_if_failed(struct ldap_listing *listing, uint32_t record)
{
    if (session_recover(&listing->session) && !listing->session.broken)
        records_doubt(listing->records, record, listing->session.error.text);
}

static void note_hidden(struct ldap_listing *listing, uint32_t record, uint32_t hidden)
{
    if (hidden == 0)
        return;
    listing->entries[record].hidden |= hidden;
    session_fail_hidden(&listing->session, (enum dialect_attribute)__builtin_ctz(hidden),
                        listing->entries[record].dn);
    doubt_if_failed(listing, record);
}

static void skip_keyless(struct ldap_listing *listing, const struct dialect_entry *entry,
                         const struct record_input *input)
{
    struct session *session = &listing->session;
    if (entry->missing & DIALECT_BIT(KEY))
        session_fail_hidden(session, DIALECT_KEY, entry->dn);
    else
        session_fail(session, "The %s of %s is no UUID.", session->dialect.name[DIALECT_KEY],
                     entry->dn);
    session_recover(session);
    records_skip(listing->records, session->error.text);
    records_note_keyless(listing->records, input);
    struct dn_index *names = &listing->keyless[input->kind];
    struct dn_folded folded;
    dn_index_add(names, dn_fold_value(input->field[RECORD_NAME], &folded), input->disabled);
    if (input->disabled)
        return;
    const char *own = dn_own_name(entry->dn, &folded);
    if (own != nullptr)
        dn_index_add(names, own, false);
    else if (input->field[RECORD_NAME].len == 0)
        listing->has_nameless[input->kind] = true;
}

/* Returns the new record's number, or RECORD_NONE if the entry is not added. */
static uint32_t add(struct ldap_listing *listing, const struct dialect_entry *entry,
                    enum record_class kind)
{
    struct session *session = &listing->session;
    char key[DIALECT_KEY_BYTES];
    struct record_input input = dialect_record(&session->dialect, entry, kind, key);
    if (!dialect_is_key(&session->dialect, key)) {
        skip_keyless(listing, entry, &input);
        return RECORD_NONE;
    }
    uint32_t next = listing->records->count, record = records_add(listing->records, &input);
    if (record == RECORD_NONE)
        session_fail(session, "The LDAP server cannot be copied: %s.", listing->records->fault);
    if (record != next)
        return RECORD_NONE;
    struct ldap_listing_entry *added = &listing->entries[record];
    added->dn = dn_index_add(&listing->dn[kind], entry->dn, record);
    added->excluded = dialect_excluded(&session->dialect, entry);
    added->unverified = entry->missing & listing->guarded & ~added->excluded;
    if (!input.disabled && dialect_has_unclear_lock(&session->dialect, entry))
        added->unverified |= DIALECT_BIT(FAILURES);
    note_hidden(listing, record, entry->missing & session->dialect.required);
    if (record % 1000 == 0)
        run_progress("LDAP entries read", record);
    return record;
}

static bool has_several(const struct dialect_entry *entry, enum dialect_attribute attribute)
{
    const struct berval *values = entry->values[attribute];
    return values != nullptr && values[0].bv_val != nullptr && values[1].bv_val != nullptr;
}

static void count_several(struct ldap_listing *listing, const struct dialect_entry *entry,
                          enum dialect_attribute attribute, uint32_t user)
{
    if (!has_several(entry, attribute))
        return;
    listing->several[attribute].users++;
    listing->several[attribute].example = user;
}

static void visit_user(void *context, const struct dialect_entry *entry)
{
    struct ldap_listing *listing = context;
    uint32_t user = add(listing, entry, RECORD_USER);
    listing->present |= ~entry->missing;
    if (user != RECORD_NONE && !listing->records->at[user].disabled) {
        count_several(listing, entry, DIALECT_TITLE, user);
        count_several(listing, entry, DIALECT_DEPARTMENT, user);
    }
    if (user != RECORD_NONE) {
        dn_index_add(&listing->managers, dialect_text(entry, DIALECT_MANAGER), user);
        listing->records->at[user].has_several_managers = has_several(entry, DIALECT_MANAGER);
    }
    dn_index_add(&listing->primary, dialect_text(entry, DIALECT_PRIMARY_GROUP), user);
    for (BerVarray uid = entry->values[DIALECT_LOGIN]; uid && uid->bv_val; uid++)
        dn_index_add(&listing->uid, uid->bv_val, user);
}

static void join_all(struct ldap_listing *listing, uint32_t group, struct dn_index *index,
                     const char *name)
{
    const struct dn_item *item;
    for (size_t left = dn_index_find(index, name, &item); left > 0; left--)
        records_join(listing->records, group, item[left - 1].record);
}

struct range {
    struct ldap_listing *listing;
    uint32_t group;
    unsigned long next;
};

static void join(const struct range *range, const char *dn)
{
    uint32_t user = only(&range->listing->dn[RECORD_USER], dn);
    if (user != RECORD_NONE)
        records_join(range->listing->records, range->group, user);
    else
        dn_index_add(&range->listing->strays, dn, range->group);
}

static void visit_range(void *context, const struct dialect_entry *entry)
{
    struct range *range = context;
    for (BerVarray dn = entry->values[DIALECT_MEMBER]; dn && dn->bv_val; dn++)
        join(range, dn->bv_val);
    range->next = entry->next_member;
}

static void visit_group(void *context, const struct dialect_entry *entry)
{
    struct ldap_listing *listing = context;
    struct session *session = &listing->session;
    struct range range = {.listing = listing, .group = add(listing, entry, RECORD_GROUP)};
    if (range.group == RECORD_NONE)
        return;
    visit_range(&range, entry);
    while (range.next != 0 && !session->failed) {
        struct session_search search = {.base = entry->dn,
                                        .attributes = DIALECT_BIT(MEMBER),
                                        .first_member = range.next,
                                        .visit = visit_range,
                                        .context = &range};
        if (session_search(session, &search) != SESSION_FOUND ||
            (range.next != 0 && range.next <= search.first_member))
            session_fail(session, "The LDAP server did not send all members of %s.", entry->dn);
    }
    doubt_if_failed(listing, range.group);
    bool expanded = session->dialect.server != DIALECT_389 &&
                    (entry->values[DIALECT_MEMBER] || entry->values[DIALECT_UNIQUE_MEMBER]);
    listing->entries[range.group].expanded = expanded;
    for (BerVarray url = entry->values[DIALECT_MEMBER_URL]; !expanded && url && url->bv_val; url++)
        dn_index_add(&listing->urls, url->bv_val, range.group);
    for (BerVarray dn = entry->values[DIALECT_UNIQUE_MEMBER]; dn && dn->bv_val; dn++) {
        /* A uniqueMember DN may end with a bit string such as #'0101'B. */
        char *tag = strrchr(dn->bv_val, '#');
        if (tag != nullptr && tag[1] == '\'' && strcmp(tag + 2 + strspn(tag + 2, "01"), "'B") == 0)
            *tag = '\0';
        join(&range, dn->bv_val);
    }
    for (BerVarray uid = entry->values[DIALECT_MEMBER_UID]; uid && uid->bv_val; uid++)
        join_all(listing, range.group, &listing->uid, uid->bv_val);
    char number[24];
    dialect_number(&session->dialect, entry, number, sizeof number);
    join_all(listing, range.group, &listing->primary, number);
}

bool ldap_listing_url_covers(const LDAPURLDesc *url, const char *dn)
{
    const char *base = url->lud_dn != nullptr ? url->lud_dn : "";
    if (url->lud_scope == LDAP_SCOPE_ONELEVEL || url->lud_scope == LDAP_SCOPE_SUBORDINATE)
        dn = dn_parent(dn);
    return dn_is_within(dn, base) &&
           (url->lud_scope >= LDAP_SCOPE_SUBTREE || dn_is_within(base, dn));
}

struct expansion {
    struct range range;
    LDAPURLDesc *url;
};

static void visit_dynamic_member(void *context, const struct dialect_entry *entry)
{
    const struct expansion *expansion = context;
    if (ldap_listing_url_covers(expansion->url, entry->dn))
        join(&expansion->range, entry->dn);
}

/*
 * Adds the members of a dynamic group. A memberURL is skipped if it names a host, or if it names
 * attributes, because it then selects values and not members.
 */
static void expand_url(struct ldap_listing *listing, const struct dn_item *item)
{
    struct session *session = &listing->session;
    struct expansion expansion = {.range = {.listing = listing, .group = item->record}};
    if (ldap_url_parse(item->name, &expansion.url) != 0) {
        session_fail(session, "The memberURL %s is not valid.", item->name);
    } else {
        LDAPURLDesc *url = expansion.url;
        struct session_search search = {.base = url->lud_dn,
                                        .filter = url->lud_filter,
                                        .scope = LDAP_SCOPE_SUBTREE,
                                        .visit = visit_dynamic_member,
                                        .context = &expansion};
        if ((url->lud_host == nullptr || *url->lud_host == '\0') && url->lud_attrs == nullptr &&
            session_has_base(session, search.base))
            session_search(session, &search);
        ldap_free_urldesc(url);
    }
    doubt_if_failed(listing, item->record);
}

/*
 * OpenLDAP omits a hidden attribute as it omits an absent one, so a locked user would look active.
 * Filters tell them apart: (!(A=*)) is true if A is absent, and undefined if A is hidden. One
 * search verifies that for all entries that lack the same attributes.
 */
struct verification {
    struct ldap_listing *listing;
    enum record_class kind;
    uint32_t lacking;
};

static void visit_verified(void *context, const struct dialect_entry *entry)
{
    const struct verification *check = context;
    struct ldap_listing *listing = check->listing;
    uint32_t record = only(&listing->dn[check->kind], entry->dn);
    if (record == RECORD_NONE || listing->entries[record].unverified != check->lacking)
        return;
    listing->entries[record].unverified = 0;
    if (check->lacking & DIALECT_BIT(FAILURES))
        listing->records->at[record].disabled = true;
}

static void verify_all_like(struct ldap_listing *listing, uint32_t record)
{
    struct session *session = &listing->session;
    struct verification check = {listing, listing->records->at[record].kind,
                                 listing->entries[record].unverified};
    uint32_t all =
        listing->guarded & (check.kind == RECORD_USER ? DIALECT_OF_USER : DIALECT_OF_GROUP);
    char filter[SESSION_QUERY_BYTES] = "";
    struct writer out = writer_of(filter, sizeof filter - 1);
    put_text(&out, "(&");
    for (uint32_t i = 0; i < DIALECT_ATTRIBUTES; i++) {
        bool lacks = check.lacking >> i & 1;
        if (!lacks && (!(all >> i & 1) || session->dialect.class_of[i] != nullptr))
            continue;
        put_text(&out, lacks ? "(!(" : "(");
        put_text(&out, session->dialect.name[i]);
        put_text(&out, lacks ? "=*))" : "=*)");
    }
    put_text(&out, session->filter[check.kind]);
    put_text(&out, ")");
    struct session_search search = {.filter = filter, .visit = visit_verified, .context = &check};
    session_search_all(session, &session->bases[check.kind], search);
    session_recover(session); /* The remaining entries are verified one by one. */
}

bool ldap_listing_verify_lock(struct session *session, const char *dn)
{
    return session_test(session, dn, "(&(pwdAccountLockedTime=*)(!(pwdFailureTime=*)))") ==
           SESSION_FOUND;
}

static void visit_unverified(void *context, const struct dialect_entry *entry)
{
    struct verification *check = context;
    struct session *session = &check->listing->session;
    for (enum dialect_attribute i = 0; i < DIALECT_ATTRIBUTES; i++) {
        if (!(entry->missing >> i & 1))
            continue;
        char filter[128];
        snprintf(filter, sizeof filter, "(!(%s=*))", session->dialect.name[i]);
        if (session_test(session, entry->dn, filter) != SESSION_FOUND)
            check->lacking |= 1u << i;
    }
}

/*
 * Checks an entry that verify_all_like did not match. The entry has either changed since the
 * listing, or it has a hidden attribute.
 */
static void verify_one(struct ldap_listing *listing, uint32_t record)
{
    struct session *session = &listing->session;
    struct ldap_listing_entry *entry = &listing->entries[record];
    if ((entry->unverified & DIALECT_BIT(FAILURES)) && ldap_listing_verify_lock(session, entry->dn))
        listing->records->at[record].disabled = true;
    struct verification check = {.listing = listing};
    struct session_search search = {.base = entry->dn,
                                    .attributes = entry->unverified,
                                    .visit = visit_unverified,
                                    .context = &check};
    if (listing->doubts < DOUBTS_CHECKED_MAX) {
        session_search(session, &search);
    } else {
        entry->hidden = entry->unverified;
        session_fail(session, "The account of --bind-dn may not read all of %s.", entry->dn);
    }
    note_hidden(listing, record, check.lacking);
    doubt_if_failed(listing, record);
    listing->doubts += check.lacking != 0;
    entry->unverified = 0;
}

static void verify_absent_attributes(struct ldap_listing *listing)
{
    for (uint32_t i = 0; i < listing->records->count && !listing->session.failed; i++) {
        uint32_t lacking = listing->entries[i].unverified;
        if (lacking == 0)
            continue;
        verify_all_like(listing, i);
        for (uint32_t j = i; j < listing->records->count; j++)
            if (listing->entries[j].unverified == lacking)
                verify_one(listing, j);
    }
}

static void read_kind(struct ldap_listing *listing, enum record_class kind)
{
    struct session *session = &listing->session;
    struct session_search search = {.filter = session->filter[kind],
                                    .attributes =
                                        kind == RECORD_USER ? DIALECT_OF_USER : DIALECT_OF_GROUP,
                                    .partial = true,
                                    .visit = kind == RECORD_USER ? visit_user : visit_group,
                                    .context = listing};
    if (session->dialect.server == DIALECT_389)
        search.attributes |= DIALECT_BIT(CLASS);
    if (session_search_all(session, &session->bases[kind], search))
        return;
    /* Nothing matched. Servers give no error for a misspelt attribute, so check the schema. */
    for (const char *at = strchr(search.filter, '('); at != nullptr; at = strchr(at + 1, '(')) {
        char name[100];
        if (sscanf(at, "(%99[A-Za-z0-9-]", name) == 1 && !session_knows(session, name))
            session_fail(session, "%s matches nothing: the LDAP server has no attribute %s.",
                         session_filter_option(kind), name);
    }
}

/*
 * Fails the session if an option such as --mail-attribute names an attribute that no user has a
 * value for. Checking the schema is not enough. For example, "email" is in the schema, but typing
 * it instead of "mail" would erase every user's email. An alias of an attribute returns no values
 * either.
 */
static void check_chosen_attributes(struct ldap_listing *listing)
{
    for (uint32_t i = 0; i < DIALECT_ATTRIBUTES && listing->records->users > 0; i++) {
        const char *name = listing->session.settings->name[i];
        if (name != nullptr && !(listing->present >> i & 1))
            session_fail(&listing->session,
                         "No user has a readable value of %s. In the option that names it, "
                         "spell the attribute as ldapsearch prints it.",
                         name);
    }
}

int ldap_listing_result(struct ldap_listing *listing, struct error_text *ret_error)
{
    if (listing->entries == nullptr || listing->dn[RECORD_USER].full ||
        listing->dn[RECORD_GROUP].full || listing->folded.full || listing->uid.full ||
        listing->primary.full || listing->strays.full || listing->urls.full ||
        listing->managers.full || listing->keyless[RECORD_USER].full ||
        listing->keyless[RECORD_GROUP].full)
        return error_set(ret_error, "The names of the LDAP entries take too much memory. "
                                    "Narrow --base or the filters.");
    if (!session_recover(&listing->session))
        return 0;
    *ret_error = listing->session.error;
    return listing->session.broken ? -ECONNABORTED : -EIO;
}

/* Takes the undeclared attributes out of the dialect, so that no search asks for them. */
static void drop_undeclared(struct dialect *dialect, const struct records *records)
{
    if (!records_have_field(records, RECORD_EMPLOYEE_NUMBER))
        dialect->name[DIALECT_EMPLOYEE_NUMBER] = dialect->name[DIALECT_EMPLOYEE_ID] = nullptr;
    if (!records_have_field(records, RECORD_MANAGER))
        dialect->name[DIALECT_MANAGER] = nullptr;
}

int ldap_listing_read(struct ldap_listing *listing, struct records *records,
                      struct error_text *ret_error)
{
    struct session *session = &listing->session;
    listing->records = records;
    drop_undeclared(&session->dialect, records);
    listing->entries =
        calloc(RECORDS_MAX, sizeof *listing->entries); /* Untouched memory costs no RAM. */
    if (listing->entries == nullptr)
        return ldap_listing_result(listing, ret_error);
    for (uint32_t i = 0; i < DIALECT_ATTRIBUTES; i++)
        if ((session->dialect.guarded >> i & 1) && session->dialect.name[i] != nullptr &&
            (session->dialect.server == DIALECT_389 ||
             session_knows(session, session->dialect.name[i])))
            listing->guarded |= 1u << i;
    read_kind(listing, RECORD_USER);
    if (records->users == 0 && records->skipped > 0)
        session_fail(session, "%s", records->first_skip);
    check_chosen_attributes(listing);
    read_kind(listing, RECORD_GROUP);
    /*
     * Call verify_absent_attributes even if the listing failed. A failed run still deactivates
     * disabled users, and some locked OpenLDAP users count as disabled only once that call has
     * verified that they have no pwdFailureTime.
     */
    int result = ldap_listing_result(listing, ret_error);
    verify_absent_attributes(listing);
    if (result != 0)
        return result;
    for (size_t i = 0; i < listing->urls.count; i++)
        expand_url(listing, &listing->urls.at[i]);
    for (size_t i = 0; i < listing->strays.count; i++)
        records_join(records, listing->strays.at[i].record,
                     ldap_listing_resolve(listing, listing->strays.at[i].name));
    for (size_t i = 0; i < listing->managers.count; i++)
        records_set_manager(records, listing->managers.at[i].record,
                            find_user(listing, listing->managers.at[i].name));
    return ldap_listing_result(listing, ret_error);
}

void ldap_listing_done(struct ldap_listing *listing)
{
    session_close(&listing->session);
    free(listing->entries);
    dn_index_done(&listing->dn[RECORD_USER]);
    dn_index_done(&listing->dn[RECORD_GROUP]);
    dn_index_done(&listing->folded);
    dn_index_done(&listing->uid);
    dn_index_done(&listing->primary);
    dn_index_done(&listing->strays);
    dn_index_done(&listing->managers);
    dn_index_done(&listing->urls);
    dn_index_done(&listing->keyless[RECORD_USER]);
    dn_index_done(&listing->keyless[RECORD_GROUP]);
}
