#include "raft/directory/protocol/user_json.h"

#define NAME  ",\"name\":"
#define EMAIL ",\"email\":"

void user_json_put(struct writer *out, const struct user *user)
{
    put_text(out, "{\"id\":");
    put_decimal(out, user->id);
    put_text(out, NAME);
    json_put_string(out, user->name);
    if (user->email.len > 0) {
        put_text(out, EMAIL);
        json_put_string(out, user->email);
    }
    put_text(out, user->inactive ? ",\"active\":false}" : "}");
}

/* Reads the text `before`, and the string after it. */
static struct bytes get_string(struct reader *in, const char *before, struct writer *texts)
{
    const uint8_t *start = texts->at;
    json_get_literal(in, before);
    json_get_string(in, texts);
    return writer_since(texts, start);
}

struct user user_json_get(struct reader *in, struct writer *texts)
{
    struct user user = {.index = 0};
    json_get_literal(in, "{\"id\":");
    user.id = json_get_u64(in);
    user.name = get_string(in, NAME, texts);
    if (reader_left(in) > 0 && *in->at == ',') {
        user.email = get_string(in, EMAIL, texts);
        in->bad |= user.email.len == 0;
    }
    json_get_literal(in, "}");
    return user;
}
