/*
 * Edits the text of a document in place, and counts the work. It is for patch.c only.
 *
 * A slot is the address of a value in that text. An edit moves only what follows it, so the slots
 * of the enclosing values stay valid.
 */
#ifndef ROLLCALL_DIRECTORY_SCIM_PATCH_TEXT_H
#define ROLLCALL_DIRECTORY_SCIM_PATCH_TEXT_H

#include "raft/directory/language/document_private.h"

#include <string.h>

struct patching {
    struct patch_operation op; /* with its names escaped as in the text */
    enum patch_result result;  /* After a failure the text no longer changes. */
    bool merges;               /* Elements have an identity (elements.c). */
    bool defers; /* The next operation adds to the same attribute, and merges for this one too. */
    uint64_t work;
    unsigned depth; /* the number of objects and arrays around the slot that is being edited */
    uint8_t *end;   /* of the text */
    uint8_t text[2 * RESOURCE_DOCUMENT_BYTES_MAX]; /* An element is copied before it is compared. */
    uint8_t names[RESOURCE_DOCUMENT_BYTES_MAX];
};

static inline void fail(struct patching *p, enum patch_result result)
{
    if (p->result == PATCH_DONE)
        p->result = result;
}

/* Returns true if the patch may go on. Every loop asks it. */
static inline bool is_going(struct patching *p)
{
    p->work += 2;
    if (p->work > PATCH_WORK_MAX)
        fail(p, PATCH_TOO_COSTLY);
    return p->result == PATCH_DONE;
}

static inline struct bytes text_from(const struct patching *p, const uint8_t *at)
{
    return (struct bytes){at, (size_t)(p->end - at)};
}

static inline struct bytes value_at(struct patching *p, const uint8_t *slot)
{
    return document_first_value(text_from(p, slot), &p->work);
}

/* Makes the `len` bytes at `at` `new_len` bytes long, and returns a writer for them. */
static inline struct writer resize(struct patching *p, uint8_t *at, size_t len, size_t new_len)
{
    size_t tail = (size_t)(p->end - at) - len;
    if (new_len > sizeof(p->text) - (size_t)(at - p->text) - tail)
        fail(p, PATCH_TOO_LARGE);
    if (!is_going(p))
        return writer_of(at, 0);
    p->work += 30 + (new_len + tail) / 32;
    memmove(at + new_len, at + len, tail);
    p->end = at + new_len + tail;
    return writer_of(at, new_len);
}

static inline void set(struct patching *p, uint8_t *slot, struct bytes json)
{
    if (!is_going(p))
        return;
    struct writer out = resize(p, slot, value_at(p, slot).len, json.len);
    put_raw(&out, json);
}

/* Inserts null before a closing bracket, as a member if it has a name. Returns the new item. */
static inline uint8_t *append(struct patching *p, uint8_t *bracket, const struct bytes *name)
{
    bool comma = bracket[-1] != '{' && bracket[-1] != '[';
    struct writer out = resize(p, bracket, 0, comma + (name != NULL ? name->len + 3 : 0) + 4);
    put_text(&out, comma ? "," : "");
    if (name != NULL) {
        put_u8(&out, '"');
        put_raw(&out, *name);
        put_text(&out, "\":");
    }
    put_text(&out, "null");
    return bracket + comma;
}

/* Returns the element after this one, or the closing bracket. */
static inline uint8_t *after(struct patching *p, uint8_t *slot)
{
    uint8_t *end = slot + value_at(p, slot).len;
    return end + (*end == ',');
}

/* Removes the item if its value, at `slot`, is null or empty. Then it returns the next item or the
 * closing bracket, and else NULL. */
static inline uint8_t *prune(struct patching *p, uint8_t *item, uint8_t *slot)
{
    if (!is_going(p))
        return item;
    if (*slot != 'n' && memcmp(slot, "{}", 2) != 0 && memcmp(slot, "[]", 2) != 0)
        return NULL;
    uint8_t *next = after(p, slot);
    item -= next[-1] != ',' && item[-1] == ',';
    (void)resize(p, item, (size_t)(next - item), 0);
    return item;
}

/* Prunes an element that was edited, and returns the next one or the closing bracket. */
static inline uint8_t *leave(struct patching *p, uint8_t *element)
{
    uint8_t *next = prune(p, element, element);
    return next != NULL ? next : after(p, element);
}

#endif
