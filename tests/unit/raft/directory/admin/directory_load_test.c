/* Loading one directory, and freezing one. */
#include "raft/directory/scim/changes.h"
#include "tests/unit/raft/directory/history/events_support.h"

#define ROWS_BYTES 8192u

static struct users_load file;

static void begin_load(void)
{
    file = (struct users_load){.last_id = 9, .last_event = 5, .info = {.name = T("moved")}};
    struct users_answer answer = run(&s, (struct users_command){.kind = USERS_LOAD, .load = file});
    must(answer.kind == USERS_SCIM_DONE);
    file.load = answer.scim_done.ref;
}

static enum users_answer_kind finish_load(void)
{
    file.finishes = true;
    return run(&s, (struct users_command){.kind = USERS_LOAD, .load = file}).kind;
}

static enum users_answer_kind send_packed(struct bytes rows)
{
    return RUN(&s, USERS_LOAD_ROWS, load_rows, file.load, rows).kind;
}

static void pack(struct writer *out, struct row row)
{
    uint8_t buffer[ROWS_BYTES];
    struct writer both = writer_of(buffer, sizeof(buffer));
    row_key_put(&both, &row, ROW_WHOLE_KEY);
    struct bytes key = writer_bytes(&both);
    row_value_put(&both, &row);
    struct bytes value = bytes_from(writer_bytes(&both), key.len);
    put_bytes(out, key);
    put_bytes(out, value);
    file.digest += map_row_hash(key, value);
}

static enum users_answer_kind send_row(struct row row)
{
    struct writer out = room(ROWS_BYTES);
    pack(&out, row);
    return send_packed(writer_bytes(&out));
}

static struct row user_row(uint64_t id)
{
    return (struct row){TABLE_USERS, .user = {7, id, T("Ann"), .version = 1000, .created_ms = 5}};
}

static struct row member_row(uint64_t id)
{
    return (struct row){TABLE_MEMBERS, .member = {7, 2, ref_of(ITEM_USER, id), 1000}};
}

static struct row guest_row(uint64_t id, uint8_t secret)
{
    return (struct row){TABLE_GUESTS,
                        .guest = {0, id, hash_of(secret), T("okta"), .role = TOKEN_WRITE}};
}

/* Sends the users 1, 2 and 3, the group 2 with the member 3, and the token 40. */
static void send_all(void)
{
    const struct row rows[] = {
        user_row(2),
        user_row(1),
        user_row(3),
        {TABLE_GROUPS, .group = {7, 2, .document = T("{\"displayName\":\"Sales\"}")}},
        member_row(3),
        guest_row(40, 8)};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        must(send_row(rows[i]) == USERS_SCIM_DONE);
}

static bool exists(void)
{
    struct directory_row directory;
    return directory_find(s.view, T("moved"), &directory);
}

static void sweep_all(void)
{
    do
        (void)RUN(&s, USERS_SWEEP, sweep, 100);
    while (directory_has_garbage(s.view));
}

static void setup(void)
{
    begin(FORMAT_BOUNDS, 0);
    begin_load();
}

TestSuite(directory_load, .init = setup, .fini = end);

static enum users_answer_kind change_role(uint8_t verb)
{
    return RUN(&s, USERS_ADMIN, admin, verb, {ADMIN_ROLE, .role.name = T("a")}).kind;
}

Test(directory_load, a_mapping_needs_its_group_and_its_roles_and_then_keeps_them)
{
    const struct mapping_row rows[] = {{7, 3, .roles = T("a")},
                                       {7, 2, .roles = T("a b")},
                                       {7, 2, .roles = T("a a")},
                                       {7, 2, .roles = T("")},
                                       {7, 2, .roles = T("a")}};
    state_skip(s.state, s.view->index + 1, FORMAT_ADMIN);
    must(change_role(ADMIN_CREATE) == USERS_OBJECT);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        begin_load();
        send_all();
        must(send_row((struct row){TABLE_MAPPINGS, .mapping = rows[i]}) ==
             (i + 1 < ARRAY_LEN(rows) ? USERS_REJECTED : USERS_SCIM_DONE));
    }
    must(change_role(ADMIN_DELETE) == USERS_ROLE_FAULT);
    must(finish_load() == USERS_SCIM_DONE && directory_profile(s.view, file.load).has_roles == 1);
    struct admin_object other = {ADMIN_DIRECTORY, .directory = {T("b"), .default_role = T("b")}};
    must(RUN(&s, USERS_ADMIN, admin, ADMIN_BEGIN_LOAD, other).kind == USERS_ROLE_FAULT);
}

Test(directory_load, a_source_is_validated_and_cannot_bring_a_pinned_workspace)
{
    const struct source_row rows[] = {{.type = 3},
                                      {.is_key = 1},
                                      {.type = SOURCE_LDAP, .workspace = T("C1")},
                                      {.type = SOURCE_LDAP, .items = T("1:1")},
                                      {.type = SOURCE_GOOGLE, .admin = T("it")}};
    struct row good = {TABLE_SOURCES, .source = {.type = SOURCE_GOOGLE, .workspace = T("C1")}};
    must(send_row(good) == USERS_REJECTED);
    state_skip(s.state, s.view->index + 1, FORMAT_SOURCES);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        begin_load();
        must(send_row((struct row){TABLE_SOURCES, .source = rows[i]}) == USERS_REJECTED);
    }
    for (unsigned i = 0; i < 2; i++) {
        begin_load();
        file.info.name = T(i == 0 ? "first" : "second");
        must(send_row(good) == USERS_SCIM_DONE);
        must(finish_load() == (i == 0 ? USERS_SCIM_DONE : USERS_SOURCE_FAULT));
    }
    sweep_all();
    must(rows_in(&s, TABLE_SOURCES) == 1);
}

Test(directory_load, a_directory_appears_at_once_with_its_token)
{
    send_all();
    sweep_all();
    state_check(s.state);
    must(!exists() && directory_count_users(s.view) == 0 && rows_in(&s, TABLE_TOKENS) == 0);
    must(finish_load() == USERS_SCIM_DONE && directory_count_users(s.view) == 3);
    must(rows_in(&s, TABLE_GARBAGE) + rows_in(&s, TABLE_LOADS) + rows_in(&s, TABLE_GUESTS) == 0);
    struct follower all = {.name = nullptr};
    struct event event;
    must(next_event(&all, &event) && event.type == EVENT_DIRECTORY_LOADED && event.sequence > 6);
    must(!next_event(&all, &event));
    s.directory = "moved";
    s.token = 8;
    must(add_user(&s, "Bob", "").created.id > UINT64_C(1) << 36);
    must(RUN(&s, USERS_EXCHANGE, exchange, 40, hash_of(9)).kind == USERS_TOKEN);
    must(is_denied(RUN(&s, USERS_EXCHANGE, exchange, 41, hash_of(10)), DENIAL_TOKEN));
}

Test(directory_load, two_tokens_with_one_client_id_keep_their_roles)
{
    struct row reader = guest_row(3, 9);
    reader.guest.role = TOKEN_READ;
    reader.guest.client = 40;
    send_all();
    must(send_row(reader) == USERS_SCIM_DONE && finish_load() == USERS_SCIM_DONE);
    s.directory = "moved";
    s.token = 9;
    must(is_denied(add_user(&s, "Bob", ""), DENIAL_ROLE));
    must(RUN(&s, USERS_EXCHANGE, exchange, 40, hash_of(10)).kind == USERS_TOKEN);
    s.token = 8;
    must(add_user(&s, "Bob", "").kind == USERS_CREATED);
}

/* The secret writes in `moved` until this time, and no longer. */
static void expect_expiry(uint8_t secret, uint64_t time_ms)
{
    s.directory = "moved";
    s.token = secret;
    s.time_ms = time_ms - 1;
    must(add_user(&s, "Bob", "").kind == USERS_CREATED);
    s.time_ms = time_ms;
    must(is_denied(add_user(&s, "Bob", ""), DENIAL_TOKEN));
}

Test(directory_load, a_token_and_its_access_token_keep_their_expiries)
{
    struct row token = guest_row(40, 8), access = guest_row(40, 9);
    token.guest.expires_ms = access.guest.expires_ms = 9000;
    access.guest.secret_ms = 5000;
    must(send_row(token) == USERS_SCIM_DONE && send_row(access) == USERS_SCIM_DONE);
    must(finish_load() == USERS_SCIM_DONE);
    expect_expiry(9, 5000);
    expect_expiry(8, 9000);
}

Test(directory_load, a_missing_row_fails_the_digest_and_leaves_nothing)
{
    struct writer lost = room(ROWS_BYTES);
    send_all();
    pack(&lost, user_row(4));
    must(finish_load() == USERS_REJECTED && !exists());
    sweep_all();
    must(rows_in(&s, TABLE_USERS) + rows_in(&s, TABLE_GUESTS) + rows_in(&s, TABLE_GARBAGE) == 0);
}

Test(directory_load, rows_that_break_a_rule_end_the_load)
{
    const struct row bad[] = {user_row(0),
                              user_row(1),
                              member_row(4),
                              guest_row(0, 3),
                              {TABLE_GROUPS, .group = {7, 3, .document = T("[]")}},
                              {TABLE_MEMBERS, .member = {7, 3, ref_of(ITEM_USER, 1), 1}},
                              {TABLE_TOKENS, .token = {1, T("root"), .role = TOKEN_ADMIN}}};
    for (size_t i = 0; i <= ARRAY_LEN(bad); i++, begin_load()) {
        send_all();
        must((i < ARRAY_LEN(bad) ? send_row(bad[i]) : send_packed(T("x"))) == USERS_REJECTED);
        must(finish_load() == USERS_NOT_FOUND && !exists());
    }
}

Test(directory_load, an_abandoned_load_expires)
{
    send_all();
    s.time_ms += STATE_STAGE_MS - 1;
    sweep_all();
    must(rows_in(&s, TABLE_USERS) == 3);
    s.time_ms++;
    sweep_all();
    must(rows_in(&s, TABLE_USERS) + rows_in(&s, TABLE_LOADS) + rows_in(&s, TABLE_GARBAGE) == 0);
    must(send_row(user_row(4)) == USERS_NOT_FOUND);
}

Test(directory_load, a_name_that_was_taken_meanwhile_is_refused)
{
    send_all();
    (void)add_directory(&s, "moved");
    must(finish_load() == USERS_DIRECTORY_EXISTS && directory_count_users(s.view) == 0);
}

Test(directory_load, a_removed_directory_of_that_name_keeps_its_ids_and_its_sequence)
{
    (void)add_directory(&s, "moved");
    s.directory = "moved";
    for (unsigned i = 0; i < 20; i++)
        (void)add_user(&s, "Later", "");
    (void)remove_directory(&s, "moved");
    send_all();
    must(finish_load() == USERS_SCIM_DONE);
    must(directory_of(&s, "moved").last_event == 22 && add_user(&s, "Bob", "").created.id > 20);
}

Test(directory_load, no_version_is_an_etag_of_a_loaded_directory)
{
    uint8_t tag[8];
    send_all();
    must(finish_load() == USERS_SCIM_DONE);
    s.directory = "moved";
    struct directory_row directory = directory_of(&s, "moved");
    struct users_command command = {.if_match = {CONDITION_LIST, bytes_of(tag, sizeof(tag))},
                                    .kind = USERS_DELETE,
                                    .delete = {1}};
    struct writer out = writer_of(tag, sizeof(tag));
    put_u64(&out, directory.loaded);
    struct users_answer refused = run(&s, command);
    must(refused.kind == USERS_CONDITION_FAILED && refused.condition_failed.etag > USER_ID_MAX);
    out = writer_of(tag, sizeof(tag));
    put_u64(&out, refused.condition_failed.etag);
    must(run(&s, command).kind == USERS_DONE);
}

/* Reads a feed to its end, one change at a time, and counts the changes of `moved`. */
static unsigned follow(struct scim_changes *feed)
{
    static uint8_t page[FEED_ITEM_BYTES_MAX];
    unsigned count = 0;
    feed->limit = 1;
    for (feed->last = false; !feed->last;) {
        struct writer out = writer_of(page, sizeof(page));
        must(scim_changes_next(s.view, feed, &out));
        struct reader in = reader_of(writer_bytes(&out));
        count += reader_left(&in) > 0 && bytes_equal(get_feed_item(&in).directory, T("moved"));
    }
    return count;
}

Test(directory_load, each_feed_sends_each_row_once)
{
    struct scim_changes early = {.limit = 1}, late = {.limit = 1};
    send_all();
    (void)add_user(&s, "Other", "");
    must(follow(&early) == 0);
    must(finish_load() == USERS_SCIM_DONE);
    (void)add_user(&s, "Another", "");
    struct directory_row directory = directory_of(&s, "moved");
    must(follow(&early) == 5 && follow(&late) == 5);
    must(follow(&(struct scim_changes){.directory = &directory}) == 5);
    struct feed_position position = {0};
    bool last = false;
    for (uint64_t id = 1; id <= 3; id++) {
        struct writer out = room(ROWS_BYTES);
        must(!last && feed_next(s.view, &directory, &position, 1, &out, &last));
        struct reader in = reader_of(writer_bytes(&out));
        struct user user = user_get(&in);
        must(user.id == id && user.is_tied == (id < 3));
    }
    must(last && position.id == 0 && position.after == s.view->index);
}

static void set_frozen(bool frozen)
{
    s.token = 0;
    must(RUN(&s, USERS_CONFIGURE, configure, T("acme"), CONFIGURE_FROZEN, .frozen = frozen).kind ==
         USERS_DIRECTORY);
}

Test(directory_load, a_frozen_directory_takes_no_write_and_keeps_no_key)
{
    struct users_add_token token = {
        .role = TOKEN_WRITE, .directory = T("acme"), .hash = hash_of(1)};
    uint64_t client = add_token(&s, token).token.info.id;
    set_frozen(true);
    s.token = 1;
    must(RUN(&s, USERS_EXCHANGE, exchange, client, hash_of(2)).kind == USERS_FROZEN);
    s.key = 77;
    must(add_user(&s, "Ann", "").kind == USERS_FROZEN && directory_count_users(s.view) == 0);
    s.key = 0;
    set_frozen(false);
    s.key = 77;
    must(is_created(add_user(&s, "Ann", ""), 1));
}

static struct row domain_row(const char *name)
{
    return (struct row){TABLE_DOMAINS, .domain = {7, T(name), 1, DNS_FOUND,
                                                  .value = T("0123456789abcdef0123456789abcdef")}};
}

Test(directory_load, a_domain_needs_its_format_and_valid_fields)
{
    struct row rows[] = {domain_row("a.test"), domain_row("a.test"), domain_row("a.test"),
                         domain_row("A.test"), domain_row("")};
    must(send_row(rows[0]) == USERS_REJECTED);
    state_skip(s.state, s.view->index + 1, FORMAT_DOMAINS);
    rows[0].domain.value.len = 0;
    rows[1].domain.dns = DNS_TAKEN + 1;
    rows[2].domain.verified = 2;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct state *restored = state_new(64);
        must(state_load(restored, &rows[i]) != 0);
        state_free(restored);
        begin_load();
        must(send_row(rows[i]) == USERS_REJECTED);
    }
}

Test(directory_load, a_domain_that_is_verified_elsewhere_during_the_load_is_taken)
{
    struct row loaded = domain_row("a.test");
    struct admin_object claim = {ADMIN_DOMAIN,
                                 .domain = {T("a.test"), .value = loaded.domain.value}};
    state_skip(s.state, s.view->index + 1, FORMAT_DOMAINS);
    must(send_row(loaded) == USERS_SCIM_DONE);
    must(RUN(&s, USERS_ADMIN, admin, ADMIN_CREATE, claim).kind == USERS_OBJECT);
    claim.domain.dns = DNS_FOUND;
    must(RUN(&s, USERS_ADMIN, admin, ADMIN_TEST, claim).object.now.domain.verified == 1);
    (void)finish_load();
    loaded.domain.directory = directory_of(&s, "moved").number;
    must(view_get(s.view, &loaded));
    must(loaded.domain.verified == 0 && loaded.domain.dns == DNS_TAKEN);
}

/* Loads the row in the format before `format`, which must refuse it, and then in `format`. */
static void expect_row_from(uint32_t format, struct row row)
{
    for (uint32_t tried = format - 1; tried <= format; tried++) {
        end();
        begin(tried, 0);
        must(tried < FORMAT_ADMIN || change_role(ADMIN_CREATE) == USERS_OBJECT);
        begin_load();
        send_all();
        cr_assert(eq(u32, send_row(row), tried < format ? USERS_REJECTED : USERS_SCIM_DONE),
                  "in format %u", tried);
    }
}

Test(directory_load, custom_roles_waiting_mappings_and_rules_need_format_8)
{
    struct writer list = room(128);
    put_role_rule(&list, (struct role_rule){T("title"), T("Nurse"), T("a")});
    expect_row_from(FORMAT_EVIDENCE,
                    (struct row){TABLE_OWN_ROLES, .own_role = {7, T("_own"), .slot = ROLES_MAX}});
    expect_row_from(FORMAT_EVIDENCE,
                    (struct row){TABLE_WAITING, .waiting = {7, 5, .time_ms = 1, .roles = T("a"),
                                                            T("Sales"), T("key")}});
    expect_row_from(FORMAT_EVIDENCE,
                    (struct row){TABLE_RULES, .rules = {7, .list = writer_bytes(&list)}});
}

Test(directory_load, a_field_of_a_row_needs_the_format_that_added_it)
{
    struct row users[] = {user_row(4), user_row(4), user_row(4), user_row(4)};
    users[0].user.lost_ms = 1;
    expect_row_from(FORMAT_WARNINGS, users[0]);
    users[1].user.kept_mark = 1;
    expect_row_from(FORMAT_CAUSES, users[1]);
    users[2].user.flags = PERSON_INACTIVE;
    expect_row_from(FORMAT_ACTIVE, users[2]);
    users[3].user.announcer = T("app");
    expect_row_from(FORMAT_ANNOUNCEMENTS, users[3]);
    expect_row_from(FORMAT_EVIDENCE,
                    (struct row){TABLE_GROUPS, .group = {7, 3, .document = T("{}"), .mark = 1}});
    expect_row_from(
        FORMAT_GROUP_KEYS,
        (struct row){TABLE_MAPPINGS, .mapping = {7, 2, .roles = T("a"), .removed_key = 1}});
}

Test(directory_load, the_mark_of_a_mass_removal_needs_format_7)
{
    struct admin_object marked = {ADMIN_DIRECTORY, .directory = {T("b"), .mass_since_ms = 1}};
    state_skip(s.state, s.view->index + 1, FORMAT_ADMIN);
    must(RUN(&s, USERS_ADMIN, admin, ADMIN_BEGIN_LOAD, marked).kind == USERS_REJECTED);
    state_skip(s.state, s.view->index + 1, FORMAT_WARNINGS);
    must(RUN(&s, USERS_ADMIN, admin, ADMIN_BEGIN_LOAD, marked).kind == USERS_SCIM_DONE);
}

Test(directory_load, a_name_or_an_email_needs_the_format_that_derives_it)
{
    struct row user = user_row(4);
    user.user.email = T("work@a.example");
    user.user.document = quoted("{'userName':'Ann','emails':[{'value':'home@a.example'},"
                                "{'value':'work@a.example','type':'work'}]}");
    expect_row_from(FORMAT_WORK_EMAIL, user);
    user.user.email = T("");
    user.user.document =
        quoted("{'userName':'a@a.example','displayName':'a@a.example','name':{'givenName':'Ann'}}");
    expect_row_from(FORMAT_FULL_NAMES, user);
}

Test(directory_load, a_setting_of_a_link_needs_format_6)
{
    struct row link = guest_row(41, 9);
    link.guest.role = TOKEN_SETUP;
    link.guest.may_map = 1;
    expect_row_from(FORMAT_ADMIN, link);
}

Test(directory_load, a_loaded_namesake_blocks_each_write_of_a_group_before_format_8)
{
    struct row namesake = {TABLE_GROUPS,
                           .group = {7, 3, .document = quoted("{'displayName':'Sales'}")}};
    struct users_command put = {
        .kind = USERS_SCIM,
        .scim = {SCIM_REPLACE, ITEM_GROUP, 2,
                 .change = quoted("{'displayName':'Sales','externalId':'s'}")}};
    state_skip(s.state, s.view->index + 1, FORMAT_EVIDENCE - 1);
    send_all();
    must(send_row(namesake) == USERS_SCIM_DONE && finish_load() == USERS_SCIM_DONE);
    s.directory = "moved";
    must(run(&s, put).kind == USERS_SCIM_REFUSED);
    state_skip(s.state, s.view->index + 1, FORMAT_EVIDENCE);
    must(run(&s, put).kind == USERS_SCIM_DONE);
}

Test(directory_load, in_format_8_a_loaded_loss_outlasts_a_mapping_to_the_default_role)
{
    struct row user = user_row(4), mapping = {TABLE_MAPPINGS, .mapping = {7, 2, .roles = T("a")}};
    user.user.lost_ms = s.time_ms;
    state_skip(s.state, s.view->index + 1, FORMAT_EVIDENCE);
    must(change_role(ADMIN_CREATE) == USERS_OBJECT);
    send_all();
    must(send_row(user) == USERS_SCIM_DONE && send_row(mapping) == USERS_SCIM_DONE);
    file.finishes = true;
    struct users_command finish = {.kind = USERS_LOAD, .load = file};
    released_upgrade(&finish);
    finish.admin.wanted.directory.default_role = T("a");
    must(run(&s, finish).kind == USERS_OBJECT);
    s.directory = "moved";
    write_group(SCIM_PATCH, 2, users_between(MEMBERS_AMEND, 4, 4, false));
    user.user.directory = file.load;
    must(view_get(s.view, &user) && user.user.lost_ms == s.time_ms);
}
