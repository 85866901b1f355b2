#include "app/ctl/import/linker.h"

#include "app/shared/scim/attributes.h"
#include "app/ctl/caller.h"
#include "app/ctl/import/scim_row.h"
#include "app/shared/reader/entity.h"
#include "raft/directory/protocol/document.h"
#include "raft/directory/store/person.h"
#include "raft/sys/log.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

/* The most patches in flight at once. Each may hold thousands of members. */
#define PATCHES_MAX 64u
/* The most group members that one command adds. Each takes at most 9 bytes. */
#define MEMBERS_AT_ONCE 2048u
#define FULL            "the directory is full: raise its quota_bytes"

/*
 * Waits until at most `left` patches are unanswered. NOT_FOUND is not an error, because somebody
 * may have deleted the resource since it was imported.
 */
static bool settle(struct linker *linker, uint64_t left)
{
    struct users_answer answer;
    while (linker->patches > left && linker->why == nullptr) {
        if (!pipeline_take(linker->pipeline, &answer)) {
            if (pipeline_turn(linker->pipeline) != 0)
                linker->why = pipeline_failure(linker->pipeline);
            continue;
        }
        linker->patches--;
        if (answer.kind == USERS_OVER_LIMIT)
            linker->why = FULL;
        else if (answer.kind != USERS_SCIM_DONE && answer.kind != USERS_NOT_FOUND)
            linker->why = "the directory refuses them";
    }
    return linker->why == nullptr;
}

static struct request_id next_id(struct linker *linker)
{
    struct request_id id;
    linker->id[1]++;
    memcpy(id.at, linker->id, sizeof(id.at));
    return id;
}

static void send_patch(struct linker *linker, uint64_t ref, struct bytes change,
                       struct bytes members)
{
    struct users_command command = {
        .scope = linker->scope,
        .kind = USERS_SCIM,
        .scim = {SCIM_PATCH, (uint8_t)ref_type(ref), ref_id(ref), change, members}};
    if (linker->pipeline == nullptr || !settle(linker, PATCHES_MAX - 1))
        return;
    struct request_id id = next_id(linker);
    pipeline_add(linker->pipeline, &id, &command);
    linker->patches++;
}

/* --- rows ------------------------------------------------------------------------------------- */

/* Returns the `manager` object with a new id. The result is in `steps`. */
static struct bytes with_id(struct bytes manager, uint64_t ref, struct writer *steps)
{
    put_text(steps, "../Users/");
    ref_put(steps, ref);
    struct bytes url = writer_bytes(steps), id = bytes_from(url, strlen("../Users/"));
    manager = person_put_with_text(steps, manager, "value", id);
    if (entity_member(manager, "$ref").len > 0)
        manager = person_put_with_text(steps, manager, "$ref", url);
    return manager;
}

/* Writes the PATCH operation that sets a user's manager, or removes it if `manager` is empty. */
static void put_manager(struct writer *out, struct bytes manager)
{
    put_patch_operation(
        out, (struct patch_operation){.verb = manager.len > 0 ? PATCH_REPLACE : PATCH_REMOVE,
                                      .shape = PATCH_COMPLEX,
                                      .position = 1,
                                      .extension = bytes_of_text(URN_ENTERPRISE),
                                      .name = bytes_of_text("manager"),
                                      .value = manager});
}

/* An earlier run, which saw other files or users, may have taken an external ID for an id and left
 * it out. Returns true if this manager, which is now kept as text, must be sent again. */
static bool may_be_missing(const struct managers *managers, const struct relink_file *file,
                           uint64_t number)
{
    return file->is_resumed && number != 0 &&
           (!file->done || managers_is_external_id(managers, number));
}

/* Returns true if a tie costs this manager. A dry run knows no new ids, and expects the old. */
static bool is_lost_in_tie(const struct linker *linker, enum manager_use use,
                           struct relink_target target, uint64_t number)
{
    bool has_new_id = linker->pipeline != nullptr && target.ref != nullptr && *target.ref != number;
    return use == MANAGER_DROPPED || (use == MANAGER_IF_SAME && has_new_id);
}

static void send_manager(struct linker *linker, struct row_links *links,
                         const struct relink_file *file)
{
    static uint8_t store[2][PIPELINE_CHANGE_BYTES_MAX];
    static uint8_t steps_store[2 * (RESOURCE_DOCUMENT_BYTES_MAX + 128)];
    struct writer steps = writer_of(steps_store, sizeof(steps_store));
    struct writer texts = writer_of(store[0], sizeof(store[0]));
    struct writer out = writer_of(store[1], sizeof(store[1]));
    const struct managers *managers = &linker->relink->managers;
    struct import_row *row = &file->lines->row;
    struct users_scim create;
    if (row->kind != ROW_USER || !scim_row_compile(row, &texts, &create))
        return;
    struct bytes manager = managers_object(create.change);
    struct bytes id = entity_text(entity_link(manager), &texts);
    uint64_t number = id.len > 0 ? ref_read(id) : 0;
    if (relink_manager(linker->relink, row, create.change).len == 0) {
        if ((file->resends_managers && id.len > 0) || may_be_missing(managers, file, number)) {
            put_manager(&out, manager);
            send_patch(linker, *links->ref, writer_bytes(&out), (struct bytes){0});
        }
        return;
    }
    struct relink_target target = relink_find(linker->relink, ITEM_USER, id);
    target.done &= !file->resends_managers;
    bool is_tied = is_lost_in_tie(linker, managers_use(managers, row, id), target, number);
    bool is_found = !is_tied && memberships_accept(links, target, id);
    linker->tied_managers += is_tied;
    *links->lost += is_tied;
    /* The directory would take such an id for an external ID. A dry run knows no new ids. */
    if (is_found && linker->pipeline != nullptr && managers_is_external_id(managers, *target.ref)) {
        is_found = !managers->is_doubtful || *target.ref == number;
        linker->misleading_managers++;
        linker->dropped_managers += !is_found;
        *links->lost += !is_found;
    }
    put_manager(&out, is_found ? with_id(manager, *target.ref, &steps) : (struct bytes){0});
    if (is_found || !links->done)
        send_patch(linker, *links->ref, writer_bytes(&out), (struct bytes){0});
}

void linker_add(struct linker *linker, const struct relink_file *file, const char *path,
                uint64_t *lost)
{
    struct line line;
    struct user_texts texts;
    lines_rewind(file->lines);
    while (linker->why == nullptr && lines_next(file->lines, &line, &texts)) {
        struct row_links links = {linker->relink, &file->refs[line.row], file->done, .lost = lost};
        if (*links.ref == 0)
            continue;
        send_manager(linker, &links, file);
        memberships_add_row(&linker->memberships, &links, &file->lines->row);
        *lost += links.dropped;
        if (links.dropped > 0)
            log_event("import_links_dropped",
                      "line=%" PRIu64 " links=%" PRIu64 " first=%s file=%s text=\"%s\"",
                      line.number, links.dropped, links.first_dropped, path,
                      links.has_placeholder
                          ? "the file has lost its memberships, and holds a placeholder: export it "
                            "again with the names of the groups joined by `;`"
                          : "these members, groups or this manager are in none of the files, were "
                            "refused, or share their id: name all files in one command");
    }
}

/* --- groups by name --------------------------------------------------------------------------- */

static int find_named(void *memberships, struct reader *in)
{
    static uint8_t store[RESOURCE_DOCUMENT_BYTES_MAX];
    struct writer texts = writer_of(store, sizeof(store));
    struct resource_item item;
    resource_item_get(in, &item);
    if (in->bad || item.kind != RESOURCE_ITEM)
        return -EBADMSG;
    struct bytes name = document_member(item.resource.document, "displayName");
    struct named_group *group = memberships_find_group(memberships, document_text(name, &texts));
    if (group != nullptr) {
        group->is_shared |= group->ref != 0;
        group->ref = item.resource.ref;
    }
    return 0;
}

/* Creates a group. If an identity provider has just created one of that name, that one is used. */
static void create_named(struct linker *linker, struct named_group *group)
{
    static uint8_t store[RESOURCE_DOCUMENT_BYTES_MAX];
    struct writer out = writer_of(store, sizeof(store));
    struct users_answer answer;
    struct request_id id = next_id(linker);
    json_begin(&out, nullptr, '{');
    json_add_string(&out, "displayName", group->name);
    if (group->external_id.len > 0)
        json_add_string(&out, "externalId", group->external_id);
    json_end(&out, '}');
    struct users_command command = {
        .scope = linker->scope,
        .kind = USERS_SCIM,
        .scim = {SCIM_CREATE, ITEM_GROUP, .change = writer_bytes(&out)}};
    if (pipeline_ask(linker->pipeline, &id, &command, &answer) != 0)
        linker->why = pipeline_failure(linker->pipeline);
    else if (answer.kind == USERS_SCIM_DONE)
        group->ref = answer.scim_done.ref;
    else if (answer.kind == USERS_SCIM_REFUSED && answer.scim_refused.refusal == SCIM_NAME_TAKEN)
        group->ref = answer.scim_refused.other;
    else
        linker->why = answer.kind == USERS_OVER_LIMIT ? FULL : "the directory refuses a group";
}

/* Finds or creates the groups that rows mention by name. A dry run ignores an unreachable node. */
static void settle_named(struct linker *linker)
{
    [[gnu::cleanup(caller_close)]] struct caller caller;
    int result = caller_open(&caller, linker->socket);
    if (result == 0)
        result = caller_resources(&caller, linker->scope, 1u << ITEM_GROUP, false, find_named,
                                  &linker->memberships);
    if (result != 0 && linker->pipeline != nullptr)
        linker->why = caller_text(&caller, result);
    for (struct named_group *group = linker->memberships.first;
         group != nullptr && linker->why == nullptr; group = group->next) {
        if (group->is_shared) {
            group->ref = 0;
            *group->lost += group->members;
            log_event("import_links_dropped",
                      "links=%" PRIu64 " text=\"different groups are called `%.*s`\"",
                      group->members, (int)group->name.len, (const char *)group->name.at);
        } else if (group->ref == 0 && linker->pipeline != nullptr) {
            create_named(linker, group);
        }
    }
}

/* --- members ---------------------------------------------------------------------------------- */

/*
 * Sends up to MEMBERS_AT_ONCE memberships of one group, starting at index `first`. Returns the
 * index at which the next call starts.
 */
static size_t send_members(struct linker *linker, size_t first)
{
    static uint8_t store[PIPELINE_CHANGE_BYTES_MAX];
    const struct memberships *all = &linker->memberships;
    struct writer out = writer_of(store, sizeof(store));
    uint64_t group = *all->at[first].group, previous = 0;
    size_t i = first;
    put_u8(&out, MEMBERS_AMEND);
    for (; i < all->count && i < first + MEMBERS_AT_ONCE && *all->at[i].group == group; i++) {
        if (all->at[i].member != previous)
            member_change_put(&out, &previous, (struct member_change){.ref = all->at[i].member});
    }
    if (group != 0)
        send_patch(linker, group, (struct bytes){0}, writer_bytes(&out));
    return i;
}

bool linker_finish(struct linker *linker)
{
    struct memberships *all = &linker->memberships;
    if (linker->tied_managers > 0)
        log_event("import_unclear_managers",
                  "dropped=%" PRIu64 " text=\"these managers' numbers can be ids or external IDs, "
                  "which name different people. Repeat the command with --manager-by id or "
                  "--manager-by externalId\"",
                  linker->tied_managers);
    if (linker->misleading_managers > 0)
        log_event("import_unclear_managers",
                  "users=%" PRIu64 " dropped=%" PRIu64
                  " text=\"the ids of these users' managers are also "
                  "external IDs, so /profiles can name the wrong people. If the files name "
                  "managers by id, "
                  "set the directory's manager_by to id\"",
                  linker->misleading_managers, linker->dropped_managers);
    if (all->no_memory)
        linker->why = strerror(ENOMEM);
    if (settle(linker, 0) && all->first != nullptr)
        settle_named(linker);
    memberships_sort(all);
    for (size_t i = 0; i < all->count && linker->why == nullptr;)
        i = send_members(linker, i);
    memberships_done(all);
    return settle(linker, 0);
}
