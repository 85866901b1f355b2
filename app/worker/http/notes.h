/*
 * What a worker tells the cluster about its requests (raft/directory/protocol/note.h): why SCIM
 * and OAuth requests failed, which tokens and directories are in use, and what sign-ins found. It
 * is best effort. No request waits for it, and a worker sends at most one entry of
 * NOTES_ENTRY_BYTES a second, in which directories take turns. A token that the cluster does not
 * know causes no note.
 */
#ifndef ROLLCALL_APP_NOTES_H
#define ROLLCALL_APP_NOTES_H

#include "app/shared/node/node_client.h"
#include "raft/directory/protocol/note.h"

#define NOTES_WAITING_MAX 1024u
#define NOTES_ENTRY_BYTES (32u << 10)
#define NOTES_PAUSE_MS    1000u
/* A further use of a token, or of a directory, is noted after this time. */
#define NOTES_USE_MS 270000u

struct exchange;
struct notes;

/* What an exchange keeps of it (exchange.h). */
struct noted {
    uint64_t token;   /* the id of its replicated token, once that is granted */
    unsigned status;  /* of the answer that `detail` explains, or 0 */
    bool is_routine;  /* Its failure is an access token's end, after which the client renews it. */
    bool deactivates; /* Its body has `active:false`. */
    char directory[DIRECTORY_NAME_BYTES_MAX + 1]; /* that its token is bound to */
    char scim_type[NOTE_WORD_BYTES_MAX + 1];
    char detail[NOTE_DETAIL_BYTES_MAX + 1];
    char subject[NOTE_SUBJECT_BYTES_MAX + 1];
};

/* Returns NULL if there is no memory. */
struct notes *notes_open(uv_loop_t *loop, struct node_client *node);

/* These keep the beginning of a text for the request's note. `scim_type` may be NULL. */
void notes_explain(struct noted *noted, unsigned status, const char *scim_type, const char *detail);
void notes_set_subject(struct noted *noted, struct bytes name);
/* Keeps what the note needs of the body, which ends before the request does. */
void notes_read_body(struct exchange *x);

/* Notes a request that has ended with this status. */
void notes_take(struct notes *notes, const struct exchange *x, unsigned status);
/* Notes a lookup at /access whose chunk has evidence. Only a report has another `reason` than
 * MISS_OF_KEY. */
void notes_take_sign_in(struct notes *notes, const struct exchange *x,
                        const struct call_users *chunk, enum miss_reason reason);

#endif
