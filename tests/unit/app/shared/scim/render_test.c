#include "app/shared/scim/render.h"

#include "app/shared/scim/attributes.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#define BASE   "https://h/scim/v2"
#define CUSTOM "urn:example:1.0:Crew"
#define ANN                                                                                       \
    "\"userName\":\"ann\",\"name\":{\"givenName\":\"Ann\",\"familyName\":\"Lee\"},"               \
    "\"emails\":[{\"value\":\"a@h\"},{\"value\":\"b@h\",\"type\":\"work\"},{\"value\":\"c@h\"}]," \
    "\"" URN_ENTERPRISE "\":{\"department\":\"Tugs\",\"manager\":{\"value\":\"3\"}},"             \
    "\"" CUSTOM "\":{\"rank\":2}"
#define PLAIN         "{\"schemas\":[\"" URN_USER "\"],\"id\":\"7\""
#define EXTENDED(urn) "{\"schemas\":[\"" URN_USER "\",\"" urn "\"],\"id\":\"7\",\"" urn "\":"

static uint8_t store[RENDER_BYTES_MAX + 1];

static const char *text_of(struct writer *out)
{
    put_u8(out, 0);
    cr_assert(!out->bad);
    return (const char *)out->start;
}

static struct resource resource_of(enum item_type type, const char *document)
{
    return (struct resource){
        .ref = ref_of(type, 7), .version = 12, .document = bytes_of_text(document)};
}

static struct rendering rendering_of(const char *attributes, const char *excluded)
{
    struct rendering rendering = {.base = bytes_of_text(BASE)};
    cr_assert(projection_add(&rendering.projection, bytes_of_text(attributes), false));
    cr_assert(projection_add(&rendering.projection, bytes_of_text(excluded), true));
    return rendering;
}

/* Renders a resource with links to the groups 1 and 2. */
static const char *rendered(struct resource resource, const char *attributes, const char *excluded)
{
    struct rendering rendering = rendering_of(attributes, excluded);
    struct writer out = writer_of(store, sizeof(store));
    struct bytes display = bytes_of_text(ref_type(resource.ref) == ITEM_USER ? "\"A\"" : "");
    render_open(&out, &rendering, &resource);
    for (uint64_t id = 1; id <= 2; id++)
        render_link(&out, &rendering, &(struct resource_link){ref_of(ITEM_GROUP, id), display});
    render_close(&out, &rendering);
    return text_of(&out);
}

Test(render, adds_schemas_id_and_meta)
{
    struct resource ann = resource_of(ITEM_USER, "{" ANN "}");
    ann.created_ms = 1000;
    ann.modified_ms = 86400001;
    struct writer out = writer_of(store, sizeof(store));
    scim_render(&out, &ann, bytes_of_text(BASE));
    cr_assert_str_eq(text_of(&out),
                     "{\"schemas\":[\"" URN_USER "\",\"" URN_ENTERPRISE "\",\"" CUSTOM "\"],"
                     "\"id\":\"7\"," ANN ",\"meta\":{\"resourceType\":\"User\","
                     "\"created\":\"1970-01-01T00:00:01Z\","
                     "\"lastModified\":\"1970-01-02T00:00:00.001Z\",\"version\":\"W/\\\"12\\\"\","
                     "\"location\":\"" BASE "/Users/7\"}}");
}

Test(render, leaves_out_unknown_times_and_location)
{
    struct resource group = resource_of(ITEM_GROUP, "{}");
    struct writer out = writer_of(store, sizeof(store));
    scim_render(&out, &group, bytes_of_text(""));
    cr_assert_str_eq(text_of(&out), "{\"schemas\":[\"" URN_GROUP "\"],\"id\":\"g7\",\"meta\":{"
                                    "\"resourceType\":\"Group\",\"version\":\"W/\\\"12\\\"\"}}");
}

Test(render, shows_what_the_projection_names)
{
    static const char *const rows[][3] = {
        {"id", "", PLAIN "}"},
        {"user,userNameX,userName.x,name.x,emails.x,groups.x,nothing", "id,schemas", PLAIN "}"},
        {"userNameX", "", PLAIN "}"},
        {" USERNAME ,,", "", PLAIN ",\"userName\":\"ann\"}"},
        {URN_USER ":name.GivenName", "", PLAIN ",\"name\":{\"givenName\":\"Ann\"}}"},
        {URN_GROUP ":userName", "", PLAIN "}"},
        {"name", "name.givenName", PLAIN ",\"name\":{\"familyName\":\"Lee\"}}"},
        {"name.givenName,name", "name.familyName,name.givenName", PLAIN "}"},
        {"emails.type", "", PLAIN ",\"emails\":[{\"type\":\"work\"}]}"},
        {"meta.version", "", PLAIN ",\"meta\":{\"version\":\"W/\\\"12\\\"\"}}"},
        {URN_ENTERPRISE ":manager.value", "",
         EXTENDED(URN_ENTERPRISE) "{\"manager\":{\"value\":\"3\"}}}"},
        {"department", "", EXTENDED(URN_ENTERPRISE) "{\"department\":\"Tugs\"}}"},
        {CUSTOM, "", EXTENDED(CUSTOM) "{\"rank\":2}}"},
        {"", "userName,name,emails,meta,groups," URN_ENTERPRISE, EXTENDED(CUSTOM) "{\"rank\":2}}"},
        {URN_USER, "name,emails,meta,groups", PLAIN ",\"userName\":\"ann\"}"},
        {"groups.display", "",
         PLAIN ",\"groups\":[{\"display\":\"\\\"A\\\"\"},{\"display\":\"\\\"A\\\"\"}]}"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        const char *text = rendered(resource_of(ITEM_USER, "{" ANN "}"), rows[i][0], rows[i][1]);
        cr_expect_str_eq(text, rows[i][2], "%s without %s: %s", rows[i][0], rows[i][1], text);
    }
}

Test(render, gives_members_their_type_and_url)
{
    cr_assert_str_eq(rendered(resource_of(ITEM_GROUP, "{}"), "", "meta"),
                     "{\"schemas\":[\"" URN_GROUP "\"],\"id\":\"g7\",\"members\":["
                     "{\"value\":\"g1\",\"type\":\"Group\",\"$ref\":\"" BASE "/Groups/g1\"},"
                     "{\"value\":\"g2\",\"type\":\"Group\",\"$ref\":\"" BASE "/Groups/g2\"}]}");
}

Test(render, needs_no_members_if_they_are_not_shown)
{
    static const struct {
        const char *attributes, *excluded;
        bool shown;
    } rows[] = {
        {"", "", true},
        {"members.value", "", true},
        {"", "members.type,groups", true},
        {"displayName", "", false},
        {"", "Members", false},
        {"members", URN_GROUP ":members", false},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct rendering rendering = rendering_of(rows[i].attributes, rows[i].excluded);
        cr_expect(projection_shows_links(&rendering.projection, ITEM_GROUP) == rows[i].shown,
                  "row %zu", i);
    }
}

Test(render, refuses_too_many_names)
{
    struct projection projection = {0};
    for (unsigned i = 0; i < PROJECTION_NAMES_MAX; i++)
        cr_assert(projection_add(&projection, bytes_of_text("a"), false));
    cr_assert_not(projection_add(&projection, bytes_of_text("a"), true));
}

/* Each name of an extension is written twice. */
Test(render, has_room_for_a_document_of_extensions)
{
    static char document[RESOURCE_DOCUMENT_BYTES_MAX + 1];
    static uint8_t base[RENDER_BASE_BYTES_MAX];
    memset(base, 'b', sizeof(base));
    snprintf(document, sizeof(document), "{\"urn:%0*d\":{\"a\":1}}",
             (int)RESOURCE_DOCUMENT_BYTES_MAX - 16, 0);
    struct resource resource = resource_of(ITEM_USER, document);
    resource.created_ms = resource.modified_ms = 1;
    struct writer out = writer_of(store, RENDER_BYTES_MAX);
    scim_render(&out, &resource, bytes_of(base, sizeof(base)));
    cr_assert(!out.bad && writer_len(&out) > 2 * (size_t)RESOURCE_DOCUMENT_BYTES_MAX);
}

Test(render, finds_a_name_at_any_place_among_the_most_names)
{
    static const char *const others[] = {"name-",        "NAME.given", "nam.",
                                         "emails.type.", "name_",      (URN_USER ":name.z")};
    for (unsigned place = 0; place < PROJECTION_NAMES_MAX - 2; place++) {
        char names[8192];
        struct writer out = writer_of(names, sizeof(names));
        for (unsigned i = 0; i < PROJECTION_NAMES_MAX - 2; i++) {
            put_text(&out, others[i % ARRAY_LEN(others)]);
            put_decimal(&out, i);
            put_text(&out, i == place ? ",Name," : ",");
        }
        const char *text =
            rendered(resource_of(ITEM_USER, "{" ANN "}"), text_of(&out), "name.givenName");
        cr_expect_str_eq(text, PLAIN ",\"name\":{\"familyName\":\"Lee\"}}", "%u: %s", place, text);
    }
}
