/* What filters and paths compile to, what they match, and how they are refused. */
#include "app/shared/timestamp.h"
#include "app/shared/scim/parse.h"
#include "raft/directory/protocol/document.h"
#include "tests/unit/raft/wal/fake_disk.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <criterion/criterion.h>

TestSuite(scim_parse, .timeout = 60);

#define ENT    URN_ENTERPRISE
#define CUSTOM "urn:example:scim:2.0:User"

/* --- the printer ------------------------------------------------------------------------------ */

static void print_name(struct writer *out, struct bytes extension, struct bytes name)
{
    put_raw(out, extension);
    put_text(out, extension.len > 0 && name.len > 0 ? ":" : "");
    put_raw(out, name);
}

static void print_test(struct writer *out, struct filter_node node)
{
    static const char *const sources[] = {"",
                                          "id",
                                          "meta.resourceType",
                                          "meta.version",
                                          "meta.created",
                                          "meta.lastModified",
                                          "members",
                                          "groups"};
    static const char *const operators[] = {" pr",  " eq ", " ne ", " co ", " sw ",
                                            " ew ", " gt ", " ge ", " lt ", " le "};
    put_text(out, sources[node.source]);
    print_name(out, node.extension, node.name);
    put_text(out, node.sub.len > 0 ? "." : "");
    put_raw(out, node.sub);
    put_text(out, operators[node.kind - FILTER_PR]);
    if (node.kind == FILTER_PR)
        return;
    struct reader in = reader_of(node.operand);
    struct writer value = writer_of(out->at, writer_room(out));
    if (node.type == FILTER_TIME)
        timestamp_add(&value, nullptr, json_get_u64(&in));
    else if (node.type <= FILTER_EXACT)
        json_put_string(&value, node.operand);
    else
        put_raw(&value, node.operand);
    out->bad |= value.bad;
    out->at = value.at;
}

/* Prints with no more parentheses than keep the shape of the tree. */
static void print_node(struct writer *out, struct filter_node node, enum filter_kind parent)
{
    if (node.kind >= FILTER_PR) {
        print_test(out, node);
        return;
    }
    bool grouped = node.kind == FILTER_NOT || parent <= node.kind;
    print_name(out, node.extension, node.name);
    put_text(out, node.kind == FILTER_NOT ? "not " : "");
    put_text(out, node.kind == FILTER_ANY ? "[" : grouped ? "(" : "");
    for (struct reader in = reader_of(node.operand); reader_left(&in) > 0;) {
        print_node(out, get_filter_node(&in), node.kind);
        if (reader_left(&in) > 0)
            put_text(out, node.kind == FILTER_AND ? " and " : " or ");
    }
    put_text(out, node.kind == FILTER_ANY ? "]" : grouped ? ")" : "");
}

static void print_filter(struct writer *out, struct bytes filter)
{
    struct reader in = reader_of(filter);
    print_node(out, get_filter_node(&in), FILTER_ANY);
}

/* --- filters ---------------------------------------------------------------------------------- */

static struct bytes compile(enum item_type type, const char *text, uint8_t *memory)
{
    struct writer out = writer_of(memory, FILTER_BYTES_MAX);
    struct scim_fault fault = {0};
    cr_assert(scim_parse_filter(type, bytes_of_text(text), &out, &fault), "%s\n%s", text,
              fault.detail);
    cr_assert(filter_valid(writer_bytes(&out)), "%s", text);
    return writer_bytes(&out);
}

static bool is_linked(const void *context, uint64_t resource, uint64_t ref)
{
    (void)context;
    return ref == 0 || ref == ref_of(ref_type(resource) == ITEM_USER ? ITEM_GROUP : ITEM_USER, 7);
}

/* User 7 and group g7, of which that user is the only member. */
static bool matches(enum item_type type, const char *text)
{
    static const char user[] =
        "{\"userName\":\"Örjan.O'Neil+1@example.org\",\"externalId\":\"ivarga\",\"active\":true,"
        "\"title\":\"a\\\\b \\\"c\\\" 😀\",\"nickName\":\"417\",\"name\":{\"givenName\":\"René\"},"
        "\"emails\":[{\"type\":\"work\",\"value\":\"w@x\"},{\"type\":\"home\",\"value\":\"h@y\"}],"
        "\"roles\":[{\"primary\":true,\"value\":\"Editor\"}],\"shoe\":\"Boot\","
        "\"" ENT "\":{\"department\":\"Tugs\",\"manager\":{\"value\":\"3\",\"$ref\":\"Users/3\"}},"
        "\"" CUSTOM "\":{\"level\":12,\"crew\":false}}";
    uint8_t memory[FILTER_BYTES_MAX];
    struct filter_subject subject = {
        .resource = {.ref = ref_of(type, 7),
                     .version = 40,
                     .created_ms = 1767225600000, /* 2026-01-01 */
                     .modified_ms = 1767225600500,
                     .document =
                         bytes_of_text(type == ITEM_USER ? user : "{\"displayName\":\"crew\"}")},
        .is_linked = is_linked};
    return filter_matches(compile(type, text, memory), &subject);
}

static void expect_matches(enum item_type type, const char *const (*cases)[2], size_t count)
{
    for (size_t i = 0; i < count; i++) {
        cr_expect(matches(type, cases[i][0]), "must match: %s", cases[i][0]);
        cr_expect_not(matches(type, cases[i][1]), "must not match: %s", cases[i][1]);
    }
}

Test(scim_parse, a_filter_means_what_the_rfc_says)
{
    static const char *const cases[][2] = {
        /* One that matches, and one that does not. */
        {"USERNAME Eq \"öRJAN.o'neil+1@EXAMPLE.org\"", "userName eq \"örjan\""},
        {"name.givenname eq \"rene\\u0301\"", "name.givenName eq \"rene\""},
        {"externalId eq \"ivarga\"", "externalId eq \"IVARGA\""},
        {"title eq \"a\\\\b \\\"c\\\" \\ud83d\\ude00\"", "title eq \"a or title pr\""},
        {"title pr or locale pr and locale pr", "(title pr or locale pr) and locale pr"},
        {"locale pr AND locale pr OR title pr", "locale pr and (locale pr or title pr)"},
        {"NOT(title pr)or title pr", "not (locale pr) and locale pr"},
        {" title\tsw \"A\" and title co \"B\" and shoe ew \"OT\" ", "title ew \"a\""},
        {"shoe gt \"a\" and shoe le \"boot\" and shoe ge \"BOOT\"", "shoe lt \"boot\""},
        {"title ne \"x\" and active ne false", "active eq false"},
        {"locale eq null and title ne null", "title eq null"},
        {"nickName ne \"null\"", "locale eq \"null\""},
        {"emails co \"@y\"", "emails co \"home\""},
        {"emails.type eq \"work\" and emails.value eq \"h@y\"",
         "emails[type eq \"work\" and value eq \"h@y\"]"},
        {"emails[not (type eq \"work\")] and name[givenName pr]", "emails[display pr]"},
        {URN_USER ":name.givenName pr", URN_GROUP ":title pr"},
        {"URN:IETF:params:scim:schemas:extension:enterprise:2.0:user:DEPARTMENT eq \"tugs\"",
         ENT ":division pr"},
        {ENT ":manager.$ref ew \"/3\"", ENT ":title pr"},
        {CUSTOM ":level gt 9 and " CUSTOM ":crew eq false", CUSTOM ":level eq \"12\""},
        {CUSTOM " pr and " ENT "[manager eq 3]", "urn:other:1.0 pr"},
        {"schemas eq \"" ENT "\" and schemas eq \"" URN_USER "\"", "schemas eq \"" URN_GROUP "\""},
        {"schemas pr and schemas ne \"title\"", "schemas ne \"" CUSTOM "\""},
        {"id eq \"7\" and meta pr and meta.location pr", "id eq \"07\""},
        {"meta.resourceType eq \"User\"", "meta.resourceType eq \"user\""},
        {"meta.version eq \"W/\\\"40\\\"\"", "meta.version eq \"40x\""},
        {"meta.created eq \"2026-01-01T01:00:00+01:00\"",
         "meta.created gt \"2026-01-01T00:00:00\""},
        {"meta.created lt \"2026-01-01T00:00:00.0005Z\"",
         "meta.created eq \"2026-01-01T00:00:00.0005Z\""},
        {"meta.created ne \"2026-01-01T00:00:00.000000001\"",
         "meta.created ge \"2026-01-01T01:00:00.000000001+01:00\""},
        {"meta.created eq \"2026-01-01T01:00:00.0000000+01:00\"",
         "meta.created le \"2025-12-31T23:59:59.9999Z\""},
        {"meta[lastModified gt \"2026-01-01T00:00:00.4Z\"]", "meta[version lt 5]"},
        {"meta.created gt \"0001-01-01T00:00:00Z\"", "meta.created lt \"1969-12-31T00:00:00Z\""},
        {"groups.value eq \"g7\" and groups pr", "groups eq \"g8\" or members pr"},
    };
    static const char *const groups[][2] = {
        {"displayName eq \"CREW\"", "displayName eq \"crew-2\" or userName pr"},
        {"members[value eq \"7\"]", "members[value eq \"8\"]"},
        {"members[value eq \"8\" or (value eq \"7\")]", "members.value eq \"g7\""},
        {"members ne \"8\"", "members.value ne \"7\""},
        {"members pr", "members eq null"},
    };
    expect_matches(ITEM_USER, cases, ARRAY_LEN(cases));
    expect_matches(ITEM_GROUP, groups, ARRAY_LEN(groups));
}

Test(scim_parse, a_filter_means_what_providers_mean)
{
    static const char *const cases[][2] = {
        {"id eq \"7\" and manager eq \"3\"", "id eq \"7\" and manager eq \"4\""},
        {"externalId eq ivarga", "externalId eq ivarg"},
        {"(userName eq örjan.o'neil+1@example.org)", "userName eq ines@example.org"},
        {"nickName eq 417 and id eq 7", "nickName eq 417.0"},
        {"emails[type eq \"work\"].Value eq \"w@x\"", "emails[type eq \"work\"].value eq \"h@y\""},
        {"roles[primary eq \"True\"].value pr", "active eq \"False\""},
        {ENT ".department eq \"Tugs\"", "department eq \"Barges\""},
    };
    static const char *const groups[][2] = {
        {"id eq \"g7\" and members eq \"7\"", "id eq \"g7\" and members eq \"8\""}};
    expect_matches(ITEM_USER, cases, ARRAY_LEN(cases));
    expect_matches(ITEM_GROUP, groups, ARRAY_LEN(groups));
}

static void expect_refused(const char *text, const char *detail)
{
    uint8_t memory[FILTER_BYTES_MAX];
    struct writer out = writer_of(memory, sizeof(memory));
    struct scim_fault fault;
    cr_assert_not(scim_parse_filter(ITEM_USER, bytes_of_text(text), &out, &fault), "%s", text);
    cr_expect(fault.status == 400 && strcmp(fault.type, "invalidFilter") == 0);
    cr_expect(strstr(fault.detail, detail) != nullptr, "%s\n%s", text, fault.detail);
    cr_expect(json_utf8_valid(bytes_of_text(fault.detail)));
}

Test(scim_parse, a_refusal_gives_the_position_and_what_was_expected)
{
    static const char *const cases[][2] = {
        {"", "position 1: expected the name of an attribute, but the filter ends"},
        {"userName like \"x\"", "position 10: expected an operator"},
        {"userName eq", "12: expected a string in double quotes"},
        {"userName eq 'x'", "13: expected a string in double quotes"},
        {"userName eq \xff", "but found `?`"},
        {"userName eq \"x", "13: expected a JSON string"},
        {"userName eq \"\\ud800\"", "13: expected a JSON string"},
        {"title eq \"ö\" x", "14: expected `and`, `or` or the end, but found `x`"},
        {"title pr and", "13: expected the name"},
        {"title pr andtitle pr", "10: expected `and`"},
        {"(title pr", "10: expected `and`, `or` or `)`"},
        {"emails[type pr)", "15: expected `and`, `or` or `]`"},
        {"not title pr", "5: expected `(`"},
        {"a[b[c pr]]", "4: expected no brackets"},
        {"title[value pr]", "6: expected brackets only"},
        {"title.x pr", "6: expected no sub-attribute"},
        {"a.b.c pr", "4: expected an operator"},
        {URN_USER " pr", "expected `:` and the name"},
        {"active gt true", "8: expected `eq`, `ne` or `pr` for a boolean"},
        {"emails[primary le \"True\"]", "16: expected `eq`, `ne` or `pr` for a boolean"},
        {"active eq \"yes\"", "11: expected true or false"},
        {"x509Certificates gt \"a\"", "18: expected no ordering"},
        {"title gt null", "7: expected `eq` or `ne`"},
        {"name eq \"x\"", "6: expected `pr` or a sub-attribute"},
        {"meta.created gt \"2026-02-30T00:00:00Z\"", "17: expected a time"},
        {"meta.created co \"2026\"", "14: expected `eq`"},
        {"meta.location eq \"x\"", "15: expected `pr`"},
        {"groups co \"g\"", "8: expected `eq`"},
        {"groups.display eq \"x\"", "1: expected `value`"},
        {"groups[value eq \"g1\" and value eq \"g2\"]", "22: expected only `value eq`"},
        {"groups[not (value eq \"g1\")]", "8: expected only `value eq`"},
        {"groups[value ne \"g1\"]", "8: expected only `value eq`"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        expect_refused(cases[i][0], cases[i][1]);
}

static const char *repeated(char *memory, size_t size, const char *const parts[3], size_t count)
{
    struct writer out = writer_of(memory, size);
    for (size_t i = 0; i < 2 * count + 1; i++)
        put_text(&out, parts[(i >= count) + (i > count)]);
    put_u8(&out, 0);
    cr_assert_not(out.bad);
    return memory;
}

Test(scim_parse, depth_and_length_are_limited_but_a_chain_is_not_deep)
{
    static const char *const nest[] = {"a pr or a pr and not (", "title eq null", ")"};
    static const char *const chain[] = {"(a pr) or ", "title       pr  ", ""};
    static const char *const largest[] = {"manager eq null or ", "id pr", ""};
    char text[8192];
    cr_expect_not(matches(ITEM_USER, repeated(text, sizeof(text), nest, 16)));
    expect_refused(repeated(text, sizeof(text), nest, 17), "at most 16 levels");
    cr_expect(matches(ITEM_USER, repeated(text, sizeof(text), largest, 215)));
    cr_expect(matches(ITEM_USER, repeated(text, sizeof(text), chain, 408)));
    cr_assert_eq(strlen(text), FILTER_TEXT_BYTES_MAX);
    memcpy(text + FILTER_TEXT_BYTES_MAX, " ", 2);
    expect_refused(text, "position 4097: expected the end after at most 4096 bytes");
}

/* --- paths ------------------------------------------------------------------------------------ */

Test(scim_parse, a_path_is_spelled_as_in_the_table_or_refused)
{
    static const char *const cases[][2] = {
        {"NAME.givenname", "|name||givenName"},
        {"emails[TYPE eq \"Other\"].Value", "|emails|type eq \"other\"|value"},
        {"roles[primary eq \"True\"].value", "|roles|primary eq true|value"},
        {URN_USER ":title", "|title||"},
        {"Manager", ENT "|manager||"},
        {ENT ":manager.$REF", ENT "|manager||$ref"},
        {ENT, ENT "|||"},
        {URN_USER, "|||"},
        {CUSTOM, CUSTOM "|||"},
        {CUSTOM ":Tags[k eq \"a:b]\"].V", CUSTOM "|Tags|k eq \"a:b]\"|V"},
        {"groups[value eq \"g1\"]", "|groups|value eq \"g1\"|"},
        {"", "invalidPath path, position 1:"},
        {"name.", "invalidPath path, position 6:"},
        {"title x", "invalidPath path, position 7:"},
        {"emails[type pr]value", "invalidPath path, position 16:"},
        {"emails.type[value pr]", "invalidPath path, position 12:"},
        {"emails[type is \"x\"]", "invalidFilter path, position 13:"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        char memory[512], text[512] = "";
        struct writer filter = writer_of(memory, SCIM_PATH_BYTES(strlen(cases[i][0])));
        struct writer out = writer_of(text, sizeof(text) - 1);
        struct scim_path path;
        struct scim_fault fault;
        if (!scim_parse_path(ITEM_USER, bytes_of_text(cases[i][0]), &filter, &path, &fault)) {
            snprintf(text, sizeof(text), "%s %s", fault.type, fault.detail);
            cr_expect(bytes_begin(bytes_of_text(text), cases[i][1]), "%s: %s", cases[i][0], text);
            continue;
        }
        put_raw(&out, path.extension);
        put_u8(&out, '|');
        put_raw(&out, path.name);
        put_u8(&out, '|');
        if (path.filter.len > 0)
            print_filter(&out, path.filter);
        put_u8(&out, '|');
        put_raw(&out, path.sub);
        cr_expect_str_eq(text, cases[i][1]);
    }
}

Test(scim_parse, only_a_path_on_members_may_be_long)
{
    static char text[1 << 20];
    static uint8_t memory[SCIM_PATH_BYTES(sizeof(text))];
    static const char *const chain[] = {"value eq \"7\" or ", "value eq \"g8\"]", ""};
    snprintf(text, sizeof(text), "members[");
    repeated(text + 8, sizeof(text) - 8, chain, 50000);
    struct writer out = writer_of(memory, sizeof(memory));
    struct scim_path path;
    struct scim_fault fault;
    cr_assert(scim_parse_path(ITEM_GROUP, bytes_of_text(text), &out, &path, &fault));
    struct reader in = reader_of(path.filter);
    struct filter_node node = get_filter_node(&in);
    cr_assert(node.kind == FILTER_OR && reader_done(&in));
    size_t count = 0;
    for (in = reader_of(node.operand); reader_left(&in) > 0; count++)
        if (get_filter_node(&in).kind != FILTER_EQ)
            break;
    cr_expect_eq(count, 50001);
    cr_expect_not(scim_parse_path(ITEM_USER, bytes_of_text(text), &out, &path, &fault));
    out = writer_of(memory, 1000);
    cr_expect_not(scim_parse_path(ITEM_GROUP, bytes_of_text(text), &out, &path, &fault));
    cr_expect(strstr(fault.detail, "fewer comparisons") != nullptr);
}

/* --- print, then parse ------------------------------------------------------------------------ */

#define DRAW(random, list) (list)[fake_random(random) % ARRAY_LEN(list)]

static void draw_test(struct writer *out, uint64_t *random, bool inside)
{
    static const char *const names[] = {
        "userName", "externalId", "NAME.givenName", "emails",           "manager",
        "id",       "shoe.size",  ENT ":division",  CUSTOM ":Level",    URN_USER ":title",
        "a-b_c",    "photos",     "manager.$ref",   "meta.resourceType"};
    static const char *const inner[] = {"value", "TYPE", "$ref", "other.sub"};
    static const char *const operators[] = {" eq ", " NE ", " co ", " sw ", " ew ",
                                            " gt ", " ge ", " Lt ", " le "};
    static const char *const texts[] = {"\"\"",
                                        "\"Straße\"",
                                        "\"\\\"\\\\\\/\\n\\u0000\"",
                                        "\"e\\u0301\\ud83d\\ude00\"",
                                        "\"null\"",
                                        "\"12\"",
                                        "\") or ]\"",
                                        "bare@x"};
    static const char *const others[] = {" pr", " eq null", " ne null", " ge -1.5e3", " eq True"};
    static const char *const whole[] = {"active eq \"False\"",
                                        "groups ne \"g1\"",
                                        "groups[value eq g1 or value eq g2]",
                                        "schemas pr",
                                        "meta.version ge \"W/7\"",
                                        "meta.created lt 2026-03-01T01:02:03.04Z",
                                        "meta[version pr]",
                                        "emails.primary eq false",
                                        "roles[primary ne False or primary eq false]",
                                        "urn:x:keys.primary ne false",
                                        (CUSTOM ":Group eq 7"),
                                        "urn:x:1.0:user:custom:User pr",
                                        "schemas ne \"urn:example:crew:1.0\""};
    uint64_t shape = fake_random(random) % 4;
    if (shape == 0 && !inside) {
        put_text(out, DRAW(random, whole));
        return;
    }
    put_text(out, inside ? DRAW(random, inner) : DRAW(random, names));
    put_text(out, shape == 1 ? DRAW(random, others) : DRAW(random, operators));
    put_text(out, shape == 1 ? "" : DRAW(random, texts));
}

static void draw_filter(struct writer *out, uint64_t *random, unsigned depth, bool inside)
{
    static const char *const plurals[] = {"emails[", "Roles[", CUSTOM ":tags["};
    for (uint64_t left = 1 + fake_random(random) % 3; left > 0; left--) {
        uint64_t shape = depth == 0 ? 9 : fake_random(random) % 6;
        if (shape <= 1) {
            put_text(out, shape == 0 ? "(" : "not (");
            draw_filter(out, random, depth - 1, inside);
            put_text(out, ")");
        } else if (shape == 2 && !inside) {
            put_text(out, DRAW(random, plurals));
            draw_filter(out, random, depth - 1, true);
            put_text(out, fake_random(random) % 2 ? "]" : "].value eq \"X\"");
        } else {
            draw_test(out, random, inside);
        }
        put_text(out, left == 1 ? "" : fake_random(random) % 2 ? " and " : " Or ");
    }
}

Test(scim_parse, printing_and_parsing_again_is_the_identity)
{
    static uint8_t first[FILTER_BYTES_MAX], second[FILTER_BYTES_MAX];
    for (uint64_t seed = 1; seed <= 5000; seed++) {
        char text[FILTER_TEXT_BYTES_MAX + 1] = "", printed[FILTER_TEXT_BYTES_MAX + 1] = "";
        struct writer out = writer_of(text, sizeof(text) - 1);
        draw_filter(&out, &(uint64_t){seed}, 3, false);
        struct bytes compiled = compile(ITEM_USER, text, first);
        out = writer_of(printed, sizeof(printed) - 1);
        print_filter(&out, compiled);
        cr_assert(bytes_equal(compiled, compile(ITEM_USER, printed, second)), "seed %u\n%s\n%s",
                  (unsigned)seed, text, printed);
    }
}

/* compile_tree.c relies on this, and does not parse such names. */
Test(scim_parse, the_name_of_a_core_attribute_is_the_path_to_it)
{
    for (enum item_type type = ITEM_USER; type <= ITEM_GROUP; type++) {
        const struct attribute *at = attributes_of(type, (struct bytes){0});
        for (; at->name != nullptr; at++) {
            struct scim_path path;
            struct writer none = writer_of(&path, 0);
            cr_assert(scim_parse_path(type, bytes_of_text(at->name), &none, &path, nullptr));
            cr_assert(path.attribute == at && path.extension.len + path.sub.len == 0);
        }
    }
}
