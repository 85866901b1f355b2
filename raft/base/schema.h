/*
 * Schemas: a message or record is written once, as a list of fields, and from the list come its
 * struct, its encoder, its decoder and its printer.
 *
 *     #define POINT(F) F(u64, x) F(u64, y)           a message: F(type, name) for each field
 *     #define SHAPES(M) M(POINT, point, point, 1)    a family of messages, see below
 *
 *     SCHEMA_STRUCT(point, POINT)                    struct point { uint64_t x; uint64_t y; };
 *     SCHEMA_CODEC(point, POINT)                     point_put, point_get, point_print (static)
 *
 * Field types: u8 u16 u32 u64 request_id bytes. On the wire integers are little-endian and bytes
 * carry their length in 32 bits. A decoded `bytes` points into what was decoded.
 *
 * Tags are numbers on wires and disks: never reused, never changed. A family's decoder is a switch
 * over tags, so that two messages with one tag do not compile.
 */
#ifndef ROLLCALL_BASE_SCHEMA_H
#define ROLLCALL_BASE_SCHEMA_H

#include "raft/base/bytes.h"

#define SCHEMA_TYPE_u8            uint8_t
#define SCHEMA_TYPE_u16           uint16_t
#define SCHEMA_TYPE_u32           uint32_t
#define SCHEMA_TYPE_u64           uint64_t
#define SCHEMA_TYPE_request_id    struct request_id
#define SCHEMA_TYPE_bytes         struct bytes

#define SCHEMA_MEMBER(type, name) SCHEMA_TYPE_##type name;

#define SCHEMA_STRUCT(tag, FIELDS) \
    struct tag {                   \
        FIELDS(SCHEMA_MEMBER)      \
    };

#define SCHEMA_PUT(type, name)   put_##type(out, value->name);
#define SCHEMA_GET(type, name)   value->name = get_##type(in);
#define SCHEMA_PRINT(type, name) print_##type(out, #name, value->name);

#define SCHEMA_CODEC(tag, FIELDS)                                                         \
    static void tag##_put(struct writer *out, const struct tag *value)                    \
    {                                                                                     \
        FIELDS(SCHEMA_PUT)                                                                \
    }                                                                                     \
    static void tag##_get(struct reader *in, struct tag *value)                           \
    {                                                                                     \
        FIELDS(SCHEMA_GET)                                                                \
    }                                                                                     \
    [[maybe_unused]] static void tag##_print(struct writer *out, const struct tag *value) \
    {                                                                                     \
        FIELDS(SCHEMA_PRINT)                                                              \
    }

/* Makes a struct a field type of other schemas: put_TAG, get_TAG and print_TAG. */
#define SCHEMA_FIELD_CODEC(tag, FIELDS)                                      \
    SCHEMA_CODEC(tag, FIELDS)                                                \
    void put_##tag(struct writer *out, struct tag value)                     \
    {                                                                        \
        tag##_put(out, &value);                                              \
    }                                                                        \
    struct tag get_##tag(struct reader *in)                                  \
    {                                                                        \
        struct tag value;                                                    \
        tag##_get(in, &value);                                               \
        return value;                                                        \
    }                                                                        \
    void print_##tag(struct writer *out, const char *name, struct tag value) \
    {                                                                        \
        (void)name;                                                          \
        tag##_print(out, &value);                                            \
    }

/*
 * A family: one enum, one tagged union. Its list is M(KIND, struct tag, arm, tag number), and the
 * fields of KIND are KIND_FIELDS. A row may have further columns. Use, in the header:
 *
 *     SHAPES(SCHEMA_FAMILY_STRUCT)
 *     enum shape_kind { SHAPES(SCHEMA_FAMILY_ENUM) };
 *     struct shape { enum shape_kind kind; union { SHAPES(SCHEMA_FAMILY_ARM) }; };
 *
 * and in the source, after SHAPES(SCHEMA_FAMILY_CODEC), switches made of the CASE macros below.
 */
#define SCHEMA_FIRST(first, ...)                   first
#define SCHEMA_FAMILY_STRUCT(KIND, type, arm, ...) SCHEMA_STRUCT(type, KIND##_FIELDS)
#define SCHEMA_FAMILY_ENUM(KIND, type, arm, ...)   KIND = SCHEMA_FIRST(__VA_ARGS__, 0),
#define SCHEMA_FAMILY_ARM(KIND, type, arm, ...)    struct type arm;
#define SCHEMA_FAMILY_CODEC(KIND, type, arm, ...)  SCHEMA_CODEC(type, KIND##_FIELDS)

#define SCHEMA_CASE_PUT(KIND, type, arm, ...) \
    case KIND:                                \
        type##_put(out, &value->arm);         \
        return;

/* Over the tag's number, which may be anything: that switch has a default. */
#define SCHEMA_CASE_GET(KIND, type, arm, ...) \
    case KIND:                                \
        value->kind = KIND;                   \
        type##_get(in, &value->arm);          \
        return;

#define SCHEMA_CASE_PRINT(KIND, type, arm, ...) \
    case KIND:                                  \
        put_text(out, #KIND);                   \
        type##_print(out, &value->arm);         \
        return;

/* The printers write " name=value"; bytes are printed as text, what is not ASCII as \xNN. */
#define print_u8  print_u64
#define print_u16 print_u64
#define print_u32 print_u64
void print_u64(struct writer *out, const char *name, uint64_t value);
void print_request_id(struct writer *out, const char *name, struct request_id value);
void print_bytes(struct writer *out, const char *name, struct bytes value);

#endif
