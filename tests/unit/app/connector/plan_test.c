/* The plan's rules, one by one. */
#include "tests/unit/app/connector/world.h"

static void begin(void)
{
    world_begin(false);
}

TestSuite(plan, .init = begin, .fini = world_end, .timeout = 120);

/* A key with a capital is a group's. */
static uint32_t add(const char *key, const char *name, bool disabled)
{
    return records_add(
        &w.source, &(struct record_input){key[0] < 'a', T(key), {T(name)}, .disabled = disabled});
}

/* Sets the source from words: "ann", "-ann" if disabled, "ann=NAME", and "Group:member". */
static void source(const char *text)
{
    char *copy = strdup(text), *rest = copy;
    records_done(&w.source);
    w.source.declared = w.declared;
    for (char *word; (word = strsep(&rest, " ")) && word[0];) {
        bool disabled = word[0] == '-', joins = strchr(word, ':');
        char *key = strsep(&word, "=:") + disabled;
        uint32_t number = add(key, word && !joins ? word : key, disabled);
        if (word && joins)
            records_join(&w.source, number, add(word, word, false));
    }
    free(copy);
}

static unsigned copy(const char *text)
{
    source(text);
    return world_run();
}

/* Adds the records PREFIX<first> up to PREFIX<end - 1>, as members of a group if it is given. */
static void crowd(const char *prefix, unsigned first, unsigned end, const char *group)
{
    for (char key[32]; first < end; first++) {
        snprintf(key, sizeof key, "%s%u", prefix, first);
        uint32_t member = add(key, key, false);
        records_join(&w.source, group ? add(group, group, false) : RECORD_NONE, member);
    }
}

static unsigned copy_crowd(const char *text, const char *prefix, unsigned first, unsigned end)
{
    source(text);
    crowd(prefix, first, end, "All");
    return world_run();
}

static uint32_t find(const char *key)
{
    return records_find(&w.directory, key[0] < 'a', T(key));
}

static const struct record_item *stored(const char *key)
{
    must(find(key) != RECORD_NONE);
    return &w.directory.at[find(key)];
}

static bool is_named(const char *key, const char *name)
{
    return strcmp(stored(key)->field[RECORD_NAME], name) == 0;
}

static bool is_in(const char *group, const char *member)
{
    return records_find_edge(&w.directory, find(group), find(member)) != RECORD_NONE;
}

static void import(uint64_t ref, const char *json)
{
    must(world_apply(VENDOR, SCIM_CREATE, ref, quoted(json)));
}

static bool mentions(uint64_t ref, const char *text)
{
    struct bytes document = world_document(ref);
    return memmem(document.at, document.len, text, strlen(text)) != nullptr;
}

static int answer_by_key(const struct absence *absence)
{
    return strcmp(absence->key, "error") == 0       ? -EIO
           : strcmp(absence->key, "away") == 0      ? -ECONNABORTED
           : strcmp(absence->key, "suspended") == 0 ? PRESENCE_DISABLED
           : strcmp(absence->key, "hidden") == 0    ? PRESENCE_DOUBTFUL
           : strncasecmp(absence->key, "there", 5)  ? PRESENCE_GONE
                                                    : PRESENCE_THERE;
}

static int answer_doubtful([[maybe_unused]] const struct absence *absence)
{
    return PRESENCE_DOUBTFUL;
}

static void doubt(const char *key)
{
    records_doubt(&w.source, add(key, key, false), "It is hidden.");
}

Test(plan, names_rotate_and_groups_share_names_and_form_cycles)
{
    copy("a b c A B C=A A:B B:A");
    copy("a=b b=c c=a A=B B=A C=A A:B B:A");
    must(is_named("a", "b") && is_named("b", "c") && is_named("c", "a") && is_named("B", "A"));
    must(w.count.rejected + w.count.refused == 0 && is_in("A", "B") && is_in("B", "A"));
}

Test(plan, a_leaver_keeps_the_name_user_id_and_returns_with_its_id)
{
    copy("ann");
    must(copy("-ann new=ANN") == 2 && is_named("ann", "user-1"));
    must(world_run() == 0 && w.count.rejected + w.count.refused == 0);
    must(copy("ann new=ANN") == 0 && w.count.refused == 1);
    copy("ann=lee new=ANN");
    must(stored("ann")->id == 1 && !stored("ann")->disabled);
}

Test(plan, an_unusable_text_refuses_one_person_who_is_not_missing_and_can_be_deactivated)
{
    copy("ann bob");
    must(copy("ann=\xff bob cy") == 1 && w.count.refused == 1 && w.count.asked == 0);
    must(copy("-ann=\xff bob cy") == 1 && stored("ann")->disabled);
    char text[RECORD_FIELD_BYTES_MAX + 2] = "";
    memset(text, 'x', sizeof text - 1);
    add("long", text, false);
    add("fits", text + 1, false);
    must(world_run() == 1 && w.count.refused == 2 && is_named("fits", text + 1));
}

Test(plan, a_claim_keeps_other_attributes_and_unclaimed_members)
{
    import(USER(0), "{'userName':'old','nickName':'Annie','emails':[{'value':'ann@x.example',"
                    "'type':'work'},{'value':'a@home.example','type':'home'}]}");
    import(USER(0), "{'userName':'bob'}");
    import(USER(0), "{'userName':'guest'}");
    import(GROUP(0), "{'displayName':'sales','members':['1','2','3']}");
    copy("ann=Ann@x.example -bob Sales");
    must(w.directory.count == 4 && stored("ann")->id == 1 && stored("bob")->disabled);
    must(mentions(USER(1), "Annie") && mentions(USER(1), "a@home.example"));
    must(w.directory.edges == 1 && links_has(w.script.view, 1, GROUP(1), USER(3)));
    must(world_run() == 0 && w.count.asked == 0);
}

Test(plan, reserved_names_folded_addresses_and_shared_addresses_claim_nobody)
{
    import(USER(0), "{'userName':'user-1'}");
    import(USER(0), "{'userName':'strasse@x.example'}");
    import(USER(0), "{'userName':'p','emails':[{'value':'both@x.example'}]}");
    import(USER(0), "{'userName':'q','emails':[{'value':'both@x.example'}]}");
    must(copy("a=user-1 b=straße@x.example c=both@x.example") == 1);
    must(w.count.refused == 2 && stored("c")->id == 5);
}

Test(plan, leavers_who_lose_their_groups_are_not_added_again_until_they_return)
{
    world_end();
    world_begin(true);
    copy("A:ann B:ann");
    must(copy("-ann A:ann B") == 1 && w.directory.edges == 0 && world_run() == 0);
    must(copy("A:ann B") == 2 && is_in("A", "ann"));
}

Test(plan, only_confirmed_absences_are_removed_and_an_error_concerns_only_its_item)
{
    w.answer = answer_by_key;
    copy("error gone suspended A:there1 A:there2 There:there2");
    must(copy("A there2 new") == 3 && stored("suspended")->disabled && stored("gone")->disabled);
    must(!stored("error")->disabled && w.doubt.failed == 1 && !w.doubt.held &&
         w.directory.edges == 3);
}

Test(plan, over_a_fifth_and_at_least_ten_users_or_groups_are_held)
{
    for (const char *prefix = "u\0G\0"; *prefix; prefix += 2) {
        world_end();
        begin();
        copy_crowd("", prefix, 0, 50);
        must(copy_crowd("", prefix, 10, 50) == 10);
        must(copy_crowd("", prefix, 20, 50) == 0 && w.doubt.held);
        must(w.doubt.missing[DOUBT_MEMBERSHIPS] == 0 && w.count.asked == 10);
        must(copy_crowd("", prefix, 19, 50) == 0 && w.listed == 9);
        must(copy_crowd("", prefix, 19, 49) == 1 && w.listed == 9);
        w.approves = true;
        must(copy_crowd("", prefix, 19, 48) == 10 && !w.doubt.held);
    }
}

Test(plan, memberships_are_held_too_and_go_in_patches_of_500)
{
    must(copy_crowd("", "u", 0, 1001) == 1002 + 3);
    source("All");
    crowd("u", 0, 1001, nullptr);
    must(world_run() == 0 && w.doubt.held);
    w.approves = true;
    must(world_run() == 3 && w.directory.edges == 0);
}

Test(plan, newcomers_do_not_release_a_hold_of_all_users)
{
    copy("ann bob");
    must(copy("cy") == 0 && w.doubt.held);
    must(world_run() == 1 && world_run() == 0 && w.doubt.held);
    must(copy("ann bob cy") == 0 && !w.doubt.held);
}

Test(plan, newcomers_who_would_release_a_hold_wait_until_it_is_stored)
{
    copy_crowd("", "u", 0, 20);
    must(copy_crowd("", "u", 10, 49) == 29 + 1 && w.doubt.held);
    w.doubt.held = false; /* The run was killed before its report. */
    must(copy_crowd("", "u", 10, 50) == 0 && w.doubt.held);
    must(world_run() == 2 && w.doubt.held);
    must(world_run() == 0 && w.doubt.held);
}

Test(plan, the_new_members_of_a_failed_run_do_not_prevent_a_hold)
{
    w.answer = answer_by_key;
    copy_crowd("away", "u", 0, 10);
    source("All");
    crowd("u", 0, 50, "Other");
    must(world_run() == 0 && !w.doubt.held);
    w.answer = nullptr;
    must(world_run() == 0 && w.doubt.held);
}

Test(plan, a_small_hold_does_not_pass_on_to_an_ordinary_leaver)
{
    w.answer = answer_by_key;
    copy("ann bob hidden");
    must(copy("ann bob") == 0 && w.doubt.held);
    must(copy("ann hidden") == 1 && stored("bob")->disabled);
}

static void match_by(enum admin_match match)
{
    RUN(&w.script, USERS_ADMIN, admin, ADMIN_CHANGE,
        {ADMIN_DIRECTORY, ADMIN_BIT(ADMIN_DIRECTORY_match),
         .directory = {T("acme"), .match = match}});
}

Test(plan, of_users_with_one_key_the_first_is_updated_and_all_are_deactivated)
{
    match_by(MATCH_USER_NAME);
    import(USER(0), "{'userName':'ann','externalId':'ann'}");
    import(USER(0), "{'userName':'twin','externalId':'ann'}");
    match_by(MATCH_EXTERNAL_ID);
    must(copy("ann=anne bob") == 2 && w.count.refused == 1 && mentions(USER(1), "anne"));
    must(world_run() == 0);
    must(copy("-ann=anne bob") == 2 && w.directory.at[1].disabled);
    must(copy("ann=anne bob") == 1 && w.count.refused == 0 && w.directory.at[1].disabled);
}

Test(plan, a_held_set_costs_a_sample_and_an_approval_serves_only_that_set)
{
    w.answer = answer_by_key;
    copy_crowd("ann", "u", 0, 1200);
    copy_crowd("ann there", "u", 0, 1200);
    must(copy("-ann All u0") == 1 && w.doubt.held && w.count.asked == DOUBT_SAMPLE + 1);
    w.approves = true;
    must(copy("-ann All u1") == 0 && w.doubt.held);
    must(world_run() == 1200 && !stored("there")->disabled);
}

Test(plan, only_the_additions_that_lead_through_a_held_removal_wait)
{
    w.answer = answer_doubtful;
    copy("back");
    copy("-back Admins:back Admins:Sales Sales:Team Old:hidden Outer:Old Other bob");
    copy("back Admins Sales:Team Outer:Old Team:ann Other:Outer Other:ann Admins:bob Old:bob");
    must(w.doubt.held && w.count.deferred == 3);
    must(stored("back")->disabled && !is_in("Team", "ann") && !is_in("Other", "Outer"));
    must(is_in("Other", "ann") && is_in("Admins", "bob") && is_in("Old", "bob"));
}

Test(plan, an_incomplete_read_only_deactivates_disabled_people)
{
    import(USER(0), "{'userName':'old'}");
    copy("ann bob back");
    copy("ann bob -back");
    w.incomplete = true;
    must(copy("-ann back new -old") == 2 && stored("ann")->disabled && w.count.asked == 0);
    must(w.directory.at[0].disabled && find("old") == RECORD_NONE && world_run() == 0);
}

Test(plan, a_good_run_reopens_only_the_accounts_that_a_scope_hold_closed_by_mistake)
{
    import(USER(0), "{'userName':'own','entitlements':[{'value':'parking'}]}");
    import(USER(0), "{'userName':'shared'}");
    import(USER(0), "{'userName':'left'}");
    import(USER(0), "{'userName':'barred','active':false}");
    import(USER(0), "{'userName':'open','emails':[{'value':'o@x.example'}]}");
    copy("ann");
    w.scope = "wrong";
    must(copy("-a=own -b=shared -left -open o=o@x.example") == 3 && w.doubt.held);
    w.scope = nullptr;
    copy("ann own -b=shared shared -left barred");
    must(w.count.rejected == 0 && world_run() == 0);
    must(stored("own")->id == 1 && !stored("own")->disabled && mentions(USER(1), "parking"));
    must(!w.directory.at[1].disabled && !w.directory.at[1].key[0]);
    copy("ann own barred heir=left");
    must(w.directory.at[2].disabled && w.directory.at[3].disabled && stored("heir")->id > 5);
}

Test(plan, a_held_user_is_deactivated_if_only_disabled_entries_have_its_name)
{
    copy("ann bob cy");
    must(copy("-a=ann -b=bob twin=bob c=cy") == 1 && stored("ann")->disabled && w.listed == 2);
    must(copy("ann bob cy") == 1 && !stored("ann")->disabled);
}

Test(plan, all_users_are_held_although_one_of_them_is_disabled)
{
    w.answer = answer_by_key;
    copy("ann suspended");
    must(copy("") == 1 && stored("suspended")->disabled && w.doubt.held);
}

Test(plan, a_disabled_person_is_never_created)
{
    must(copy("-ann A:ann bob") == 2 && find("ann") == RECORD_NONE && w.count.refused == 0);
}

Test(plan, an_unreadable_user_gains_nothing_and_an_unreadable_group_loses_nobody)
{
    copy("back gone A:ann B:ann");
    copy("-back gone A:ann B:ann");
    source("A B:back ann new");
    doubt("A");
    doubt("back");
    doubt("new");
    must(world_run() == 2 && w.count.refused == 2 && stored("gone")->disabled);
    must(is_in("A", "ann") && !is_in("B", "ann") && !w.doubt.held);
}

Test(plan, all_groups_are_held_and_so_is_one_with_many_members)
{
    copy("A:ann");
    must(copy("ann") == 0 && w.doubt.held);
    copy_crowd("A:ann", "u", 0, 10);
    source("A:ann");
    crowd("u", 0, 10, nullptr);
    must(world_run() == 0 && w.doubt.missing[DOUBT_MEMBERSHIPS] == 10);
    w.approves = true;
    must(world_run() == 1 && w.count.rejected == 0);
}

Test(plan, a_held_membership_outlasts_an_unreadable_or_missing_group)
{
    copy("A:ann B");
    w.answer = answer_doubtful;
    copy("A ann B");
    w.answer = nullptr;
    doubt("A");
    must(world_run() == 0 && copy("ann B") == 0 && copy("A ann B") == 0 && w.doubt.held);
    must(copy("A:ann B") == 0 && !w.doubt.held);
}

static bool is_last([[maybe_unused]] void *context, const char *key)
{
    return strcmp(key, "u1001") == 0;
}

Test(plan, a_hold_of_over_1000_holds_all_removals_but_no_disabled_person)
{
    w.is_disabled = is_last;
    copy_crowd("ann bob", "u", 0, 1002);
    must(copy("ann bob All") == 1 && stored("u1001")->disabled);
    must(copy("ann All") == 0 && w.doubt.missing[DOUBT_USERS] == 1002);
}

static void add_with_address(const char *key)
{
    records_add(&w.source,
                &(struct record_input){.key = T(key),
                                       .field = {T(key), [RECORD_EMAIL] = T("ann@x.example")}});
}

Test(plan, a_shared_name_or_address_takes_over_nothing_until_it_is_unique)
{
    import(USER(0), "{'userName':'ann@x.example'}");
    import(USER(0), "{'userName':'bob'}");
    import(GROUP(0), "{'displayName':'Sales'}");
    source("A=Sales B=sales bob -twin=bob");
    add_with_address("scanner");
    add_with_address("ann");
    must(world_run() == 0 && w.count.refused == 6);
    source("A=Sales B scanner bob");
    add_with_address("ann");
    world_run();
    must(stored("ann")->id == 1 && stored("bob")->id == 2 && stored("A")->id == 1);
}

Test(plan, nobody_takes_the_account_of_an_unreadable_person)
{
    import(USER(0), "{'userName':'ann','emails':[{'value':'ann@x.example'}]}");
    doubt("ann");
    add_with_address("scanner");
    must(world_run() == 0 && w.count.refused == 2);
}

Test(plan, held_entries_get_no_twins_under_new_keys)
{
    copy("A:ann");
    must(copy("B=A new=ann B:new") == 0 && world_run() == 0 && w.doubt.held);
}

Test(plan, another_scope_is_pinned_if_nothing_is_missing_or_by_its_own_approval)
{
    copy("ann bob");
    w.scope = "wider";
    must(copy("ann bob cy dee") == 2 && copy("ann bob cy") == 1);
    w.scope = "wrong";
    must(copy("ann -bob new") == 1 && world_run() == 0 && w.doubt.held);
    w.approves = true;
    w.scope = "third";
    must(world_run() == 0 && world_run() == 2 && copy("ann") == 1);
}

Test(plan, an_approval_remembers_a_hidden_container_until_it_is_visible)
{
    w.answer = answer_by_key;
    w.hidden = "ou=services";
    copy("ann bob hidden");
    must(copy("ann") == 1 && w.doubt.held && strlen(w.memo) == 16);
    w.approves = true;
    must(world_run() == 1 && world_run() == 0);
    struct source_memo memo;
    memo_init(&memo, T(w.memo));
    must(memo_note_hidden(&memo, w.hidden) && !memo_note_hidden(&memo, "ou=staff"));
    w.hidden = nullptr;
    must(world_run() == 0 && strlen(w.memo) == 16);
}

/* --- declared fields -------------------------------------------------------------------------- */

#define MANAGERS (1u << RECORD_MANAGER)
#define NUMBERS  (1u << RECORD_EMPLOYEE_NUMBER)

/* Copies these people and Ann, whose entry has this number and names this manager, unless nullptr.
 */
static unsigned copy_ann(const char *number, const char *manager, const char *others)
{
    source(others);
    struct record_input input = {.key = T("ann"), .field[RECORD_NAME] = T("ann")};
    input.field[RECORD_EMPLOYEE_NUMBER] = T(number);
    uint32_t ann = records_add(&w.source, &input);
    if (manager)
        records_set_manager(&w.source, ann, records_find(&w.source, RECORD_USER, T(manager)));
    return world_run();
}

static bool has_manager(const char *key)
{
    return strcmp(stored("ann")->field[RECORD_MANAGER], key) == 0;
}

Test(plan, a_declared_manager_and_number_follow_the_source)
{
    w.declared = MANAGERS | NUMBERS;
    must(copy_ann("E1", "bob", "bob cy") == 3 && has_manager("bob") && world_run() == 0);
    must(copy_ann("E2", "cy", "bob cy") == 1 && has_manager("cy") && world_run() == 0);
    must(mentions(USER(3), "\"employeeNumber\":\"E2\""));
    must(copy_ann(" ", nullptr, "bob cy") == 1 && world_run() == 0);
    must(!mentions(USER(3), "manager") && !mentions(USER(3), "employeeNumber"));
    must(copy_ann("", "bob", "bob cy") == 1 && has_manager("bob"));
}

Test(plan, an_undeclared_field_is_neither_copied_nor_erased)
{
    char json[2 * RECORD_FIELD_BYTES_MAX];
    /* The overlong title makes the run rewrite every field that it copies. */
    snprintf(json, sizeof json,
             "{'userName':'ann','title':'%01025d','" STEP_ENTERPRISE
             "':{'employeeNumber':'mine','manager':{'value':'9'}}}",
             0);
    import(USER(0), json);
    must(copy_ann("\xff", nullptr, "") == 2 && w.count.refused == 0 && world_run() == 0);
    must(mentions(USER(1), "mine") && mentions(USER(1), "manager"));
    w.declared = NUMBERS;
    must(copy_ann("E1", nullptr, "") == 1 && mentions(USER(1), "E1") &&
         mentions(USER(1), "manager"));
    w.declared = MANAGERS;
    must(copy_ann("E2", nullptr, "") == 1 && mentions(USER(1), "E1") &&
         !mentions(USER(1), "manager"));
}

Test(plan, a_listed_manager_is_written_even_if_disabled_or_unreadable)
{
    w.declared = MANAGERS;
    must(copy_ann("", "bob", "-bob") == 1 && has_manager("bob") && world_run() == 0);
    w.source.at[0].disabled = false;
    records_doubt(&w.source, 0, "It is unreadable.");
    must(world_run() == 0 && has_manager("bob"));
}

Test(plan, a_manager_who_is_gone_or_out_of_scope_is_removed)
{
    w.declared = MANAGERS;
    copy_ann("", "bob", "bob cy");
    must(copy_ann("", "bob", "cy") == 2 && has_manager("") && world_run() == 0);
    copy_ann("", "cy", "cy");
    must(copy_ann("", "outsider", "cy") == 1 && has_manager("") && world_run() == 0);
}

Test(plan, an_unlisted_manager_stays_while_active_and_named)
{
    const char *managers[] = {"error", "hidden"};
    w.declared = MANAGERS;
    w.answer = answer_by_key;
    for (size_t i = 0; i < ARRAY_LEN(managers); i++) {
        copy_ann("", managers[i], "error hidden");
        const char *other = managers[1 - i];
        must(copy_ann("", managers[i], other) == 0 && has_manager(managers[i]));
        must(copy_ann("", nullptr, other) == 1 && has_manager(""));
    }
}
