/* The operations on roles, mappings and rules, and the reads that show roles. */
#include "raft/directory/protocol/login.h"
#include "raft/directory/store/links.h"
#include "raft/directory/protocol/mapping.h"
#include "raft/directory/roles/roles.h"
#include "tests/sim/service/customers/customer.h"

#include <stdio.h>

static uint64_t one_of(uint64_t roles)
{
    uint64_t role = 0;
    while (role == 0)
        role = roles & UINT64_C(1) << service_below(PEOPLE_ROLES);
    return role;
}

struct bytes customer_any_role(void)
{
    return people_list(one_of(~PEOPLE_OWN));
}

/* Roles are created in any order, and a new one takes the slot of a deleted one. */
void customer_change_catalogue(struct customer *c)
{
    struct row row = {TABLE_ROLES, .role.name = customer_any_role()};
    struct users_admin admin = {ADMIN_CREATE, {ADMIN_ROLE, .role.name = row.role.name}};
    if (view_get(c->view, &row))
        admin.verb = CHANCE(2) ? ADMIN_CHANGE : ADMIN_DELETE;
    if (admin.verb != ADMIN_DELETE)
        admin.wanted.role.description = customer_any_role();
    customer_submit(c, COMMAND(USERS_ADMIN, .admin = admin));
}

/* All directories use the same names. */
void customer_change_own_role(struct customer *c)
{
    uint64_t role = one_of(PEOPLE_OWN);
    struct users_admin admin = {ADMIN_CREATE, {ADMIN_OWN_ROLE, .own_role.name = people_list(role)}};
    if (((people_known(c->view, c->directory.number) & role) != 0) != CHANCE(10))
        admin.verb = CHANCE(3) ? ADMIN_CHANGE : ADMIN_DELETE;
    if (admin.verb == ADMIN_DELETE)
        admin.wanted.own_role.unmap = !CHANCE(3);
    else
        admin.wanted.own_role.description = bytes_of_text(c->mark);
    customer_submit(c, COMMAND(USERS_ADMIN, .admin = admin));
}

/* Most of these sets have only known roles. */
struct bytes customer_some_roles(uint64_t known)
{
    uint64_t roles = 0;
    for (uint64_t bit = 1; bit < 1u << PEOPLE_ROLES; bit *= 2)
        if (CHANCE((known & bit) != 0 ? 2 : 40))
            roles |= bit;
    return people_list(roles);
}

struct bytes customer_some_rules(struct customer *c, uint64_t roles)
{
    struct writer out = writer_of(c->rules, sizeof(c->rules));
    unsigned first = (unsigned)service_below(CHOICES_RULES);
    for (unsigned i = 0; i < CHOICES_RULES && roles != 0; i++) {
        struct role_rule rule = choices_rule((first + i) % CHOICES_RULES);
        uint64_t role = one_of(roles);
        rule.roles = people_list(role | one_of(roles));
        if (CHANCE(3))
            put_role_rule(&out, rule);
    }
    return writer_bytes(&out);
}

static void put_mapping(struct customer *c, const struct users_answer *answer)
{
    (void)answer;
    struct users_command command = COMMAND(USERS_ADMIN, .admin = c->mapping);
    if (c->mapping.wanted.type == ADMIN_MAPPING && c->mapping.wanted.mapping.is_conditional != 0) {
        command.if_match = c->if_match;
        command.if_none_match = c->if_none_match;
    }
    customer_submit(c, command);
}

void customer_add_link(struct customer *c, bool may_map)
{
    c->scope.token = ledger_hash(++ALL->serial, c->hash);
    struct admin_token link = {.name = bytes_of_text("link"),
                               .role = TOKEN_SETUP,
                               .directory = service_name(c->name),
                               .may_map = may_map,
                               .hash = c->scope.token};
    customer_submit(c, COMMAND(USERS_ADMIN, .keyed = true, .key.id = customer_new_id(),
                               .admin = {ADMIN_CREATE, {ADMIN_TOKEN, .token = link}}));
}

/* An administrator or a new link maps. A provider's token counts as an intruder. */
static void submit_mapping(struct customer *c)
{
    c->is_intruder = c->scope.token.len > 0;
    if (!c->is_intruder || CHANCE(4)) {
        put_mapping(c, nullptr);
        return;
    }
    c->then = put_mapping;
    customer_add_link(c, true);
}

/* Most conditions are those that a page would send, and fail only if another write comes first. */
static void choose_conditions(struct customer *c, uint64_t group)
{
    struct bytes roles = roles_of_mapping(c->view, c->directory.number, group);
    struct writer tag = writer_of(c->tag, sizeof(c->tag));
    put_u64(&tag, mapping_etag(CHANCE(4) ? people_list(one_of(UINT64_MAX)) : roles));
    struct condition listed = {CONDITION_LIST, writer_bytes(&tag)}, any = {.kind = CONDITION_ANY};
    c->if_match = c->if_none_match = (struct condition){.kind = CONDITION_NONE};
    if ((roles.len > 0) != CHANCE(6))
        c->if_match = CHANCE(6) ? any : listed;
    else
        c->if_none_match = CHANCE(6) ? listed : any;
}

void customer_map_group(struct customer *c)
{
    struct admin_mapping wanted = {.group = customer_any_id(c, ITEM_GROUP)};
    uint64_t known = people_known(c->view, c->directory.number);
    wanted.roles = CHANCE(4) ? people_list(0) : customer_some_roles(known);
    wanted.is_conditional = CHANCE(3);
    choose_conditions(c, wanted.group);
    c->mapping = (struct users_admin){wanted.roles.len > 0 ? ADMIN_PUT : ADMIN_DELETE,
                                      {ADMIN_MAPPING, .mapping = wanted}};
    submit_mapping(c);
}

void customer_replace_rules(struct customer *c)
{
    uint64_t roles = people_known(c->view, c->directory.number) | (CHANCE(10) ? PEOPLE_OWN : 0);
    struct bytes list = customer_some_rules(c, CHANCE(8) ? 0 : roles);
    c->mapping = (struct users_admin){ADMIN_PUT, {ADMIN_RULE, .rule.list = list}};
    submit_mapping(c);
}

/* Creates a group with the key "team", or gives that key to the group with this id. */
static void write_team(struct customer *c, uint64_t id)
{
    char document[96];
    snprintf(document, sizeof(document), "{\"displayName\":\"%s\",\"externalId\":\"team\"}",
             c->mark);
    customer_submit(c,
                    COMMAND(USERS_SCIM, .scim = {id != 0 ? SCIM_REPLACE : SCIM_CREATE, ITEM_GROUP,
                                                 id, .change = bytes_of_text(document)}));
}

static void create_team(struct customer *c, const struct users_answer *answer)
{
    (void)answer;
    write_team(c, 0);
}

static void delete_team(struct customer *c, const struct users_answer *answer)
{
    (void)answer;
    c->then = CHANCE(3) ? nullptr : create_team;
    customer_submit(c, COMMAND(USERS_SCIM, .scim = {SCIM_DELETE, ITEM_GROUP, .id = c->leaver}));
}

/* A mapped group gets a key, is deleted, and mostly comes back. */
void customer_reassign_group(struct customer *c)
{
    struct row row = row_of_directory(TABLE_MAPPINGS, c->directory.number);
    if (!view_find_from(c->view, &row, 1)) {
        customer_map_group(c);
        return;
    }
    c->leaver = row.mapping.group;
    c->then = delete_team;
    write_team(c, c->leaver);
}

static void write_other_members(struct customer *c, const struct users_answer *answer)
{
    uint8_t members[128];
    struct writer out = writer_of(members, sizeof(members));
    (void)answer;
    put_u8(&out, MEMBERS_REPLACE);
    for (uint64_t id = 1, previous = 0; id <= 24; id += 1 + service_below(6))
        member_change_put(&out, &previous, (struct member_change){ref_of(ITEM_USER, id), false});
    customer_submit(c, COMMAND(USERS_SCIM, .scim = {SCIM_PATCH, ITEM_GROUP, c->leaver,
                                                    .members = writer_bytes(&out)}));
}

static void write_new_key(struct customer *c, const struct users_answer *answer)
{
    char document[128];
    c->then = answer == nullptr ? write_new_key : write_other_members;
    snprintf(document, sizeof(document), "{\"displayName\":\"%s\",\"externalId\":\"k%u\"}", c->mark,
             (unsigned)++ALL->serial);
    customer_submit(c, COMMAND(USERS_SCIM, .scim = {SCIM_REPLACE, ITEM_GROUP, c->leaver,
                                                    .change = bytes_of_text(document)}));
}

/* A mapped group, or a group within it, gets a key, which may be its first. Then it gets another
 * key and other members. */
void customer_replace_group(struct customer *c)
{
    struct row row = row_of_directory(TABLE_MAPPINGS, c->directory.number);
    if (!view_find_from(c->view, &row, 1)) {
        customer_map_group(c);
        return;
    }
    uint64_t inner = links_subgroups_next(c->view, c->directory.number, row.mapping.group, 0);
    c->leaver = inner != 0 && CHANCE(3) ? inner : row.mapping.group;
    write_new_key(c, nullptr);
}

void customer_set_default_role(struct customer *c)
{
    struct admin_object wanted = {ADMIN_DIRECTORY, ADMIN_BIT(ADMIN_DIRECTORY_default_role),
                                  .directory.name = service_name(c->name)};
    if (!CHANCE(3))
        wanted.directory.default_role = customer_any_role();
    customer_submit(c, COMMAND(USERS_ADMIN, .admin = {ADMIN_CHANGE, wanted}));
}

void customer_read_people(struct customer *c)
{
    struct writer text = writer_of(c->whole, sizeof(c->whole));
    struct call_list list = {.consistency = CHANCE(2) ? CALL_STALE : CALL_LINEARIZABLE,
                             .by = CALL_BY_ID,
                             .scope = c->scope};
    if (CHANCE(3)) {
        list.by = CALL_BY_LOGIN;
        put_u8(&text, LOGIN_ID);
        put_decimal(&text, customer_any_id(c, ITEM_USER));
    } else if (CHANCE(3)) {
        list.by = CHANCE(2) ? CALL_BY_ACCESS : CALL_BY_VALUES;
        list.limit = 1000;
        put_raw(&text, list.by == CALL_BY_VALUES ? bytes_of_text("roles.value")
                                                 : people_list(CHANCE(2) ? one_of(UINT64_MAX) : 0));
    } else if (CHANCE(4)) {
        list.by = CALL_BY_PROFILES;
        list.limit = 1000;
        list.after_by = (uint8_t)service_below(MANAGER_BY_EMPLOYEE_NUMBER + 2);
        put_text(&text, "title,manager,badge");
    } else if (CHANCE(3)) {
        list.by = CALL_BY_GROUPS;
        put_raw(&text, bytes_of_text("ARK"));
    } else if (CHANCE(2)) {
        static const enum admin_type types[] = {ADMIN_MAPPING, ADMIN_MAPPING, ADMIN_OWN_ROLE,
                                                ADMIN_RULE, ADMIN_REPORT};
        list.by = CALL_BY_FIELDS;
        list.activity = CHANCE(2) ? ACTIVITY_ACTIVE : ACTIVITY_ANY;
        put_admin_object(&text, admin_empty(types[service_below(ARRAY_LEN(types))]));
    } else {
        list.activity = CHANCE(2) ? ACTIVITY_ACTIVE : ACTIVITY_INACTIVE;
    }
    list.text = writer_bytes(&text);
    customer_ask(c, (struct call){CALL_LIST, .list = list});
}
