/* How the model reads SCIM commands, and keeps the parts of those that take several entries. */
#include "tests/unit/raft/directory/model/model_private.h"

#include "raft/directory/protocol/program.h"

/* `value` begins with the attribute's JSON value. */
static void set(struct model_document *document, struct bytes name, struct bytes value)
{
    if (bytes_begin(name, "active")) {
        document->inactive = bytes_begin(value, "false");
        return;
    }
    const uint8_t *end = memchr(value.at + 1, '"', value.len - 1);
    assert(end != nullptr);
    *(bytes_begin(name, "userName") ? &document->login : &document->name) =
        bytes_of(value.at + 1, (size_t)(end - value.at - 1));
}

void model_read_change(const struct users_scim *scim, struct model_document *document)
{
    struct bytes change = scim->change;
    for (struct reader in = reader_of(change); scim->verb == SCIM_PATCH && reader_left(&in) > 0;) {
        struct patch_operation operation = get_patch_operation(&in);
        set(document, operation.name, operation.value);
    }
    for (size_t i = 0, name = 0; scim->verb != SCIM_PATCH && i < change.len; i++) {
        if (change.at[i] == '{' || change.at[i] == ',')
            name = i + 2;
        if (change.at[i] == ':')
            set(document, bytes_from(change, name), bytes_from(change, i + 1));
    }
}

/* Removes the parts that have expired, and those of `stage` from `first` to `end` - 1. Returns the
 * number of the latter. */
static uint32_t drop(const struct model *m, struct model_directory *d,
                     const struct request_id *stage, uint32_t first, uint32_t end)
{
    uint32_t count = 0;
    uint64_t kept = 0;
    for (uint64_t i = 0; i < d->parts.next; i++) {
        struct model_part part = d->parts.at[i];
        if (part.time_ms + STATE_STAGE_MS <= m->time_ms)
            continue;
        if (request_id_equal(&part.stage, stage) && first <= part.number && part.number < end)
            count++;
        else
            d->parts.at[kept++] = part;
    }
    d->parts.next = kept;
    return count;
}

uint32_t model_drop_parts(const struct model *m, struct model_directory *d,
                          const struct users_finish *finish)
{
    return drop(m, d, &finish->stage, 0, finish->parts);
}

static struct users_answer store_part(const struct model *m, struct model_directory *d,
                                      const struct users_stage *stage)
{
    struct model_part part = {stage->stage, stage->part, m->time_ms};
    for (uint64_t i = m->by_request.first; i < m->by_request.next; i++)
        if (request_id_equal(&m->by_request.at[i].id, &stage->stage))
            return RESULT(USERS_SCIM_DONE, scim_done, 0);
    (void)drop(m, d, &stage->stage, stage->part, stage->part + 1);
    if (d->parts.next >= STATE_STAGES_MAX)
        return RESULT(USERS_OVER_LIMIT, over_limit, d->parts.next, STATE_STAGES_MAX);
    APPEND(d->parts, part);
    return RESULT(USERS_SCIM_DONE, scim_done, 0);
}

struct users_answer model_scim(const struct model *m, struct model_directory *d,
                               const struct users_command *command)
{
    if (command->kind == USERS_STAGE)
        return store_part(m, d, &command->stage);
    if (command->kind == USERS_FINISH) {
        if (model_drop_parts(m, d, &command->finish) != command->finish.parts)
            return RESULT(USERS_SCIM_REFUSED, scim_refused, SCIM_PARTS_MISSING, 0, 0);
        command = &m->whole;
    }
    return (command->scim.type == ITEM_USER ? model_write_user : model_write_group)(m, d, command);
}
