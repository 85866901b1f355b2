#include "tests/unit/raft/directory/plays.h"

#include "raft/directory/fsm.h"

#include <stdio.h>

/* --- texts, which are constant ---------------------------------------------------------------- */

/* Email 0 is none. Then pairs differ only in case, and the last are invalid. */
#define EMAILS     240u
#define EMAILS_BAD 4u

static const uint8_t *letters(bool upper)
{
    static uint8_t at[2][2 * USER_NAME_BYTES_MAX];
    for (size_t i = 0; i < sizeof(at[0]) && at[upper][i] == 0; i++)
        at[upper][i] = (uint8_t)((upper ? 'A' : 'a') + i % 25 + i / 256);
    return at[upper];
}

/* Two each are one but for case. One in 16 is empty, one in 16 as long as can be or too long, one
 * in 16 needs folding or resembles an email, and the others have 1 to 40 bytes. */
static struct bytes name_of(uint64_t number)
{
    static const char *const special[] = {
        "Jos\u00E9",        "JOSE\u0301", "Josef", "Weiß",  "WEISS",
        "Ｗｅｉ",           "Οδυσσευς",   "ΟΔΥΣ",  "user1", "User1@example.org",
        "user2@example.org"};
    uint64_t mixed = number / 2 * UINT64_C(0x9e3779b97f4a7c15);
    const uint8_t *at = letters(number % 2 == 1) + (mixed >> 8) % 500;
    uint64_t size = (mixed >> 20) % 16;
    if (size == 0)
        return bytes_of(at, 0);
    if (size == 2)
        return bytes_of_text(special[number % ARRAY_LEN(special)]);
    if (size == 1)
        return bytes_of(at, USER_NAME_BYTES_MAX + (mixed >> 30) % 8 / 7);
    return bytes_of(at, 1 + (mixed >> 40) % 40);
}

static void make_email(uint64_t number, char *text)
{
    static const char *const bad[EMAILS_BAD] = {"nobody", "@example.org", "ann@", "a@b@c"};
    static const char longest[] = "a-domain-that-goes-on-and-on-and-on.";
    if (number > EMAILS) {
        snprintf(text, USER_EMAIL_BYTES_MAX + 2, "%s", bad[number - EMAILS - 1]);
        return;
    }
    unsigned base = (unsigned)(number - 1) / 2;
    bool upper = number % 2 == 0;
    int len = snprintf(text, USER_EMAIL_BYTES_MAX + 2, "%s%u@%s", upper ? "USER" : "user", base,
                       upper ? "Example.ORG" : "example.org");
    /* One in 8 is as long as can be, and one as long as cannot. */
    size_t total = base == 5 ? USER_EMAIL_BYTES_MAX + 1 : USER_EMAIL_BYTES_MAX;
    for (size_t i = (size_t)len; base % 8 == 5 && i < total; i++)
        text[i] = i + 1 == total ? 'x' : longest[i % (sizeof(longest) - 1)];
}

static struct bytes email_of(uint64_t number)
{
    static char text[EMAILS + EMAILS_BAD + 1][USER_EMAIL_BYTES_MAX + 2];
    assert(number < ARRAY_LEN(text));
    if (number > 0 && text[number][0] == '\0')
        make_email(number, text[number]);
    return bytes_of_text(text[number]);
}

/* --- requests --------------------------------------------------------------------------------- */

struct plays_style plays_style(uint64_t seed)
{
    static const struct plays_style styles[] = {
        {.replace = 25, .patch = 25, .delete = 15, .keyed = 40},
        {.replace = 10, .patch = 10, .delete = 5, .keyed = 10},
        {.replace = 5, .patch = 70, .delete = 2, .keyed = 60, .long_names = true},
        {.replace = 30, .patch = 10, .delete = 45, .keyed = 90},
        {.keyed = 25},
    };
    struct plays_style style = styles[seed % ARRAY_LEN(styles)];
    style.directories = seed % 7 >= 3;
    return style;
}

/* Some names are many users', most are few users'. */
struct bytes plays_name(struct chance *chance, const struct plays_style *style)
{
    struct bytes name = name_of(chance_below(chance, 3) == 0 ? chance_below(chance, 8)
                                                             : chance_below(chance, 5000));
    while (style->long_names && name.len < 100 && chance_below(chance, 20) != 0)
        name = name_of(chance_below(chance, 5000));
    return name;
}

struct bytes plays_email(struct chance *chance)
{
    uint64_t dice = chance_below(chance, 100);
    if (dice < 20)
        return email_of(0);
    if (dice < 24)
        return email_of(EMAILS + 1 + chance_below(chance, EMAILS_BAD));
    return email_of(1 + chance_below(chance, EMAILS));
}

static uint64_t any_tag(struct chance *chance, const struct model_directory *d, uint64_t id)
{
    const struct user *user = model_user(d, id);
    switch (chance_below(chance, 4)) {
    case 0:
        return chance_below(chance, d->changed + 2);
    case 1:
        return d->changed;
    case 2:
        return chance_u64(chance);
    default:
        return user != nullptr ? user->index : 0;
    }
}

/* Seven in ten have none. */
static struct condition any_condition(struct chance *chance, const struct model_directory *d,
                                      uint64_t id, uint8_t store[static CONDITION_BYTES_MAX])
{
    uint64_t dice = chance_below(chance, 10);
    if (dice < 7)
        return (struct condition){.kind = CONDITION_NONE};
    if (dice < 8)
        return (struct condition){.kind = CONDITION_ANY};
    struct writer out = writer_of(store, CONDITION_BYTES_MAX);
    uint64_t count = dice < 9 ? 1 : chance_below(chance, CONDITION_TAGS_MAX + 1);
    while (count-- > 0)
        put_u64(&out, any_tag(chance, d, id));
    return (struct condition){.kind = CONDITION_LIST, .tags = writer_bytes(&out)};
}

/* Mostly somebody who is, or was, there. */
static uint64_t any_id(struct chance *chance, const struct model_directory *d)
{
    uint64_t last = d->last_id + 2, near = last < 100 ? last : 100;
    return chance_below(chance, 3) == 0 ? last - chance_below(chance, near)
                                        : chance_below(chance, last);
}

static void set_command(struct chance *chance, const struct plays_style *style,
                        struct users_command *command, uint64_t id)
{
    struct bytes name = plays_name(chance, style);
    struct user_texts texts = {.name = name, .email = plays_email(chance)};
    unsigned dice = (unsigned)chance_below(chance, 100);
    if (dice < style->replace) {
        command->kind = USERS_REPLACE;
        command->replace = (struct users_replace){id, texts, false};
    } else if (dice < style->replace + style->patch) {
        uint8_t sets =
            (uint8_t)(chance_below(chance, 60) == 0 ? USERS_SETS_ALL + 1
                                                    : chance_below(chance, USERS_SETS_ALL + 1));
        command->kind = USERS_PATCH;
        command->patch = (struct users_patch){id, sets, texts};
    } else if (dice < style->replace + style->patch + style->delete) {
        command->kind = id > 0 && chance_below(chance, 4) == 0 ? USERS_ERASE : USERS_DELETE;
        *(command->kind == USERS_ERASE ? &command->erase.id : &command->delete.id) = id;
    } else if (chance_below(chance, 100) == 0 && style->directories) {
        command->kind = USERS_EXPIRE;
        command->expire.rounds = (uint32_t)chance_below(chance, STATE_EXPIRE_ROUNDS + 4);
    } else {
        command->kind = USERS_CREATE;
        command->create = (struct users_create){texts};
    }
}

/* One name begins another, and they sort on both sides of `default`. */
static struct bytes any_directory(struct chance *chance)
{
    static const char *const names[] = {"", "default", "acme", "acme", "acme-2", "zeta"};
    return bytes_of_text(names[chance_below(chance, ARRAY_LEN(names))]);
}

static struct bytes any_hash(struct chance *chance)
{
    return bytes_of(letters(false) + chance_below(chance, 16), TOKEN_HASH_BYTES);
}

static void set_global_command(struct chance *chance, const struct model *m,
                               struct users_command *command)
{
    struct bytes name = any_directory(chance);
    uint64_t dice = chance_below(chance, 100);
    uint64_t quota = chance_below(chance, 3) == 0 ? chance_below(chance, 20000) : 0;
    if (dice < 25) {
        command->kind = USERS_ADD_DIRECTORY;
        command->add_directory = (struct users_add_directory){name, quota};
    } else if (dice < 30) {
        uint8_t sets = (uint8_t)chance_below(chance, 8);
        command->kind = USERS_CONFIGURE;
        command->configure =
            (struct users_configure){name, sets, quota, .history_days = chance_below(chance, 3)};
    } else if (dice < 35) {
        command->kind = USERS_SET_QUOTA;
        command->set_quota = (struct users_set_quota){name, quota};
    } else if (dice < 39) {
        command->kind = USERS_REMOVE_DIRECTORY;
        command->remove_directory.name = name;
    } else if (dice < 70) {
        uint8_t role = (uint8_t)(TOKEN_READ + chance_below(chance, 3));
        uint64_t expires_ms = dice % 4 == 0 ? m->time_ms + STATE_KEYS_MS : 0;
        command->kind = USERS_ADD_TOKEN;
        command->add_token = (struct users_add_token){bytes_of_text("provider"), role, name,
                                                      expires_ms, any_hash(chance)};
    } else if (dice < 85) {
        command->kind = USERS_REVOKE_TOKEN;
        command->revoke_token.id = chance_below(chance, m->last_token + 2);
    } else {
        command->kind = USERS_SWEEP;
        command->sweep.rows = (uint32_t)chance_below(chance, 100);
    }
}

struct users_request plays_request(struct chance *chance, const struct plays_style *style,
                                   const struct model *m)
{
    static uint8_t store[2][CONDITION_BYTES_MAX];
    struct users_request request = {.command = {.keyed = false}};
    struct users_command *command = &request.command;
    bool scoped = style->directories && m->format >= FORMAT_ROWS;
    if (scoped)
        command->scope.directory = any_directory(chance);
    if (scoped && chance_below(chance, 4) == 0)
        command->scope.token = any_hash(chance);
    const struct model_directory *d = model_directory(m, command->scope.directory);
    d = d != nullptr ? d : &m->directories.at[0];
    uint64_t id = any_id(chance, d), key = chance_below(chance, 2 * m->answers_max);
    if (scoped && chance_below(chance, 12) == 0) {
        set_global_command(chance, m, command);
        key %= 48;
    } else {
        set_command(chance, style, command, id);
        command->if_match = any_condition(chance, d, id, store[0]);
        command->if_none_match = any_condition(chance, d, id, store[1]);
    }
    command->keyed = command->kind == USERS_ADD_TOKEN || chance_below(chance, 100) < style->keyed;
    if (command->keyed) {
        command->key.id = request_id_of(UINT64_C(1) << 40 | key);
        command->key.fingerprint = request_id_of(chance_below(chance, 4) == 0);
    }
    return request;
}

uint64_t plays_time_step(struct chance *chance)
{
    uint64_t dice = chance_below(chance, 400);
    if (dice == 0 && chance_below(chance, 2) == 0)
        return STATE_TOMBSTONES_MS / 2 + chance_below(chance, 3);
    if (dice == 0)
        return STATE_KEYS_MS - 1 + chance_below(chance, 3);
    if (dice < 4)
        return chance_below(chance, STATE_KEYS_MS / 4);
    return dice < 200 ? chance_below(chance, 3000) : 0;
}

/* --- loads ------------------------------------------------------------------------------------ */

static void load_packed(const struct map *rows, struct fsm *fsm)
{
    static uint8_t at[FSM_PACKED_BYTES_MAX];
    for (uint64_t rank = 0; rank < rows->count;) {
        struct writer out = writer_of(at, sizeof(at));
        rank = fsm_pack(rows, rank, &out);
        must(fsm_unpack(fsm, writer_bytes(&out)) > 0);
    }
}

/* The step is a prime above any number of rows, so each rank is visited; some are visited twice. */
static void load_text(struct chance *chance, const struct map *rows, struct fsm *fsm)
{
    static uint8_t at[FSM_TEXT_BYTES_MAX];
    uint64_t rank = chance_below(chance, rows->count);
    for (uint64_t i = 0; i < rows->count + 10; i++, rank = (rank + 1000003) % rows->count) {
        struct writer out = writer_of(at, sizeof(at));
        struct map_cursor cursor;
        struct map_row row;
        map_seek(&cursor, rows, (struct map_range){rank, rank + 1});
        must(map_next(&cursor, &row));
        fsm->ops->field_put(&out, row.key);
        struct bytes field = writer_bytes(&out);
        fsm->ops->value_put(&out, row);
        must(fsm->ops->load_text(fsm, row.key.at[0], field, writer_since(&out, at + field.len)) ==
             0);
    }
}

struct state *plays_load(struct chance *chance, struct state *state)
{
    struct fsm *from = state_fsm(state, nullptr), *fsm = from->ops->create(from);
    struct fsm_version version = from->ops->pin(from);
    struct fsm_summary summary = fsm_summary_of(&version);
    if (chance_below(chance, 2) == 0)
        load_packed(&version.rows, fsm);
    else
        load_text(chance, &version.rows, fsm);
    must(fsm->ops->loaded(fsm, &summary) == 0);
    map_drop(&version.rows);
    return state_of(fsm);
}
