#include "raft/directory/protocol/command.h"

#include <errno.h>
#include <string.h>

#include "raft/base/siphash.h"
#include "raft/base/work.h"
#include "raft/directory/protocol/warning.h"
#include "raft/map/fsm.h"

static void put_mark(struct writer *out, bool mark)
{
    if (mark)
        put_u8(out, 1);
}

static bool get_mark(struct reader *in)
{
    bool mark = reader_left(in) > 0;
    if (mark && get_u8(in) != 1)
        in->bad = true;
    return mark;
}

#define print_mark print_u8

USERS_COMMANDS(SCHEMA_FAMILY_CODEC)
USERS_ANSWERS(SCHEMA_FAMILY_CODEC)

/* --- the head of a command, after its tag: bits that say what of it is there ----------------- */

enum {
    HEAD_KEY = 1,
    HEAD_MATCH = 2,
    HEAD_MATCH_ANY = 4,
    HEAD_NONE_MATCH = 8,
    HEAD_NONE_MATCH_ANY = 16,
    HEAD_SCOPE = 32,
    HEAD_ACTOR = 64,
    HEAD_SUPPORT = 128,
};

/* The head has no bit left, so this one of the tag says that `run` precedes the head. */
#define TAG_RUN 0x80u

/* `list` or `any`, which are bits of the head. */
static unsigned condition_bit(const struct condition *condition, unsigned list, unsigned any)
{
    switch (condition->kind) {
    case CONDITION_NONE:
        return 0;
    case CONDITION_ANY:
        return any;
    case CONDITION_LIST:
        return list;
    }
    UNREACHABLE();
}

static void put_head(struct writer *out, const struct users_command *value)
{
    const struct condition *match = &value->if_match, *none_match = &value->if_none_match;
    unsigned bits = (value->keyed ? HEAD_KEY : 0u) | (value->actor.len > 0 ? HEAD_ACTOR : 0u) |
                    (scope_is_empty(value->scope) ? 0u : HEAD_SCOPE) |
                    (value->is_of_support ? HEAD_SUPPORT : 0u) |
                    condition_bit(match, HEAD_MATCH, HEAD_MATCH_ANY) |
                    condition_bit(none_match, HEAD_NONE_MATCH, HEAD_NONE_MATCH_ANY);
    put_u8(out, (uint8_t)bits);
    put_scope(out, value->scope);
    if (value->actor.len > 0)
        put_bytes(out, value->actor);
    if (value->keyed) {
        put_request_id(out, value->key.id);
        put_request_id(out, value->key.fingerprint);
    }
    if (match->kind == CONDITION_LIST)
        put_bytes(out, match->tags);
    if (none_match->kind == CONDITION_LIST)
        put_bytes(out, none_match->tags);
}

static struct condition get_condition(struct reader *in, bool list, bool any)
{
    struct condition condition = {.kind = any ? CONDITION_ANY : CONDITION_NONE};
    if (list) {
        condition = (struct condition){.kind = CONDITION_LIST, .tags = get_bytes(in)};
        if (any || condition.tags.len > CONDITION_BYTES_MAX || condition.tags.len % 8 != 0)
            in->bad = true;
    }
    return condition;
}

static void get_head(struct reader *in, struct users_command *value)
{
    unsigned bits = get_u8(in);
    value->is_of_support = (bits & HEAD_SUPPORT) != 0;
    value->scope = (bits & HEAD_SCOPE) != 0 ? get_scope(in) : (struct scope){0};
    value->actor = (bits & HEAD_ACTOR) != 0 ? get_bytes(in) : (struct bytes){0};
    if ((bits & HEAD_ACTOR) != 0 && !token_name_read(value->actor, (char[TOKEN_NAME_MAX + 1]){0}))
        in->bad = true;
    value->keyed = (bits & HEAD_KEY) != 0;
    if (value->keyed) {
        value->key.id = get_request_id(in);
        value->key.fingerprint = get_request_id(in);
    }
    value->if_match = get_condition(in, (bits & HEAD_MATCH) != 0, (bits & HEAD_MATCH_ANY) != 0);
    value->if_none_match =
        get_condition(in, (bits & HEAD_NONE_MATCH) != 0, (bits & HEAD_NONE_MATCH_ANY) != 0);
}

/* --- commands --------------------------------------------------------------------------------- */

void users_command_put(struct writer *out, const struct users_command *value)
{
    put_u8(out, (uint8_t)(value->kind | (value->run != 0 ? TAG_RUN : 0)));
    if (value->run != 0)
        put_u64(out, value->run);
    put_head(out, value);
    switch (value->kind) {
        USERS_COMMANDS(SCHEMA_CASE_PUT)
    }
    UNREACHABLE();
}

static void get_fields(struct reader *in, uint8_t kind, struct users_command *value)
{
    switch (kind) {
        USERS_COMMANDS(SCHEMA_CASE_GET)
    default:
        in->bad = true;
    }
}

static void print_fields(struct writer *out, const struct users_command *value)
{
    switch (value->kind) {
        USERS_COMMANDS(SCHEMA_CASE_PRINT)
    }
    UNREACHABLE();
}

static void print_condition(struct writer *out, const char *name, const struct condition *condition)
{
    if (condition->kind == CONDITION_NONE)
        return;
    put_text(out, name);
    put_text(out, condition->kind == CONDITION_ANY ? "*" : "");
    struct reader in = reader_of(condition->tags);
    for (bool comma = false; condition->kind == CONDITION_LIST && reader_left(&in) > 0;
         comma = true) {
        put_text(out, comma ? "," : "");
        put_decimal(out, get_u64(&in));
    }
}

void users_command_print(struct writer *out, const struct users_command *value)
{
    print_fields(out, value);
    print_scope(out, "scope", value->scope);
    if (value->actor.len > 0)
        print_bytes(out, "actor", value->actor);
    if (value->run != 0)
        print_u64(out, "run", value->run);
    if (value->keyed) {
        print_request_id(out, "key", value->key.id);
        print_request_id(out, "fingerprint", value->key.fingerprint);
    }
    print_condition(out, " if_match=", &value->if_match);
    print_condition(out, " if_none_match=", &value->if_none_match);
}

/* --- answers ---------------------------------------------------------------------------------- */

void users_answer_put(struct writer *out, const struct users_answer *value)
{
    put_u64(out, value->index);
    put_u8(out, value->replayed);
    put_u8(out, (uint8_t)value->kind);
    switch (value->kind) {
        USERS_ANSWERS(SCHEMA_CASE_PUT)
    }
    UNREACHABLE();
}

static void get_answer_fields(struct reader *in, struct users_answer *value)
{
    switch (get_u8(in)) {
        USERS_ANSWERS(SCHEMA_CASE_GET)
    default:
        in->bad = true;
    }
}

void users_request_put(struct writer *out, const struct users_request *value)
{
    put_request_id(out, value->id);
    fsm_time_put(out, value->time_ms, value->lag_ms);
    users_command_put(out, &value->command);
}

uint64_t users_command_digest(const struct users_command *command)
{
    /* Not secret: whoever finds two commands of one digest has sent both. */
    static const struct siphash_key key = {.low = 3, .high = 0};
    static uint8_t at[USERS_ENTRY_BYTES_MAX]; /* On the stack, each of its pages would be probed. */
    struct writer out = writer_of(at, sizeof(at));
    struct users_command anonymous = *command;
    anonymous.actor.len = 0;
    if (command->kind == USERS_ADMIN && users_command_valid(command))
        released_downgrade(&anonymous);
    if (anonymous.kind == USERS_WEBHOOK)
        anonymous.webhook.secret.len = 0;
    if (anonymous.kind == USERS_ADMIN && anonymous.admin.wanted.type == ADMIN_WEBHOOK)
        admin_keep(&anonymous.admin.wanted, ~ADMIN_BIT(ADMIN_WEBHOOK_secret));
    if (anonymous.kind == USERS_ADMIN && anonymous.admin.wanted.type == ADMIN_SOURCE)
        admin_keep(&anonymous.admin.wanted, ~ADMIN_BIT(ADMIN_SOURCE_proof));
    users_command_put(&out, &anonymous);
    assert(!out.bad);
    work_meter += writer_len(&out);
    return siphash(key, writer_bytes(&out));
}

int users_command_decode(struct bytes bytes, struct users_command *ret_command)
{
    struct reader in = reader_of(bytes);
    struct users_command command;
    uint8_t kind = get_u8(&in);
    command.run = (kind & TAG_RUN) != 0 ? get_u64(&in) : 0;
    if (command.run != 0)
        kind &= (uint8_t)~TAG_RUN;
    get_head(&in, &command);
    get_fields(&in, kind, &command);
    bool is_for_support = kind == USERS_ADMIN || kind == USERS_CREATE || kind == USERS_WITHDRAW;
    if (!reader_done(&in) || (command.is_of_support && !is_for_support))
        return -EBADMSG;
    *ret_command = command;
    return 0;
}

int users_answer_decode(struct bytes bytes, struct users_answer *ret_answer)
{
    struct reader in = reader_of(bytes);
    struct users_answer answer;
    answer.index = get_u64(&in);
    uint8_t replayed = get_u8(&in);
    answer.replayed = replayed == 1;
    get_answer_fields(&in, &answer);
    if (!reader_done(&in) || replayed > 1)
        return -EBADMSG;
    *ret_answer = answer;
    return 0;
}

int users_request_decode(struct bytes bytes, struct users_request *ret_request)
{
    struct reader in = reader_of(bytes);
    struct users_request request;
    request.id = get_request_id(&in);
    request.time_ms = fsm_time_get(&in, &request.lag_ms);
    if (in.bad || users_command_decode(get_raw(&in, reader_left(&in)), &request.command) != 0)
        return -EBADMSG;
    *ret_request = request;
    return 0;
}

/* --- users ------------------------------------------------------------------------------------ */

static bool is_user(uint64_t id)
{
    return id >= 1 && id <= USER_ID_MAX;
}

struct users_patch users_patch_of(const struct users_command *command)
{
    if (command->kind == USERS_LAST_DAY)
        return (struct users_patch){.id = command->last_day.id, .sets = USERS_SETS_INACTIVE};
    if (command->kind != USERS_REPLACE)
        return command->kind == USERS_PATCH ? command->patch : (struct users_patch){0};
    const struct users_replace *replace = &command->replace;
    uint8_t sets = replace->deactivates ? USERS_SETS_ALL | USERS_SETS_INACTIVE : USERS_SETS_ALL;
    return (struct users_patch){replace->id, sets, replace->texts};
}

bool users_sets_valid(unsigned sets)
{
    unsigned state = sets & ~USERS_SETS_ALL;
    return state == 0 || state == USERS_SETS_INACTIVE || state == USERS_SETS_ACTIVE;
}

struct users_command users_without_active(struct users_command command)
{
    if (command.kind == USERS_REPLACE)
        command.replace.deactivates = false;
    if (command.kind == USERS_PATCH)
        command.patch.sets &= (uint8_t)~USERS_SETS_STATE;
    return command;
}

static bool is_admin(struct users_command command)
{
    const struct users_admin *admin = &command.admin;
    released_upgrade(&command);
    return admin_command_valid(admin->verb, &admin->wanted) &&
           (command.keyed || admin->wanted.type != ADMIN_TOKEN || admin->verb != ADMIN_CREATE);
}

bool users_command_valid(const struct users_command *command)
{
    const struct users_patch *patch = &command->patch;
    switch (command->kind) {
    case USERS_CREATE:
        return user_texts_valid(&command->create.texts);
    case USERS_REPLACE:
        return is_user(command->replace.id) && user_texts_valid(&command->replace.texts);
    case USERS_PATCH:
        return is_user(patch->id) && users_sets_valid(patch->sets) &&
               user_texts_valid(&patch->texts);
    case USERS_DELETE:
        return is_user(command->delete.id);
    case USERS_ADMIN:
        RELEASED_COMMANDS(RELEASED_CASE)
        return is_admin(*command);
    case USERS_EXCHANGE:
        return command->exchange.hash.len == TOKEN_HASH_BYTES;
    case USERS_ERASE:
        return is_user(command->erase.id);
    case USERS_WITHDRAW:
        return is_user(command->withdraw.id);
    case USERS_LAST_DAY:
        return is_user(command->last_day.id) && command->last_day.is_approved <= 1;
    case USERS_SWEEP:
    case USERS_SCIM: /* See scim_command_valid, which only nodes have. */
    case USERS_STAGE:
    case USERS_FINISH:
    case USERS_RESERVE:
    case USERS_KEEP:
    case USERS_EXPIRE:
    case USERS_ANNOUNCE:
    case USERS_DELIVERED:
    case USERS_NOTES:
    case USERS_EVIDENCE:
    case USERS_LOAD_ROWS:
        return true;
    }
    UNREACHABLE();
}

#define TRAITS_ROW(KIND, type, arm, number, role, global, format, concerns, work_us, done, audit) \
    [KIND] = {TOKEN_##role, global,       format,         CONCERNS_##concerns,                    \
              work_us,      USERS_##done, AUDITED_##audit},

struct users_traits users_command_traits(enum users_command_kind kind)
{
    static const struct users_traits traits[] = {USERS_COMMANDS(TRAITS_ROW)};
    assert(kind < ARRAY_LEN(traits) && traits[kind].format != 0);
    return traits[kind];
}

/* Returns true if a command dismisses this kind of warning, or loads a state of it. */
static bool names_warning(const struct admin_object *wanted, enum warning_kind kind)
{
    if (wanted->type != ADMIN_DIRECTORY)
        return false;
    struct warning_state state = warning_states_get(wanted->directory.warning_states, kind);
    return wanted->directory.warning == kind + 1u || state.since_ms != 0 || state.announced != 0;
}

struct users_traits users_traits_of(const struct users_command *command)
{
    struct users_traits traits = users_command_traits(command->kind);
    if (command->kind == USERS_LAST_DAY)
        return traits;
    if (command->run != 0)
        traits.format = FORMAT_SOURCES;
    if ((users_patch_of(command).sets & USERS_SETS_STATE) != 0)
        traits.format = FORMAT_ACTIVE;
    if (command->kind == USERS_CREATE) {
        traits.role |= OR_SUPPORT;
        if (command->is_of_support)
            traits.format = FORMAT_EVIDENCE;
    }
    if (command->kind == USERS_WITHDRAW) {
        traits.role |= OR_SUPPORT;
        traits.format = FORMAT_ANNOUNCEMENTS; /* also with a `run` */
    }
    if (command->kind != USERS_ADMIN)
        return traits;
    const struct admin_object *wanted = &command->admin.wanted;
    const struct admin_operation *operation = admin_operation(wanted->type, command->admin.verb);
    uint32_t format = command->admin.verb == ADMIN_RECLAIM ? FORMAT_ORDER : admin_format_of(wanted);
    if (wanted->type == ADMIN_DIRECTORY && (admin_tags(wanted) & WARNING_TAGS) != 0 &&
        format < FORMAT_WARNINGS)
        format = FORMAT_WARNINGS; /* Before it, only answers have the mark of a mass removal. */
    if (wanted->type == ADMIN_DIRECTORY &&
        (wanted->directory.warning > WARNING_KEYS || command->admin.verb == ADMIN_RELEASE))
        format = FORMAT_EVIDENCE;
    if (command->admin.verb == ADMIN_RENEW_RUN)
        format = FORMAT_EVIDENCE;
    if (command->admin.verb == ADMIN_ADMIT_FILE && format < FORMAT_FILES)
        format = FORMAT_FILES;
    if (names_warning(wanted, WARNING_SIGN_INS))
        format = FORMAT_REPORTS;
    if (names_warning(wanted, WARNING_CUT_OFF))
        format = FORMAT_CAUSES;
    for (enum warning_kind kind = WARNING_APPLICATION; kind < WARNING_KINDS; kind++)
        if (names_warning(wanted, kind))
            format = FORMAT_APPLICATION;
    if (command->admin.verb == ADMIN_CLOSE || admin_format_of(wanted) == FORMAT_CONNECTION)
        format = FORMAT_CONNECTION;
    traits.role =
        operation->role | (command->admin.verb == ADMIN_CHANGE ? admin_links_for(wanted) : 0);
    traits.global = operation->reach != REACH_SCOPE;
    traits.concerns = operation->reach == REACH_CLUSTER ? CONCERNS_ALL : CONCERNS_DIRECTORY;
    traits.format = format > traits.format ? format : traits.format;
    return traits;
}

bool users_ignores_freeze(const struct users_command *command)
{
    return command->kind == USERS_EXPIRE ||
           (command->kind == USERS_ADMIN && command->admin.wanted.type == ADMIN_REPORT);
}

struct bytes users_directory_of(const struct users_command *command)
{
    if (command->kind == USERS_ADMIN && command->admin.wanted.type == ADMIN_DIRECTORY)
        return command->admin.wanted.directory.name;
    return command->scope.directory.len > 0 ? command->scope.directory
                                            : bytes_of_text(DIRECTORY_DEFAULT);
}
