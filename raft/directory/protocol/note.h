/*
 * A note is a worker's report about a request: that a token was used, why a SCIM request failed (a
 * refusal), or whether a sign-in found its user. A sign-in that did not is called a miss.
 */
#ifndef ROLLCALL_DIRECTORY_NOTE_H
#define ROLLCALL_DIRECTORY_NOTE_H

#include "raft/base/schema.h"
#include "raft/directory/protocol/connection.h"

#define NOTE_REFUSALS_MAX      200u /* refusals that a directory keeps */
#define NOTE_WORD_BYTES_MAX    16u  /* the longest HTTP method or scimType */
#define NOTE_PATH_BYTES_MAX    160u
#define NOTE_DETAIL_BYTES_MAX  400u
#define NOTE_SUBJECT_BYTES_MAX 256u
#define NOTE_MISSES_MAX        50u /* missed sign-ins that a directory keeps */
#define NOTE_KEY_BYTES_MAX     256u

/* The `token` of a note whose request was denied, because its token is no longer valid or the URL
 * was wrong. No real token has this id, so older data formats treat it as "no token". */
#define NOTE_DENIED_TOKEN (UINT64_MAX - 1)

/* Why a sign-in found no user. MISS_OF_KEY means that Rollcall's lookup missed. The other reasons
 * are reported by an application that could not even make the lookup. The values are stored on
 * disk, so they must not change. */
enum miss_reason { MISS_OF_KEY, MISS_OTHER_ISSUER, MISS_NO_CLAIM, MISS_REASONS };

/* clang-format off */
/*
 * A refused SCIM request. `ref` is the user or group that the path names, or 0. `token` is the
 * token's name. In two cases, fields carry something other than their names say:
 *
 *  - In a list of refusals, `ref` holds a struct refusal_summary.
 *  - The extra note that encodes a struct note_facts describes no request. Its `time_us` is the
 *    facts' `holder` (a user's id), `count` is their `key_hash`, `ref` has their `flags` and above
 *    those their `cause`, `token` is their `secret`, `subject` is their `other_secret`, and
 *    `detail` is their `email`. Log entries have this encoding, so it must not change.
 */
#define REFUSAL_FIELDS(F) \
    F(u64, time_us) F(u64, count) F(u16, status) F(u64, ref) F(bytes, method) F(bytes, path) \
    F(bytes, scim_type) F(bytes, detail) F(bytes, token) F(bytes, subject)
/*
 * A worker's note about one request. `token` is the id of the replicated token that was accepted,
 * or 0. `directory` is set only for SCIM requests, and `index` is the log index at which the
 * directory was looked up. If the request succeeded, `refusal` has the status 0 and only its time
 * is set, and for a `write` token the token's name. A note without token, directory and status
 * carries a struct note_facts instead.
 */
#define NOTE_FIELDS(F) F(u64, token) F(bytes, directory) F(u64, index) F(refusal, refusal)
/*
 * A sign-in that was looked up at log index `index`. `missed` is 0, or 1 plus an enum miss_reason.
 *
 * The fields from `user` on are set only if the lookup missed, but the email that came with the
 * sign-in belongs to a user. `user` is then that user's id, `key` is the value that was looked up,
 * and `by` is its enum login_key. `holder` is the user that the lookup found instead, or 0. A miss
 * that the application reported sets at most `user`.
 */
#define SIGN_IN_FIELDS(F) \
    F(bytes, directory) F(u64, index) F(u64, time_us) F(u64, count) F(u8, missed) F(u64, user) \
    F(u64, holder) F(u8, by) F(bytes, key)
#define SCHEMA_TYPE_refusal struct refusal
/* clang-format on */
SCHEMA_STRUCT(refusal, REFUSAL_FIELDS)
SCHEMA_STRUCT(note, NOTE_FIELDS)
SCHEMA_STRUCT(sign_in, SIGN_IN_FIELDS)

/* The largest encoded note, refusal or sign-in whose texts are within the limits above. */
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

/* The flags of struct note_facts. Their values are stored, so they must never change. A bound token
 * is one that is valid for a single directory. */
enum note_flag {
    NOTE_SUCCEEDED = 1,   /* A bound `write` token got a 2xx for its own Users or Groups. */
    NOTE_WRONG_URL = 2,   /* A bound token asked for Users or Groups at a wrong URL. */
    NOTE_DEACTIVATES = 4, /* The refused body had `active:false`. */
    /* These are read from FORMAT_CONNECTION on. The first two describe a valid token, because
     * the state may not have it: it may be in the token file, or be revoked by now. */
    NOTE_WRITER = 8,  /* The token has the role `write`. */
    NOTE_BOUND = 16,  /* The token is bound. */
    NOTE_PASSED = 32, /* The token and the URL of a request for Users or Groups were accepted. */
    NOTE_WROTE = 64,  /* A token of the file wrote a user or group by SCIM. */
};
/*
 * Further facts about a request, used from FORMAT_CAUSES on. They are encoded before the request's
 * note, as an extra note without token, directory and status. Earlier formats ignore such a note,
 * so a worker need not know the format. `secret` is the hash of a bound token that got 401 or used
 * a wrong URL, or is empty.
 *
 * If a creation was refused because a user has its userName or externalId, `holder` is that user's
 * id. `key_hash` is then the note_key_hash of the refused user. Both are used from FORMAT_CLUES
 * on.
 *
 * From FORMAT_CONNECTION on, `other_secret` is the hash of the replicated token of any other failed
 * request, and `cause` is what the worker knows of the failure. `email` is the main email of a user
 * whose creation has failed. It is not stored.
 */
struct note_facts {
    uint64_t flags;
    struct bytes secret;
    uint64_t holder, key_hash;
    struct bytes other_secret;
    enum refusal_cause cause;
    struct bytes email;
};
#define NOTE_FACTS_BYTES_MAX 384u
void note_put_with_facts(struct writer *out, struct note note, struct note_facts facts);
struct note note_get_with_facts(struct reader *in, struct note_facts *ret_facts);
/* Returns a hash of the document's externalId, or 0 if it has none. */
uint64_t note_key_hash(struct bytes document);

/* What a refused creation has in common with an active user (history/clues.h). The values are
 * stored, so they must never change. */
enum refusal_clue { CLUE_NONE, CLUE_USER_NAME, CLUE_EXTERNAL_ID, CLUE_KINDS };

/* What a node has found out about a refusal that it lists. */
struct refusal_summary {
    bool has_changed; /* The user or group has been written or deleted since. */
    enum refusal_clue clue;
    bool is_open;             /* always false before FORMAT_CONNECTION */
    enum refusal_cause cause; /* REFUSED_OTHER if none is stored */
};
/* These convert a summary to and from the `ref` of a listed refusal. */
uint64_t refusal_summary_pack(struct refusal_summary summary);
struct refusal_summary refusal_summary_unpack(uint64_t packed);
/* Returns the cause as far as the refusal's status and scimType show it. */
enum refusal_cause refusal_cause_of(const struct refusal *refusal);

/* Returns why the sign-in missed, or MISS_OF_KEY if it did not miss or the reason is unknown. */
enum miss_reason sign_in_reason(const struct sign_in *sign_in);
/* Returns the API's name for a reason that an application reports. MISS_OF_KEY has no name. */
const char *miss_reason_text(enum miss_reason reason);

/* Returns the user or group whose id ends the path, or 0. */
uint64_t note_path_ref(struct bytes path);
/* Returns true for a PUT, a PATCH or a DELETE. */
bool refusal_modifies(const struct refusal *refusal);
/* If a PUT, PATCH or DELETE got a 4xx other than 412 and 429, returns the user or group whose id
 * ends the path. Otherwise it returns 0. */
uint64_t refusal_target(const struct refusal *refusal);
/* Returns true if the path ends like /Users, /Groups, /Users/7 or /Groups/g7. */
bool note_path_names_resources(struct bytes path);
/* Returns true if the path ends like /Groups or /Groups/g7. */
bool note_path_names_groups(struct bytes path);
/* Returns true if the path ends in /.search. */
bool note_path_names_search(struct bytes path);
/* Returns true if the refusal's strings are valid UTF-8 and within their length limits. */
bool refusal_fits(const struct refusal *refusal);
/* Returns a hash of all fields except the time and the count, which identifies repeats of a
 * refusal. The hash is stored on disk, so it must not change. */
uint64_t refusal_kind(struct refusal refusal);

#endif
