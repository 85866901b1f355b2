/* Runs plans against the real state machine, through the SCIM requests that the connector sends. */
#ifndef ROLLCALL_TESTS_APP_CONNECTOR_WORLD_H
#define ROLLCALL_TESTS_APP_CONNECTOR_WORLD_H

#include "app/connector/doubt.h"
#include "app/connector/inventory.h"
#include "app/shared/scim/compile.h"
#include "app/shared/scim/render.h"
#include "raft/directory/store/values.h"
#include "tests/unit/raft/directory/scim/members_support.h"
#include "tests/unit/raft/directory/scim/programs.h"

#include <errno.h>
#include <stdlib.h>

enum { VENDOR, PROVIDER };

static struct {
    struct script script;
    bool leavers_lose_groups;
    uint32_t declared;
    uint64_t last_id;
    struct records source, directory;
    /* Each may be nullptr. `before` can refuse a step or stop the run; `answer` may give an error.
     */
    enum plan_outcome (*before)(const struct plan_step *step);
    int (*answer)(const struct absence *absence);
    bool (*is_disabled)(void *context, const char *key);
    const char *scope, *hidden;
    bool approves, incomplete;

    /* What the server keeps of a report, besides the counts in `doubt`. */
    char memo[MEMO_BYTES_MAX + 1];
    struct world_item {
        uint64_t group, ref;
    } held[DOUBT_LISTED_MAX];
    unsigned listed;

    struct doubt doubt;
    struct world_counts {
        unsigned written, refused, rejected, asked, deferred;
    } count;
} w;

static inline void world_begin(bool leavers_lose_groups)
{
    memset(&w, 0, sizeof w);
    w.leavers_lose_groups = leavers_lose_groups;
    w.script = script_begin(64, FORMAT_NEWEST);
    RUN(&w.script, USERS_ADMIN, admin, ADMIN_CREATE,
        {ADMIN_DIRECTORY, .directory = {T("acme"), .match = MATCH_EXTERNAL_ID,
                                        .leavers_lose_groups = leavers_lose_groups}});
    add_token(&w.script, (struct users_add_token){.hash = hash_of(PROVIDER),
                                                  .role = TOKEN_WRITE,
                                                  .directory = T("acme")});
    w.script.directory = "acme";
}

static inline void world_end(void)
{
    script_end(&w.script);
    records_done(&w.source);
    records_done(&w.directory);
}

/* Returns the id, or 0 after a refusal. */
static inline uint64_t world_apply(uint8_t token, uint8_t verb, uint64_t ref, struct bytes body)
{
    uint64_t index = w.script.view->index + 1;
    struct users_request request = {
        request_id_of(~index), 1000,
        .command = {.scope = {T("acme"), hash_of(token)},
                    .kind = USERS_SCIM,
                    .scim = {.verb = verb, .type = ref_type(ref), .id = ref_id(ref)}}};
    struct compiled made = {0};
    struct scim_fault fault;
    if (verb != SCIM_DELETE && !scim_compile(body, &request.command.scim, &made, &fault))
        cr_fatal("%s: %.*s", fault.detail, (int)body.len, body.at);
    struct users_answer answer = state_apply(w.script.state, index, &request);
    free(made.memory);
    uint64_t id = answer.kind == USERS_SCIM_DONE ? ref_id(answer.scim_done.ref) : 0;
    w.last_id = id > w.last_id ? id : w.last_id;
    return id;
}

/* Returns the stored document, or nothing. The next call overwrites it. */
static inline struct bytes world_document(uint64_t ref)
{
    static uint8_t buffer[RENDER_BYTES_MAX];
    struct writer scratch = writer_of(buffer, sizeof buffer);
    struct row row = row_of_ref(1, ref);
    if (!links_exists(w.script.view, 1, ref) || !view_get(w.script.view, &row))
        return T("");
    return ref_type(ref) == ITEM_USER ? values_document(w.script.view, &row.user, &scratch)
                                      : row.group.document;
}

static inline void world_read(struct records *records)
{
    static uint8_t buffer[RENDER_BYTES_MAX];
    records_done(records);
    records->declared = w.declared;
    for (uint64_t i = 1; i <= 2 * w.last_id; i++) {
        uint64_t ref = i <= w.last_id ? USER(i) : GROUP(i - w.last_id);
        struct resource resource = {.ref = ref, .document = world_document(ref)};
        struct writer out = writer_of(buffer, sizeof buffer);
        if (resource.document.len == 0)
            continue;
        scim_render(&out, &resource, T(""));
        must(inventory_add(records, writer_bytes(&out)));
    }
    for (uint32_t i = records->users; i < records->count; i++) {
        uint64_t group = GROUP(records->at[i].id), member = 0;
        while ((member = links_members_next(w.script.view, 1, group, member)) != 0)
            records_join(records, i, inventory_find(records, member));
    }
    records_sort(records);
}

static inline enum plan_outcome world_write([[maybe_unused]] void *context,
                                            const struct plan_step *step, uint64_t *ret_id)
{
    enum plan_outcome outcome = w.before ? w.before(step) : PLAN_WRITTEN;
    if (outcome != PLAN_WRITTEN)
        return outcome;
    static struct step_request request;
    step_to_request(step, &request);
    uint8_t verb = step->verb == STEP_CREATE   ? SCIM_CREATE
                   : step->verb == STEP_DELETE ? SCIM_DELETE
                                               : SCIM_PATCH;
    uint64_t id = step->subject.id;
    *ret_id =
        world_apply(PROVIDER, verb,
                    step->subject.record->kind == RECORD_USER ? USER(id) : GROUP(id), request.body);
    w.count.written += *ret_id != 0;
    w.count.rejected += *ret_id == 0;
    return *ret_id != 0 ? PLAN_WRITTEN : PLAN_REFUSED;
}

static inline void world_refuse([[maybe_unused]] void *context,
                                [[maybe_unused]] const struct record_item *record,
                                [[maybe_unused]] const char *why)
{
    w.count.refused++;
}

static inline int world_confirm([[maybe_unused]] void *context, const struct absence *absence,
                                enum presence *ret_presence, struct error_text *ret_error)
{
    int answer = w.answer ? w.answer(absence) : PRESENCE_GONE;
    w.count.asked++;
    if (answer < 0) {
        error_set(ret_error, "away");
        return answer;
    }
    *ret_presence = answer;
    return 0;
}

static inline uint64_t world_ref(uint32_t stored)
{
    uint64_t id = w.directory.at[stored].id;
    return stored < w.directory.users ? USER(id) : GROUP(id);
}

static inline void world_store_hold(const struct source_plan *plan)
{
    uint32_t records = w.directory.count;
    w.listed = 0;
    for (uint32_t i = 0; i < records + w.directory.edges && w.listed < DOUBT_LISTED_MAX; i++) {
        const struct record_edge *edge = i < records ? nullptr : &w.directory.edge[i - records];
        if (plan->state[i] == PLAN_ITEM_MISSING)
            w.held[w.listed++] = (struct world_item){edge ? world_ref(edge->group) : 0,
                                                     world_ref(edge ? edge->member : i)};
    }
}

static inline void world_list(struct world_item item)
{
    uint32_t stored = inventory_find(&w.directory, item.ref);
    uint32_t edge =
        records_find_edge(&w.directory, inventory_find(&w.directory, item.group), stored);
    if (item.group != 0)
        doubt_list(&w.doubt, DOUBT_MEMBERSHIPS,
                   edge == RECORD_NONE ? edge : w.directory.count + edge);
    else
        doubt_list(&w.doubt, ref_type(item.ref) == ITEM_USER ? DOUBT_USERS : DOUBT_GROUPS, stored);
}

/* Runs once, leaves the result in w.directory, and returns the number of writes. */
static inline unsigned world_run(void)
{
    struct doubt last = w.doubt;
    w.doubt = (struct doubt){.incomplete = w.incomplete};
    w.count = (struct world_counts){0};
    if (last.held)
        memcpy(w.doubt.unlisted, last.missing, sizeof last.missing);
    if (last.held && w.approves)
        memcpy(w.doubt.approved, last.id, sizeof last.id);
    records_sort(&w.source);
    world_read(&w.directory);
    struct source_plan plan = {&w.source, &w.directory, w.leavers_lose_groups,
                               .sink = {nullptr, world_write, .refuse = world_refuse}};
    for (unsigned i = 0; last.held && i < w.listed; i++)
        world_list(w.held[i]);
    struct source_memo memo;
    memo_init(&memo, T(w.memo));
    memo_add_scope(&memo, "base", w.scope ? w.scope : "");
    if (w.hidden)
        memo_note_hidden(&memo, w.hidden);
    memo.saw_all_hidden = true;
    struct source_reader reader = {
        .confirm = world_confirm, .is_disabled = w.is_disabled, .memo = &memo};
    must(doubt_reconcile(&w.doubt, &plan, &reader));
    if (w.incomplete || plan.stopped) {
        w.doubt = last;
    } else {
        struct writer out = writer_of(w.memo, sizeof w.memo);
        world_store_hold(&plan);
        doubt_put_memo(&out, &w.doubt, &memo);
        if (writer_len(&out) > 0)
            put_u8(&out, 0);
    }
    w.count.deferred = plan.deferred;
    plan_done(&plan);
    world_read(&w.directory);
    return w.count.written;
}

#endif
