/*
 * Each function is one departure of a provider from RFC 7643 or 7644. The sources are issues on
 * GitHub, and these pages under https://learn.microsoft.com/en-us/entra/identity/app-provisioning/:
 *
 *   [tutorial]       use-scim-to-provision-users-and-groups
 *   [compatibility]  application-provisioning-config-problem-scim-compatibility
 *   [attributes]     customize-application-attributes
 *
 * Two departures need no function. First, `schemas` in a body is never read, because OneLogin sends
 * a URN of its own (goauthentik/authentik#11249) and Entra ID leaves extensions out [attributes].
 * Second, if a PATCH operation has no `path`, each key of its `value` is read as a path, because
 * Entra ID sends keys such as "name.givenName" [compatibility].
 *
 * A role may arrive as a JSON object inside a string (see quirk_role). Its `value` and
 * `displayName` are stored as `value` and `display`, and its other fields are called extras. The
 * string is not decoded if there are over 16 extras, or if an extra is a fraction, an array or an
 * object.
 *
 * Earlier releases stored these roles undecoded, or without extras. So a role in a request also
 * matches a stored element whose `value` is the undecoded string. In a filter, it matches an
 * element without extras too. A `remove` falls back to elements without extras only if it finds
 * none with them.
 *
 * If the members of a PUT or `replace` are bare strings, and none is an id, the request gets 400
 * and does not empty the group. A member is returned with its true `type`, whatever the request
 * said. An empty group has "members":[], which authentik needs.
 *
 * Other modules accept a byte order mark, a trailing slash, a doubled slash after /scim/v2, and any
 * case in the names of endpoints and authorization schemes. They also accept Entra ID's `Add` as
 * `op`, a URN with a final colon as a path (Ping's SDK), a PATCH without operations (Microsoft's
 * validator, ConnId), and members wrapped as {"members":[…]} (Salesforce).
 */
#include "app/shared/scim/quirks.h"

#include "raft/base/json.h"

#include <float.h>
#include <string.h>

/* --- names and filters ------------------------------------------------------------------------ */

/* Entra ID writes `manager` without the URN of the enterprise extension [tutorial]. */
const char *quirk_extension_of(enum item_type type, struct bytes name)
{
    const struct attribute *enterprise = attributes_of(type, bytes_of_text(URN_ENTERPRISE));
    return attribute_find(enterprise, name) != nullptr ? URN_ENTERPRISE : nullptr;
}

/* ConnId's connector passes on its framework's name for `active` as the path of a PATCH. */
struct bytes quirk_path(enum item_type type, struct bytes path)
{
    return type == ITEM_USER && attribute_name_is(path, QUIRK_ENABLE) ? bytes_of_text("active")
                                                                      : path;
}

/* If the text begins with blanks and then this word, in any case, both are consumed. */
static bool take_word(struct bytes *text, const char *word)
{
    struct bytes rest = *text;
    while (rest.len > 0 && rest.at[0] <= ' ')
        rest = bytes_from(rest, 1);
    size_t len = strlen(word);
    if (rest.len <= len || rest.at[len] > ' ' || !attribute_name_is(bytes_of(rest.at, len), word))
        return false;
    *text = bytes_from(rest, len);
    return true;
}

/* Returns true if a second comparison follows a quote, as in `"A" or value eq "B"`. */
static bool joins_comparisons(struct bytes text)
{
    for (size_t i = 0; i < text.len; i++) {
        struct bytes rest = bytes_from(text, i + 1);
        if (text.at[i] == '"' && (take_word(&rest, "or") || take_word(&rest, "and")) &&
            take_word(&rest, "value"))
            return true;
    }
    return false;
}

/* ConnId removes a single value as it would remove an element: `title[value eq "Chief"]`. It does
 * not escape the value, so a backslash may or may not begin an escape. */
bool quirk_valued_path(struct bytes path, struct writer *texts, struct quirk_valued *ret_parts)
{
    static const char opening[] = "[value eq ";
    const uint8_t *bracket = memchr(path.at, '[', path.len), *start = texts->at;
    if (bracket == nullptr)
        return false;
    struct bytes attribute = bytes_of(path.at, (size_t)(bracket - path.at));
    struct bytes rest = bytes_from(path, attribute.len);
    if (rest.len < strlen(opening) + strlen("\"\"]") || rest.at[rest.len - 1] != ']' ||
        !attribute_name_is(bytes_of(rest.at, strlen(opening)), opening))
        return false;
    struct bytes quoted = bytes_of(rest.at + strlen(opening), rest.len - strlen(opening) - 1);
    if (quoted.at[0] != '"' || quoted.at[quoted.len - 1] != '"')
        return false;
    struct reader in = reader_of(quoted);
    json_get_string(&in, texts);
    bool is_json = reader_done(&in);
    if (!is_json && joins_comparisons(quoted))
        return false;
    struct bytes raw = bytes_of(quoted.at + 1, quoted.len - 2);
    *ret_parts = (struct quirk_valued){attribute, raw, is_json ? writer_since(texts, start) : raw};
    return true;
}

/* Entra ID sends "True" and "False", in values [compatibility] and in filters [attributes]. */
bool quirk_boolean(struct bytes text, bool *ret_value)
{
    if (!attribute_name_is(text, "true") && !attribute_name_is(text, "false"))
        return false;
    *ret_value = attribute_name_is(text, "true");
    return true;
}

/* Entra ID filters by `manager eq "7"` and `members eq "7"` [tutorial]. */
const struct attribute *quirk_compared(const struct attribute *complex)
{
    return complex != nullptr ? attribute_find(complex->sub, bytes_of_text("value")) : nullptr;
}

/* Entra ID filters by `externalId eq ivarga` [tutorial]. */
size_t quirk_unquoted(struct bytes rest)
{
    static const bool ends[256] = {
        ['"'] = true, ['('] = true, [')'] = true, ['['] = true, [']'] = true};
    size_t len = 0;
    while (len < rest.len && rest.at[len] > ' ' && !ends[rest.at[len]])
        len++;
    return len;
}

/* Entra ID filters by `emails[type eq "work"].value eq "x"` [tutorial]. */
bool quirk_sub_follows(struct bytes rest)
{
    return bytes_begin(rest, ".");
}

/* Returns a JSON string's decoded text or an integer's digits. Other values yield empty text. */
static struct bytes text_of(struct bytes value, struct writer *texts)
{
    const uint8_t *start = texts->at;
    struct reader in = reader_of(value);
    if (bytes_begin(value, "\""))
        json_get_string(&in, texts);
    else if (quirk_is_text(value))
        put_raw(texts, value);
    return writer_since(texts, start);
}

/* Records a field of a role other than its value and display name. Returns false if the field
 * cannot be stored as a sub-attribute and matched by a filter. Null fields and `password` are
 * skipped. So is `id`, because `value` already identifies the role, and so is `primary`, which is
 * taken from the element around the string. */
static bool take_extra(struct quirk_role *role, struct json_member member, struct writer *texts)
{
    uint8_t first = member.value.at[0];
    bool is_flag = first == 't' || first == 'f';
    if (first == 'n' || attribute_name_is(member.key, "\"id\"") ||
        attribute_name_is(member.key, "\"primary\"") ||
        attribute_name_is(member.key, "\"password\""))
        return true;
    if (role->count == ARRAY_LEN(role->extras) || !(is_flag || quirk_is_text(member.value)) ||
        member.key.len == 2 || memchr(member.key.at, '\\', member.key.len) != nullptr)
        return false;
    struct quirk_extra *extra = &role->extras[role->count++];
    extra->type = is_flag ? FILTER_BOOLEAN : first == '"' ? FILTER_EXACT : FILTER_NUMBER;
    extra->name = text_of(member.key, texts);
    put_u8(texts, 0);
    extra->text =
        is_flag ? bytes_of_text(first == 't' ? "true" : "false") : text_of(member.value, texts);
    put_u8(texts, 0);
    return !texts->bad;
}

/* Without its SCIM compliance flag, Entra ID sends a role as JSON inside a string:
 * {"value":"{\"id\":…,\"value\":…}"} [attributes]. */
bool quirk_role(const struct attribute *attribute, struct bytes text, struct writer *texts,
                struct quirk_role *ret_role)
{
    struct json_error error;
    struct json_member member;
    struct reader in = reader_of(text);
    struct quirk_role role = {0};
    if (attribute == nullptr ||
        (strcmp(attribute->name, "roles") != 0 && strcmp(attribute->name, "entitlements") != 0) ||
        json_check(text, &error) != 0 || !json_open_object(&in))
        return false;
    while (json_next_member(&in, &member))
        if (attribute_name_is(member.key, "\"value\""))
            role.value = text_of(member.value, texts);
        else if (attribute_name_is(member.key, "\"displayName\"") ||
                 attribute_name_is(member.key, "\"display\""))
            role.display = text_of(member.value, texts);
        else if (!take_extra(&role, member, texts))
            return false;
    /* If the inner value is a JSON object too, the role is not decoded. Otherwise the stored role
     * would be decoded again, and so change, when a client sends it back. */
    in = reader_of(role.value);
    if (role.value.len == 0 || (json_check(role.value, &error) == 0 && json_open_object(&in)))
        return false;
    *ret_role = role;
    return true;
}

/* --- bodies ----------------------------------------------------------------------------------- */

/* Entra ID writes `Add`, `Replace` and `Remove` [tutorial]. */
enum patch_verb quirk_verb(struct bytes op)
{
    return attribute_name_is(op, "add")       ? PATCH_ADD
           : attribute_name_is(op, "replace") ? PATCH_REPLACE
           : attribute_name_is(op, "remove")  ? PATCH_REMOVE
                                              : 0;
}

/* If only a user's groups change, ConnId first sends the user a PATCH that has nothing but
 * `schemas`. Any other field may be a change, such as "active":false, which must not be lost. */
bool quirk_is_empty_patch(struct bytes body)
{
    struct reader in = reader_of(body);
    struct json_member member;
    return json_open_object(&in) && json_next_member(&in, &member) &&
           attribute_name_is(member.key, "\"schemas\"") && !json_next_member(&in, &member);
}

/* Some clients send numeric ids as JSON numbers (PostHog/posthog#55852). The limit on digits keeps
 * such a number within the range of a double. */
bool quirk_is_text(struct bytes value)
{
    if (bytes_begin(value, "\""))
        return true;
    size_t end = bytes_begin(value, "-");
    while (end < value.len && value.at[end] >= '0' && value.at[end] <= '9')
        end++;
    return end == value.len && end > 0 && end <= DBL_MAX_10_EXP;
}

/* OneLogin sends `emails` as one object (goauthentik/authentik#11249), and Microsoft's Postman
 * tests add a member as `"value":"7"` (AzureAD/SCIMReferenceCode#24). */
bool quirk_lone_element(struct bytes value)
{
    return value.at[0] == '{' || quirk_is_text(value);
}

bool quirk_is_reference(const struct attribute *attribute)
{
    return quirk_compared(attribute) != nullptr && !(attribute->flags & ATTRIBUTE_PLURAL);
}

/* RFC 7643 §4.3 makes `manager.displayName` read-only, so a client may expect the server to ignore
 * it. Rollcall stores a string, but ignores a value of the wrong type instead of failing the
 * request. */
bool quirk_is_ignored(const struct attribute *parent, const struct attribute *sub,
                      struct bytes value)
{
    return sub != nullptr && strcmp(sub->name, "displayName") == 0 && quirk_is_reference(parent) &&
           value.at[0] != 'n' && !quirk_is_text(value);
}

/* The client of the Java SCIM-SDK puts any value into an array (Captain-P-Goldfish/SCIM-SDK#968),
 * and Entra ID sends `manager` as `[{"value":"7"}]` [tutorial]. */
struct bytes quirk_single(struct bytes value)
{
    if (!bytes_begin(value, "["))
        return value;
    struct reader in = reader_of(value);
    struct bytes first, second;
    return json_open_array(&in) && json_next_element(&in, &first) &&
                   !json_next_element(&in, &second)
               ? first
               : value;
}

/* An unknown attribute may be multi-valued, so its array of one element is not unwrapped. */
struct bytes quirk_unwrapped(const struct attribute *attribute, struct bytes value)
{
    return attribute == nullptr || (attribute->flags & ATTRIBUTE_PLURAL) ? value
                                                                         : quirk_single(value);
}

/* OneLogin adds `members[value eq "7"]` without a value (obot-platform/obot, onelogin_test.go). */
bool quirk_adds_filtered(enum patch_verb verb, struct bytes filter, struct bytes value)
{
    return verb == PATCH_ADD && filter.len > 0 && (value.len == 0 || value.at[0] == 'n');
}

/* Entra ID also sends `manager` as `"7"` (Captain-P-Goldfish/SCIM-SDK#686), and Okta's template
 * sends `roles` as `["ADMIN"]`. */
const struct attribute *quirk_bare_value(const struct attribute *attribute, struct bytes value)
{
    return quirk_is_text(value) ? quirk_compared(attribute) : nullptr;
}

/* Returns the JSON of a manager's id, which may be bare, or in an object or a list of one. */
static struct bytes referred_id(struct bytes value)
{
    value = quirk_single(value);
    struct reader in = reader_of(value);
    struct json_member member;
    if (json_open_object(&in))
        while (json_next_member(&in, &member))
            if (attribute_name_is(member.key, "\"value\""))
                value = quirk_single(member.value);
    return value;
}

/* Entra ID removes `manager` with an empty id (Captain-P-Goldfish/SCIM-SDK#653). */
bool quirk_clears(const struct attribute *attribute, struct bytes value)
{
    return quirk_is_reference(attribute) && bytes_equal(referred_id(value), bytes_of_text("\"\""));
}

/* Microsoft's reference server removes the manager only if the operation's value names it. */
struct bytes quirk_removed_id(struct bytes value, struct writer *texts)
{
    return text_of(referred_id(value), texts);
}

/* Entra ID [compatibility] and authentik (goauthentik/authentik#23798) list the members to remove
 * in `value`, so only those are removed. Under RFC 7644 §3.5.2.2, `remove` has no value, and the
 * request would empty the group. */
bool quirk_removes_listed(const struct attribute *attribute, struct bytes value)
{
    if (attribute == nullptr)
        return bytes_begin(value, "[") || quirk_is_text(value) ||
               (bytes_begin(value, "{") && memchr(value.at, '"', value.len) != nullptr);
    return (attribute->flags & ATTRIBUTE_PLURAL) && value.len > 0 && !bytes_begin(value, "null");
}

/* Entra ID sets `emails[type eq "work"].value` when there is no such email, by `add`
 * (Captain-P-Goldfish/SCIM-SDK#416) and by `replace` (Captain-P-Goldfish/scim-for-keycloak#73). RFC
 * 7644 §3.5.2.3 requires the error noTarget for such a `replace`. So the element is created only
 * for Entra ID's usual filters, `type eq …` and `primary eq true`. */
bool quirk_creates(const struct filter_node *equality)
{
    return attribute_name_is(equality->name, "type") ||
           (attribute_name_is(equality->name, "primary") &&
            attribute_name_is(equality->operand, "true"));
}

/* A request to remove `active` is ignored, because a user without it counts as active and would be
 * reactivated. RFC 7643 §4.1.1 leaves the attribute's meaning to the server. */
bool quirk_stays(const struct attribute *attribute)
{
    return attribute != nullptr && strcmp(attribute->name, "active") == 0;
}

/* Some providers send read-only attributes back, which must not fail the request. Okta sends a
 * group's `id` (https://developer.okta.com/docs/reference/scim/scim-20/), and in a PUT also `meta`
 * and an empty `groups`. authentik sends `id` and `schemas` (goauthentik/authentik#23950). A
 * client that deactivates a user by sending back the whole document repeats the user's `groups`. */
bool quirk_echoes(enum patch_verb verb, const struct attribute *attribute, struct bytes value,
                  bool is_member, uint64_t ref)
{
    uint8_t memory[24];
    struct writer text = writer_of(memory, sizeof(memory));
    if (verb == PATCH_REMOVE)
        return false;
    if (is_member && value.at[0] == 'n')
        return true;
    if (strcmp(attribute->name, "id") == 0) {
        struct bytes id = text_of(quirk_single(value), &text);
        return !text.bad && ref_read(id) == ref;
    }
    return is_member || strcmp(attribute->name, "schemas") == 0;
}
