#include "app/connector/ldap/selector.h"

#include "app/connector/display.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* --- the filter, which the session has validated ---------------------------------------------- */

/* Copies a filter term's value and decodes its RFC 4515 escapes. Returns a pointer to the ')'. */
static const char *put_value(struct writer *out, const char *at)
{
    for (; *at != '\0' && *at != ')'; at++) {
        if (*at == '\\' && isxdigit((unsigned char)at[1]) && isxdigit((unsigned char)at[2])) {
            put_u8(out, (uint8_t)strtoul((char[]){at[1], at[2], '\0'}, nullptr, 16));
            at += 2;
        } else {
            at += *at == '\\' && at[1] != '\0';
            put_u8(out, (uint8_t)*at);
        }
    }
    return at;
}

static void add_term(struct selectors *selectors, const char *term, bool negated)
{
    const char *name = term + 1 + strspn(term + 1, " "), *equals = strchr(term, '=');
    size_t len = strlen("memberOf");
    if (equals == nullptr || strncasecmp(name, "memberOf", len) != 0 || strcspn(name, ":=") != len)
        return;
    char dn[DN_BYTES_MAX] = "";
    struct writer out = writer_of(dn, sizeof dn - 1);
    const char *end = put_value(&out, equals + 1);
    struct dn_folded folded;
    if (out.bad || *dn_fold(dn, &folded) == '\0' || selectors->count == SELECTORS_MAX)
        return;
    selectors->at[selectors->count++] =
        (struct selector){.term = bytes_of(term, (size_t)(end + 1 - term)),
                          .dn = dn_index_add(&selectors->names, dn, 0),
                          .negated = negated};
}

void selectors_parse(struct selectors *selectors, const char *filter)
{
    bool negated[SESSION_QUERY_BYTES] = {false}; /* for each depth of parentheses */
    size_t depth = 0;
    for (const char *at = filter; *at != '\0'; at++) {
        if (*at == '(') {
            add_term(selectors, at, negated[depth]);
            negated[depth + 1] = negated[depth] != (at[1 + strspn(at + 1, " ")] == '!');
            depth++;
        } else if (*at == ')' && depth > 0) {
            depth--;
        }
    }
}

static const char *term_of(const struct selector *selector, char text[SESSION_QUERY_BYTES])
{
    snprintf(text, SESSION_QUERY_BYTES, "%.*s", (int)selector->term.len,
             (const char *)selector->term.at);
    return text;
}

static bool has_name(const struct selector *selector, const struct record_item *group)
{
    struct dn_folded own, other;
    const char *name = dn_own_name(selector->dn, &own);
    return name != nullptr &&
           strcmp(name, dn_fold_value(bytes_of_text(group->field[RECORD_NAME]), &other)) == 0;
}

bool selectors_have_name(const struct selectors *selectors, const struct record_item *group)
{
    for (size_t i = 0; i < selectors->count; i++)
        if (has_name(&selectors->at[i], group))
            return true;
    return false;
}

/* --- missing groups --------------------------------------------------------------------------- */

bool selector_has_members(struct session *session, enum record_class kind,
                          const struct selector *selector)
{
    char term[SESSION_QUERY_BYTES];
    struct session_search members = {.filter = term_of(selector, term)};
    return session_search_all(session, &session->bases[kind], members);
}

/*
 * Returns true if the server shows neither the selector's group nor any member of it. A member is
 * enough, because the filter works as long as memberOf is readable, even if the group's own entry
 * is hidden. An error fails the session.
 */
static bool is_missing(struct session *session, enum record_class kind,
                       const struct selector *selector)
{
    enum session_outcome outcome = session_test(session, selector->dn, nullptr);
    if (outcome == SESSION_ABSENT || outcome == SESSION_DENIED)
        return !selector_has_members(session, kind, selector);
    return session->failed;
}

/* Returns the selector whose group has this key, or nullptr. */
static const struct selector *find_by_key(const struct selectors *selectors,
                                          const struct records *source, const char *key)
{
    for (size_t i = 0; i < selectors->count; i++) {
        uint32_t group = selectors->at[i].group;
        if (group != RECORD_NONE && strcmp(source->at[group].key, key) == 0)
            return &selectors->at[i];
    }
    return nullptr;
}

/*
 * The user filter excludes the members of the group `missing`, but no group has that DN. If a
 * listed group has the same name, it may be that group after a move, and its users should have been
 * excluded. This function marks those users with records_doubt, so that they gain no further access
 * even if they are already active.
 */
static void doubt_excluded(const struct selectors *selectors, const struct selector *missing,
                           struct records *source, const char *why)
{
    uint32_t group = RECORD_NONE;
    bool is_moved = false;
    for (uint32_t i = 0; i < source->edges; i++) {
        struct record_edge edge = source->edge[i];
        if (edge.group != group) {
            group = edge.group;
            is_moved = has_name(missing, &source->at[group]) &&
                       find_by_key(selectors, source, source->at[group].key) == nullptr;
        }
        if (is_moved && source->at[edge.member].kind == RECORD_USER)
            records_doubt(source, edge.member, why);
    }
}

void selectors_read(struct selectors *selectors, struct ldap_listing *listing,
                    enum record_class kind, struct source_memo *memo)
{
    selectors_parse(selectors, listing->session.filter[kind]);
    for (size_t i = 0; i < selectors->count; i++)
        selectors->at[i].group = ldap_listing_resolve(listing, selectors->at[i].dn);
    for (size_t i = 0; i < selectors->count; i++) {
        struct selector *selector = &selectors->at[i];
        if (selector->group != RECORD_NONE)
            continue;
        selector->missing = is_missing(&listing->session, kind, selector);
        bool has_failed = session_recover(&listing->session);
        if (!selector->missing)
            continue;
        selector->approved = memo_note_hidden(memo, selector->dn);
        bool excludes_users = selector->negated && kind == RECORD_USER;
        struct error_text why;
        if (has_failed) {
            error_set(&why, "The group %s of %s could not be looked up. %s", selector->dn,
                      session_filter_option(kind), listing->session.error.text);
        } else if (excludes_users) {
            error_set(&why,
                      "The group %s that %s excludes is missing, so nobody is added or "
                      "reactivated. Correct the filter, or let --bind-dn see the group.",
                      selector->dn, session_filter_option(kind));
        } else {
            error_set(&why, "The group %s of %s is missing. Correct the filter.", selector->dn,
                      session_filter_option(kind));
        }
        if (excludes_users) {
            records_admit_none(listing->records, why.text);
            doubt_excluded(selectors, selector, listing->records, why.text);
        }
        display_clear();
        puts(why.text);
    }
}

/*
 * Returns the DN of a group that the filter selects but the server does not show, or nullptr. If
 * `group` is given, only a DN with that group's name is returned. Otherwise any DN whose absence no
 * administrator has approved is returned.
 */
static const char *find_missing(const struct selectors *selectors, const struct record_item *group)
{
    for (size_t i = 0; i < selectors->count; i++) {
        const struct selector *selector = &selectors->at[i];
        if (selector->missing && !selector->negated &&
            (group != nullptr ? has_name(selector, group) : !selector->approved))
            return selector->dn;
    }
    return nullptr;
}

const char *selectors_find_missing(const struct selectors *selectors, struct ldap_listing *listing,
                                   const struct absence *absence, const char *dn)
{
    const struct records *directory = absence->directory;
    uint32_t member = (uint32_t)(absence->stored - directory->at);
    const char *suspect = find_missing(selectors, nullptr);
    for (uint32_t i = directory->users; i < directory->count; i++) {
        if (records_find_edge(directory, i, member) == RECORD_NONE)
            continue;
        const struct record_item *group = &directory->at[i];
        const struct selector *intact = find_by_key(selectors, listing->records, group->key);
        const char *moved = intact == nullptr ? find_missing(selectors, group) : nullptr;
        if (moved != nullptr)
            return moved;
        /*
         * If the entry has left another group of the filter, which still exists, that explains why
         * it no longer matches. The missing group (`suspect`) is then not to blame.
         */
        char term[SESSION_QUERY_BYTES];
        if (suspect != nullptr && intact != nullptr &&
            session_test(&listing->session, dn, term_of(intact, term)) == SESSION_EMPTY)
            suspect = nullptr;
    }
    /*
     * The entry may belong to the missing group without the Rollcall directory knowing, because the
     * membership is nested or the group was never copied. That is ruled out only if the entry is in
     * no LDAP group at all.
     */
    if (suspect != nullptr && session_test(&listing->session, dn, "(memberOf=*)") == SESSION_FOUND)
        return suspect;
    return nullptr;
}

void selectors_done(struct selectors *selectors)
{
    dn_index_done(&selectors->names);
}
