#include "app/worker/api/admin/report_people.h"

#include <stdio.h>

#define WORD_BYTES_MAX 64u /* of a reason or an id */

/* --- reading ---------------------------------------------------------------------------------- */

/* Returns false if the value is no string, or is empty or too long to be a reason. */
static bool read_reason(struct bytes json, enum report_reason *ret_reason)
{
    uint8_t text[WORD_BYTES_MAX];
    struct writer store = writer_of(text, sizeof(text));
    struct bytes word = body_string(json, &store);
    if (word.len == 0)
        return false;
    *ret_reason = report_reason_named(word);
    return true;
}

static bool read_whole(struct bytes json, uint64_t *ret_number)
{
    struct reader in = reader_of(json);
    uint64_t number = json_get_u64(&in);
    if (!reader_done(&in) || number > USER_ID_MAX)
        return false;
    *ret_number = number;
    return true;
}

/* Returns nullptr, or what is wrong with an element of `people`. An id is a string in SCIM and a
 * number at /users, so both are accepted. */
static const char *read_person(struct bytes json, struct report_entry *ret_person)
{
    static const struct body_form form = {2, .names = {"user", "reason"}};
    uint8_t text[WORD_BYTES_MAX];
    struct writer store = writer_of(text, sizeof(text));
    struct bytes values[2];
    struct body_fault ignored;
    enum report_reason reason;
    uint64_t id;
    if (body_read_object(json, &form, values, &ignored) != 0)
        return ": it must be an object with one `user` and one `reason`";
    struct bytes digits = bytes_begin(values[0], "\"") ? body_string(values[0], &store) : values[0];
    if (digits.len == 0 || !read_whole(digits, &id) || id == 0)
        return ".user: it must be the id of a user in Rollcall, such as \"17\"";
    if (!read_reason(values[1], &reason))
        return ".reason: it must be a string of 1 to 64 bytes, such as \"seat\"";
    *ret_person = (struct report_entry){(uint8_t)reason, id};
    return nullptr;
}

static bool has_person(struct bytes people, uint64_t id)
{
    for (struct reader in = reader_of(people); reader_left(&in) > 0;)
        if (get_report_entry(&in).number == id)
            return true;
    return false;
}

static bool refuse(struct body_fault *ret_fault, const char *message)
{
    snprintf(ret_fault->what, sizeof(ret_fault->what), "%s", message);
    return false;
}

bool report_people_read(struct bytes json, struct writer *people, struct body_fault *ret_fault)
{
    struct reader in = reader_of(json);
    struct bytes element;
    if (!body_has(json))
        return true;
    if (!json_open_array(&in))
        return refuse(ret_fault, "people: it must be an array of objects with `user` and `reason`");
    for (unsigned position = 0; json_next_element(&in, &element); position++) {
        struct report_entry person = {0};
        if (position == REPORT_PEOPLE_MAX)
            return refuse(ret_fault, "people: it may have at most 100 entries; send the first 100, "
                                     "and count everybody in `totals`");
        const char *fault = read_person(element, &person);
        if (fault != nullptr) {
            snprintf(ret_fault->what, sizeof(ret_fault->what), "people[%u]%s", position, fault);
            return false;
        }
        if (!has_person(writer_bytes(people), person.number))
            put_report_entry(people, person);
    }
    return true;
}

bool report_people_read_totals(struct bytes json, struct writer *totals,
                               struct body_fault *ret_fault)
{
    static const char demand[] = "totals: it must be an object that gives each reason an integer "
                                 "from 0 to 9007199254740991, such as {\"seat\":3}";
    uint64_t counts[REPORT_REASONS] = {0};
    struct reader in = reader_of(json);
    if (!body_has(json))
        return true;
    if (!json_open_object(&in))
        return refuse(ret_fault, demand);
    for (struct json_member member; json_next_member(&in, &member);) {
        enum report_reason reason;
        uint64_t count;
        if (!read_reason(member.key, &reason) || !read_whole(member.value, &count) ||
            count > USER_ID_MAX - counts[reason])
            return refuse(ret_fault, demand);
        counts[reason] += count;
    }
    for (enum report_reason reason = 0; reason < REPORT_REASONS; reason++)
        if (counts[reason] != 0)
            put_report_entry(totals, (struct report_entry){(uint8_t)reason, counts[reason]});
    return true;
}

/* --- writing ---------------------------------------------------------------------------------- */

static void add_people(struct writer *out, struct bytes people, struct reader *names)
{
    json_begin(out, "people", '[');
    for (struct reader in = reader_of(people); !in.bad && reader_left(&in) > 0;) {
        struct report_entry person = get_report_entry(&in);
        uint8_t text[WORD_BYTES_MAX];
        struct writer id = writer_of(text, sizeof(text));
        put_decimal(&id, person.number);
        json_begin(out, nullptr, '{');
        json_add_string(out, "user", writer_bytes(&id));
        json_add_string_or_null(out, "name", get_bytes(names));
        json_add_string(out, "reason", bytes_of_text(report_reason_text(person.reason)));
        json_end(out, '}');
    }
    json_end(out, ']');
}

void report_people_add(struct writer *out, struct reader *in, bool shows_people)
{
    struct report_details details = get_report_details(in);
    json_begin(out, "totals", '{');
    for (struct reader totals = reader_of(details.totals);
         !totals.bad && reader_left(&totals) > 0;) {
        struct report_entry total = get_report_entry(&totals);
        json_add_u64(out, report_reason_text(total.reason), total.number);
    }
    json_end(out, '}');
    if (shows_people && details.shows_people != 0)
        add_people(out, details.people, in);
}

size_t report_people_bytes_max(size_t answer_bytes)
{
    /* An entry of REPORT_ENTRY_BYTES becomes less than 72 bytes, and a name's byte at most 6. */
    return 8 * answer_bytes + 32;
}
