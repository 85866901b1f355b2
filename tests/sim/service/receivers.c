/* app/sender/post.h, with a simulated receiver for each endpoint. */
#include "app/sender/post.h"
#include "tests/sim/service/copies.h"
#include "tests/sim/service/deliveries.h"

#include <stdlib.h>

/* What a receiver does with the requests of one directory. */
enum temper { TAKES, REFUSES, DEFERS, STALLS, TAKES_SILENTLY, TEMPERS };

struct receivers {
    struct application {
        uint64_t away_until_us, answer_us;
        size_t body_bytes_max; /* 0: any */
        size_t items_max;      /* of a page, so that a sync takes many; 0: any */
        bool is_gone;          /* It answers 410 once. */
        enum temper temper[SERVICE_NAMES + 1];
        enum temper page_temper; /* for the pages of directories whose events it takes */
    } at[SERVICE_ENDPOINTS + 1];
};

struct underway {
    struct delivery delivery;
    enum delivery_end end;
    uint64_t alarm;
    struct service_host *host;
};

struct receivers *receivers_new(void)
{
    struct receivers *receivers = calloc(1, sizeof(*receivers));
    assert(receivers != nullptr);
    for (unsigned id = 1; id <= SERVICE_ENDPOINTS; id++) {
        struct application *app = &receivers->at[id];
        bool is_harsh = service_below(4) == 0;
        app->answer_us = service_below(3) == 0 ? 50000 : 2000;
        app->body_bytes_max = service_below(2) == 0 ? 0 : 2000u << service_below(7);
        app->items_max = service_below(4);
        if (service_below(4) == 0)
            app->page_temper = service_below(2) == 0 ? REFUSES : STALLS;
        for (uint32_t name = 0; is_harsh && name < SERVICE_NAMES; name++)
            app->temper[name] = (enum temper)service_below(TEMPERS);
    }
    return receivers;
}

static void change_temper(struct application *app)
{
    enum temper temper = (enum temper)service_below(TEMPERS);
    app->temper[service_below(world_now->service->names)] = temper;
}

void receivers_change(void)
{
    struct service *service = world_now->service;
    struct application *app = &service->receivers->at[1 + service_below(SERVICE_ENDPOINTS / 2)];
    uint64_t dice = service_below(12);
    if (dice == 0)
        app->is_gone = true;
    else if (dice < 5)
        app->away_until_us = world_now->now_us + service_below(4 * SECOND_US);
    else
        change_temper(app);
}

/* Returns the status, or 0 if there is no answer. */
static uint32_t status_of(struct application *app, enum temper temper, size_t body_bytes,
                          size_t items)
{
    static const uint32_t statuses[TEMPERS] = {[TAKES] = 200, [REFUSES] = 422, [DEFERS] = 429};
    if (app->is_gone) {
        app->is_gone = false;
        return 410;
    }
    if (app->items_max != 0 && items > app->items_max)
        return 413;
    return app->body_bytes_max != 0 && body_bytes > app->body_bytes_max ? 413 : statuses[temper];
}

static void answer(void *context)
{
    struct post *post = context;
    const struct underway *request = post->easy;
    world_now->service->acting = request->host;
    deliveries_answer(&request->delivery, request->end);
    post_cancel(post);
    post->on_done(post);
}

bool post_begin(struct post *post, const char *url, const char *const *headers, struct bytes body)
{
    struct service *service = world_now->service;
    struct underway *request = malloc(sizeof(*request));
    assert(request != nullptr && headers[0] != nullptr);
    request->delivery = deliveries_begin(url, body);
    request->host = service->acting;
    struct copies_request *read = copies_read(request->delivery.endpoint, body);
    size_t items = copies_count_items(read);
    struct application *app = &service->receivers->at[request->delivery.endpoint];
    if (service->is_ending)
        *app = (struct application){.answer_us = 1000};
    enum temper temper = app->temper[request->delivery.name];
    if (temper == TAKES && request->delivery.is_page && request->delivery.name < SERVICE_NAMES)
        temper = app->page_temper;
    *post = (struct post){.on_done = post->on_done,
                          .easy = request,
                          .text = bytes_of_text("no"),
                          .is_unreached = world_now->now_us < app->away_until_us};
    post->status = post->is_unreached ? 0 : status_of(app, temper, body.len, items);
    post->retry_after_ms = post->status == 429 ? 3600000 : 0;
    request->end = post->is_unreached                           ? DELIVERY_VANISHED
                   : post->status == 200                        ? DELIVERY_TAKEN
                   : post->status == 429 || post->status == 410 ? DELIVERY_DEFERRED
                   : post->status != 0                          ? DELIVERY_REFUSED
                                                                : DELIVERY_IGNORED;
    bool is_silent = request->end == DELIVERY_IGNORED;
    deliveries_decide(&request->delivery,
                      is_silent && temper == TAKES_SILENTLY ? DELIVERY_TAKEN : request->end);
    /* Another sender may overtake a slow page. A request is applied even if its sender is gone. */
    bool is_slow = items > 0 && !world_now->faults.over && service_below(8) == 0;
    uint64_t us = service_below(is_silent ? 20 * SECOND_US
                                : is_slow ? 2 * SECOND_US
                                          : app->answer_us);
    if (request->end == DELIVERY_TAKEN || is_silent)
        (void)service_after(temper == TAKES_SILENTLY ? 0 : us, copies_apply, read);
    request->alarm =
        service_after(is_silent ? POST_TIMEOUT_MS * UINT64_C(1000) : us + 1, answer, post);
    return true;
}

void post_cancel(struct post *post)
{
    struct underway *request = post->easy;
    if (request == nullptr)
        return;
    service_cancel(request->alarm);
    deliveries_close(&request->delivery);
    free(request);
    post->easy = nullptr;
}
