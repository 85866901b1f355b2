#include "app/worker/http/body.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* --- faults ----------------------------------------------------------------------------------- */

/* JSON begins with an ASCII character, so zero bytes reveal a wide encoding (RFC 4627 §3). */
static const char *wide_encoding_of(struct bytes text)
{
    const uint8_t *at = text.at;
    if (text.len < 4)
        return nullptr;
    if ((at[0] == 0 && at[1] == 0) || (at[2] == 0 && at[3] == 0))
        return "UTF-32";
    bool marked = (at[0] == 0xff && at[1] == 0xfe) || (at[0] == 0xfe && at[1] == 0xff);
    return marked || (at[0] == 0 && at[2] == 0) || (at[1] == 0 && at[3] == 0) ? "UTF-16" : nullptr;
}

static int malformed(struct body_fault *ret_fault, struct bytes text,
                     const struct json_error *error)
{
    const char *wide = wide_encoding_of(text);
    char *what = ret_fault->what;
    ret_fault->malformed = true;
    if (text.len == 0)
        snprintf(what, BODY_FAULT_BYTES_MAX, "the body is empty; send a JSON object");
    else if (wide != nullptr)
        snprintf(what, BODY_FAULT_BYTES_MAX, "the body must be UTF-8, but it is %s", wide);
    else
        snprintf(what, BODY_FAULT_BYTES_MAX,
                 "the body is not valid JSON: %s at line %u column %u%s", error->what, error->line,
                 error->column,
                 json_utf8_valid(text)
                     ? ""
                     : "; the body must be UTF-8, not Latin-1, Windows-1252 or the like");
    return -EBADMSG;
}

[[gnu::format(printf, 2, 3)]] static int invalid(struct body_fault *ret_fault, const char *format,
                                                 ...);

static int invalid(struct body_fault *ret_fault, const char *format, ...)
{
    ret_fault->malformed = false;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(ret_fault->what, sizeof(ret_fault->what), format, arguments);
    va_end(arguments);
    return -EBADMSG;
}

/* The kind of value that begins with this byte, in text that json_check has passed. */
/* --- values ----------------------------------------------------------------------------------- */

static int open_object(struct bytes text, struct reader *ret_in, struct body_fault *ret_fault)
{
    struct json_error error;
    if (bytes_begin(text, "\xef\xbb\xbf")) /* a byte order mark: RFC 8259 §8.1 */
        text = bytes_from(text, 3);
    if (json_check(text, &error) != 0)
        return malformed(ret_fault, text, &error);
    struct reader in = reader_of(text);
    if (!json_open_object(&in))
        return invalid(ret_fault, "the body must be one JSON object, not %s",
                       json_kind(bytes_of(in.at, 1)));
    *ret_in = in;
    return 0;
}

int body_read_object(struct bytes text, const struct body_form *form, struct bytes *ret_values,
                     struct body_fault *ret_fault)
{
    struct reader in;
    struct json_member member;
    int bad = open_object(text, &in, ret_fault);
    memset(ret_values, 0, form->count * sizeof(*ret_values));
    while (bad == 0 && json_next_member(&in, &member)) {
        size_t i = 0;
        while (i < form->count && !json_key_is(member.key, form->names[i]))
            i++;
        if (i < form->count - form->last_repeats && ret_values[i].len > 0)
            bad = invalid(ret_fault, "%s: it is repeated", form->names[i]);
        else if (i < form->count)
            ret_values[i] = member.value;
        else if (form->closed) /* A key that was cut off might not be UTF-8. */
            bad = invalid(ret_fault, "%.*s: this field is unknown; see /openapi.json",
                          member.key.len <= 64 ? (int)member.key.len : 0, member.key.at);
    }
    return bad;
}

bool body_has(struct bytes value)
{
    return value.len > 0 && value.at[0] != 'n';
}

struct bytes body_string(struct bytes value, struct writer *store)
{
    const uint8_t *start = store->at;
    struct reader in = reader_of(value);
    json_get_string(&in, store);
    return bytes_of(start, in.bad ? 0 : (size_t)(store->at - start));
}

/* --- users ------------------------------------------------------------------------------------ */

/* Decodes the member `name` into `out`. `wanted` says what its value may be. */
static int read_text(const char *name, const char *wanted, struct bytes value, struct writer out,
                     struct bytes *ret_text, struct body_fault *ret_fault)
{
    struct reader in = reader_of(value);
    size_t bytes_max = writer_room(&out);
    if (value.at[0] != '"')
        return invalid(ret_fault, "%s: it must be %s, not %s", name, wanted, json_kind(value));
    json_get_string(&in, &out);
    if (in.bad) /* json_check has passed the string, so only its length can be wrong. */
        return invalid(ret_fault, "%s: longer than %zu bytes of UTF-8", name, bytes_max);
    *ret_text = writer_bytes(&out);
    return 0;
}

int body_read_patch(struct bytes text, struct body_text *store, struct body_user *ret_user,
                    struct body_fault *ret_fault)
{
    enum { NAME, EMAIL, ID, MEMBERS };
    static const struct body_form form = {MEMBERS, {"name", "email", "id"}, .last_repeats = true};
    struct bytes values[MEMBERS];
    int bad = body_read_object(text, &form, values, ret_fault);
    struct body_user user = {.id = values[ID]};
    user.sets |= values[NAME].len > 0 ? USERS_SETS(USER_TEXT_name) : 0;
    user.sets |= values[EMAIL].len > 0 ? USERS_SETS(USER_TEXT_email) : 0;
    if (bad == 0 && values[NAME].len > 0)
        bad = read_text("name", "a string", values[NAME],
                        writer_of(store->name, sizeof(store->name)), &user.texts.name, ret_fault);
    if (bad == 0 && body_has(values[EMAIL])) {
        bad =
            read_text("email", "a string or null", values[EMAIL],
                      writer_of(store->email, sizeof(store->email)), &user.texts.email, ret_fault);
        if (bad == 0 && !user_email_valid(user.texts.email))
            bad = invalid(ret_fault, "email: %s",
                          user.texts.email.len == 0 ? "it is empty; use null for none"
                                                    : USER_EMAIL_DEMAND);
    }
    if (bad == 0)
        *ret_user = user;
    return bad;
}

int body_read_user(struct bytes text, struct body_text *store, struct body_user *ret_user,
                   struct body_fault *ret_fault)
{
    struct body_user user;
    int bad = body_read_patch(text, store, &user, ret_fault);
    if (bad == 0 && (user.sets & USERS_SETS(USER_TEXT_name)) == 0)
        return invalid(ret_fault, "name: it is missing (names of members are in lower case)");
    if (bad == 0)
        *ret_user = user;
    return bad;
}

int body_read_active(struct bytes text, struct body_user *user, struct body_fault *ret_fault)
{
    static const struct body_form form = {1, .names = {"active"}};
    struct bytes value;
    int bad = body_read_object(text, &form, &value, ret_fault);
    if (bad != 0 || !body_has(value))
        return bad;
    if (!bytes_begin(value, "true") && !bytes_begin(value, "false"))
        return invalid(ret_fault, "active: it must be true, false or null, not %s",
                       json_kind(value));
    user->sets |= bytes_begin(value, "true") ? USERS_SETS_ACTIVE : USERS_SETS_INACTIVE;
    return 0;
}
