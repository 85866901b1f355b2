#include "raft/directory/protocol/overview.h"

#include "raft/directory/protocol/warning.h"

/* This bit of the packed type carries `seeks_person`. */
#define SEEKS_PERSON 0x80u

void overview_put_marks(struct writer *out, uint32_t marks)
{
    for (unsigned mark = 0; mark < OVERVIEW_MARKS; mark++) {
        if ((marks >> mark & 1) == 0)
            continue;
        put_text(out, writer_len(out) > 0 ? " " : "");
        put_text(out, warning_traits_of_mark((enum overview_mark)mark)->mark);
    }
}

void overview_query_put(struct writer *out, const struct overview_query *query)
{
    put_u8(out, (uint8_t)(query->type | (query->seeks_person ? SEEKS_PERSON : 0)));
    put_u8(out, query->role);
    put_u8(out, query->only_warned);
    put_u8(out, query->only_marked);
    put_u64(out, query->offset);
    put_raw(out, query->search);
}

bool overview_query_read(struct bytes packed, struct overview_query *query)
{
    struct reader in = reader_of(packed);
    uint8_t type = get_u8(&in);
    query->type = (uint8_t)(type & ~SEEKS_PERSON);
    query->seeks_person = (type & SEEKS_PERSON) != 0;
    query->role = get_u8(&in);
    query->only_warned = get_u8(&in) != 0;
    query->only_marked = get_u8(&in) != 0;
    query->offset = get_u64(&in);
    query->search = get_raw(&in, reader_left(&in));
    return !in.bad && (query->type == ADMIN_DIRECTORY || type == ADMIN_TOKEN) &&
           query->offset <= UINT32_MAX && query->search.len <= OVERVIEW_SEARCH_BYTES_MAX;
}
