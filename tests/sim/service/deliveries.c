#include "tests/sim/service/deliveries.h"

#include "raft/directory/webhooks/backlog.h"
#include "raft/directory/protocol/document.h"
#include "raft/directory/webhooks/sync.h"
#include "tests/sim/service/copies.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

struct recorded {
    uint64_t sequence, type, index, at_us;
};

/* All events under one name. */
struct history {
    size_t count;
    struct recorded *at;
    size_t deleted;   /* The events before this one went with their directory. */
    uint64_t expired; /* the highest sequence number that has expired */
};

/* One directory at one endpoint. The first three are places in its history. */
struct track {
    size_t taken; /* Nothing before it is missing. */
    size_t owed;  /* The same, but a seek also moves it back. */
    size_t known; /* The sender of `session` has had a 2xx up to here. */
    uint64_t session;
    bool is_sought, was_refused;
    bool may_be_skipped;                     /* No whole sync has undone its last seek. */
    uint64_t served_us;                      /* UINT64_MAX while it is refused */
    uint64_t failed_session, failed_version; /* of its last request, if that was heard to fail */
    uint64_t since_us, stopped_us; /* when the clock of rule 5 began, and how long it stood */
};

/* What one sender has under way to one endpoint. */
struct sender_load {
    uint32_t requests, pages, repeats;
    uint64_t page_us[SERVICE_NAMES + 1]; /* when a directory's page began, or 0 */
};

struct endpoint {
    uint64_t url; /* its number in the URL */
    uint64_t since, version, changed_us;
    uint64_t always, ever; /* the types that it has always wanted, and at some time */
    uint32_t bound;        /* a name, or SERVICE_NAMES */
    uint64_t succeeded;    /* the entry that gave that name to another customer, or 0 */
    bool exists, is_paused, had_sync;
    uint64_t answers_us; /* since when its receiver answers; UINT64_MAX while it is away */
    struct track track[SERVICE_NAMES];
    struct sender_load load[2 * SIM_NODES + 1];
};

struct deliveries {
    struct history history[SERVICE_NAMES];
    struct endpoint endpoint[SERVICE_ENDPOINTS + 1];
    uint64_t
        index; /* of the last recorded entry. The events of a restore lie in the gap after it. */
};

struct deliveries *deliveries_new(void)
{
    struct deliveries *deliveries = calloc(1, sizeof(*deliveries));
    assert(deliveries != nullptr);
    return deliveries;
}

void deliveries_free(struct deliveries *deliveries)
{
    for (uint32_t name = 0; name < SERVICE_NAMES; name++)
        free(deliveries->history[name].at);
    free(deliveries);
}

/* The time of the restored cluster begins at 0. */
void deliveries_inherit(struct deliveries *deliveries, const struct deliveries *old)
{
    *deliveries = *old;
    for (uint32_t name = 0; name < SERVICE_NAMES; name++) {
        struct history *history = &deliveries->history[name];
        history->at = nullptr;
        history->count = 0;
        for (size_t i = 0; i < old->history[name].count; i++) {
            history->at = service_grow(history->at, &history->count, sizeof(*history->at));
            history->at[i] = old->history[name].at[i];
            history->at[i].at_us = 0;
        }
    }
    for (unsigned id = 1; id <= SERVICE_ENDPOINTS; id++) {
        struct endpoint *endpoint = &deliveries->endpoint[id];
        endpoint->is_paused = true;
        endpoint->answers_us = 0;
        memset(endpoint->load, 0, sizeof(endpoint->load));
        for (uint32_t name = 0; name < SERVICE_NAMES; name++)
            endpoint->track[name].served_us = 0;
    }
}

static uint64_t later(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* Returns the place after the events up to this sequence number. */
static size_t place_after(const struct history *history, uint64_t sequence)
{
    size_t place = history->count;
    while (place > 0 && history->at[place - 1].sequence > sequence)
        place--;
    return place;
}

/* Returns the place of the next event that must arrive, or the end. */
static size_t next_due(const struct endpoint *endpoint, uint32_t name, size_t place)
{
    const struct history *history = &world_now->service->deliveries->history[name];
    for (; place < history->count; place++) {
        const struct recorded *event = &history->at[place];
        if ((endpoint->bound == name || endpoint->bound == SERVICE_NAMES) &&
            (endpoint->succeeded == 0 || event->index < endpoint->succeeded) &&
            event->index > endpoint->since && (endpoint->always >> event->type & 1) != 0 &&
            (place >= history->deleted || event->type == EVENT_DIRECTORY_DELETED))
            break;
    }
    return place;
}

/* --- recording -------------------------------------------------------------------------------- */

static void record_events(struct deliveries *all, const struct state_view *view)
{
    static uint8_t page[EVENT_BYTES_MAX];
    struct events_reader reader = {.choice.order = EVENTS_ASCENDING,
                                   .cursor.after = later(all->index, view->counters.history)};
    if (view->counters.undated != 0)
        return; /* The first request renumbers the events of a restore. */
    all->index = view->index;
    for (struct writer out = writer_of(page, sizeof(page));
         !reader.last && events_next(view, &reader, &out); out.at = page) {
        for (struct reader in = reader_of(writer_bytes(&out)); reader_left(&in) > 0;) {
            struct event event = get_event(&in);
            struct history *history = &all->history[service_name_of(event.directory)];
            history->at = service_grow(history->at, &history->count, sizeof(*history->at));
            history->at[history->count - 1] =
                (struct recorded){event.sequence, event.type, view->index, world_now->now_us};
            if (event.type == EVENT_DIRECTORY_DELETED)
                history->deleted = history->count;
        }
    }
    for (uint32_t name = 0; name < world_now->service->names; name++) {
        struct directory_row directory;
        struct event_row lost;
        if (directory_find(view, service_name(name), &directory) &&
            events_find_lost(view, directory.number, &lost)) {
            all->history[name].expired = lost.sequence;
        }
    }
}

static uint64_t number_in(struct bytes url)
{
    struct reader in = reader_of(url);
    json_get_literal(&in, "http://app/");
    return json_get_u64(&in);
}

static void record_endpoint(struct deliveries *all, const struct state_view *view,
                            const struct webhook_row *row)
{
    struct endpoint *endpoint = &all->endpoint[row->id];
    uint64_t types = row->types != 0 ? row->types : UINT64_MAX;
    types |= 1u << EVENT_DIRECTORY_DELETED | 1u << EVENT_DIRECTORY_LOADED |
             1u << EVENT_DIRECTORY_RESTORED;
    if (endpoint->version == 0)
        *endpoint = (struct endpoint){number_in(row->url), row->since, .always = types,
                                      .bound = service_name_of(row->directory), .exists = true};
    if (row->version != endpoint->version)
        endpoint->changed_us = world_now->now_us;
    endpoint->version = row->version;
    endpoint->always &= types;
    endpoint->ever |= types;
    endpoint->is_paused = row->paused != WEBHOOK_RUNS || row->id_base != view->counters.id_base;
    endpoint->had_sync |= row->sync != 0;
    endpoint->succeeded = row->succeeded;
    for (uint32_t name = 0; name < SERVICE_NAMES; name++) {
        struct row lane = {TABLE_POSITIONS,
                           .position = {.webhook = row->id, .name = service_name(name)}};
        struct track *track = &endpoint->track[name];
        if (!view_get(view, &lane) || lane.position.sought != view->index)
            continue;
        TELL(world_now, 0, "endpoint % seeks directory % to %", row->id, name,
             lane.position.sequence);
        track->owed = place_after(&all->history[name], lane.position.sequence);
        track->taken = later(track->taken, track->owed);
        track->is_sought = true;
        track->may_be_skipped = row->sync_due != view->index;
    }
}

void deliveries_record(const struct state_view *view)
{
    struct deliveries *all = world_now->service->deliveries;
    backlog_check(view);
    if (view->index % 16 == 0) /* It reads every event. */
        events_check(view);
    record_events(all, view);
    for (uint64_t id = 1; id <= SERVICE_ENDPOINTS && view->counters.webhooks_changed == view->index;
         id++) {
        struct row row = {TABLE_WEBHOOKS, .webhook = {.id = id}};
        all->endpoint[id].exists = view_get(view, &row);
        if (all->endpoint[id].exists)
            record_endpoint(all, view, &row.webhook);
    }
}

/* --- requests --------------------------------------------------------------------------------- */

/* Rule 7. A page or a sync.finished covers no event, so it ends where it begins. */
static const char *add_sync(const struct deliveries *all, struct delivery *delivery, uint32_t name,
                            uint64_t sequence)
{
    const struct endpoint *endpoint = &all->endpoint[delivery->endpoint];
    const struct track *track = &endpoint->track[name];
    delivery->name = name;
    delivery->first = delivery->end = place_after(&all->history[name], sequence);
    if (next_due(endpoint, name, track->taken) < delivery->end)
        return "precedes its event";
    if (delivery->end < track->known && track->session == delivery->session)
        return "follows a later event";
    return nullptr;
}

/* Adds a message to the request. Returns the rule that it breaks, or nullptr. */
static const char *add_event(const struct deliveries *all, struct delivery *delivery,
                             struct bytes json)
{
    const struct endpoint *endpoint = &all->endpoint[delivery->endpoint];
    uint32_t name = service_name_of(service_text(json, "directory"));
    unsigned type = service_type(json);
    bool is_first = delivery->end == 0, is_wanted = false;
    delivery->is_page = type >= SYNC_PAGE;
    if (type >= SYNC_PAGE && (!endpoint->had_sync || !is_first))
        return "was not asked for, or is part of a batch";
    if (type == EVENT_WEBHOOK_TEST || type == SYNC_DIRECTORIES)
        return nullptr;
    if (name == SERVICE_NAMES || service_is_foreign(json, name) ||
        (!is_first && name != delivery->name) ||
        (endpoint->bound != SERVICE_NAMES && endpoint->bound != name))
        return "is foreign";
    const struct history *history = &all->history[name];
    const struct track *track = &endpoint->track[name];
    uint64_t last = service_number(json, "sequence");
    uint64_t from =
        type == EVENT_LOST ? service_number(document_member(json, "data"), "first") : last;
    size_t first = place_after(history, from - 1), end = place_after(history, last);
    for (size_t i = first; i < end; i++)
        is_wanted |= (endpoint->ever >> history->at[i].type & 1) != 0 &&
                     (history->at[i].index > endpoint->since || track->is_sought);
    if (endpoint->succeeded != 0 && end > 0 && history->at[end - 1].index >= endpoint->succeeded)
        return "is of a successor";
    if (type >= SYNC_PAGE)
        return add_sync(all, delivery, name, last);
    if (type == EVENT_LOST && (last > history->expired || !is_wanted))
        return "is a false loss";
    if (type != EVENT_LOST && (!is_wanted || history->at[first].type != type))
        return "was not recorded for it";
    if (first < delivery->end ||
        (first < track->known && track->session == delivery->session && !track->is_sought))
        return "is out of order";
    if (next_due(endpoint, name, later(track->taken, delivery->end)) < first)
        return "follows a gap";
    world_now->counts.losses += type == EVENT_LOST;
    delivery->name = name;
    delivery->first = is_first ? first : delivery->first;
    delivery->end = end;
    return nullptr;
}

static void add_load(struct delivery *delivery)
{
    struct service *service = world_now->service;
    struct endpoint *endpoint = &service->deliveries->endpoint[delivery->endpoint];
    struct sender_load *load = delivery->load = &endpoint->load[service->acting - service->host];
    delivery->is_repeat = !delivery->is_page && delivery->name < SERVICE_NAMES &&
                          endpoint->track[delivery->name].failed_session == delivery->session &&
                          endpoint->track[delivery->name].failed_version == delivery->version;
    load->requests++;
    load->pages += delivery->is_page;
    load->repeats += delivery->is_repeat;
    load->page_us[delivery->name] = delivery->is_page ? world_now->now_us : 0;
    RULE(world_now, load->requests <= service->requests && load->pages <= service->requests / 2,
         "endpoint %" PRIu64 " has %u requests under way, %u of them pages", delivery->endpoint,
         load->requests, load->pages);
}

void deliveries_close(const struct delivery *delivery)
{
    delivery->load->requests--;
    delivery->load->pages -= delivery->is_page;
    delivery->load->repeats -= delivery->is_repeat;
    delivery->load->page_us[delivery->name] = 0;
}

struct delivery deliveries_begin(const char *url, struct bytes body)
{
    const struct deliveries *all = world_now->service->deliveries;
    struct delivery delivery = {SERVICE_ENDPOINTS, world_now->service->acting->session,
                                .name = SERVICE_NAMES};
    RULE(world_now, !world_now->service->is_trial, "a trial posts a webhook to %s", url);
    while (delivery.endpoint > 0 &&
           all->endpoint[delivery.endpoint].url != number_in(bytes_of_text(url)))
        delivery.endpoint--;
    assert(delivery.endpoint > 0);
    delivery.version = all->endpoint[delivery.endpoint].version;
    body = service_messages(body);
    struct reader in = reader_of(body);
    for (struct bytes json; document_next_element(&in, body, &json);) {
        const char *why = add_event(all, &delivery, json);
        RULE(world_now, why == nullptr, "a message for endpoint %" PRIu64 " %s: %.*s",
             delivery.endpoint, why, (int)json.len, (const char *)json.at);
    }
    TELL(world_now, world_now->running->id, "posts to endpoint %: directory %, places % to %",
         delivery.endpoint, delivery.name, delivery.first, delivery.end);
    add_load(&delivery);
    return delivery;
}

void deliveries_decide(const struct delivery *delivery, enum delivery_end end)
{
    struct endpoint *endpoint = &world_now->service->deliveries->endpoint[delivery->endpoint];
    if (end == DELIVERY_VANISHED)
        endpoint->answers_us = UINT64_MAX;
    if (delivery->name == SERVICE_NAMES || end == DELIVERY_VANISHED)
        return;
    struct track *track = &endpoint->track[delivery->name];
    if (!delivery->is_page || end == DELIVERY_DEFERRED)
        track->served_us = UINT64_MAX;
    if (end != DELIVERY_TAKEN)
        return;
    track->taken = later(track->taken, delivery->end);
    if (next_due(endpoint, delivery->name, track->owed) >= delivery->first)
        track->owed = later(track->owed, delivery->end);
    world_now->counts.deliveries++;
}

void deliveries_answer(const struct delivery *delivery, enum delivery_end end)
{
    struct endpoint *endpoint = &world_now->service->deliveries->endpoint[delivery->endpoint];
    TELL(world_now, world_now->running->id, "hears from endpoint %: directory %, end %",
         delivery->endpoint, delivery->name, end);
    if (end == DELIVERY_VANISHED)
        endpoint->answers_us = UINT64_MAX;
    else if (end != DELIVERY_IGNORED && endpoint->answers_us == UINT64_MAX &&
             delivery->version == endpoint->version)
        endpoint->answers_us = world_now->now_us;
    if (end == DELIVERY_VANISHED || delivery->name == SERVICE_NAMES)
        return;
    struct track *track = &endpoint->track[delivery->name];
    track->failed_session = end == DELIVERY_TAKEN || delivery->is_page ? 0 : delivery->session;
    track->failed_version = delivery->version;
    track->was_refused |= end != DELIVERY_TAKEN;
    if (end != DELIVERY_TAKEN)
        return;
    track->known = delivery->end;
    track->session = delivery->session;
    if (!delivery->is_page || track->served_us == UINT64_MAX)
        track->served_us = world_now->now_us;
}

bool deliveries_has_refused(uint64_t endpoint, uint32_t name)
{
    return world_now->service->deliveries->endpoint[endpoint].track[name].was_refused;
}

bool deliveries_is_paused(uint64_t endpoint)
{
    return world_now->service->deliveries->endpoint[endpoint].is_paused;
}

/* --- liveness --------------------------------------------------------------------------------- */

/* Rules 5 and 8. A page may begin just after the event, before the sender has heard of that. */
static bool is_clock_stopped(const struct endpoint *e, uint32_t name)
{
    uint32_t most = world_now->service->requests;
    for (const struct sender_load *load = e->load; load < e->load + ARRAY_LEN(e->load); load++)
        if ((load->requests == most && load->repeats + load->pages <= most * 7 / 8) ||
            (load->page_us[name] != 0 && load->page_us[name] < e->track[name].since_us + SECOND_US))
            return true;
    return false;
}

/* A sender that has died before saving a success leaves its successor only the earlier refusal. */
static bool has_saved_refusal(uint64_t id, uint32_t name)
{
    struct row row = {TABLE_POSITIONS, .position = {.webhook = id, .name = service_name(name)}};
    const struct position_row *lane = &row.position;
    return view_get(&world_now->service->before, &row) && lane->failed > lane->sequence &&
           lane->type == 0 && lane->kind >= WEBHOOK_REFUSED;
}

void deliveries_check_service(void)
{
    struct deliveries *all = world_now->service->deliveries;
    for (unsigned id = 1; id <= SERVICE_ENDPOINTS; id++) {
        struct endpoint *e = &all->endpoint[id];
        uint64_t able_us = later(later(e->answers_us, e->changed_us), world_now->service->calm_us);
        for (uint32_t name = 0; name < SERVICE_NAMES && e->exists && !e->is_paused; name++) {
            size_t due = next_due(e, name, e->track[name].owed);
            if (due == all->history[name].count)
                continue;
            uint64_t since_us =
                later(later(able_us, e->track[name].served_us), all->history[name].at[due].at_us);
            struct track *track = &e->track[name];
            track->stopped_us = since_us == track->since_us ? track->stopped_us : 0;
            track->since_us = since_us;
            if (is_clock_stopped(e, name) || has_saved_refusal(id, name))
                track->stopped_us += DELIVERIES_CHECK_US;
            RULE(world_now,
                 since_us > world_now->now_us ||
                     world_now->now_us - since_us <= DELIVERIES_WAIT_US + track->stopped_us,
                 "endpoint %u does not serve the healthy directory %u", id, name);
        }
    }
}

/* A receiver keeps a deleted directory if a seek has skipped its deletion. */
static bool is_synced(const struct endpoint *e, uint64_t id, uint32_t name)
{
    const struct machine *machine = &world_now->machine[1];
    if (!machine_up(machine))
        return false;
    const struct state_view *view = replica_view(machine->replica);
    struct row row = {TABLE_WEBHOOKS, .webhook = {.id = id}};
    struct directory_row directory;
    if (!view_get(view, &row) || row.webhook.sync == 0 || e->succeeded != 0 ||
        (e->bound != name && e->bound != SERVICE_NAMES) || copies_have_moved(name) ||
        (e->track[name].may_be_skipped && !directory_find(view, service_name(name), &directory)))
        return true;
    struct position_row lane = backlog_position(view, &row.webhook, service_name(name));
    return !sync_is_due(view, &row.webhook, &lane) && copies_equal_state(id, name);
}

bool deliveries_are_complete(bool is_due)
{
    const struct deliveries *all = world_now->service->deliveries;
    for (unsigned id = 1; id <= SERVICE_ENDPOINTS; id++) {
        const struct endpoint *e = &all->endpoint[id];
        for (uint32_t name = 0; name < SERVICE_NAMES && e->exists; name++) {
            if (!is_synced(e, id, name)) {
                RULE(world_now, !is_due, "endpoint %u is never in sync with directory %u", id,
                     name);
                return false;
            }
            size_t due = next_due(e, name, e->track[name].owed);
            if (due == all->history[name].count)
                continue;
            RULE(world_now, !is_due, "endpoint %u never gets event %" PRIu64 " of directory %u", id,
                 all->history[name].at[due].sequence, name);
            return false;
        }
    }
    return true;
}
