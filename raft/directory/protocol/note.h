/* What workers note about requests: that a token was used, why a SCIM request failed, and whether
 * a sign-in found its user. */
#ifndef ROLLCALL_DIRECTORY_NOTE_H
#define ROLLCALL_DIRECTORY_NOTE_H

#include "raft/base/schema.h"

#define NOTE_REFUSALS_MAX      200u /* that a directory keeps */
#define NOTE_WORD_BYTES_MAX    16u  /* of a method and of a scimType */
#define NOTE_PATH_BYTES_MAX    160u
#define NOTE_DETAIL_BYTES_MAX  400u
#define NOTE_SUBJECT_BYTES_MAX 256u
#define NOTE_MISSES_MAX        50u /* sign-ins that a directory keeps */
#define NOTE_KEY_BYTES_MAX     256u

/* It stands for the id of a token that is bound to the note's directory, and was denied because it
 * has ended or its URL was wrong. No token has this id, so earlier formats treat it as 0. */
#define NOTE_DENIED_TOKEN (UINT64_MAX - 1)

/* Why a sign-in missed. The numbers are stored. All but the first are reports: the application
 * could not look the person up, and says why. */
enum miss_reason { MISS_OF_KEY, MISS_OTHER_ISSUER, MISS_NO_CLAIM, MISS_REASONS };

/* clang-format off */
/* `ref` is the user or group that the path names, or 0. `token` is a name. */
#define REFUSAL_FIELDS(F) \
    F(u64, time_us) F(u64, count) F(u16, status) F(u64, ref) F(bytes, method) F(bytes, path) \
    F(bytes, scim_type) F(bytes, detail) F(bytes, token) F(bytes, subject)
/*
 * `token` is the id of a replicated token that was accepted, or 0. `directory` is empty unless the
 * request was one of SCIM, and `index` is that of a state in which the directory was looked up. A
 * request that did not fail has the status 0, and only its time.
 */
#define NOTE_FIELDS(F) F(u64, token) F(bytes, directory) F(u64, index) F(refusal, refusal)
/*
 * A lookup in the state of entry `index`. Only a miss whose hint was the address of `user` has the
 * fields from `user` on. `key` was looked up `by` an enum login_key, and found `holder` or nobody.
 * `missed` is 0, or 1 plus an enum miss_reason. Of the later fields, a report has at most `user`.
 */
#define SIGN_IN_FIELDS(F) \
    F(bytes, directory) F(u64, index) F(u64, time_us) F(u64, count) F(u8, missed) F(u64, user) \
    F(u64, holder) F(u8, by) F(bytes, key)
#define SCHEMA_TYPE_refusal struct refusal
/* clang-format on */
SCHEMA_STRUCT(refusal, REFUSAL_FIELDS)
SCHEMA_STRUCT(note, NOTE_FIELDS)
SCHEMA_STRUCT(sign_in, SIGN_IN_FIELDS)

/* No packed note, refusal or sign-in takes more, if it fits. */
#define NOTE_BYTES_MAX 1152u

void put_refusal(struct writer *out, struct refusal refusal);
struct refusal get_refusal(struct reader *in);
void print_refusal(struct writer *out, const char *name, struct refusal refusal);
void put_note(struct writer *out, struct note note);
struct note get_note(struct reader *in);
void print_note(struct writer *out, const char *name, struct note note);
void put_sign_in(struct writer *out, struct sign_in sign_in);
struct sign_in get_sign_in(struct reader *in);
void print_sign_in(struct writer *out, const char *name, struct sign_in sign_in);

/* The numbers are stored. */
enum note_flag {
    NOTE_SUCCEEDED = 1,   /* A bound `write` token got a 2xx for its own Users or Groups. */
    NOTE_WRONG_URL = 2,   /* A bound token has asked for Users or Groups elsewhere. */
    NOTE_DEACTIVATES = 4, /* The refused body had `active:false`. */
};
/*
 * What FORMAT_CAUSES knows about a request besides its note. It is packed before that note, as one
 * without token, directory and status. Earlier formats ignore those, so a worker need not know the
 * format. `secret` is the hash of a bound token that got 401 or had a wrong URL, or is empty.
 */
struct note_facts {
    uint64_t flags;
    struct bytes secret;
};
#define NOTE_FACTS_BYTES_MAX 128u
void note_put_with_facts(struct writer *out, struct note note, struct note_facts facts);
struct note note_get_with_facts(struct reader *in, struct note_facts *ret_facts);

/* An unknown reason, like a sign-in that was found, gives MISS_OF_KEY. */
enum miss_reason sign_in_reason(const struct sign_in *sign_in);
/* Returns the name that a report's reason has in the API. */
const char *miss_reason_text(enum miss_reason reason);

/* Returns the user or group in whose id the path of a PUT, PATCH or DELETE ends, if that got a 4xx
 * other than 412 and 429. Otherwise it returns 0. */
uint64_t refusal_target(const struct refusal *refusal);
/* Returns true if the path ends in Users or Groups, or in one more segment after them. */
bool note_path_names_resources(struct bytes path);
/* Returns true if its texts are UTF-8 within their limits. */
bool refusal_fits(const struct refusal *refusal);
/* Returns a number that two refusals share if they differ only in time and count. It is stored. */
uint64_t refusal_kind(struct refusal refusal);

#endif
