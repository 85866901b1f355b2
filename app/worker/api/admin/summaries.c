/* /groups: the names, sizes and roles of a directory's groups. */
#include "app/worker/api/admin/admin.h"

#include "app/shared/event_json.h"
#include "raft/directory/protocol/login.h"
#include "raft/directory/protocol/role.h"

static_assert(JSON_STRING_BYTES_MAX(GROUP_NAME_BYTES_SHOWN + GROUP_KEY_BYTES_SHOWN) +
                      ROLE_LIST_BYTES_MAX + (size_t)2 * ROLES_MAX + 256 <
                  LISTING_ITEM_BYTES_MAX,
              "a summary fits");

static void put_item(struct writer *out, const struct exchange *x, struct reader *in)
{
    struct group_summary group = get_group_summary(in);
    (void)x;
    json_begin(out, nullptr, '{');
    event_json_add_ref(out, "id", group.ref);
    json_add_string(out, "displayName", group.name);
    if (group.key.len > 0)
        json_add_string(out, "externalId", group.key);
    json_add_u64(out, "members", group.users + group.groups);
    json_add_u64(out, "users", group.users);
    json_add_u64(out, "groups", group.groups);
    role_list_json(out, "roles", group.roles);
    json_end(out, '}');
}

static void put_after(struct writer *out, const struct exchange *x, struct reader *in)
{
    put_text(out, "&after=");
    ref_put(out, get_group_summary(in).ref);
    put_text(out, x->call.ask.list.text.len > 0 ? "&search=" : "");
    listing_put_encoded(out, x->call.ask.list.text);
}

static const char *read_query(struct exchange *x)
{
    uint8_t id[24];
    struct writer after = writer_of(id, sizeof(id));
    struct writer search = writer_of(x->text, GROUP_SEARCH_BYTES_MAX);
    int found = request_parameter(&x->request, "after", &after);
    uint64_t ref = found > 0 ? ref_read(writer_bytes(&after)) : 0;
    if (found != 0 && ref_type(ref) != ITEM_GROUP)
        return "`after` must be the id of a group, given once";
    if (request_parameter(&x->request, "search", &search) < 0 ||
        !json_utf8_valid(writer_bytes(&search)))
        return "`search` must be at most 256 bytes of UTF-8, percent-encoded, and given once";
    x->call.ask.list.after = ref_id(ref);
    x->call.ask.list.text = writer_bytes(&search);
    x->call.ask.list.count = 0;
    return nullptr;
}

void summaries_get(struct exchange *x)
{
    static const struct listing_kind kind = {"/groups", CALL_BY_GROUPS, put_item, put_after,
                                             nullptr};
    const char *fault = listing_begin(x, &kind);
    listing_ask(x, fault != nullptr ? fault : read_query(x));
}
