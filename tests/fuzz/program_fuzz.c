/*
 * Compiled filters and PATCH operations on any document: what passes validation must not crash, and
 * a patched document is valid again. An input is a document, a line break, and a program.
 */
#include "raft/directory/protocol/document.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool is_linked(const void *context, uint64_t resource, uint64_t ref)
{
    (void)context;
    return resource > ref;
}

/* Returns true if the valid JSON has no null, empty array or empty object. */
static bool is_clean(struct bytes json)
{
    struct reader in = reader_of(json);
    struct json_member item;
    bool clean = true, any = false;
    if (json.at[0] != '[' && !json_open_object(&in))
        return json.at[0] != 'n';
    while (json.at[0] == '[' ? document_next_element(&in, json, &item.value)
                             : json_next_member(&in, &item)) {
        clean = clean && is_clean(item.value);
        any = true;
    }
    return clean && any;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *line_end = memchr(data, '\n', size);
    if (line_end == nullptr)
        return 0;
    struct bytes document = bytes_of(data, (size_t)(line_end - data));
    struct bytes program = bytes_from(bytes_of(data, size), document.len + 1);
    if (!document_valid(document))
        return 0;
    struct filter_subject subject = {.resource = {size, 1, 0, UINT64_MAX, document},
                                     .is_linked = is_linked};
    if (filter_valid(program))
        (void)filter_matches(program, &subject);
    static uint8_t patched[RESOURCE_DOCUMENT_BYTES_MAX];
    struct writer out = writer_of(patched, sizeof(patched));
    uint16_t position;
    if (!patch_valid(program) ||
        patch_apply(document, program, PATCH_RULES_6, &out, &position) != PATCH_DONE)
        return 0;
    struct bytes result = writer_bytes(&out);
    if (out.bad || !document_valid(result) ||
        (is_clean(document) && result.len > 2 && !is_clean(result)))
        abort();
    return 0;
}
