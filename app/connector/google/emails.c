#include "app/connector/google/emails.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

struct email_item {
    uint64_t hash[2];
    uint32_t user;
    bool is_alias;
};

/* Returns false if the text cannot be an email. */
static bool hash_email(struct siphash_key seed, const char *email, struct email_item *ret_item)
{
    uint8_t room[RECORD_KEY_BYTES_MAX];
    struct writer out = writer_of(room, sizeof room);

    for (; *email; email++)
        put_u8(&out, (uint8_t)tolower((unsigned char)*email));
    if (out.bad || writer_len(&out) == 0)
        return false;
    for (size_t i = 0; i < ARRAY_LEN(ret_item->hash); i++, seed.low++)
        ret_item->hash[i] = siphash(seed, writer_bytes(&out));
    return true;
}

static bool grow(struct email_index *index)
{
    uint32_t capacity = index->capacity ? 2 * index->capacity : 16;
    struct email_item *at =
        capacity <= EMAIL_INDEX_MAX ? reallocarray(index->at, capacity, sizeof *at) : nullptr;

    if (!at)
        return false;
    index->at = at;
    index->capacity = capacity;
    return true;
}

void email_index_add(struct email_index *index, const char *email, struct email_owner owner)
{
    struct email_item item = {.user = owner.user, .is_alias = owner.is_alias};

    if (!hash_email(index->seed, email, &item))
        return;
    if (index->count == index->capacity && !grow(index)) {
        index->full = true;
        return;
    }
    index->at[index->count++] = item;
    index->sorted = false;
}

static int compare_items(const void *left, const void *right)
{
    const struct email_item *a = left, *b = right;

    return memcmp(a->hash, b->hash, sizeof a->hash);
}

/* Sorts the index, and leaves one item for each email. A shared email gets RECORD_NONE. */
static void sort(struct email_index *index)
{
    uint32_t kept = 1;

    qsort(index->at, index->count, sizeof *index->at, compare_items);
    for (uint32_t i = 1; i < index->count; i++) {
        struct email_item *last = &index->at[kept - 1];

        if (compare_items(last, &index->at[i]) != 0)
            index->at[kept++] = index->at[i];
        else if (last->user != index->at[i].user)
            last->user = RECORD_NONE;
        else
            last->is_alias &= index->at[i].is_alias;
    }
    index->count = kept;
    index->sorted = true;
}

struct email_owner email_index_find(struct email_index *index, const char *email)
{
    const struct email_owner nobody = {.user = RECORD_NONE};
    struct email_item wanted;

    if (index->count == 0 || !hash_email(index->seed, email, &wanted))
        return nobody;
    if (!index->sorted)
        sort(index);

    const struct email_item *found =
        bsearch(&wanted, index->at, index->count, sizeof wanted, compare_items);
    return found ? (struct email_owner){found->user, found->is_alias} : nobody;
}

void email_index_done(struct email_index *index)
{
    free(index->at);
    *index = (struct email_index){0};
}
