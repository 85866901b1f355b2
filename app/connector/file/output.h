/*
 * The child's standard output, which its worker reads, and the child's limits of time.
 *
 * The output has a line `run NUMBER` if a run begins, and then one answer (answer.h). The child
 * closes it after the answer. SIGALRM ends a child that has exceeded its time.
 */
#ifndef ROLLCALL_APP_CONNECTOR_FILE_OUTPUT_H
#define ROLLCALL_APP_CONNECTOR_FILE_OUTPUT_H

#include "raft/base/bytes.h"

#define OUTPUT_PLAN_S   45u
#define OUTPUT_ANSWER_S 20u
#define OUTPUT_WRITE_S  3600u

/* Starts the time for planning. */
void output_open(void);
void output_run(uint64_t run);
/*
 * Starts the time for writing. If there is no answer OUTPUT_ANSWER_S after output_open(), `interim`
 * is sent instead. It promises that the run goes on, so it waits while `*last_status` shows that a
 * request is failing. If that lasts until OUTPUT_PLAN_S, the child ends without an answer, which
 * the worker turns into a 504. Both arguments are borrowed until output_answer().
 */
void output_begin_writing(struct bytes interim, const volatile uint32_t *last_status);
/* Sends the answer, unless the interim one was sent. */
void output_answer(struct bytes answer);

#endif
