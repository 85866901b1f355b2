#include "tests/unit/raft/directory/model/model_private.h"

#define PAGE 64u /* Answers and keys are evicted in pages of this many. */

/* --- directories ------------------------------------------------------------------------------ */

static struct model_directory *named(const struct model *m, struct bytes name)
{
    for (uint64_t i = 0; i < m->directories.next; i++)
        if (name.len == 0 || bytes_equal(m->directories.at[i].name, name))
            return &m->directories.at[i];
    return nullptr;
}

struct model_directory *model_directory(const struct model *m, struct bytes name)
{
    struct model_directory *d = named(m, name);
    return d != nullptr && d->exists ? d : nullptr;
}

static void empty(struct model_directory *d)
{
    for (uint64_t i = 0; i < d->groups.next; i++)
        free(d->groups.at[i].members.at);
    free(d->groups.at);
    free(d->parts.at);
    free(d->people.at);
    free(d->users.at);
    free(d->tombstones.at);
    free(d->by_key.at);
    *d = (struct model_directory){
        .name = d->name, .last_id = d->last_id, .last_group = d->last_group};
}

static struct users_answer configure(struct model *m, struct users_configure wish, bool details)
{
    struct model_directory fresh = {.name = wish.name}, *d = model_directory(m, wish.name);
    bool creates = (wish.sets & CONFIGURE_CREATE) != 0;
    if (creates && d != nullptr)
        return RESULT(USERS_DIRECTORY_EXISTS, directory_exists, d->created_ms);
    if (!creates && d == nullptr)
        return RESULT(USERS_NOT_FOUND, not_found, 0);
    if (named(m, wish.name) == nullptr)
        APPEND(m->directories, fresh);
    d = named(m, wish.name);
    if (creates) {
        d->exists = true;
        d->created = d->changed = d->floor = m->index;
        d->created_ms = time_of_rows(m);
    }
    uint64_t quota = (wish.sets & CONFIGURE_QUOTA) != 0 ? wish.quota_bytes : d->quota_bytes;
    uint64_t days = (wish.sets & CONFIGURE_HISTORY) != 0 ? wish.history_days : d->history_days;
    if (creates || quota != d->quota_bytes || days != d->history_days)
        d->modified_ms = time_of_rows(m);
    d->quota_bytes = quota;
    d->history_days = days;
    struct directory_info info = {d->name,
                                  d->users.next,
                                  d->groups.next,
                                  d->bytes,
                                  quota,
                                  d->created_ms,
                                  .modified_ms = d->modified_ms};
    if (details)
        info.history_days = days != 0 ? days : 30;
    return RESULT(USERS_DIRECTORY, directory, info);
}

static struct users_answer remove_directory(struct model *m, struct bytes name)
{
    struct model_directory *d = model_directory(m, name);
    if (d == nullptr)
        return RESULT(USERS_NOT_FOUND, not_found, 0);
    empty(d);
    for (uint64_t i = 0; i < m->secrets.next; i++)
        m->secrets.at[i].revoked |= bytes_equal(m->secrets.at[i].token.directory, name);
    return RESULT(USERS_DONE, done, 0);
}

/* --- tokens. No test makes DIRECTORY_TOKENS_MAX of them. -------------------------------------- */

static const struct token_info *token_of(const struct model *m, struct bytes hash)
{
    for (uint64_t i = 0; i < m->secrets.next; i++)
        if (!m->secrets.at[i].revoked && bytes_equal(m->secrets.at[i].hash, hash))
            return &m->secrets.at[i].token;
    return nullptr;
}

enum denial model_authorize(const struct model *m, struct scope scope, enum token_role role,
                            bool global)
{
    static const struct token_info worker = {.role = TOKEN_ADMIN};
    const struct token_info *token = scope.token.len > 0 ? token_of(m, scope.token) : &worker;
    if (token == nullptr || (token->expires_ms != 0 && token->expires_ms <= m->time_ms))
        return DENIAL_TOKEN;
    const struct model_directory *d = model_directory(m, scope.directory);
    bool bound = token->directory.len > 0;
    if (!global && (d == nullptr || (bound && !bytes_equal(token->directory, d->name))))
        return DENIAL_DIRECTORY;
    return token->role < role || (bound && global) ? DENIAL_ROLE : DENIAL_NONE;
}

static struct users_answer add_token(struct model *m, const struct users_add_token *add)
{
    if (token_of(m, add->hash) != nullptr)
        return RESULT(USERS_REJECTED, rejected, 0);
    if (model_directory(m, add->directory) == nullptr)
        return RESULT(USERS_NOT_FOUND, not_found, 0);
    m->last_token = id_after(m, m->last_token);
    struct model_secret secret = {
        .hash = add->hash,
        .token = {m->last_token, add->name, add->role, add->directory, time_of_rows(m),
                  .expires_ms = add->expires_ms},
    };
    APPEND(m->secrets, secret);
    return RESULT(USERS_TOKEN, token, secret.token);
}

/* A retry of ADD_TOKEN brings another secret for the token that the first try made. */
static struct users_answer add_secret(struct model *m, struct model_secret secret)
{
    uint64_t count = 0;
    for (uint64_t i = 0; i < m->secrets.next; i++)
        count += !m->secrets.at[i].revoked && m->secrets.at[i].token.id == secret.token.id;
    const struct token_info *holder = token_of(m, secret.hash);
    if (count == 0)
        return RESULT(USERS_NOT_FOUND, not_found, secret.token.id);
    if (holder != nullptr && holder->id != secret.token.id)
        return RESULT(USERS_REJECTED, rejected, 0);
    if (holder == nullptr && count >= STATE_SECRETS_MAX)
        return RESULT(USERS_OVER_LIMIT, over_limit, count, STATE_SECRETS_MAX);
    if (holder == nullptr)
        APPEND(m->secrets, secret);
    return RESULT(USERS_TOKEN, token, secret.token);
}

static struct users_answer revoke_token(struct model *m, uint64_t id)
{
    bool found = false;
    for (uint64_t i = 0; i < m->secrets.next; i++) {
        struct model_secret *secret = &m->secrets.at[i];
        if (secret->token.id == id && !secret->revoked)
            found = secret->revoked = true;
    }
    return found ? RESULT(USERS_DONE, done, id) : RESULT(USERS_NOT_FOUND, not_found, id);
}

/* --- erasure ---------------------------------------------------------------------------------- */

static bool shows(const struct model_reply *reply, uint64_t id)
{
    return reply->answer.kind == USERS_PATCHED && reply->answer.patched.id == id;
}

static void drop_texts(struct model_reply *reply)
{
    reply->has_own_texts = false;
    reply->answer.patched.texts = (struct user_texts){0};
}

static struct users_answer erase(struct model *m, struct model_directory *d,
                                 struct users_command command)
{
    uint64_t id = command.erase.id;
    command.kind = USERS_DELETE;
    command.delete.id = id;
    struct users_answer answer = model_write_simple(m, d, &command);
    if (answer.kind == USERS_CONDITION_FAILED || id > d->last_id)
        return answer;
    for (uint64_t i = d->by_key.first; i < d->by_key.next; i++) {
        struct model_reply *reply = &d->by_key.at[i];
        if (shows(reply, id))
            reply->answer = (struct users_answer){reply->answer.index, .kind = USERS_NOT_FOUND,
                                                  .not_found = {id}};
    }
    for (uint64_t i = m->by_request.first; i < m->by_request.next; i++) {
        struct model_reply *reply = &m->by_request.at[i];
        if (shows(reply, id) && reply->has_own_texts && reply->created == d->created)
            drop_texts(reply);
    }
    return RESULT(USERS_DONE, done, id);
}

static void scrub(struct model *m)
{
    for (unsigned i = 0; i < 2 * STATE_SWEEP_ROWS_MAX && m->unscrubbed > m->by_request.first; i++)
        if (m->by_request.at[--m->unscrubbed].answer.kind == USERS_PATCHED &&
            !m->by_request.at[m->unscrubbed].has_own_texts)
            drop_texts(&m->by_request.at[m->unscrubbed]);
    if (m->unscrubbed <= m->by_request.first)
        m->unscrubbed = 0;
}

static uint64_t text_bytes(const model_replies *table);

/* An erasure, and the removal of a directory, begin the scrub. */
static struct users_answer erasing(struct model *m, struct users_answer answer)
{
    if (answer.kind == USERS_DONE && m->format >= FORMAT_BOUNDS && m->unscrubbed == 0 &&
        text_bytes(&m->by_request) > 0)
        m->unscrubbed = m->by_request.next;
    return answer;
}

/* --- commands --------------------------------------------------------------------------------- */

static void expire(const struct model *m, struct model_directory *d);

static struct users_answer carry_out(struct model *m, struct model_directory *d,
                                     const struct users_command *command)
{
    switch (command->kind) {
    case USERS_SCIM:
    case USERS_STAGE:
    case USERS_FINISH:
        return model_scim(m, d, command);
    case USERS_CREATE:
    case USERS_REPLACE:
    case USERS_PATCH:
    case USERS_DELETE:
        return model_write_simple(m, d, command);
    case USERS_ADD_DIRECTORY:
        return configure(m,
                         (struct users_configure){
                             command->add_directory.name, CONFIGURE_CREATE | CONFIGURE_QUOTA,
                             .quota_bytes = command->add_directory.quota_bytes},
                         false);
    case USERS_SET_QUOTA:
        return configure(m,
                         (struct users_configure){command->set_quota.name, CONFIGURE_QUOTA,
                                                  .quota_bytes = command->set_quota.quota_bytes},
                         m->format >= FORMAT_BOUNDS);
    case USERS_CONFIGURE:
        return configure(m, command->configure, true);
    case USERS_REMOVE_DIRECTORY:
        return erasing(m, remove_directory(m, command->remove_directory.name));
    case USERS_ADD_TOKEN:
        return add_token(m, &command->add_token);
    case USERS_REVOKE_TOKEN:
        return revoke_token(m, command->revoke_token.id);
    case USERS_ERASE:
        return erasing(m, erase(m, d, *command));
    case USERS_EXPIRE:
        for (uint32_t i = 0; i < command->expire.rounds && i < STATE_EXPIRE_ROUNDS; i++)
            expire(m, d);
        return RESULT(USERS_DONE, done, 0);
    case USERS_SWEEP:
        scrub(m);
        return RESULT(USERS_DONE, done, 0);
    case USERS_RESERVE: /* No play has these; they have unit tests of their own. */
    case USERS_KEEP:
    case USERS_WEBHOOK:
    case USERS_DELIVERED:
    case USERS_ANNOUNCE:
    case USERS_LAST_DAY:
    case USERS_WITHDRAW:
    case USERS_NOTES:
    case USERS_EVIDENCE:
    case USERS_EXCHANGE:
    case USERS_LOAD:
    case USERS_LOAD_ROWS:
    case USERS_ADMIN:
        break;
    }
    UNREACHABLE();
}

/* --- what is remembered ----------------------------------------------------------------------- */

static struct model_reply *find(model_replies *table, const struct request_id *id)
{
    for (uint64_t i = table->first; i < table->next; i++)
        if (!table->at[i].forgotten && request_id_equal(&table->at[i].id, id))
            return &table->at[i];
    return nullptr;
}

static uint64_t text_bytes(const model_replies *table)
{
    uint64_t bytes = 0;
    for (uint64_t i = table->first; i < table->next; i++) {
        const struct users_answer *answer = &table->at[i].answer;
        if (!table->at[i].forgotten && !table->at[i].has_own_texts && answer->kind == USERS_PATCHED)
            bytes += answer->patched.texts.name.len + answer->patched.texts.email.len;
    }
    return bytes;
}

/* At most `max` answers, and of texts 256 bytes for each of these; the oldest go in pages. */
static void remember(model_replies *table, uint64_t max, struct model_reply reply)
{
    APPEND(*table, reply);
    while (table->next - table->first > max ||
           (table->next - table->first > PAGE && text_bytes(table) > 256 * max))
        table->first += PAGE;
}

/* `home` names the directory of the key. Adding a directory may move all of them. */
static struct users_answer under_key(struct model *m, struct bytes home,
                                     const struct users_command *command)
{
    struct model_reply *reply = find(&named(m, home)->by_key, &command->key.id);
    struct users_answer answer;
    if (reply != nullptr && reply->time_ms + STATE_KEYS_MS <= m->time_ms) {
        reply->forgotten = true;
        reply = nullptr;
    }
    if (reply == nullptr) {
        answer = carry_out(m, named(m, home), command);
        answer.index = m->index;
        if (answer.kind == USERS_SCIM_REFUSED && answer.scim_refused.refusal == SCIM_PARTS_MISSING)
            return answer;
        remember(&named(m, home)->by_key, m->format < FORMAT_BOUNDS ? m->answers_max : UINT32_MAX,
                 (struct model_reply){.id = command->key.id,
                                      .fingerprint = command->key.fingerprint,
                                      .time_ms = m->time_ms,
                                      .answer = answer});
        return answer;
    }
    answer = reply->answer;
    if (command->kind == USERS_FINISH)
        (void)model_drop_parts(m, named(m, home), &command->finish);
    if (!request_id_equal(&reply->fingerprint, &command->key.fingerprint))
        return RESULT(USERS_KEY_REUSED, key_reused, answer.index);
    if (command->kind == USERS_ADD_TOKEN && answer.kind == USERS_TOKEN)
        answer =
            add_secret(m, (struct model_secret){command->add_token.hash, answer.token.info, false});
    answer.replayed = true;
    return answer;
}

static void expire_keys(const struct model *m, model_replies *keys)
{
    uint64_t count = 0;
    for (uint64_t i = keys->first; i < keys->next; i++)
        count += !keys->at[i].forgotten;
    for (uint64_t i = keys->first, left = 16; i < keys->next && left > 0; i++) {
        if (keys->at[i].forgotten)
            continue;
        if (count <= m->answers_max && keys->at[i].time_ms + STATE_KEYS_MS > m->time_ms)
            return;
        keys->first = i + 1;
        count--;
        left--;
    }
}

/* The oldest page of keys goes if all of it is a day old; one page stays. From format 5, up to
 * 16 keys go that are a day old or too many. Up to 16 tombstones go that are a month old, or too
 * many. No test of the model reaches the bounds in bytes. */
static void expire(const struct model *m, struct model_directory *d)
{
    model_replies *keys = &d->by_key;
    if (m->format >= FORMAT_BOUNDS)
        expire_keys(m, keys);
    else if (keys->next - keys->first > PAGE &&
             keys->at[keys->first + PAGE - 1].time_ms + STATE_KEYS_MS <= m->time_ms)
        keys->first += PAGE;
    for (unsigned i = 0; i < 16 && d->tombstones.first < d->tombstones.next; i++) {
        const struct tombstone *oldest = &d->tombstones.at[d->tombstones.first];
        if (d->tombstones.next - d->tombstones.first <= m->answers_max &&
            oldest->time_ms + STATE_TOMBSTONES_MS > m->time_ms)
            return;
        d->floor = oldest->index;
        d->tombstones.first++;
    }
}

/* Every 16th entry belongs to one directory, and they take turns in the order of their names. */
static bool has_turn(const struct model *m, const struct model_directory *d)
{
    uint64_t count = 0, before = 0;
    for (uint64_t i = 0; i < m->directories.next; i++) {
        const struct model_directory *other = &m->directories.at[i];
        count += other->exists;
        before += other->exists && user_text_compare(other->name, d->name) < 0;
    }
    return m->index % 16 == 0 && count > 0 && m->index / 16 % count == before;
}

/* --- the whole -------------------------------------------------------------------------------- */

void model_init(struct model *m, uint64_t answers_max)
{
    struct model_directory first = {.name = bytes_of_text(DIRECTORY_DEFAULT), .exists = true};
    *m = (struct model){.answers_max = answers_max};
    APPEND(m->directories, first);
}

void model_done(struct model *m)
{
    for (uint64_t i = 0; i < m->directories.next; i++)
        empty(&m->directories.at[i]);
    free(m->directories.at);
    free(m->secrets.at);
    free(m->by_request.at);
    *m = (struct model){.answers_max = 0};
}

void model_copy(struct model *copy, const struct model *m)
{
    struct model old = *copy;
    *copy = *m;
    DUPLICATE(copy->directories);
    DUPLICATE(copy->secrets);
    DUPLICATE(copy->by_request);
    for (uint64_t i = 0; i < copy->directories.next; i++) {
        struct model_directory *d = &copy->directories.at[i];
        DUPLICATE(d->users);
        DUPLICATE(d->people);
        DUPLICATE(d->parts);
        DUPLICATE(d->groups);
        for (uint64_t k = 0; k < d->groups.next; k++)
            d->groups.at[k] = model_group_copy(&d->groups.at[k]);
        DUPLICATE(d->tombstones);
        DUPLICATE(d->by_key);
    }
    model_done(&old);
}

void model_skip(struct model *m, uint64_t index, uint32_t format)
{
    assert(index > m->index);
    m->index = index;
    m->format = format > m->format ? format : m->format;
    if (format >= FORMAT_TOMBSTONES && m->directories.at[0].floor == 0)
        m->directories.at[0].floor = index;
}

static struct users_answer answer_new(struct model *m, struct bytes home,
                                      const struct users_command *command)
{
    if ((users_command_traits(command->kind).global && !users_command_valid(command)) ||
        (command->kind >= USERS_RESERVE && m->format < FORMAT_BOUNDS))
        return RESULT(USERS_REJECTED, rejected, 0);
    return command->keyed ? under_key(m, home, command) : carry_out(m, named(m, home), command);
}

/* The texts of an answer last for a day, and end with their directory. */
static struct users_answer recall(const struct model *m, const struct model_directory *d,
                                  const struct model_reply *reply)
{
    struct users_answer answer = reply->answer;
    const struct user_texts *texts = &answer.patched.texts;
    if (answer.kind != USERS_PATCHED || m->format < FORMAT_BOUNDS)
        return answer;
    if (reply->has_own_texts
            ? reply->created == d->created && reply->time_ms + STATE_KEYS_MS > m->time_ms
            : texts->name.len + texts->email.len > 0)
        return answer;
    const struct user *now = model_user(d, answer.patched.id);
    if (now == nullptr)
        return (struct users_answer){answer.index, .kind = USERS_NOT_FOUND,
                                     .not_found = {answer.patched.id}};
    answer.patched = (struct users_patched){now->id, now->index, now->texts, now->inactive};
    return answer;
}

struct users_answer model_apply(struct model *m, uint64_t index,
                                const struct users_request *request)
{
    const struct users_command *command = &request->command;
    model_skip(m, index, 0);
    if (m->time_ms < request->time_ms)
        m->time_ms = request->time_ms;
    m->wall_ms = request->time_ms + request->lag_ms;
    if (m->wall_ms < m->time_ms)
        m->wall_ms = m->time_ms;
    bool global = users_command_traits(command->kind).global;
    enum token_role role = global || command->kind == USERS_EXPIRE ? TOKEN_ADMIN : TOKEN_WRITE;
    enum denial denial = model_authorize(m, command->scope, role, global);
    struct bytes home =
        global || denial != DENIAL_NONE ? bytes_of("", 0) : command->scope.directory;
    for (uint64_t i = 0; i < m->directories.next; i++) {
        struct model_directory *d = &m->directories.at[i];
        if (i == 0 || d == named(m, home) || has_turn(m, d))
            expire(m, d);
    }
    const struct model_reply *reply = find(&m->by_request, &request->id);
    uint64_t digest = users_command_digest(command);
    struct users_answer answer;
    if (denial != DENIAL_NONE)
        answer = RESULT(USERS_DENIED, denied, (uint8_t)denial);
    else if (reply == nullptr)
        answer = answer_new(m, home, command);
    else if (reply->command != digest)
        answer = RESULT(USERS_ID_REUSED, id_reused, reply->answer.index);
    else
        return recall(m, named(m, home), reply);
    answer.index = index;
    if (reply == nullptr)
        remember(&m->by_request, m->answers_max,
                 (struct model_reply){.id = request->id,
                                      .has_own_texts = m->format >= FORMAT_BOUNDS,
                                      .created = named(m, home)->created,
                                      .time_ms = m->time_ms,
                                      .command = digest,
                                      .answer = answer});
    return answer;
}
