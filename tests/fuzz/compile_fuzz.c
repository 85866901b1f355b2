/*
 * Reads the input as the body of a PUT and of a PATCH, for users and for groups. What is accepted
 * must be valid to the state machine, and a document must compile to itself.
 */
#include "app/shared/scim/compile.h"
#include "raft/directory/protocol/document.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_members(struct bytes members)
{
    struct reader in = reader_of(members);
    uint8_t mode = members.len > 0 ? get_u8(&in) : MEMBERS_AMEND;
    assert(mode == MEMBERS_AMEND || mode == MEMBERS_REPLACE);
    for (uint64_t previous = 0; reader_left(&in) > 0;) {
        struct member_change change = member_change_get(&in, &previous);
        assert(!in.bad && (mode == MEMBERS_AMEND || !change.remove));
    }
}

static void check_document(struct users_scim write)
{
    struct bytes document = write.change;
    struct compiled compiled = {0};
    struct scim_fault fault;
    assert(document_valid(document));
    assert(document_member(document, "password").len == 0);
    assert(document_member(document, "id").len == 0);
    bool taken = scim_compile(document, &write, &compiled, &fault);
    assert(taken && bytes_equal(write.change, document));
    free(compiled.memory);
}

static void check_patch(struct bytes operations)
{
    static uint8_t memory[RESOURCE_DOCUMENT_BYTES_MAX];
    struct writer out = writer_of(memory, sizeof(memory));
    struct bytes stored = bytes_of_text("{\"userName\":\"u\",\"emails\":[{\"type\":\"work\"}]}");
    uint16_t position;
    assert(patch_valid(operations));
    if (patch_apply(stored, operations, PATCH_RULES_6, &out, &position) == PATCH_DONE)
        assert(document_valid(writer_bytes(&out)));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    for (unsigned i = 0; i < 4; i++) {
        struct users_scim write = {
            .verb = i & 2 ? SCIM_PATCH : SCIM_REPLACE, .type = i & 1, .id = 5};
        struct compiled compiled;
        struct scim_fault fault;
        if (!scim_compile(bytes_of(data, size), &write, &compiled, &fault)) {
            assert(fault.status == 413 || (fault.status == 400 && fault.type != nullptr));
            assert(fault.detail[0] != '\0' && json_utf8_valid(bytes_of_text(fault.detail)));
            continue;
        }
        check_members(write.members);
        if (write.verb == SCIM_PATCH)
            check_patch(write.change);
        else
            check_document(write);
        free(compiled.memory);
    }
    return 0;
}
