/*
 * Applies compiled PATCH operations (RFC 7644 §3.5.2) to the text of a document, in place.
 *
 * A client sees these rules, some of which the worker applies as it compiles the request:
 *
 *  - `add` or `replace` of a complex attribute merges, and null removes a sub-attribute.
 *  - `add` to a list appends, or merges into an equal element.
 *  - A new `primary` element sets `primary` of the old one to false.
 *  - `replace` with null or [] removes the attribute.
 *  - If the filter of a `replace` finds nothing, `type eq` and `primary eq true` create the
 *    element. Any other filter gets 400 `noTarget`.
 *  - `remove` with a list of elements removes only those. Removing something missing succeeds.
 *  - Removing `userName`, or changing a read-only attribute, gets 400 `mutability`.
 *
 * A slot is the address of a value in that text. An edit moves only what follows it, so the slots
 * of the enclosing values stay valid.
 *
 * A missing value is first created as null, then edited, and removed again if it is still null or
 * empty. Values from the request are copied in field by field in the same way, which drops their
 * nulls, empty arrays, empty objects and repeated names.
 *
 * A PATCH is one command, because concurrent changes would be lost if the worker read, changed and
 * wrote back the resource. Its work is counted, not timed, so every node refuses the same PATCH.
 */
#include "raft/directory/protocol/document_private.h"

#include <string.h>

struct patching {
    struct patch_operation op; /* the current operation, with its names JSON-escaped */
    enum patch_result result;  /* After a failure the text no longer changes. */
    enum patch_rules rules;
    bool merges; /* Elements with the same identity (elements.c) are merged. */
    bool defers; /* Merging can wait for the next operation, which adds to the same attribute. */
    uint64_t work;
    unsigned depth; /* the number of objects and arrays around the slot that is being edited */
    uint8_t *end;   /* the end of the document in `text` */
    /* The document being edited. The buffer is twice the maximum size, because a new element is
     * copied in before it is checked for being a duplicate. */
    uint8_t text[2 * RESOURCE_DOCUMENT_BYTES_MAX];
    uint8_t names[RESOURCE_DOCUMENT_BYTES_MAX];
};

static void fail(struct patching *p, enum patch_result result)
{
    if (p->result == PATCH_DONE)
        p->result = result;
}

/* Returns true unless the patch has failed or used up its work. Every loop checks this. */
static bool is_going(struct patching *p)
{
    p->work += 2;
    if (p->work > PATCH_WORK_MAX)
        fail(p, PATCH_TOO_COSTLY);
    return p->result == PATCH_DONE;
}

static struct bytes text_from(const struct patching *p, const uint8_t *at)
{
    return (struct bytes){at, (size_t)(p->end - at)};
}

static struct bytes value_at(struct patching *p, const uint8_t *slot)
{
    return document_first_value(text_from(p, slot), &p->work);
}

/* Resizes the `len` bytes at `at` to `new_len` bytes, and returns a writer for them. */
static struct writer resize(struct patching *p, uint8_t *at, size_t len, size_t new_len)
{
    size_t tail = (size_t)(p->end - at) - len;
    if (new_len > sizeof(p->text) - (size_t)(at - p->text) - tail)
        fail(p, PATCH_TOO_LARGE);
    if (!is_going(p))
        return writer_of(at, 0);
    p->work += 30 + (new_len + tail) / 32;
    memmove(at + new_len, at + len, tail);
    p->end = at + new_len + tail;
    return writer_of(at, new_len);
}

static void set(struct patching *p, uint8_t *slot, struct bytes json)
{
    if (!is_going(p))
        return;
    struct writer out = resize(p, slot, value_at(p, slot).len, json.len);
    put_raw(&out, json);
}

/* Inserts null before a closing bracket, as a field if `name` is given. Returns the new item. */
static uint8_t *append(struct patching *p, uint8_t *bracket, const struct bytes *name)
{
    bool comma = bracket[-1] != '{' && bracket[-1] != '[';
    struct writer out = resize(p, bracket, 0, comma + (name != nullptr ? name->len + 3 : 0) + 4);
    put_text(&out, comma ? "," : "");
    if (name != nullptr) {
        put_u8(&out, '"');
        put_raw(&out, *name);
        put_text(&out, "\":");
    }
    put_text(&out, "null");
    return bracket + comma;
}

/* Returns the element after this one, or the closing bracket. */
static uint8_t *after(struct patching *p, uint8_t *slot)
{
    uint8_t *end = slot + value_at(p, slot).len;
    return end + (*end == ',');
}

/* If the item's value, at `slot`, is null or empty, removes the item and returns the next item or
 * the closing bracket. Otherwise it returns nullptr. */
static uint8_t *prune(struct patching *p, uint8_t *item, uint8_t *slot)
{
    if (!is_going(p))
        return item;
    if (*slot != 'n' && memcmp(slot, "{}", 2) != 0 && memcmp(slot, "[]", 2) != 0)
        return nullptr;
    uint8_t *next = after(p, slot);
    item -= next[-1] != ',' && item[-1] == ',';
    (void)resize(p, item, (size_t)(next - item), 0);
    return item;
}

/* Removes an edited array element if it is now null or empty. Returns the next element, or the
 * closing bracket. */
static uint8_t *leave(struct patching *p, uint8_t *element)
{
    uint8_t *next = prune(p, element, element);
    return next != nullptr ? next : after(p, element);
}

/* --- comparing -------------------------------------------------------------------------------- */

static bool next_item(struct patching *p, struct reader *in, struct json_member *ret_item)
{
    return is_going(p) && document_next_item(in, ret_item, &p->work);
}

static bool is_equal(struct patching *p, struct bytes a, struct bytes b);

/* Returns true if `given` has non-null fields, and `stored` has the same value for each of them. */
static bool has_members(struct patching *p, struct bytes stored, struct bytes given)
{
    bool any = false;
    struct json_member member;
    for (struct reader in = reader_of(given); next_item(p, &in, &member);) {
        if (member.value.at[0] == 'n')
            continue;
        if (!is_equal(p, document_lookup(stored, member.key, &p->work), member.value))
            return false;
        any = true;
    }
    return any && is_going(p);
}

/* Compares JSON values, ignoring the order of fields and the case of their names. Neither affects
 * the length, so values of different lengths are unequal. */
static bool is_equal(struct patching *p, struct bytes a, struct bytes b)
{
    p->work += 10;
    if (a.len != b.len || a.len == 0 || a.at[0] != b.at[0])
        return false;
    if (bytes_equal(a, b))
        return true;
    if (a.at[0] != '[')
        return a.at[0] == '{' && has_members(p, a, b);
    struct json_member x, y;
    for (struct reader left = reader_of(a), right = reader_of(b); next_item(p, &left, &x);)
        if (!next_item(p, &right, &y) || !is_equal(p, x.value, y.value))
            return false;
    return is_going(p);
}

/* Returns a checksum that equal values share. It is a cheap test to run before is_equal. */
static size_t sum_of(struct patching *p, struct bytes json)
{
    size_t sum = 0;
    for (size_t i = 0; i < json.len; i++)
        sum += json.at[i] | 0x20u;
    p->work += json.len / 2;
    return sum;
}

/* Returns true if the element matches one of the values that the current REMOVE lists. */
static bool is_listed(struct patching *p, struct bytes element)
{
    struct json_member item = {.value = p->op.value};
    struct reader in = reader_of(p->op.value);
    bool is_list = p->op.value.at[0] == '[';
    for (bool more = !is_list || next_item(p, &in, &item); more;
         more = is_list && next_item(p, &in, &item)) {
        struct bytes stored = element;
        if (element.at[0] == '{' && item.value.at[0] != '{')
            stored = document_lookup(element, NAME_OF("value"), &p->work);
        if (item.value.at[0] == '{' ? has_members(p, stored, item.value)
                                    : is_equal(p, stored, item.value))
            return true;
    }
    return false;
}

/* --- assigning values ------------------------------------------------------------------------- */

/* An edit of one JSON value. `edit` applies it at `slot`, the value's address in the text. */
struct patch_step {
    void (*edit)(struct patching *p, uint8_t *slot, const struct patch_step *step);
    struct bytes value;
    uint8_t verb;
    bool is_attribute; /* The value is a whole attribute, so only one element may be `primary`. */
};

/* Applies the step to a field or an element one level deeper, and enforces RESOURCE_DEPTH_MAX. */
static void descend(struct patching *p, uint8_t *slot, const struct patch_step *step)
{
    p->depth++;
    if (is_going(p))
        step->edit(p, slot, step);
    if (is_going(p) && p->depth > RESOURCE_DEPTH_MAX && *slot != 'n')
        fail(p, PATCH_BAD_VALUE);
    p->depth--;
}

static void edit_member(struct patching *p, uint8_t *object, struct bytes name,
                        const struct patch_step *step)
{
    if (*object == 'n')
        set(p, object, NAME_OF("{}"));
    if (*object != '{' && step->verb != PATCH_REMOVE)
        fail(p, PATCH_BAD_VALUE);
    if (!is_going(p) || *object != '{')
        return;
    uint8_t *member = object + document_find(text_from(p, object), name, &p->work);
    if (*member == '}' && step->verb == PATCH_REMOVE)
        return;
    if (*member == '}')
        member = append(p, member, &name);
    if (!is_going(p))
        return;
    descend(p, member + name.len + 3, step);
    (void)prune(p, member, member + name.len + 3);
}

static bool is_primary(struct patching *p, const uint8_t *element)
{
    return is_going(p) &&
           bytes_equal(document_lookup(text_from(p, element), NAME_OF("primary"), &p->work),
                       NAME_OF("true"));
}

static void assign(struct patching *p, uint8_t *slot, const struct patch_step *step);

/* Makes `chosen`, if it is not nullptr, the only primary element of the array. */
static void end_other_primaries(struct patching *p, uint8_t *array, const uint8_t *chosen)
{
    const struct patch_step step = {assign, NAME_OF("false"), PATCH_REPLACE, false};
    for (uint8_t *at = array + 1; chosen != nullptr && is_going(p) && *at != ']';
         at = leave(p, at)) {
        if (at == chosen || !is_primary(p, at))
            continue;
        edit_member(p, at, NAME_OF("primary"), &step);
        /* An earlier "true" became "false", which moved `chosen` by one byte. */
        chosen += at < chosen;
    }
}

/* Returns true if an earlier element of the array equals its last one. */
static bool is_repeated(struct patching *p, const uint8_t *array, const uint8_t *last)
{
    struct bytes added = value_at(p, last);
    size_t sum = sum_of(p, added);
    struct json_member old;
    for (struct reader in = reader_of(text_from(p, array));
         next_item(p, &in, &old) && old.value.at != last;)
        if (old.value.len == added.len && sum_of(p, old.value) == sum &&
            is_equal(p, old.value, added))
            return true;
    return false;
}

static struct element_id id_at(struct patching *p, const uint8_t *element)
{
    return element_id_of(element_rule_of(p->op.extension, p->op.name), p->rules,
                         value_at(p, element), &p->work);
}

/* Appends the given elements, or a single value, to the array. */
static void extend(struct patching *p, uint8_t *array, const struct patch_step *step)
{
    uint8_t *bracket = array + value_at(p, array).len - 1, *chosen = nullptr;
    struct patch_step copy = {.edit = assign, .verb = PATCH_REPLACE};
    for (struct reader in = reader_of(step->value);
         is_going(p) && document_next_element(&in, step->value, &copy.value);) {
        uint8_t *element = append(p, bracket, nullptr);
        descend(p, element, &copy);
        bool merges_later = p->merges && step->is_attribute && is_going(p) && *element == '{' &&
                            id_at(p, element).value != 0;
        if (step->verb == PATCH_ADD && !merges_later && is_going(p) &&
            is_repeated(p, array, element))
            set(p, element, NAME_OF("null"));
        if (step->is_attribute && is_primary(p, element))
            chosen = element;
        bracket = leave(p, element);
    }
    end_other_primaries(p, array, chosen);
}

/* Does ADD or REPLACE at the end of a path. Objects merge, and ADD extends an array. */
static void assign(struct patching *p, uint8_t *slot, const struct patch_step *step)
{
    uint8_t type = step->value.at[0];
    bool extends = step->verb == PATCH_ADD && *slot == '[' && type != 'n';
    if (extends || type == '[') {
        if (!extends)
            set(p, slot, NAME_OF("[]"));
        p->work += 3 * step->value.len;
        extend(p, slot, step);
    } else if (type == '{') {
        if (*slot != '{')
            set(p, slot, NAME_OF("{}"));
        struct json_member member;
        for (struct reader in = reader_of(step->value); next_item(p, &in, &member);)
            edit_member(p, slot, member.key,
                        &(struct patch_step){assign, member.value, step->verb, false});
    } else {
        set(p, slot, step->value);
    }
}

/*
 * Puts the elements that a REMOVE lists into the hash table of elements.c. Returns true if hash
 * lookups are enough to find all matches.
 *
 * In two cases the caller must also compare field by field. A listed element may have no hash, for
 * example because it lacks a `value`. Or it may have extras (fields outside the schema): it then
 * also matches a stored element that has further extras, and therefore a different hash.
 */
static bool list_ids(struct patching *p, struct bytes list, bool without_extras)
{
    enum element_rule rule = element_rule_of(p->op.extension, p->op.name);
    size_t count = 0, known = 0;
    bool has_extras = false;
    struct bytes item;
    elements_begin(list.len, &p->work);
    p->work += 3 * list.len;
    for (struct reader in = reader_of(list); is_going(p) && document_next_element(&in, list, &item);
         count++) {
        struct element_id id = element_id_of(rule, p->rules, item, &p->work);
        has_extras |= id.extras != 0;
        id.value ^= without_extras ? id.extras : 0;
        if (id.value != 0 && ++known > ELEMENTS_MAX)
            fail(p, PATCH_TOO_COSTLY);
        else if (id.value != 0)
            elements_list(id, &p->work);
    }
    return known == count && !has_extras;
}

/* Does REMOVE at the end of a path. If the operation has a value, only the array elements that
 * match it are removed. */
static void clear(struct patching *p, uint8_t *slot, const struct patch_step *step)
{
    if (*slot != '[' || step->value.len == 0) {
        set(p, slot, NAME_OF("null"));
        return;
    }
    bool by_id = p->merges && step->is_attribute,
         only_by_id = by_id && list_ids(p, step->value, false);
    bool has_removed_extras = false;
    for (uint8_t *at = slot + 1; is_going(p) && *at != ']'; at = leave(p, at)) {
        struct element_id id = by_id ? id_at(p, at) : (struct element_id){0};
        struct element_id plain = {id.value ^ id.extras, id.type, 0};
        if ((id.value != 0 && elements_is_listed(id, &p->work)) ||
            (id.extras != 0 && elements_is_listed(plain, &p->work)) ||
            ((id.value == 0 || !only_by_id) && is_listed(p, value_at(p, at)))) {
            set(p, at, NAME_OF("null"));
            has_removed_extras |= id.extras != 0;
        }
    }
    /* On a REMOVE, a non-empty `template` signals that the listed elements are roles that the
     * client sent as JSON inside a string. Release 0.4.0 stored such roles without their extras
     * (fields outside the schema), so the loop above misses them. If it removed no element with
     * extras, search again, ignoring the extras in the list. */
    if (p->rules < PATCH_RULES_6 || p->op.template.len == 0 || only_by_id || has_removed_extras)
        return;
    (void)list_ids(p, step->value, true);
    for (uint8_t *at = slot + 1; is_going(p) && *at != ']'; at = leave(p, at))
        if (elements_is_listed(id_at(p, at), &p->work))
            set(p, at, NAME_OF("null"));
}

/* --- merging elements ------------------------------------------------------------------------- */

/* Merges the fields of a later duplicate into an element. The element keeps its spelling of `value`
 * and `type`, and stays primary unless an ADD sets `primary` to false. */
static void absorb(struct patching *p, uint8_t *element, struct bytes later)
{
    struct json_member member;
    for (struct reader in = reader_of(later); next_item(p, &in, &member);) {
        bool identifies = document_same_name(member.key, NAME_OF("value")) ||
                          document_same_name(member.key, NAME_OF("type"));
        bool demotes = document_same_name(member.key, NAME_OF("primary")) &&
                       bytes_equal(member.value, NAME_OF("false"));
        if (identifies ? document_lookup(text_from(p, element), member.key, &p->work).len == 0
                       : !demotes || (p->op.verb == PATCH_ADD && is_primary(p, element)))
            edit_member(p, element, member.key,
                        &(struct patch_step){assign, member.value, PATCH_REPLACE, false});
    }
}

static void merge_array(struct patching *p, uint8_t *array)
{
    static uint8_t copy[sizeof(p->text)];
    static uint8_t *kept[ELEMENTS_MAX]; /* the elements that have an identity */
    static_assert(sizeof(copy) / sizeof("{'value':1}") < ELEMENTS_MAX, "all elements fit");
    size_t count = 0;
    elements_begin(value_at(p, array).len, &p->work);
    for (uint8_t *at = array + 1; is_going(p) && *at != ']'; at = leave(p, at)) {
        struct element_id id = *at == '{' ? id_at(p, at) : (struct element_id){0};
        size_t first = id.value != 0 ? elements_first_like(id, count, &p->work) : count;
        if (first == count) {
            kept[count] = at;
            count += id.value != 0;
            continue;
        }
        struct bytes later = value_at(p, at);
        later.at = memcpy(copy, later.at, later.len);
        set(p, at, NAME_OF("null"));
        const uint8_t *end = p->end;
        absorb(p, kept[first], later);
        at += p->end - end;
        for (size_t i = first + 1; p->end != end && i < count; i++, p->work++)
            kept[i] += p->end - end;
    }
}

/* Merges duplicate elements in the attribute that `op` names. If `op` names a whole extension, each
 * of its arrays is merged. */
static void merge(struct patching *p, uint8_t *slot)
{
    bool is_schema = *slot == '{' && memchr(p->op.name.at, ':', p->op.name.len) != nullptr;
    if (*slot == '[' && is_going(p))
        merge_array(p, slot);
    for (uint8_t *at = slot + 1; is_schema && is_going(p) && *at != '}'; at = after(p, at)) {
        at += value_at(p, at).len + 1;
        if (*at == '[')
            merge_array(p, at);
    }
}

/* --- following the path ----------------------------------------------------------------------- */

static void merge_template(struct patching *p, uint8_t *element)
{
    set(p, element, NAME_OF("{}"));
    if (p->op.template.len > 0)
        assign(p, element, &(struct patch_step){assign, p->op.template, PATCH_REPLACE, false});
}

/* Edits an element that the path has selected, or a singular complex attribute. */
static void edit_element(struct patching *p, uint8_t *element, const struct patch_step *step)
{
    struct patch_step last = {step->verb == PATCH_REMOVE ? clear : assign, step->value, step->verb,
                              false};
    bool is_simple = *element != '{' && *element != 'n';
    if (p->op.sub.len > 0 && !(is_simple && document_same_name(p->op.sub, NAME_OF("value")))) {
        edit_member(p, element, p->op.sub, &last);
    } else if (step->verb == PATCH_REMOVE) {
        set(p, element, NAME_OF("null"));
    } else {
        /* An array of one value stands for that value. */
        if (last.value.at[0] == '[') {
            struct json_member first = {0};
            struct reader in = reader_of(step->value);
            if (!next_item(p, &in, &first) || reader_left(&in) > 1) {
                fail(p, PATCH_BAD_VALUE);
                return;
            }
            last.value = first.value;
        }
        /* REPLACE replaces the whole element, but keeps the fields that the path's filter implies,
         * such as `type` in emails[type eq "work"]. */
        if (step->verb == PATCH_REPLACE && !step->is_attribute)
            merge_template(p, element);
        assign(p, element, &last);
    }
}

static bool is_selected(struct patching *p, const uint8_t *element)
{
    return p->op.filter.len == 0 || filter_selects(p->op.filter, value_at(p, element), &p->work);
}

static void edit_elements(struct patching *p, uint8_t *array, const struct patch_step *step)
{
    const struct patch_step each = {edit_element, step->value, step->verb, false};
    uint8_t *at = array + 1, *chosen = nullptr;
    bool found = false;
    for (; is_going(p) && *at != ']'; at = leave(p, at)) {
        if (!is_selected(p, at))
            continue;
        found = true;
        bool was_primary = is_primary(p, at);
        descend(p, at, &each);
        chosen = !was_primary && is_primary(p, at) ? at : chosen;
    }
    if (!found && step->verb != PATCH_REMOVE && is_going(p)) {
        if (p->op.filter.len > 0 && p->op.template.len == 0)
            fail(p, PATCH_NO_TARGET);
        at = append(p, at, nullptr);
        p->depth++;
        merge_template(p, at);
        p->depth--;
        descend(p, at, &each);
        chosen = is_primary(p, at) ? at : nullptr;
        (void)prune(p, at, at);
    }
    end_other_primaries(p, array, chosen);
    if (!found && step->verb != PATCH_REMOVE && p->merges)
        merge(p, array);
}

static void edit_attribute(struct patching *p, uint8_t *slot, const struct patch_step *step)
{
    const struct patch_operation *op = &p->op;
    bool has_filter = op->filter.len > 0;
    if (p->rules >= PATCH_RULES_6 && op->verb == PATCH_REMOVE && op->shape == PATCH_COMPLEX &&
        *slot != '{')
        /* A REMOVE with PATCH_COMPLEX is meant to delete an extension that was stored in the wrong
         * place. An extension is always an object. Any other value here is an unrelated attribute
         * with the same name, and is kept. */
        return;
    if (*slot == 'n' && ((op->shape & PATCH_PLURAL) != 0 || (has_filter && op->shape == 0)))
        set(p, slot, NAME_OF("[]"));
    if (!has_filter && op->sub.len == 0) {
        if (op->verb != PATCH_REMOVE && op->shape == PATCH_COMPLEX && op->value.at[0] != '{')
            fail(p, PATCH_BAD_VALUE);
        (op->verb == PATCH_REMOVE ? clear : assign)(p, slot, step);
    } else if (*slot == '[') {
        edit_elements(p, slot, step);
    } else if (*slot == 'n' && op->template.len > 0) {
        merge_template(p, slot);
        edit_element(p, slot, step);
    } else if (!has_filter || (*slot != 'n' && is_selected(p, slot))) {
        edit_element(p, slot, step);
    } else if (op->verb != PATCH_REMOVE && is_going(p)) {
        fail(p, PATCH_NO_TARGET);
    }
    bool may_repeat = op->sub.len == 0 ? op->verb != PATCH_REMOVE
                                       : document_same_name(op->sub, NAME_OF("value")) ||
                                             document_same_name(op->sub, NAME_OF("type"));
    if (p->rules >= PATCH_RULES_6 && op->sub.len > 0 &&
        element_rule_of(op->extension, op->name) != ELEMENTS_CUSTOM)
        may_repeat = !element_is_described_by(op->sub);
    bool may_wait = p->defers && text_from(p, p->text).len <= RESOURCE_DOCUMENT_BYTES_MAX;
    if (p->merges && may_repeat && !may_wait)
        merge(p, slot);
}

static void edit_schema(struct patching *p, uint8_t *object, const struct patch_step *step)
{
    edit_member(p, object, p->op.name,
                &(struct patch_step){edit_attribute, step->value, step->verb, true});
}

static void edit_extension(struct patching *p, uint8_t *object, const struct patch_step *step)
{
    edit_member(p, object, p->op.extension,
                &(struct patch_step){edit_schema, step->value, step->verb, false});
}

static void edit_document(struct patching *p, struct patch_operation op)
{
    p->op = op;
    (op.extension.len > 0 ? edit_extension : edit_schema)(
        p, p->text, &(struct patch_step){.value = op.value, .verb = op.verb});
}

/* --- where a URN ends ------------------------------------------------------------------------- */

/* Returns what precedes the last colon, or nothing. */
static struct bytes before_colon(struct bytes name)
{
    while (name.len > 0 && name.at[--name.len] != ':')
        continue;
    return name;
}

static struct bytes outermost(struct patching *p, struct bytes name)
{
    return document_lookup(text_from(p, p->text), name, &p->work);
}

/* Splits `name` at its last colon into an extension's URN and an attribute, and returns the value
 * of that attribute in the document. */
static struct bytes attribute_at(struct patching *p, struct bytes name)
{
    struct bytes urn = before_colon(name);
    return urn.len > 0 ? document_lookup(outermost(p, urn), bytes_from(name, urn.len + 1), &p->work)
                       : urn;
}

/* For a multi-valued attribute B of extension A, release 0.4.0 stored an element as {"A:B":{…}}.
 * This moves such an element to its proper place, {"A":{"B":[{…}]}}. */
static void restore_element(struct patching *p, struct patch_operation op, struct bytes whole)
{
    static uint8_t copy[sizeof(p->text)];
    struct writer element = writer_of(copy, sizeof(copy));
    put_raw(&element, outermost(p, whole));
    edit_document(p, (struct patch_operation){.verb = PATCH_REMOVE, .name = whole});
    edit_document(p, (struct patch_operation){.verb = PATCH_ADD,
                                              .shape = PATCH_PLURAL,
                                              .extension = op.extension,
                                              .name = op.name,
                                              .value = writer_bytes(&element)});
}

/* Edits an extension attribute whose schema is unknown. The path `A:B:c` may be stored as
 * {"A:B:c":…}, {"A:B":{"c":…}} or {"A":{"B":{"c":…}}}, and the form that the document has is
 * edited. `op.extension`, a colon and `op.name` must be adjacent in `p->names`. */
static void edit_unknown(struct patching *p, struct patch_operation op)
{
    struct bytes whole = bytes_of(op.extension.at, op.extension.len + 1 + op.name.len);
    struct bytes flat = outermost(p, whole), outer = before_colon(op.extension);
    bool gives_list =
        op.verb != PATCH_REMOVE && op.filter.len + op.sub.len == 0 && op.value.at[0] == '[';
    if (p->rules >= PATCH_RULES_6 && bytes_begin(flat, "{") &&
        (gives_list || bytes_begin(attribute_at(p, whole), "["))) {
        restore_element(p, op, whole);
    } else if (flat.len > 0) {
        if (p->rules >= PATCH_RULES_6 && op.verb == PATCH_REMOVE)
            edit_document(p, op); /* A part of the value may also be stored inside the extension. */
        op.name = whole;
        op.extension.len = 0;
    } else if (p->rules >= PATCH_RULES_6 &&
               document_lookup(attribute_at(p, op.extension), op.name, &p->work).len > 0 &&
               attribute_at(p, whole).len == 0) {
        p->op = op;
        p->op.extension = bytes_from(op.extension, outer.len + 1);
        edit_member(p, p->text, outer,
                    &(struct patch_step){edit_extension, op.value, op.verb, false});
        return;
    }
    edit_document(p, op);
}

/*
 * Assigns an object to a path `A:B`, which may mean the attribute B of the extension A, or a whole
 * extension whose URN is `A:B`. The document decides: if it has the extension A, the path means the
 * attribute. If `op.shape` is PATCH_COMPLEX, the test is stricter: A must already contain B.
 */
static void edit_undivided(struct patching *p, struct patch_operation op)
{
    struct bytes whole = op.name, urn = before_colon(whole);
    struct bytes flat = outermost(p, whole), attribute = attribute_at(p, whole);
    bool continues = attribute.len > 0 || (op.shape == 0 && bytes_begin(outermost(p, urn), "{"));
    op.shape = 0;
    if (flat.len == 0 ? continues : flat.at[0] != '{' || bytes_begin(attribute, "[")) {
        op.extension = urn;
        op.name = bytes_from(whole, urn.len + 1);
        edit_unknown(p, op);
        return;
    }
    size_t used = (size_t)(whole.at - p->names) + whole.len + 1;
    struct json_member member;
    for (struct reader in = reader_of(op.value); next_item(p, &in, &member);) {
        struct writer name = writer_of(p->names + used, sizeof(p->names) - used);
        put_raw(&name, member.key);
        if (name.bad)
            fail(p, PATCH_TOO_LARGE);
        bool removes = member.value.at[0] == 'n';
        struct patch_operation part = {.verb = removes ? PATCH_REMOVE : op.verb,
                                       .position = op.position,
                                       .extension = whole,
                                       .name = writer_bytes(&name),
                                       .value = removes ? (struct bytes){0} : member.value};
        for (unsigned places = removes ? 2 : 1; places > 0 && is_going(p); places--)
            edit_unknown(p, part);
    }
}

/* --- operations ------------------------------------------------------------------------------- */

/* Writes the name JSON-escaped, without quotes, and then a colon. Returns it without the colon. */
static struct bytes escape(struct writer *out, struct bytes name)
{
    uint8_t *start = out->at;
    json_put_string(out, name);
    if (out->bad)
        return (struct bytes){0};
    size_t len = (size_t)(out->at-- - start) - 2;
    memmove(start, start + 1, len);
    start[len] = ':';
    return bytes_of(start, len);
}

static void apply_operation(struct patching *p)
{
    struct patch_operation *op = &p->op;
    struct writer names = writer_of(p->names, sizeof(p->names));
    op->extension = escape(&names, op->extension);
    op->name = escape(&names, op->name);
    op->sub = escape(&names, op->sub);
    p->work += 200 + 3 * writer_len(&names);
    if (names.bad) {
        fail(p, PATCH_TOO_LARGE);
        return;
    }
    if (bytes_equal(op->value, NAME_OF("null"))) {
        op->verb = PATCH_REMOVE;
        op->value.len = 0;
    }
    if (op->extension.len > 0 && op->shape == 0)
        edit_unknown(p, *op);
    else if (p->rules >= PATCH_RULES_6 && op->verb != PATCH_REMOVE && op->value.at[0] == '{' &&
             op->extension.len + op->filter.len + op->sub.len == 0 &&
             before_colon(op->name).len > 0)
        edit_undivided(p, *op);
    else
        edit_document(p, *op);
    if (text_from(p, p->text).len > RESOURCE_DOCUMENT_BYTES_MAX)
        fail(p, PATCH_TOO_LARGE);
}

/* Returns true if `op` is an ADD of an array, and names the same attribute as `other`. */
static bool adds_list(struct patch_operation op, struct patch_operation other)
{
    return op.verb == PATCH_ADD && op.filter.len + op.sub.len == 0 && op.value.at[0] == '[' &&
           bytes_equal(op.extension, other.extension) && bytes_equal(op.name, other.name);
}

/* The fields are set one by one, because an initialiser would also zero the large buffers. */
static void begin(struct patching *p, struct bytes document, enum patch_rules rules)
{
    assert(document.len <= RESOURCE_DOCUMENT_BYTES_MAX);
    memcpy(p->text, document.at, document.len);
    p->end = p->text + document.len;
    p->result = PATCH_DONE;
    p->work = p->depth = 0;
    p->rules = rules;
    p->merges = rules >= PATCH_RULES_5;
}

enum patch_result patch_merge(struct bytes document, enum patch_rules rules, struct writer *out)
{
    struct patching p;
    uint64_t before = work_meter;
    begin(&p, document, rules);
    for (uint8_t *at = p.text + 1; is_going(&p) && *at != '}'; at = after(&p, at)) {
        struct bytes key = value_at(&p, at);
        p.op = (struct patch_operation){.verb = PATCH_REPLACE, .name = {at + 1, key.len - 2}};
        at += key.len + 1;
        merge(&p, at);
    }
    if (p.result == PATCH_DONE)
        put_raw(out, text_from(&p, p.text));
    work_meter = before + p.work;
    return p.result;
}

enum patch_result patch_apply(struct bytes document, struct bytes operations,
                              enum patch_rules rules, struct writer *out, uint16_t *ret_position)
{
    struct patching p;
    begin(&p, document, rules);
    uint64_t before = work_meter;
    enum patch_result result = PATCH_DONE;
    for (struct reader in = reader_of(operations); result == PATCH_DONE && !reader_done(&in);) {
        p.op = get_patch_operation(&in);
        struct reader ahead = in;
        p.defers = adds_list(p.op, p.op) && !reader_done(&in) &&
                   adds_list(get_patch_operation(&ahead), p.op);
        apply_operation(&p);
        result = is_going(&p) ? PATCH_DONE : p.result;
    }
    struct bytes patched = text_from(&p, p.text);
    if (result == PATCH_DONE)
        put_raw(out, is_equal(&p, patched, document) ? document : patched);
    else
        *ret_position = p.op.position;
    /* Some callees added their cost to `work_meter`, and `p.work` includes that cost too. Using +=
     * here would count it twice. */
    work_meter = before + p.work;
    return result;
}
