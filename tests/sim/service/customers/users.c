/* The operations that write and read users and groups. */
#include "raft/directory/protocol/program.h"
#include "raft/directory/protocol/declared.h"
#include "raft/directory/protocol/overview.h"
#include "tests/sim/service/customers/customer.h"

#include <stdio.h>
#include <string.h>

uint64_t customer_any_id(const struct customer *c, enum item_type type)
{
    struct row row = {TABLE_USERS, .user = {.directory = c->directory.number}};
    if (type == ITEM_GROUP)
        row = (struct row){TABLE_GROUPS, .group = {.directory = c->directory.number}};
    struct map_range range = view_range(c->view, &row, 1);
    struct map_cursor cursor;
    range.first += service_below(range.end - range.first);
    if (!view_first_row(c->view, range, &cursor, &row))
        return 1;
    return type == ITEM_USER ? row.user.id : row.group.id;
}

void customer_write_plain(struct customer *c)
{
    struct user_texts texts = {.name = bytes_of_text(c->mark)};
    uint64_t id = customer_any_id(c, ITEM_USER);
    static const uint8_t sets[] = {USERS_SETS_ALL, USERS_SETS_INACTIVE, USERS_SETS_ACTIVE,
                                   USERS_SETS_ALL | USERS_SETS_INACTIVE};
    size_t choice = service_below(ARRAY_LEN(sets));
    bool deactivates = sets[choice] == USERS_SETS_INACTIVE;
    const struct users_command commands[] = {
        COMMAND(USERS_CREATE, .create = {texts}),
        COMMAND(USERS_REPLACE, .replace = {id, texts, deactivates}),
        COMMAND(USERS_PATCH, .patch = {id, sets[choice], texts}),
        COMMAND(USERS_DELETE, .delete = {id}),
        COMMAND(USERS_ERASE, .erase = {id - (id > 1 && CHANCE(2))})};
    customer_submit(c, commands[service_below(ARRAY_LEN(commands))]);
}

static void send_part(struct customer *c, const struct users_answer *answer)
{
    static uint8_t encoded[CUT_ENTRY_BYTES_MAX];
    struct writer out = writer_of(encoded, sizeof(encoded));
    bool is_last = c->part == cut_parts(&c->cut);
    (void)answer;
    cut_put(&out, &c->cut, c->part++);
    c->then = is_last ? nullptr : send_part;
    customer_ask(
        c, (struct call){CALL_WRITE, .write = {.request = is_last ? c->cut.id : customer_new_id(),
                                               .command = writer_bytes(&out)}});
}

static void write_scim(struct customer *c, enum item_type type, const char *document,
                       struct bytes members)
{
    uint64_t dice = service_below(10);
    struct users_scim scim = {SCIM_REPLACE, type, customer_any_id(c, type), bytes_of_text(document),
                              members};
    if (dice < 3)
        scim = (struct users_scim){SCIM_CREATE, type, 0, scim.change, members};
    else if (dice == 3)
        scim = (struct users_scim){SCIM_DELETE, type, .id = scim.id};
    if (!CHANCE(8)) {
        customer_submit(c, COMMAND(USERS_SCIM, .scim = scim));
        return;
    }
    struct bytes whole = customer_encode(c, COMMAND(USERS_SCIM, .scim = scim));
    c->cut = (struct cut){whole, customer_new_id(), whole.len / 2};
    c->part = 0;
    send_part(c, nullptr);
}

/* Returns members of a document that rules and profiles read, each with its comma. They last until
 * the next call. */
static const char *some_attributes(void)
{
    static const char *const values[] = {"Nurse", "NURSE", "nurse 2", "Nurs", "Cook"};
    static char text[288];
    const char *drawn[3];
    for (size_t i = 0; i < ARRAY_LEN(drawn); i++)
        drawn[i] = values[service_below(ARRAY_LEN(values))];
    snprintf(text, sizeof(text),
             "\"title\":\"%s\",\"roles\":[{\"value\":\"%s\"},{\"value\":\"%s\"}],"
             "\"" CHOICES_EXTENSION "\":{\"unit\":\"%s\"},"
             "\"" DECLARED_ENTERPRISE_URN "\":{\"employeeNumber\":\"%s\","
             "\"manager\":{\"value\":\"%s\"}},",
             drawn[0], CHANCE(3) ? "Admin" : "pay", drawn[1], drawn[2], drawn[1], drawn[2]);
    return CHANCE(3) ? "" : text;
}

/* A large user is costly to read, so that its directory's calls have to wait. */
void customer_write_user(struct customer *c)
{
    static char document[LARGE_BYTES + 512];
    const char *attributes = some_attributes();
    size_t len = (size_t)snprintf(document, sizeof(document),
                                  "{\"userName\":\"%s\",\"active\":%s,%s\"sites\":\"", c->mark,
                                  CHANCE(3) ? "false" : "true", attributes);
    size_t padding = c->name != 1 ? 1 : ALL->has_large ? LARGE_BYTES : 1000;
    memset(document + len, ',', padding);
    memcpy(document + len + padding, "\"}", 3);
    write_scim(c, ITEM_USER, document, bytes_of_text(""));
}

/* Names, keys and emails come from so few that they meet. A third have no key. */
void customer_write_identity(struct customer *c)
{
    char document[512], key[48] = "";
    const char *attributes = some_attributes();
    enum item_type type = CHANCE(8) ? ITEM_GROUP : ITEM_USER;
    unsigned name = (unsigned)service_below(16), email = (unsigned)service_below(4);
    if (!CHANCE(3))
        snprintf(key, sizeof(key), ",\"externalId\":\"mark-%u-k%u\"", c->name,
                 (unsigned)service_below(20));
    if (type == ITEM_GROUP)
        snprintf(document, sizeof(document), "{\"displayName\":\"mark-%u-n%u\"%s}", c->name,
                 name / 4, key);
    else
        snprintf(document, sizeof(document),
                 "{\"userName\":\"mark-%u-n%u\"%s,\"active\":%s,%s"
                 "\"emails\":[{\"value\":\"mark-%u-%u@example.org\"}]}",
                 c->name, name, key, CHANCE(3) ? "false" : "true", attributes, c->name, email);
    if (CHANCE(2))
        customer_submit(
            c, COMMAND(USERS_SCIM, .scim = {SCIM_CREATE, type, .change = bytes_of_text(document)}));
    else
        write_scim(c, type, document, bytes_of_text(""));
}

void customer_write_group(struct customer *c)
{
    char document[96];
    uint8_t members[512];
    struct writer out = writer_of(members, sizeof(members));
    uint64_t previous = 0,
             first = ref_of(ITEM_USER, customer_any_id(c, CHANCE(2) ? ITEM_USER : ITEM_GROUP));
    snprintf(document, sizeof(document), "{\"displayName\":\"%s\"}", c->mark);
    put_u8(&out, MEMBERS_REPLACE);
    for (uint64_t ref = first; ref < first + 24; ref += 1 + service_below(3))
        member_change_put(&out, &previous, (struct member_change){ref, false});
    write_scim(c, ITEM_GROUP, document, writer_bytes(&out));
}

/* The second creation, which has the first one's answer, adds a key. */
static void create_namesake(struct customer *c, const struct users_answer *answer)
{
    char document[160], key[80] = "";
    if (answer != nullptr)
        snprintf(key, sizeof(key), ",\"externalId\":\"%s-k\"", c->mark);
    snprintf(document, sizeof(document), "{\"displayName\":\"%s\"%s}", c->mark, key);
    customer_submit(c, COMMAND(USERS_SCIM, .scim = {SCIM_CREATE, ITEM_GROUP,
                                                    .change = bytes_of_text(document)}));
}

void customer_claim_group(struct customer *c)
{
    c->then = create_namesake;
    create_namesake(c, nullptr);
}

/* Groups come to contain each other, and themselves. */
void customer_change_member(struct customer *c)
{
    uint8_t members[32];
    struct writer out = writer_of(members, sizeof(members));
    struct row group = {TABLE_GROUPS,
                        .group = {c->directory.number, .id = customer_any_id(c, ITEM_GROUP)}};
    enum item_type type = CHANCE(3) ? ITEM_USER : ITEM_GROUP;
    uint64_t previous = 0, ref = ref_of(type, customer_any_id(c, type));
    struct row link = {TABLE_MEMBERS,
                       .member = {c->directory.number, group.group.id, .member = ref}};
    put_u8(&out, MEMBERS_AMEND);
    member_change_put(&out, &previous, (struct member_change){ref, view_get(c->view, &link)});
    if (view_get(c->view, &group))
        customer_submit(c, COMMAND(USERS_SCIM, .scim = {SCIM_REPLACE, ITEM_GROUP, group.group.id,
                                                        group.group.document, writer_bytes(&out)}));
    else
        customer_write_group(c);
}

static void remove_next(struct customer *c, const struct users_answer *answer)
{
    (void)answer;
    c->then = --c->leavers > 0 ? remove_next : nullptr;
    customer_submit(c, COMMAND(USERS_SCIM, .scim = {SCIM_DELETE, ITEM_USER, .id = c->leaver++}));
}

void customer_remove_many(struct customer *c)
{
    struct row first = row_of_directory(TABLE_USERS, c->directory.number);
    struct users_admin dismissal = {ADMIN_CHANGE,
                                    {ADMIN_DIRECTORY, ADMIN_BIT(ADMIN_DIRECTORY_mass_removal),
                                     .directory.name = service_name(c->name)}};
    if (directory_profile(c->view, c->directory.number).mass_users != 0) {
        customer_submit(c, COMMAND(USERS_ADMIN, .admin = dismissal));
    } else if (search_count_by(c->view, c->directory.number, ACTIVITY_ACTIVE) >= 10 &&
               view_find_from(c->view, &first, 1)) {
        c->leaver = first.user.id;
        c->leavers = 9 + service_below(20);
        remove_next(c, nullptr);
    }
}

static void keep_id(struct customer *c, const struct users_answer *answer)
{
    uint8_t encoded[USERS_COMMAND_BYTES_MAX];
    struct writer out = writer_of(encoded, sizeof(encoded));
    uint64_t id = ref_id(answer->scim_done.ref) + 1;
    users_command_put(&out, &COMMAND(USERS_CREATE, .create = {{.name = bytes_of_text(c->mark)}}));
    if (id <= c->directory.last_id + 3)
        customer_submit(c, COMMAND(USERS_KEEP, .keep = {id, writer_bytes(&out)}));
}

void customer_import_user(struct customer *c)
{
    c->then = keep_id;
    customer_submit(
        c, COMMAND(USERS_RESERVE, .reserve = {ref_of(ITEM_USER, c->directory.last_id + 3)}));
}

/* A link may read only past events, so it counts as an intruder if it follows new ones. */
static void read_events_by_link(struct customer *c, const struct users_answer *answer)
{
    (void)answer;
    struct call_follow follow = {.consistency = CALL_LINEARIZABLE, .scim = true, .scope = c->scope};
    c->is_intruder = CHANCE(3);
    follow.events.order = c->is_intruder ? EVENTS_ASCENDING : EVENTS_DESCENDING;
    customer_ask(c, (struct call){CALL_FOLLOW, .follow = follow});
}

/* Only this directory's users can have the email, so no answer may show another's mark. The word
 * `mark` finds every deleted user. */
void customer_find_person(struct customer *c)
{
    struct writer packed = writer_of(c->whole, sizeof(c->whole));
    struct call_list ask = {.consistency = CHANCE(2) ? CALL_STALE : CALL_LINEARIZABLE};
    snprintf(c->mark, sizeof(c->mark), "mark-%u-%u@example.org", c->name,
             (unsigned)service_below(4));
    if (CHANCE(2)) {
        ask.by = CALL_BY_PERSON;
        ask.text = bytes_of_text(CHANCE(2) ? c->mark : "mark");
        ask.scope = c->scope;
    } else {
        overview_query_put(&packed, &(struct overview_query){ADMIN_DIRECTORY, TOKEN_ADMIN,
                                                             .search = bytes_of_text(c->mark),
                                                             .seeks_person = true});
        ask.by = CALL_BY_OVERVIEW;
        ask.text = writer_bytes(&packed);
        ask.limit = 2;
        c->is_intruder = false;
    }
    customer_ask(c, (struct call){CALL_LIST, .list = ask});
}

void customer_read_directory(struct customer *c)
{
    if (CHANCE(20)) {
        c->then = read_events_by_link;
        customer_add_link(c, true);
        return;
    }
    uint8_t consistency = CHANCE(2) ? CALL_STALE : CALL_LINEARIZABLE;
    bool scim = !CHANCE(3);
    uint8_t by = CHANCE(3) ? CALL_BY_REFUSALS : CHANCE(4) ? CALL_BY_SIGN_INS : CALL_BY_ID;
    uint64_t after = CHANCE(2) ? 0 : c->view->index;
    uint32_t wait_ms = CHANCE(4) ? 200 : 0;
    uint8_t order = scim && CHANCE(2) ? EVENTS_ASCENDING : 0;
    const struct call calls[] = {
        {CALL_QUERY, .query = {.consistency = consistency,
                               .types = 3,
                               .links = 3,
                               .limit = 1000,
                               .scope = c->scope}},
        {CALL_LIST, .list = {.consistency = consistency,
                             .by = by,
                             .count = by == CALL_BY_REFUSALS && CHANCE(2),
                             .scope = c->scope}},
        {CALL_FOLLOW, .follow = {.after = after,
                                 .consistency = consistency,
                                 .wait_ms = wait_ms,
                                 .scim = scim,
                                 .events.order = order,
                                 .scope = c->scope}},
        {CALL_FOLLOW,
         .follow = {.consistency = consistency,
                    .scim = true,
                    .events = {EVENTS_DESCENDING, .filter = {1, c->view->counters.time_ms, "idp"}},
                    .scope = c->scope}},
        {CALL_LIST, .list = {.consistency = consistency,
                             .limit = 100,
                             .by = CALL_BY_AUDIT_DESCENDING,
                             .after = UINT64_MAX,
                             .text = service_name(c->name),
                             .scope = c->scope}},
        {CALL_LIST, /* GET /delivery */
         .list =
             {.consistency = consistency, .by = CALL_BY_WEBHOOKS, .count = 1, .scope = c->scope}},
        {CALL_AUTHORIZE, .authorize = {.role = TOKEN_READ, .scope = c->scope}}};
    customer_ask(c, calls[service_below(ARRAY_LEN(calls))]);
}
