/* Users under SCIM commands, and /users as the simple view of them. */
#include "raft/directory/fsm.h"
#include "raft/directory/protocol/user_json.h"
#include "tests/unit/raft/directory/scim/people_support.h"

#include <errno.h>

static struct script s;

static void set_up(void)
{
    s = script_begin(64, FORMAT_ROWS);
}

static void tear_down(void)
{
    script_end(&s);
}

TestSuite(scim_write, .init = set_up, .fini = tear_down, .timeout = 60);

static struct resource resource(uint64_t id)
{
    struct writer scratch = room(PERSON_PLAIN_BYTES_MAX);
    struct resource found;
    must(select_get(s.view, 0, ref_of(ITEM_USER, id), &scratch, &found));
    return found;
}

static void expect_json(struct bytes json, const char *expected)
{
    cr_assert(bytes_equal(json, quoted(expected)), "%.*s is not %s", (int)json.len, json.at,
              expected);
}

static void expect_name(uint64_t id, const char *expected)
{
    expect_json(document_member(resource(id).document, "userName"), expected);
}

/* The user passes through its packed form, as it does on its way to a worker. */
static void expect_simple(uint64_t id, const char *expected)
{
    struct writer packed = room(USER_PACKED_BYTES_MAX), json = room(USER_JSON_BYTES_MAX);
    struct user user;
    must(search_get(s.view, 0, id, &user));
    user_put(&packed, &user);
    struct reader in = reader_of(writer_bytes(&packed));
    user = user_get(&in);
    must(reader_done(&in));
    user_json_put(&json, &user);
    expect_json(writer_bytes(&json), expected);
}

static bool is_done(struct users_answer answer)
{
    return answer.kind == USERS_SCIM_DONE;
}

static bool is_refused(struct users_answer answer, enum scim_refusal why)
{
    return answer.kind == USERS_SCIM_REFUSED && answer.scim_refused.refusal == why;
}

static uint32_t found(enum search_kind kind, const char *text)
{
    bool last;
    return search_next(s.view, &(struct search){.kind = kind, .sought = T(text)}, 0, nullptr,
                       &last);
}

/* Returns `before`, so many bytes `x`, and `after`. */
static const char *padded(const char *before, size_t count, const char *after)
{
    struct writer out = room(strlen(before) + count + strlen(after) + 1);
    put_text(&out, before);
    while (count-- > 0)
        put_u8(&out, 'x');
    put_text(&out, after);
    put_u8(&out, 0);
    return (const char *)writer_bytes(&out).at;
}

Test(scim_write, a_user_name_is_required_and_unique_after_folding)
{
    cr_assert(is_done(post_user(&s, "{'userName':'Ren\u00e9'}")));
    cr_assert(is_refused(post_user(&s, "{'userName':'RENE\u0301'}"), SCIM_NAME_TAKEN));
    cr_assert(is_refused(post_user(&s, "{'userName':''}"), SCIM_NAME_MISSING));
    cr_assert(is_refused(patch_user(&s, 1, "userName", nullptr), SCIM_NAME_MISSING));
    cr_assert(is_done(post_user(&s, padded("{'userName':'", 2000, "a'}"))));
    cr_assert(is_done(post_user(&s, padded("{'userName':'", 2000, "b'}"))));
    cr_assert(is_refused(post_user(&s, padded("{'userName':'", 2000, "B'}")), SCIM_NAME_TAKEN));
    cr_assert(is_refused(patch_user(&s, 2, "userName", "'ren\u00e9'"), SCIM_NAME_TAKEN));
    cr_assert(is_done(patch_user(&s, 1, "userName", "'REN\u00c9'")));
    cr_assert(is_refused(patch_user(&s, 1, "userName", "'User-2'"), SCIM_NAME_RESERVED));
    cr_assert(is_refused(post_user(&s, "{'userName':'user-99'}"), SCIM_NAME_RESERVED));
    cr_assert(is_done(patch_user(&s, 1, "userName", "'user-1'")));
    cr_assert(is_done(post_user(&s, "{'userName':'ren\u00e9'}")));
}

Test(scim_write, a_write_that_changes_nothing_keeps_the_version)
{
    uint64_t etag = post_user(&s, "{'userName':'a','active':false}").scim_done.etag;
    cr_assert(eq(u64, put_user(&s, 1, "{'userName':'a'}").scim_done.etag, etag));
    cr_assert(eq(u64, patch_user(&s, 1, "active", "false").scim_done.etag, etag));
    cr_assert(eq(u64, rename_user(&s, 1, "a").patched.etag, etag));
    expect_json(resource(1).document, "{'userName':'a','active':false}");
    cr_assert(gt(u64, patch_user(&s, 1, "title", "'x'").scim_done.etag, etag));
    struct users_command command = {.if_none_match = {.kind = CONDITION_ANY},
                                    .kind = USERS_SCIM,
                                    .scim = {SCIM_DELETE, ITEM_USER, .id = 1}};
    cr_assert(run(&s, command).kind == USERS_CONDITION_FAILED);
    cr_assert(put_user(&s, 2, "{'userName':'b'}").kind == USERS_NOT_FOUND);
}

Test(scim_write, the_simple_view_follows_the_document)
{
    static const char *const cases[][2] = {
        {"{'userName':'u'}", "{'id':1,'name':'u'}"},
        {"{'userName':'u','name':{'familyName':'F'}}", "{'id':1,'name':'F'}"},
        {"{'userName':'u','name':{'familyName':'F','givenName':'G'}}", "{'id':1,'name':'G F'}"},
        {"{'userName':'u','name':{'givenName':'G','formatted':'Dr G'}}", "{'id':1,'name':'Dr G'}"},
        {"{'userName':'u','name':{'formatted':'F'},'displayName':''}", "{'id':1,'name':''}"},
        {"{'userName':'u','emails':[{'value':'a@b'},{'value':'c@d'}]}",
         "{'id':1,'name':'u','email':'a@b'}"},
        {"{'userName':'u','emails':[{'value':'a@b'},{'value':'c@d','primary':true}]}",
         "{'id':1,'name':'u','email':'c@d'}"},
        {"{'userName':'u','emails':[{'value':'a b@c'},{'value':'c@d'}]}", "{'id':1,'name':'u'}"},
        {"{'userName':'u','active':false}", "{'id':1,'name':'u','active':false}"},
    };
    (void)add_user(&s, "", "");
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cr_assert(is_done(put_user(&s, 1, cases[i][0])));
        expect_simple(1, cases[i][1]);
    }
    cr_assert(is_done(put_user(&s, 1, padded("{'active':true,'userName':'", 1023, "\u00e9'}"))));
    expect_simple(1, padded("{'id':1,'name':'", 1023, "'}"));
}

Test(scim_write, a_write_at_users_edits_the_document)
{
    (void)post_user(&s, "{'userName':'u','emails':[{'value':'a@b'},{'value':'c@d','primary':true}],"
                        "'active':false}");
    (void)post_user(&s, "{'userName':'v','emails':[{'value':'A@b'}]}");
    cr_assert(eq(u32, found(SEARCH_EMAIL, "a@B"), 2));
    cr_assert(eq(u32, found(SEARCH_PREFIX, "c@"), 1));
    cr_assert(add_user(&s, "", "C@D").kind == USERS_EMAIL_TAKEN);
    cr_assert(set_email(&s, 1, "a@b").kind == USERS_EMAIL_TAKEN);
    cr_assert(set_email(&s, 2, "A@b").kind == USERS_PATCHED, "what is shown is not checked");
    cr_assert(RUN(&s, USERS_REPLACE, replace, 1, .texts = {T("N\n"), T("e@f")}).replaced.inactive);
    expect_json(resource(1).document,
                "{'userName':'u','emails':[{'value':'a@b'},{'value':'e@f','primary':true}],"
                "'active':false,'displayName':'N\\n'}");
    cr_assert(set_email(&s, 1, "").patched.inactive);
    cr_assert(rename_user(&s, 1, "").kind == USERS_PATCHED);
    expect_json(resource(1).document, "{'userName':'u','active':false,'displayName':''}");
    cr_assert(set_email(&s, 1, "g@h").kind == USERS_PATCHED);
    expect_simple(1, "{'id':1,'name':'','email':'g@h','active':false}");
}

Test(scim_write, a_plain_user_is_named_by_its_email_until_scim_writes_it)
{
    (void)add_user(&s, "Ann", "ann@x");
    (void)post_user(&s, "{'userName':'Bob@x'}");
    cr_assert(is_created(add_user(&s, "Bob", "bob@x"), 3));
    expect_json(resource(1).document,
                "{'userName':'ann@x','displayName':'Ann',"
                "'emails':[{'value':'ann@x','type':'work','primary':true}],'active':true}");
    expect_name(3, "'user-3'");
    cr_assert(is_refused(post_user(&s, "{'userName':'ANN@x'}"), SCIM_NAME_TAKEN));
    (void)set_email(&s, 3, "rob@x");
    expect_name(3, "'rob@x'");
    (void)set_email(&s, 3, "");
    expect_name(3, "'user-3'");
    uint64_t etag = resource(1).version;
    cr_assert(eq(u64, patch_user(&s, 1, "active", "true").scim_done.etag, etag));
    (void)set_email(&s, 1, "lee@x");
    expect_name(1, "'ann@x'");
}

Test(scim_write, of_older_rows_with_one_folded_email_the_lowest_id_has_the_name)
{
    script_end(&s);
    s = script_begin(64, FORMAT_TOMBSTONES);
    (void)add_user(&s, "", "\u00f6@x");
    (void)add_user(&s, "", "\u00d6@x");
    cr_assert(post_user(&s, "{'userName':'a'}").kind == USERS_REJECTED);
    state_skip(s.state, s.view->index + 1, FORMAT_ROWS);
    expect_name(1, "'\u00f6@x'");
    expect_name(2, "'user-2'");
    cr_assert(is_done(patch_user(&s, 1, "title", "'x'")));
    expect_name(1, "'\u00f6@x'");
    expect_name(2, "'user-2'");
}

Test(scim_write, disabling_and_deleting_are_never_refused_for_size)
{
    size_t most = PERSON_BYTES_MAX - strlen("{'userName':'u','title':''}");
    cr_assert(is_refused(post_user(&s, padded("{'userName':'u','title':'", most + 1, "'}")),
                         SCIM_TOO_LARGE));
    cr_assert(is_done(post_user(&s, padded("{'userName':'u','title':'", most, "'}"))));
    cr_assert(eq(u64, directory_of(&s, "").bytes, resource(1).document.len));
    cr_assert(is_refused(rename_user(&s, 1, "N"), SCIM_TOO_LARGE));
    (void)add_user(&s, "Ann", "ann@x");
    (void)RUN(&s, USERS_SET_QUOTA, set_quota, T("default"), 10);
    cr_assert(post_user(&s, "{'userName':'v'}").kind == USERS_OVER_LIMIT);
    cr_assert(patch_user(&s, 2, "title", "'x'").kind == USERS_OVER_LIMIT);
    cr_assert(is_done(patch_user(&s, 1, "active", "false")));
    cr_assert(is_done(patch_user(&s, 2, "active", "false")));
    cr_assert(is_done(RUN(&s, USERS_SCIM, scim, SCIM_DELETE, ITEM_USER, .id = 1)));
    cr_assert(eq(u64, directory_of(&s, "").bytes, resource(2).document.len));
}

static struct users_answer set_state(uint64_t id, uint8_t sets)
{
    return RUN(&s, USERS_PATCH, patch, id, .sets = sets);
}

Test(scim_write, active_at_users_needs_format_10)
{
    (void)add_user(&s, "Ann", "ann@x");
    state_skip(s.state, s.view->index + 1, FORMAT_CAUSES);
    cr_assert(set_state(1, USERS_SETS_INACTIVE).kind == USERS_REJECTED);
    cr_assert(RUN(&s, USERS_REPLACE, replace, 1, .deactivates = true).kind == USERS_REJECTED);
    s.id = 7;
    uint64_t first = set_state(1, 0).index;
    state_skip(s.state, s.view->index + 1, FORMAT_ACTIVE);
    s.id = 7;
    cr_assert(eq(u64, set_state(1, USERS_SETS_ACTIVE).index, first));
    cr_assert(set_state(1, USERS_SETS_STATE).kind == USERS_REJECTED);
    cr_assert(set_state(1, USERS_SETS_INACTIVE).patched.inactive);
}

Test(scim_write, active_at_users_passes_the_quota_but_lets_no_user_grow_without_end)
{
    state_skip(s.state, s.view->index + 1, FORMAT_ACTIVE);
    (void)post_user(&s, "{'userName':'u'}");
    (void)RUN(&s, USERS_SET_QUOTA, set_quota, T("default"), 10);
    cr_assert(set_state(1, USERS_SETS_INACTIVE).kind == USERS_PATCHED);
    for (size_t size = 900; size <= 1800; size += 900) {
        cr_assert(set_state(1, USERS_SETS_ACTIVE).kind == USERS_PATCHED);
        const char *grown = padded("{'userName':'u','active':false,'title':'", size, "'}");
        cr_assert(is_done(put_user(&s, 1, grown)));
    }
    cr_assert(set_state(1, USERS_SETS_ACTIVE).kind == USERS_OVER_LIMIT);
}

Test(scim_write, active_at_users_ends_many_memberships_in_slices)
{
    state_skip(s.state, s.view->index + 1, FORMAT_ACTIVE);
    struct admin_object wanted = {ADMIN_DIRECTORY, ADMIN_BIT(ADMIN_DIRECTORY_leavers_lose_groups),
                                  .directory = {.name = T("default"), .leavers_lose_groups = 1}};
    cr_assert(RUN(&s, USERS_ADMIN, admin, ADMIN_CHANGE, wanted).kind == USERS_OBJECT);
    (void)add_user(&s, "Ann", "ann@x");
    uint8_t members[32];
    struct writer out = writer_of(members, sizeof(members));
    put_u8(&out, MEMBERS_AMEND);
    member_change_put(&out, &(uint64_t){0}, (struct member_change){ref_of(ITEM_USER, 1), false});
    for (size_t size = 1; size <= 50; size++)
        cr_assert(is_done(RUN(&s, USERS_SCIM, scim, SCIM_CREATE, ITEM_GROUP, 0,
                              quoted(padded("{'displayName':'", size, "'}")), writer_bytes(&out))));

    struct users_request request = {
        request_id_of(7), s.time_ms,
        .command = {.kind = USERS_PATCH, .patch = {1, .sets = USERS_SETS_INACTIVE}}};
    struct users_answer answer;
    uint64_t index = s.view->index + 1, slices = 1;
    while (!state_apply_slice(s.state, index, &request, 1, &answer))
        slices++;
    cr_assert(slices >= 50 && view_count(s.view, TABLE_MEMBERS) == 0);
    cr_assert(answer.patched.inactive && bytes_equal(answer.patched.texts.email, T("ann@x")));
}

Test(scim_write, a_tombstone_keeps_the_external_id)
{
    (void)post_user(&s, "{'userName':'u','externalId':'a\\tb'}");
    (void)delete_user(&s, 1);
    struct row row = {.table = TABLE_TOMBSTONES, .tombstone = {.version = s.view->index, .id = 1}};
    cr_assert(view_get(s.view, &row) && bytes_equal(row.tombstone.external_id, T("a\tb")));
    cr_assert(eq(u64, post_user(&s, "{'userName':'u'}").scim_done.ref, ref_of(ITEM_USER, 2)));
}

Test(scim_write, invalid_commands_are_neither_proposed_nor_applied)
{
    struct bytes good = quoted("{'userName':'u','displayName':'d'}");
    const struct users_scim commands[] = {
        {0, ITEM_USER, .change = good},
        {SCIM_CREATE, 2, .change = good},
        {SCIM_CREATE, ITEM_USER, .change = quoted("{'userName': 'u'}")},
        {SCIM_PATCH, ITEM_USER, 1, .change = good},
        {SCIM_CREATE, ITEM_USER, 0, good, T("\x01\x01\x04")},
        {SCIM_CREATE, ITEM_GROUP, 0, good, T("\x03\x01\x04")},
        {SCIM_CREATE, ITEM_GROUP, 0, good, T("\x01\x01\x02")},
        {SCIM_CREATE, ITEM_GROUP, 0, good, T("\x01\x02\x04")},
    };
    const struct fsm *fsm = state_fsm(s.state, nullptr);
    for (size_t i = 0; i < ARRAY_LEN(commands); i++) {
        struct users_command command = {.kind = USERS_SCIM, .scim = commands[i]};
        struct writer out = room(256);
        users_command_put(&out, &command);
        cr_assert(eq(int, fsm->ops->check(writer_bytes(&out), FORMAT_ROWS), -EBADMSG));
        cr_assert(run(&s, command).kind == USERS_REJECTED, "command %zu", i);
    }
}

Test(scim_write, a_row_that_disagrees_with_its_document_is_not_loaded)
{
    struct bytes good = quoted("{'userName':'u'}");
    const struct user_row rows[] = {
        {.name = T("v"), .document = good},
        {.name = T("u"), .email = T("a@b"), .document = good},
        {.name = T("u"), .flags = PERSON_INACTIVE, .document = good},
        {.name = T("u"), .flags = PERSON_NAMED_BY_ID << 1},
        {.name = T("u"), .document = quoted("{'displayName':'u'}")},
        {.name = T("u"), .document = quoted("{'userName':'u' }")},
        {.name = T("u"), .document = good},
    };
    struct state *state = state_new(64);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct row row = {.table = TABLE_USERS, .user = rows[i]};
        row.user.id = row.user.version = 1;
        cr_assert(eq(int, state_load(state, &row), i + 1 < ARRAY_LEN(rows) ? -EBADMSG : 0));
    }
    state_free(state);
}

static struct users_answer import_user(enum scim_verb verb, const char *json)
{
    return RUN(&s, USERS_SCIM, scim, verb, ITEM_USER, .change = quoted(json));
}

Test(scim_write, imported_users_are_named_and_checked_like_plain_ones)
{
    cr_assert(is_done(import_user(SCIM_CREATE_SIMPLE, "{'emails':[{'value':'a@x.org'}]}")));
    expect_name(1, "'a@x.org'");
    cr_assert(
        import_user(SCIM_CREATE_SIMPLE, "{'userName':'b','emails':[{'value':'A@x.org'}]}").kind ==
        USERS_EMAIL_TAKEN);
    cr_assert(is_done(import_user(SCIM_CREATE_SIMPLE, "{'userName':'c@x.org'}")));
    cr_assert(is_done(import_user(SCIM_CREATE_SIMPLE, "{'emails':[{'value':'c@x.org'}]}")));
    expect_name(3, "'user-3'");
    cr_assert(is_done(
        import_user(SCIM_CREATE_NUMBERED, "{'userName':'user-9','emails':[{'value':'a@x.org'}]}")));
    expect_name(4, "'user-4'");
}

Test(scim_write, format_3_marks_no_user_as_named_by_its_id)
{
    script_end(&s);
    s = script_begin(64, FORMAT_TOMBSTONES);
    (void)add_user(&s, "", "\u00f6@x");
    (void)add_user(&s, "", "\u00d6@x");
    cr_assert(rename_user(&s, 1, "Ann").kind == USERS_PATCHED);
    struct row second = {TABLE_USERS, .user.id = 2};
    cr_assert(view_get(s.view, &second) && second.user.flags == 0);
}
