/* The rules of sources that need Google's calls, or a clock. */
#include "raft/directory/admin/sources.h"
#include "raft/directory/admin/warnings.h"
#include "tests/unit/raft/directory/history/events_support.h"

#define RUN_TOKEN       9
#define ASK(verb, ...)  ask(verb, (struct admin_source){__VA_ARGS__})
#define DOES(verb, ...) must(ASK(verb, __VA_ARGS__) == SOURCE_ACCEPTED)

static unsigned refusal_of(struct users_answer answer)
{
    must(answer.kind != USERS_REJECTED && answer.kind != USERS_DENIED);
    return answer.kind == USERS_SOURCE_FAULT ? answer.source_fault.refusal : SOURCE_ACCEPTED;
}

static unsigned ask(uint8_t verb, struct admin_source wanted)
{
    struct users_answer answer =
        RUN(&s, USERS_ADMIN, admin, verb, {ADMIN_SOURCE, .source = wanted});
    s.token = 0;
    return refusal_of(answer);
}

static struct admin_source shown(void)
{
    struct source_row source = sources_get(s.view, directory_of(&s, s.directory).number);
    return sources_describe(s.view, &source).source;
}

static void configure(uint8_t verb, uint64_t match, uint64_t frozen)
{
    struct admin_object wanted = {
        ADMIN_DIRECTORY, ADMIN_BIT(ADMIN_DIRECTORY_match) | ADMIN_BIT(ADMIN_DIRECTORY_frozen),
        .directory = {T(s.directory), .match = match, .frozen = frozen}};
    must(RUN(&s, USERS_ADMIN, admin, verb, wanted).kind == USERS_OBJECT);
}

static unsigned put(const char *admin, const char *proof)
{
    return ASK(ADMIN_PUT, .type = SOURCE_GOOGLE, .admin = T(admin), .proof = T(proof));
}

static uint64_t begin_google(void)
{
    DOES(ADMIN_BEGIN_RUN, .type = SOURCE_GOOGLE, .hash = hash_of(RUN_TOKEN));
    return shown().run;
}

/* Takes a whole run. */
static unsigned prove(const char *workspace)
{
    uint64_t number = begin_google();
    s.token = RUN_TOKEN;
    unsigned refusal = ASK(ADMIN_PIN, .run = number, .workspace = T(workspace));
    DOES(ADMIN_END_RUN, .run = number);
    return refusal;
}

static bool has_token(void)
{
    struct grant grant;
    return tokens_authorize(s.view, (struct scope){T(s.directory), hash_of(RUN_TOKEN)},
                            (struct need){TOKEN_WRITE, false}, 0, &grant) == DENIAL_NONE;
}

static bool is_due(uint64_t later_ms)
{
    struct admin_walk walk = {.like = {ADMIN_DUE, .due.due_ms = s.time_ms + later_ms}};
    struct admin_object due;
    return admin_next(s.view, &walk, &due) && bytes_equal(due.due.name, T(s.directory));
}

static bool is_warned(uint64_t later_ms)
{
    uint64_t now_ms = s.time_ms + later_ms;
    struct admin_walk walk = {.like = {ADMIN_DIRECTORY, .directory.warnings = now_ms}};
    struct profile_row profile = directory_profile(s.view, directory_of(&s, s.directory).number);
    bool stands = WARNING_STANDS(profile, WARNING_SOURCE, now_ms);
    must(warnings_count(s.view, WARNING_SOURCE, now_ms) == stands);
    must(warnings_next(s.view, &walk, nullptr) == stands);
    return stands;
}

static void setup(void)
{
    begin(FORMAT_SOURCES, 0);
    configure(ADMIN_CHANGE, MATCH_EXTERNAL_ID, 0);
    must(put("it@a.example", "p") == SOURCE_NO_KEY);
    DOES(ADMIN_ANNOUNCE, .client_id = T("1"));
    must(put("it@a.example", "p") == SOURCE_ACCEPTED);
}

TestSuite(source_rules, .init = setup, .fini = end);

Test(source_rules, nothing_is_written_or_told_before_the_proof)
{
    uint64_t number = begin_google();
    s.token = RUN_TOKEN;
    must(refusal_of(post_user(&s, "{'userName':'a','externalId':'a'}")) == SOURCE_NOT_PINNED);
    DOES(ADMIN_END_RUN, .run = number, .error = T("No such user"), .read_users = 5);
    must(bytes_begin(shown().error, "The Workspace") && shown().read_users == 0);
    must(shown().state == SOURCE_IS_UNPROVEN && !is_warned(DAY_MS));
}

Test(source_rules, only_the_run_pins_and_reports_and_then_the_source_is_ok)
{
    (void)add_token(&s, (struct users_add_token){
                            .role = TOKEN_WRITE, .directory = T("acme"), .hash = hash_of(1)});
    uint64_t number = begin_google();
    for (uint8_t token = 0; token < 2; token++) {
        s.token = token;
        must(ASK(ADMIN_PIN, .run = number, .workspace = T("C1")) == SOURCE_OTHER_TOKEN);
    }
    s.token = 1;
    must(ASK(ADMIN_END_RUN, .run = number) == SOURCE_OTHER_RUN);
    must(ASK(ADMIN_BEGIN_RUN, .type = SOURCE_LDAP) == SOURCE_WRONG_TYPE);
    s.token = RUN_TOKEN;
    DOES(ADMIN_PIN, .run = number, .workspace = T("C1"));
    must(shown().state == SOURCE_IS_UNPROVEN);
    DOES(ADMIN_END_RUN, .run = number);
    must(shown().state == SOURCE_IS_OK && shown().proof.len == 0);
}

Test(source_rules, a_proof_expires_and_a_put_renews_it)
{
    must(put("other@a.example", "q") == SOURCE_ACCEPTED && bytes_equal(shown().proof, T("p")));
    s.time_ms += SOURCE_PROOF_MS;
    must(prove("C1") == SOURCE_PROOF_EXPIRED && !is_due(DAY_MS));
    (void)begin_google();
    must(put("other@a.example", "q") == SOURCE_ACCEPTED && bytes_equal(shown().proof, T("q")));
    must(!has_token() && prove("C1") == SOURCE_ACCEPTED);
}

Test(source_rules, a_workspace_has_one_directory)
{
    must(prove("C1") == SOURCE_ACCEPTED && put("it@b.example", "q") == SOURCE_ACCEPTED);
    must(prove("C2") == SOURCE_OTHER_WORKSPACE);
    s.directory = "other";
    configure(ADMIN_CREATE, MATCH_EXTERNAL_ID, 0);
    must(put("it@a.example", "q") == SOURCE_ACCEPTED && prove("C1") == SOURCE_WORKSPACE_TAKEN);
    (void)remove_directory(&s, "acme");
    must(prove("C1") == SOURCE_ACCEPTED);
}

Test(source_rules, a_token_serves_one_run_in_one_directory)
{
    uint64_t number = begin_google();
    s.directory = "";
    must(!has_token() && rows_in(&s, TABLE_TOKENS) == 0);
    s.directory = "acme";
    must(put("it@a.example", "q") == SOURCE_ACCEPTED && has_token());
    DOES(ADMIN_END_RUN, .run = number);
    must(!has_token() && begin_google() > number);
    must(put("other@a.example", "q") == SOURCE_ACCEPTED && !has_token());
    number = begin_google();
    configure(ADMIN_CHANGE, MATCH_USER_NAME, 0);
    must(!has_token() && !is_due(DAY_MS));
    (void)remove_directory(&s, "acme");
    configure(ADMIN_CREATE, MATCH_EXTERNAL_ID, 0);
    must(!has_token() && put("it@a.example", "q") == SOURCE_ACCEPTED && begin_google() > number);
}

Test(source_rules, only_the_current_run_writes)
{
    must(prove("C1") == SOURCE_ACCEPTED);
    struct users_command write = {.run = begin_google(), .kind = USERS_DELETE, .delete = {1}};
    must(run(&s, write).kind == USERS_NOT_FOUND && begin_google() > write.run);
    must(refusal_of(run(&s, write)) == SOURCE_OTHER_RUN);
    struct script old = script_begin(64, FORMAT_ADMIN);
    must(run(&old, write).kind == USERS_REJECTED);
    must(RUN(&old, USERS_ADMIN, admin, ADMIN_SYNC, admin_empty(ADMIN_SOURCE)).kind ==
         USERS_REJECTED);
    script_end(&old);
}

Test(source_rules, the_rate_outlives_a_delete_and_counts_a_requested_run_once)
{
    DOES(ADMIN_DELETE, 0);
    DOES(ADMIN_BEGIN_RUN, .type = SOURCE_LDAP);
    for (unsigned turn = 2; turn < SOURCE_BURST; turn++) {
        DOES(ADMIN_SYNC, 0);
        DOES(ADMIN_BEGIN_RUN, .type = SOURCE_LDAP);
    }
    must(ASK(ADMIN_SYNC, 0) == SOURCE_TOO_OFTEN && put("it@a.example", "q") == SOURCE_TOO_OFTEN);
    s.key = 1;
    must(ASK(ADMIN_BEGIN_RUN, .type = SOURCE_LDAP) == SOURCE_TOO_OFTEN);
    s.time_ms += SOURCE_PACE_MS;
    DOES(ADMIN_BEGIN_RUN, .type = SOURCE_LDAP);
}

Test(source_rules, an_approval_ends_with_its_hold)
{
    must(prove("C1") == SOURCE_ACCEPTED);
    DOES(ADMIN_END_RUN, .run = begin_google(), .held = T("a"));
    must(is_warned(0) && ASK(ADMIN_SYNC, .approved = T("b")) == SOURCE_OTHER_HOLD);
    DOES(ADMIN_SYNC, .approved = T("a"));
    DOES(ADMIN_END_RUN, .run = begin_google(), .error = T("The read failed."));
    must(shown().state == SOURCE_IS_HELD && shown().approved.len == 1);
    DOES(ADMIN_END_RUN, .run = begin_google(), .error = T("A write failed."), .read_users = 1);
    must(shown().state == SOURCE_IS_FAILING && shown().approved.len == 0);
}

Test(source_rules, a_source_becomes_due_and_overdue_without_an_entry)
{
    must(is_due(0) && prove("C1") == SOURCE_ACCEPTED);
    must(!is_due(899999) && is_due(900000) && !is_warned(2759999) && is_warned(2760000));
    must(begin_google() > 0 && is_due(0));
    configure(ADMIN_CHANGE, MATCH_EXTERNAL_ID, 1);
    must(!is_due(DAY_MS));
}

Test(source_rules, a_source_that_ran_under_a_clock_ahead_is_due)
{
    uint64_t now_ms = s.time_ms;
    s.time_ms += DAY_MS;
    must(prove("C1") == SOURCE_ACCEPTED && !is_due(0));
    s.time_ms = now_ms;
    must(is_due(0) && !is_due(DAY_MS - 60000));
    must(prove("C1") == SOURCE_ACCEPTED && !is_due(0) && is_due(900000));
}

Test(source_rules, a_restored_source_waits)
{
    uint64_t number = begin_google();
    must(state_begin_life(s.state, 1));
    state_skip(s.state, s.view->index + 1, FORMAT_SOURCES);
    must(put("it@a.example", "q") == SOURCE_ACCEPTED && !has_token() && !is_due(DAY_MS));
    DOES(ADMIN_SYNC, 0);
    must(is_due(0) && !has_token() && begin_google() > number + STATE_LIFE);
}

Test(source_rules, an_erasure_takes_the_admin_unless_another_user_has_the_address)
{
    must(prove("C1") == SOURCE_ACCEPTED);
    (void)post_user(&s, "{'userName':'a','externalId':'a','emails':[{'value':'it@a.example'}]}");
    (void)post_user(&s, "{'userName':'b','externalId':'b','emails':[{'value':'IT@a.example'}]}");
    must(RUN(&s, USERS_ERASE, erase, 1).kind == USERS_DONE && shown().admin.len > 0);
    must(RUN(&s, USERS_ERASE, erase, 2).kind == USERS_DONE && shown().admin.len == 0);
    must(is_warned(0) && !is_due(DAY_MS));
}

static void rise(void)
{
    state_skip(s.state, s.view->index + 1, FORMAT_EVIDENCE);
}

static struct admin_object listed_at(uint64_t now_ms)
{
    uint64_t number = directory_of(&s, s.directory).number;
    struct admin_walk walk = {
        .like = {ADMIN_SOURCE, .source = {.run_ms = now_ms, .directory = number}}};
    struct admin_object object;
    must(admin_next(s.view, &walk, &object));
    return object;
}

Test(source_rules, a_memo_stays_until_a_report_replaces_it_and_older_programs_never_get_it)
{
    struct admin_object report = {ADMIN_SOURCE, .source = {begin_google(), .memo = T("a")}};
    must(RUN(&s, USERS_ADMIN, admin, ADMIN_END_RUN, report).kind == USERS_REJECTED);
    report.source.memo.len = 0;
    must(RUN(&s, USERS_ADMIN, admin, ADMIN_RENEW_RUN, report).kind == USERS_REJECTED);
    must(sources_get(s.view, shown().directory).renewed_ms == 0);
    rise();
    DOES(ADMIN_END_RUN, .run = begin_google(), .memo = T("unproven"));
    must(listed_at(1).source.memo.len == 0 && prove("C1") == SOURCE_ACCEPTED);
    DOES(ADMIN_END_RUN, .run = begin_google(), .memo = T("a"));
    DOES(ADMIN_END_RUN, .run = begin_google());
    must(put("other@a.example", "q") == SOURCE_ACCEPTED);
    struct admin_object older = listed_at(0);
    must(bytes_equal(listed_at(1).source.memo, T("a")) &&
         admin_format_of(&older) == FORMAT_SOURCES);
    DOES(ADMIN_DELETE, 0);
    must(listed_at(1).source.memo.len == 0);
}

Test(source_rules, an_overdue_or_paused_source_is_failing)
{
    rise();
    must(listed_at(s.time_ms + DAY_MS).source.state == SOURCE_IS_UNPROVEN);
    must(prove("C1") == SOURCE_ACCEPTED);
    must(listed_at(s.time_ms + 2759999).source.state == SOURCE_IS_OK);
    struct admin_source source = listed_at(s.time_ms + 2760000).source;
    must(source.state == SOURCE_IS_FAILING && source.error.len > 0);
    must(state_begin_life(s.state, 1));
    rise();
    source = listed_at(s.time_ms).source;
    must(source.state == SOURCE_IS_FAILING && bytes_begin(source.error, "Reading is paused"));
    DOES(ADMIN_SYNC, 0);
    must(listed_at(s.time_ms).source.state == SOURCE_IS_OK);
}

static bool follows(uint64_t last, bool by_follower)
{
    return ASK(ADMIN_BEGIN_RUN, .type = SOURCE_GOOGLE, .hash = hash_of(RUN_TOKEN),
               .follows = last + 1, .by_follower = by_follower) == SOURCE_ACCEPTED;
}

static void is_late_after(uint64_t ms)
{
    uint64_t last = shown().run;
    s.time_ms += ms - 1;
    must(!follows(last, true));
    s.time_ms++;
    must(follows(last, true) && !follows(last, true) && !follows(last, false));
}

Test(source_rules, any_host_begins_a_late_run_and_the_first_wins)
{
    rise();
    must(prove("C1") == SOURCE_ACCEPTED);
    is_late_after(960000);
    is_late_after(60000); /* The host of that run has gone. */
    s.time_ms += 50000;
    DOES(ADMIN_RENEW_RUN, .run = shown().run);
    is_late_after(60000);
    must(ASK(ADMIN_RENEW_RUN, .run = shown().run - 1) == SOURCE_OTHER_RUN);
    DOES(ADMIN_END_RUN, .run = shown().run);
    DOES(ADMIN_SYNC, 0);
    s.time_ms += 50000;
    DOES(ADMIN_SYNC, 0);
    is_late_after(10000);
    must(follows(shown().run, false));
}

Test(source_rules, due_runs_and_held_removals_have_the_bytes_of_0_6_0)
{
    static const uint8_t rows[][17] = {{6, [5] = 0x20, [9] = 1}, {6, [5] = 0x40, [9] = 1}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct bytes encoded = bytes_of(rows[i], sizeof(rows[i]));
        struct reader in = reader_of(encoded);
        struct admin_object object = get_admin_object(&in);
        struct writer out = room(32);
        put_admin_object(&out, object);
        must(object.type == ADMIN_DUE + i && bytes_equal(writer_bytes(&out), encoded));
    }
}

Test(source_rules, a_run_that_refuses_some_entries_has_failed_before_format_8)
{
    must(prove("C1") == SOURCE_ACCEPTED);
    uint64_t proven_ms = s.time_ms;
    s.time_ms += DAY_MS;
    DOES(ADMIN_END_RUN, .run = begin_google(), .error = T("Ann has no email"), .refused = 1);
    must(shown().state == SOURCE_IS_FAILING && shown().success_ms == proven_ms);
    state_skip(s.state, s.view->index + 1, FORMAT_EVIDENCE);
    s.time_ms += DAY_MS;
    DOES(ADMIN_END_RUN, .run = begin_google(), .error = T("Ann has no email"), .refused = 1);
    must(shown().state == SOURCE_IS_OK && shown().success_ms == s.time_ms);
}
