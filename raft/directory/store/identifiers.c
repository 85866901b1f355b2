#include "raft/directory/store/identifiers.h"

#include "raft/base/siphash.h"
#include "raft/directory/protocol/document.h"
#include "raft/directory/protocol/event.h"
#include "raft/directory/protocol/key.h"
#include "raft/directory/store/scattered.h"
#include "raft/directory/store/value_index.h"

/* Gets an identifier in the form in which it is compared. Returning true ends the walk. */
typedef bool identifier_visitor(const void *context, struct bytes value, bool is_exact);

static bool visit_string(struct bytes json, bool is_exact, identifier_visitor *visit,
                         const void *context)
{
    static uint8_t plain[RESOURCE_DOCUMENT_BYTES_MAX], folded[VALUE_FOLDED_BYTES_MAX];
    struct writer texts = writer_of(plain, sizeof(plain));
    struct bytes text = document_text(json, &texts);
    return text.len > 0 && visit(context, is_exact ? text : value_fold(folded, text), is_exact);
}

/* Returns true if the visitor has ended the walk. An email that repeats the userName, as most do,
 * is passed over. */
static bool visit_all(struct bytes document, identifier_visitor *visit, const void *context)
{
    struct bytes name = document_member(document, "userName");
    struct bytes emails = document_member(document, "emails"), email;
    for (struct reader in = reader_of(emails); document_next_element(&in, emails, &email);) {
        struct bytes value = bytes_begin(email, "{") ? document_member(email, "value") : email;
        if (!bytes_equal(value, name) && visit_string(value, false, visit, context))
            return true;
    }
    return visit_string(name, false, visit, context) ||
           visit_string(document_member(document, "externalId"), true, visit, context);
}

static bool is_sought(const void *context, struct bytes value, bool is_exact)
{
    const struct identifier *sought = context;
    return bytes_equal(value, is_exact ? sought->exact : sought->folded);
}

bool identifiers_include(struct bytes document, struct identifier sought)
{
    return visit_all(document, is_sought, &sought);
}

/* --- the index -------------------------------------------------------------------------------- */

static struct writer deletion_key(uint8_t buffer[MAP_KEY_MAX], uint64_t directory,
                                  struct bytes value)
{
    struct writer key = writer_of(buffer, MAP_KEY_MAX);
    put_u8(&key, INDEX_DELETIONS);
    key_put_number(&key, directory);
    put_u64(&key, siphash((struct siphash_key){0}, value));
    return key;
}

struct deletion_indexing {
    struct map *indexes;
    bool add;
    const struct event_row *event;
};

static bool index_value(const void *context, struct bytes value, bool is_exact)
{
    const struct deletion_indexing *of = context;
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = deletion_key(buffer, of->event->directory, value);
    (void)is_exact;
    key_put_number(&key, UINT64_MAX - of->event->sequence);
    scattered_set(of->indexes, of->add, writer_bytes(&key));
    return false;
}

void identifiers_index(struct map *indexes, bool add, const struct event_row *event)
{
    if (event->type == EVENT_USER_DELETED)
        (void)visit_all(event->document, index_value,
                        &(struct deletion_indexing){indexes, add, event});
}

uint64_t identifiers_previous_deletion(const struct state_view *view, uint64_t directory,
                                       struct bytes value, uint64_t below)
{
    uint8_t buffers[2][MAP_KEY_MAX];
    struct writer key = deletion_key(buffers[0], directory, value);
    size_t shared = writer_len(&key);
    struct map_row next;
    key_put_number(&key, UINT64_MAX - below + 1);
    if (below == 0 || !map_find_from(&view->indexes, writer_bytes(&key), shared, buffers[1], &next))
        return 0;
    struct reader in = reader_of(bytes_from(next.key, shared));
    return UINT64_MAX - key_get_number(&in);
}
