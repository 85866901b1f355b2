#include "app/shared/reader/pairs.h"

#include "app/shared/reader/columns.h"

/* Returns the name and the value as JSON. Each is empty if the element lacks it. */
static struct json_member pair_of(struct bytes element)
{
    struct reader in = reader_of(element);
    struct json_member pair = {0}, field;
    for (bool open = json_open_object(&in); open && json_next_member(&in, &field);) {
        struct bytes name = bytes_of(field.key.at + 1, field.key.len - 2);
        if (columns_is_among(name, " name key attributename ") && field.value.at[0] == '"')
            pair.key = field.value;
        else if (columns_is_among(name, " value values attributevalue "))
            pair.value = field.value;
    }
    return pair;
}

/* Some systems put every value into an array. Returns its only element, or else the value. */
static struct bytes unwrap(struct bytes value)
{
    struct reader in = reader_of(value);
    struct bytes first, second;
    if (!json_open_array(&in))
        return value;
    if (!json_next_element(&in, &first))
        return bytes_of_text("null");
    return json_next_element(&in, &second) ? value : first;
}

bool pairs_recognize(struct bytes value)
{
    struct reader in = reader_of(value);
    struct bytes element;
    bool has_value = false;
    for (bool open = json_open_array(&in); open && json_next_element(&in, &element);) {
        struct json_member pair = pair_of(element);
        if (pair.key.len == 0)
            return false;
        has_value |= pair.value.len > 0;
    }
    return has_value;
}

bool pairs_next(struct reader *in, struct json_member *ret_pair)
{
    for (struct bytes element; json_next_element(in, &element);) {
        struct json_member pair = pair_of(element);
        if (pair.value.len > 0) {
            *ret_pair = (struct json_member){.key = pair.key, .value = unwrap(pair.value)};
            return true;
        }
    }
    return false;
}
