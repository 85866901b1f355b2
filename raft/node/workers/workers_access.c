/*
 * The life of an open call: it is authorized, counted against its directory's limits, and waits for
 * a state that is fresh enough. Each later step authorizes it again in the current version.
 *
 *  1. The applied state may be old, so it can grant a call but not deny one. A call that it would
 *     deny first waits for a linearizable read. After a grant, any later version can deny it.
 *  2. An earlier try of a WRITE may still be applied. So in CALL_VERSION a WRITE is denied here
 *     only for a reason that every later entry has too: not because a directory is missing, and not
 *     by this clock. In CALL_VERSION_WORKER no AUTHORIZE has checked these two, so they deny it
 *     too; the worker knows whether it has an earlier try in doubt.
 *  3. After WORKERS_LEADERLESS_MS without a leader, the applied state grants no replicated token.
 *  4. A WRITE with an actor waits for a linearizable read while a later format is known than the
 *     applied one, so that its events do not lose the actor.
 */
#include "raft/node/workers/workers_state.h"

#include "raft/directory/scim/document.h"
#include "raft/sys/clock.h"

#define WAIT_MS_MAX 60000u

/* Rule 2. */
static bool is_left_to_log(const struct list *list)
{
    return list->ask.kind == CALL_WRITE && list->connection->version < CALL_VERSION_WORKER;
}

/* Rule 3. */
static bool is_leaderless(const struct list *list)
{
    const struct workers *workers = list->connection->workers;
    return list->scope.token.len > 0 && !workers->ready &&
           uv_now(workers->options.loop) >= workers->ready_ms + WORKERS_LEADERLESS_MS;
}

static uint32_t applied_format(struct replica *replica)
{
    return replica_members_at(replica, (raft_index){replica_view(replica)->index})->format;
}

/* Rule 4. */
static bool awaits_format(struct replica *replica, const struct call *call)
{
    return call->kind == CALL_WRITE && call->write.actor.len > 0 &&
           applied_format(replica) < STATE_FORMAT_BOUNDS &&
           replica_known_members(replica, NULL)->format >= STATE_FORMAT_BOUNDS;
}

/* Only the node knows whether the cluster's format lets a command have an actor. */
static void propose(struct replica *replica, struct replica_client client, struct call_write write)
{
    static uint8_t encoded[USERS_ENTRY_BYTES_MAX];
    struct writer out = writer_of(encoded, sizeof(encoded));
    struct users_command command;
    if (write.actor.len > 0 && applied_format(replica) >= STATE_FORMAT_BOUNDS &&
        users_command_decode(write.command, &command) == 0) {
        command.actor = write.actor;
        users_command_put(&out, &command);
        write.command = out.bad ? write.command : writer_bytes(&out);
    }
    replica_write(replica, client, &write.request, write.command);
}

/* A write that a frozen directory would refuse needs no entry, unless it was answered before. */
static bool is_frozen(const struct state_view *view, const struct list *list,
                      const struct grant *grant)
{
    struct fsm *fsm = replica_fsm(list->connection->workers->options.replica);
    struct users_answer answer;
    return list->ask.kind == CALL_WRITE && directory_is_frozen(view, list->need.global, grant) &&
           !state_answered(state_of(fsm), &list->ask.write.request, NULL, &answer);
}

static void await_state(struct list *list, bool stale, uint64_t min_index)
{
    struct workers *workers = list->connection->workers;
    stale = stale && !is_leaderless(list);
    list->fresh = list->fresh || !stale;
    list->state = LIST_READS;
    workers->asked = true;
    replica_read(workers->options.replica, workers_list_client(list->connection, list->call), stale,
                 min_index);
}

/* --- deciding --------------------------------------------------------------------------------- */

static void deny(struct list *list, uint64_t index, enum denial denial,
                 const struct token_info *token)
{
    uint8_t encoded[USERS_ANSWER_BYTES_MAX];
    struct writer out = writer_of(encoded, sizeof(encoded));
    struct call call = {.kind = CALL_DENIED,
                        .denied = {list->call, index, (uint8_t)denial, .name = token->name}};
    if (list->connection->version >= CALL_VERSION_WORKER)
        call.denied.directory = token->directory;
    if (is_left_to_log(list)) {
        users_answer_put(&out, &(struct users_answer){.index = index,
                                                      .kind = USERS_DENIED,
                                                      .denied = {(uint8_t)denial}});
        call.kind = CALL_WRITTEN;
        call.written = (struct call_written){list->call, index, writer_bytes(&out), false};
    }
    list->connection->workers->measures.denied++;
    workers_send(list->connection, &call, SCOPE_INFO_BYTES_MAX + writer_len(&out));
    workers_close_list(list);
}

/* Counts a call that is granted for the first time. Returns false if a limit is reached. */
static bool admit(struct list *list)
{
    bool authorizes = list->ask.kind == CALL_AUTHORIZE;
    if (list->need.global && !authorizes && list->token_directory[0] != '\0') /* A customer asks. */
        return workers_change_share(list, bytes_of_text(list->token_directory)) &&
               workers_load(list, LOAD_REQUESTS);
    if (list->need.global &&
        (list->ask.kind != CALL_FOLLOW || list->ask.follow.events.revision != 0))
        return true;
    if (!list->lasts && !authorizes && !workers_load(list, LOAD_REQUESTS))
        return false;
    uint64_t number = list->ask.kind == CALL_FOLLOW ? list->ask.follow.seat : 0;
    number = authorizes ? list->ask.authorize.seat : number;
    if (number == 0 || workers_find_list(list->connection, number) != NULL)
        return true;
    struct list *seat = workers_new_list(&(struct list){.connection = list->connection,
                                                        .call = number,
                                                        .scope = list->scope,
                                                        .state = LIST_SEAT,
                                                        .lasts = true});
    if (seat != NULL && workers_load(seat, authorizes ? LOAD_LARGE : LOAD_STREAMS))
        return true;
    if (seat != NULL)
        workers_close_list(seat);
    return false;
}

static void note_grant(struct list *list, const struct grant *grant)
{
    list->owes_grant = list->connection->version >= CALL_VERSION_WORKER && !list->lasts &&
                       list->ask.kind != CALL_AUTHORIZE && !scope_is_empty(list->scope);
    (void)!token_name_read(grant->token.name, list->token_name);
    struct writer directory = writer_of(list->token_directory, DIRECTORY_NAME_BYTES_MAX);
    put_raw(&directory, grant->token.directory);
    list->is_of_link = grant->token.role == TOKEN_SETUP;
    list->token = grant->token.id;
}

static void serve(struct list *list, uint64_t index, const struct grant *grant)
{
    struct worker_connection *connection = list->connection;
    struct replica *replica = connection->workers->options.replica;
    if (list->ask.kind == CALL_WRITE) {
        list->state = LIST_PROPOSED;
        connection->workers->asked = true;
        propose(replica, workers_list_client(connection, list->call), list->ask.write);
    } else if (list->ask.kind == CALL_FOLLOW) {
        workers_follow(list, &grant->directory);
    } else if (list->ask.kind == CALL_LIST && list->ask.list.by == CALL_BY_WEBHOOKS) {
        workers_send_webhooks(list);
    } else if (list->ask.kind == CALL_LIST && list->ask.list.by == CALL_BY_REFUSALS) {
        workers_send_refusals(list, &grant->directory);
    } else if (list->ask.kind == CALL_LIST) {
        workers_send_users(list, &grant->directory);
    } else if (list->ask.kind == CALL_QUERY) {
        workers_send_resources(list, &grant->directory);
    } else if (list->ask.kind == CALL_AUTHORIZE) {
        struct call call = {.kind = CALL_GRANTED, .granted = {list->call, index, grant->token}};
        workers_send(connection, &call, SCOPE_INFO_BYTES_MAX);
        workers_close_list(list);
    } else if (list->pinned) {
        list->state = LIST_PAUSED;
        workers_send_piece(connection, list);
    } else {
        list->state = LIST_PAUSED;
        list->pinned = true;
        struct fsm_version version = replica_fsm(replica)->ops->pin(replica_fsm(replica));
        list->view = (struct state_view){.index = version.index, .rows = version.rows};
        workers_send_version(connection, list);
    }
}

void workers_advance(struct list *list)
{
    struct replica *replica = list->connection->workers->options.replica;
    const struct state_view *view = replica_view(replica);
    bool writes = list->ask.kind == CALL_WRITE, first = !list->granted;
    bool lenient = is_left_to_log(list);
    uint64_t now_ms = list->scope.token.len > 0 && !lenient ? clock_wall_ms() : 0;
    struct grant grant = {.token = {.id = 0}};
    enum denial denial = tokens_authorize(view, list->scope, list->need, now_ms, &grant);
    if (denial == DENIAL_NONE && list->pinned && grant.directory.number != list->search.directory)
        denial = DENIAL_DIRECTORY; /* It is a successor of the directory that is being listed. */
    bool foreign = denial == DENIAL_NONE && workers_is_foreign(list, &grant.directory);
    bool doubted = denial != DENIAL_NONE || (foreign && grant.directory.number != 0);
    doubted =
        doubted || (writes && is_leaderless(list)); /* A replay is answered from this state. */
    bool frozen = denial == DENIAL_NONE && is_frozen(view, list, &grant);
    doubted = doubted || frozen || awaits_format(replica, &list->ask);
    if (first && denial == DENIAL_NONE)
        note_grant(list, &grant);
    if (doubted && first && !list->fresh) { /* rule 1 */
        await_state(list, false, 0);
    } else if (denial != DENIAL_NONE && !(lenient && denial == DENIAL_DIRECTORY)) {
        deny(list, view->index, denial, &grant.token);
    } else if (frozen) {
        workers_refuse_list(list, CALL_FROZEN);
    } else if (list->pinned && is_leaderless(list)) {
        workers_refuse_list(list, CALL_NO_LEADER);
    } else if (first && !foreign && !admit(list)) {
        workers_refuse_list(list, CALL_LIMIT);
    } else {
        list->granted = true;
        list->token = grant.token.id;
        if (!first || foreign || writes)
            serve(list, view->index, &grant);
        else if (list->lasts)
            workers_move(list, LIST_QUEUED);
        else
            await_state(list, list->stale || list->fresh, list->min_index);
    }
}

/* --- new calls -------------------------------------------------------------------------------- */

/* A set-up link may read its directory's row and tokens: workers_users.c shows it no others. */
static struct need need_of_list(const struct call_list *ask)
{
    if (ask->by <= CALL_BY_BEGINNING || ask->by == CALL_BY_REFUSALS)
        return (struct need){ask->by == CALL_BY_REFUSALS ? TOKEN_NONE : TOKEN_READ, false};
    bool is_own = ask->by == CALL_BY_TOKENS ||
                  (ask->by == CALL_BY_DETAILS && ask->text.len > 0 && ask->count == 0);
    return (struct need){is_own ? TOKEN_SETUP : TOKEN_ADMIN, true};
}

/* Fills in what the call needs. Returns false for what no worker asks. */
static bool describe(struct list *list, const struct call *call)
{
    if (call->kind == CALL_LIST) {
        const struct call_list *ask = &call->list;
        list->call = ask->call;
        list->scope = ask->scope;
        list->need = need_of_list(ask);
        list->stale = ask->consistency == CALL_STALE;
        list->min_index = ask->min_index;
        if (ask->one && (ask->by != CALL_BY_ID || ask->limit != 1 || ask->count != 0 ||
                         ask->after >= USER_ID_MAX))
            return false;
        return ask->by <= CALL_BY_REFUSALS && ask->text.len <= USER_NAME_BYTES_MAX &&
               ask->after_by < USER_TEXTS_COUNT && ask->after_text.len <= USER_NAME_BYTES_MAX;
    }
    if (call->kind == CALL_QUERY) {
        const struct call_query *ask = &call->query;
        list->call = ask->call;
        list->scope = ask->scope;
        list->stale = ask->consistency == CALL_STALE;
        list->min_index = ask->min_index;
        return (ask->user_filter.len == 0 || filter_valid(ask->user_filter)) &&
               (ask->group_filter.len == 0 || filter_valid(ask->group_filter));
    }
    if (call->kind == CALL_FOLLOW) {
        const struct call_follow *ask = &call->follow;
        uint64_t least = ask->after > ask->begin ? ask->after : ask->begin;
        list->call = ask->call;
        list->scope = ask->scope;
        list->stale = ask->consistency == CALL_STALE;
        list->min_index = least > ask->min_index ? least : ask->min_index;
        list->need.global = ask->scim && scope_is_all(ask->scope);
        if (ask->events.revision != 0) /* The directory of a lane may have been deleted. */
            list->need = (struct need){TOKEN_ADMIN, true};
        list->lasts = ask->wait_ms > 0;
        list->until_ms = uv_now(list->connection->workers->options.loop) + ask->wait_ms;
        return ask->wait_ms <= WAIT_MS_MAX;
    }
    if (call->kind == CALL_AUTHORIZE) {
        const struct call_authorize *ask = &call->authorize;
        list->call = ask->call;
        list->scope = ask->scope;
        list->need = (struct need){(enum token_role)ask->role, ask->global != 0};
        list->stale = ask->fresh == 0;
        return ask->role <= TOKEN_SETUP;
    }
    list->call = call->kind == CALL_WRITE ? call->write.call : call->backup.call;
    return true;
}

bool workers_open_list(struct worker_connection *connection, const struct call *call)
{
    struct users_command command;
    struct replica *replica = connection->workers->options.replica;
    if (call->kind == CALL_WRITE &&
        (users_command_decode(call->write.command, &command) != 0 ||
         (scope_is_empty(command.scope) && !call->write.shows && !awaits_format(replica, call)))) {
        propose(replica, workers_client(connection, call->write.call), call->write);
        return true;
    }
    struct list asked = {.connection = connection, .ask = *call, .need = {TOKEN_READ, false}};
    if (call->kind == CALL_WRITE) {
        struct users_traits traits = users_command_traits(command.kind);
        asked.scope = command.scope;
        asked.need = (struct need){traits.role, traits.global};
    }
    if (!describe(&asked, call) || workers_find_list(connection, asked.call) != NULL)
        return false;
    /* Nothing denies or limits a LIST without a scope, so it is looked at only once. */
    asked.granted = call->kind == CALL_LIST && scope_is_empty(asked.scope);
    struct list *list = workers_new_list(&asked);
    if (list == NULL)
        workers_refuse(connection, asked.call, CALL_BUSY);
    else if (list->granted)
        await_state(list, list->stale, list->min_index);
    else
        workers_advance(list);
    return true;
}
