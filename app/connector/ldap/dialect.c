/*
 * docs/reference/ldap.md has the table of attributes. These rules complete it:
 *
 *  - A user without a value for --name-attribute gets the usual userName. The run fails if no user
 *    has a value for a chosen attribute.
 *  - In OpenLDAP, a lock in the same second as a `pwdFailureTime` is a lockout after wrong
 *    passwords, and disables nobody.
 *  - If the server lists no members for a dynamic group, its `memberURL` is searched, unless that
 *    URL names a host or attributes.
 */
#include "app/connector/ldap/dialect.h"

#include "raft/sys/clock.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define ACCOUNT_DISABLED    2
#define FROM_1601_TO_1970_S 11644473600

#define COMMON_NAMES                                                                           \
    [DIALECT_CN] = "cn", [DIALECT_DISPLAY_NAME] = "displayName",                               \
    [DIALECT_GIVEN_NAME] = "givenName", [DIALECT_FAMILY_NAME] = "sn", [DIALECT_MAIL] = "mail", \
    [DIALECT_TITLE] = "title", [DIALECT_MEMBER] = "member", [DIALECT_MEMBER_OF] = "memberOf",  \
    [DIALECT_CLASS] = "objectClass", [DIALECT_CONTEXTS] = "namingContexts",                    \
    [DIALECT_EMPLOYEE_NUMBER] = "employeeNumber", [DIALECT_MANAGER] = "manager"

#define POSIX_NAMES                                                               \
    [DIALECT_LOGIN] = "uid", [DIALECT_DEPARTMENT] = "departmentNumber",           \
    [DIALECT_EXPIRY] = "shadowExpire", [DIALECT_LOCK] = "nsAccountLock",          \
    [DIALECT_PRIMARY_GROUP] = "gidNumber", [DIALECT_NUMBER] = "gidNumber",        \
    [DIALECT_UNIQUE_MEMBER] = "uniqueMember", [DIALECT_MEMBER_UID] = "memberUid", \
    [DIALECT_MEMBER_URL] = "memberURL"
#define POSIX_USERS "(objectClass=person)(objectClass=account)(objectClass=posixAccount)"
#define POSIX_GROUPS                                                                           \
    "(|(objectClass=groupOfNames)(objectClass=groupOfUniqueNames)(objectClass=groupOfMembers)" \
    "(objectClass=posixGroup)(objectClass=groupOfURLs))"
#define POSIX_GUARDED                                                                          \
    (DIALECT_BIT(CHOSEN_NAME) | DIALECT_BIT(LOGIN) | DIALECT_BIT(MAIL) | DIALECT_BIT(EXPIRY) | \
     DIALECT_BIT(END_TIME) | DIALECT_BIT(LOCK) | DIALECT_BIT(PRIMARY_GROUP) |                  \
     DIALECT_BIT(NUMBER) | DIALECT_BIT(MEMBER) | DIALECT_BIT(UNIQUE_MEMBER) |                  \
     DIALECT_BIT(MEMBER_UID))

const struct dialect dialect_active_directory = {
    .server = DIALECT_ACTIVE_DIRECTORY,
    .name = {COMMON_NAMES, [DIALECT_KEY] = "objectGUID", [DIALECT_LOGIN] = "userPrincipalName",
             [DIALECT_SHORT_LOGIN] = "sAMAccountName", [DIALECT_DEPARTMENT] = "department",
             [DIALECT_STATUS] = "userAccountControl", [DIALECT_EXPIRY] = "accountExpires",
             [DIALECT_PRIMARY_GROUP] = "primaryGroupID", [DIALECT_NUMBER] = "objectSid",
             [DIALECT_CATEGORY] = "objectCategory", [DIALECT_SCHEMA] = "schemaNamingContext",
             [DIALECT_VENDOR] = "vendorName", [DIALECT_EMPLOYEE_ID] = "employeeID"},
    /*
     * The user filter tests both category and class, because computers also have the class "user",
     * and contacts also have the category "person".
     */
    .classes = {"(&(objectCategory=person)(objectClass=user))", "(objectClass=group)"},
    .standard = {"(!(isCriticalSystemObject=TRUE))", ""},
    .disabled = "(|(userAccountControl:1.2.840.113556.1.4.803:=2)"
                "(&(accountExpires>=1)(!(accountExpires=9223372036854775807))))",
    .required = DIALECT_BIT(KEY) | DIALECT_BIT(STATUS) | DIALECT_BIT(EXPIRY) |
                DIALECT_BIT(PRIMARY_GROUP) | DIALECT_BIT(NUMBER) | DIALECT_BIT(CLASS) |
                DIALECT_BIT(CATEGORY),
};

const struct dialect dialect_openldap = {
    .server = DIALECT_OPENLDAP,
    .name = {COMMON_NAMES, POSIX_NAMES, [DIALECT_KEY] = "entryUUID",
             [DIALECT_STATUS] = "pwdAccountLockedTime", [DIALECT_END_TIME] = "pwdEndTime",
             [DIALECT_FAILURES] = "pwdFailureTime"},
    .classes = {"(|" POSIX_USERS ")", POSIX_GROUPS},
    .standard = {"(|(objectClass=inetOrgPerson)(objectClass=posixAccount))", ""},
    .disabled = "(|(pwdAccountLockedTime=*)(pwdEndTime=*)(shadowExpire=*)(nsAccountLock=*))",
    .required = DIALECT_BIT(KEY) | DIALECT_BIT(CLASS),
    .guarded = POSIX_GUARDED | DIALECT_BIT(STATUS),
};

const struct dialect dialect_389 = {
    .server = DIALECT_389,
    .name = {COMMON_NAMES, POSIX_NAMES, [DIALECT_KEY] = "nsUniqueId",
             [DIALECT_END_TIME] = "krbPrincipalExpiration", [DIALECT_TYPES] = "attributeTypes"},
    .classes = {"(|" POSIX_USERS "(objectClass=nsPerson))", POSIX_GROUPS},
    .standard = {"(|(objectClass=inetOrgPerson)(objectClass=posixAccount))", ""},
    .disabled = "(|(nsAccountLock=true)(shadowExpire=*)(krbPrincipalExpiration=*))",
    /*
     * By default, 389 Directory Server may deny access to these attributes. To avoid reporting them
     * as hidden on every entry, each is checked only on entries of the object class given here.
     */
    .class_of = {[DIALECT_EXPIRY] = "shadowAccount",
                 [DIALECT_END_TIME] = "krbPrincipalAux",
                 [DIALECT_PRIMARY_GROUP] = "posixAccount",
                 [DIALECT_NUMBER] = "posixGroup",
                 [DIALECT_MEMBER_UID] = "posixGroup",
                 [DIALECT_UNIQUE_MEMBER] = "groupOfUniqueNames"},
    .required = DIALECT_BIT(KEY) | DIALECT_BIT(CLASS),
    .guarded = POSIX_GUARDED,
};

static struct bytes first(const struct dialect_entry *entry, enum dialect_attribute attribute)
{
    const struct berval *value = entry->values[attribute];
    return value != nullptr ? bytes_of(value->bv_val, value->bv_len) : bytes_of_text("");
}

static struct bytes either(struct bytes preferred, struct bytes other)
{
    return preferred.len > 0 ? preferred : other;
}

const char *dialect_text(const struct dialect_entry *entry, enum dialect_attribute attribute)
{
    return (const char *)first(entry, attribute).at;
}

/* Returns true if a GeneralizedTime has passed. A fraction of its last unit is ignored. */
static bool has_passed(const char *text, time_t now)
{
    struct tm time = {0}, zone = {0};
    char digits[] = "00000101000000";
    for (size_t i = 0; digits[i] != '\0' && isdigit((unsigned char)text[i]); i++)
        digits[i] = text[i];
    (void)strptime(digits, "%Y%m%d%H%M%S", &time);
    (void)strptime(text + strcspn(text, "Z+-"), "%z", &zone);
    return *text != '\0' && timegm(&time) - zone.tm_gmtoff <= now;
}

static bool has_class(const struct dialect_entry *entry, const char *name)
{
    for (BerVarray at = entry->values[DIALECT_CLASS]; at && at->bv_val; at++)
        if (strcasecmp(at->bv_val, name) == 0 || strcasecmp(at->bv_val, "extensibleObject") == 0)
            return true;
    return false;
}

uint32_t dialect_excluded(const struct dialect *dialect, const struct dialect_entry *entry)
{
    uint32_t excluded = 0;
    for (uint32_t i = 0; entry->values[DIALECT_CLASS] != nullptr && i < DIALECT_ATTRIBUTES; i++)
        if (dialect->class_of[i] != nullptr && !has_class(entry, dialect->class_of[i]))
            excluded |= 1u << i;
    return excluded;
}

bool dialect_has_unclear_lock(const struct dialect *dialect, const struct dialect_entry *entry)
{
    /*
     * OpenLDAP's special lock time 000001010000Z means that an administrator locked the account.
     * Wrong passwords never cause that value, so such a lock is not unclear.
     */
    const char *lock = dialect_text(entry, DIALECT_STATUS);
    return dialect->server == DIALECT_OPENLDAP && *lock != '\0' && strncmp(lock, "0000", 4) != 0 &&
           entry->values[DIALECT_FAILURES] == nullptr &&
           has_passed(lock, (time_t)(clock_wall_ms() / 1000));
}

static bool is_disabled(const struct dialect *dialect, const struct dialect_entry *entry)
{
    time_t now = (time_t)(clock_wall_ms() / 1000);
    const char *status = dialect_text(entry, DIALECT_STATUS);
    long long expiry = strtoll(dialect_text(entry, DIALECT_EXPIRY), nullptr, 10);
    if (dialect->server == DIALECT_ACTIVE_DIRECTORY)
        return (strtoll(status, nullptr, 10) & ACCOUNT_DISABLED) != 0 ||
               (expiry > 0 && expiry / 10000000 - FROM_1601_TO_1970_S <= now);
    /*
     * A lockout after wrong passwords does not disable the user, since anybody can cause one. It is
     * recognised by a lock time that equals the time of a failed bind.
     */
    bool is_lockout = dialect_has_unclear_lock(dialect, entry);
    for (BerVarray at = entry->values[DIALECT_FAILURES]; at && at->bv_val; at++)
        is_lockout |= strncmp(at->bv_val, status, strlen("YYYYmmddHHMMSS")) == 0;
    return (has_passed(status, now) && !is_lockout) || (expiry > 0 && expiry <= now / 86400) ||
           has_passed(dialect_text(entry, DIALECT_END_TIME), now) ||
           strcasecmp(dialect_text(entry, DIALECT_LOCK), "true") == 0;
}

/* Formats a binary GUID as Windows does, with its first three fields read as little-endian. */
static void put_guid(struct writer *out, struct bytes guid)
{
    static const uint8_t order[] = {3, 2, 1, 0, 5, 4, 7, 6, 8, 9, 10, 11, 12, 13, 14, 15};
    for (size_t i = 0; guid.len == sizeof order && i < sizeof order; i++) {
        if (i >= 4 && i <= 10 && i % 2 == 0)
            put_u8(out, '-');
        put_hex(out, guid.at[order[i]], 2);
    }
}

struct record_input dialect_record(const struct dialect *dialect, const struct dialect_entry *entry,
                                   enum record_class kind, char key[DIALECT_KEY_BYTES])
{
    struct writer out = writer_of(key, DIALECT_KEY_BYTES - 1);
    struct bytes raw = first(entry, DIALECT_KEY), cn = first(entry, DIALECT_CN);
    if (dialect->server == DIALECT_ACTIVE_DIRECTORY)
        put_guid(&out, raw);
    else
        for (size_t i = 0; i < raw.len; i++)
            put_u8(&out, (uint8_t)tolower(raw.at[i]));
    key[out.bad ? 0 : writer_len(&out)] = '\0';
    struct record_input input = {.kind = kind, .key = bytes_of_text(key), .field[RECORD_NAME] = cn};
    if (kind == RECORD_GROUP)
        return input;
    struct bytes login = either(first(entry, DIALECT_LOGIN), first(entry, DIALECT_SHORT_LOGIN));
    login = either(first(entry, DIALECT_CHOSEN_NAME), login);
    input.field[RECORD_NAME] = either(login, either(first(entry, DIALECT_MAIL), cn));
    input.field[RECORD_DISPLAY_NAME] = either(first(entry, DIALECT_DISPLAY_NAME), cn);
    input.field[RECORD_GIVEN_NAME] = first(entry, DIALECT_GIVEN_NAME);
    input.field[RECORD_FAMILY_NAME] = first(entry, DIALECT_FAMILY_NAME);
    input.field[RECORD_EMAIL] = first(entry, DIALECT_MAIL);
    input.field[RECORD_TITLE] = first(entry, DIALECT_TITLE);
    input.field[RECORD_DEPARTMENT] = first(entry, DIALECT_DEPARTMENT);
    input.field[RECORD_EMPLOYEE_NUMBER] =
        either(first(entry, DIALECT_EMPLOYEE_NUMBER), first(entry, DIALECT_EMPLOYEE_ID));
    input.disabled = is_disabled(dialect, entry);
    input.lacks_login = login.len == 0;
    return input;
}

void dialect_number(const struct dialect *dialect, const struct dialect_entry *entry,
                    char *ret_text, size_t size)
{
    /*
     * In Active Directory, a group's number is the relative id (RID) in the last 4 bytes of its
     * 28-byte objectSid. Built-in groups have a shorter objectSid, so their result is "".
     */
    struct reader sid = reader_of(first(entry, DIALECT_NUMBER));
    (void)get_raw(&sid, 24);
    uint32_t rid = get_u32(&sid);
    *ret_text = '\0';
    if (dialect->server != DIALECT_ACTIVE_DIRECTORY)
        snprintf(ret_text, size, "%s", dialect_text(entry, DIALECT_NUMBER));
    else if (reader_done(&sid))
        snprintf(ret_text, size, "%u", rid);
}

bool dialect_is_key(const struct dialect *dialect, const char *key)
{
    const char *form = strcasecmp(dialect->name[DIALECT_KEY], "nsUniqueId") == 0
                           ? "xxxxxxxx-xxxxxxxx-xxxxxxxx-xxxxxxxx"
                           : "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
    for (; *form != '\0'; form++, key++)
        if (*key == '\0' || strchr(*form == 'x' ? "0123456789abcdef" : "-", *key) == nullptr)
            return false;
    return *key == '\0';
}
