/* The audit log in the state. tests/e2e/api/audit_test.py has its route and most actions. */
#include "raft/directory/store/audit.h"
#include "tests/unit/raft/directory/history/events_support.h"

#include <errno.h>

static struct audit_record newest(void)
{
    static uint8_t page[AUDIT_RECORD_BYTES_MAX];
    struct writer out = writer_of(page, sizeof(page));
    (void)audit_read(s.view, &(struct audit_reader){T(""), UINT64_MAX, 1, true}, &out);
    struct reader in = reader_of(writer_bytes(&out));
    return get_audit_record(&in);
}

static bool is_kept(uint64_t sequence)
{
    return view_get(s.view, &(struct row){TABLE_AUDIT, .audit.sequence = sequence});
}

static void issue(uint8_t number, uint8_t role, const char *directory)
{
    struct users_add_token token = {
        .role = role, .directory = T(directory), .hash = hash_of(number)};
    must(add_token(&s, token).kind == USERS_TOKEN);
}

static void add_endpoint(const char *url, const char *headers)
{
    struct webhook_endpoint wanted = {
        .url = T(url), .headers = T(headers), .secret = T("hush-hush-hush-hush-hush-hush-12")};
    must(RUN(&s, USERS_ADMIN, admin, ADMIN_CREATE, {ADMIN_WEBHOOK, .webhook = wanted}).kind ==
         USERS_WEBHOOK_DONE);
}

TestSuite(audit, .fini = end, .timeout = 120);

Test(audit, released_commands_are_recorded_from_format_6_and_repeats_are_not)
{
    begin(5, 0);
    must(rows_in(&s, TABLE_AUDIT) == 0 && s.view->counters.audited == 0);
    state_skip(s.state, s.view->index + 1, FORMAT_ADMIN);
    for (s.key = 1; s.view->index < 8; s.id = 7)
        must(remove_directory(&s, "acme").kind == USERS_DONE);
    must(rows_in(&s, TABLE_AUDIT) == 1 && bytes_equal(newest().action, T("directory.deleted")));
}

Test(audit, no_secret_of_an_endpoint_is_stored)
{
    static const char *const urls[][2] = {{"https://a/b@c?hush", "https://a/b@c"},
                                          {"https://hush:hush@hush@a:1#hush", "https://a:1"},
                                          {"http://a?hush@hush/", "http://a"}};
    begin(FORMAT_ADMIN, 0);
    for (size_t i = 0; i < ARRAY_LEN(urls); i++) {
        add_endpoint(urls[i][0], "Key: hush\n");
        struct bytes after = newest().after;
        struct reader in = reader_of(after);
        must(memmem(after.at, after.len, "hush", 4) == nullptr);
        must(bytes_equal(get_admin_object(&in).webhook.url, T(urls[i][1])));
    }
}

Test(audit, a_customer_pushes_out_only_the_records_of_the_same_kind_of_token)
{
    begin(FORMAT_ADMIN, 0);
    (void)add_user(&s, "Ann", "");
    (void)add_directory(&s, "other");
    issue(1, TOKEN_SETUP, "other");
    issue(2, TOKEN_SETUP, "acme");
    issue(3, TOKEN_WRITE, "acme");
    (void)RUN(&s, USERS_ERASE, erase, 1);
    s.token = 1;
    issue(4, TOKEN_WRITE, "other");
    uint64_t others = newest().sequence;
    for (s.token = 2; newest().sequence < 3000;) {
        issue(5, TOKEN_WRITE, "acme");
        (void)RUN(&s, USERS_REVOKE_TOKEN, revoke_token, s.view->counters.tokens);
    }
    uint64_t last_of_link = newest().sequence;
    s.token = 3;
    for (unsigned i = 0; i < AUDIT_CUSTOMER_BYTES / ROW_BYTES; i++)
        must(RUN(&s, USERS_ERASE, erase, 1).kind == USERS_DONE);
    for (uint64_t sequence = 1; sequence <= others; sequence++)
        must(is_kept(sequence));
    must(!is_kept(others + 1) && is_kept(last_of_link - 1000) && !is_kept(last_of_link + 1));
}

Test(audit, the_records_of_administrators_are_bounded_apart_from_erasures, .description = "slow")
{
    char headers[4096] = "";
    memset(headers, 'h', 4000);
    memcpy(headers + 4000, ": v\n", 5);
    begin(FORMAT_ADMIN, 0);
    (void)add_user(&s, "Ann", "");
    (void)RUN(&s, USERS_ERASE, erase, 1);
    add_endpoint("http://a", headers);
    for (unsigned i = 0; i < AUDIT_VENDOR_BYTES / 8000; i++)
        (void)RUN(&s, USERS_ADMIN, admin, ADMIN_CHANGE, {ADMIN_WEBHOOK, .webhook.id = 1});
    must(!is_kept(1) && is_kept(2) && !is_kept(3) && is_kept(500));
}

Test(audit, an_idle_cluster_expires_a_record_after_400_days)
{
    begin(FORMAT_ADMIN, 0);
    struct directory_row root = directory_of(&s, "");
    s.time_ms += 400 * DAY_MS - 1;
    (void)RUN(&s, USERS_EXPIRE, expire, 1);
    must(is_kept(1) && !retention_is_due(s.view, &root, s.time_ms));
    must(retention_is_due(s.view, &root, ++s.time_ms));
    (void)RUN(&s, USERS_EXPIRE, expire, 1);
    must(!is_kept(1));
}

Test(audit, a_restore_has_a_record_beyond_every_earlier_cursor)
{
    begin(FORMAT_ADMIN, 0);
    must(state_begin_life(s.state, 1));
    s.time_ms += DAY_MS;
    (void)add_user(&s, "Ann", "");
    must(bytes_equal(newest().action, T("cluster.restored")) && newest().time_ms == s.time_ms);
    must(newest().sequence > STATE_LIFE && rows_in(&s, TABLE_AUDIT) == 2);
}

Test(audit, a_damaged_record_is_not_loaded)
{
    const struct audit_row rows[] = {
        {.sequence = 0}, {1, .directory = T("A")}, {1, .after = T("\1")}};
    struct state *state = state_new(64);
    begin(FORMAT_ADMIN, 0);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        must(state_load(state, &(struct row){TABLE_AUDIT, .audit = rows[i]}) == -EBADMSG);
    must(state_load(state, &(struct row){TABLE_AUDIT, .audit.sequence = 1}) == 0);
    must(state_load_end(state, 9) == -EBADMSG); /* The counter is below it. */
    state_free(state);
}

Test(audit, unchanged_writes_are_left_out_and_evictions_counted_from_format_7)
{
    begin(FORMAT_ADMIN, 0);
    add_endpoint("http://a", "");
    issue(1, TOKEN_SETUP, "acme");
    for (uint32_t format = FORMAT_ADMIN; format <= FORMAT_SUPPORT; format++) {
        state_skip(s.state, s.view->index + 1, format);
        uint64_t last = newest().sequence, lost = last - rows_in(&s, TABLE_AUDIT);
        s.token = 0;
        (void)RUN(&s, USERS_ADMIN, admin, ADMIN_CHANGE, {ADMIN_WEBHOOK, .webhook.id = 1});
        must(newest().sequence == last + (format == FORMAT_ADMIN));
        for (s.token = 1; newest().sequence < last + 3000;) {
            issue(5, TOKEN_WRITE, "acme");
            (void)RUN(&s, USERS_REVOKE_TOKEN, revoke_token, s.view->counters.tokens);
        }
        lost = newest().sequence - rows_in(&s, TABLE_AUDIT) - lost;
        must(lost > 0 && s.view->counters.evicted == (format == FORMAT_ADMIN ? 0 : lost));
    }
}

Test(audit, the_name_of_a_group_is_loaded_only_if_it_is_escaped)
{
    static const char *const names[] = {"a\\\"\\u001F\\\\", "\"", "\\", "\\x", "\\u12", "\n"};
    begin(FORMAT_SUPPORT, 0);
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        uint8_t buffer[64];
        struct writer out = writer_of(buffer, sizeof(buffer));
        put_admin_object(
            &out, (struct admin_object){ADMIN_MAPPING, .mapping = {1, .group_name = T(names[i])}});
        must(audit_record_object_valid(writer_bytes(&out)) == (i == 0));
    }
}
