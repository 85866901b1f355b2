/*
 * Reads the input as a SCIM filter and as a path, for users and for groups. What is accepted must
 * fit the promised room and be valid to the state machine; a refusal must give a position.
 */
#include "app/shared/scim/parse.h"
#include "raft/directory/protocol/document.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool is_linked(const void *context, uint64_t resource, uint64_t ref)
{
    (void)context;
    return (resource + ref) % 3 == 0;
}

static void check_filter(enum item_type type, struct bytes filter)
{
    static const char document[] =
        "{\"userName\":\"Örjan\",\"active\":true,\"a\":[1.5,{\"b\":\"\"}],"
        "\"urn:x:custom\":{\"Space\":{\"a\":{\"b\":1}}},\"urn:x:2.0:User:Group\":\"g\","
        "\"emails\":[{\"type\":\"work\",\"value\":\"w@x\"}]}";
    struct filter_subject subject = {.resource = {.ref = ref_of(type, 7),
                                                  .version = 9,
                                                  .created_ms = 1000,
                                                  .document = bytes_of_text(document)},
                                     .is_linked = is_linked};
    assert(filter_valid(filter));
    (void)filter_matches(filter, &subject);
}

static void check_fault(const struct scim_fault *fault)
{
    assert(fault->status == 400 && strstr(fault->detail, ", position ") != nullptr);
    assert(json_utf8_valid(bytes_of_text(fault->detail)));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static uint8_t memory[FILTER_BYTES_MAX];
    if (SCIM_PATH_BYTES(size) > sizeof(memory))
        return 0;
    for (enum item_type type = ITEM_USER; type <= ITEM_GROUP; type++) {
        struct scim_fault fault;
        struct scim_path path;
        struct writer out = writer_of(memory, sizeof(memory));
        if (scim_parse_filter(type, bytes_of(data, size), &out, &fault))
            check_filter(type, writer_bytes(&out));
        else
            check_fault(&fault);
        assert(!out.bad);
        out = writer_of(memory, SCIM_PATH_BYTES(size));
        if (!scim_parse_path(type, bytes_of(data, size), &out, &path, &fault))
            check_fault(&fault);
        else if (path.filter.len > 0)
            check_filter(type, path.filter);
        assert(!out.bad);
    }
    return 0;
}
