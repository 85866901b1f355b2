/*
 * Pipeline: many writes under way at once to a node that runs, over the socket where its workers
 * call. Their answers are given in the order in which the writes were added.
 *
 * What goes wrong on the way is tried again, under the same request id, so that it happens once: a
 * connection that is lost, an outcome that is not known, a node that has no leader or too much to
 * do. Only when no write is answered for PIPELINE_PATIENCE_MS is it given up.
 */
#ifndef ROLLCALL_CTL_IMPORT_PIPELINE_H
#define ROLLCALL_CTL_IMPORT_PIPELINE_H

#include "raft/wire/call.h"

#define PIPELINE_WRITES_MAX  1024u
#define PIPELINE_PATIENCE_MS 60000u
/* The change and the members of a SCIM command. */
#define PIPELINE_CHANGE_BYTES_MAX (RESOURCE_DOCUMENT_BYTES_MAX + 512u)

struct pipeline;

/* Connects with the first turn. `path` is borrowed. nullptr: no memory. */
struct pipeline *pipeline_new(const char *path);
void pipeline_free(struct pipeline *pipeline);

/* Where fewer than PIPELINE_WRITES_MAX are under way, or have answers that nobody took. A copy is
 * kept. */
void pipeline_add(struct pipeline *pipeline, const struct request_id *id,
                  const struct users_command *command);

/* Sends and receives what can be; waits until something can. -ETIMEDOUT: given up. */
[[nodiscard]] int pipeline_turn(struct pipeline *pipeline);
/* Why nothing goes on at the moment, for people; nullptr: it does. */
const char *pipeline_trouble(const struct pipeline *pipeline);
/* Returns the reason for which a turn has given up. */
const char *pipeline_failure(const struct pipeline *pipeline);

/* The answer to the oldest write, whose place is then free; false while it has none. Its texts are
 * left out. */
bool pipeline_take(struct pipeline *pipeline, struct users_answer *ret_answer);

/* Sends one write while no other is under way, and waits for its answer, or gives up like a turn.
 */
[[nodiscard]] int pipeline_ask(struct pipeline *pipeline, const struct request_id *id,
                               const struct users_command *command,
                               struct users_answer *ret_answer);

#endif
