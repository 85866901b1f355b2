#include "app/shared/scim/compile_private.h"

#include <stdlib.h>

static void read_body(struct compiler *c, struct bytes body, bool is_patch)
{
    struct json_error error;
    if (bytes_begin(body, "\xef\xbb\xbf")) /* a byte order mark: RFC 8259 §8.1 */
        body = bytes_from(body, 3);
    struct reader in = reader_of(body);
    if (json_check(body, &error) != 0)
        compile_refuse(c, "invalidSyntax", "the body is not JSON: %s at line %u, column %u",
                       error.what, error.line, error.column);
    else if (!json_open_object(&in))
        compile_refuse(c, "invalidSyntax", "the body must be an object, not %s",
                       json_kind(bytes_of(in.at, 1)));
    else if (is_patch)
        compile_patch(c, body);
    else
        compile_resource(c, body);
}

/* Copies the compiled attributes and the membership changes into one allocation for the caller. */
static void hand_over(struct compiler *c, struct users_scim *write, struct compiled *ret_compiled)
{
    size_t capacity = writer_len(&c->change) + 1 + 9 * (size_t)c->members.count;
    uint8_t *memory = malloc(capacity);
    if (memory == nullptr) {
        compile_lack_memory(c);
        return;
    }
    struct writer out = writer_of(memory, capacity);
    put_raw(&out, writer_bytes(&c->change));
    write->change = writer_bytes(&out);
    compile_members_put(&c->members, &out);
    assert(!out.bad);
    *ret_compiled = (struct compiled){.memory = memory, .skipped = c->members.skipped};
    write->members = bytes_of_text("");
    *(c->type == ITEM_GROUP ? &write->members : &ret_compiled->groups) =
        bytes_from(writer_bytes(&out), write->change.len);
}

bool scim_compile(struct bytes body, struct users_scim *write, struct compiled *ret_compiled,
                  struct scim_fault *ret_fault)
{
    bool is_patch = write->verb == SCIM_PATCH;
    size_t room = is_patch ? COMPILE_OPERATIONS_BYTES_MAX : RESOURCE_DOCUMENT_BYTES_MAX;
    struct compiler c = {
        .type = write->type,
        .ref = ref_of(write->type, write->id),
        .members.replaces = write->type == ITEM_GROUP && !is_patch,
    };
    char *memory = malloc(room + body.len + RESOURCE_DOCUMENT_BYTES_MAX + 1);
    if (memory != nullptr) {
        c.change = writer_of(memory, room);
        c.texts = writer_of(memory + room, body.len);
        c.scratch = memory + room + body.len;
        struct compiler fresh = c;
        read_body(&c, body, is_patch);
        /* An extension's attribute can be sent as {"URN:name":1} or as {"URN":{"name":2}}, and the
         * first form is normally merged into the second. That fails if the body has both, with
         * different values. The body is then compiled again, keeping both keys as they were
         * sent. */
        if (c.has_conflict) {
            free(c.members.at);
            c = fresh;
            c.keeps_flat = true;
            read_body(&c, body, is_patch);
        }
    } else {
        compile_lack_memory(&c);
    }
    if (!c.failed)
        hand_over(&c, write, ret_compiled);
    if (c.failed)
        *ret_fault = c.fault;
    free(c.members.at);
    free(memory);
    return !c.failed;
}
