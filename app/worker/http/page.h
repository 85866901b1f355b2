/*
 * Sends a long body from memory, piece by piece, as fast as the client reads.
 */
#ifndef ROLLCALL_APP_PAGE_H
#define ROLLCALL_APP_PAGE_H

#include "raft/base/bytes.h"

struct exchange;
struct response;

/* What an exchange keeps of it (exchange.h). */
struct page {
    unsigned status;
    uint8_t *owned; /* freed at the end; may be nullptr */
    struct bytes left;
};

/*
 * Answers and ends the exchange's request: sends the head of `response`, whose body must not be
 * set, then `text`, unless the method is HEAD. Frees `owned` when the text is no longer needed;
 * nullptr for a constant text.
 */
void page_respond(struct exchange *x, struct response *response, struct bytes text, uint8_t *owned);

#endif
