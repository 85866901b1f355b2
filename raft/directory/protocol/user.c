#include "raft/directory/protocol/user.h"

/* --- texts ------------------------------------------------------------------------------------ */

bool user_name_valid(struct bytes name)
{
    return name.len <= USER_NAME_BYTES_MAX && json_utf8_valid(name);
}

bool user_texts_valid(const struct user_texts *texts)
{
    return user_name_valid(texts->name) &&
           (texts->email.len == 0 || user_email_valid(texts->email));
}

bool user_texts_fit(const struct user_texts *texts)
{
    return texts->name.len <= USER_NAME_BYTES_MAX && texts->email.len <= USER_EMAIL_BYTES_MAX;
}

/* --- ASCII case ------------------------------------------------------------------------------- */

uint8_t user_text_lower(uint8_t byte)
{
    return byte >= 'A' && byte <= 'Z' ? byte | 0x20 : byte;
}

int user_text_compare(struct bytes a, struct bytes b)
{
    for (size_t i = 0; i < a.len && i < b.len; i++) {
        int difference = user_text_lower(a.at[i]) - user_text_lower(b.at[i]);
        if (difference != 0)
            return difference;
    }
    return (a.len > b.len) - (a.len < b.len);
}

/* --- as bytes --------------------------------------------------------------------------------- */

void put_texts(struct writer *out, struct user_texts texts)
{
    put_bytes(out, texts.name);
    put_bytes(out, texts.email);
}

struct user_texts get_texts(struct reader *in)
{
    struct user_texts texts = {.name = get_bytes(in)};
    texts.email = get_bytes(in);
    return texts;
}

void print_texts(struct writer *out, const char *name, struct user_texts texts)
{
    (void)name;
    print_bytes(out, "name", texts.name);
    print_bytes(out, "email", texts.email);
}

/* --- packed ----------------------------------------------------------------------------------- */

#define KIND_SHIFT 56 /* The top byte of an id tells a user from a tombstone. */
#define TOMBSTONE  0xffu
static_assert(USER_ID_MAX < UINT64_C(1) << KIND_SHIFT, "an id leaves room beside it");

size_t user_packed_bytes(const struct user *user)
{
    return 16 + 4 * USER_TEXTS_COUNT + user->name.len + user->email.len;
}

void user_put(struct writer *out, const struct user *user)
{
    put_u64(out, user->id | ((uint64_t)user->inactive | (uint64_t)user->is_tied << 1)
                                << KIND_SHIFT);
    put_u64(out, user->index);
    put_texts(out, user->texts);
}

struct user user_get(struct reader *in)
{
    uint64_t id = get_u64(in), kind = id >> KIND_SHIFT;
    struct user user = {
        .id = id ^ kind << KIND_SHIFT, .inactive = (kind & 1) != 0, .is_tied = (kind & 2) != 0};
    user.index = get_u64(in);
    user.texts = get_texts(in);
    if (kind > 3 || !user_texts_fit(&user.texts))
        in->bad = true;
    return user;
}

void tombstone_put(struct writer *out, const struct tombstone *tombstone)
{
    put_u64(out, tombstone->id | (uint64_t)TOMBSTONE << KIND_SHIFT);
    put_u64(out, tombstone->index);
    put_u64(out, tombstone->time_ms);
}

bool tombstone_is_next(const struct reader *in)
{
    struct reader ahead = *in;
    return get_u64(&ahead) >> KIND_SHIFT == TOMBSTONE && !ahead.bad;
}

struct tombstone tombstone_get(struct reader *in)
{
    struct tombstone tombstone = {.id = get_u64(in) & ((UINT64_C(1) << KIND_SHIFT) - 1)};
    tombstone.index = get_u64(in);
    tombstone.time_ms = get_u64(in);
    return tombstone;
}
