#include "raft/directory/language/note.h"

#include "raft/base/json.h"
#include "raft/base/siphash.h"
#include "raft/base/token.h"

SCHEMA_FIELD_CODEC(refusal, REFUSAL_FIELDS)
SCHEMA_FIELD_CODEC(note, NOTE_FIELDS)

bool refusal_fits(const struct refusal *r)
{
    return json_utf8_fits(r->method, NOTE_WORD_BYTES_MAX) &&
           json_utf8_fits(r->scim_type, NOTE_WORD_BYTES_MAX) &&
           json_utf8_fits(r->path, NOTE_PATH_BYTES_MAX) &&
           json_utf8_fits(r->detail, NOTE_DETAIL_BYTES_MAX) &&
           json_utf8_fits(r->token, TOKEN_NAME_MAX) &&
           json_utf8_fits(r->subject, NOTE_SUBJECT_BYTES_MAX);
}

uint64_t refusal_kind(struct refusal refusal)
{
    uint8_t packed[NOTE_BYTES_MAX];
    struct writer out = writer_of(packed, sizeof(packed));
    refusal.time_us = refusal.count = 0;
    put_refusal(&out, refusal);
    return siphash((struct siphash_key){.low = 5}, writer_bytes(&out));
}
