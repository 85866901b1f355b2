#include "app/connector/step.h"

#include "raft/base/json.h"

static const char *const paths[RECORD_FIELDS] = {
    [RECORD_NAME] = "userName",
    [RECORD_DISPLAY_NAME] = "displayName",
    [RECORD_GIVEN_NAME] = "name.givenName",
    [RECORD_FAMILY_NAME] = "name.familyName",
    [RECORD_EMAIL] = "emails[type eq \"work\" or not (type pr)]",
    [RECORD_TITLE] = "title",
    [RECORD_DEPARTMENT] = (STEP_ENTERPRISE ":department"),
    [RECORD_EMPLOYEE_NUMBER] = (STEP_ENTERPRISE ":employeeNumber"),
    [RECORD_COST_CENTER] = (STEP_ENTERPRISE ":costCenter"),
    [RECORD_MANAGER] = (STEP_ENTERPRISE ":manager.value"),
};

void step_put_id(struct writer *out, struct step_subject subject)
{
    put_text(out, subject.record->kind == RECORD_GROUP ? "g" : "");
    put_decimal(out, subject.id);
}

static void add_text(struct writer *out, const char *name, const char *text)
{
    if (text[0])
        json_add_string(out, name, bytes_of_text(text));
}

static void add_schema(struct writer *out, const char *first, const char *second)
{
    json_begin(out, "schemas", '[');
    add_text(out, nullptr, first);
    add_text(out, nullptr, second);
    json_end(out, ']');
}

static void add_emails(struct writer *out, const char *name, const char *email)
{
    json_begin(out, name, '[');
    json_begin(out, nullptr, '{');
    add_text(out, "value", email);
    add_text(out, "type", "work");
    json_add_bool(out, "primary", true);
    json_end(out, '}');
    json_end(out, ']');
}

static void add_resource(struct writer *out, const struct record_item *record)
{
    const char *const *field = record->field;
    add_text(out, "externalId", record->key);
    if (record->kind == RECORD_GROUP) {
        add_schema(out, "urn:ietf:params:scim:schemas:core:2.0:Group", "");
        add_text(out, "displayName", field[RECORD_NAME]);
        return;
    }
    add_schema(out, "urn:ietf:params:scim:schemas:core:2.0:User", STEP_ENTERPRISE);
    add_text(out, "userName", field[RECORD_NAME]);
    add_text(out, "displayName", field[RECORD_DISPLAY_NAME]);
    add_text(out, "title", field[RECORD_TITLE]);
    json_add_bool(out, "active", !record->disabled);
    if (field[RECORD_EMAIL][0])
        add_emails(out, "emails", field[RECORD_EMAIL]);
    /* The next two objects are written even if empty, which the server treats as absent. */
    json_begin(out, "name", '{');
    add_text(out, "givenName", field[RECORD_GIVEN_NAME]);
    add_text(out, "familyName", field[RECORD_FAMILY_NAME]);
    json_end(out, '}');
    json_begin(out, STEP_ENTERPRISE, '{');
    add_text(out, "department", field[RECORD_DEPARTMENT]);
    add_text(out, "employeeNumber", field[RECORD_EMPLOYEE_NUMBER]);
    add_text(out, "costCenter", field[RECORD_COST_CENTER]);
    if (field[RECORD_MANAGER][0]) {
        json_begin(out, "manager", '{');
        add_text(out, "value", field[RECORD_MANAGER]);
        json_end(out, '}');
    }
    json_end(out, '}');
}

static void begin_operation(struct writer *out, const char *op, const char *path)
{
    json_begin(out, nullptr, '{');
    add_text(out, "op", op);
    add_text(out, "path", path);
}

static void set_text(struct writer *out, const char *path, const char *text)
{
    begin_operation(out, text[0] ? "replace" : "remove", path);
    add_text(out, "value", text);
    json_end(out, '}');
}

static void set_active(struct writer *out, bool active)
{
    begin_operation(out, "replace", "active");
    json_add_bool(out, "value", active);
    json_end(out, '}');
}

static void set_field(struct writer *out, const struct record_item *record, uint32_t field)
{
    const char *text = record->field[field];
    set_text(out, record->kind == RECORD_GROUP ? "displayName" : paths[field],
             field == RECORD_EMAIL ? "" : text);
    if (field == RECORD_EMAIL && text[0]) {
        begin_operation(out, "add", "emails");
        add_emails(out, "value", text);
        json_end(out, '}');
    }
}

static void change_members(struct writer *out, const struct plan_step *step)
{
    begin_operation(out, step->verb == STEP_JOIN ? "add" : "remove", "members");
    json_begin(out, "value", '[');
    for (uint32_t i = 0; i < step->members; i++) {
        uint8_t buffer[32];
        struct writer id = writer_of(buffer, sizeof buffer);
        step_put_id(&id, step->member[i]);
        json_begin(out, nullptr, '{');
        json_add_string(out, "value", writer_bytes(&id));
        json_end(out, '}');
    }
    json_end(out, ']');
    json_end(out, '}');
}

static void add_closing_mark(struct writer *out)
{
    begin_operation(out, "add", "entitlements");
    json_begin(out, "value", '[');
    json_begin(out, nullptr, '{');
    add_text(out, "value", STEP_CLOSING_MARK);
    json_end(out, '}');
    json_end(out, ']');
    json_end(out, '}');
}

static void add_operations(struct writer *out, const struct plan_step *step)
{
    const struct record_item *record = step->subject.record;
    char name[32] = "";
    struct writer reserved = writer_of(name, sizeof name - 1);
    add_schema(out, "urn:ietf:params:scim:api:messages:2.0:PatchOp", "");
    json_begin(out, "Operations", '[');
    switch (step->verb) {
    case STEP_DEACTIVATE:
    case STEP_ACTIVATE:
        set_active(out, step->verb == STEP_ACTIVATE);
        break;
    case STEP_CLOSE:
        set_active(out, false);
        add_closing_mark(out);
        break;
    case STEP_REOPEN:
    case STEP_UNMARK:
        set_text(out, "entitlements[value eq \"" STEP_CLOSING_MARK "\"]", "");
        if (step->verb == STEP_REOPEN)
            set_active(out, true);
        break;
    case STEP_LEAVE:
    case STEP_JOIN:
        change_members(out, step);
        break;
    case STEP_CLAIM:
        set_text(out, "externalId", record->key);
        if (record->disabled)
            set_active(out, false);
        break;
    case STEP_RELEASE:
        record_put_reserved_name(&reserved, step->subject.id);
        set_text(out, "userName", name);
        break;
    case STEP_UPDATE:
        for (uint32_t field = 0; field < RECORD_FIELDS; field++) {
            if (step->fields >> field & 1)
                set_field(out, record, field);
        }
        break;
    case STEP_CREATE:
    case STEP_DELETE:
        UNREACHABLE();
    }
    json_end(out, ']');
}

void step_to_request(const struct plan_step *step, struct step_request *ret_request)
{
    bool creates = step->verb == STEP_CREATE, is_user = step->subject.record->kind == RECORD_USER;
    struct writer path = writer_of(ret_request->path, sizeof ret_request->path);
    put_text(&path, is_user ? "/scim/v2/Users" : "/scim/v2/Groups");
    if (!creates) {
        put_text(&path, "/");
        step_put_id(&path, step->subject);
    }
    put_text(&path, creates || is_user ? "?attributes=id" : "");
    put_u8(&path, 0);

    struct writer out = writer_of(ret_request->memory, sizeof ret_request->memory);
    ret_request->method = creates ? "POST" : step->verb == STEP_DELETE ? "DELETE" : "PATCH";
    if (step->verb != STEP_DELETE) {
        json_begin(&out, nullptr, '{');
        if (creates)
            add_resource(&out, step->subject.record);
        else
            add_operations(&out, step);
        json_end(&out, '}');
    }
    assert(!path.bad && !out.bad);
    ret_request->body = writer_bytes(&out);
}
