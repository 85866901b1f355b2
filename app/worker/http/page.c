#include "app/worker/http/page.h"

#include "app/worker/http/exchange.h"
#include "raft/base/loan.h"

#include <stdlib.h>

static void free_owned(struct exchange *x)
{
    free(x->page.owned);
}

/* Writes what the peer takes now, then waits for room. */
static void go_on(struct exchange *x)
{
    if (exchange_send(x, &x->page.left))
        exchange_finish(x, x->page.status);
}

static const struct body_sender sender = {.on_room = go_on, .done = free_owned};

void page_respond(struct exchange *x, struct response *response, struct bytes text, uint8_t *owned)
{
    static uint8_t store[RESPONSE_HEAD_BYTES_MAX]; /* one loop, one answer at a time */
    LENT struct writer out = writer_of(store, sizeof(store));
    bool head = x->request.method == METHOD_HEAD;
    response->length_is = LENGTH_GIVEN;
    response->length = text.len;
    exchange_set_raft_headers(x, response);
    response_put(&out, response);
    assert(!out.bad);
    exchange_body_done(x);
    x->sender = &sender;
    x->page = (struct page){
        .status = response->status,
        .owned = owned,
        .left = head ? bytes_of(nullptr, 0) : text,
    };
    (void)!fastcgi_write(x->connection, writer_bytes(&out)); /* what follows fails as well */
    go_on(x);
}
