/* Compiles bodies and compares the results. In both, ' stands for " and @ for the enterprise URN.
 */
#ifndef ROLLCALL_TESTS_APP_SCIM_COMPILE_SUPPORT_H
#define ROLLCALL_TESTS_APP_SCIM_COMPILE_SUPPORT_H

#include "app/shared/scim/compile.h"
#include "app/shared/scim/parse.h"
#include "raft/directory/protocol/document.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <criterion/criterion.h>

#define BODY_BYTES (17u << 20)

static char body[BODY_BYTES], result[3u << 20];
static struct writer sent;
static bool needs_format_6; /* Older formats give another result. */
static unsigned counter;    /* what # stands for */

static inline void put_spelled(struct writer *out, const char *text)
{
    for (; *text != '\0'; text++)
        if (*text == '@')
            put_text(out, URN_ENTERPRISE);
        else if (*text == '#')
            put_decimal(out, counter);
        else
            put_u8(out, *text == '\'' ? '"' : (uint8_t)*text);
}

static inline void begin(const char *text)
{
    sent = writer_of(body, sizeof(body));
    put_spelled(&sent, text);
}

/* Appends the text `count` times. */
static inline void repeat(unsigned count, const char *text)
{
    for (counter = 1; counter <= count; counter++)
        put_spelled(&sent, text);
}

static inline void put_members(struct writer *out, struct bytes members)
{
    struct reader in = reader_of(members);
    if (members.len > 0 && get_u8(&in) == MEMBERS_REPLACE)
        put_text(out, " =");
    for (uint64_t previous = 0; reader_left(&in) > 0;) {
        struct member_change change = member_change_get(&in, &previous);
        cr_assert(!in.bad);
        put_text(out, change.remove ? " -" : " +");
        ref_put(out, change.ref);
    }
}

/*
 * Compiles what was sent for the resource with id 5; with `stored`, as a PATCH of that document.
 * Returns the new document and the change of members, or the refusal.
 */
static inline const char *outcome(enum item_type type, const char *stored)
{
    struct users_scim write = {.verb = stored ? SCIM_PATCH : SCIM_REPLACE, .type = type, .id = 5};
    struct compiled compiled;
    struct scim_fault fault;
    cr_assert(!sent.bad);
    if (!scim_compile(writer_bytes(&sent), &write, &compiled, &fault)) {
        snprintf(result, sizeof(result), "%u %s: %s", fault.status, fault.type ? fault.type : "-",
                 fault.detail);
        cr_assert(strstr(result, "secret") == nullptr, "%s", result);
        return result;
    }
    cr_assert(memmem(write.change.at, write.change.len, "secret", 6) == nullptr);
    struct writer out = writer_of(result, sizeof(result));
    if (stored == nullptr) {
        cr_assert(document_valid(write.change));
        put_raw(&out, write.change);
    } else {
        char memory[1024];
        struct writer document = writer_of(memory, sizeof(memory));
        uint16_t position = 0;
        put_spelled(&document, stored);
        cr_assert(patch_valid(write.change));
        enum patch_result done =
            patch_apply(writer_bytes(&document), write.change, PATCH_RULES_6, &out, &position);
        /* A worker does not know the cluster's format, so the result must not depend on it. */
        static char before[sizeof(result)];
        struct writer older = writer_of(before, sizeof(before));
        cr_expect(needs_format_6 || (patch_apply(writer_bytes(&document), write.change,
                                                 PATCH_RULES_4, &older, &position) == done &&
                                     bytes_equal(writer_bytes(&older), writer_bytes(&out))),
                  "%s", stored);
        if (done != PATCH_DONE) {
            put_text(&out, done == PATCH_NO_TARGET ? "no target in " : "refused in ");
            put_decimal(&out, position);
        }
    }
    put_members(&out, write.members);
    if (compiled.skipped > 0) {
        put_text(&out, " skipped ");
        put_decimal(&out, compiled.skipped);
    }
    put_u8(&out, 0);
    cr_assert(!out.bad);
    free(compiled.memory);
    return result;
}

/* A `wanted` that ends with * need only begin the outcome. */
static inline void expect(enum item_type type, const char *stored, const char *wanted)
{
    char text[1024];
    struct writer out = writer_of(text, sizeof(text));
    put_spelled(&out, wanted);
    put_u8(&out, 0);
    size_t len = strlen(text);
    const char *found = outcome(type, stored);
    cr_expect(strncmp(found, text, text[len - 1] == '*' ? len - 1 : len + 1) == 0,
              "\n sent   %.*s\n wanted %s\n found  %.400s",
              writer_len(&sent) < 300 ? (int)writer_len(&sent) : 300, body, text, found);
}

static inline void user(const char *json, const char *wanted)
{
    begin(json);
    expect(ITEM_USER, nullptr, wanted);
}

static inline void group(const char *json, const char *wanted)
{
    begin(json);
    expect(ITEM_GROUP, nullptr, wanted);
}

static inline void patch_as(enum item_type type, const char *stored, const char *operations,
                            const char *wanted)
{
    begin("{'Operations':[");
    put_spelled(&sent, operations);
    put_text(&sent, "]}");
    expect(type, stored, wanted);
}

static inline void patch(const char *stored, const char *operations, const char *wanted)
{
    patch_as(ITEM_USER, stored, operations, wanted);
}

static inline void patch_group(const char *operations, const char *wanted)
{
    patch_as(ITEM_GROUP, "{}", operations, wanted);
}

#define OP(op, path, value) "{'op':'" op "','path':'" path "','value':" value "}"
#define REMOVE(path)        "{'op':'remove','path':'" path "'}"
#define MERGE(value)        "{'op':'replace','value':" value "}"
#define U                   "{'userName':'u'"

#endif
