/* When the warnings `keys`, `sign_ins` and `refused` begin and end, also if notes arrive late. */
#include "raft/directory/history/sign_ins.h"
#include "raft/directory/protocol/login.h"
#include "raft/directory/protocol/warning.h"
#include "tests/unit/raft/directory/history/events_support.h"

#define ANN "{'userName':'ann','externalId':'A','active':true}"

static void administer(enum admin_verb verb, struct admin_object wanted)
{
    enum users_answer_kind kind = RUN(&s, USERS_ADMIN, admin, (uint8_t)verb, wanted).kind;
    must(kind == USERS_OBJECT || kind == USERS_DONE);
}

static void begin_with_ann(uint32_t format)
{
    begin(format, 0);
    administer(ADMIN_CHANGE,
               (struct admin_object){ADMIN_DIRECTORY,
                                     .directory = {T("acme"), .match = MATCH_EXTERNAL_ID}});
    must(post_user(&s, ANN).kind == USERS_SCIM_DONE);
}

static void setup(void)
{
    begin_with_ann(FORMAT_EVIDENCE);
}

TestSuite(evidence, .init = setup, .fini = end, .timeout = 60);

static bool warns(enum warning_kind kind, uint64_t users, uint64_t detail)
{
    struct warning_state state =
        warning_states_get(directory_profile(s.view, 1).warning_states, kind);
    return state.values.users == users && state.values.detail == detail;
}

static void dismiss(enum warning_kind kind)
{
    administer(ADMIN_CHANGE, (struct admin_object){ADMIN_DIRECTORY,
                                                   .directory = {T("acme"), .warning = kind + 1}});
}

/* These two make a note now, which `run` delivers. A sign-in without a key was found. */
static struct users_command sign_in(const char *key, uint64_t user)
{
    struct writer out = room(NOTE_BYTES_MAX);
    put_sign_in(&out, (struct sign_in){T("acme"), s.view->index, ++s.time_ms * 1000, 1,
                                       *key != '\0', user, 0, LOGIN_EXTERNAL_ID, T(key)});
    return (struct users_command){.kind = USERS_EVIDENCE, .evidence.sign_ins = writer_bytes(&out)};
}

static struct users_command refusal(const char *method, const char *path, uint16_t status)
{
    struct writer out = room(NOTE_BYTES_MAX);
    put_note(&out, (struct note){NOTE_DENIED_TOKEN,
                                 T("acme"),
                                 s.view->index,
                                 {++s.time_ms * 1000, 1, status, 0, T(method), .path = T(path)}});
    return (struct users_command){.kind = USERS_NOTES, .notes = {writer_bytes(&out)}};
}

Test(evidence, a_miss_counts_only_while_its_user_is_active_with_another_key)
{
    (void)post_user(&s, "{'userName':'bob'}");
    (void)run(&s, sign_in("X", 0));
    (void)run(&s, sign_in("B", 2));
    must(warns(WARNING_KEYS, 0, 0));
    (void)put_user(&s, 2, "{'userName':'bob','externalId':'B'}");
    must(warns(WARNING_KEYS, 0, 0));
    (void)run(&s, sign_in("X", 1));
    (void)run(&s, sign_in("X", 1));
    (void)run(&s, sign_in("Y", 1));
    must(warns(WARNING_KEYS, 1, KEYS_MISSED) && rows_in(&s, TABLE_MISSES) == 3);
    (void)put_user(&s, 1, "{'userName':'ann','active':false}");
    must(warns(WARNING_KEYS, 0, 0));
}

static void miss_the_secondary_email_of_ann(uint32_t format)
{
    end();
    begin_with_ann(format);
    (void)put_user(&s, 1, "{'userName':'ann','emails':[{'value':'m@x.org'},{'value':'b@x.org'}]}");
    struct writer out = room(NOTE_BYTES_MAX);
    put_sign_in(&out, (struct sign_in){T("acme"), s.view->index, ++s.time_ms * 1000, 1, true, 1, 0,
                                       LOGIN_EMAIL, T("b@x.org")});
    (void)RUN(&s, USERS_EVIDENCE, evidence, .sign_ins = writer_bytes(&out));
    must(rows_in(&s, TABLE_MISSES) == 1);
}

Test(evidence, a_missed_email_counts_until_it_is_the_main_one)
{
    miss_the_secondary_email_of_ann(FORMAT_DEFAULTS - 1);
    must(warns(WARNING_KEYS, 0, 0));
    miss_the_secondary_email_of_ann(FORMAT_DEFAULTS);
    must(warns(WARNING_KEYS, 1, KEYS_MISSED));
    (void)put_user(&s, 1, "{'userName':'ann','emails':[{'value':'b@x.org'}]}");
    must(warns(WARNING_KEYS, 0, 0));
}

Test(evidence, a_found_sign_in_outweighs_the_misses_of_a_day)
{
    (void)run(&s, sign_in("", 0));
    (void)run(&s, sign_in("X", 1));
    must(warns(WARNING_KEYS, 0, 0));
    s.time_ms += SIGN_INS_TRUST_MS;
    for (int round = 0; round < 2; round++) {
        (void)run(&s, sign_in("X", 1));
        must(warns(WARNING_KEYS, 1, KEYS_MISSED));
        dismiss(WARNING_KEYS);
        must(warns(WARNING_KEYS, 0, 0));
    }
}

Test(evidence, names_warn_while_they_are_most_keys_and_again_after_a_dismissed_cause_has_ended)
{
    (void)post_user(&s, "{'userName':'bob@x.org','externalId':'Bob'}");
    for (uint64_t id = 3; id <= 4; id++) {
        must(warns(WARNING_KEYS, 0, 0));
        (void)post_user(&s, "{'userName':'cy','externalId':'cy'}");
        must(warns(WARNING_KEYS, 2, KEYS_ARE_NAMES));
        if (id == 3)
            dismiss(WARNING_KEYS);
        must(warns(WARNING_KEYS, 0, 0) == (id == 3));
        (void)RUN(&s, USERS_DELETE, delete, id);
    }
    must(warns(WARNING_KEYS, 0, 0));
}

Test(evidence, an_erasure_reaches_misses_by_id_by_key_and_under_way)
{
    (void)run(&s, sign_in("X", 1));
    (void)run(&s, sign_in("A", 2));
    (void)run(&s, sign_in("Y", 2));
    struct users_command late = sign_in("Z", 1);
    (void)RUN(&s, USERS_ERASE, erase, 1);
    (void)run(&s, late);
    must(rows_in(&s, TABLE_MISSES) == 1 && s.view->counters.erased == s.view->index);
}

Test(evidence, only_a_refused_change_of_an_active_user_or_a_mapped_group_warns)
{
    (void)post_user(&s, "{'userName':'bob','active':false}");
    write_group(SCIM_CREATE, 0, T(""));
    const struct users_command harmless[] = {
        refusal("PUT", "/Users/1", 412),  refusal("PUT", "/Users/1", 429),
        refusal("PUT", "/Users/1", 503),  refusal("POST", "/Users/1", 405),
        refusal("PUT", "/Users/2", 400),  refusal("PUT", "/Users/3", 404),
        refusal("PUT", "/Groups/1", 404), refusal("PUT", "/Groups/g1", 400)};
    for (size_t i = 0; i < ARRAY_LEN(harmless); i++)
        must(run(&s, harmless[i]).kind == USERS_DONE && warns(WARNING_REFUSED, 0, 0));
    administer(ADMIN_CREATE, (struct admin_object){ADMIN_ROLE, .role.name = T("admin")});
    administer(ADMIN_PUT,
               (struct admin_object){ADMIN_MAPPING, .mapping = {.group = 1, .roles = T("admin")}});
    (void)run(&s, refusal("PATCH", "/Groups/g1", 400));
    (void)run(&s, refusal("DELETE", "/Users/1/", 401));
    must(warns(WARNING_REFUSED, 1, 1));
    write_group(SCIM_DELETE, 1, T(""));
    (void)RUN(&s, USERS_DELETE, delete, 1);
    must(warns(WARNING_REFUSED, 0, 0));
}

Test(evidence, a_late_refusal_is_settled_by_any_write_or_a_dismissal)
{
    for (int way = 0; way < 3; way++) {
        (void)run(&s, refusal("PUT", "/Users/1", 400));
        must(warns(WARNING_REFUSED, 1, 0));
        struct users_command late = refusal("PUT", "/Users/1", 400);
        if (way == 2)
            dismiss(WARNING_REFUSED);
        else
            (void)put_user(&s, 1, way == 0 ? ANN : "{'userName':'anna'}");
        (void)run(&s, late);
        must(warns(WARNING_REFUSED, 0, 0));
    }
}

Test(evidence, format_7_keeps_none)
{
    end();
    begin_with_ann(FORMAT_WARNINGS);
    must(run(&s, sign_in("X", 1)).kind == USERS_REJECTED);
    (void)put_user(&s, 1, ANN);
    (void)run(&s, refusal("PUT", "/Users/1", 400));
    must(rows_in(&s, TABLE_RECENT) + rows_in(&s, TABLE_UNSETTLED) == 0);
}

/* --- reports ---------------------------------------------------------------------------------- */

static void setup_reports(void)
{
    begin_with_ann(FORMAT_REPORTS);
}

TestSuite(reports, .init = setup_reports, .fini = end, .timeout = 60);

static struct users_command report(enum miss_reason reason, uint64_t user)
{
    struct writer out = room(NOTE_BYTES_MAX);
    put_sign_in(&out, (struct sign_in){T("acme"), s.view->index, ++s.time_ms * 1000, 1, 1 + reason,
                                       .user = user});
    return (struct users_command){.kind = USERS_EVIDENCE, .evidence.sign_ins = writer_bytes(&out)};
}

static void report_users(uint64_t first, uint64_t last)
{
    for (uint64_t id = first; id <= last; id++)
        (void)run(&s, report(MISS_NO_CLAIM, id));
}

/* Users 1 to 4 are then active, and user 5 is not. */
static void add_colleagues(void)
{
    (void)post_user(&s, "{'userName':'bob','externalId':'B'}");
    (void)post_user(&s, "{'userName':'cyd','externalId':'C'}");
    (void)post_user(&s, "{'userName':'dee'}");
    (void)post_user(&s, "{'userName':'eve','externalId':'E','active':false}");
}

Test(evidence, format_8_keeps_no_report)
{
    report_users(0, 1);
    (void)run(&s, sign_in("", 0));
    must(rows_in(&s, TABLE_MISSES) == 0 && directory_profile(s.view, 1).found_us == 0);
}

Test(reports, of_three_different_active_users_warn_but_not_of_keys)
{
    add_colleagues();
    report_users(0, 2);
    report_users(5, 5);
    (void)run(&s, report(MISS_OTHER_ISSUER, 2));
    must(warns(WARNING_SIGN_INS, 0, 0) && rows_in(&s, TABLE_MISSES) == 5);
    (void)run(&s, report(MISS_OTHER_ISSUER, 3));
    must(warns(WARNING_SIGN_INS, 3, MISS_OTHER_ISSUER) && warns(WARNING_KEYS, 0, 0));
}

Test(reports, of_all_users_warn_and_joiners_do_not_end_that)
{
    report_users(1, 1);
    add_colleagues();
    must(warns(WARNING_SIGN_INS, 1, MISS_NO_CLAIM));
}

Test(reports, count_anew_after_a_found_sign_in_even_if_its_note_is_late)
{
    add_colleagues();
    report_users(1, 1);
    struct users_command late = sign_in("", 0);
    report_users(2, 3);
    must(warns(WARNING_SIGN_INS, 3, MISS_NO_CLAIM));
    (void)run(&s, late);
    must(warns(WARNING_SIGN_INS, 0, 0));
    report_users(4, 4);
    must(warns(WARNING_SIGN_INS, 3, MISS_NO_CLAIM));
}

Test(reports, and_wrong_keys_are_dismissed_apart)
{
    report_users(1, 1);
    (void)run(&s, sign_in("X", 1));
    dismiss(WARNING_SIGN_INS);
    must(warns(WARNING_SIGN_INS, 0, 0) && warns(WARNING_KEYS, 1, KEYS_MISSED));
    report_users(1, 1);
    dismiss(WARNING_KEYS);
    must(warns(WARNING_SIGN_INS, 1, MISS_NO_CLAIM) && warns(WARNING_KEYS, 0, 0));
}

Test(reports, of_others_outlive_the_erasure_of_a_user_without_a_key)
{
    add_colleagues();
    report_users(0, 4);
    struct users_command late = report(MISS_OTHER_ISSUER, 4);
    (void)RUN(&s, USERS_ERASE, erase, 4);
    (void)run(&s, late);
    must(rows_in(&s, TABLE_MISSES) == 4 && warns(WARNING_SIGN_INS, 3, MISS_NO_CLAIM));
}

Test(evidence, keys_that_have_worked_need_misses_of_two_users_from_format_9_on)
{
    (void)post_user(&s, "{'userName':'bob','externalId':'7f3a'}");
    (void)run(&s, sign_in("", 0));
    s.time_ms += SIGN_INS_TRUST_MS;
    (void)run(&s, sign_in("X", 1));
    state_skip(s.state, s.view->index + 1, FORMAT_CAUSES);
    must(warns(WARNING_KEYS, 0, 0));
    (void)run(&s, sign_in("Y", 2));
    must(warns(WARNING_KEYS, 2, KEYS_MISSED));
}

/* --- after a clock was ahead ------------------------------------------------------------------ */

TestSuite(note_time, .fini = end, .timeout = 60);

#define HOUR_MS (UINT64_C(3600) * 1000)

/* Sets the clock back between two rounds of notes, and counts the times that remain ahead. */
static int count_ahead(uint32_t format, uint64_t back_ms)
{
    begin_with_ann(format);
    s.time_ms += back_ms;
    (void)run(&s, refusal("PUT", "/Users/1", 400));
    (void)run(&s, sign_in("", 0));
    report_users(1, 1);
    s.time_ms -= back_ms;
    (void)run(&s, refusal("PUT", "/Users/1", 400));
    report_users(1, 1);
    struct profile_row profile = directory_profile(s.view, 1);
    return (profile.request_ms > s.time_ms) + (profile.refusal_ms > s.time_ms) +
           (profile.found_ms > s.time_ms) + (profile.missed_ms > s.time_ms);
}

Test(note_time, far_ahead_is_replaced)
{
    must(count_ahead(FORMAT_CLOCKS, HOUR_MS) == 0);
}

Test(note_time, slightly_ahead_stays)
{
    must(count_ahead(FORMAT_CLOCKS, HOUR_MS / 60) == 4);
}

Test(note_time, of_format_10_stays)
{
    must(count_ahead(FORMAT_ACTIVE, HOUR_MS) == 4);
}

Test(note_time, of_a_late_note_replaces_nothing)
{
    begin_with_ann(FORMAT_CLOCKS);
    struct users_command late = refusal("PUT", "/Users/1", 400);
    s.time_ms += HOUR_MS;
    uint64_t later_ms = s.time_ms;
    (void)run(&s, refusal("PUT", "/Users/1", 400));
    (void)run(&s, late);
    struct profile_row profile = directory_profile(s.view, 1);
    must(profile.request_ms > later_ms && profile.refusal_ms > later_ms);
}

Test(note_time, keeps_the_order_of_reports_and_found_sign_ins)
{
    begin_with_ann(FORMAT_CLOCKS);
    add_colleagues();
    s.time_ms += HOUR_MS;
    report_users(1, 1);
    (void)run(&s, sign_in("", 0));
    report_users(2, 3);
    s.time_ms -= HOUR_MS;
    report_users(4, 4);
    must(warns(WARNING_SIGN_INS, 3, MISS_NO_CLAIM) && rows_in(&s, TABLE_MISSES) == 4);
    (void)run(&s, sign_in("", 0));
    must(warns(WARNING_SIGN_INS, 0, 0));
}
