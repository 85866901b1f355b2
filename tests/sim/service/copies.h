/*
 * The rows that receivers keep. Every receiver follows the three rules of
 * docs/guides/webhooks.md, so one whose endpoint gets `sync` later begins with stale rows. These
 * rules hold against truth.h:
 *
 *  1. A page is the truth as of its sequence number, and has 64 KiB or one resource. So is `live`
 *     in sync.finished and directory.live.
 *  2. Neither sync.finished nor sync.directories deletes a row that exists as of that message.
 *  3. A receiver that applies sync.finished at its own sequence number then equals the truth.
 *  4. In the end the receiver of each endpoint with `sync` equals the state (deliveries.h).
 *  5. If it has heard the end of the warning `restored`, it has then also finished a sync that
 * began after that event.
 *
 * Once the directory SERVICE_MOVER is frozen, it has moved, and receivers hear from its new
 * cluster.
 */
#ifndef ROLLCALL_TESTS_SIM_COPIES_H
#define ROLLCALL_TESTS_SIM_COPIES_H

#include "tests/sim/service/service_state.h"

struct copies *copies_new(void);
void copies_free(struct copies *all);
void copies_record(const struct state_view *view);

/* Reads a request and checks rule 1. The result lasts until copies_free. */
struct copies_request *copies_read(uint64_t endpoint, struct bytes body);
/* Returns the number of rows or names, if the request belongs to a sync, and otherwise 0. */
size_t copies_count_items(const struct copies_request *request);
/* The receiver applies a struct copies_request: rules 2 and 3. */
void copies_apply(void *context);
/* Receivers apply some requests again, which may be of any age. */
void copies_repeat(void);

bool copies_have_moved(uint32_t name);
bool copies_equal_state(uint64_t endpoint, uint32_t name);

#endif
