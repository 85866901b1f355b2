/*
 * A command that is too large for one log entry is cut into parts (protocol/cut.h). Each STAGE
 * command stores one part, and a FINISH joins and executes them.
 *
 *  1. A part changes nothing that a query sees. Storing it again replaces it.
 *  2. A FINISH removes its parts. It executes them only if none is missing, their digest equals
 *     the digest in the FINISH, and together they are a valid SCIM command.
 *  3. A part that arrives after its FINISH was answered is not stored.
 *  4. A part expires after STATE_STAGE_MS of the log's time. The next STAGE or FINISH in its
 *     directory removes it, and so does a SWEEP.
 *  5. A directory has at most STATE_STAGES_MAX parts.
 */
#include "raft/directory/protocol/cut.h"
#include "raft/directory/scim/scim_private.h"
#include "raft/directory/store/allocate.h"

static struct row part_of(const struct applying *entry, const struct request_id *stage,
                          uint32_t part)
{
    struct reader in = reader_of(bytes_of(stage->at, sizeof(stage->at)));
    uint64_t high = get_u64(&in), low = get_u64(&in);
    return ROW(TABLE_STAGES, stage, .directory = entry->directory.number, .high = high, .low = low,
               .part = part);
}

/* Deletes at most `most` parts of a range that are at least `age_ms` old, and returns how many. */
static uint32_t delete_parts(struct state_view *view, struct map_range range, uint64_t age_ms,
                             uint32_t most)
{
    struct map_cursor cursor;
    uint32_t count = 0;
    for (struct row row; count < most && view_first_row(view, range, &cursor, &row);) {
        if (view->counters.time_ms - row.stage.time_ms < age_ms) {
            range.first++;
        } else {
            count += view_delete(view, &row);
            range.end--;
        }
    }
    return count;
}

/* Deletes the expired parts of the entry's directory (rule 4), and returns how many parts
 * remain. */
static uint64_t expire_own(struct applying *entry)
{
    struct row like = ROW(TABLE_STAGES, stage, .directory = entry->directory.number);
    struct map_range range = view_range(entry->view, &like, 1);
    return range.end - range.first - delete_parts(entry->view, range, STATE_STAGE_MS, UINT32_MAX);
}

uint32_t stages_sweep(struct state_view *view, uint32_t most)
{
    struct map_range all = view_range(view, &(struct row){.table = TABLE_STAGES}, 0);
    return delete_parts(view, all, STATE_STAGE_MS, most);
}

struct users_answer stages_store(struct applying *entry)
{
    const struct users_stage *stage = &entry->command->stage;
    struct row row = part_of(entry, &stage->stage, stage->part), old = row;
    struct bytes id = bytes_of(stage->stage.at, sizeof(stage->stage.at));
    struct answer_row finished;
    if (stage->part >= CUT_PARTS_MAX || stage->bytes.len > CUT_PART_BYTES)
        return ANSWER(USERS_REJECTED, rejected, 0);
    /* A part that arrives after its FINISH was answered is not stored (rule 3). */
    if (replies_find(entry->state, id, &finished))
        return ANSWER(USERS_SCIM_DONE, scim_done, 0);
    uint64_t count = expire_own(entry), most = state_limit(entry->state, STATE_STAGES_MAX);
    if (count >= most && !view_get(entry->view, &old)) /* too many parts (rule 5) */
        return ANSWER(USERS_OVER_LIMIT, over_limit, count, most);
    row.stage.time_ms = entry->view->counters.time_ms;
    row.stage.bytes = stage->bytes;
    view_put(entry->view, &row);
    return ANSWER(USERS_SCIM_DONE, scim_done, 0);
}

void stages_drop(struct applying *entry)
{
    struct row like = part_of(entry, &entry->command->finish.stage, 0);
    (void)delete_parts(entry->view, view_range(entry->view, &like, 3), 0, UINT32_MAX);
}

/* Concatenates the parts. Returns false if one is missing, or the digest is not that of the
 * FINISH. */
static bool join(const struct applying *entry, struct writer *out)
{
    const struct users_finish *finish = &entry->command->finish;
    for (uint32_t part = 0; part < finish->parts; part++) {
        struct row row = part_of(entry, &finish->stage, part);
        if (!view_get(entry->view, &row))
            return false;
        put_raw(out, row.stage.bytes);
        work_meter += 5 * row.stage.bytes.len; /* for its digest and its validation */
    }
    return !out->bad && cut_digest(writer_bytes(out)) == finish->digest;
}

struct users_answer stages_finish(struct applying *entry)
{
    uint32_t parts = entry->command->finish.parts;
    struct users_answer answer = ANSWER(USERS_REJECTED, rejected, 0);
    if (parts == 0 || parts > CUT_PARTS_MAX)
        return answer;
    size_t capacity = (size_t)parts * CUT_PART_BYTES;
    struct writer joined = writer_of(allocate(capacity), capacity);
    struct users_command whole;
    (void)expire_own(entry);
    bool is_complete = join(entry, &joined);
    stages_drop(entry);
    if (!is_complete)
        answer = ANSWER(USERS_SCIM_REFUSED, scim_refused, .refusal = SCIM_PARTS_MISSING);
    else if (users_command_decode(writer_bytes(&joined), &whole) == 0 && whole.kind == USERS_SCIM)
        answer = scim_write(entry, &whole.scim); /* scim_write validates the command. */
    free(joined.start);
    return answer;
}
