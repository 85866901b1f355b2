/* Builds JSON, compiled filters and operations for tests. What it returns lasts for a megabyte. */
#ifndef ROLLCALL_TESTS_SCIM_PROGRAMS_H
#define ROLLCALL_TESTS_SCIM_PROGRAMS_H

#include "raft/directory/protocol/document.h"
#include "tests/unit/raft/directory/support.h"

static inline struct writer room(size_t len)
{
    static uint8_t ring[1 << 20];
    static size_t used;
    used = used + len > sizeof(ring) ? len : used + len;
    return writer_of(ring + used - len, len);
}

/* Returns the text with double quotes in the place of single ones. nullptr is the empty text. */
static inline struct bytes quoted(const char *text)
{
    text = text != nullptr ? text : "";
    struct writer out = room(strlen(text));
    while (writer_room(&out) > 0)
        put_u8(&out, text[writer_len(&out)] == '\'' ? '"' : (uint8_t)text[writer_len(&out)]);
    return writer_bytes(&out);
}

static inline struct bytes compiled(struct filter_node node)
{
    struct writer out =
        room(19 + node.extension.len + node.name.len + node.sub.len + node.operand.len);
    put_filter_node(&out, node);
    must(!out.bad);
    return writer_bytes(&out);
}

/* Splits "EXTENSION/name.sub". */
static inline struct filter_node path_of(const char *path)
{
    const char *slash = strchr(path, '/'), *name = slash != nullptr ? slash + 1 : path;
    size_t len = strcspn(name, ".");
    return (struct filter_node){.extension = bytes_of(path, slash != nullptr ? slash - path : 0),
                                .name = bytes_of(name, len),
                                .sub = bytes_of_text(name + len + (name[len] == '.'))};
}

static inline struct bytes term(const char *path, uint8_t kind, uint8_t type, struct bytes operand)
{
    struct filter_node node = path_of(path);
    node.kind = kind;
    node.type = type;
    node.operand = operand;
    return compiled(node);
}

static inline struct bytes equals(const char *path, const char *text)
{
    return term(path, FILTER_EQ, FILTER_CASELESS, quoted(text));
}

static inline struct bytes joined(uint8_t kind, struct bytes a, struct bytes b)
{
    struct writer out = room(a.len + b.len);
    put_raw(&out, a);
    put_raw(&out, b);
    return term("", kind, 0, writer_bytes(&out));
}

/* An operation as a test writes it. */
struct edit {
    uint8_t verb;
    const char *path;
    uint8_t shape;
    const char *value;
    struct bytes filter;
    const char *template;
};

static inline void put_edit(struct writer *out, uint16_t position, const struct edit *edit)
{
    struct filter_node path = path_of(edit->path);
    put_patch_operation(out,
                        (struct patch_operation){edit->verb, edit->shape, position, path.extension,
                                                 path.name, edit->filter, path.sub,
                                                 quoted(edit->value), quoted(edit->template)});
    must(!out->bad);
}

#endif
