#include "app/shared/scim/attributes.h"

#include <string.h>
#include <strings.h>

#define PLURAL    ATTRIBUTE_PLURAL
#define REQUIRED  ATTRIBUTE_REQUIRED
#define EXACT     ATTRIBUTE_CASE_EXACT
#define READ_ONLY ATTRIBUTE_READ_ONLY
#define IMMUTABLE ATTRIBUTE_IMMUTABLE
#define SECRET    ATTRIBUTE_WRITE_ONLY
#define UNIQUE    ATTRIBUTE_UNIQUE
#define COMMON    ATTRIBUTE_COMMON

/* clang-format off */
#define STRING(name, flags, about)         {name, ATTRIBUTE_STRING, flags, nullptr, nullptr, about}
#define CHOICE(name, flags, values, about) {name, ATTRIBUTE_STRING, flags, nullptr, values, about}
#define BOOLEAN(name, about)               {name, ATTRIBUTE_BOOLEAN, 0, nullptr, nullptr, about}
#define TIME(name, flags, about)           {name, ATTRIBUTE_TIME, flags, nullptr, nullptr, about}
#define BINARY(name, about)                {name, ATTRIBUTE_BINARY, EXACT, nullptr, nullptr, about}
#define REFERENCE(name, flags, types, about) \
    {name, ATTRIBUTE_REFERENCE, flags, nullptr, types, about}
#define COMPLEX(name, flags, about, ...) \
    {name, ATTRIBUTE_COMPLEX, flags, (const struct attribute[]){__VA_ARGS__, {0}}, nullptr, about}

#define TYPE(types) CHOICE("type", 0, types, "What kind of element this is; any text is accepted")
#define PRIMARY     BOOLEAN("primary", "True for the one preferred element")

/* A multi-valued attribute with the usual sub-attributes (§2.4). */
#define VALUES(name, about, value, types) \
    COMPLEX(name, PLURAL, about, \
        value, STRING("display", 0, "The value as it is shown to people"), TYPE(types), PRIMARY)

/* The attributes that every resource has (RFC 7643 §3 and §3.1). */
#define COMMON_ATTRIBUTES \
    REFERENCE("schemas", COMMON | READ_ONLY | PLURAL, "uri", "The schemas of the resource"), \
    STRING("id", COMMON | READ_ONLY | EXACT | UNIQUE, "The id that Rollcall gave the resource"), \
    STRING("externalId", COMMON | EXACT, "The id that the provider has for the resource"), \
    COMPLEX("meta", COMMON | READ_ONLY, "What Rollcall records about the resource", \
        STRING("resourceType", READ_ONLY | EXACT, "User or Group"), \
        TIME("created", READ_ONLY, "When the resource was created"), \
        TIME("lastModified", READ_ONLY, "When the resource last changed"), \
        REFERENCE("location", READ_ONLY | EXACT, "uri", "The URL of the resource"), \
        STRING("version", READ_ONLY | EXACT, "The entity tag of the resource"))

/* The User schema (RFC 7643 §4.1). Rollcall drops `password`, but a client that builds its requests
 * from /Schemas, such as Canaille, fails unless it is declared. */
static const struct attribute user[] = {
    COMMON_ATTRIBUTES,
    STRING("userName", REQUIRED | UNIQUE, "The name for signing in, unique in the directory"),
    COMPLEX("name", 0, "The person's name and its parts",
        STRING("formatted", 0, "The whole name, as it is written"),
        STRING("familyName", 0, "The surname"),
        STRING("givenName", 0, "The first name"),
        STRING("middleName", 0, "Any names between the first name and the surname"),
        STRING("honorificPrefix", 0, "What stands before the name, such as Dr."),
        STRING("honorificSuffix", 0, "What stands after the name, such as Jr.")),
    STRING("displayName", 0, "The name that applications show"),
    STRING("nickName", 0, "What the person is informally called"),
    REFERENCE("profileUrl", 0, "external", "The URL of a page about the person"),
    STRING("title", 0, "The job title"),
    STRING("userType", 0, "How the person belongs to the organization, such as Contractor"),
    STRING("preferredLanguage", 0, "The languages that the person prefers, such as nl-BE"),
    STRING("locale", 0, "The language tag that decides how dates and numbers are written"),
    STRING("timezone", 0, "The name of the person's time zone, such as Europe/Oslo"),
    BOOLEAN("active", "False if the account is disabled"),
    STRING("password", SECRET | EXACT, "Accepted and discarded; do not send one"),
    VALUES("emails", "The person's email addresses",
        STRING("value", 0, "An email address"), "work home other"),
    VALUES("phoneNumbers", "The person's telephone numbers",
        STRING("value", 0, "A telephone number"), "work home mobile fax pager other"),
    VALUES("ims", "The person's addresses for instant messages",
        STRING("value", 0, "An address at a messaging service"),
        "aim gtalk icq xmpp msn skype qq yahoo"),
    VALUES("photos", "Pictures of the person",
        REFERENCE("value", EXACT, "external", "The URL of an image"), "photo thumbnail"),
    COMPLEX("addresses", PLURAL, "The person's postal addresses",
        STRING("formatted", 0, "The whole address, as on an envelope"),
        STRING("streetAddress", 0, "The street and number, or the post box"),
        STRING("locality", 0, "The city or town"),
        STRING("region", 0, "The state or province"),
        STRING("postalCode", 0, "The postcode"),
        STRING("country", 0, "The country, usually as a code of two letters"),
        TYPE("work home other"),
        PRIMARY),
    COMPLEX("groups", PLURAL | READ_ONLY, "The groups that have the user among their members",
        STRING("value", READ_ONLY, "The id of the group"),
        REFERENCE("$ref", READ_ONLY, "Group", "The URL of the group"),
        STRING("display", READ_ONLY, "The displayName of the group"),
        CHOICE("type", READ_ONLY, "direct indirect", "Always direct: groups are not expanded")),
    VALUES("entitlements", "What the person may have or use",
        STRING("value", 0, "The name of an entitlement"), nullptr),
    VALUES("roles", "The person's roles in the application",
        STRING("value", 0, "The name of a role"), nullptr),
    VALUES("x509Certificates", "The person's certificates",
        BINARY("value", "A certificate in DER, as base64"), nullptr),
    {0},
};

/* The Group schema (RFC 7643 §4.2). */
static const struct attribute group[] = {
    COMMON_ATTRIBUTES,
    STRING("displayName", REQUIRED,
        "The name of the group; two groups may share it only if they have different externalIds"),
    COMPLEX("members", PLURAL, "The users and groups that belong to the group",
        STRING("value", IMMUTABLE, "The id of the member"),
        REFERENCE("$ref", IMMUTABLE, "User Group", "The URL of the member"),
        CHOICE("type", IMMUTABLE, "User Group", "Whether the member is a user or a group"),
        STRING("display", READ_ONLY, "The name of the member; ignored, and not returned")),
    {0},
};

/* The enterprise extension of users (RFC 7643 §4.3). */
static const struct attribute enterprise[] = {
    STRING("employeeNumber", 0, "The number or code by which the employer knows the person"),
    STRING("costCenter", 0, "The cost center to which the person is charged"),
    STRING("organization", 0, "The organization for which the person works"),
    STRING("division", 0, "The division in which the person works"),
    STRING("department", 0, "The department in which the person works"),
    COMPLEX("manager", 0, "The person's manager, who need not be in the directory",
        STRING("value", 0, "The id of the manager"),
        REFERENCE("$ref", 0, "User", "The URL of the manager"),
        STRING("displayName", 0, "The name of the manager")),
    {0},
};
/* clang-format on */

const struct scim_schema scim_schemas[] = {
    [ITEM_USER] = {URN_USER, "User", "A person's account", "/Users", "groups", user},
    [ITEM_GROUP] = {URN_GROUP, "Group", "A group of users and other groups", "/Groups", "members",
                    group},
    {URN_ENTERPRISE, "EnterpriseUser", "A person's place in an organization", nullptr, nullptr,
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
    return type == ITEM_USER && attribute_name_is(extension, URN_ENTERPRISE) ? enterprise : nullptr;
}

const struct attribute *attribute_find(const struct attribute *list, struct bytes name)
{
    for (; list != nullptr && list->name != nullptr; list++)
        if (name.len > 0 && (name.at[0] | 0x20) == (list->name[0] | 0x20) &&
            attribute_name_is(name, list->name))
            return list;
    return nullptr;
}
