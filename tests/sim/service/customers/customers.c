/* Chooses the next operation of each customer, sends its calls, and checks the answers. */
#include "tests/sim/service/customers/customer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LATECOMER 5u /* This name is used only after a backup, so the restore loses it. */

/* --- calls ------------------------------------------------------------------------------------ */

static void begin(void *context);

static void think(struct customer *c)
{
    uint64_t most_us = world_now->faults.over ? SECOND_US : ALL->think_us;
    if (world_now->service->is_doomed)
        most_us = 100000;
    if (c->call.state == NODE_CALL_CLOSED)
        (void)service_after(service_below(most_us), begin, c);
}

static void on_answer(struct node_call *call, const struct node_answer *answer)
{
    struct customer *c = CONTAINER_OF(call, struct customer, call);
    struct users_answer result = {.kind = USERS_REJECTED};
    struct bytes shown = answer->kind == NODE_WRITTEN   ? answer->written->answer
                         : answer->kind == NODE_USERS   ? answer->users->users
                         : answer->kind == NODE_CHANGES ? answer->changes->changes
                                                        : bytes_of_text("");
    if (answer->kind == NODE_WRITTEN && users_answer_decode(shown, &result) != 0)
        abort();
    released_upgrade_answer(&result);
    RULE(world_now, !service_is_foreign(shown, c->name), "directory %u is shown another's text",
         c->name);
    RULE(world_now, !c->is_intruder || answer->kind >= NODE_DENIED,
         "directory %u is served with another's token", c->name);
    if (answer->kind == NODE_USERS && answer->users->last == 0)
        (CHANCE(8) ? node_client_cancel : node_client_more)(c->node, call);
    void (*then)(struct customer *, const struct users_answer *) = c->then;
    c->then = nullptr;
    /* A provider goes on with a group's members although its key was refused. */
    bool goes_on =
        result.kind == USERS_SCIM_REFUSED && result.scim_refused.refusal == SCIM_GROUP_REPLACED;
    goes_on |= c->goes_on_when_done && result.kind == USERS_DONE;
    c->goes_on_when_done = false;
    if (then != nullptr &&
        (goes_on || result.kind == USERS_SCIM_DONE || result.kind == USERS_OBJECT ||
         result.kind == USERS_WEBHOOK_DONE || result.kind == USERS_NOT_FOUND ||
         result.kind == USERS_CREATED || result.kind == USERS_PATCHED))
        then(c, &result);
    think(c);
}

void customer_ask(struct customer *c, struct call call)
{
    assert(c->call.state == NODE_CALL_CLOSED);
    c->call = (struct node_call){.ask = call, .on_answer = on_answer};
    (void)!node_client_ask(c->node, &c->call);
}

struct request_id customer_new_id(void)
{
    struct request_id id = {{0}};
    ALL->serial++;
    memcpy(id.at, &ALL->serial, sizeof(ALL->serial));
    return id;
}

struct bytes customer_encode(struct customer *c, struct users_command command)
{
    struct writer out = writer_of(c->whole, sizeof(c->whole));
    struct users_traits traits = users_traits_of(&command);
    if (!traits.global)
        command.scope = c->scope;
    /* Keep a weak token in a command for a domain, because holders.c checks the denial. */
    bool is_for_domain = command.kind == USERS_ADMIN && command.admin.wanted.type == ADMIN_DOMAIN;
    if (traits.role == TOKEN_ADMIN && !is_for_domain)
        command.scope.token.len = 0;
    command.is_of_support |= (command.kind == USERS_ADMIN || command.kind == USERS_CREATE) &&
                             command.scope.token.len == 0 && !world_now->faults.over && CHANCE(12);
    c->is_intruder &= !traits.global && command.scope.token.len > 0;
    users_command_put(&out, &command);
    assert(!out.bad);
    return writer_bytes(&out);
}

/* Half of all administration is sent as a released program does. */
void customer_submit(struct customer *c, struct users_command command)
{
    bool shows = command.kind == USERS_SCIM && c->then == nullptr && CHANCE(2);
    if (CHANCE(2))
        released_upgrade(&command);
    customer_ask(c, (struct call){CALL_WRITE, .write = {.request = customer_new_id(),
                                                        .command = customer_encode(c, command),
                                                        .shows = shows,
                                                        .links = shows}});
}

/* --- the choice ------------------------------------------------------------------------------- */

static void operate(struct customer *c)
{
    static const struct {
        void (*begin)(struct customer *c);
        uint64_t weight;
    } operations[] = {
        {customer_write_user, 32},     {customer_write_group, 8},
        {customer_write_plain, 8},     {customer_import_user, 1},
        {customer_read_directory, 20}, {customer_change_directory, 2},
        {customer_change_token, 4},    {customer_note_request, 8},
        {customer_scrape, 1},          {customer_change_endpoint, 2},
        {customer_list_objects, 1},    {customer_ask_for_sync, 2},
        {customer_change_member, 10},  {customer_change_catalogue, 4},
        {customer_map_group, 8},       {customer_set_default_role, 2},
        {customer_read_people, 4},     {customer_remove_many, 1},
        {customer_dismiss_warning, 3}, {customer_write_identity, 24},
        {customer_change_settings, 3}, {customer_reclaim_directory, 1},
        {customer_save_directory, 1},  {customer_read_overview, 1},
        {customer_use_source, 8},      {customer_release_keys, 1},
        {customer_reassign_group, 4},  {customer_change_own_role, 6},
        {customer_replace_rules, 5},   {customer_patch_user, 10},
        {customer_change_domain, 16},  {customer_list_domains, 1},
        {customer_report, 14},         {customer_announce_or_withdraw, 1},
        {customer_claim_group, 3},     {customer_replace_group, 4},
        {customer_find_person, 2},     {customer_run_file, 5},
    };
    uint64_t sum = 0;
    size_t i = 0;
    for (size_t k = 0; k < ARRAY_LEN(operations); k++)
        sum += operations[k].weight;
    for (uint64_t dice = service_below(sum); dice >= operations[i].weight; i++)
        dice -= operations[i].weight;
    if (c->name == LATECOMER && !world_now->service->is_doomed)
        return;
    if (!directory_find(c->view, service_name(c->name), &c->directory))
        customer_add_directory(c);
    else if (c->directory.frozen != 0 && CHANCE(4))
        customer_change_directory(c);
    else if (view_count(c->view, TABLE_WEBHOOKS) < 4 && c->view->counters.directories > 0 &&
             ALL->endpoints < SERVICE_ENDPOINTS && c->view->counters.id_base == 0 && CHANCE(6))
        customer_add_endpoint(c);
    else if (directory_profile(c->view, c->directory.number).never_live != 0 && CHANCE(4))
        customer_announce_or_withdraw(c);
    else
        operations[i].begin(c);
}

static void begin(void *context)
{
    struct customer *c = context;
    struct service *service = world_now->service;
    const struct service_host *host = &service->host[1 + service_below(world_now->nodes)];
    c->name = CHANCE(4) ? 1 : (uint32_t)service_below(service->names);
    uint32_t owner = CHANCE(20) ? (uint32_t)service_below(service->names) : c->name;
    c->node = host->worker;
    c->then = nullptr;
    c->scope = (struct scope){.directory = c->name > 0 ? service_name(c->name) : bytes_of_text("")};
    if (ALL->token[owner] != 0 && CHANCE(2))
        c->scope.token =
            bytes_of(memcpy(c->hash, ALL->hash[owner], sizeof(c->hash)), sizeof(c->hash));
    c->is_intruder = owner != c->name && c->scope.token.len > 0;
    snprintf(c->mark, sizeof(c->mark), "mark-%u-%u", c->name, (unsigned)++ALL->serial);
    if (machine_up(host->machine) && !world_now->clients.quiet) {
        c->view = replica_view(host->machine->replica);
        operate(c);
    } else if (service->is_ending && c == ALL->at) {
        customer_resume_endpoints(c, nullptr);
    } else if (service->is_ending && machine_up(host->machine)) {
        c->view = replica_view(host->machine->replica);
        customer_thaw_directory(c);
    }
    think(c);
}

void customers_inherit(struct customers *all, const struct customers *old)
{
    all->serial = old->serial;
    all->endpoints = old->endpoints;
}

struct customers *customers_new(void)
{
    struct customers *all = calloc(1, sizeof(*all));
    assert(all != nullptr);
    all->has_large = CHANCE(6);
    all->think_us = all->has_large || CHANCE(2) ? 40000 : 200000;
    for (unsigned i = 0; i < CUSTOMERS; i++)
        (void)service_after(0, begin, &all->at[i]);
    return all;
}
