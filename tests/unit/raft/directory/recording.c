#include "tests/unit/raft/directory/recording.h"

#include "raft/base/crc32c.h"
#include "raft/directory/fsm.h"

#include <stdlib.h>

enum record_kind { RECORD_BEGIN = 1, RECORD_SKIP, RECORD_REQUEST, RECORD_RESTORE };

/* Enough for any record, apart from its command. */
#define RECORD_BYTES_MAX 64u

static uint32_t checksum_of(uint64_t digest, struct bytes answer)
{
    uint8_t at[sizeof(digest)];
    struct writer out = writer_of(at, sizeof(at));
    put_u64(&out, digest);
    return crc32c(crc32c(0, writer_bytes(&out)), answer);
}

/* --- writing ---------------------------------------------------------------------------------- */

static struct writer record_begin(enum record_kind kind, size_t command_bytes)
{
    uint8_t *at = malloc(RECORD_BYTES_MAX + command_bytes);
    assert(at != nullptr);
    struct writer out = writer_of(at, RECORD_BYTES_MAX + command_bytes);
    put_u8(&out, (uint8_t)kind);
    return out;
}

static void record_end(struct writer *out, FILE *file)
{
    size_t written = fwrite(out->start, 1, writer_len(out), file);
    assert(!out->bad && written == writer_len(out));
    free(out->start);
}

void recording_put_begin(FILE *file, uint64_t seed, uint64_t answers_max)
{
    struct writer out = record_begin(RECORD_BEGIN, 0);
    put_u64(&out, seed);
    put_u64(&out, answers_max);
    record_end(&out, file);
}

void recording_put_skip(FILE *file, uint32_t format, struct fsm_status after)
{
    struct writer out = record_begin(RECORD_SKIP, 0);
    put_u64(&out, after.index);
    put_u32(&out, format);
    put_u32(&out, checksum_of(after.digest, (struct bytes){0}));
    record_end(&out, file);
}

void recording_put_request(FILE *file, const struct fsm_request *request, struct bytes answer,
                           struct fsm_status after)
{
    struct writer out = record_begin(RECORD_REQUEST, request->command.len);
    size_t head_bytes = FSM_REQUEST_HEAD_BYTES + (request->lag_ms != 0 ? FSM_REQUEST_LAG_BYTES : 0);
    put_u64(&out, after.index);
    put_u32(&out, (uint32_t)(head_bytes + request->command.len));
    fsm_request_put(&out, request);
    put_u32(&out, checksum_of(after.digest, answer));
    record_end(&out, file);
}

void recording_put_restore(FILE *file, uint64_t seed)
{
    struct writer out = record_begin(RECORD_RESTORE, 0);
    put_u64(&out, seed);
    record_end(&out, file);
}

/* --- replaying -------------------------------------------------------------------------------- */

/* Returns an error, or nullptr. */
static const char *replay_entry(struct fsm *fsm, enum record_kind kind, uint64_t index,
                                struct reader *in)
{
    uint8_t at[FSM_ANSWER_BYTES_MAX];
    struct writer answer = writer_of(at, sizeof(at));
    struct fsm_request request;
    /* Only a restore leaves a gap. As a seed, its size gives the same base again. */
    uint64_t gap = index - 1 - fsm_status(fsm).index;
    if (gap != 0)
        fsm->ops->move_to_base(fsm, gap);
    if (fsm_status(fsm).index != index - 1)
        return "the entry does not follow the state";
    if (kind == RECORD_SKIP)
        fsm->ops->skip(fsm, index, get_u32(in));
    else if (fsm_request_decode(get_bytes(in), &request) != 0 ||
             fsm->ops->apply(fsm, index, &request, UINT64_MAX, &answer) != 0)
        return "the entry cannot be decoded";
    if (get_u32(in) != checksum_of(fsm_status(fsm).digest, writer_bytes(&answer)))
        return "the entry gives another answer or another state";
    return nullptr;
}

struct recording_result recording_replay(struct bytes recording)
{
    struct recording_result result = {0};
    struct reader in = reader_of(recording);
    struct fsm *fsm = nullptr;
    while (result.error == nullptr && reader_left(&in) > 0) {
        uint8_t kind = get_u8(&in);
        uint64_t number = get_u64(&in);
        uint64_t answers_max = kind == RECORD_BEGIN ? get_u64(&in) : 0;
        if (in.bad || kind < RECORD_BEGIN || kind > RECORD_RESTORE) {
            result.error = "the next record is damaged";
        } else if (kind == RECORD_BEGIN) {
            fsm_destroy(fsm);
            fsm = state_fsm(state_new(answers_max), nullptr);
            result.seed = number;
        } else if (fsm == nullptr) {
            result.error = "the recording has no beginning";
        } else if (kind == RECORD_RESTORE) {
            result.error = state_begin_life(state_of(fsm), number) ? nullptr : "the restore fails";
        } else {
            result.index = number;
            result.error = replay_entry(fsm, kind, number, &in);
            result.entries += result.error == nullptr;
        }
    }
    fsm_destroy(fsm);
    return result;
}
