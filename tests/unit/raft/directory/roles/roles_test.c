/* The work that roles take in large and odd graphs, and what the model does not cover. */
#include "raft/directory/roles/roles.h"

#include "raft/directory/cost.h"
#include "tests/unit/raft/directory/history/events_support.h"
#include "tests/unit/raft/directory/scim/people_support.h"

#define ADMIN(...) ((struct users_command){.kind = USERS_ADMIN, .admin = {__VA_ARGS__}})

static void add_role(const char *name)
{
    must(run(&s, ADMIN(ADMIN_CREATE, {ADMIN_ROLE, .role.name = T(name)})).kind == USERS_OBJECT);
}

static void begin_with_a_role(void)
{
    begin(FORMAT_ADMIN, 0);
    add_role("admin");
}

TestSuite(user_roles, .init = begin_with_a_role, .fini = end, .timeout = 300);

static struct users_command mapping(uint64_t id, const char *roles)
{
    return ADMIN(roles[0] != 0 ? ADMIN_PUT : ADMIN_DELETE,
                 {ADMIN_MAPPING, .mapping = {.group = id, .roles = T(roles)}});
}

/* Adds the users or groups from `first` to `last` to a group, or removes them. */
static struct users_command linking(uint64_t id, uint64_t first, uint64_t last, bool remove)
{
    static uint8_t buffer[1u << 16];
    struct writer out = writer_of(buffer, sizeof(buffer));
    put_u8(&out, MEMBERS_AMEND);
    for (uint64_t ref = first, previous = 0; ref <= last; ref += 2)
        member_change_put(&out, &previous, (struct member_change){ref, remove});
    return group_command(SCIM_PATCH, id, writer_bytes(&out));
}

static void populate(unsigned users, unsigned groups)
{
    for (unsigned id = 1; id <= users; id++)
        must(is_created(add_user(&s, "Ann", ""), id));
    for (unsigned id = 1; id <= groups; id++)
        write_group(SCIM_CREATE, id, T(""));
}

/* Applies a command that must make so many events in short slices, and that must not look cheap to
 * the leader unless it is. Returns its work in microseconds. */
static uint64_t work_of(struct users_command command, uint64_t events)
{
    uint64_t sequence = directory_of(&s, "acme").last_event, index = s.view->index + 1;
    command.scope.directory = T("acme");
    struct users_request request = {request_id_of(~index), s.time_ms, .command = command};
    struct users_answer answer;
    uint64_t expected = cost_of(s.view, &command).work, first = work_meter;
    for (bool is_done = false; !is_done;) {
        uint64_t before = work_meter;
        is_done = state_apply_slice(s.state, index, &request, WORK_MS, &answer);
        must(work_meter - before < 2 * WORK_MS);
    }
    uint64_t work = work_meter - first;
    must(answer.kind == USERS_SCIM_DONE || answer.kind == USERS_DONE ||
         answer.kind == USERS_OBJECT);
    must(work < 2 * expected + WORK_MS);
    must(directory_of(&s, "acme").last_event == sequence + events);
    return work / WORK_US;
}

static uint64_t toggle(uint64_t id, uint64_t ref, bool remove, uint64_t changed_users)
{
    return work_of(linking(id, ref, ref, remove), 1 + changed_users);
}

Test(user_roles, a_long_ring_takes_linear_work, .description = "slow")
{
    const uint64_t count = 20000;
    populate(1, (unsigned)count);
    for (uint64_t id = 2; id <= count; id++)
        (void)toggle(id, GROUP(id < count ? id + 1 : 2), false, 0);
    (void)toggle(count, USER(1), false, 0);
    (void)work_of(mapping(1, "admin"), 1);
    cr_assert(lt(u64, toggle(1, GROUP(2), false, 1), 10 * count));
    cr_assert(lt(u64, toggle(1, GROUP(2), true, 1), 10 * count));
    cr_assert(eq(u64, rows_in(&s, TABLE_MASKS), 1));
}

Test(user_roles, dense_cycles_take_one_pass_for_all_roles, .description = "slow")
{
    const uint64_t count = 150;
    struct writer all = room(ROLE_LIST_BYTES_MAX);
    populate(1, (unsigned)count + 1);
    for (uint64_t id = 2; id <= count + 1; id++)
        (void)work_of(linking(id, GROUP(2), GROUP(count + 1), false), count);
    (void)toggle(count, USER(1), false, 0);
    (void)toggle(1, GROUP(2), false, 0);
    for (unsigned slot = 1; slot < ROLES_MAX; slot++) {
        char name[ROLE_NAME_BYTES_MAX + 1];
        (void)snprintf(name, sizeof(name), "%063u", slot);
        add_role(name);
        role_list_add(&all, T(name));
        cr_assert(lt(u64, work_of(mapping(1 + slot, name), 1), 2 * count * count));
    }
    (void)work_of(mapping(1, "admin"), 1);
    cr_assert(lt(u64, work_of(mapping(1, ""), 1), 2 * count * count));
    must(bytes_equal(event_at(directory_of(&s, "acme").last_event).roles, writer_bytes(&all)));
}

Test(user_roles, the_work_follows_the_users_that_change, .description = "slow")
{
    const uint64_t count = 20000;
    populate((unsigned)count, 3);
    (void)work_of(linking(3, USER(1), USER(count), false), count);
    (void)work_of(mapping(1, "admin"), count);
    cr_assert(lt(u64, toggle(1, GROUP(3), false, count), 10 * count));
    cr_assert(lt(u64, work_of(mapping(2, "admin"), 0), 50));
    cr_assert(lt(u64, toggle(2, GROUP(3), false, 0), 200));
    cr_assert(lt(u64, toggle(1, GROUP(3), true, 0), 200));
    cr_assert(lt(u64, toggle(3, USER(7), true, 1), 50));
    struct users_command one = linking(3, USER(7), USER(7), false);
    one.scope.directory = T("acme");
    cr_assert(lt(u64, cost_of(s.view, &one).work, 200 * WORK_US));
    cr_assert(lt(u64, work_of(one, 2), 50));
    cr_assert(lt(u64, work_of(group_command(SCIM_DELETE, 2, T("")), 2 + count), 10 * count));
    (void)work_of(ADMIN(ADMIN_CHANGE, {ADMIN_DIRECTORY, .directory = {.name = T("acme"),
                                                                      .default_role = T("admin")}}),
                  count);
}

Test(user_roles, the_groups_of_one_user_are_searched_in_slices_and_only_for_a_loss,
     .description = "slow")
{
    populate(1, 10000);
    for (uint64_t id = 2; id <= 10000; id++)
        (void)toggle(id, USER(1), false, 0);
    (void)work_of(mapping(1, "admin"), 1);
    for (uint64_t ref = USER(1); ref <= GROUP(2); ref += GROUP(2) - USER(1)) {
        cr_assert(lt(u64, toggle(1, ref, false, 1), 50));
        (void)toggle(1, ref, true, 1);
    }
}

Test(user_roles, a_directory_without_roles_follows_no_link)
{
    populate(1000, 2);
    (void)work_of(linking(2, USER(1), USER(1000), false), 1000);
    uint64_t of_user = toggle(1, USER(1), false, 0);
    cr_assert(le(u64, toggle(1, GROUP(2), false, 0), of_user + 1));
    cr_assert(eq(u64, rows_in(&s, TABLE_MASKS), 0));
}

Test(user_roles, are_lost_above_the_quota_and_their_events_stay_bounded, .description = "slow")
{
    populate(20000, 1);
    (void)work_of(linking(1, USER(1), USER(20000), false), 20000);
    (void)work_of(mapping(1, "admin"), 20000);
    (void)run(&s, ADMIN(ADMIN_CHANGE,
                        {ADMIN_DIRECTORY, .directory = {.name = T("acme"), .quota_bytes = 1}}));
    uint64_t held = view_retained_bytes(s.view, 1, TABLE_EVENTS);
    (void)work_of(mapping(1, ""), 20000);
    cr_assert(le(u64, view_retained_bytes(s.view, 1, TABLE_EVENTS), held));
}

Test(user_roles, an_event_keeps_its_names_when_a_slot_is_reused)
{
    populate(1, 1);
    (void)toggle(1, USER(1), false, 0);
    (void)work_of(mapping(1, "admin"), 1);
    (void)work_of(mapping(1, ""), 1);
    (void)work_of(ADMIN(ADMIN_DELETE, {ADMIN_ROLE, .role.name = T("admin")}), 0);
    add_role("guest");
    must(bytes_equal(event_at(4).roles, T("admin")));
    must(bytes_equal(event_at(5).previous_roles, T("admin")));
}

Test(user_roles, an_own_role_leaves_all_mappings_in_slices)
{
    struct users_command create = ADMIN(ADMIN_CREATE, {ADMIN_OWN_ROLE, .own_role.name = T("_a")});
    must(run(&s, create).kind == USERS_REJECTED);
    end();
    begin(FORMAT_EVIDENCE, 0);
    (void)work_of(create, 0);
    populate(5000, MAPPINGS_MAX);
    (void)work_of(linking(1, USER(1), USER(5000), false), 5000);
    for (unsigned id = 1; id <= MAPPINGS_MAX; id++)
        (void)work_of(mapping(id, "_a"), id == 1 ? 5000 : 0);
    (void)work_of(ADMIN(ADMIN_DELETE, {ADMIN_OWN_ROLE, .own_role = {T("_a"), .unmap = 1}}), 5000);
    must(rows_in(&s, TABLE_MAPPINGS) + rows_in(&s, TABLE_MASKS) + rows_in(&s, TABLE_OWN_ROLES) ==
         0);
}

Test(user_roles, a_load_computes_them_in_slices_and_without_events)
{
    static const enum table tables[] = {TABLE_USERS, TABLE_GROUPS, TABLE_MEMBERS, TABLE_MAPPINGS};
    struct admin_directory file = {.name = T("moved")};
    populate(3, 3);
    (void)toggle(1, USER(1), false, 0);
    (void)toggle(3, GROUP(1), false, 0);
    (void)toggle(2, USER(2), false, 0);
    (void)work_of(mapping(2, "admin"), 3);
    (void)work_of(mapping(3, "admin"), 1);
    file.load =
        run(&s, ADMIN(ADMIN_BEGIN_LOAD, {ADMIN_DIRECTORY, .directory = file})).scim_done.ref;
    struct writer rows = room(4096);
    for (size_t i = 0; i < ARRAY_LEN(tables); i++) {
        struct map_cursor cursor;
        map_seek(&cursor, &s.view->rows, view_range(s.view, &(struct row){.table = tables[i]}, 0));
        for (struct map_row row; map_next(&cursor, &row);) {
            put_bytes(&rows, row.key);
            put_bytes(&rows, row.value);
            file.digest += map_row_hash(row.key, row.value);
        }
    }
    (void)RUN(&s, USERS_LOAD_ROWS, load_rows, file.load, writer_bytes(&rows));
    struct users_request request = {
        request_id_of(1), .command = ADMIN(ADMIN_LOAD, {ADMIN_DIRECTORY, .directory = file})};
    struct users_answer answer;
    unsigned slices = 0;
    for (; !state_apply_slice(s.state, s.view->index + 1, &request, 1, &answer); slices++)
        must(rows_in(&s, TABLE_MASKS) == 5);
    must(slices > 10 && answer.kind == USERS_OBJECT && rows_in(&s, TABLE_MASKS) == 10);
    cr_assert(eq(u64, count_events((struct follower){.name = "moved"}), 1));
}

Test(user_roles, invalid_rows_do_not_load)
{
    const struct row rows[] = {
        {TABLE_RULES, .rules = {0, 0, T("")}},
        {TABLE_RULES, .rules = {0, 0, T("title")}},
        {TABLE_MASKS, .role_mask = {0, USER(1), .mask = 0}},
        {TABLE_MASKS, .role_mask = {0, GROUP(0), .mask = 1}},
        {TABLE_EVENTS, .event = {0, 1, 1, .type = EVENT_USER_ROLES_CHANGED, .roles = T("b a")}},
        {TABLE_EVENTS,
         .event = {0, 1, 1, .type = EVENT_USER_ROLES_CHANGED, .previous_roles = T("\"")}}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct state *state = state_new(64);
        cr_assert(lt(int, state_load(state, &rows[i]), 0));
        state_free(state);
    }
}

/* --- rules ------------------------------------------------------------------------------------ */

static void begin_for_rules(void)
{
    begin(FORMAT_EVIDENCE, 0);
    add_role("admin");
}

TestSuite(role_rules, .init = begin_for_rules, .fini = end, .timeout = 300);

/* Returns a command with so many rules, whose values are the numbers from 0 on. */
static struct users_command ruling(const char *attribute, unsigned count, const char *roles)
{
    struct writer list = room(RULES_BYTES_MAX);
    for (unsigned i = 0; i < count; i++) {
        char value[16];
        snprintf(value, sizeof(value), "%u", i);
        put_role_rule(&list, (struct role_rule){T(attribute), T(value), T(roles)});
    }
    return ADMIN(ADMIN_PUT, {ADMIN_RULE, .rule.list = writer_bytes(&list)});
}

static bool holds(uint64_t id, const char *roles)
{
    struct writer names = room(ROLE_LIST_BYTES_MAX);
    struct row row = {TABLE_USERS, .user = {directory_of(&s, "acme").number, .id = id}};
    roles_check(s.view);
    return view_get(s.view, &row) && roles_of_user(s.view, &row.user, &names) &&
           bytes_equal(writer_bytes(&names), T(roles));
}

Test(role_rules, a_role_stays_while_a_group_or_a_rule_gives_it)
{
    populate(1, 1);
    (void)work_of(ruling("title", 1, "admin"), 1);
    (void)work_of(mapping(1, "admin"), 0);
    /* Each of the three causes is switched in each state of the other two. */
    unsigned state = 4;
    for (const char *step = "11224411122442112244111224441122441112244211224411122444"; *step != 0;
         step++) {
        state ^= (unsigned)(*step - '0');
        if (*step == '1')
            (void)run(&s, linking(1, USER(1), USER(1), (state & 1) == 0));
        else if (*step == '2')
            (void)patch_user(&s, 1, "title", (state & 2) != 0 ? "\"0\"" : nullptr);
        else
            (void)run(&s, ruling("title", state / 4, "admin"));
        must(holds(1, (state & 1) != 0 || state == 6 ? "admin" : ""));
    }
}

Test(role_rules, values_are_found_in_all_forms_of_a_filter)
{
    static const struct {
        const char *attribute, *member, *roles;
    } cases[] = {{"TITLE", "\"title\":\"０\"", "admin"},
                 {"title", "\"title\":0", ""},
                 {"title", "\"title\":\"00\"", ""},
                 {"roles.value", "\"roles\":[{},{\"value\":\"x\"},{\"Value\":\"0\"}]", "admin"},
                 {"roles.value", "\"roles\":[{\"display\":\"0\"}]", ""},
                 {"urn:a:1.0:b", "\"urn:a:1.0\":{\"b\":[null,\"0\"]}", "admin"},
                 {"urn:a:1.0:b", "\"urn:a:1.0:b\":{\"value\":\"0\"}", "admin"},
                 {"urn:a:1.0:b", "\"urn:a:1\":{\"0:b\":\"0\"}", ""},
                 {"urn:a:b.c", "\"urn:a\":{\"b\":{\"c\":\"0\"}}", "admin"},
                 {"urn:a:b.c", "\"urn:a\":{\"b\":\"0\"}", ""}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        char document[128];
        snprintf(document, sizeof(document), "{\"userName\":\"%zu\",%s}", i, cases[i].member);
        must(run(&s, ruling(cases[i].attribute, 1, "admin")).kind == USERS_DONE);
        (void)post_user(&s, document);
        cr_assert(holds(i + 1, cases[i].roles), "%s", document);
    }
}

Test(role_rules, a_new_list_takes_short_slices_and_the_same_list_no_work)
{
    populate(600, 0);
    for (unsigned id = 1; id <= 600; id += 2)
        (void)patch_user(&s, id, "title", "\"255\"");
    (void)work_of(ruling("title", 1, "admin"), 600);
    must(work_of(ruling("title", RULES_MAX, "admin"), 300) > 1000);
    must(work_of(ruling("title", RULES_MAX, "admin"), 0) < 200);
    must(run(&s, ruling("title", RULES_MAX + 1, "admin")).kind == USERS_REJECTED);
    (void)work_of(ruling("title", 0, ""), 300);
}

Test(role_rules, thousands_of_values_cost_no_pass_over_the_rules)
{
    struct writer values = room(RESOURCE_DOCUMENT_BYTES_MAX);
    uint64_t work[2];
    put_text(&values, "{\"userName\":\"a\",\"urn:a:b\":[\"0");
    for (unsigned i = 1; i < 4000; i++) {
        put_text(&values, "\",\"");
        put_decimal(&values, i);
    }
    put_text(&values, "\"]}");
    put_u8(&values, 0);
    for (unsigned i = 0; i < 2; i++) {
        (void)run(&s, ruling("urn:a:b", i == 0 ? 1 : RULES_MAX, "admin"));
        values.start[13]++; /* This changes the userName. */
        uint64_t index = s.view->index + 1, first = work_meter;
        struct users_request request = {
            request_id_of(~index), s.time_ms,
            .command = {.scope.directory = T("acme"),
                        .kind = USERS_SCIM,
                        .scim = {SCIM_CREATE, ITEM_USER, .change = T((char *)values.start)}}};
        (void)state_apply(s.state, index, &request);
        work[i] = work_meter - first;
        must(holds(i + 1, "admin"));
    }
    must(work[1] < 2 * work[0] && work[1] < 5 * WORK_MS);
}

Test(role_rules, an_earlier_format_takes_none)
{
    end();
    begin(FORMAT_PEOPLE, 0);
    add_role("admin");
    must(run(&s, ruling("title", 1, "admin")).kind == USERS_REJECTED);
}
