#include "app/scim/attributes.h"

#include <string.h>
#include <strings.h>

#define PLURAL    ATTRIBUTE_PLURAL
#define REQUIRED  ATTRIBUTE_REQUIRED
#define EXACT     ATTRIBUTE_CASE_EXACT
#define READ_ONLY ATTRIBUTE_READ_ONLY
#define IMMUTABLE ATTRIBUTE_IMMUTABLE
#define UNIQUE    ATTRIBUTE_UNIQUE
#define COMMON    ATTRIBUTE_COMMON

/* clang-format off */
#define STRING(name, flags)           {name, ATTRIBUTE_STRING, flags, NULL, NULL}
#define CHOICE(name, flags, values)   {name, ATTRIBUTE_STRING, flags, NULL, values}
#define BOOLEAN(name)                 {name, ATTRIBUTE_BOOLEAN, 0, NULL, NULL}
#define TIME(name, flags)             {name, ATTRIBUTE_TIME, flags, NULL, NULL}
#define BINARY(name)                  {name, ATTRIBUTE_BINARY, EXACT, NULL, NULL}
#define REFERENCE(name, flags, types) {name, ATTRIBUTE_REFERENCE, flags, NULL, types}
#define COMPLEX(name, flags, ...) \
    {name, ATTRIBUTE_COMPLEX, flags, (const struct attribute[]){__VA_ARGS__, {0}}, NULL}

/* A multi-valued attribute with the usual sub-attributes (§2.4). */
#define VALUES(name, value, types) \
    COMPLEX(name, PLURAL, value, STRING("display", 0), CHOICE("type", 0, types), BOOLEAN("primary"))

/* §3 and §3.1 */
#define COMMON_ATTRIBUTES \
    REFERENCE("schemas", COMMON | READ_ONLY | PLURAL, "uri"), \
    STRING("id", COMMON | READ_ONLY | EXACT | UNIQUE), \
    STRING("externalId", COMMON | EXACT), \
    COMPLEX("meta", COMMON | READ_ONLY, \
        STRING("resourceType", READ_ONLY | EXACT), \
        TIME("created", READ_ONLY), \
        TIME("lastModified", READ_ONLY), \
        REFERENCE("location", READ_ONLY | EXACT, "uri"), \
        STRING("version", READ_ONLY | EXACT))

/* §4.1, without `password`, which is never stored. */
static const struct attribute user[] = {
    COMMON_ATTRIBUTES,
    STRING("userName", REQUIRED | UNIQUE),
    COMPLEX("name", 0,
        STRING("formatted", 0),
        STRING("familyName", 0),
        STRING("givenName", 0),
        STRING("middleName", 0),
        STRING("honorificPrefix", 0),
        STRING("honorificSuffix", 0)),
    STRING("displayName", 0),
    STRING("nickName", 0),
    REFERENCE("profileUrl", 0, "external"),
    STRING("title", 0),
    STRING("userType", 0),
    STRING("preferredLanguage", 0),
    STRING("locale", 0),
    STRING("timezone", 0),
    BOOLEAN("active"),
    VALUES("emails", STRING("value", 0), "work home other"),
    VALUES("phoneNumbers", STRING("value", 0), "work home mobile fax pager other"),
    VALUES("ims", STRING("value", 0), "aim gtalk icq xmpp msn skype qq yahoo"),
    VALUES("photos", REFERENCE("value", EXACT, "external"), "photo thumbnail"),
    COMPLEX("addresses", PLURAL,
        STRING("formatted", 0),
        STRING("streetAddress", 0),
        STRING("locality", 0),
        STRING("region", 0),
        STRING("postalCode", 0),
        STRING("country", 0),
        CHOICE("type", 0, "work home other"),
        BOOLEAN("primary")),
    COMPLEX("groups", PLURAL | READ_ONLY,
        STRING("value", READ_ONLY),
        REFERENCE("$ref", READ_ONLY, "Group"),
        STRING("display", READ_ONLY),
        CHOICE("type", READ_ONLY, "direct indirect")),
    VALUES("entitlements", STRING("value", 0), NULL),
    VALUES("roles", STRING("value", 0), NULL),
    VALUES("x509Certificates", BINARY("value"), NULL),
    {0},
};

/* §4.2. The RFC does not ask for unique names, but providers match groups by name. */
static const struct attribute group[] = {
    COMMON_ATTRIBUTES,
    STRING("displayName", REQUIRED | UNIQUE),
    COMPLEX("members", PLURAL,
        STRING("value", IMMUTABLE),
        REFERENCE("$ref", IMMUTABLE, "User Group"),
        CHOICE("type", IMMUTABLE, "User Group")),
    {0},
};

/* §4.3 */
static const struct attribute enterprise[] = {
    STRING("employeeNumber", 0),
    STRING("costCenter", 0),
    STRING("organization", 0),
    STRING("division", 0),
    STRING("department", 0),
    COMPLEX("manager", 0,
        STRING("value", 0),
        REFERENCE("$ref", 0, "User"),
        STRING("displayName", READ_ONLY)),
    {0},
};
/* clang-format on */

const struct scim_schema scim_schemas[] = {
    [ITEM_USER] = {URN_USER, "User", "A person's account", "/Users", "groups", user},
    [ITEM_GROUP] = {URN_GROUP, "Group", "A group of users and other groups", "/Groups", "members",
                    group},
    {URN_ENTERPRISE, "EnterpriseUser", "A person's place in an organization", NULL, NULL,
     enterprise},
};

bool attribute_name_is(struct bytes name, const char *text)
{
    return name.len == strlen(text) &&
           (name.len == 0 || strncasecmp((const char *)name.at, text, name.len) == 0);
}

const struct attribute *attributes_of(enum item_type type, struct bytes extension)
{
    if (extension.len == 0)
        return type == ITEM_USER ? user : group;
    return type == ITEM_USER && attribute_name_is(extension, URN_ENTERPRISE) ? enterprise : NULL;
}

const struct attribute *attribute_find(const struct attribute *list, struct bytes name)
{
    for (; list != NULL && list->name != NULL; list++)
        if (name.len > 0 && (name.at[0] | 0x20) == (list->name[0] | 0x20) &&
            attribute_name_is(name, list->name))
            return list;
    return NULL;
}
