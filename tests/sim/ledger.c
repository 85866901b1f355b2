#include "tests/sim/ledger.h"

#include "tests/sim/world.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define GROWTH 256u

static void *with_room(void *array, uint32_t count, size_t size)
{
    if (count % GROWTH != 0)
        return array;
    void *more = realloc(array, ((size_t)count + GROWTH) * size);
    assert(more != nullptr);
    return more;
}

#define APPEND(array, count, ...)                                \
    do {                                                         \
        (array) = with_room((array), (count), sizeof(*(array))); \
        (array)[(count)++] = __VA_ARGS__;                        \
    } while (0)

static struct ledger_span from(uint64_t index)
{
    return (struct ledger_span){index, UINT64_MAX};
}

static void end_span(struct ledger_span *span, uint64_t index)
{
    if (span->until > index)
        span->until = index;
}

void ledger_init(struct ledger *ledger)
{
    *ledger = (struct ledger){.directories = 0};
    APPEND(ledger->directory, ledger->directories, (struct ledger_directory){from(0), 0});
}

static void free_members_after(struct ledger *ledger, uint64_t index)
{
    for (uint32_t i = 0; i < ledger->versions; i++) {
        if (ledger->version[i].span.since > index)
            free(ledger->version[i].group.members.at);
    }
}

void ledger_done(struct ledger *ledger)
{
    free_members_after(ledger, 0);
    free(ledger->directory);
    free(ledger->secret);
    free(ledger->version);
    free(ledger->erasure);
}

/* --- names and secrets ------------------------------------------------------------------------ */

struct bytes ledger_name(uint32_t name)
{
    /* Two names are prefixes of others, which keys must keep apart. */
    static const char *const names[LEDGER_NAMES] = {"default", "a", "acme", "default-2"};
    return bytes_of_text(names[name]);
}

uint32_t ledger_name_of(struct bytes text)
{
    uint32_t name = LEDGER_NAMES - 1;
    while (name > 0 && !bytes_equal(ledger_name(name), text))
        name--;
    return name;
}

struct bytes ledger_hash(uint64_t request, uint8_t buffer[TOKEN_HASH_BYTES])
{
    memset(buffer, 0, TOKEN_HASH_BYTES);
    memcpy(buffer + TOKEN_HASH_BYTES - sizeof(request), &request, sizeof(request));
    return bytes_of(buffer, TOKEN_HASH_BYTES);
}

static uint64_t request_of(struct bytes hash)
{
    uint64_t request;
    memcpy(&request, hash.at + TOKEN_HASH_BYTES - sizeof(request), sizeof(request));
    return request;
}

/* --- reading ---------------------------------------------------------------------------------- */

uint32_t ledger_directory(const struct ledger *ledger, uint32_t name, uint64_t index)
{
    for (uint32_t i = 0; i < ledger->directories; i++) {
        if (ledger->directory[i].name == name && ledger_holds(ledger->directory[i].span, index))
            return i;
    }
    return LEDGER_NONE;
}

bool ledger_shows(const struct ledger_version *version, enum item_type type, uint32_t directory,
                  uint64_t index)
{
    return version->directory == directory && version->type == type && !version->deleted &&
           ledger_holds(version->span, index);
}

const struct ledger_version *ledger_find(const struct ledger *ledger, enum item_type type,
                                         uint64_t id, uint64_t index)
{
    uint32_t low = 0;
    for (uint32_t high = ledger->versions; low < high;) {
        uint32_t middle = (low + high) / 2;
        if (ledger->version[middle].span.since < index)
            low = middle + 1;
        else
            high = middle;
    }
    for (; low < ledger->versions && ledger->version[low].span.since == index; low++) {
        if (ledger->version[low].type == type && ledger->version[low].id == id)
            return &ledger->version[low];
    }
    return nullptr;
}

bool ledger_is_erased(const struct ledger *ledger, uint32_t directory, uint64_t id, uint64_t index)
{
    for (uint32_t i = 0; i < ledger->erasures; i++) {
        const struct ledger_erasure *erasure = &ledger->erasure[i];
        if (erasure->id == id && erasure->directory == directory &&
            ledger_holds(erasure->span, index))
            return true;
    }
    return false;
}

struct user ledger_user(const struct ledger_version *version)
{
    return (struct user){version->id, version->span.since, .texts = version->texts,
                         .inactive = version->inactive};
}

bool ledger_is_user(const struct ledger_version *version, const struct user *user)
{
    struct user expected = ledger_user(version);
    return !version->deleted && model_same_user(&expected, user);
}

enum denial ledger_denial(const struct ledger *ledger, struct scope scope, struct need need,
                          uint64_t index, uint64_t now_ms)
{
    static const struct ledger_secret anybody = {.role = TOKEN_ADMIN, .name = LEDGER_NONE};
    const struct ledger_secret *secret = scope.token.len == 0 ? &anybody : nullptr;
    for (uint32_t i = 0; secret == nullptr && i < ledger->secrets; i++) {
        if (ledger->secret[i].request == request_of(scope.token) &&
            ledger_holds(ledger->secret[i].span, index))
            secret = &ledger->secret[i];
    }
    if (secret == nullptr || (secret->expires_ms != 0 && secret->expires_ms <= now_ms))
        return DENIAL_TOKEN;
    uint32_t name = ledger_name_of(scope.directory);
    if (secret->name != LEDGER_NONE && need.global)
        return DENIAL_ROLE;
    if (secret->name != LEDGER_NONE && secret->name != name)
        return DENIAL_DIRECTORY;
    if (!need.global && ledger_directory(ledger, name, index) == LEDGER_NONE)
        return DENIAL_DIRECTORY;
    return secret->role < need.role ? DENIAL_ROLE : DENIAL_NONE;
}

struct need ledger_need(const struct users_command *command)
{
    bool of_items = command->kind == USERS_CREATE || command->kind == USERS_REPLACE ||
                    command->kind == USERS_PATCH || command->kind == USERS_DELETE ||
                    command->kind == USERS_SCIM || command->kind == USERS_STAGE ||
                    command->kind == USERS_FINISH || command->kind == USERS_ERASE;
    return (struct need){of_items ? TOKEN_WRITE : TOKEN_ADMIN, !of_items};
}

/* --- recording -------------------------------------------------------------------------------- */

static void give_id(struct world *world, uint64_t *last, uint64_t id, uint64_t index)
{
    RULE(world, id > *last, "entry %" PRIu64 " gives id %" PRIu64 ", and %" PRIu64 " was given",
         index, id, *last);
    *last = id;
}

/* Appends a version that has its type, its id and its content. */
static void record_item(struct world *world, uint32_t name, struct ledger_version version)
{
    struct ledger *ledger = &world->rules.ledger;
    uint64_t id = version.id, index = world->rules.model.index;
    enum item_type type = version.type;
    uint32_t before = ledger->versions;
    version.span = from(index);
    version.directory = ledger_directory(ledger, name, index);
    version.item = ledger->versions;
    while (before > 0 &&
           (ledger->version[before - 1].id != id ||
            !ledger_shows(&ledger->version[before - 1], type, version.directory, index)))
        before--;
    if (before == 0) {
        give_id(world, &ledger->last_id[name][type], id, index);
    } else {
        ledger->version[before - 1].span.until = index;
        version.item = ledger->version[before - 1].item;
    }
    APPEND(ledger->version, ledger->versions, version);
}

/* Returns the user or group of which the answer says that its entry has written it, or 0. */
static uint64_t written_ref(const struct users_answer *answer)
{
    uint64_t index = answer->index;
    if (answer->kind == USERS_CREATED)
        return ref_of(ITEM_USER, answer->created.id);
    if (answer->kind == USERS_REPLACED && answer->replaced.etag == index)
        return ref_of(ITEM_USER, answer->replaced.id);
    if (answer->kind == USERS_PATCHED && answer->patched.etag == index)
        return ref_of(ITEM_USER, answer->patched.id);
    if (answer->kind == USERS_DONE)
        return ref_of(ITEM_USER, answer->done.id);
    bool is_done = answer->kind == USERS_SCIM_DONE && answer->scim_done.etag == index;
    return is_done ? answer->scim_done.ref : 0;
}

/* Records `ref` as the model has it now, and every group that the entry has changed. */
static void record_items(struct world *world, struct scope scope, uint64_t ref)
{
    const struct model_directory *d = model_directory(&world->rules.model, scope.directory);
    uint32_t name = ledger_name_of(scope.directory);
    struct ledger_version version = {.type = ref_type(ref), .id = ref_id(ref)};
    const struct user *user = version.type == ITEM_USER ? model_user(d, version.id) : nullptr;
    version.deleted =
        version.type == ITEM_USER ? user == nullptr : model_group(d, version.id) == nullptr;
    if (user != nullptr) {
        version.inactive = user->inactive;
        version.texts = user->texts;
        version.login = model_person(d, user)->login;
    }
    if (version.type == ITEM_USER && d->changed != world->rules.model.index)
        return; /* The erased user was deleted before. */
    if (user != nullptr || version.deleted)
        record_item(world, name, version);
    for (uint64_t i = 0; i < d->groups.next; i++) {
        const struct model_group *group = &d->groups.at[i];
        if (group->index == world->rules.model.index)
            record_item(world, name,
                        (struct ledger_version){
                            .type = ITEM_GROUP, .id = group->id, .group = model_group_copy(group)});
    }
}

static void record_secret(struct world *world, const struct users_add_token *add,
                          const struct users_answer *answer)
{
    struct ledger *ledger = &world->rules.ledger;
    if (!answer->replayed)
        give_id(world, &ledger->last_token, answer->token.info.id, answer->index);
    APPEND(ledger->secret, ledger->secrets,
           (struct ledger_secret){
               .span = from(answer->index),
               .request = request_of(add->hash),
               .token = answer->token.info.id,
               .role = (enum token_role)add->role,
               .name = add->directory.len > 0 ? ledger_name_of(add->directory) : LEDGER_NONE,
               .expires_ms = add->expires_ms,
           });
}

static void record_deletion(struct world *world, const struct users_command *command,
                            uint64_t index)
{
    struct ledger *ledger = &world->rules.ledger;
    bool removes = command->kind == USERS_REMOVE_DIRECTORY;
    bool revokes = command->kind == USERS_REVOKE_TOKEN;
    uint32_t name = removes ? ledger_name_of(command->remove_directory.name) : 0;
    for (uint32_t i = 0; removes && i < ledger->directories; i++) {
        if (ledger->directory[i].name == name)
            end_span(&ledger->directory[i].span, index);
    }
    for (uint32_t i = 0; i < ledger->secrets; i++) {
        struct ledger_secret *secret = &ledger->secret[i];
        if ((removes && secret->name == name) ||
            (revokes && secret->token == command->revoke_token.id))
            end_span(&secret->span, index);
    }
}

void ledger_record(struct world *world, const struct users_command *command,
                   const struct users_answer *answer)
{
    struct ledger *ledger = &world->rules.ledger;
    uint64_t index = answer->index;
    if (answer->kind == USERS_TOKEN) /* A retry adds its secret. */
        record_secret(world, &command->add_token, answer);
    if (answer->replayed)
        return;
    if (!ledger_need(command).global && written_ref(answer) != 0)
        record_items(world, command->scope, written_ref(answer));
    if (answer->kind == USERS_DONE)
        record_deletion(world, command, index);
    if (answer->kind == USERS_DONE && command->kind == USERS_ERASE) {
        uint32_t name = ledger_name_of(command->scope.directory);
        APPEND(ledger->erasure, ledger->erasures,
               (struct ledger_erasure){from(index), ledger_directory(ledger, name, index),
                                       command->erase.id});
    }
    if (answer->kind == USERS_DIRECTORY && command->kind == USERS_ADD_DIRECTORY)
        APPEND(ledger->directory, ledger->directories,
               (struct ledger_directory){from(index), ledger_name_of(command->add_directory.name)});
}

#define REWIND(array, count, index)                                      \
    do {                                                                 \
        while ((count) > 0 && (array)[(count) - 1].span.since > (index)) \
            (count)--;                                                   \
        for (uint32_t i = 0; i < (count); i++) {                         \
            if ((array)[i].span.until > (index))                         \
                (array)[i].span.until = UINT64_MAX;                      \
        }                                                                \
    } while (0)

void ledger_rewind(struct ledger *ledger, uint64_t index)
{
    REWIND(ledger->directory, ledger->directories, index);
    REWIND(ledger->secret, ledger->secrets, index);
    REWIND(ledger->erasure, ledger->erasures, index);
    free_members_after(ledger, index);
    REWIND(ledger->version, ledger->versions, index);
}
