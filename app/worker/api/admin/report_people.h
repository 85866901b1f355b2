/* Converts the `people` and `totals` of an application's report to and from JSON. */
#ifndef ROLLCALL_APP_ADMIN_REPORT_PEOPLE_H
#define ROLLCALL_APP_ADMIN_REPORT_PEOPLE_H

#include "app/worker/http/body.h"

/* These pack a field of the body, which may be missing or null, into an empty writer. If it is
 * invalid, they set the message in `ret_fault`, and return false. */
bool report_people_read(struct bytes json, struct writer *people, struct body_fault *ret_fault);
bool report_people_read_totals(struct bytes json, struct writer *totals,
                               struct body_fault *ret_fault);

/* Writes both fields from what follows the report in a node's answer. `people` is omitted if the
 * node has withheld it, or if `shows_people` is false. */
void report_people_add(struct writer *out, struct reader *in, bool shows_people);
/* Returns the most bytes that report_people_add writes for an answer of this length. */
size_t report_people_bytes_max(size_t answer_bytes);

#endif
