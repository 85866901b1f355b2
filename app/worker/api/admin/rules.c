/* The /rules of a directory, which give roles to users by the values of their attributes. The list
 * of rules is always read and replaced as a whole. */
#include "app/worker/api/admin/admin.h"

#include "app/worker/api/reading.h"
#include "app/worker/api/writes.h"

#include <stdio.h>
#include <stdlib.h>

static void respond_rules(struct exchange *x, struct response *response, struct bytes list)
{
    size_t size = JSON_STRING_BYTES_MAX(list.len) + 16;
    uint8_t *text = malloc(size);
    if (text == nullptr) {
        exchange_abort(x);
        return;
    }
    struct writer out = writer_of(text, size);
    json_begin(&out, nullptr, '{');
    rule_list_json(&out, "rules", list);
    json_end(&out, '}');
    page_respond(x, response, writer_bytes(&out), text);
}

static void on_listed(struct exchange *x, const struct call_users *chunk)
{
    struct reader in = reader_of(chunk->users);
    struct admin_object object = get_admin_object(&in);
    node_client_cancel(x->service->node, &x->call);
    if (in.bad || object.type != ADMIN_RULE) {
        respond_refused(x, "the node's answer could not be read");
        return;
    }
    struct response response = reading_response(x, chunk->index, rule_list_etag(object.rule.list));
    if (!reading_answers(x, &response))
        respond_rules(x, &response, object.rule.list);
}

void rules_get(struct exchange *x)
{
    const char *fault = reading_begin(x);
    objects_select(x, admin_empty(ADMIN_RULE));
    reading_ask(x, fault, on_listed, respond_refusal);
}

static bool on_written(struct exchange *x, const struct users_answer *answer)
{
    if (answer->kind == USERS_DONE) {
        struct bytes list = writes_command(x).admin.wanted.rule.list;
        struct response response = reading_response(x, answer->index, rule_list_etag(list));
        response.replayed = answer->replayed;
        respond_rules(x, &response, list);
    } else if (answer->kind == USERS_ROLE_FAULT) {
        roles_answer_fault(x, answer, "roles");
    } else {
        return false;
    }
    return true;
}

/* Appends a rule to `list`. An invalid field is packed as empty, for rule_list_fault to report. */
static bool pack_rule(struct bytes json, struct writer *list)
{
    static const struct body_form form = {3, {"attribute", "value", "roles"}, .closed = true};
    uint8_t texts[RULE_ATTRIBUTE_BYTES_MAX + RULE_VALUE_BYTES_MAX], names[ROLE_LIST_BYTES_MAX];
    struct writer store = writer_of(texts, sizeof(texts)), roles = writer_of(names, sizeof(names));
    struct bytes values[3];
    struct body_fault fault;
    if (body_read_object(json, &form, values, &fault) != 0)
        return false;
    struct role_rule rule = {.attribute = body_string(values[0], &store)};
    rule.value = body_string(values[1], &store);
    if (fields_read_roles(values[2], &roles))
        rule.roles = writer_bytes(&roles);
    put_role_rule(list, rule);
    return true;
}

/* Encodes a JSON array of rules into `list`, and stops early if `list` exceeds RULES_BYTES_MAX.
 * Returns nullptr, or an error message. */
static const char *pack_rules(struct bytes json, struct writer *list, struct body_fault *detail)
{
    struct reader in = reader_of(json);
    unsigned position;
    bool is_read = true;
    if (!body_has(json) || !json_open_array(&in))
        return "rules: it must be an array of rules, or [] for none";
    for (struct bytes element;
         is_read && writer_len(list) <= RULES_BYTES_MAX && json_next_element(&in, &element);)
        is_read = pack_rule(element, list);
    const char *fault = rule_list_fault(writer_bytes(list), &position);
    if (fault == nullptr && is_read)
        return nullptr;
    snprintf(detail->what, sizeof(detail->what), "rules[%u]: %s", position,
             fault != nullptr ? fault : "it must have exactly `attribute`, `value` and `roles`");
    return detail->what;
}

void rules_put(struct exchange *x)
{
    static const struct body_form form = {1, {"rules"}, .closed = true};
    static uint8_t packed[RULES_BYTES_MAX + ADMIN_BYTES_MAX];
    struct writer list = writer_of(packed, sizeof(packed));
    struct users_command command = {.kind = USERS_ADMIN,
                                    .admin = {ADMIN_PUT, admin_empty(ADMIN_RULE)}};
    struct bytes json;
    struct body_fault detail;
    if (!writes_read_object(x, &command, &form, &json))
        return;
    const char *fault = pack_rules(json, &list, &detail);
    command.admin.wanted.rule.list = writer_bytes(&list);
    if (fault != nullptr)
        respond_problem(x, PROBLEM_INVALID_BODY, fault);
    else
        writes_submit(x, &command, on_written);
}
