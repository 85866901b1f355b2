/* The rules of matching, leavers' groups and going live, with their limits and their slices. */
#include "raft/directory/scim/matching.h"

#include "raft/directory/roles/roles.h"
#include "raft/directory/store/values.h"
#include "tests/unit/raft/directory/scim/members_support.h"
#include "tests/unit/raft/directory/scim/people_support.h"

#define ADMIN(...) ((struct users_command){.kind = USERS_ADMIN, .admin = {__VA_ARGS__}})
#define SETTING(member, value)                                                 \
    ADMIN(ADMIN_CHANGE, {ADMIN_DIRECTORY, ADMIN_BIT(ADMIN_DIRECTORY_##member), \
                         .directory = {T("acme"), .member = (value)}})
#define GO_LIVE SETTING(rehearses, 0)

enum { VENDOR, PROVIDER };
static struct script s;

static struct users_answer as_vendor(struct users_command command)
{
    s.token = VENDOR;
    struct users_answer answer = run(&s, command);
    s.token = PROVIDER;
    return answer;
}

static void begin(void)
{
    s = script_begin(STATE_ANSWERS_MAX, FORMAT_PEOPLE);
    run(&s, ADMIN(ADMIN_CREATE, {ADMIN_ROLE, .role.name = T("admin")}));
    run(&s,
        ADMIN(ADMIN_CREATE, {ADMIN_DIRECTORY, .directory = {T("acme"), .match = MATCH_EXTERNAL_ID,
                                                            .rehearses = 1}}));
    add_token(&s, (struct users_add_token){
                      .hash = hash_of(PROVIDER), .role = TOKEN_WRITE, .directory = T("acme")});
    s.directory = "acme";
    s.token = PROVIDER;
}

static void end(void)
{
    script_end(&s);
}

TestSuite(matching, .init = begin, .fini = end, .timeout = 120);

static uint64_t id_of(struct users_answer answer)
{
    return answer.kind == USERS_SCIM_DONE ? ref_id(answer.scim_done.ref) : 0;
}

static unsigned refusal_of(struct users_answer answer)
{
    return answer.kind == USERS_SCIM_REFUSED ? answer.scim_refused.refusal : 0;
}

static struct user_row user(uint64_t id)
{
    struct row row = row_of_ref(1, USER(id));
    must(view_get(s.view, &row));
    return row.user;
}

static bool has(uint64_t id, const char *name, const char *value)
{
    return bytes_equal(document_member(user(id).document, name), quoted(value));
}

static uint64_t count_found(struct bytes filter, bool is_of_provider)
{
    struct selection selection = {1, 1u << ITEM_USER, .filters = {filter},
                                  .is_of_provider = is_of_provider};
    struct writer out = room(SELECT_ITEM_BYTES_MAX);
    must(select_next(s.view, &selection, &out));
    return selection.total;
}

/* Applies a command of the vendor, which must take many short slices. */
static struct users_answer in_slices(struct users_command command)
{
    uint64_t index = s.view->index + 1, digest = s.view->rows.digest, slices = 1;
    command.scope.directory = T("acme");
    struct users_request request = {request_id_of(~index), s.time_ms, .command = command};
    struct users_answer answer;
    for (uint64_t before = work_meter;
         !state_apply_slice(s.state, index, &request, 100 * WORK_US, &answer);
         before = work_meter, slices++)
        must(work_meter - before < WORK_MS && s.view->rows.digest == digest);
    must(slices > 5);
    return answer;
}

Test(matching, a_newcomer_gets_the_name_of_a_leaver_and_the_leaver_returns_with_its_id)
{
    add_user(&s, "Ann", "ann@x.example");
    must(count_found(equals("userName", "ann@x.example"), true) == 0);
    must(count_found(equals("emails.value", "ann@x.example"), true) == 0);
    must(count_found(equals("userName", "ann@x.example"), false) == 1);
    must(id_of(post_user(&s, "{'userName':'Ann@x.example','externalId':'A'}")) == 1);
    must(count_found(equals("userName", "ann@x.example"), true) == 1);
    must(refusal_of(post_user(&s, "{'userName':'ann@x.example','externalId':'B'}")) ==
         SCIM_NAME_TAKEN);
    patch_user(&s, 1, "active", "false");
    must(count_found(equals("userName", "ann@x.example"), true) == 0);
    must(id_of(post_user(&s, "{'userName':'ann@x.example','externalId':'B'}")) == 2);
    must(has(1, "userName", "'user-1'") && has(1, "active", "false"));
    must(id_of(post_user(&s, "{'userName':'lee@x.example','externalId':'A'}")) == 1);
    must(has(1, "active", "true"));
}

Test(matching, only_the_main_email_of_one_unclaimed_user_is_claimed)
{
    s.token = VENDOR;
    post_user(&s,
              "{'userName':'a','emails':[{'value':'a@x.example'},{'value':'other@x.example'}]}");
    post_user(&s, "{'userName':'b','emails':[{'value':'shared@x.example'}]}");
    post_user(&s, "{'userName':'c','emails':[{'value':'shared@x.example'}]}");
    must(id_of(post_user(&s, "{'userName':'other@x.example','externalId':'1'}")) == 4);
    must(id_of(post_user(&s, "{'userName':'shared@x.example','externalId':'2'}")) == 5);
    must(refusal_of(post_user(&s, "{'userName':'user-2','externalId':'3'}")) == SCIM_NAME_RESERVED);
    must(id_of(post_user(
             &s, "{'userName':'e1','externalId':'3','emails':[{'value':'A@x.example'}]}")) == 1);
    must(search_count_by(s.view, 1, ACTIVITY_UNCLAIMED) == 2);
}

Test(matching, a_key_is_required_unique_and_kept)
{
    must(refusal_of(post_user(&s, "{'userName':'a','externalId':''}")) == SCIM_KEY_MISSING);
    post_user(&s, "{'userName':'a','externalId':'A'}");
    must(refusal_of(post_user(&s, "{'userName':'b','externalId':'A'}")) == SCIM_KEY_TAKEN);
    must(refusal_of(patch_user(&s, 1, "externalId", nullptr)) == SCIM_KEY_CHANGED);
    must(id_of(put_user(&s, 1, "{'userName':'b'}")) == 1 && has(1, "externalId", "'A'"));
    patch_user(&s, 1, "active", "false");
    must(refusal_of(patch_user(&s, 1, "externalId", "'B'")) == SCIM_KEY_CHANGED);
    s.token = VENDOR;
    must(id_of(patch_user(&s, 1, "externalId", nullptr)) == 1);
}

Test(matching, no_rule_refuses_a_deactivation_or_its_repetition)
{
    post_user(&s, "{'userName':'a','externalId':'A'}");
    post_user(&s, "{'userName':'b','externalId':'B'}");
    for (int i = 0; i < 2; i++) {
        must(id_of(put_user(&s, 1, "{'userName':'b','externalId':'B','active':false}")) == 1);
        must(has(1, "userName", "'a'") && has(1, "externalId", "'A'") && has(1, "active", "false"));
    }
}

Test(matching, a_refused_write_renames_nobody_and_an_import_brings_nobody_back)
{
    post_user(&s, "{'userName':'a','externalId':'A','active':false}");
    struct users_command import = {
        .actor = T("rollcallctl"),
        .kind = USERS_SCIM,
        .scim = {SCIM_CREATE, .change = quoted("{'userName':'a','externalId':'A'}")}};
    must(refusal_of(as_vendor(import)) == SCIM_KEY_TAKEN);
    import.scim.change = quoted("{'userName':'a','externalId':'B'}");
    must(refusal_of(as_vendor(import)) == SCIM_NAME_TAKEN);
    as_vendor(SETTING(quota_bytes, 1));
    must(post_user(&s, "{'userName':'a','externalId':'B'}").kind == USERS_OVER_LIMIT);
    must(has(1, "userName", "'a'"));
}

Test(matching, a_login_passes_over_a_bounded_number_of_leavers)
{
    post_user(&s, "{'userName':'a','externalId':'A','emails':[{'value':'a@x.example'},{'value':'b@"
                  "x.example'}]}");
    add_user(&s, "Unclaimed", "c@x.example");
    must(matching_login(s.view, 1, T("b@x.example")) == 0);
    must(matching_login(s.view, 1, T("c@x.example")) == 0);
    for (unsigned i = 0; i < MATCHING_CANDIDATES_MAX; i++) {
        char leaver[128];
        must(matching_login(s.view, 1, T("a@x.example")) == 1);
        (void)snprintf(
            leaver, sizeof(leaver),
            "{'userName':'%u','externalId':'%u','emails':[{'value':'a@x.example'}],'active':false}",
            i, i);
        post_user(&s, leaver);
    }
    must(matching_login(s.view, 1, T("a@x.example")) == 0);
}

Test(matching, a_read_of_one_user_waits_for_a_creation)
{
    struct writer out = room(256);
    add_user(&s, "Ann", "ann@x.example");
    users_command_put(&out, &(struct users_command){{.directory = T("acme")},
                                                    .kind = USERS_SCIM,
                                                    .scim.verb = SCIM_CREATE});
    must(search_is_concerned(s.view, T("acme"), USER(1), writer_bytes(&out)));
}

static void add_mapped_users(unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        add_user(&s, "Old", "");
    run(&s, group_command(SCIM_CREATE, 1, users_between(MEMBERS_AMEND, 1, count, false)));
    must(as_vendor(ADMIN(ADMIN_PUT, {ADMIN_MAPPING, .mapping = {1, .roles = T("admin")}})).kind ==
         USERS_DONE);
}

Test(matching, a_claimed_group_loses_its_members_in_slices_and_keeps_its_mapping)
{
    add_mapped_users(500);
    struct users_command claim = group_command(SCIM_CREATE, 1, T(""));
    claim.scim.change = quoted("{'displayName':'0001','externalId':'G'}");
    must(id_of(in_slices(claim)) == 1 && links_count_members(s.view, 1, 1) == 0);
    must(bytes_equal(roles_of_mapping(s.view, 1, 1), T("admin")));
    run(&s, group_command(SCIM_DELETE, 1, T("")));
    must(rows_in(&s, TABLE_MAPPINGS) == 0);
}

Test(matching, a_leaver_loses_its_groups_in_slices)
{
    post_user(&s, "{'userName':'a','externalId':'A'}");
    for (unsigned id = 1; id <= 300; id++)
        run(&s, group_command(SCIM_CREATE, id, users_between(MEMBERS_AMEND, 1, 1, false)));
    patch_user(&s, 1, "active", "false");
    patch_user(&s, 1, "active", "true");
    must(rows_in(&s, TABLE_MEMBERS) == 300);
    as_vendor(SETTING(leavers_lose_groups, 1));
    in_slices((struct users_command){
        .kind = USERS_SCIM,
        .scim = {SCIM_REPLACE, ITEM_USER, 1, .change = quoted("{'userName':'a','active':false}")}});
    must(rows_in(&s, TABLE_MEMBERS) == 0);
}

Test(matching, going_live_starts_roles_and_deactivates_the_unclaimed_without_an_alarm)
{
    struct writer names = room(ROLE_LIST_BYTES_MAX);
    add_mapped_users(500);
    patch_user(&s, 1, "externalId", "'A'");
    patch_user(&s, 2, "externalId", "'B'");
    patch_user(&s, 3, "active", "false");
    must(!roles_of_user(s.view, &(struct user_row){1, .id = 1}, &names));
    as_vendor(SETTING(frozen, 1));
    must(as_vendor(GO_LIVE).kind == USERS_FROZEN);
    as_vendor(SETTING(frozen, 0));
    uint64_t sequence = directory_of(&s, "acme").last_event;
    struct admin_directory now = in_slices(GO_LIVE).object.now.directory;
    must(now.active_users == 2 && now.unclaimed_users == 0);
    must(directory_of(&s, "acme").last_event == sequence + 1 + 497 + 500);
    must(roles_of_user(s.view, &(struct user_row){1, .id = 1}, &names) &&
         bytes_equal(writer_bytes(&names), T("admin")));
    patch_user(&s, 2, "active", "false");
    must(directory_profile(s.view, 1).mass_until_ms == 0);

    sequence = directory_of(&s, "acme").last_event;
    add_user(&s, "Without a role", "");
    must(as_vendor(GO_LIVE).object.now.directory.unclaimed_users == 1);
    must(directory_of(&s, "acme").last_event == sequence + 2);
}

Test(matching, an_entry_of_format_6_knows_none_of_the_settings)
{
    struct script old = script_begin(STATE_ANSWERS_MAX, FORMAT_PEOPLE - 1);
    add_directory(&old, "acme");
    old.directory = "acme";
    add_user(&old, "Ann", "");
    must(run(&old, GO_LIVE).kind == USERS_REJECTED);
    struct users_answer answer = run(&old, SETTING(history_days, 3));
    must(admin_format_of(&answer.object.now) == FORMAT_ADMIN);
    script_end(&old);
}

Test(matching, a_former_or_similar_address_claims_nobody)
{
    add_user(&s, "Strau\u00df", "strau\u00df@x.example");
    must(refusal_of(post_user(&s, "{'userName':'strauss@x.example','externalId':'S'}")) ==
         SCIM_NAME_TAKEN);
    s.token = VENDOR;
    post_user(&s, "{'userName':'ann@x.example','emails':[{'value':'ann@x.example'}]}");
    set_email(&s, 2, "lee@x.example");
    must(id_of(post_user(&s, "{'userName':'ann@x.example','externalId':'B'}")) == 3);
    set_email(&s, 2, "");
    must(id_of(post_user(&s, "{'userName':'lee@x.example','externalId':'C'}")) == 4);
}

Test(matching, after_going_live_a_user_is_claimed_only_once_it_is_active_again)
{
    add_user(&s, "Ann", "ann@x.example");
    as_vendor(GO_LIVE);
    must(refusal_of(put_user(&s, 1, "{'userName':'a','externalId':'A','active':true}")) ==
         SCIM_KEY_TOO_LATE);
    patch_user(&s, 1, "active", "true");
    must(id_of(post_user(&s, "{'userName':'ann@x.example','externalId':'A'}")) == 1);
}

Test(matching, a_replaced_group_keeps_its_key)
{
    struct users_command create = group_command(SCIM_CREATE, 1, T(""));
    create.scim.change = quoted("{'displayName':'0001','externalId':'G'}");
    run(&s, create);
    run(&s, group_command(SCIM_REPLACE, 1, T("")));
    create.scim.change = quoted("{'displayName':'0001','externalId':'H'}");
    must(id_of(run(&s, create)) == 2);
}

/* --- from format 8 on ------------------------------------------------------------------------- */

#define RELEASE ADMIN(ADMIN_RELEASE, {ADMIN_DIRECTORY, .directory.name = T("acme")})

static void rise(void)
{
    state_skip(s.state, s.view->index + 1, FORMAT_EVIDENCE);
}

static void use_new_token(uint8_t token)
{
    s.token = VENDOR;
    add_token(&s, (struct users_add_token){
                      .hash = hash_of(token), .role = TOKEN_WRITE, .directory = T("acme")});
    s.token = token;
}

/* The key 0 is none. */
static struct users_command new_group(const char *name, unsigned key)
{
    char document[96];
    (void)snprintf(document, sizeof(document), "{'displayName':'%s','externalId':'%.0u'}", name,
                   key);
    return (struct users_command){.kind = USERS_SCIM,
                                  .scim = {SCIM_CREATE, ITEM_GROUP, .change = quoted(document)}};
}

static uint64_t post_group(const char *name, unsigned key)
{
    return id_of(run(&s, new_group(name, key)));
}

static uint64_t mapped(uint64_t id, const char *roles)
{
    must(as_vendor(ADMIN(ADMIN_PUT, {ADMIN_MAPPING, .mapping = {id, .roles = T(roles)}})).kind ==
         USERS_DONE);
    return id;
}

static bool gives(uint64_t id, const char *roles)
{
    return id != 0 && bytes_equal(roles_of_mapping(s.view, 1, id), T(roles));
}

static void delete_group(uint64_t id)
{
    must(id_of(RUN(&s, USERS_SCIM, scim, SCIM_DELETE, ITEM_GROUP, .id = id)) == id);
}

static void give_key(unsigned id)
{
    char key[16];
    (void)snprintf(key, sizeof(key), "'%u'", id);
    must(id_of(patch_user(&s, id, "externalId", key)) == id);
}

Test(matching, a_key_is_a_name_if_it_is_an_address_or_its_first_part)
{
    must(person_key_is_name(quoted("{'userName':'Ann@x','externalId':'ann'}")));
    must(person_key_is_name(
        quoted("{'userName':'e','externalId':'a@x','emails':[{'value':'a@x'}]}")));
    must(person_key_is_name(quoted("{'displayName':'Sales','externalId':'sales'}")));
    must(!person_key_is_name(quoted("{'userName':'anna@x','externalId':'ann'}")));
    must(!person_key_is_name(quoted("{'userName':'a'}")));
}

Test(matching, every_page_of_a_providers_list_passes_over_the_users_without_a_key)
{
    add_mapped_users(70);
    for (unsigned i = 2; i <= 8; i++) {
        give_key(i * i);
        patch_user(&s, UINT64_C(4) * i, "active", "false");
    }
    must(count_found(T(""), true) == 70);
    rise();
    for (uint64_t skip = 0; skip < 9; skip++) {
        struct selection selection = {1, 1u << ITEM_USER, .skip = skip, .limit = 9,
                                      .is_of_provider = true};
        struct writer out = room(SELECT_ITEM_BYTES_MAX);
        must(select_next(s.view, &selection, &out) && selection.total == 7);
        struct reader in = reader_of(writer_bytes(&out));
        for (uint64_t i = skip + 2; i <= 8; i++) {
            struct resource_item item;
            resource_item_get(&in, &item);
            must(item.resource.ref == USER(i * i));
        }
        must(reader_done(&in));
    }
}

Test(matching, a_release_takes_effect_whole_after_many_slices)
{
    add_mapped_users(300);
    for (unsigned id = 1; id <= 300; id++)
        give_key(id);
    as_vendor(GO_LIVE);
    must(as_vendor(RELEASE).kind == USERS_REJECTED);
    rise();
    struct users_command of_support = RELEASE;
    of_support.is_of_support = true;
    must(is_denied(as_vendor(of_support), DENIAL_ROLE));
    struct admin_directory now = in_slices(RELEASE).object.now.directory;
    must(now.unclaimed_users == 300 && now.rehearses == 1 && now.was_live == 1);
    must(is_denied(add_user(&s, "Ann", ""), DENIAL_TOKEN));
}

Test(matching, released_namesakes_stay_writable_and_give_their_roles_to_no_stranger)
{
    rise();
    mapped(post_group("0001", 1), "admin");
    for (unsigned key = 2; key <= 4; key++)
        post_group("0001", key);
    as_vendor(RELEASE);
    as_vendor(RELEASE);
    use_new_token(2);
    must(post_group("0001", 9) == 5 && post_group("0001", 3) == 3);
    must(id_of(run(&s, group_command(SCIM_REPLACE, 1, T("")))) == 1);
    delete_group(1);
    must(post_group("0001", 8) == 2);
}

Test(matching, only_the_provider_that_wrote_a_mapped_group_gives_it_a_key)
{
    mapped(post_group("before", 0), "admin");
    mapped(post_group("older", 0), "admin");
    as_vendor(GO_LIVE);
    use_new_token(2);
    must(post_group("before", 1) == 1);
    rise();
    mapped(post_group("own", 0), "admin");
    mapped(id_of(as_vendor(new_group("imported", 0))), "admin");
    must(refusal_of(run(&s, new_group("own", 3))) == SCIM_OTHER_PROVIDER);
    s.token = 2;
    must(post_group("older", 2) == 0 && post_group("own", 3) == 3 &&
         post_group("imported", 4) == 4);
    as_vendor(SETTING(rehearses, 1));
    must(post_group("older", 2) == 2);
}

Test(matching, waiting_mappings_are_bounded_expire_and_lose_deleted_roles)
{
    delete_group(mapped(post_group("a", 1), "admin"));
    must(rows_in(&s, TABLE_WAITING) == 0);
    rise();
    delete_group(mapped(post_group("1", 1), "admin"));
    must(rows_in(&s, TABLE_WAITING) == 0);
    as_vendor(ADMIN(ADMIN_CREATE, {ADMIN_ROLE, .role.name = T("pay")}));
    for (unsigned key = 1; key <= MAPPINGS_WAITING_MAX + 1; key++)
        delete_group(mapped(post_group("a", key), "admin pay"));
    must(rows_in(&s, TABLE_WAITING) == MAPPINGS_WAITING_MAX && gives(post_group("a", 1), ""));
    must(in_slices(ADMIN(ADMIN_DELETE, {ADMIN_ROLE, .role.name = T("pay")})).kind == USERS_DONE);
    s.time_ms += MAPPINGS_WAIT_MS - 1;
    must(gives(post_group("a", 2), "admin"));
    s.time_ms++;
    must(gives(post_group("a", MAPPINGS_WAITING_MAX), ""));
    must(rows_in(&s, TABLE_WAITING) < MAPPINGS_WAITING_MAX - 1);
}

Test(matching, a_returning_mapping_starts_the_roles_in_slices_and_a_shared_key_needs_its_name)
{
    rise();
    post_group("b", 1);
    delete_group(mapped(post_group("a", 1), "admin"));
    as_vendor(GO_LIVE);
    for (unsigned i = 0; i < 500; i++)
        add_user(&s, "New", "");
    must(gives(post_group("c", 1), "") && directory_of(&s, "acme").grants == 0);
    must(gives(id_of(in_slices(new_group("a", 1))), "admin"));
    must(directory_of(&s, "acme").grants == 1);
}

Test(matching, a_release_resets_a_manager_by_of_numbers_from_format_13)
{
    for (uint32_t format = FORMAT_MANAGERS; format <= FORMAT_RENUMBERED; format++) {
        state_skip(s.state, s.view->index + 1, format);
        as_vendor(SETTING(manager_by, MANAGER_BY_ID));
        must(as_vendor(RELEASE).object.now.directory.manager_by ==
             (format == FORMAT_MANAGERS ? MANAGER_BY_ID : MANAGER_BY_EXTERNAL_ID));
    }
}

Test(matching, a_reset_manager_by_differs_from_the_default_from_format_15)
{
    for (uint32_t format = FORMAT_FILES; format <= FORMAT_DEFAULTS; format++) {
        state_skip(s.state, s.view->index + 1, format);
        as_vendor(SETTING(manager_by, MANAGER_BY_EMPLOYEE_NUMBER));
        struct admin_object released = as_vendor(RELEASE).object.now;
        must(released.directory.manager_by ==
             (format == FORMAT_FILES ? MANAGER_BY_EXTERNAL_ID : MANAGER_BY_RESET));
        must((admin_format_of(&released) == FORMAT_DEFAULTS) == (format == FORMAT_DEFAULTS));
    }
}
