/* Roles and mappings in the state. tests/e2e/api/catalogue_test.py has their routes. */
#include "raft/directory/cost.h"
#include "raft/directory/protocol/mapping.h"
#include "tests/unit/raft/directory/history/events_support.h"

#include <errno.h>
#include <stdio.h>

static enum users_answer_kind role(uint8_t verb, const char *name)
{
    return RUN(&s, USERS_ADMIN, admin, verb, {ADMIN_ROLE, .role.name = T(name)}).kind;
}

static struct users_command mapping(uint64_t group, const char *roles)
{
    return (struct users_command){
        .scope.directory = T("acme"),
        .kind = USERS_ADMIN,
        .admin = {ADMIN_PUT, {ADMIN_MAPPING, .mapping = {group, .roles = T(roles)}}}};
}

static void add_group(unsigned number)
{
    char document[32];
    snprintf(document, sizeof(document), "{\"displayName\":\"%u\"}", number);
    must(RUN(&s, USERS_SCIM, scim, SCIM_CREATE, ITEM_GROUP, .change = T(document)).kind ==
         USERS_SCIM_DONE);
}

static void setup(void)
{
    begin(FORMAT_ADMIN, 0);
    add_group(1);
    must(role(ADMIN_CREATE, "a") == USERS_OBJECT);
}

TestSuite(catalogue, .init = setup, .fini = end, .timeout = 120);

Test(catalogue, a_list_is_sorted_and_has_each_name_once)
{
    static const char *const invalid[] = {" ", "a ", " a", "a  b", "b a", "a a", "A", "-a"};
    struct writer list = room(64);
    for (struct bytes rest = T("m b z ab a m zz a"), name; role_list_next(&rest, &name);)
        role_list_add(&list, name);
    must(bytes_equal(writer_bytes(&list), T("a ab b m z zz")));
    for (size_t i = 0; i < ARRAY_LEN(invalid); i++)
        cr_assert(run(&s, mapping(1, invalid[i])).kind == USERS_REJECTED, "row %zu", i);
}

Test(catalogue, conditions_count_only_in_a_command_that_older_nodes_cannot_decode)
{
    struct users_command command = mapping(1, "a");
    command.if_none_match.kind = CONDITION_ANY;
    must(run(&s, command).kind == USERS_DONE && run(&s, command).kind == USERS_DONE);
    command.admin.wanted.mapping.is_conditional = 1;
    state_skip(s.state, s.view->index + 1, FORMAT_FILES);
    must(run(&s, command).kind == USERS_REJECTED);
    state_skip(s.state, s.view->index + 1, FORMAT_DEFAULTS);
    struct users_answer answer = run(&s, command);
    must(answer.kind == USERS_CONDITION_FAILED &&
         answer.condition_failed.etag == mapping_etag(T("a")));
}

Test(catalogue, only_a_mapping_with_roles_is_a_choice_and_it_stays_one)
{
    must(run(&s, mapping(1, "")).kind == USERS_DONE);
    must(run(&s, mapping(1, "a b")).kind == USERS_ROLE_FAULT);
    must(directory_profile(s.view, 1).has_roles == 0);
    must(run(&s, mapping(1, "a")).kind == USERS_DONE && run(&s, mapping(1, "")).kind == USERS_DONE);
    must(directory_profile(s.view, 1).has_roles == 1 && rows_in(&s, TABLE_MAPPINGS) == 0);
}

Test(catalogue, a_deleted_directory_uses_no_role_even_before_it_is_swept)
{
    must(run(&s, mapping(1, "a")).kind == USERS_DONE &&
         role(ADMIN_DELETE, "a") == USERS_ROLE_FAULT);
    must(RUN(&s, USERS_REMOVE_DIRECTORY, remove_directory, T("acme")).kind == USERS_DONE);
    must(role(ADMIN_DELETE, "a") == USERS_DONE && rows_in(&s, TABLE_MAPPINGS) == 1);
}

Test(catalogue, a_full_directory_can_still_change_its_mappings, .description = "slow")
{
    for (unsigned id = 1; id <= MAPPINGS_MAX; id++) {
        must(run(&s, mapping(id, "a")).kind == USERS_DONE);
        add_group(id + 1);
    }
    must(run(&s, mapping(MAPPINGS_MAX + 1, "a")).kind == USERS_OVER_LIMIT);
    must(run(&s, mapping(1, "a")).kind == USERS_DONE && run(&s, mapping(1, "")).kind == USERS_DONE);
    must(run(&s, mapping(MAPPINGS_MAX + 1, "a")).kind == USERS_DONE);
}

Test(catalogue, a_mapping_counts_for_its_directory_and_delays_only_its_reads)
{
    struct users_command command = mapping(1, "a");
    struct fsm_cost cost = cost_of(s.view, &command);
    struct writer out = room(128);
    users_command_put(&out, &command);
    must(bytes_equal(T(cost.account), T("acme")));
    must(search_is_concerned(s.view, T("acme"), GROUP(1), writer_bytes(&out)));
    must(!search_is_concerned(s.view, T("default"), 0, writer_bytes(&out)));
}

Test(catalogue, a_default_role_or_a_load_delays_only_the_reads_of_its_directory)
{
    for (unsigned loads = 0; loads <= 1; loads++) {
        struct users_command command = {
            .kind = USERS_ADMIN,
            .admin = {loads ? ADMIN_LOAD : ADMIN_CHANGE,
                      {ADMIN_DIRECTORY, .directory = {T("acme"), .default_role = T("a")}}}};
        struct writer out = room(128);
        users_command_put(&out, &command);
        must(search_is_concerned(s.view, T("acme"), GROUP(1), writer_bytes(&out)));
        must(!search_is_concerned(s.view, T(""), 0, writer_bytes(&out)));
    }
}

Test(catalogue, a_stored_role_needs_a_slot_of_its_own)
{
    struct state *state = state_new(STATE_ANSWERS_MAX);
    must(state_load(state, &(struct row){TABLE_ROLES, .role = {T("a"), .slot = 63}}) == 0);
    for (uint64_t slot = 63; slot <= 64; slot++)
        must(state_load(state, &(struct row){TABLE_ROLES, .role = {T("b"), .slot = slot}}) ==
             -EBADMSG);
    state_free(state);
}

static struct bytes key_of_first_mapping(void)
{
    struct admin_walk walk = {.like = {ADMIN_MAPPING, .mapping.directory = 1}};
    struct admin_object first;
    must(admin_next(s.view, &walk, &first));
    return first.mapping.group_key;
}

Test(catalogue, a_mapping_shows_the_key_of_its_group_from_format_7_on)
{
    (void)RUN(&s, USERS_SCIM, scim, SCIM_REPLACE, ITEM_GROUP, 1,
              .change = quoted("{'displayName':'Sales','externalId':'s1'}"));
    must(run(&s, mapping(1, "a")).kind == USERS_DONE && key_of_first_mapping().len == 0);
    state_skip(s.state, s.view->index + 1, FORMAT_SUPPORT);
    must(bytes_equal(key_of_first_mapping(), T("s1")));
}
