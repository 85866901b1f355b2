/*
 * Suppose that --user-filter excludes the members of a group, and that group is moved or renamed.
 * The run then searches all groups for the key that an earlier run stored, so that a user who joins
 * the group is still deactivated. Until the filter is corrected, each run exits with RUN_REFUSED
 * (3) and reports the new name, or why the search failed. If OpenLDAP leaves the old name in
 * `memberOf`, the run advises excluding both names. If a new group takes the old name, its key
 * replaces the stored key.
 */
#include "app/connector/ldap/exclusion.h"

#include "app/connector/ldap/selector.h"

#include <stdio.h>
#include <string.h>

struct group_lookup {
    struct session *session;
    struct source_memo *memo;
    const char *name;          /* the group's DN as given in the filter, normalised */
    char new_dn[DN_BYTES_MAX]; /* empty unless the group was found by its key */
    struct error_text error;   /* empty unless the search by key failed */
};

static void visit_named(void *context, const struct dialect_entry *entry)
{
    struct group_lookup *lookup = context;
    char key[DIALECT_KEY_BYTES];
    dialect_record(&lookup->session->dialect, entry, RECORD_GROUP, key);
    if (*key != '\0')
        memo_note_group(lookup->memo, lookup->name, key);
}

static void visit_candidate(void *context, const struct dialect_entry *entry)
{
    struct group_lookup *lookup = context;
    char key[DIALECT_KEY_BYTES];
    struct dn_folded folded;
    dialect_record(&lookup->session->dialect, entry, RECORD_GROUP, key);
    if (memo_is_group(lookup->memo, lookup->name, key) &&
        strcmp(dn_fold(entry->dn, &folded), lookup->name) != 0)
        snprintf(lookup->new_dn, sizeof lookup->new_dn, "%s", entry->dn);
}

/*
 * Returns true if a group that an earlier run saw is no longer at `dn`. In that case it also
 * searches for the group by its stored key.
 */
static bool has_left_name(struct group_lookup *lookup, const char *dn)
{
    struct session *session = lookup->session;
    struct session_search search = {.base = dn,
                                    .attributes = DIALECT_BIT(KEY),
                                    .partial = true,
                                    .visit = visit_named,
                                    .context = lookup};
    bool exists = session_search(session, &search) == SESSION_FOUND;
    session_recover(session);
    bool is_known = memo_keep_group(lookup->memo, lookup->name);
    if (exists || !is_known)
        return false;

    search.filter = session->dialect.classes[RECORD_GROUP];
    search.visit = visit_candidate;
    session_search_all(session, session_roots(session), search);
    /* If the wider search failed, search only the configured base DNs. */
    if (session_recover(session)) {
        lookup->error = session->error;
        session_search_all(session, &session->bases[RECORD_GROUP], search);
        session_recover(session);
    }
    return true;
}

static bool is_excluded(const struct selectors *selectors, const char *dn)
{
    struct dn_folded wanted, other;
    dn_fold(dn, &wanted);
    for (size_t i = 0; i < selectors->count; i++) {
        const struct selector *selector = &selectors->at[i];
        if (selector->negated && strcmp(dn_fold(selector->dn, &other), wanted.text) == 0)
            return true;
    }
    return false;
}

static void advise(const struct group_lookup *lookup, const struct selector *selector,
                   struct error_text *ret_advice)
{
    const char *option = session_filter_option(RECORD_USER);
    if (*lookup->new_dn == '\0') {
        error_set(
            ret_advice, "The group %s that %s excludes was not found. %s", selector->dn, option,
            *lookup->error.text != '\0' ? lookup->error.text
                                        : "Correct the filter, or let --bind-dn see the group.");
        return;
    }
    bool is_stale = selector_has_members(lookup->session, RECORD_USER, selector);
    is_stale |= session_recover(lookup->session);
    error_set(ret_advice, "A group that %s excludes is now %s. Correct the filter%s.", option,
              lookup->new_dn,
              is_stale ? " so that it excludes both names, because memberOf still has the old one"
                       : "");
}

/*
 * Writes a term that matches the group's old or new DN. A server may leave the old DN in the
 * memberOf of earlier members.
 */
static void put_both_names(struct writer *out, struct bytes term, const char *new_dn)
{
    put_text(out, "(|");
    put_raw(out, term);
    put_raw(out, bytes_of(term.at, strcspn((const char *)term.at, "=") + 1));
    for (const char *at = new_dn; *at != '\0'; at++) {
        if (strchr("()*\\", *at) != nullptr) {
            put_u8(out, '\\');
            put_hex(out, (uint8_t)*at, 2);
        } else {
            put_u8(out, (uint8_t)*at);
        }
    }
    put_text(out, "))");
}

void exclusion_follow(struct session *session, struct source_memo *memo,
                      struct error_text *ret_advice)
{
    *ret_advice->text = '\0';
    if (session->failed)
        return;

    char filter[sizeof session->filter[RECORD_USER]] = "";
    struct writer out = writer_of(filter, sizeof filter - 1);
    const char *rest = session->filter[RECORD_USER];
    struct selectors selectors = {0};
    selectors_parse(&selectors, rest);
    for (size_t i = 0; i < selectors.count; i++) {
        const struct selector *selector = &selectors.at[i];
        struct dn_folded folded;
        struct group_lookup lookup = {
            .session = session, .memo = memo, .name = dn_fold(selector->dn, &folded)};
        if (!selector->negated || !has_left_name(&lookup, selector->dn))
            continue;
        if (!is_excluded(&selectors, lookup.new_dn))
            advise(&lookup, selector, ret_advice);
        if (*lookup.new_dn == '\0')
            continue;
        const char *term = (const char *)selector->term.at;
        put_raw(&out, bytes_of(rest, (size_t)(term - rest)));
        put_both_names(&out, selector->term, lookup.new_dn);
        rest = term + selector->term.len;
    }
    put_text(&out, rest);
    selectors_done(&selectors);

    if (out.bad)
        error_set(ret_advice, "%s is too long to take the new names of its groups. Correct it.",
                  session_filter_option(RECORD_USER));
    else
        memcpy(session->filter[RECORD_USER], filter, sizeof filter);
}
