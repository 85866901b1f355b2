#include "app/shared/scim/attributes.h"
#include "app/worker/api/scim/discovery.h"
#include "raft/base/json.h"

#include <string.h>

#include <criterion/criterion.h>
#include <json-c/json.h>

TestSuite(scim_discovery, .timeout = 60);

#define BASE "https://example.org/scim/v2"

/* Expects the text of the value at each JSON pointer; "null" if there is none. */
static void expect_values(enum discovery_kind kind, const char *name, const char *const (*cases)[2])
{
    char text[DISCOVERY_BYTES_MAX + 1] = "";
    struct writer out = writer_of(text, DISCOVERY_BYTES_MAX);
    struct json_error error;
    cr_assert(scim_discover(&out, kind, bytes_of_text(name), bytes_of_text(BASE)));
    cr_assert(json_check(writer_bytes(&out), &error) == 0, "%s", text);
    json_object *document = json_tokener_parse(text);
    for (; (*cases)[0] != nullptr; cases++) {
        json_object *value = nullptr;
        (void)json_pointer_get(document, (*cases)[0], &value);
        const char *found = value != nullptr ? json_object_get_string(value) : "null";
        cr_expect(strcmp(found, (*cases)[1]) == 0, "%s is %s", (*cases)[0], found);
    }
    json_object_put(document);
}

Test(scim_discovery, the_configuration_says_what_is_supported)
{
    expect_values(DISCOVERY_CONFIG, "",
                  (const char *const[][2]){{"/patch/supported", "true"},
                                           {"/filter/maxResults", "1000"},
                                           {"/bulk/maxOperations", "1000"},
                                           {"/sort/supported", "false"},
                                           {"/meta/location", BASE "/ServiceProviderConfig"},
                                           {nullptr}});
}

Test(scim_discovery, resource_types_name_their_schemas)
{
    expect_values(
        DISCOVERY_RESOURCE_TYPES, "",
        (const char *const[][2]){{"/totalResults", "2"},
                                 {"/Resources/0/schemaExtensions/0/schema", URN_ENTERPRISE},
                                 {"/Resources/1/schema", URN_GROUP},
                                 {"/Resources/1/schemaExtensions", "null"},
                                 {nullptr}});
    expect_values(DISCOVERY_RESOURCE_TYPES, "Group",
                  (const char *const[][2]){{"/endpoint", "/Groups"},
                                           {"/meta/location", BASE "/ResourceTypes/Group"},
                                           {nullptr}});
}

Test(scim_discovery, schemas_list_the_table_without_common_attributes)
{
    expect_values(
        DISCOVERY_SCHEMAS, URN_USER,
        (const char *const[][2]){{"/attributes/0/name", "userName"},
                                 {"/attributes/0/uniqueness", "server"},
                                 {"/attributes/11/mutability", "writeOnly"},
                                 {"/attributes/12/subAttributes/2/canonicalValues/1", "home"},
                                 {"/attributes/17/mutability", "readOnly"},
                                 {"/attributes/20/subAttributes/0/type", "binary"},
                                 {"/attributes/21", "null"},
                                 {nullptr}});
    expect_values(DISCOVERY_SCHEMAS, "",
                  (const char *const[][2]){
                      {"/totalResults", "3"},
                      {"/Resources/1/attributes/1/subAttributes/1/referenceTypes/1", "Group"},
                      {"/Resources/1/attributes/0/uniqueness", "none"},
                      {"/Resources/2/attributes/5/name", "manager"},
                      {"/Resources/2/meta/location", BASE "/Schemas/" URN_ENTERPRISE},
                      {nullptr}});
}

Test(scim_discovery, a_long_base_fits_and_an_unknown_name_is_not_found)
{
    uint8_t memory[DISCOVERY_BYTES_MAX], base[1024];
    memset(base, '"', sizeof(base));
    struct writer out = writer_of(memory, sizeof(memory));
    struct json_error error;
    for (enum discovery_kind kind = DISCOVERY_CONFIG; kind <= DISCOVERY_SCHEMAS; kind++)
        cr_expect_not(
            scim_discover(&out, kind, bytes_of_text("EnterpriseUser"), bytes_of(base, 1)));
    cr_assert(scim_discover(&out, DISCOVERY_SCHEMAS, bytes_of_text(""), bytes_of(base, 1024)));
    cr_expect(!out.bad && json_check(writer_bytes(&out), &error) == 0);
}
