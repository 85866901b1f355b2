/*
 * A file that stands in the program as it was when that was built. The Makefile knows which objects
 * depend on which.
 */
#ifndef ROLLCALL_SYS_EMBED_H
#define ROLLCALL_SYS_EMBED_H

#include "raft/base/bytes.h"

/* Defines `name` and `name`_end, between which the file is; `path` is seen from the top of the
 * tree. */
#define EMBED(name, path)                                                                         \
    __asm__(".pushsection .rodata\n"                                                              \
            ".hidden " #name ", " #name "_end\n"                                                  \
            ".global " #name ", " #name "_end\n" #name ": .incbin \"" path "\"\n" #name "_end:\n" \
            ".popsection\n");                                                                     \
    extern const uint8_t name[], name##_end[]

/* From `name` to `name`_end. */
static inline struct bytes embedded(const uint8_t *begin, const uint8_t *end)
{
    /* cppcheck-suppress comparePointers; the linker lays them out, one after the other */
    return bytes_of(begin, (size_t)(end - begin)); // NOLINT(clang-analyzer-security.PointerSub)
}

#endif
