/*
 * Parses SCIM filters and attribute paths with this grammar:
 *
 *     filter  = and *("or" and)
 *     and     = factor *("and" factor)
 *     factor  = ["not"] "(" filter ")" / name test / name "[" filter "]" ["." sub test]
 *     test    = "pr" / operator value
 *     name    = [URN ":"] attribute ["." sub]
 *     path    = name / name "[" filter "]" ["." sub]
 *
 * Brackets do not nest, and a name inside them is that of a sub-attribute. The parser writes a
 * node's operand first, and then inserts the node before it. A chain of `and` or `or` is one node.
 */
#include "app/shared/scim/parse.h"

#include "app/shared/timestamp.h"
#include "app/shared/scim/quirks.h"
#include "app/shared/scim/urn.h"
#include "raft/base/json.h"
#include "raft/directory/protocol/fold.h"

#include <ctype.h>
#include <string.h>

#define QUOTED_BYTES_MAX 60 /* the most input that an error message quotes */

struct scim_parser {
    enum item_type type;
    struct bytes text;
    size_t at;
    unsigned depth;
    bool is_path, keeps_case;
    const struct scim_path *outer; /* inside brackets, the attribute before them */
    struct writer *out;
    struct scim_fault *fault;
};

/* --- tokens ----------------------------------------------------------------------------------- */

static int peek(const struct scim_parser *p)
{
    return p->at < p->text.len ? p->text.at[p->at] : -1;
}

static bool take(struct scim_parser *p, int byte)
{
    bool found = peek(p) == byte;
    p->at += found;
    return found;
}

static void skip_space(struct scim_parser *p)
{
    while (isspace(peek(p)))
        p->at++;
}

/* Returns the bytes before the next space, control character, bracket or quote. */
static struct bytes peek_word(const struct scim_parser *p)
{
    struct bytes rest = bytes_from(p->text, p->at);
    return bytes_of(rest.at, quirk_unquoted(rest));
}

static bool take_word(struct scim_parser *p, const char *word)
{
    skip_space(p);
    struct bytes rest = bytes_from(p->text, p->at);
    size_t len = strlen(word);
    if (rest.len < len || (rest.at[0] | 0x20) != word[0])
        return false;
    rest.len = rest.len > len ? len + 1 : len; /* The rest of a longer word is not read. */
    bool found = attribute_name_is(bytes_of(rest.at, quirk_unquoted(rest)), word);
    p->at += found ? len : 0;
    return found;
}

/* Reports a syntax error at the current position, in characters from 1, and returns false. */
static bool expected(const struct scim_parser *p, const char *what)
{
    if (p->fault == nullptr)
        return false;
    struct bytes rest = bytes_from(p->text, p->at);
    size_t position = 1;
    for (size_t i = 0; i < p->at; i++)
        position += (p->text.at[i] & 0xC0) != 0x80;
    const char *type = p->is_path && p->outer == nullptr ? "invalidPath" : "invalidFilter";
    const char *noun = p->is_path ? "path" : "filter";
    if (rest.len == 0)
        return scim_refuse(p->fault, type, "%s, position %zu: expected %s, but the %s ends", noun,
                           position, what, noun);
    int quoted = rest.len < QUOTED_BYTES_MAX ? (int)rest.len : QUOTED_BYTES_MAX;
    return scim_refuse(p->fault, type, "%s, position %zu: expected %s" SCIM_FAULT_QUOTE "%.*s`",
                       noun, position, what, quoted, (const char *)rest.at);
}

static bool expected_at(struct scim_parser *p, size_t at, const char *what)
{
    p->at = at;
    return expected(p, what);
}

/* --- names ------------------------------------------------------------------------------------ */

static bool is_simple(const struct attribute *attribute)
{
    return attribute != nullptr && attribute->type != ATTRIBUTE_COMPLEX;
}

static bool parse_attribute(struct scim_parser *p, const struct attribute *list,
                            struct bytes *ret_name, const struct attribute **ret_attribute)
{
    size_t start = p->at;
    (void)take(p, '$');
    if (!isalpha(peek(p)))
        return expected_at(p, start, "the name of an attribute");
    while (isalnum(peek(p)) || peek(p) == '-' || peek(p) == '_')
        p->at++;
    struct bytes name = bytes_of(p->text.at + start, p->at - start);
    *ret_attribute = attribute_find(list, name);
    *ret_name = *ret_attribute != nullptr ? bytes_of_text((*ret_attribute)->name) : name;
    return true;
}

static bool parse_sub(struct scim_parser *p, struct scim_path *path)
{
    if (peek(p) != '.')
        return true;
    if (is_simple(path->attribute))
        return expected(p, "no sub-attribute of an attribute that is not complex");
    p->at++;
    return parse_attribute(p, path->attribute != nullptr ? path->attribute->sub : nullptr,
                           &path->sub, &path->sub_attribute);
}

static bool is_core(const struct scim_parser *p, struct bytes urn)
{
    return attribute_name_is(urn, p->type == ITEM_USER ? URN_USER : URN_GROUP);
}

/* Parses `[URN:]attribute[.sub]` into `path`, which must be zeroed. If the input is only a URN,
 * `path->name` stays empty. */
static bool parse_name(struct scim_parser *p, struct scim_path *path)
{
    struct bytes word = peek_word(p), urn = urn_of(word);
    if (attribute_name_is(urn, URN_ENTERPRISE))
        path->extension = bytes_of_text(URN_ENTERPRISE);
    else if (!is_core(p, urn))
        path->extension = urn;
    /* Ping's SDK names a whole schema by its URN and a final colon. */
    bool has_final_colon = urn.len > 0 && urn.len + 1 == word.len && word.at[urn.len] == ':' &&
                           memchr(urn.at, ':', urn.len) != nullptr;
    if (has_final_colon || (urn.len > 0 && urn.len == word.len)) {
        p->at += word.len;
        return true;
    }
    p->at += urn.len + (urn.len > 0);
    if (!parse_attribute(p, attributes_of(p->type, path->extension), &path->name, &path->attribute))
        return false;
    const char *implied =
        path->extension.len == 0 ? quirk_extension_of(p->type, path->name) : nullptr;
    if (implied != nullptr) {
        path->extension = bytes_of_text(implied);
        path->attribute = attribute_find(attributes_of(p->type, path->extension), path->name);
        path->name = bytes_of_text(path->attribute->name);
    }
    return parse_sub(p, path);
}

static bool is_named(const struct attribute *attribute, const char *name)
{
    return attribute != nullptr && strcmp(attribute->name, name) == 0;
}

/* Returns true for `members` and `groups` in a filter. Memberships are stored outside the document,
 * and can only be looked up by id. */
static bool is_link(const struct scim_parser *p, const struct scim_path *path)
{
    return !p->is_path && path != nullptr &&
           (is_named(path->attribute, "members") || is_named(path->attribute, "groups"));
}

/* Returns true for `members`, `groups` and `meta` in a filter. Their sub-attributes are not part of
 * the stored JSON document. */
static bool is_derived(const struct scim_parser *p, const struct scim_path *path)
{
    return is_link(p, path) || (!p->is_path && is_named(path->attribute, "meta"));
}

/* --- tests of one attribute ------------------------------------------------------------------- */

/* Inserts a filter node at `start`. The output from `start` on becomes the node's operand. */
static bool wrap(struct scim_parser *p, uint8_t *start, struct filter_node node)
{
    size_t len = writer_since(p->out, start).len;
    put_filter_node(p->out, node);
    if (p->out->bad)
        return expected(p, "fewer comparisons");
    size_t head_len = writer_since(p->out, start).len - len;
    memmove(start + head_len, start, len);
    struct writer head = writer_of(start, head_len);
    put_filter_node(&head, node);
    head.at -= sizeof(uint32_t); /* The length of the operand is the last field. */
    put_u32(&head, (uint32_t)len);
    return true;
}

static bool put_presence(struct scim_parser *p, struct filter_node node, bool present)
{
    uint8_t *start = p->out->at;
    node.kind = FILTER_PR;
    return wrap(p, start, node) &&
           (present || wrap(p, start, (struct filter_node){.kind = FILTER_NOT}));
}

/* Writes a filter that matches every resource if `value` is true, and none if it is false. */
static bool put_constant(struct scim_parser *p, bool value)
{
    return put_presence(p, (struct filter_node){.source = FILTER_ID}, value);
}

struct scim_value {
    size_t at;
    bool quoted;
    struct bytes text;
};

static bool parse_value(struct scim_parser *p, struct writer *texts, struct scim_value *ret_value)
{
    skip_space(p);
    struct scim_value value = {.at = p->at, .quoted = peek(p) == '"'};
    struct bytes rest = bytes_from(p->text, p->at);
    struct reader in = reader_of(rest);
    if (value.quoted)
        json_get_string(&in, texts);
    value.text = value.quoted ? writer_bytes(texts) : get_raw(&in, quirk_unquoted(rest));
    if (in.bad)
        return expected(p, "a JSON string with valid escapes and a closing quote");
    if (!value.quoted && (value.text.len == 0 || peek(p) == '\'' || !json_utf8_valid(value.text)))
        return expected(p, "a string in double quotes, a number, true, false or null");
    p->at += rest.len - reader_left(&in);
    *ret_value = value;
    return true;
}

/* Reads an xsd:dateTime, which may lack a zone. A time before 1970 becomes 0. */
static bool read_time(struct bytes text, uint64_t *ret_ms)
{
    uint8_t copy[64];
    if (text.len < 4 || text.len >= sizeof(copy))
        return false;
    memcpy(copy, text.at, text.len);
    copy[text.len] = 'Z';
    struct bytes plain = bytes_of(copy, text.len), zoned = bytes_of(copy, text.len + 1);
    if (timestamp_read(plain, ret_ms) || timestamp_read(zoned, ret_ms))
        return true;
    if (memcmp(copy, "1970", 4) > 0 || !isdigit(copy[0]) || !isdigit(copy[1]))
        return false;
    copy[0] = '2'; /* timestamp_read refuses years before 1970, so validate it as 20xx. */
    copy[1] = '0';
    uint64_t moved_ms;
    *ret_ms = 0;
    return timestamp_read(plain, &moved_ms) || timestamp_read(zoned, &moved_ms);
}

/* Returns the number in an ETag, or 0, which is no resource's version. */
static uint64_t read_version(struct bytes tag)
{
    tag = bytes_from(tag, bytes_begin(tag, "W/") ? 2 : 0);
    if (tag.len >= 2 && tag.at[0] == '"' && tag.at[tag.len - 1] == '"')
        tag = bytes_of(tag.at + 1, tag.len - 2);
    struct reader in = reader_of(tag);
    uint64_t version = json_get_u64(&in);
    return reader_done(&in) ? version : 0;
}

/* Returns the type of a comparison: the attribute's type or, if that is unknown, the value's. */
static enum filter_type type_of(const struct attribute *attribute, struct scim_value value)
{
    struct json_error error;
    bool truth;
    if (attribute == nullptr && !value.quoted && quirk_boolean(value.text, &truth))
        return FILTER_BOOLEAN;
    if (attribute == nullptr && !value.quoted && !bytes_begin(value.text, "{") &&
        json_check(value.text, &error) == 0)
        return FILTER_NUMBER;
    if (attribute == nullptr)
        return FILTER_CASELESS;
    if (attribute->type == ATTRIBUTE_BOOLEAN)
        return FILTER_BOOLEAN;
    if (attribute->type == ATTRIBUTE_TIME)
        return FILTER_TIME;
    return attribute->flags & ATTRIBUTE_CASE_EXACT ? FILTER_EXACT : FILTER_CASELESS;
}

static bool put_operand(struct scim_parser *p, struct filter_node node, struct scim_value value)
{
    bool truth;
    uint64_t ms;
    if (node.source == FILTER_VERSION) {
        put_decimal(p->out, read_version(value.text));
    } else if (node.type == FILTER_BOOLEAN) {
        if (!quirk_boolean(value.text, &truth))
            return expected_at(p, value.at, "true or false");
        put_text(p->out, truth ? "true" : "false");
    } else if (node.type == FILTER_TIME) {
        if (!read_time(value.text, &ms))
            return expected_at(p, value.at, "a time such as \"2026-01-31T12:00:00Z\"");
        put_decimal(p->out, ms);
        if (timestamp_is_cut(value.text)) /* The time is between two whole milliseconds. */
            put_text(p->out, ".5");
    } else if (node.type == FILTER_CASELESS && !p->keeps_case) {
        fold_put(p->out, value.text); /* If this overflows `p->out`, wrap reports it. */
    } else {
        put_raw(p->out, value.text);
    }
    return true;
}

/* Returns nullptr if the node's operator is valid for the attribute. Otherwise returns a
 * description of the valid operators, for the error message. */
static const char *operator_misfit(struct filter_node node, const struct attribute *attribute)
{
    bool is_row = node.source == FILTER_MEMBERS || node.source == FILTER_GROUPS;
    if (node.kind <= FILTER_NE)
        return nullptr;
    if (node.type == FILTER_BOOLEAN)
        return "`eq`, `ne` or `pr` for a boolean";
    if (is_row || is_named(attribute, "schemas"))
        return "`eq`, `ne` or `pr` for this attribute";
    if (node.kind >= FILTER_GT)
        return attribute != nullptr && attribute->type == ATTRIBUTE_BINARY
                   ? "no ordering operator for a binary value"
                   : nullptr;
    return node.type == FILTER_NUMBER || node.type == FILTER_TIME
               ? "`eq`, `ne`, `gt`, `ge`, `lt` or `le` for a number or a time"
               : nullptr;
}

/* Returns a filter node for the path. `sources` lists the attributes that are stored outside the
 * JSON document, and so have their own enum filter_source. */
static struct filter_node node_of(const struct scim_parser *p, const struct scim_path *path)
{
    static const struct {
        const char *name, *sub;
        enum filter_source source;
    } sources[] = {
        {"id", nullptr, FILTER_ID},
        {"meta", "resourceType", FILTER_RESOURCE_TYPE},
        {"meta", "version", FILTER_VERSION},
        {"meta", "created", FILTER_CREATED},
        {"meta", "lastModified", FILTER_MODIFIED},
        {"members", nullptr, FILTER_MEMBERS},
        {"groups", nullptr, FILTER_GROUPS},
    };
    for (size_t i = 0; i < ARRAY_LEN(sources) && !p->is_path; i++)
        if (is_named(path->attribute, sources[i].name) &&
            (sources[i].sub == nullptr || is_named(path->sub_attribute, sources[i].sub)))
            return (struct filter_node){.source = (uint8_t)sources[i].source};
    return (struct filter_node){.extension = path->extension, .name = path->name, .sub = path->sub};
}

static bool put_pr(struct scim_parser *p, const struct scim_path *path, bool present)
{
    if (is_named(path->attribute, "schemas") || is_named(path->sub_attribute, "location") ||
        (is_named(path->attribute, "meta") && path->sub.len == 0))
        return put_constant(p, present);
    return put_presence(p, node_of(p, path), present);
}

static bool put_comparison(struct scim_parser *p, struct filter_node node, struct scim_value value)
{
    uint8_t *start = p->out->at;
    return put_operand(p, node, value) && wrap(p, start, node);
}

/* A missing `primary` means false (RFC 7643 §2.4), so `eq false` is compiled as `ne true`, and `ne
 * false` as `eq true`. */
static bool put_not_primary(struct scim_parser *p, struct filter_node node)
{
    uint8_t *start = p->out->at;
    struct filter_node test = {.type = FILTER_BOOLEAN, .name = bytes_of_text("primary")};
    test.kind = node.kind == FILTER_EQ ? FILTER_NE : FILTER_EQ;
    struct filter_node any = {.kind = FILTER_ANY, .extension = node.extension, .name = node.name};
    return put_comparison(p, test, (struct scim_value){.text = bytes_of_text("true")}) &&
           (node.sub.len == 0 || wrap(p, start, any));
}

/* Writes a comparison with the `value` of a role that quirk_role has decoded. In a filter with
 * brackets, such as `roles[value eq "…"]`, the role's extra fields are compared too. A stored
 * element that lacks an extra field still counts as equal, because release 0.4.0 did not store
 * these fields. */
static bool put_role(struct scim_parser *p, struct filter_node node, const struct quirk_role *role)
{
    uint8_t *start = p->out->at;
    if (!put_comparison(p, node, (struct scim_value){.text = role->value}))
        return false;
    if (p->outer == nullptr || role->count == 0)
        return true;
    bool equals = node.kind == FILTER_EQ;
    for (const struct quirk_extra *at = role->extras; at < role->extras + role->count; at++) {
        uint8_t *pair = p->out->at;
        put_filter_node(p->out, (struct filter_node){.kind = node.kind,
                                                     .type = (uint8_t)at->type,
                                                     .name = at->name,
                                                     .operand = at->text});
        if (!put_presence(p, (struct filter_node){.name = at->name}, !equals) ||
            !wrap(p, pair, (struct filter_node){.kind = equals ? FILTER_OR : FILTER_AND}))
            return false;
    }
    return wrap(p, start, (struct filter_node){.kind = equals ? FILTER_AND : FILTER_OR});
}

/* Writes a comparison, with two special cases. A comparison of `primary` with false goes to
 * put_not_primary. A role that was sent as JSON inside a string (see quirk_role) is compared both
 * in decoded form and as the raw string, because release 0.3.0 stored roles without decoding
 * them. */
static bool put_meaning(struct scim_parser *p, const struct scim_path *path,
                        struct filter_node node, struct scim_value value)
{
    uint8_t memory[FILTER_TEXT_BYTES_MAX], *start = p->out->at;
    struct writer texts = writer_of(memory, sizeof(memory));
    const struct attribute *plural = (p->outer != nullptr ? p->outer : path)->attribute;
    struct bytes sub = p->outer != nullptr && path->sub.len == 0 ? path->name : path->sub;
    struct quirk_role role;
    if (p->keeps_case || node.kind > FILTER_NE)
        return put_comparison(p, node, value);
    if (node.type == FILTER_BOOLEAN && attribute_name_is(sub, "primary") &&
        attribute_name_is(value.text, "false"))
        return put_not_primary(p, node);
    if (!attribute_name_is(sub, "value") || !quirk_role(plural, value.text, &texts, &role))
        return put_comparison(p, node, value);
    struct filter_node both = {.kind = node.kind == FILTER_EQ ? FILTER_OR : FILTER_AND};
    return put_role(p, node, &role) && put_comparison(p, node, value) && wrap(p, start, both);
}

/* Parses the value after an operator, which stands at `operator_at`. */
static bool parse_comparison(struct scim_parser *p, struct scim_path path, enum filter_kind kind,
                             size_t operator_at)
{
    uint8_t memory[FILTER_TEXT_BYTES_MAX], *start = p->out->at;
    struct writer texts = writer_of(memory, sizeof(memory));
    struct scim_value value = {0};
    if (!parse_value(p, &texts, &value))
        return false;
    if (!value.quoted && attribute_name_is(value.text, "null"))
        return kind <= FILTER_NE ? put_pr(p, &path, kind == FILTER_NE)
                                 : expected_at(p, operator_at, "`eq` or `ne` before null");
    const struct attribute *compared = path.sub.len > 0 ? path.sub_attribute : path.attribute;
    if (compared != nullptr && compared->type == ATTRIBUTE_COMPLEX) {
        compared = quirk_compared(compared);
        if (compared == nullptr)
            return expected_at(p, operator_at, "`pr` or a sub-attribute of a complex attribute");
        path.sub = bytes_of_text(compared->name);
    }
    if (is_named(compared, "location"))
        return expected_at(p, operator_at, "`pr` for meta.location (compare `id` instead)");
    struct filter_node node = node_of(p, &path);
    node.kind = (uint8_t)kind;
    node.type = (uint8_t)(node.source == FILTER_VERSION ? FILTER_NUMBER : type_of(compared, value));
    const char *misfit = operator_misfit(node, compared);
    if (misfit != nullptr)
        return expected_at(p, operator_at, misfit);
    /* `schemas` is not stored. The core URN matches every resource, and an extension's URN is
     * compiled as a test of whether the resource has that extension. */
    if (is_named(compared, "schemas"))
        return is_core(p, value.text) || urn_of(value.text).len == 0
                   ? put_constant(p, is_core(p, value.text) == (kind == FILTER_EQ))
                   : put_presence(p, (struct filter_node){.name = value.text}, kind == FILTER_EQ);
    bool negated = is_link(p, &path) && kind == FILTER_NE;
    node.kind = negated ? FILTER_EQ : node.kind;
    return put_meaning(p, &path, node, value) &&
           (!negated || wrap(p, start, (struct filter_node){.kind = FILTER_NOT}));
}

static bool parse_test(struct scim_parser *p, const struct scim_path *path)
{
    static const char *const operators[] = {
        [FILTER_EQ] = "eq", [FILTER_NE] = "ne", [FILTER_CO] = "co",
        [FILTER_SW] = "sw", [FILTER_EW] = "ew", [FILTER_GT] = "gt",
        [FILTER_GE] = "ge", [FILTER_LT] = "lt", [FILTER_LE] = "le",
    };
    static_assert(ARRAY_LEN(operators) == FILTER_LE + 1, "every operator has a name");
    if (take_word(p, "pr"))
        return put_pr(p, path, true);
    size_t at = p->at;
    for (enum filter_kind kind = FILTER_EQ; kind <= FILTER_LE; kind++)
        if (take_word(p, operators[kind]))
            return parse_comparison(p, *path, kind, at);
    return expected(p, "an operator (eq, ne, co, sw, ew, gt, ge, lt, le or pr)");
}

/* --- filters ---------------------------------------------------------------------------------- */

#define LINKS_EXPECTED "only `value eq`, joined by `or`, on the elements of members and groups"

static bool parse_chain(struct scim_parser *p, enum filter_kind kind);

/* Parses from an opening parenthesis or bracket to the closing one. */
static bool parse_nested(struct scim_parser *p, int close)
{
    if (p->depth == FILTER_DEPTH_MAX)
        return expected(p, "at most 16 levels of parentheses and brackets");
    p->at++;
    p->depth++;
    if (!parse_chain(p, FILTER_OR))
        return false;
    p->depth--;
    return take(p, close) ||
           expected(p, close == ')' ? "`and`, `or` or `)`" : "`and`, `or` or `]`");
}

static bool parse_brackets(struct scim_parser *p, const struct scim_path *path)
{
    if (p->outer != nullptr)
        return expected(p, "no brackets inside brackets");
    if (is_simple(path->attribute) || path->sub.len > 0)
        return expected(p, "brackets only after a complex attribute");
    p->outer = path;
    bool good = parse_nested(p, ']');
    p->outer = nullptr;
    return good;
}

/* Parses a name inside brackets. `meta`, `members` and `groups` are not in the stored document, so
 * for them the result is the full path: `meta[created …]` yields `meta.created`. */
static bool parse_inner_name(struct scim_parser *p, struct scim_path *path)
{
    const struct attribute *list = p->outer->attribute != nullptr
                                       ? p->outer->attribute->sub
                                       : attributes_of(p->type, p->outer->name);
    if (!is_derived(p, p->outer))
        return parse_attribute(p, list, &path->name, &path->attribute) && parse_sub(p, path);
    *path = *p->outer;
    return parse_attribute(p, list, &path->sub, &path->sub_attribute);
}

static bool parse_value_path(struct scim_parser *p, const struct scim_path *path)
{
    uint8_t *start = p->out->at;
    if (!parse_brackets(p, path))
        return false;
    if (quirk_sub_follows(bytes_from(p->text, p->at))) {
        if (is_link(p, path))
            return expected(p, LINKS_EXPECTED);
        struct scim_path inner = {0};
        p->at++;
        p->outer = path;
        bool good = parse_inner_name(p, &inner) && parse_test(p, &inner);
        p->outer = nullptr;
        if (!good || !wrap(p, start, (struct filter_node){.kind = FILTER_AND}))
            return false;
    }
    struct filter_node any = {.kind = FILTER_ANY, .extension = path->extension, .name = path->name};
    return is_derived(p, path) || wrap(p, start, any);
}

static bool parse_factor(struct scim_parser *p)
{
    uint8_t *start = p->out->at;
    skip_space(p);
    size_t at = p->at;
    if (peek(p) == '(')
        return parse_nested(p, ')');
    if (take_word(p, "not")) {
        skip_space(p);
        if (is_link(p, p->outer))
            return expected_at(p, at, LINKS_EXPECTED);
        return (peek(p) == '(' || expected(p, "`(` after `not`")) && parse_nested(p, ')') &&
               wrap(p, start, (struct filter_node){.kind = FILTER_NOT});
    }
    struct scim_path path = {0};
    if (!(p->outer != nullptr ? parse_inner_name(p, &path) : parse_name(p, &path)))
        return false;
    if (path.name.len == 0) { /* A bare URN names the extension's field in the document. */
        if (path.extension.len == 0)
            return expected(p, "`:` and the name of an attribute");
        path = (struct scim_path){.name = path.extension};
    }
    if (is_link(p, &path) && path.sub.len > 0 && !is_named(path.sub_attribute, "value"))
        return expected_at(p, at, "`value`, by which members and groups are compared");
    struct scim_parser ahead = *p;
    if (is_link(p, p->outer) && !take_word(&ahead, "pr") &&
        (!take_word(&ahead, "eq") || take_word(&ahead, "null")))
        return expected_at(p, at, LINKS_EXPECTED);
    return peek(p) == '[' ? parse_value_path(p, &path) : parse_test(p, &path);
}

static bool parse_chain(struct scim_parser *p, enum filter_kind kind)
{
    uint8_t *start = p->out->at;
    for (size_t count = 1;; count++) {
        if (!(kind == FILTER_OR ? parse_chain(p, FILTER_AND) : parse_factor(p)))
            return false;
        if (!take_word(p, kind == FILTER_OR ? "or" : "and"))
            return count == 1 || wrap(p, start, (struct filter_node){.kind = (uint8_t)kind});
        if (kind == FILTER_AND && is_link(p, p->outer))
            return expected_at(p, p->at - strlen("and"), LINKS_EXPECTED);
    }
}

static bool check_length(struct scim_parser *p)
{
    return p->text.len <= FILTER_TEXT_BYTES_MAX ||
           expected_at(p, FILTER_TEXT_BYTES_MAX, "the end after at most 4096 bytes");
}

bool scim_parse_filter(enum item_type type, struct bytes text, struct writer *out,
                       struct scim_fault *ret_fault)
{
    struct scim_parser p = {.type = type, .text = text, .out = out, .fault = ret_fault};
    return check_length(&p) && parse_chain(&p, FILTER_OR) &&
           (peek(&p) < 0 || expected(&p, "`and`, `or` or the end"));
}

bool scim_parse_path(enum item_type type, struct bytes text, struct writer *out,
                     struct scim_path *ret_path, struct scim_fault *ret_fault)
{
    struct scim_parser p = {
        .type = type, .text = text, .is_path = true, .out = out, .fault = ret_fault};
    struct scim_path path = {0};
    skip_space(&p);
    if (!parse_name(&p, &path) || (!is_named(path.attribute, "members") && !check_length(&p)))
        return false;
    if (path.name.len > 0 && peek(&p) == '[') {
        uint8_t *start = out->at;
        struct scim_parser again = p;
        again.keeps_case = true;
        if (!parse_brackets(&p, &path) || !parse_sub(&p, &path))
            return false;
        path.filter = writer_since(out, start);
        struct scim_path whole = {.name = path.name, .attribute = path.attribute};
        if (!is_named(path.attribute, "members") && parse_brackets(&again, &whole))
            path.spelled = writer_since(out, start + path.filter.len);
    }
    skip_space(&p);
    if (peek(&p) >= 0)
        return expected(&p, "the end of the path");
    *ret_path = path;
    return true;
}
