/* The operations that administer directories and their tokens. */
#include "raft/directory/protocol/overview.h"
#include "tests/sim/service/causes/causes.h"
#include "tests/sim/service/customers/customer.h"
#include "tests/sim/service/holders.h"

#include <stdio.h>
#include <string.h>

#define LOADED_USERS  11u
#define LOADED_GROUPS 5u

static void draw_settings(struct admin_object *wanted)
{
    wanted->directory.match = CHANCE(6) ? 0 : MATCH_EXTERNAL_ID;
    wanted->directory.leavers_lose_groups = CHANCE(2);
    wanted->directory.rehearses = CHANCE(2);
    wanted->sets |= CHANCE(2) ? ADMIN_BIT(ADMIN_DIRECTORY_match)
                              : ADMIN_BIT(ADMIN_DIRECTORY_leavers_lose_groups);
    wanted->sets |= ADMIN_BIT(ADMIN_DIRECTORY_rehearses);
}

static void draw_checks_sign_ins(struct admin_object *wanted)
{
    wanted->directory.skips_sign_ins = CHANCE(2);
    wanted->sets |= ADMIN_BIT(ADMIN_DIRECTORY_skips_sign_ins);
}

static void draw_manager_by(struct admin_object *wanted)
{
    wanted->directory.manager_by = service_below(MANAGER_BY_EMPLOYEE_NUMBER + 1);
    wanted->sets |= ADMIN_BIT(ADMIN_DIRECTORY_manager_by);
}

/* `default` stays as it is, as in change_directory. */
void customer_change_settings(struct customer *c)
{
    struct admin_object wanted = {ADMIN_DIRECTORY, .directory.name = service_name(c->name)};
    draw_settings(&wanted);
    if (CHANCE(2)) {
        wanted.directory.provider = bytes_of_text(CHANCE(3) ? "" : c->mark);
        wanted.sets |= ADMIN_BIT(ADMIN_DIRECTORY_provider);
        if (CHANCE(2))
            draw_checks_sign_ins(&wanted);
        if (CHANCE(3))
            draw_manager_by(&wanted);
    }
    uint8_t seen[8];
    struct writer tag = writer_of(seen, sizeof(seen));
    struct users_command command = COMMAND(USERS_ADMIN, .admin = {ADMIN_CHANGE, wanted});
    put_u64(&tag, CHANCE(2) ? c->view->index : c->directory.created);
    if (CHANCE(2))
        command.if_match = (struct condition){.kind = CONDITION_LIST, .tags = writer_bytes(&tag)};
    if (c->name != 0)
        customer_submit(c, command);
}

static void finish_load(struct customer *c, const struct users_answer *answer)
{
    (void)answer;
    c->load.finishes = 1;
    struct users_command command = COMMAND(USERS_LOAD, .load = c->load);
    if (c->loaded_roles.len > 0 && CHANCE(2)) {
        released_upgrade(&command);
        command.admin.wanted.directory.default_role = customer_any_role();
    }
    if (c->loads_settings) {
        released_upgrade(&command);
        command.admin.wanted.directory.backup_ms = CHANCE(2) ? c->view->counters.time_ms : 0;
        draw_settings(&command.admin.wanted);
        draw_checks_sign_ins(&command.admin.wanted);
        draw_manager_by(&command.admin.wanted);
        command.admin.wanted.directory.never_live =
            command.admin.wanted.directory.rehearses != 0 && CHANCE(2);
    }
    customer_submit(c, command);
}

static void pack_row(struct customer *c, struct writer *out, struct row row)
{
    uint8_t stored[1280];
    struct writer key = writer_of(stored, 64), value = writer_of(stored + 64, sizeof(stored) - 64);
    row_key_put(&key, &row, ROW_WHOLE_KEY);
    row_value_put(&value, &row);
    put_bytes(out, writer_bytes(&key));
    put_bytes(out, writer_bytes(&value));
    c->load.digest += map_row_hash(writer_bytes(&key), writer_bytes(&value));
}

/* Each group has one user, and a quarter of all groups. */
static void pack_groups(struct customer *c, struct writer *out)
{
    for (uint64_t id = 1; id <= LOADED_GROUPS; id++) {
        char document[96];
        snprintf(document, sizeof(document), "{\"displayName\":\"%s-%u\"}", c->mark, (unsigned)id);
        pack_row(
            c, out,
            (struct row){TABLE_GROUPS, .group = {.id = id, .document = bytes_of_text(document)}});
    }
    for (uint64_t id = 1; id <= LOADED_GROUPS; id++) {
        struct row link = {TABLE_MEMBERS, .member = {.group = id, .member = ref_of(ITEM_USER, id)}};
        pack_row(c, out, link);
        for (uint64_t inner = 1; inner <= LOADED_GROUPS; inner++) {
            link.member.member = ref_of(ITEM_GROUP, inner);
            if (CHANCE(4))
                pack_row(c, out, link);
        }
        if (c->loaded_roles.len > 0 && CHANCE(3))
            pack_row(c, out,
                     (struct row){TABLE_MAPPINGS, .mapping = {0, id, .roles = c->loaded_roles}});
    }
}

/* The own roles get slots in all words of a mask. One more user has a title. */
static void pack_choices(struct customer *c, struct writer *out)
{
    char document[96];
    snprintf(document, sizeof(document), "{\"userName\":\"%s\",\"title\":\"nurse\"}", c->mark);
    pack_row(c, out,
             (struct row){TABLE_USERS, .user = {.id = LOADED_USERS + 1,
                                                .name = bytes_of_text(c->mark),
                                                .document = bytes_of_text(document)}});
    uint64_t slot = service_below(OWN_ROLES_MAX);
    for (uint64_t role = 1; role <= c->loaded_own; role *= 2, slot += 64)
        if ((c->loaded_own & role) != 0)
            pack_row(c, out,
                     (struct row){TABLE_OWN_ROLES,
                                  .own_role = {.name = people_list(role),
                                               .slot = ROLES_MAX + slot % OWN_ROLES_MAX}});
    struct bytes list = customer_some_rules(c, c->loaded_own | people_set_of(c->loaded_roles));
    if (list.len > 0)
        pack_row(c, out, (struct row){TABLE_RULES, .rules.list = list});
}

static void load_rows(struct customer *c, const struct users_answer *answer)
{
    uint8_t rows[5120];
    struct writer out = writer_of(rows, sizeof(rows));
    for (uint64_t id = 1; id <= LOADED_USERS; id++) {
        struct user_row user = {.id = id, .name = bytes_of_text(c->mark)};
        if (id == LOADED_USERS) {
            user.name = bytes_of_text(CAUSES_LOADED_ANNOUNCEMENT);
            user.announcer = causes_announcer_name(ANNOUNCER_APP);
        }
        pack_row(c, &out, (struct row){TABLE_USERS, .user = user});
    }
    if (c->loaded_own != 0)
        pack_choices(c, &out);
    pack_groups(c, &out);
    for (unsigned i = 0; i < HOLDERS_DOMAINS; i++)
        if (CHANCE(2))
            pack_row(c, &out, customer_saved_domain(c, i));
    c->load.load = answer->scim_done.ref;
    c->then = finish_load;
    customer_submit(c, COMMAND(USERS_LOAD_ROWS, .load_rows = {c->load.load, writer_bytes(&out)}));
}

void customer_add_directory(struct customer *c)
{
    struct bytes name = service_name(c->name);
    bool has_settings = CHANCE(2);
    if (CHANCE(3)) {
        c->load = (struct users_load){.last_event = service_below(20),
                                      .info = {.name = name, .history_days = 1}};
        c->loaded_own = service_below(PEOPLE_APPLY) & PEOPLE_OWN;
        c->loaded_roles =
            customer_some_roles((people_known(c->view, 0) & ~PEOPLE_OWN) | c->loaded_own);
        c->loads_settings = has_settings;
        c->then = load_rows;
        customer_submit(c, COMMAND(USERS_LOAD, .load = c->load));
    } else if (has_settings) {
        struct admin_object wanted = {
            ADMIN_DIRECTORY, .directory = {.name = name, .quota_bytes = 400000, .history_days = 1}};
        draw_settings(&wanted);
        customer_submit(c, COMMAND(USERS_ADMIN, .admin = {ADMIN_CREATE, wanted}));
    } else if (CHANCE(4)) {
        customer_submit(c, COMMAND(USERS_ADD_DIRECTORY, .add_directory = {name, 400000}));
    } else {
        customer_submit(
            c, COMMAND(USERS_CONFIGURE,
                       .configure = {name, CONFIGURE_CREATE | CONFIGURE_QUOTA | CONFIGURE_HISTORY,
                                     400000, .history_days = 1}));
    }
}

/* `default` stays as it is, because the rules of liveness write there. A directory that has moved
 * stays frozen until it is reclaimed. */
void customer_change_directory(struct customer *c)
{
    struct bytes name = service_name(c->name);
    if (c->name == 0 ||
        (c->name == SERVICE_MOVER && (c->directory.frozen != 0 || world_now->faults.over)))
        return;
    if (c->name == SERVICE_MOVER || c->directory.frozen != 0 || CHANCE(2))
        customer_submit(c, COMMAND(USERS_CONFIGURE,
                                   .configure = {name, CONFIGURE_FROZEN | CONFIGURE_CUSTOMER_ID,
                                                 .customer_id = bytes_of_text(c->mark),
                                                 .frozen = c->directory.frozen == 0}));
    else if (CHANCE(2))
        customer_submit(c,
                        COMMAND(USERS_SET_QUOTA, .set_quota = {name, 4000u << service_below(9)}));
    else
        customer_submit(c, COMMAND(USERS_REMOVE_DIRECTORY, .remove_directory = {name}));
}

/* It is also sent for directories that are not frozen. */
void customer_reclaim_directory(struct customer *c)
{
    struct admin_object wanted = {ADMIN_DIRECTORY, .directory.name = service_name(c->name)};
    customer_submit(c, COMMAND(USERS_ADMIN, .admin = {ADMIN_RECLAIM, wanted}));
}

static void renew_token(struct customer *c, const struct users_answer *answer)
{
    (void)answer;
    customer_change_token(c);
}

/* It sometimes closes the directory instead. A new token then reopens it. */
void customer_release_keys(struct customer *c)
{
    struct admin_object wanted = {ADMIN_DIRECTORY, .directory.name = service_name(c->name)};
    wanted.directory.source_choice = service_below(CHOICE_DISCONNECT + 1);
    wanted.directory.is_of_ctl = CHANCE(2);
    c->then = renew_token;
    if (c->name != 0 && CHANCE(3))
        customer_submit(
            c, COMMAND(USERS_ADMIN,
                       .admin = {ADMIN_CLOSE,
                                 {ADMIN_DIRECTORY, .directory.name = service_name(c->name)}}));
    else if (c->name != 0)
        customer_submit(c, COMMAND(USERS_ADMIN, .admin = {ADMIN_RELEASE, wanted}));
}

static void use_token(struct customer *c, const struct users_answer *answer)
{
    if (answer->kind != USERS_OBJECT ||
        !bytes_equal(answer->object.now.token.directory, service_name(c->name)))
        return;
    ALL->token[c->name] = answer->object.now.token.id;
    memcpy(ALL->hash[c->name], c->fresh, TOKEN_HASH_BYTES);
}

void customer_change_token(struct customer *c)
{
    uint64_t expires_ms = CHANCE(2) ? c->view->counters.time_ms + UINT64_C(15) * 86400000 : 0;
    struct bytes hash = ledger_hash(++ALL->serial, c->fresh);
    uint64_t token = ALL->token[c->name];
    c->then = use_token;
    if (token != 0 && CHANCE(3))
        customer_submit(c, COMMAND(USERS_EXCHANGE, .exchange = {token, hash},
                                   .scope.token = bytes_of(ALL->hash[c->name], TOKEN_HASH_BYTES)));
    else if (token != 0 && CHANCE(4))
        customer_submit(c, COMMAND(USERS_REVOKE_TOKEN, .revoke_token = {token}));
    else
        customer_submit(c, COMMAND(USERS_ADD_TOKEN, .keyed = true, .key.id = customer_new_id(),
                                   .add_token = {bytes_of_text("idp"), TOKEN_WRITE,
                                                 service_name(c->name), expires_ms, hash}));
}

void customer_list_objects(struct customer *c)
{
    struct writer like = writer_of(c->whole, sizeof(c->whole));
    struct bytes name = service_name(c->name);
    put_admin_object(&like, CHANCE(2)
                                ? (struct admin_object){ADMIN_TOKEN, .token.directory = name}
                                : (struct admin_object){ADMIN_DIRECTORY, .directory.name = name});
    c->is_intruder = false;
    customer_ask(c, (struct call){CALL_LIST, .list = {.consistency = CALL_STALE,
                                                      .by = CALL_BY_FIELDS,
                                                      .text = writer_bytes(&like)}});
}

void customer_save_directory(struct customer *c)
{
    c->is_intruder = false;
    customer_ask(c, (struct call){CALL_BACKUP, .backup.directory = service_name(c->name)});
}

void customer_read_overview(struct customer *c)
{
    struct writer text = writer_of(c->whole, sizeof(c->whole));
    struct overview_query query = {.role = TOKEN_ADMIN, .search = service_name(c->name)};
    query.type = CHANCE(2) ? ADMIN_TOKEN : ADMIN_DIRECTORY;
    char own[24]; /* The name firm1 would also find the customer_id of firm10. */
    snprintf(own, sizeof(own), "mark-%u-", c->name);
    if (query.type == ADMIN_DIRECTORY)
        query.search = bytes_of_text(own);
    query.only_marked = CHANCE(3);
    overview_query_put(&text, &query);
    c->is_intruder = false;
    customer_ask(c, (struct call){CALL_LIST, .list = {.consistency = CALL_STALE,
                                                      .limit = 2,
                                                      .by = CALL_BY_OVERVIEW,
                                                      .text = writer_bytes(&text)}});
}

void customer_scrape(struct customer *c)
{
    c->is_intruder = false;
    customer_ask(c, (struct call){.kind = CALL_METRICS});
}
