/*
 * Evaluates compiled filters (RFC 7644 §3.4.2.2) on the text of a document.
 *
 * `eq null` means absent, and `pr` is false for an empty string. A missing `primary` is false.
 * `ne` also matches a missing attribute. On `members` and `groups`, it means that no element is
 * equal. On other lists, it means that some element differs.
 *
 * The worker compiles only these operators for some attributes:
 *
 *   members, groups     eq, ne and pr on `value`; in brackets only `value eq`, joined by `or`
 *   booleans, schemas   eq, ne, pr
 *   meta.location       pr
 */
#include "raft/directory/protocol/document_private.h"
#include "raft/directory/protocol/fold.h"

#include <string.h>

/* The maximum depth of a compiled filter. One nesting level of its text compiles to at most three
 * levels of nodes (OR, AND, and NOT or ANY), so the factor 5 leaves a margin. */
#define NODE_DEPTH_MAX (5 * FILTER_DEPTH_MAX)
#define EXPONENT_MAX   1000000000

struct matching {
    const struct filter_subject *subject; /* nullptr for the filter in a PATCH path */
    struct bytes root;                    /* the document, or the element that a PATCH path tests */
    uint64_t work, work_max;
};

/* Case folding is slow, so its results are cached. If bit i of `is_folded` is set, the string at
 * offset i of `root` has its folded length and text at `folded[FOLD_GROWTH * i]`. */
static uint8_t is_folded[RESOURCE_DOCUMENT_BYTES_MAX / 8 + 1];
static uint8_t folded[FOLD_GROWTH * RESOURCE_DOCUMENT_BYTES_MAX];

/* --- validation ------------------------------------------------------------------------------- */

static bool is_number(struct bytes json)
{
    return json.at[0] == '-' || (json.at[0] >= '0' && json.at[0] <= '9');
}

static bool is_numeric(const struct filter_node *node)
{
    return node->type == FILTER_NUMBER || node->type == FILTER_TIME;
}

static bool node_valid(struct reader *in, unsigned depth)
{
    struct filter_node node = get_filter_node(in);
    if (in->bad || depth > NODE_DEPTH_MAX || node.kind < FILTER_AND || node.kind > FILTER_LE ||
        node.type > FILTER_TIME || node.source > FILTER_GROUPS)
        return false;
    if (node.kind > FILTER_ANY && node.source >= FILTER_MEMBERS)
        return node.kind == FILTER_PR || node.kind == FILTER_EQ;
    if (node.kind > FILTER_ANY)
        return node.kind == FILTER_PR || !is_numeric(&node) ||
               (document_value_valid(node.operand) && is_number(node.operand));
    struct reader operands = reader_of(node.operand);
    do {
        if (!node_valid(&operands, depth + 1))
            return false;
    } while (node.kind <= FILTER_OR && !reader_done(&operands));
    return reader_done(&operands) && (node.kind != FILTER_ANY || node.source == FILTER_DOCUMENT);
}

bool filter_valid(struct bytes filter)
{
    struct reader in = reader_of(filter);
    return filter.len <= FILTER_BYTES_MAX && node_valid(&in, 1) && reader_done(&in);
}

/* --- comparisons ------------------------------------------------------------------------------ */

/* The number sign * 0.DIGITS * 10^exponent. The digits have no leading 0, and may include a decimal
 * point. */
struct decimal {
    int sign;
    int64_t exponent;
    const uint8_t *digits, *end;
};

static struct decimal decimal_of(struct bytes json)
{
    struct decimal number = {0};
    const uint8_t *at = json.at + (json.at[0] == '-'), *end = json.at + json.len;
    for (bool fraction = false; at < end && (*at | 0x20) != 'e'; at++) {
        if (number.sign == 0 && *at > '0') {
            number.sign = json.at[0] == '-' ? -1 : 1;
            number.digits = at;
        }
        if (*at == '.')
            fraction = true;
        else
            number.exponent += (number.sign != 0) - fraction;
    }
    number.end = at;
    int64_t exponent = 0;
    for (; at < end; at++)
        if (*at >= '0' && *at <= '9' && exponent < EXPONENT_MAX)
            exponent = exponent * 10 + (*at - '0');
    number.exponent += number.end < end && number.end[1] == '-' ? -exponent : exponent;
    return number;
}

static int next_digit(struct decimal *number)
{
    number->digits += number->digits < number->end && *number->digits == '.';
    return number->digits < number->end ? *number->digits++ : '0';
}

/* Compares two JSON numbers digit by digit, which avoids floating-point rounding. */
static int order_numbers(struct bytes left, struct bytes right)
{
    struct decimal a = decimal_of(left), b = decimal_of(right);
    if (a.sign != b.sign || a.sign == 0)
        return a.sign - b.sign;
    int order = (a.exponent > b.exponent) - (a.exponent < b.exponent);
    while (order == 0 && (a.digits < a.end || b.digits < b.end))
        order = next_digit(&a) - next_digit(&b);
    return order * a.sign;
}

static bool order_fits(uint8_t kind, int order)
{
    if (order == 0)
        return kind == FILTER_EQ || kind == FILTER_GE || kind == FILTER_LE;
    return order < 0 ? kind == FILTER_LT || kind == FILTER_LE
                     : kind == FILTER_GT || kind == FILTER_GE;
}

static bool text_fits(struct matching *m, uint8_t kind, struct bytes text, struct bytes operand)
{
    if (kind != FILTER_CO && kind != FILTER_SW && kind != FILTER_EW) {
        size_t len = text.len < operand.len ? text.len : operand.len;
        int order = len > 0 ? memcmp(text.at, operand.at, len) : 0;
        return order_fits(kind, order != 0 ? order : (text.len > len) - (operand.len > len));
    }
    if (operand.len == 0 || operand.len > text.len)
        return operand.len == 0;
    size_t slack = text.len - operand.len, last = kind == FILTER_SW ? 0 : slack;
    uint64_t work = 0; /* The loop counts here, not in `m->work`, so that a register can be used. */
    bool found = false;
    for (size_t i = kind == FILTER_EW ? slack : 0; i <= last && !found; i++) {
        work += text.at[i] == operand.at[0] ? 5 + operand.len / 32 : 1;
        found = text.at[i] == operand.at[0] && memcmp(text.at + i, operand.at, operand.len) == 0;
    }
    m->work += work;
    return found;
}

static struct bytes text_of(struct matching *m, struct bytes string)
{
    static uint8_t unescaped[RESOURCE_DOCUMENT_BYTES_MAX];
    struct writer texts = writer_of(unescaped, sizeof(unescaped));
    struct bytes text = document_text(string, &texts);
    m->work += 8 * writer_len(&texts);
    return text;
}

static struct bytes folded_text_of(struct matching *m, struct bytes string)
{
    size_t offset = (size_t)(string.at - m->root.at);
    uint8_t *place = folded + FOLD_GROWTH * offset, bit = (uint8_t)(1u << offset % 8);
    /* The length of the folded text, which the cache stores just before that text. There is room
     * for it: a string has FOLD_GROWTH bytes of the cache for each of its JSON bytes, and its two
     * quotes are not stored. */
    uint32_t len;
    if ((is_folded[offset / 8] & bit) == 0) {
        struct bytes text = text_of(m, string);
        struct writer out = writer_of(place + sizeof(len), FOLD_GROWTH * text.len);
        fold_put(&out, text);
        size_t others = 0; /* non-ASCII bytes */
        for (size_t i = 0; i < text.len; i++)
            others += text.at[i] >> 7;
        m->work += 3 * (text.len - others) + 100 * others;
        len = (uint32_t)writer_len(&out);
        memcpy(place, &len, sizeof(len));
        is_folded[offset / 8] |= bit;
    }
    memcpy(&len, place, sizeof(len));
    return bytes_of(place + sizeof(len), len);
}

/* Compares a simple value. FILTER_NE is the opposite of FILTER_EQ, whatever the value's type. */
static bool value_fits(struct matching *m, const struct filter_node *node, struct bytes value)
{
    uint8_t kind = node->kind == FILTER_NE ? FILTER_EQ : node->kind;
    bool fits = false;
    if (node->type == FILTER_BOOLEAN) {
        fits = kind == FILTER_EQ && bytes_equal(value, node->operand);
    } else if (is_numeric(node) && is_number(value)) {
        m->work += 20 + 3 * (value.len + node->operand.len);
        fits = order_fits(kind, order_numbers(value, node->operand));
    } else if (!is_numeric(node) && value.at[0] == '"') {
        bool exact = node->type == FILTER_EXACT || node->source != FILTER_DOCUMENT;
        fits =
            text_fits(m, kind, exact ? text_of(m, value) : folded_text_of(m, value), node->operand);
    }
    return fits != (node->kind == FILTER_NE);
}

/* --- paths and logic -------------------------------------------------------------------------- */

static bool node_matches(struct matching *m, struct reader *in, struct bytes scope);

/* Follows the rest of the path from `value`, and tests what it finds. */
static bool path_matches(struct matching *m, const struct filter_node *node, struct bytes value,
                         const struct bytes *names, size_t count)
{
    if (value.len == 0 || value.at[0] == 'n')
        return node->kind == FILTER_NE;
    bool is_object = value.at[0] == '{';
    if (value.at[0] == '[' || (is_object && count == 0 && node->kind == FILTER_PR)) {
        struct json_member item;
        for (struct reader in = reader_of(value);
             m->work <= m->work_max && document_next_item(&in, &item, &m->work);)
            if (path_matches(m, node, item.value, names, count))
                return true;
        return false;
    }
    m->work += 10;
    if (count > 0) {
        if (is_object || !document_same_name(names[0], NAME_OF("value")))
            value = document_lookup(value, names[0], &m->work);
        return path_matches(m, node, value, names + 1, count - 1);
    }
    if (node->kind == FILTER_ANY) {
        struct reader in = reader_of(node->operand);
        return node_matches(m, &in, value);
    }
    if (is_object)
        return path_matches(m, node, value, &NAME_OF("value"), 1);
    return node->kind == FILTER_PR ? !bytes_equal(value, NAME_OF("\"\""))
                                   : value_fits(m, node, value);
}

static bool link_matches(struct matching *m, const struct filter_node *node)
{
    const struct filter_subject *subject = m->subject;
    uint64_t ref = node->kind == FILTER_EQ ? ref_read(node->operand) : 0, before = work_meter;
    bool matches =
        (ref_type(subject->resource.ref) == ITEM_GROUP) == (node->source == FILTER_MEMBERS) &&
        (ref != 0 || node->kind == FILTER_PR) &&
        subject->is_linked(subject->context, subject->resource.ref, ref);
    m->work += work_meter - before;
    return matches;
}

/* Tests the id or a field of `meta`. These are not in the document, so the value is first written
 * as JSON, in lower case if the comparison ignores case. */
static bool meta_matches(struct matching *m, const struct filter_node *node)
{
    const struct resource *resource = &m->subject->resource;
    uint8_t json[32];
    struct writer out = writer_of(json, sizeof(json));
    const char *quote = is_numeric(node) ? "" : "\"";
    put_text(&out, quote);
    if (node->source == FILTER_ID) {
        ref_put(&out, resource->ref);
    } else if (node->source == FILTER_RESOURCE_TYPE) {
        static const char *const names[2][2] = {{"User", "user"}, {"Group", "group"}};
        put_text(&out, names[ref_type(resource->ref)][node->type == FILTER_CASELESS]);
    } else {
        uint64_t number = node->source == FILTER_VERSION   ? resource->version
                          : node->source == FILTER_CREATED ? resource->created_ms
                                                           : resource->modified_ms;
        if (number == 0)
            return node->kind == FILTER_NE;
        put_decimal(&out, number);
    }
    put_text(&out, quote);
    return node->kind == FILTER_PR || value_fits(m, node, writer_bytes(&out));
}

/* Tests each value that `name` may refer to. A colon in the name can be part of a key, or separate
 * the keys of nested objects. */
static bool name_matches(struct matching *m, const struct filter_node *node, struct bytes object,
                         struct bytes name, bool *is_found)
{
    struct json_member item;
    for (struct reader in = reader_of(object);
         m->work <= m->work_max && document_next_item(&in, &item, &m->work);) {
        size_t len = item.key.len;
        if (len > name.len || (len < name.len && (name.at[len] != ':' || item.value.at[0] != '{')))
            continue;
        m->work += len;
        if (!document_same_name(item.key, bytes_of(name.at, len)))
            continue;
        *is_found |= len == name.len;
        if (len == name.len
                ? path_matches(m, node, item.value, &node->sub, node->sub.len > 0)
                : name_matches(m, node, item.value, bytes_from(name, len + 1), is_found))
            return true;
    }
    return false;
}

/*
 * Tests an attribute of an extension, such as `A:B:c`, which is normally stored as {"A:B":{"c":…}}.
 * Without a schema it is unknown which colon ends the extension's URN, so {"A:B:c":…} and
 * {"A":{"B":{"c":…}}} are tried too. Only searches call this function, never a PATCH, so it does
 * not affect the replicated state.
 */
static bool extension_matches(struct matching *m, const struct filter_node *node)
{
    uint8_t memory[FILTER_TEXT_BYTES_MAX + 128];
    struct writer name = writer_of(memory, sizeof(memory));
    put_raw(&name, node->extension);
    put_u8(&name, ':');
    put_raw(&name, node->name);
    m->work += writer_len(&name) / 8;
    bool is_found = false;
    return (!name.bad && name_matches(m, node, m->root, writer_bytes(&name), &is_found)) ||
           (!is_found && node->kind == FILTER_NE);
}

/* Reads one node and evaluates it on `scope`, the document or an element. */
static bool node_matches(struct matching *m, struct reader *in, struct bytes scope)
{
    struct filter_node node = get_filter_node(in);
    m->work += 50;
    if (node.kind <= FILTER_NOT) {
        bool decisive = node.kind != FILTER_AND;
        for (struct reader operands = reader_of(node.operand);
             m->work <= m->work_max && !reader_done(&operands);)
            if (node_matches(m, &operands, scope) == decisive)
                return node.kind == FILTER_OR;
        return node.kind != FILTER_OR;
    }
    if (node.source != FILTER_DOCUMENT)
        return m->subject != nullptr &&
               (node.source >= FILTER_MEMBERS ? link_matches(m, &node) : meta_matches(m, &node));
    if (m->subject != nullptr && node.extension.len > 0 && scope.len > 0 && scope.at == m->root.at)
        return extension_matches(m, &node);
    const struct bytes names[] = {node.extension, node.name, node.sub};
    size_t first = node.extension.len == 0, end = node.sub.len == 0 ? 2 : 3;
    return path_matches(m, &node, scope, names + first, end - first);
}

static bool evaluate(struct bytes filter, const struct filter_subject *subject, struct bytes root,
                     uint64_t *work)
{
    if (root.len > RESOURCE_DOCUMENT_BYTES_MAX)
        return false;
    struct matching m = {subject, root, *work + 100,
                         subject != nullptr ? FILTER_WORK_MAX : PATCH_WORK_MAX};
    memset(is_folded, 0, root.len / 8 + 1);
    struct reader in = reader_of(filter);
    bool matches = node_matches(&m, &in, root);
    *work = m.work;
    return matches;
}

bool filter_matches(struct bytes filter, const struct filter_subject *subject)
{
    uint64_t before = work_meter, work = 0;
    bool matches = evaluate(filter, subject, subject->resource.document, &work);
    /* Some callees added their cost to `work_meter`, and `work` includes that cost too. Using +=
     * here would count it twice. */
    work_meter = before + work;
    return matches;
}

bool filter_selects(struct bytes filter, struct bytes element, uint64_t *work)
{
    return evaluate(filter, nullptr, element, work);
}
