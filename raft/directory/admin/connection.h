/*
 * A directory's connection to its identity provider, from FORMAT_CONNECTION on. Only the provider's
 * requests (provider.h) change it.
 *
 *  1. A "pass" is a request for Users or Groups whose token and URL were accepted. Workers report
 *     every pass. An accepted SCIM write is one too, and also sets the directory's `wrote_ms`.
 *  2. A "block" is a refusal whose cause keeps every request out. It is open until a later pass.
 *  3. A request with a superseded token (cut_off.h) is listed, but changes nothing else.
 *  4. The failures of staff, and those of the set-up page's upload tokens, are not even listed.
 *  5. In a closed directory, the former provider's requests store nothing.
 *  6. If the last pass had a bound token, an unbound token passes only once it has written.
 *
 * marks.h derives the state from these facts, and history/open_refusals.h says which refusals still
 * need attention. Functions that take an entry or a writable view invalidate borrowed rows.
 */
#ifndef ROLLCALL_DIRECTORY_ADMIN_CONNECTION_H
#define ROLLCALL_DIRECTORY_ADMIN_CONNECTION_H

#include "raft/directory/store/view.h"

struct applying;
struct refusal_verdict;

/* --- connection.c ----------------------------------------------------------------------------- */

/* Decides whose request a note reports, and records a pass or a block. Returns false if nothing
 * more is to be stored about the request (rules 4 to 6). */
bool connection_take_note(struct applying *entry, struct directory_row *directory,
                          const struct note *note, struct note_facts facts,
                          struct refusal_verdict *ret_verdict);
/* Call this after a SCIM write of the provider was accepted. */
void connection_follow_write(struct applying *entry);
/* Forgets the block and the token of a directory that is being closed. */
void connection_close(struct state_view *view, uint64_t directory);
/* Earlier formats and backups of one directory do not have these facts. After an upgrade or a load,
 * these functions derive them from the tokens and from the warning `cut_off`. */
void connection_adopt(struct state_view *view, struct directory_row directory);
void connection_adopt_all(struct state_view *view);

/* --- connection_read.c ------------------------------------------------------------------------ */

bool connection_row_valid(const struct connection_row *row);
/* Returns when a request last passed, or 0. */
uint64_t connection_passed_us(const struct directory_row *directory,
                              const struct connection_row *connection);
/* Finds the unmatched users whose creation has an open refusal, and returns their number. */
size_t connection_find_refused(const struct state_view *view, uint64_t directory, uint64_t now_ms,
                               uint64_t ret_ids[static NOTE_REFUSALS_MAX]);
/* Packs the directory's struct connection_info, and its people if `shows_people` is true. */
void connection_pack(const struct state_view *view, const struct directory_row *directory,
                     uint64_t now_ms, bool shows_people, struct writer *out);

#endif
