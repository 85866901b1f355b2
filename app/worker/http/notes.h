/* Notes are what a worker reports to the cluster about its requests: why SCIM and OAuth requests
 * failed, which tokens and directories are in use, and what sign-ins found (see
 * raft/directory/protocol/note.h). Delivery is best effort, and no request waits for it. A worker
 * sends at most one log entry of NOTES_ENTRY_BYTES a second, which the directories share fairly. A
 * request with an unknown token causes no note. */
#ifndef ROLLCALL_APP_NOTES_H
#define ROLLCALL_APP_NOTES_H

#include "app/shared/node/node_client.h"
#include "raft/directory/protocol/note.h"
#include "raft/directory/protocol/user.h"

#define NOTES_ENTRY_BYTES (32u << 10)
#define NOTES_PAUSE_MS    1000u
/* Once a use of a token or directory is noted, further uses are not noted for this long. A `write`
 * token's requests for Users or Groups are always noted, because they can end a block. */
#define NOTES_USE_MS 270000u

struct exchange;
struct notes;

/* What a request collects for its note, as x->noted. */
struct noted {
    uint64_t token;   /* the token's id, if the cluster stores the token and has accepted it */
    unsigned status;  /* the HTTP status of the error that `detail` explains, or 0 */
    bool is_routine;  /* The failure is normal, like an expired access token, and is not noted. */
    bool deactivates; /* The body deactivates a user (deactivation.h). */
    enum refusal_cause cause;  /* the failure's cause, if its status does not show that */
    uint64_t holder, key_hash; /* as in struct note_facts */
    char directory[DIRECTORY_NAME_BYTES_MAX + 1]; /* the directory that the token is bound to */
    char scim_type[NOTE_WORD_BYTES_MAX + 1];
    char detail[NOTE_DETAIL_BYTES_MAX + 1];
    char email[USER_EMAIL_BYTES_MAX + 1]; /* as in struct note_facts */
    char subject[NOTE_SUBJECT_BYTES_MAX + 1];
};

/* Returns nullptr if there is no memory. */
struct notes *notes_open(uv_loop_t *loop, struct node_client *node);

/* These store texts for the request's note, truncated to fit. `scim_type` may be nullptr. */
void notes_explain(struct noted *noted, unsigned status, const char *scim_type, const char *detail);
/* Stores the failure of a request outside SCIM, if that is a roster file that no run will report.
 */
void notes_explain_upload(struct exchange *x, unsigned status, const char *detail);
void notes_set_subject(struct noted *noted, struct bytes name);
void notes_set_email(struct noted *noted, struct bytes email);
/* Records whether the body deactivates a user, because the body is gone when the note is made. */
void notes_read_body(struct exchange *x);

/* Queues the notes about a finished request: the use of its token, and any failure. */
void notes_take(struct notes *notes, const struct exchange *x, unsigned status);
/* Queues a note with the outcome of a lookup at /access, from chunk->evidence. `reason` is
 * MISS_OF_KEY unless the application reported a failed sign-in with the `missed` parameter. */
void notes_take_sign_in(struct notes *notes, const struct exchange *x,
                        const struct call_users *chunk, enum miss_reason reason);

#endif
