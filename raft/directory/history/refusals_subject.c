/* Reading a stored refusal, and finding the user or group that it concerns. */
#include "raft/directory/history/refusals.h"

#include "raft/directory/history/history_private.h"
#include "raft/directory/protocol/document.h"
#include "raft/directory/protocol/key.h"
#include "raft/directory/store/person.h"
#include "raft/directory/store/value_index.h"
#include "raft/directory/store/values.h"

struct refusal refusals_of_row(const struct refusal_row *row)
{
    return (struct refusal){row->time_us, row->count,  (uint16_t)row->status, row->ref,
                            row->method,  row->path,   row->scim_type,        row->detail,
                            row->token,   row->subject};
}

/* Returns the first user or group that has the refusal's subject as its name, or 0. */
static uint64_t find_subject(const struct state_view *view, const struct refusal_row *r)
{
    static uint8_t folded[VALUE_FOLDED_BYTES_MAX];
    uint8_t buffer[MAP_KEY_MAX];
    struct bytes path = r->path; /* The path of a creation ends in "Users" or "Groups". */
    path.len -= path.len > 0 && path.at[path.len - 1] == '/';
    bool is_group = r->ref != 0 ? ref_type(r->ref) == ITEM_GROUP
                                : path.len > 6 && user_text_compare(bytes_from(path, path.len - 6),
                                                                    bytes_of_text("groups")) == 0;
    struct writer key =
        value_key(buffer, r->directory, is_group ? VALUE_GROUP_NAME : VALUE_USER_NAME,
                  value_fold(folded, r->subject));
    uint64_t id = view_index_next(view, key, 0);
    if (id == 0 && !is_group) { /* Without a userName, the subject was the displayName. */
        key = view_index_key(buffer, INDEX_NAMES, r->directory);
        key_put_text(&key, r->subject);
        id = view_index_next(view, key, 0);
    }
    return id != 0 ? ref_of(is_group ? ITEM_GROUP : ITEM_USER, id) : 0;
}

uint64_t refusals_find_subject(const struct state_view *view, const struct refusal_row *refusal)
{
    uint64_t ref = refusal->status != 404 ? refusal->ref : 0;
    return ref == 0 && refusal->subject.len > 0 ? find_subject(view, refusal) : ref;
}

struct bytes refusals_name_of(const struct state_view *view, uint64_t directory, uint64_t ref,
                              uint8_t copy[NOTE_SUBJECT_BYTES_MAX])
{
    static uint8_t buffer[PERSON_PLAIN_BYTES_MAX + RESOURCE_DOCUMENT_BYTES_MAX];
    struct writer scratch = writer_of(buffer, sizeof(buffer)),
                  out = writer_of(copy, NOTE_SUBJECT_BYTES_MAX);
    struct row row = row_of_ref(directory, ref);
    if (!view_get(view, &row))
        return (struct bytes){0};
    struct bytes name =
        ref_type(ref) == ITEM_USER
            ? document_member(values_document(view, &row.user, &scratch), "userName")
            : document_member(row.group.document, "displayName");
    put_raw(&out, json_utf8_cut(document_text(name, &scratch), NOTE_SUBJECT_BYTES_MAX));
    return writer_bytes(&out);
}
