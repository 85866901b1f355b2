#include "raft/directory/protocol/role.h"

#include <string.h>

#include "raft/base/json.h"

static_assert((ROLE_NAME_BYTES_MAX + 1) * ROLES_MAX <= ROLE_LIST_BYTES_MAX, "all roles fit");

static bool precedes(struct bytes a, struct bytes b)
{
    int order = memcmp(a.at, b.at, a.len < b.len ? a.len : b.len);
    return order != 0 ? order < 0 : a.len < b.len;
}

bool role_name_valid(struct bytes name)
{
    for (size_t i = 0; i < name.len; i++) {
        uint8_t c = name.at[i];
        bool is_mark = c == '-' || c == '_' || c == '.' || c == ':';
        if (!((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') ||
              (is_mark && (i > 0 || (c == '_' && name.len > 1)))))
            return false;
    }
    return name.len > 0 && name.len <= ROLE_NAME_BYTES_MAX;
}

bool role_name_is_common(struct bytes name)
{
    return role_name_valid(name) && name.at[0] != '_';
}

bool role_name_is_own(struct bytes name)
{
    return bytes_begin(name, "_") && role_name_valid(name);
}

int role_name_compare(const void *a, const void *b)
{
    const struct bytes *first = a, *second = b;
    return precedes(*first, *second) ? -1 : precedes(*second, *first);
}

bool role_list_next(struct bytes *list, struct bytes *ret_name)
{
    if (list->len == 0)
        return false;
    const uint8_t *space = memchr(list->at, ' ', list->len);
    *ret_name = bytes_of(list->at, space != nullptr ? (size_t)(space - list->at) : list->len);
    *list = bytes_from(*list, ret_name->len + (space != nullptr));
    return true;
}

static bool is_list(struct bytes list, unsigned names_max)
{
    struct bytes rest = list, last = bytes_of_text(""), name;
    for (unsigned count = 0; role_list_next(&rest, &name); count++, last = name)
        if (count == names_max || !role_name_valid(name) || !precedes(last, name))
            return false;
    return list.len == 0 || list.at[list.len - 1] != ' ';
}

bool role_list_valid(struct bytes list)
{
    return is_list(list, ROLES_MAX);
}

bool role_list_held_valid(struct bytes list)
{
    return list.len <= ROLE_HELD_BYTES_MAX && is_list(list, ROLE_SLOTS);
}

bool role_list_has_own(struct bytes list)
{
    for (struct bytes name; role_list_next(&list, &name);)
        if (role_name_is_own(name))
            return true;
    return false;
}

struct bytes role_list_without(struct writer *out, struct bytes list, struct bytes name)
{
    const uint8_t *start = out->at;
    for (struct bytes other; role_list_next(&list, &other);) {
        if (bytes_equal(other, name))
            continue;
        put_text(out, out->at != start ? " " : "");
        put_raw(out, other);
    }
    return writer_since(out, start);
}

void role_list_add(struct writer *list, struct bytes name)
{
    size_t len = writer_len(list), place = 0;
    for (struct bytes rest = writer_bytes(list), other; role_list_next(&rest, &other);) {
        if (bytes_equal(other, name))
            return;
        place += precedes(other, name) ? other.len + 1 : 0;
    }
    put_text(list, len > 0 ? " " : "");
    put_raw(list, name);
    if (list->bad || place >= len)
        return;
    memmove(list->start + place + name.len + 1, list->start + place, len - place);
    memcpy(list->start + place, name.at, name.len);
    list->start[place + name.len] = ' ';
}

void role_list_json(struct writer *out, const char *member, struct bytes list)
{
    json_begin(out, member, '[');
    for (struct bytes name; role_list_next(&list, &name);)
        json_add_string(out, nullptr, name);
    json_end(out, ']');
}
