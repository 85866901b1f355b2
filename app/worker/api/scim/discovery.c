#include "app/worker/api/scim/discovery.h"

#include "app/shared/scim/attributes.h"
#include "app/worker/api/declarations.h"
#include "raft/base/json.h"

#include <string.h>

#define URN_CORE "urn:ietf:params:scim:schemas:core:2.0:"

/* The value of `bulk.maxOperations`. Rollcall has no /Bulk, but the identity provider authentik
 * uses this value to split its PATCH requests. It is below the real limit of a PATCH, because other
 * directories wait while a large PATCH is applied. */
#define OPERATIONS_ANNOUNCED 1000u
static_assert(OPERATIONS_ANNOUNCED <= RESOURCE_OPERATIONS_MAX, "what is announced is accepted");

static void add_text(struct writer *out, const char *name, const char *text)
{
    json_add_string(out, name, bytes_of_text(text));
}

/* Adds an array of the words in `words`. */
static void add_words(struct writer *out, const char *name, const char *words)
{
    json_begin(out, name, '[');
    while (*words != '\0') {
        size_t len = strcspn(words, " ");
        json_add_string(out, nullptr, bytes_of(words, len));
        words += len + (words[len] == ' ');
    }
    json_end(out, ']');
}

/* Adds `meta` and closes the resource's JSON object. `meta.location` is the concatenation of
 * `base`, `path` and `id`. */
static void end_resource(struct writer *out, const char *type, struct bytes base, const char *path,
                         const char *id)
{
    json_begin(out, "meta", '{');
    add_text(out, "resourceType", type);
    json_add_string(out, "location", base);
    out->at -= !out->bad; /* Remove the closing quote, to append to the string. */
    put_text(out, path);
    put_text(out, id);
    put_text(out, "\"}}");
}

static void put_config(struct writer *out, struct bytes base)
{
    put_text(out, "{\"schemas\":[\"" URN_CORE "ServiceProviderConfig\"],"
                  "\"patch\":{\"supported\":true},\"etag\":{\"supported\":true},"
                  "\"changePassword\":{\"supported\":false},\"sort\":{\"supported\":false},"
                  "\"authenticationSchemes\":[{\"type\":\"oauthbearertoken\","
                  "\"name\":\"Bearer token\",\"primary\":true,"
                  "\"description\":\"A Rollcall token in the Authorization header\","
                  "\"specUri\":\"https://www.rfc-editor.org/info/rfc6750\"}],"
                  "\"filter\":{\"supported\":true");
    json_add_u64(out, "maxResults", RESOURCE_PAGE_MAX);
    put_text(out, "},\"bulk\":{\"supported\":false,\"maxPayloadSize\":0");
    json_add_u64(out, "maxOperations", OPERATIONS_ANNOUNCED);
    json_end(out, '}');
    /* The field `pagination` (RFC 9865 §4) is omitted, because python-scim's clients reject it. */
    end_resource(out, "ServiceProviderConfig", base, "/ServiceProviderConfig", "");
}

/* The schemas that are served: those of scim_schemas, and the extension with the vendor's own
 * attributes if there are any. */
struct served {
    struct scim_schema schemas[ARRAY_LEN(scim_schemas) + 1];
    size_t count;
    struct attribute custom[DECLARED_MAX + 1];
};

static void find_served(struct served *served)
{
    const struct declared *declared = declarations_all();
    size_t own = 0;
    *served = (struct served){.count = ARRAY_LEN(scim_schemas)};
    memcpy(served->schemas, scim_schemas, sizeof(scim_schemas));
    for (unsigned i = 0; i < declared->count; i++)
        if (declared->at[i].place == DECLARED_IN_CUSTOM)
            served->custom[own++] = (struct attribute){.name = declared->at[i].name,
                                                       .type = ATTRIBUTE_STRING,
                                                       .description = declared->at[i].label};
    if (own > 0)
        served->schemas[served->count++] =
            (struct scim_schema){.urn = DECLARED_URN,
                                 .name = "CustomUser",
                                 .description = "Further attributes that the application asks for",
                                 .attributes = served->custom};
}

static void add_extensions(struct writer *out, const struct served *served)
{
    json_begin(out, "schemaExtensions", '[');
    for (size_t i = ITEM_GROUP + 1; i < served->count; i++) {
        json_begin(out, nullptr, '{');
        add_text(out, "schema", served->schemas[i].urn);
        json_add_bool(out, "required", false);
        json_end(out, '}');
    }
    json_end(out, ']');
}

static void add_resource_type(struct writer *out, const struct served *served, size_t i,
                              struct bytes base)
{
    const struct scim_schema *schema = &served->schemas[i];
    json_begin(out, nullptr, '{');
    add_words(out, "schemas", URN_CORE "ResourceType");
    add_text(out, "id", schema->name);
    add_text(out, "name", schema->name);
    add_text(out, "description", schema->description);
    add_text(out, "endpoint", schema->endpoint);
    add_text(out, "schema", schema->urn);
    if (i == ITEM_USER)
        add_extensions(out, served);
    end_resource(out, "ResourceType", base, "/ResourceTypes/", schema->name);
}

static const char *mutability_of(const struct attribute *row)
{
    if (row->flags & ATTRIBUTE_READ_ONLY)
        return "readOnly";
    if (row->flags & ATTRIBUTE_WRITE_ONLY)
        return "writeOnly";
    return row->flags & ATTRIBUTE_IMMUTABLE ? "immutable" : "readWrite";
}

static void add_attributes(struct writer *out, const char *name, const struct attribute *list)
{
    static const char *const types[] = {
        [ATTRIBUTE_STRING] = "string", [ATTRIBUTE_BOOLEAN] = "boolean",
        [ATTRIBUTE_TIME] = "dateTime", [ATTRIBUTE_REFERENCE] = "reference",
        [ATTRIBUTE_BINARY] = "binary", [ATTRIBUTE_COMPLEX] = "complex",
    };
    static_assert(ARRAY_LEN(types) == ATTRIBUTE_COMPLEX + 1, "every type has a name");
    json_begin(out, name, '[');
    for (const struct attribute *row = list; row->name != nullptr; row++) {
        if (row->flags & ATTRIBUTE_COMMON)
            continue;
        json_begin(out, nullptr, '{');
        add_text(out, "name", row->name);
        add_text(out, "type", types[row->type]);
        add_text(out, "description", row->description);
        json_add_bool(out, "multiValued", row->flags & ATTRIBUTE_PLURAL);
        json_add_bool(out, "required", row->flags & ATTRIBUTE_REQUIRED);
        json_add_bool(out, "caseExact", row->flags & ATTRIBUTE_CASE_EXACT);
        add_text(out, "mutability", mutability_of(row));
        add_text(out, "returned", row->flags & ATTRIBUTE_WRITE_ONLY ? "never" : "default");
        add_text(out, "uniqueness", row->flags & ATTRIBUTE_UNIQUE ? "server" : "none");
        if (row->canonical != nullptr)
            add_words(out, row->type == ATTRIBUTE_REFERENCE ? "referenceTypes" : "canonicalValues",
                      row->canonical);
        if (row->sub != nullptr)
            add_attributes(out, "subAttributes", row->sub);
        json_end(out, '}');
    }
    json_end(out, ']');
}

static void add_schema(struct writer *out, const struct served *served, size_t i, struct bytes base)
{
    const struct scim_schema *schema = &served->schemas[i];
    json_begin(out, nullptr, '{');
    add_words(out, "schemas", URN_CORE "Schema");
    add_text(out, "id", schema->urn);
    add_text(out, "name", schema->name);
    add_text(out, "description", schema->description);
    add_attributes(out, "attributes", schema->attributes);
    end_resource(out, "Schema", base, "/Schemas/", schema->urn);
}

bool scim_discover(struct writer *out, enum discovery_kind kind, struct bytes name,
                   struct bytes base)
{
    if (kind == DISCOVERY_CONFIG) {
        if (name.len == 0)
            put_config(out, base);
        return name.len == 0;
    }
    bool of_types = kind == DISCOVERY_RESOURCE_TYPES;
    struct served served;
    find_served(&served);
    void (*add)(struct writer *, const struct served *, size_t, struct bytes) =
        of_types ? add_resource_type : add_schema;
    size_t count = of_types ? ITEM_GROUP + 1 : served.count;
    for (size_t i = 0; i < count; i++) {
        if (attribute_name_is(name, of_types ? served.schemas[i].name : served.schemas[i].urn)) {
            add(out, &served, i, base);
            return true;
        }
    }
    if (name.len > 0)
        return false;
    json_begin(out, nullptr, '{');
    add_words(out, "schemas", "urn:ietf:params:scim:api:messages:2.0:ListResponse");
    json_add_u64(out, "totalResults", count);
    json_add_u64(out, "startIndex", 1);
    json_add_u64(out, "itemsPerPage", count);
    json_begin(out, "Resources", '[');
    for (size_t i = 0; i < count; i++)
        add(out, &served, i, base);
    put_text(out, "]}");
    return true;
}
