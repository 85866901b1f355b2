/*
 * The password is sent only over TLS 1.2 or later, after the certificate and its name are verified.
 * libldap's ldap.conf, .ldaprc and variables cannot switch that off. An empty password is refused,
 * because a server may take it as an anonymous bind. Blanks and quotes belong to a password. Each
 * run reads the password, the token and --ca again.
 *
 * --timeout also limits the wait for a connection, but not the lookup of the host name.
 */
#include "app/connector/ldap/session.h"

#include "app/connector/ldap/credentials.h"
#include "raft/sys/clock.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PAGE_ENTRIES   500 /* within the default limits of all servers */
#define RANGE_MEMBERS  500u
#define SESSION_MS_MAX 3600000u

void session_fail(struct session *session, const char *format, ...)
{
    char text[ERROR_BYTES_MAX + 1];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    if (!session->failed)
        error_set(&session->error, "%s", text);
    session->failed = true;
}

bool session_recover(struct session *session)
{
    bool failed = session->failed;
    session->failed = session->broken;
    return failed;
}

void session_fail_hidden(struct session *session, enum dialect_attribute attribute, const char *dn)
{
    session_fail(session, "The account of --bind-dn may not read %s of %s. Give it that right.",
                 session->dialect.name[attribute], dn);
}

static void fail_with(struct session *session, int code, const char *what)
{
    if (!session->failed)
        tunnel_explain(&session->tunnel, code, what, &session->error);
    session->broken |= code < 0 && code != LDAP_FILTER_ERROR;
    session->failed = true;
}

static bool may_ask(struct session *session)
{
    if (clock_ms() > session->deadline_ms) {
        session_fail(session, "Reading the LDAP server took over an hour. Narrow --base, or let "
                              "the server index objectClass and entryUUID.");
        session->broken = true;
    }
    return !session->failed;
}

const char *session_filter_option(enum record_class kind)
{
    return kind == RECORD_USER ? "--user-filter" : "--group-filter";
}

/* --- searches --------------------------------------------------------------------------------- */

/*
 * Stores a returned attribute's values in `entry`. Several dialect attributes may share one LDAP
 * name, so it fills each that was requested and is still empty. Returns false if it filled none.
 * Variants such as cn;lang-de are ignored.
 */
static bool take_values(const struct dialect *dialect, struct dialect_entry *entry,
                        const char *name, BerVarray values)
{
    const char *range = strcasestr(name, ";range=");
    size_t len = range != nullptr ? (size_t)(range - name) : strlen(name);
    uint32_t before = entry->missing;
    for (uint32_t i = 0; values != nullptr && i < DIALECT_ATTRIBUTES; i++) {
        if (!(entry->missing >> i & 1) || strncasecmp(name, dialect->name[i], len) != 0 ||
            dialect->name[i][len] != '\0')
            continue;
        const char *dash = range != nullptr ? strchr(range, '-') : nullptr;
        if (i == DIALECT_MEMBER && dash != nullptr && dash[1] != '*')
            entry->next_member = strtoul(dash + 1, nullptr, 10) + 1;
        entry->values[i] = values;
        entry->missing &= ~(1u << i);
    }
    return entry->missing != before;
}

static void visit_entry(struct session *session, const struct session_search *search,
                        uint32_t asked, LDAPMessage *message)
{
    LDAP *ldap = session->tunnel.ldap;
    BerElement *cursor = nullptr;
    struct berval name = {0};
    int code = ldap_get_dn_ber(ldap, message, &cursor, &name);
    struct dialect_entry entry = {.dn = name.bv_val != nullptr ? name.bv_val : "",
                                  .missing = asked};
    BerVarray taken[DIALECT_ATTRIBUTES];
    size_t count = 0;
    while (code == LDAP_SUCCESS) {
        BerVarray values = nullptr;
        code = ldap_get_attribute_ber(ldap, message, cursor, &name, &values);
        if (code != LDAP_SUCCESS || name.bv_val == nullptr)
            break;
        if (take_values(&session->dialect, &entry, name.bv_val, values))
            taken[count++] = values;
        else
            ber_memfree(values);
    }
    uint32_t hidden = entry.missing & session->dialect.required;
    if (code != LDAP_SUCCESS)
        fail_with(session, code, "The LDAP server sent a damaged entry");
    else if (hidden != 0 && !search->partial)
        session_fail_hidden(session, (enum dialect_attribute)__builtin_ctz(hidden), entry.dn);
    else if (search->visit != nullptr)
        search->visit(search->context, &entry);
    for (size_t i = 0; i < count; i++)
        ber_memfree(taken[i]);
    ber_free(cursor, 0);
}

struct paging {
    struct berval cookie;
    uint32_t asked;
    int request;
    bool found;
};

static int request_page(struct session *session, const struct session_search *search,
                        struct paging *paging)
{
    /*
     * Windows splits a long member list into ranges (member;range=0-499) on its own, while Samba
     * does so only on request. Always asking for a range lets the same code handle both.
     */
    char range[64];
    snprintf(range, sizeof range, "member;range=%lu-%lu", search->first_member,
             search->first_member + RANGE_MEMBERS - 1);
    const char *names[DIALECT_ATTRIBUTES + 1] = {LDAP_NO_ATTRS};
    for (uint32_t i = 0, count = 0; i < DIALECT_ATTRIBUTES; i++) {
        if (!(search->attributes >> i & 1) || session->dialect.name[i] == nullptr)
            continue;
        bool ranged = i == DIALECT_MEMBER && session->dialect.server == DIALECT_ACTIVE_DIRECTORY;
        names[count++] = ranged ? range : session->dialect.name[i];
        paging->asked |= 1u << i;
    }
    LDAP *ldap = tunnel_begin(&session->tunnel);
    LDAPControl *controls[2] = {nullptr, nullptr};
    int code = LDAP_SUCCESS;
    if (search->scope == LDAP_SCOPE_SUBTREE)
        code = ldap_create_page_control(ldap, session->page_size, &paging->cookie, 0, controls);
    if (code == LDAP_SUCCESS)
        code = ldap_search_ext(ldap, search->base, search->scope, search->filter, (char **)names, 0,
                               controls, nullptr,
                               &(struct timeval){.tv_sec = session->tunnel.timeout_s},
                               search->scope == LDAP_SCOPE_ONELEVEL, &paging->request);
    ldap_control_free(controls[0]);
    return code;
}

/* Frees the message, replaces the cookie, and returns the result code. */
static int end_page(LDAP *ldap, LDAPMessage *message, struct berval *cookie)
{
    int code = LDAP_OTHER;
    char *detail = nullptr;
    LDAPControl **controls = nullptr;
    if (ldap_parse_result(ldap, message, &code, nullptr, &detail, nullptr, &controls, 1) !=
        LDAP_SUCCESS)
        code = LDAP_DECODING_ERROR;
    /* Samba answers "no such object" for a hidden entry too, so detect it by the message text. */
    if (code == LDAP_NO_SUCH_OBJECT && detail != nullptr && strstr(detail, "Access check failed"))
        code = LDAP_INSUFFICIENT_ACCESS;
    LDAPControl *control = ldap_control_find(LDAP_CONTROL_PAGEDRESULTS, controls, nullptr);
    if (code == LDAP_SUCCESS && control == nullptr && cookie->bv_len > 0)
        code = LDAP_CONTROL_NOT_FOUND;
    ber_memfree(cookie->bv_val);
    *cookie = (struct berval){0};
    if (code == LDAP_SUCCESS && control != nullptr)
        code = ldap_parse_pageresponse_control(ldap, control, &(ber_int_t){0}, cookie);
    ldap_controls_free(controls);
    ldap_memfree(detail);
    return code;
}

static int read_page(struct session *session, const struct session_search *search,
                     struct paging *paging)
{
    int code = may_ask(session) ? request_page(session, search, paging) : LDAP_OTHER;
    while (code == LDAP_SUCCESS && !session->failed) {
        LDAPMessage *message = tunnel_receive(&session->tunnel, paging->request);
        if (message == nullptr)
            return LDAP_SERVER_DOWN;
        int type = ldap_msgtype(message);
        if (type == LDAP_RES_SEARCH_RESULT)
            return end_page(session->tunnel.ldap, message, &paging->cookie);
        /*
         * A referral to another server is not followed. But a one-level search only asks whether
         * the base has a child, so there a referral counts as found.
         */
        paging->found |= type == LDAP_RES_SEARCH_ENTRY || search->scope == LDAP_SCOPE_ONELEVEL;
        if (type == LDAP_RES_SEARCH_ENTRY)
            visit_entry(session, search, paging->asked, message);
        ldap_msgfree(message);
    }
    return code;
}

enum session_outcome session_search(struct session *session, const struct session_search *search)
{
    struct paging paging = {.found = false};
    int code = read_page(session, search, &paging);
    /* OpenLDAP refuses a page size above its configured limit (size.pr), so try smaller pages. */
    while (code == LDAP_ADMINLIMIT_EXCEEDED && !paging.found && session->page_size > 1) {
        session->page_size /= 2;
        code = read_page(session, search, &paging);
    }
    if (code == LDAP_ADMINLIMIT_EXCEEDED)
        session->page_size = PAGE_ENTRIES;
    while (code == LDAP_SUCCESS && paging.cookie.bv_len > 0)
        code = read_page(session, search, &paging);
    ber_memfree(paging.cookie.bv_val);
    if (search->scope != LDAP_SCOPE_SUBTREE) {
        if (code == LDAP_NO_SUCH_OBJECT || code == LDAP_INVALID_DN_SYNTAX || code == LDAP_REFERRAL)
            return SESSION_ABSENT;
        /* For an absent entry, 389 Directory Server returns success with no results. */
        if (code == LDAP_SUCCESS && !paging.found && search->filter == nullptr &&
            session->dialect.server == DIALECT_389)
            return SESSION_ABSENT;
        if (code == LDAP_INSUFFICIENT_ACCESS)
            return SESSION_DENIED;
        if (code == LDAP_SIZELIMIT_EXCEEDED)
            return SESSION_FOUND;
    }
    if (code == LDAP_SIZELIMIT_EXCEEDED || code == LDAP_ADMINLIMIT_EXCEEDED)
        fail_with(session, code,
                  session->dialect.server == DIALECT_389
                      ? "The LDAP server's size limit cut the list short. Set nsLookThroughLimit "
                        "and nsSizeLimit to -1 in the entry of --bind-dn"
                      : "The LDAP server's size limit cut the list short. Lift it for the "
                        "account of --bind-dn, in OpenLDAP by size.prtotal=unlimited");
    else if (code != LDAP_SUCCESS)
        fail_with(session, code, "A search on the LDAP server failed");
    return paging.found && !session->failed ? SESSION_FOUND : SESSION_EMPTY;
}

bool session_search_all(struct session *session, const struct dn_index *bases,
                        struct session_search search)
{
    if (session->failed)
        return false;
    bool found = false;
    struct error_text first = {""};
    search.scope = LDAP_SCOPE_SUBTREE;
    for (size_t i = 0; i < bases->count; i++) {
        search.base = bases->at[i].name;
        found |= session_search(session, &search) == SESSION_FOUND;
        if (session_recover(session) && *first.text == '\0')
            first = session->error;
    }
    if (*first.text != '\0')
        session_fail(session, "%s", first.text);
    return found;
}

bool session_has_base(struct session *session, const char *dn)
{
    if (session_test(session, dn, nullptr) != SESSION_ABSENT)
        return true;
    /*
     * 389 Directory Server may hide a base entry and still show the entries below it, so search the
     * subtree. Skip that search after "no such object", which means that the DN is outside the
     * trees that the server holds.
     */
    if (session->dialect.server != DIALECT_389 ||
        session_test(session, dn, "(objectClass=*)") == SESSION_ABSENT)
        return false;
    struct session_search below = {.base = dn, .scope = LDAP_SCOPE_SUBTREE};
    return session_search(session, &below) == SESSION_FOUND;
}

enum session_outcome session_test(struct session *session, const char *dn, const char *filter)
{
    return session_search(session, &(struct session_search){.base = dn, .filter = filter});
}

static int compare(struct session *session, const char *dn, const char *name, const char *value)
{
    if (!may_ask(session))
        return LDAP_OTHER;
    int code = ldap_compare_ext_s(tunnel_begin(&session->tunnel), dn, name,
                                  &(struct berval){strlen(value), (char *)value}, nullptr, nullptr);
    if (code < 0)
        fail_with(session, code, "A comparison on the LDAP server failed");
    return code;
}

bool session_compare(struct session *session, const char *dn, enum dialect_attribute attribute,
                     const char *value)
{
    if (session->dialect.name[attribute] == nullptr || *value == '\0')
        return false;
    int code = compare(session, dn, session->dialect.name[attribute], value);
    if (code == LDAP_INSUFFICIENT_ACCESS)
        session_fail_hidden(session, attribute, dn);
    else if (code != LDAP_COMPARE_TRUE && code != LDAP_COMPARE_FALSE &&
             code != LDAP_UNDEFINED_TYPE && code != LDAP_NO_SUCH_ATTRIBUTE &&
             code != LDAP_INVALID_SYNTAX)
        fail_with(session, code, "A comparison on the LDAP server failed");
    return code == LDAP_COMPARE_TRUE;
}

struct type_query {
    char quoted[104];
    bool known;
};

static void visit_types(void *context, const struct dialect_entry *entry)
{
    struct type_query *query = context;
    query->known = entry->values[DIALECT_TYPES] == nullptr;
    for (BerVarray type = entry->values[DIALECT_TYPES]; type && type->bv_val; type++)
        query->known |= strcasestr(type->bv_val, query->quoted) != nullptr;
}

bool session_knows(struct session *session, const char *name)
{
    if (session->failed)
        return true;
    if (session->dialect.server == DIALECT_OPENLDAP)
        return compare(session, session->bases[RECORD_USER].at[0].name, name, "0") !=
               LDAP_UNDEFINED_TYPE;
    if (session->dialect.server == DIALECT_389) {
        struct type_query query = {.known = true};
        snprintf(query.quoted, sizeof query.quoted, "'%s'", name);
        struct session_search types = {.base = "cn=schema",
                                       .attributes = DIALECT_BIT(TYPES),
                                       .visit = visit_types,
                                       .context = &query};
        session_search(session, &types);
        return query.known;
    }
    char filter[SESSION_QUERY_BYTES];
    snprintf(filter, sizeof filter, "(lDAPDisplayName=%s)", name);
    struct session_search search = {
        .base = session->schema, .filter = filter, .scope = LDAP_SCOPE_ONELEVEL};
    return session_search(session, &search) != SESSION_EMPTY;
}

/* --- opening the session ---------------------------------------------------------------------- */

static const char *refusal_of(LDAP *ldap)
{
    /* Active Directory gives a Windows error number as the reason. */
    static const char *const reasons[][2] = {
        {"data 530", "the account may not sign in at this time"},
        {"data 531", "the account may not sign in from this host"},
        {"data 532", "its password has expired"},
        {"data 533", "the account is disabled"},
        {"data 701", "the account has expired"},
        {"data 773", "its password must be changed first"},
        {"data 775", "the account is locked out"},
    };
    const char *reason = "the password in --password-file is wrong, or --bind-dn is";
    char *detail = nullptr;
    (void)ldap_get_option(ldap, LDAP_OPT_DIAGNOSTIC_MESSAGE, &detail);
    for (size_t i = 0; detail != nullptr && i < ARRAY_LEN(reasons); i++)
        if (strstr(detail, reasons[i][0]) != nullptr)
            reason = reasons[i][1];
    ldap_memfree(detail);
    return reason;
}

/*
 * Returns a hint for a refused password. The connector does not try variants of the password,
 * because each failed bind brings the account nearer to a lockout.
 */
static const char *hint_for(const char *password)
{
    if (strchr(" \t\"'", password[0]) || strchr(" \t", password[strlen(password) - 1]))
        return " Blanks and quotes in the file count as part of the password.";
    for (const char *at = password; *at != '\0'; at++)
        if (*at < ' ' || *at > '~')
            return " Check the file for invisible characters and differently encoded accents.";
    return "";
}

static void sign_in(struct session *session, const char *dn, char *password)
{
    LDAP *ldap = tunnel_begin(&session->tunnel);
    struct berval secret = {strlen(password), password};
    int code = ldap_sasl_bind_s(ldap, dn, LDAP_SASL_SIMPLE, &secret, nullptr, nullptr, nullptr);
    if (code == LDAP_INVALID_CREDENTIALS)
        session_fail(session, "The LDAP server refused the credentials of %s: %s.%s", dn,
                     refusal_of(ldap), hint_for(password));
    else if (code != LDAP_SUCCESS)
        fail_with(session, code, "Signing in to the LDAP server as --bind-dn failed");
}

static void visit_root(void *context, const struct dialect_entry *entry)
{
    struct session *session = context;
    snprintf(session->schema, sizeof session->schema, "%s", dialect_text(entry, DIALECT_SCHEMA));
    snprintf(session->suffix, sizeof session->suffix, "%s", dialect_text(entry, DIALECT_CONTEXTS));
    const char *vendor = dialect_text(entry, DIALECT_VENDOR);
    session->is_samba = strstr(vendor, "Samba") != nullptr;
    if (strstr(vendor, "389") != nullptr || strstr(vendor, "Red Hat") != nullptr)
        session->dialect = dialect_389;
}

static void recognise_server(struct session *session)
{
    struct session_search root = {.base = "",
                                  .attributes = DIALECT_BIT(SCHEMA) | DIALECT_BIT(CONTEXTS) |
                                                DIALECT_BIT(VENDOR),
                                  .visit = visit_root,
                                  .context = session};
    session_search(session, &root);
    if (*session->schema == '\0' && session->dialect.server != DIALECT_389)
        session->dialect = dialect_openldap;
    const char *key = session->settings->name[DIALECT_KEY];
    if (key != nullptr && strcasecmp(key, session->dialect.name[DIALECT_KEY]) != 0 &&
        (session->dialect.server != DIALECT_389 ||
         (strcasecmp(key, "entryUUID") != 0 && strcasecmp(key, DIALECT_FREEIPA_KEY) != 0)))
        session_fail(session, "--key-attribute chooses only between nsUniqueId, entryUUID and "
                              "ipaUniqueID, on 389 Directory Server.");
    for (size_t i = 0; i < DIALECT_ATTRIBUTES; i++)
        if (session->settings->name[i] != nullptr)
            session->dialect.name[i] = session->settings->name[i];
}

static void visit_base(void *context, const struct dialect_entry *entry)
{
    dn_index_add_base(context, entry->dn);
}

static void set_bases(struct session *session, enum record_class kind)
{
    const struct dn_index *given = &session->settings->bases[kind];
    struct dn_index *bases = &session->bases[kind];
    if (given->count == 0)
        given = &session->bases[RECORD_USER];
    for (size_t i = 0; i < given->count && !session->failed; i++) {
        struct session_search search = {
            .base = given->at[i].name, .visit = visit_base, .context = bases};
        enum session_outcome outcome = session_search(session, &search);
        /* The base entry itself need not be readable, as long as it can be searched. */
        if (outcome == SESSION_EMPTY ||
            (outcome == SESSION_ABSENT && session_has_base(session, search.base)))
            dn_index_add_base(bases, search.base);
        else if (outcome != SESSION_FOUND)
            session_fail(session,
                         "The base %s (%s) does not exist on this LDAP server, or the account "
                         "of --bind-dn may not read it.%s%s",
                         search.base, kind == RECORD_USER ? "--base" : "--group-base",
                         *session->suffix != '\0' ? " The server holds " : "", session->suffix);
    }
    if (bases->count == 0 || bases->full || given->full)
        session_fail(session, "--base names no usable entry.");
}

static void set_filter(struct session *session, enum record_class kind, const char *given)
{
    const char *filter = given != nullptr ? given + strspn(given, " ") : "";
    if (*filter == '\0')
        filter = session->dialect.standard[kind];
    bool bare = *filter != '\0' && *filter != '(';
    snprintf(session->filter[kind], sizeof session->filter[kind], "(&%s%s%s%s)",
             session->dialect.classes[kind], bare ? "(" : "", filter, bare ? ")" : "");
    int depth = 0;
    for (const char *at = filter; *at != '\0' && depth >= 0; at++)
        depth += (*at == '(') - (*at == ')');
    /*
     * Check the filter's syntax by encoding it as an assertion control. libldap has no other public
     * call that parses a filter without sending it.
     */
    struct berval encoded = {0};
    if (depth != 0 || ldap_create_assertion_control_value(
                          session->tunnel.ldap, session->filter[kind], &encoded) != LDAP_SUCCESS)
        session_fail(session, "%s is not a valid LDAP filter such as (&(mail=*)(cn=a*)): %s",
                     session_filter_option(kind), filter);
    ber_memfree(encoded.bv_val);
}

void session_open(struct session *session, const struct session_settings *settings)
{
    session->tunnel.timeout_s = settings->timeout_s;
    session->deadline_ms = clock_ms() + SESSION_MS_MAX;
    session->page_size = PAGE_ENTRIES;
    session->settings = settings;
    session->dialect = dialect_active_directory;
    struct credentials_secret password;
    session->failed =
        credentials_password(settings->password_file, &password, &session->error) != 0 ||
        tunnel_open(&session->tunnel, settings->url, settings->ca, &session->error) != 0;
    if (!session->failed)
        sign_in(session, settings->bind_dn, password.text);
    explicit_bzero(&password, sizeof password);
    recognise_server(session);
    session->broken = session->failed;
    for (enum record_class kind = RECORD_USER; kind <= RECORD_GROUP && !session->failed; kind++) {
        set_bases(session, kind);
        set_filter(session, kind, settings->filter[kind]);
    }
    for (size_t i = 0; i < DIALECT_ATTRIBUTES; i++)
        if (settings->name[i] != nullptr && !session_knows(session, settings->name[i]))
            session_fail(session,
                         "The LDAP server has no attribute %s. Correct the option that names it.",
                         settings->name[i]);
}

void session_close(struct session *session)
{
    tunnel_close(&session->tunnel);
    dn_index_done(&session->bases[RECORD_USER]);
    dn_index_done(&session->bases[RECORD_GROUP]);
    dn_index_done(&session->roots);
}

/*
 * Records the settings that select entries, so that a later run notices a change. The URL is
 * omitted, so that a customer can switch to a replica. The default filters are omitted too, because
 * they may differ between releases.
 */
void session_add_scope(const struct session *session, struct source_memo *memo)
{
    for (enum record_class kind = RECORD_USER; kind <= RECORD_GROUP; kind++) {
        struct dn_folded folded;
        for (size_t i = 0; i < session->bases[kind].count; i++)
            memo_add_scope(memo, kind == RECORD_USER ? "--base" : "--group-base",
                           dn_fold(session->bases[kind].at[i].name, &folded));
        const char *given = session->settings->filter[kind];
        if (given != nullptr && given[strspn(given, " ")] != '\0')
            memo_add_scope(memo, session_filter_option(kind),
                           session->filter[kind] + strlen("(&") +
                               strlen(session->dialect.classes[kind]));
    }
}

const struct dn_index *session_roots(struct session *session)
{
    if (session->roots.count > 0 || session->failed)
        return &session->roots;
    for (size_t kind = 0; kind < ARRAY_LEN(session->bases); kind++) {
        const struct dn_index *given = &session->settings->bases[kind];
        for (size_t i = 0; i < given->count; i++) {
            for (const char *dn = given->at[i].name; *dn != '\0'; dn = dn_parent(dn)) {
                enum session_outcome outcome = session_test(session, dn, nullptr);
                bool exists = outcome == SESSION_FOUND || outcome == SESSION_EMPTY;
                if (!session_recover(session) && exists)
                    dn_index_add_base(&session->roots, dn);
            }
        }
        for (size_t i = 0; i < session->bases[kind].count; i++)
            dn_index_add_base(&session->roots, session->bases[kind].at[i].name);
    }
    if (session->roots.count == 0)
        dn_index_add_base(&session->roots, session->suffix);
    return &session->roots;
}
