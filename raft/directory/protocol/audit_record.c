#include "raft/directory/protocol/audit_record.h"

#include "raft/base/json.h"
#include "raft/directory/protocol/mapping.h"
#include "raft/directory/protocol/webhook.h"

SCHEMA_FIELD_CODEC(audit_record, AUDIT_RECORD_FIELDS)

/* Writes the URL without credentials, query and fragment. Workers refuse credentials in a URL, but
 * a command that is sent directly to the node's socket may still have them. */
static void put_public_url(struct writer *out, struct bytes url)
{
    size_t authority = 0, host = 0, end = 0;
    for (unsigned slashes = 0; end < url.len && url.at[end] != '?' && url.at[end] != '#'; end++) {
        if (url.at[end] == '/' && ++slashes == 2)
            authority = host = end + 1;
        else if (url.at[end] == '@' && slashes <= 2)
            host = end + 1;
    }
    put_raw(out, bytes_of(url.at, authority));
    put_raw(out, bytes_from(bytes_of(url.at, end), host));
}

static void put_header_names(struct writer *out, struct bytes headers)
{
    for (struct webhook_header header; webhook_header_next(&headers, &header);) {
        put_raw(out, header.name);
        put_text(out, ": \n");
    }
}

void audit_record_put_object(struct writer *out, struct admin_object object, uint64_t more,
                             uint64_t format)
{
    uint8_t store[ADMIN_BYTES_MAX];
    struct writer texts = writer_of(store, sizeof(store));
    const struct admin_resource *resource = admin_resource(object.type);
    object.sets = more;
    for (const uint8_t *tag = resource->order; *tag < ADMIN_TAGS; tag++) {
        const struct admin_field *field = &resource->fields[*tag];
        const uint8_t *start = texts.at;
        bool is_url =
            field->form == AS_URL || (object.type == ADMIN_TOKEN &&
                                      *tag == ADMIN_TOKEN_return_url && admin_has(&object, *tag));
        if (is_url || field->form == AS_HEADERS) {
            struct bytes *text = &ADMIN_BYTES(&object, field);
            (is_url ? put_public_url : put_header_names)(&texts, *text);
            *text = writer_since(&texts, start);
        } else if (field->label == nullptr || (field->use & (IS_SECRET | IS_HIDDEN)) != 0) {
            continue;
        }
        if ((field->use & (IS_KEY | ON_CREATE | ON_PUT)) != 0 ||
            (field->form == AS_ESCAPED && format >= FORMAT_SUPPORT))
            object.sets |= ADMIN_BIT(*tag);
    }
    admin_keep(&object, object.sets & admin_tags_in(object.type, format));
    put_admin_object(out, object);
}

bool audit_record_object_valid(struct bytes encoded)
{
    if (encoded.len == 0)
        return true;
    struct reader in = reader_of(encoded);
    struct admin_object object = get_admin_object(&in);
    const struct admin_resource *resource = admin_resource(object.type);
    for (const uint8_t *tag = resource->order; *tag < ADMIN_TAGS; tag++) {
        const struct admin_field *field = &resource->fields[*tag];
        if (field->is_text && admin_has(&object, *tag) &&
            ((field->form == AS_ESCAPED && !mapping_text_valid(ADMIN_BYTES(&object, field))) ||
             !json_utf8_fits(ADMIN_BYTES(&object, field), ADMIN_BYTES_MAX)))
            return false;
    }
    return reader_done(&in) && encoded.len <= ADMIN_BYTES_MAX;
}
