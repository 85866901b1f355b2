/*
 * If the reader (the account of --bind-dn) lacks a permission, an LDAP server usually reports
 * success and just leaves out the data. Hidden data therefore looks like deleted data. The
 * connector tells them apart as follows.
 *
 * If a base is hidden, the run fails, and only deactivates disabled users.
 *
 * An entry is skipped, and stays as it was, in these cases:
 *
 *  - Its key is missing. The entry is then recognised by its name.
 *  - In Active Directory, it lacks the status, expiry or primary group, which every user has.
 *  - OpenLDAP does not confirm the absence of its status, expiry, `uid` or `mail`, or of
 *    `pwdFailureTime` if its lock has a date.
 *
 * Items are in doubt, so that they stay and the run fails, in these cases:
 *
 *  - A group's members seem hidden: the server does not confirm that the group has none, an LDAP
 *    Compare for an unlisted member is denied or true, or that member's `memberOf` still names the
 *    group. If the filter selects users by this group, those users are in doubt too.
 *  - In OpenLDAP, an entry matches neither the filter nor its negation.
 *
 * Removals are held for approval in these cases:
 *
 *  - Samba denies the lookup by `objectGUID`. That entry is held.
 *  - An entry shows no children, but `hasSubordinates` is true. All deletions are held.
 *  - `member` names a missing entry whose parent is missing too. All deletions are held.
 *  - `memberOf` names a missing group. That group is held.
 *  - A group that a filter names is missing. Its members are held. If it is nested or not copied,
 *    everybody who may be a member is held.
 *
 * A dry run and the first run warn of a container whose entries are hidden. Once an administrator
 * approves the deletions held for it, the container causes no further holds. That approval is
 * remembered (memo.h) until the entries are visible again.
 *
 * A disabled user is deactivated also outside the scope, if the reader may search there.
 */
#include "app/connector/ldap/confirmation.h"

#include "app/connector/ldap/reader.h"

#include <stdio.h>
#include <string.h>

struct confirmation {
    struct ldap_reader *reader;
    struct ldap_listing *listing;
    struct session *session;
    const struct absence *absence;
    const char *group_dn;
    uint32_t excluded; /* attributes that the group's object classes do not provide */
    char primary[24];  /* the number of the member's primary group */
    enum presence presence;
    struct error_text reason; /* the explanation if `presence` is PRESENCE_DOUBTFUL */
};

static bool is_active_directory(const struct confirmation *check)
{
    return check->session->dialect.server == DIALECT_ACTIVE_DIRECTORY;
}

/* --- disabled users --------------------------------------------------------------------------- */

static bool is_disabled(struct session *session, const struct dialect_entry *entry,
                        char key[DIALECT_KEY_BYTES])
{
    return dialect_record(&session->dialect, entry, RECORD_USER, key).disabled ||
           (dialect_has_unclear_lock(&session->dialect, entry) &&
            ldap_listing_verify_lock(session, entry->dn));
}

/* Calls search.visit for the entry with this key, even if the bases or filters exclude it. */
static enum session_outcome find_key(struct session *session, enum record_class kind,
                                     const char *key, struct session_search search)
{
    char text[64];
    search.attributes = kind == RECORD_USER ? DIALECT_OF_USER : 0;
    search.partial = true;
    if (session->dialect.server == DIALECT_ACTIVE_DIRECTORY) {
        snprintf(text, sizeof text, "<GUID=%s>", key);
        search.base = text;
        return session_search(session, &search);
    }
    snprintf(text, sizeof text, "(%s=%s)", session->dialect.name[DIALECT_KEY], key);
    search.filter = text;
    bool found = session_search_all(session, session_roots(session), search);
    /* If the wider search failed, search only the configured base DNs. */
    if (session_recover(session))
        found = session_search_all(session, &session->bases[kind], search);
    return found ? SESSION_FOUND : SESSION_ABSENT;
}

static void visit_status(void *context, const struct dialect_entry *entry)
{
    struct confirmation *check = context;
    char key[DIALECT_KEY_BYTES];
    if (is_disabled(check->session, entry, key))
        check->presence = PRESENCE_DISABLED;
}

static void visit_candidate(void *context, const struct dialect_entry *entry)
{
    struct ldap_reader *reader = context;
    char key[DIALECT_KEY_BYTES];
    if (is_disabled(&reader->listing.session, entry, key))
        dn_index_add(&reader->disabled, key, 0);
}

bool confirmation_is_disabled(void *context, const char *key)
{
    struct ldap_reader *reader = context;
    struct session *session = &reader->listing.session;
    if (!reader->searched_disabled) {
        struct session_search search = {.filter = session->dialect.disabled,
                                        .attributes = DIALECT_OF_USER,
                                        .partial = true,
                                        .visit = visit_candidate,
                                        .context = reader};
        session_search_all(session, session_roots(session), search);
        reader->has_all_disabled = !session_recover(session) && !reader->disabled.full;
        reader->searched_disabled = true;
    }
    const struct dn_item *item;
    if (dn_index_find(&reader->disabled, key, &item) > 0)
        return true;
    if (reader->has_all_disabled || !dialect_is_key(&session->dialect, key))
        return false;
    struct confirmation check = {.session = session};
    find_key(session, RECORD_USER, key,
             (struct session_search){.visit = visit_status, .context = &check});
    session_recover(session);
    return check.presence == PRESENCE_DISABLED;
}

/* --- users and groups ------------------------------------------------------------------------- */

/* Returns true if the filter names this group of the directory, or one of its parents. */
static bool is_selecting(const struct selectors *selectors, const struct records *directory,
                         uint32_t group)
{
    for (uint32_t i = directory->users; i < directory->count; i++)
        if ((i == group || records_find_edge(directory, i, group) != RECORD_NONE) &&
            selectors_have_name(selectors, &directory->at[i]))
            return true;
    return false;
}

static void hold_for_group(struct confirmation *check, const char *name)
{
    check->presence = PRESENCE_DOUBTFUL;
    error_set(&check->reason,
              "The group %s of %s is missing. If it was moved or renamed, correct the filter. "
              "Otherwise restore the rights of the account of --bind-dn, or approve.",
              name, session_filter_option(check->absence->kind));
}

/*
 * The entry at `dn` no longer matches the filter. With a filter such as (memberOf=cn=App,...), the
 * entry may never have left App. App may have been renamed, or its members may be hidden from us,
 * which makes some servers omit App from memberOf. So the removal is held for approval if such a
 * group is missing, and the session fails if its members are unreadable.
 */
static void check_selecting_groups(struct confirmation *check, const char *dn)
{
    const struct records *directory = check->absence->directory, *source = check->listing->records;
    enum record_class kind = check->absence->kind;
    const struct selectors *selectors = &check->reader->selectors[kind];
    if (selectors->count == 0)
        return;
    uint32_t member = (uint32_t)(check->absence->stored - directory->at);
    for (uint32_t i = directory->users; i < directory->count; i++) {
        if (records_find_edge(directory, i, member) == RECORD_NONE ||
            !is_selecting(selectors, directory, i))
            continue;
        uint32_t group = records_find(source, RECORD_GROUP, bytes_of_text(directory->at[i].key));
        if (group == RECORD_NONE || (selectors_have_name(selectors, &directory->at[i]) &&
                                     !selectors_have_name(selectors, &source->at[group]))) {
            hold_for_group(check, directory->at[i].field[RECORD_NAME]);
        } else if (source->at[group].doubt != nullptr) {
            session_fail(check->session, "%s", source->at[group].doubt);
        } else if (is_active_directory(check)) {
            /* This only tests the permission to read members. A denial fails the session. */
            session_compare(check->session, check->listing->entries[group].dn, DIALECT_MEMBER, dn);
        }
    }
    const char *missing = selectors_find_missing(selectors, check->listing, check->absence, dn);
    if (missing != nullptr)
        hold_for_group(check, missing);
}

/*
 * Handles an entry that was not listed but still exists. It counts as removed only if it is outside
 * the base DNs, or matches the negated filter. Failing the filter is not enough, because an entry
 * with a hidden attribute may match neither the filter nor its negation.
 */
static void visit_existing(void *context, const struct dialect_entry *entry)
{
    struct confirmation *check = context;
    struct session *session = check->session;
    enum record_class kind = check->absence->kind;
    visit_status(check, entry);
    if (check->presence == PRESENCE_DISABLED || !dn_index_covers(&session->bases[kind], entry->dn))
        return;
    struct session_search search = {
        .base = entry->dn,
        .filter = session->filter[kind],
        .attributes = kind == RECORD_USER ? DIALECT_OF_USER & ~DIALECT_BIT(KEY) : 0};
    if (session_search(session, &search) == SESSION_FOUND) {
        check->presence = PRESENCE_THERE;
        return;
    }
    char negation[SESSION_QUERY_BYTES];
    snprintf(negation, sizeof negation, "(!%s)", session->filter[kind]);
    search.filter = negation;
    search.attributes = DIALECT_BIT(CLASS) | DIALECT_BIT(CATEGORY);
    if (session_search(session, &search) != SESSION_FOUND)
        session_fail(session,
                     "The LDAP server cannot tell whether %s matches %s. The filter has a misspelt "
                     "name, or an attribute that the account of --bind-dn may not read.",
                     entry->dn, session_filter_option(kind));
    check_selecting_groups(check, entry->dn);
}

/*
 * If an entry's key is hidden, a search by key misses it. So look for the record's names among the
 * entries that were listed without a key.
 */
static enum presence find_keyless(struct ldap_listing *listing, const struct record_item *stored)
{
    struct dn_index names = {0};
    hidden_index_names(&names, stored, 0);
    bool active = names.full || listing->has_nameless[stored->kind], disabled = false;
    for (size_t i = 0; i < names.count; i++) {
        const struct dn_item *item;
        for (size_t left = dn_index_find(&listing->keyless[stored->kind], names.at[i].name, &item);
             left > 0; left--) {
            active |= !item[left - 1].record;
            disabled |= item[left - 1].record && i == 0; /* The first name is the userName. */
        }
    }
    dn_index_done(&names);
    return disabled ? PRESENCE_DISABLED : active ? PRESENCE_THERE : PRESENCE_GONE;
}

static void look_for_signs(struct confirmation *check)
{
    struct ldap_reader *reader = check->reader;
    if (!reader->searched_hidden) {
        hidden_search(&reader->signs, check->listing, check->absence->directory, &reader->memo);
        if (check->session->failed)
            reader->hidden_error = check->session->error;
        reader->searched_hidden = true;
    }
    if (*reader->hidden_error.text != '\0')
        session_fail(check->session, "%s", reader->hidden_error.text);
    error_set(&check->reason, "%s", hidden_reason(&reader->signs, check->absence->stored));
    if (*check->reason.text != '\0')
        check->presence = PRESENCE_DOUBTFUL;
}

static void confirm_entry(struct confirmation *check)
{
    const struct absence *absence = check->absence;
    check->presence = PRESENCE_GONE;
    if (!dialect_is_key(&check->session->dialect, absence->key))
        return;
    struct session_search search = {.visit = visit_existing, .context = check};
    enum session_outcome outcome = find_key(check->session, absence->kind, absence->key, search);
    if (outcome == SESSION_FOUND || check->session->failed)
        return;
    if (outcome != SESSION_ABSENT) {
        check->presence = PRESENCE_DOUBTFUL;
        error_set(&check->reason,
                  "%s still exists on the LDAP server, but is hidden." HIDDEN_ADVICE,
                  absence->stored->field[RECORD_NAME]);
        return;
    }
    check->presence = find_keyless(check->listing, absence->stored);
    if (check->presence == PRESENCE_GONE)
        look_for_signs(check);
}

/* --- memberships ------------------------------------------------------------------------------ */

static void expect_no_value(struct confirmation *check, enum dialect_attribute attribute,
                            const char *value)
{
    if (!(check->excluded >> attribute & 1) &&
        session_compare(check->session, check->group_dn, attribute, value))
        session_fail_hidden(check->session, attribute, check->group_dn);
}

static void visit_member(void *context, const struct dialect_entry *entry)
{
    struct confirmation *check = context;
    struct session *session = check->session;
    char key[DIALECT_KEY_BYTES];
    dialect_record(&session->dialect, entry, check->absence->kind, key);
    if (strcmp(key, check->absence->key) != 0)
        return;
    /*
     * The group did not list this member. If the member's memberOf still names the group, the
     * group's member list must be hidden from us, so fail. Only Active Directory gets this test.
     * OpenLDAP's memberOf may be stale, and there expect_no_value below detects denied access.
     */
    if (is_active_directory(check))
        for (BerVarray dn = entry->values[DIALECT_MEMBER_OF]; dn && dn->bv_val; dn++)
            if (strcmp(dn->bv_val, check->group_dn) == 0)
                session_fail_hidden(session, DIALECT_MEMBER, check->group_dn);
    expect_no_value(check, DIALECT_MEMBER, entry->dn);
    expect_no_value(check, DIALECT_UNIQUE_MEMBER, entry->dn);
    for (BerVarray uid = entry->values[DIALECT_LOGIN]; uid && uid->bv_val; uid++)
        expect_no_value(check, DIALECT_MEMBER_UID, uid->bv_val);
    snprintf(check->primary, sizeof check->primary, "%s",
             dialect_text(entry, DIALECT_PRIMARY_GROUP));
    check->presence = PRESENCE_GONE;
}

/*
 * Keeps the membership if the group is now the user's primary group. Active Directory does not list
 * such a user in the group's `member` attribute.
 */
static void visit_former_group(void *context, const struct dialect_entry *entry)
{
    struct confirmation *check = context;
    char number[sizeof check->primary];
    dialect_number(&check->session->dialect, entry, number, sizeof number);
    if (strcmp(number, check->primary) == 0)
        check->presence = PRESENCE_THERE;
}

/*
 * Confirms that `dn` has left a dynamic group, whose members are the results of the searches in its
 * memberURL values. For each search that covers `dn`, the entry must match the negation of the
 * search's filter. An entry with a hidden attribute may match neither a filter nor its negation;
 * the session then fails.
 */
static void check_urls(struct confirmation *check, uint32_t group, const char *dn)
{
    struct session *session = check->session;
    const struct dn_index *urls = &check->listing->urls;
    bool has_url = false;
    for (size_t i = 0; i < urls->count; i++) {
        LDAPURLDesc *url;
        if (urls->at[i].record != group || ldap_url_parse(urls->at[i].name, &url) != 0)
            continue;
        has_url = true;
        const char *filter = url->lud_filter != nullptr ? url->lud_filter : "(objectClass=*)";
        char negation[SESSION_QUERY_BYTES];
        snprintf(negation, sizeof negation, *filter == '(' ? "(!%s)" : "(!(%s))", filter);
        if (ldap_listing_url_covers(url, dn) &&
            session_test(session, dn, negation) != SESSION_FOUND)
            session_fail(session,
                         "The LDAP server does not confirm that %s has left %s. The account of "
                         "--bind-dn needs the attributes in its memberURL.",
                         dn, check->group_dn);
        ldap_free_urldesc(url);
    }
    if (!has_url &&
        session_test(session, check->group_dn, "(objectClass=groupOfURLs)") == SESSION_FOUND &&
        session_test(session, check->group_dn, "(!(memberURL=*))") != SESSION_FOUND)
        session_fail_hidden(session, DIALECT_MEMBER_URL, check->group_dn);
}

/*
 * Checks whether a member has really left a group. If the member's entry was renamed during the
 * run, the membership stays until the next run.
 */
static void confirm_membership(struct confirmation *check)
{
    const struct ldap_listing *listing = check->listing;
    const struct absence *absence = check->absence;
    uint32_t group =
        records_find(listing->records, RECORD_GROUP, bytes_of_text(absence->group_key));
    uint32_t member = records_find(listing->records, absence->kind, bytes_of_text(absence->key));
    check->presence = PRESENCE_THERE;
    if (group == RECORD_NONE || member == RECORD_NONE)
        return;
    /*
     * A user can be a member through its own attributes: a uid that the group lists in memberUid,
     * or a primary group number. If either attribute is hidden, we cannot tell whether the user has
     * left, so the membership stays. The run reports the user as unreadable.
     */
    if (listing->entries[member].hidden & (DIALECT_BIT(LOGIN) | DIALECT_BIT(PRIMARY_GROUP)))
        return;
    check->group_dn = listing->entries[group].dn;
    check->excluded = listing->entries[group].excluded;
    struct session_search search = {.base = listing->entries[member].dn,
                                    .attributes = DIALECT_BIT(KEY) | DIALECT_BIT(MEMBER_OF),
                                    .visit = visit_member,
                                    .context = check};
    if (absence->kind == RECORD_USER)
        search.attributes |= DIALECT_BIT(LOGIN) | DIALECT_BIT(PRIMARY_GROUP);
    session_search(check->session, &search);
    search = (struct session_search){.base = check->group_dn,
                                     .attributes = DIALECT_BIT(NUMBER),
                                     .visit = visit_former_group,
                                     .context = check};
    if (*check->primary != '\0')
        session_search(check->session, &search);
    if (check->presence == PRESENCE_GONE && !is_active_directory(check) &&
        !listing->entries[group].expanded)
        check_urls(check, group, listing->entries[member].dn);
}

int confirmation_ask(void *context, const struct absence *absence, enum presence *ret_presence,
                     struct error_text *ret_error)
{
    struct ldap_reader *reader = context;
    struct ldap_listing *listing = &reader->listing;
    struct confirmation check = {
        .reader = reader, .listing = listing, .session = &listing->session, .absence = absence};
    if (absence->group_key != nullptr)
        confirm_membership(&check);
    else
        confirm_entry(&check);
    if (check.presence == PRESENCE_DOUBTFUL)
        *ret_error = check.reason;
    int result = ldap_listing_result(listing, ret_error);
    if (check.presence == PRESENCE_DISABLED)
        result = 0; /* A user who was seen disabled is deactivated despite a later error. */
    if (result == 0)
        *ret_presence = check.presence;
    return result;
}
