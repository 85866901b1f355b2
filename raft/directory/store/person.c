#include "raft/directory/store/person.h"

#include "raft/base/siphash.h"
#include "raft/directory/protocol/document.h"
#include "raft/directory/protocol/guest.h"

#include <string.h>

/* --- reading ---------------------------------------------------------------------------------- */

/* Appends the text of a JSON string, or as many whole characters of it as fit. */
static void put_cut(struct writer *out, struct bytes string)
{
    static uint8_t buffer[RESOURCE_DOCUMENT_BYTES_MAX];
    struct writer texts = writer_of(buffer, sizeof(buffer));
    put_raw(out, json_utf8_cut(document_text(string, &texts), writer_room(out)));
}

static bool has_text(struct bytes string)
{
    return bytes_begin(string, "\"") && string.len > 2;
}

static bool has_at(struct bytes text)
{
    return text.len > 0 && memchr(text.at, '@', text.len) != nullptr;
}

/* Returns true if the JSON value is a string that is neither blank nor an email. */
static bool is_name(struct bytes string)
{
    size_t first = 1;
    while (first < string.len && string.at[first] == ' ')
        first++;
    return has_text(string) && first + 1 < string.len && !has_at(string);
}

/* Returns true if the displayName only repeats an email, and `name` has something better. Rauthy
 * sends all its users so. `display` is the displayName as a JSON string. */
static bool yields_to_name(struct bytes document, struct bytes display)
{
    if (!has_at(display))
        return false;
    struct bytes name = document_member(document, "name");
    struct bytes formatted = document_member(name, "formatted");
    struct bytes given = document_member(name, "givenName");
    struct bytes family = document_member(name, "familyName");
    if (has_text(formatted)
            ? !is_name(formatted)
            : has_at(given) || has_at(family) || !(is_name(given) || is_name(family)))
        return false;
    struct bytes emails = document_member(document, "emails"), element;
    for (struct reader in = reader_of(emails); document_next_element(&in, emails, &element);)
        if (user_text_compare(document_member(element, "value"), display) == 0)
            return true;
    return user_text_compare(document_member(document, "userName"), display) == 0;
}

static void put_name(struct writer *out, struct bytes document, uint64_t format)
{
    struct bytes display = document_member(document, "displayName");
    if (bytes_begin(display, "\"") &&
        !(format >= FORMAT_FULL_NAMES && yields_to_name(document, display))) {
        put_cut(out, display);
        return;
    }
    struct bytes name = document_member(document, "name");
    struct bytes given = document_member(name, "givenName"),
                 family = document_member(name, "familyName");
    if (has_text(document_member(name, "formatted"))) {
        put_cut(out, document_member(name, "formatted"));
    } else if (has_text(given) && has_text(family)) {
        static uint8_t buffer[RESOURCE_DOCUMENT_BYTES_MAX];
        struct writer both = writer_of(buffer, sizeof(buffer));
        put_raw(&both, bytes_of(given.at, given.len - 1));
        put_text(&both, " ");
        put_raw(&both, bytes_from(family, 1));
        put_cut(out, writer_bytes(&both));
    } else {
        put_cut(out, has_text(given)    ? given
                     : has_text(family) ? family
                                        : document_member(document, "userName"));
    }
}

/* Returns the `value` of an element of `emails`, or empty bytes if it is too long for /users. */
static struct bytes address_of(struct bytes element, uint8_t buffer[USER_EMAIL_BYTES_MAX])
{
    struct writer out = writer_of(buffer, USER_EMAIL_BYTES_MAX);
    struct reader in = reader_of(document_member(element, "value"));
    work_meter += 100;
    json_get_string(&in, &out);
    return bytes_of(buffer, in.bad ? 0 : writer_len(&out));
}

enum email_rank { RANK_NONE, RANK_GUEST, RANK_OTHER, RANK_WORK, RANK_PRIMARY };

static enum email_rank rank_of(struct bytes element, uint64_t format)
{
    uint8_t buffer[USER_EMAIL_BYTES_MAX];
    struct bytes address =
        format >= FORMAT_WORK_EMAIL ? address_of(element, buffer) : bytes_of_text("");
    if (guest_is_name(address))
        return RANK_GUEST;
    if (bytes_begin(document_member(element, "primary"), "true"))
        return RANK_PRIMARY;
    bool is_work = user_email_valid(address) && user_text_compare(document_member(element, "type"),
                                                                  bytes_of_text("\"work\"")) == 0;
    return is_work ? RANK_WORK : RANK_OTHER;
}

/* Returns the first element of `emails` that has the highest rank. */
static struct bytes shown_email(struct bytes emails, uint64_t format)
{
    struct bytes shown = {0}, element;
    enum email_rank best = RANK_NONE;
    for (struct reader in = reader_of(emails);
         best != RANK_PRIMARY && document_next_element(&in, emails, &element);) {
        enum email_rank rank = rank_of(element, format);
        if (rank > best) {
            best = rank;
            shown = element;
        }
    }
    return shown;
}

struct user person_simple(const struct user_row *user)
{
    return (struct user){.id = user->id,
                         .index = user->version,
                         .texts = {user->name, user->email},
                         .inactive = (user->flags & PERSON_INACTIVE) != 0};
}

uint64_t person_reserved_for(struct bytes name)
{
    struct bytes prefix = bytes_of_text(PERSON_NAME_PREFIX);
    if (name.len <= prefix.len || user_text_compare(bytes_of(name.at, prefix.len), prefix) != 0)
        return 0;
    uint64_t ref = ref_read(bytes_from(name, prefix.len));
    return ref_type(ref) == ITEM_USER ? ref_id(ref) : 0;
}

struct bytes person_active(struct bytes document)
{
    return document_member(document, "active");
}

size_t person_bytes(struct bytes document)
{
    size_t len = person_active(document).len;
    bool is_boolean = len > 0 && len <= sizeof("false") - 1;
    return document.len - (is_boolean ? sizeof(",\"active\":") - 1 + len : 0);
}

static struct bytes email_in(uint64_t format, struct bytes document,
                             uint8_t buffer[USER_EMAIL_BYTES_MAX])
{
    struct bytes email =
        address_of(shown_email(document_member(document, "emails"), format), buffer);
    if (!user_email_valid(email) || (format >= FORMAT_WORK_EMAIL && guest_is_name(email)))
        email.len = 0;
    return email;
}

void person_derive_in(uint64_t format, struct user_row *user, uint8_t texts[USER_TEXTS_BYTES_MAX])
{
    struct writer name = writer_of(texts, USER_NAME_BYTES_MAX);
    put_name(&name, user->document, format);
    user->name = writer_bytes(&name);
    user->email = email_in(format, user->document, texts + USER_NAME_BYTES_MAX);
    user->flags = bytes_begin(person_active(user->document), "false") ? PERSON_INACTIVE : 0;
}

void person_derive(struct user_row *user, uint8_t texts[USER_TEXTS_BYTES_MAX])
{
    person_derive_in(FORMAT_WORK_EMAIL - 1, user, texts);
}

void person_derive_after(uint64_t format, const struct user_row *old, struct user_row *user,
                         uint8_t texts[USER_TEXTS_BYTES_MAX])
{
    person_derive_in(format, user, texts);
    if (format >= FORMAT_PAST && (user->flags & PERSON_INACTIVE) != 0 && person_has_old_email(old))
        person_derive(user, texts);
}

bool person_has_old_email(const struct user_row *user)
{
    uint8_t buffer[USER_EMAIL_BYTES_MAX];
    return user->document.len > 0 &&
           !bytes_equal(user->email, email_in(FORMAT_WORK_EMAIL, user->document, buffer));
}

/* Returns true if the row's name is what this format derives from its document. */
static bool has_name_of(uint64_t format, const struct user_row *user)
{
    uint8_t buffer[USER_NAME_BYTES_MAX];
    struct writer name = writer_of(buffer, sizeof(buffer));
    put_name(&name, user->document, format);
    return bytes_equal(writer_bytes(&name), user->name);
}

bool person_has_old_name(const struct user_row *user)
{
    return user->document.len > 0 && has_at(user->name) && !has_name_of(FORMAT_FULL_NAMES, user);
}

bool person_has_new_name(const struct user_row *user)
{
    return user->document.len > 0 && !has_name_of(FORMAT_FULL_NAMES - 1, user);
}

uint64_t person_format(uint64_t format, bool has_old_email, bool has_old_name)
{
    if (has_old_email)
        return FORMAT_WORK_EMAIL - 1;
    return has_old_name && format >= FORMAT_FULL_NAMES ? FORMAT_FULL_NAMES - 1 : format;
}

uint64_t person_format_of(uint64_t format, const struct user_row *user)
{
    return person_format(format, person_has_old_email(user), person_has_old_name(user));
}

bool person_agrees(uint64_t format, const struct user_row *user)
{
    uint8_t texts[USER_TEXTS_BYTES_MAX];
    struct user_row derived = *user;
    person_derive_in(format, &derived, texts);
    return bytes_equal(derived.name, user->name) && bytes_equal(derived.email, user->email) &&
           derived.flags == user->flags;
}

bool person_valid(const struct user_row *user)
{
    if (user->document.len == 0)
        return user->flags <= (PERSON_INACTIVE | PERSON_NAMED_BY_ID);
    if (!document_valid(user->document) || !has_text(document_member(user->document, "userName")))
        return false;
    return person_agrees(FORMAT_WORK_EMAIL - 1, user) || person_agrees(FORMAT_WORK_EMAIL, user) ||
           person_agrees(FORMAT_FULL_NAMES, user);
}

bool person_has_email(const struct user_row *user, struct bytes email)
{
    uint8_t buffer[USER_EMAIL_BYTES_MAX];
    struct bytes emails = document_member(user->document, "emails"), element;
    for (struct reader in = reader_of(emails); document_next_element(&in, emails, &element);)
        if (user_text_compare(address_of(element, buffer), email) == 0)
            return true;
    return user_text_compare(user->email, email) == 0;
}

bool person_has_main_email(const struct user_row *user, struct bytes email)
{
    uint8_t buffer[USER_EMAIL_BYTES_MAX];
    struct writer out = writer_of(buffer, sizeof(buffer));
    if (user->email.len > 0)
        return user_text_compare(user->email, email) == 0;
    struct bytes name = document_text(document_member(user->document, "userName"), &out);
    return user_email_valid(email) && !guest_is_name(email) && user_text_compare(name, email) == 0;
}

struct bytes person_key(struct bytes document)
{
    struct bytes key = document_member(document, "externalId");
    return has_text(key) ? key : (struct bytes){0};
}

uint64_t person_key_hash(struct bytes document)
{
    return siphash((struct siphash_key){0}, person_key(document)) | 1;
}

/* Returns true if `key` equals `name`, or the part of `name` before an @. Both are JSON strings. */
static bool is_made_of(struct bytes key, struct bytes name)
{
    size_t end = key.len - 1;
    return name.len >= key.len && (name.len == key.len || name.at[end] == '@') &&
           user_text_compare(bytes_of(key.at, end), bytes_of(name.at, end)) == 0;
}

bool person_key_is_name(struct bytes document)
{
    struct bytes key = person_key(document), name = document_member(document, "userName"), element;
    if (key.len == 0)
        return false;
    if (name.len == 0)
        return user_text_compare(key, document_member(document, "displayName")) == 0;
    struct bytes emails = document_member(document, "emails");
    for (struct reader in = reader_of(emails); document_next_element(&in, emails, &element);)
        if (is_made_of(key, document_member(element, "value")))
            return true;
    return is_made_of(key, name);
}

bool person_is_unclaimed(const struct user_row *user)
{
    return (user->flags & PERSON_INACTIVE) == 0 && person_key(user->document).len == 0;
}

bool person_may_share_email(struct bytes document, bool holder_left, bool holder_has_key)
{
    bool is_successor = holder_left && (!holder_has_key || person_key(document).len > 0);
    return has_text(document_member(document, "userName")) &&
           (is_successor || bytes_begin(person_active(document), "false"));
}

bool person_has_blank_name(struct bytes document)
{
    struct bytes name = document_member(document, "displayName");
    size_t end = 1;
    while (end < name.len && name.at[end] == ' ')
        end++;
    return bytes_begin(name, "\"") && end + 1 == name.len;
}

static struct bytes manager_of(struct bytes document)
{
    static const char extension[] = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User";
    return document_member(document_member(document, extension), "manager");
}

uint64_t person_named_manager(struct bytes document)
{
    struct bytes manager = manager_of(document), id = document_member(manager, "value");
    if (id.len == 0 || document_member(manager, "displayName").len == 0)
        return 0;
    uint64_t ref = ref_read(has_text(id) ? bytes_of(id.at + 1, id.len - 2) : id);
    return ref_type(ref) == ITEM_USER ? ref_id(ref) : 0;
}

/* --- writing ---------------------------------------------------------------------------------- */

static void put_new_emails(struct writer *out, struct bytes email)
{
    put_text(out, "[{\"value\":");
    json_put_string(out, email);
    put_text(out, ",\"type\":\"work\",\"primary\":true}]");
}

struct bytes person_put_plain(struct writer *out, const struct user_row *user, bool named_by_email)
{
    const uint8_t *start = out->at;
    put_text(out, "{\"userName\":");
    if (named_by_email) {
        json_put_string(out, user->email);
    } else {
        put_text(out, "\"" PERSON_NAME_PREFIX);
        put_decimal(out, user->id);
        put_text(out, "\"");
    }
    put_text(out, ",\"displayName\":");
    json_put_string(out, user->name);
    if (user->email.len > 0) {
        put_text(out, ",\"emails\":");
        put_new_emails(out, user->email);
    }
    put_text(out,
             (user->flags & PERSON_INACTIVE) != 0 ? ",\"active\":false}" : ",\"active\":true}");
    return writer_since(out, start);
}

struct bytes person_put_with(struct writer *out, struct bytes object, const char *name,
                             struct bytes value)
{
    const uint8_t *start = out->at;
    struct bytes old = document_member(object, name);
    struct reader in = reader_of(object);
    struct json_member next;
    const char *before = "{";
    for (bool is_object = json_open_object(&in); is_object && json_next_member(&in, &next);) {
        struct bytes kept = old.len > 0 && next.value.at == old.at ? value : next.value;
        if (kept.len == 0)
            continue;
        put_text(out, before);
        put_raw(out, next.key);
        put_text(out, ":");
        put_raw(out, kept);
        before = ",";
    }
    if (old.len == 0 && value.len > 0) {
        put_text(out, before);
        json_put_string(out, bytes_of_text(name));
        put_text(out, ":");
        put_raw(out, value);
    }
    put_text(out, "}");
    return writer_since(out, start);
}

struct bytes person_put_with_text(struct writer *out, struct bytes object, const char *name,
                                  struct bytes text)
{
    uint8_t buffer[JSON_STRING_BYTES_MAX(USER_NAME_BYTES_MAX)];
    struct writer string = writer_of(buffer, sizeof(buffer));
    json_put_string(&string, text);
    return person_put_with(out, object, name, writer_bytes(&string));
}

/* Writes `emails`, replacing the email that /users shows with `email`. */
static void put_emails(struct writer *out, struct bytes emails, struct bytes email, uint64_t format)
{
    struct bytes shown = shown_email(emails, format);
    if (shown.len == 0) {
        put_new_emails(out, email);
        return;
    }
    size_t offset = (size_t)(shown.at - emails.at);
    put_raw(out, bytes_of(emails.at, offset));
    (void)person_put_with_text(out, shown, "value", email);
    put_raw(out, bytes_from(emails, offset + shown.len));
}

struct bytes person_put_edited(struct writer *out, const struct user_row *user,
                               struct user_texts texts, uint64_t format)
{
    uint8_t buffer[3 * RESOURCE_DOCUMENT_BYTES_MAX]; /* for the emails, and a document with them */
    struct writer steps = writer_of(buffer, sizeof(buffer));
    struct bytes document = user->document;
    if (!bytes_equal(texts.email, user->email)) {
        if (format >= FORMAT_WORK_EMAIL && person_has_old_email(user))
            format = FORMAT_WORK_EMAIL - 1; /* Edit the email that the older rules chose. */
        if (texts.email.len > 0)
            put_emails(&steps, document_member(document, "emails"), texts.email, format);
        document = person_put_with(&steps, document, "emails", writer_bytes(&steps));
        assert(!steps.bad);
    }
    /* A displayName that repeats the old email would otherwise become the user's name. */
    bool hides_display = !bytes_equal(texts.email, user->email) && person_has_new_name(user);
    if (!bytes_equal(texts.name, user->name) || hides_display)
        return person_put_with_text(out, document, "displayName", texts.name);
    const uint8_t *start = out->at;
    put_raw(out, document);
    return writer_since(out, start);
}

struct bytes person_put_without_manager_name(struct writer *out, struct bytes document)
{
    const uint8_t *start = out->at;
    struct bytes manager = manager_of(document);
    size_t offset = (size_t)(manager.at - document.at);
    put_raw(out, bytes_of(document.at, offset));
    (void)person_put_with(out, manager, "displayName", (struct bytes){0});
    put_raw(out, bytes_from(document, offset + manager.len));
    return writer_since(out, start);
}
