#include "raft/directory/protocol/released.h"

#include "raft/directory/protocol/command.h"
#include "raft/directory/protocol/event.h"

/* clang-format off */
#define HOOK_FIELDS(F) \
    F(u64, id) F(bytes, url) F(u64, types) F(u32, batch) F(u8, paused) F(u64, since) \
    F(bytes, secret)

/* COPY expands to an initializer that copies the field `name` from the struct `*from`. */
#define NARROW_u8  (uint8_t)
#define NARROW_u32 (uint32_t)
#define NARROW_u64
#define NARROW_bytes
#define COPY(type, name) .name = NARROW_##type from->name,
/* clang-format on */

/* Maps each bit of `sets` in a USERS_WEBHOOK command to the tag of that field in an admin_object.
 * USERS_CONFIGURE needs no such table, because its bit numbers equal the tags. */
static const unsigned webhook_tags[] = {ADMIN_WEBHOOK_url, ADMIN_WEBHOOK_types, ADMIN_WEBHOOK_batch,
                                        ADMIN_WEBHOOK_paused, ADMIN_WEBHOOK_since};

bool released_knows(const struct admin_object *object)
{
    if (object->type == ADMIN_WEBHOOK && object->webhook.types >> EVENT_DIRECTORY_RESTORED != 0)
        return false;
    return object->type <= ADMIN_WEBHOOK && admin_tags(object) < ADMIN_BIT(20);
}

/* --- to today's form -------------------------------------------------------------------------- */

static struct admin_object of_info(const struct directory_info *from)
{
    return (struct admin_object){ADMIN_DIRECTORY, .directory = {DIRECTORY_ALL_FIELDS(COPY)}};
}

static struct users_admin of_configure(const struct users_configure *from)
{
    struct admin_object wanted = {ADMIN_DIRECTORY, from->sets % (2u * CONFIGURE_FROZEN),
                                  .directory = {from->name, RELEASED_SETTINGS(COPY)}};
    admin_keep(&wanted, wanted.sets | ADMIN_BIT(ADMIN_DIRECTORY_name));
    return (struct users_admin){(from->sets & CONFIGURE_CREATE) != 0 ? ADMIN_CREATE : ADMIN_CHANGE,
                                wanted};
}

static struct users_admin of_quota(enum admin_verb verb, struct bytes name, uint64_t quota_bytes)
{
    return (struct users_admin){(uint8_t)verb,
                                {ADMIN_DIRECTORY, verb != ADMIN_DELETE ? CONFIGURE_QUOTA : 0,
                                 .directory = {name, .quota_bytes = quota_bytes}}};
}

static struct users_admin of_load(const struct users_load *from)
{
    struct admin_object wanted = of_info(&from->info);
    admin_keep(&wanted, admin_tags_for(ADMIN_DIRECTORY, IS_KEY | ON_LOAD));
    wanted.directory.load = from->load;
    wanted.directory.digest = from->digest;
    wanted.directory.given_id = from->last_id;
    wanted.directory.given_group = from->last_group;
    wanted.directory.given_event = from->last_event;
    return (struct users_admin){from->finishes != 0 ? ADMIN_LOAD : ADMIN_BEGIN_LOAD, wanted};
}

static struct users_admin of_webhook(const struct users_webhook *from)
{
    struct admin_object wanted = {ADMIN_WEBHOOK, .webhook = {HOOK_FIELDS(COPY)}};
    bool seeks = from->verb == WEBHOOK_SEEK;
    *(seeks ? &wanted.webhook.lane : &wanted.webhook.directory) = from->directory;
    *(seeks ? &wanted.webhook.sequence : &wanted.webhook.step) = from->sequence;
    for (unsigned i = 0; i < ARRAY_LEN(webhook_tags); i++) {
        if ((from->sets >> i & 1) != 0)
            wanted.sets |= ADMIN_BIT(webhook_tags[i]);
        else
            admin_keep(&wanted, ~ADMIN_BIT(webhook_tags[i]));
    }
    return (struct users_admin){from->verb <= WEBHOOK_SEEK ? from->verb : 0, wanted};
}

void released_upgrade(struct users_command *c)
{
    const struct users_add_token *from = &c->add_token;
    struct users_admin admin;
    if (c->kind == USERS_ADD_DIRECTORY)
        admin = of_quota(ADMIN_CREATE, c->add_directory.name, c->add_directory.quota_bytes);
    else if (c->kind == USERS_SET_QUOTA)
        admin = of_quota(ADMIN_CHANGE, c->set_quota.name, c->set_quota.quota_bytes);
    else if (c->kind == USERS_REMOVE_DIRECTORY)
        admin = of_quota(ADMIN_DELETE, c->remove_directory.name, 0);
    else if (c->kind == USERS_CONFIGURE)
        admin = of_configure(&c->configure);
    else if (c->kind == USERS_LOAD)
        admin = of_load(&c->load);
    else if (c->kind == USERS_WEBHOOK)
        admin = of_webhook(&c->webhook);
    else if (c->kind == USERS_ADD_TOKEN)
        admin = (struct users_admin){ADMIN_CREATE,
                                     {ADMIN_TOKEN, .token = {USERS_ADD_TOKEN_FIELDS(COPY)}}};
    else if (c->kind == USERS_REVOKE_TOKEN)
        admin = (struct users_admin){ADMIN_DELETE, {ADMIN_TOKEN, .token.id = c->revoke_token.id}};
    else
        return;
    c->kind = USERS_ADMIN;
    c->admin = admin;
}

void released_upgrade_answer(struct users_answer *answer)
{
    const struct token_info *from = &answer->token.info;
    struct admin_object object;
    if (answer->kind == USERS_TOKEN)
        object = (struct admin_object){ADMIN_TOKEN, .token = {TOKEN_ALL_FIELDS(COPY)}};
    else if (answer->kind == USERS_DIRECTORY)
        object = of_info(&answer->directory.info);
    else
        return;
    if (object.type == ADMIN_DIRECTORY && object.directory.history_days == 0)
        object.directory.history_days = DIRECTORY_HISTORY_DAYS;
    answer->kind = USERS_OBJECT;
    answer->object.now = object;
}

/* --- to the released form --------------------------------------------------------------------- */

#define BECOME(value, KIND, arm, ...) \
    ((value)->kind = (KIND), (value)->arm = (struct users_##arm){__VA_ARGS__})

static struct directory_info to_directory_info(const struct admin_directory *from, bool details)
{
    return details ? (struct directory_info){DIRECTORY_ALL_FIELDS(COPY)}
                   : (struct directory_info){DIRECTORY_INFO_FIELDS(COPY)};
}

static struct token_info to_token_info(const struct admin_token *from)
{
    return (struct token_info){TOKEN_INFO_FIELDS(COPY)};
}

/* Converts an administrative request on a directory to an old command. The commands of release
 * 0.3.0 are preferred, as they were when the stored digests were computed. */
static void to_directory(struct users_command *c, uint8_t verb, const struct admin_object *wanted)
{
    const struct admin_directory *from = &wanted->directory;
    uint8_t sets = (uint8_t)(admin_tags(wanted) & ~ADMIN_BIT(ADMIN_DIRECTORY_name));
    if (verb == ADMIN_DELETE)
        BECOME(c, USERS_REMOVE_DIRECTORY, remove_directory, from->name);
    else if (verb == ADMIN_BEGIN_LOAD || verb == ADMIN_LOAD)
        BECOME(c, USERS_LOAD, load, verb == ADMIN_LOAD, from->load, from->digest, from->given_id,
               from->given_group, from->given_event, to_directory_info(from, true));
    else if (sets != CONFIGURE_QUOTA)
        BECOME(c, USERS_CONFIGURE, configure, from->name,
               verb == ADMIN_CREATE ? sets | CONFIGURE_CREATE : sets, RELEASED_SETTINGS(COPY));
    else if (verb == ADMIN_CREATE)
        BECOME(c, USERS_ADD_DIRECTORY, add_directory, from->name, from->quota_bytes);
    else
        BECOME(c, USERS_SET_QUOTA, set_quota, from->name, from->quota_bytes);
}

static void to_webhook(struct users_command *c, uint8_t verb, const struct admin_object *wanted)
{
    const struct webhook_endpoint *from = &wanted->webhook;
    bool seeks = verb == ADMIN_SEEK;
    BECOME(c, USERS_WEBHOOK, webhook, verb, .directory = seeks ? from->lane : from->directory,
           .sequence = seeks ? from->sequence : from->step, HOOK_FIELDS(COPY));
    for (unsigned i = 0; i < ARRAY_LEN(webhook_tags); i++)
        c->webhook.sets |= (uint8_t)(admin_has(wanted, webhook_tags[i]) << i);
    if (verb <= ADMIN_CHANGE && from->batch == 0)
        c->webhook.batch = 1;
}

void released_downgrade(struct users_command *c)
{
    if (c->kind != USERS_ADMIN || c->is_of_support || c->admin.verb > ADMIN_LOAD ||
        !released_knows(&c->admin.wanted))
        return;
    struct users_admin admin = c->admin;
    const struct admin_token *from = &admin.wanted.token;
    if (admin.wanted.type == ADMIN_DIRECTORY)
        to_directory(c, admin.verb, &admin.wanted);
    else if (admin.wanted.type == ADMIN_WEBHOOK)
        to_webhook(c, admin.verb, &admin.wanted);
    else if (admin.verb == ADMIN_CREATE)
        BECOME(c, USERS_ADD_TOKEN, add_token, USERS_ADD_TOKEN_FIELDS(COPY));
    else if (admin.verb == ADMIN_DELETE)
        BECOME(c, USERS_REVOKE_TOKEN, revoke_token, from->id);
}

/* The stored answer to ADD_DIRECTORY omits the directory's details. */
void released_downgrade_answer(struct users_answer *answer, const struct users_command *sent,
                               uint64_t format)
{
    if (answer->kind != USERS_OBJECT || sent->kind == USERS_ADMIN)
        return;
    struct admin_object now = answer->object.now;
    bool details = format >= FORMAT_DETAILS && sent->kind != USERS_ADD_DIRECTORY;
    if (sent->kind == USERS_LOAD)
        BECOME(answer, USERS_SCIM_DONE, scim_done, .ref = sent->load.load);
    else if (now.type == ADMIN_TOKEN)
        BECOME(answer, USERS_TOKEN, token, to_token_info(&now.token));
    else if (now.type == ADMIN_DIRECTORY)
        BECOME(answer, USERS_DIRECTORY, directory, to_directory_info(&now.directory, details));
}
