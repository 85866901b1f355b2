/* Which events a write gives, and what they say. */
#include "tests/unit/raft/directory/history/events_support.h"

#include <errno.h>

static const struct bytes nobody;

TestSuite(events, .fini = end, .timeout = 300);

static bool has(struct bytes document, const char *part)
{
    struct bytes sought = quoted(part);
    return document.len > 0 && memmem(document.at, document.len, sought.at, sought.len) != nullptr;
}

Test(events, a_user_has_one_event_for_each_change_with_its_documents_of_that_time)
{
    begin(FORMAT_BOUNDS, 0);
    (void)add_user(&s, "Ann", "ann@x.org");
    (void)rename_user(&s, 1, "Anna");
    (void)put_user(&s, 1, "{'userName':'ann','displayName':'Anne','active':false}");
    (void)patch_user(&s, 1, "title", "'Dr'");
    uint64_t last = patch_user(&s, 1, "active", "true").index;
    (void)delete_user(&s, 1);
    expect_told(&(struct follower){.name = "acme"},
                "1 user.created u1, 2 user.updated u1, 3 user.deactivated u1, 4 user.updated u1, "
                "5 user.reactivated u1, 6 user.deleted u1");
    struct event event = event_at(1);
    must(bytes_equal(event.name, T("Ann")) && bytes_equal(event.email, T("ann@x.org")));
    must(event.other.len == 0 && event.subject.version == event.index && event.time_ms == 1000);
    event = event_at(3);
    must(event.inactive && has(event.subject.document, "'Anne'") && has(event.other, "'Anna'"));
    must(!has(event.subject.document, "title"));
    event = event_at(6);
    must(!event.inactive && has(event.subject.document, "'Dr'") && event.subject.version == last);
}

Test(events, a_creation_precedes_its_memberships_and_a_deletion_follows_them)
{
    struct follower f = {.name = "acme"};
    uint8_t nested[16];
    struct writer out = writer_of(nested, sizeof(nested));
    put_u8(&out, MEMBERS_AMEND);
    member_change_put(&out, &(uint64_t){0}, (struct member_change){GROUP(1), false});
    begin(FORMAT_BOUNDS, 0);
    (void)post_user(&s, "{'userName':'ann','externalId':'e1','title':'Dr'}");
    (void)add_user(&s, "Bob", "");
    expect_told(&f, "1 user.created u1, 2 user.created u2");
    write_group(SCIM_CREATE, 1, users_between(MEMBERS_AMEND, 1, 3, false));
    expect_told(&f, "3 group.created g1, 4 group.member_added g1 u1, 5 group.member_added g1 u2");
    write_group(SCIM_CREATE, 2, writer_bytes(&out));
    write_group(SCIM_PATCH, 2, users_between(MEMBERS_AMEND, 1, 1, false));
    expect_told(&f, "6 group.created g2, 7 group.member_added g2 g1, 8 group.member_added g2 u1");
    (void)delete_user(&s, 1);
    expect_told(&f,
                "9 group.member_removed g1 u1, 10 group.member_removed g2 u1, 11 user.deleted u1");
    struct users_command rename = group_command(SCIM_REPLACE, 2, nobody);
    rename.scim.change = quoted("{'displayName':'staff'}");
    (void)run(&s, rename);
    write_group(SCIM_DELETE, 1, nobody);
    expect_told(&f, "12 group.updated g2, 13 group.member_removed g1 u2, "
                    "14 group.member_removed g2 g1, 15 group.deleted g1");
    must(bytes_equal(event_at(9).subject.document, quoted("{'userName':'ann','externalId':'e1'}")));
    must(has(event_at(10).other, "'0002'") && has(event_at(14).other, "'staff'"));
    must(has(event_at(14).subject.document, "'0001'") && has(event_at(12).other, "'0002'"));
}

Test(events, a_write_that_changes_nothing_or_is_repeated_or_refused_gives_none)
{
    begin(FORMAT_BOUNDS, 0);
    (void)post_user(&s, "{'userName':'a','name':{'x':'1','y':{}},'z':[[],'1','2'],'active':true}");
    (void)add_user(&s, "Bob", "bob@x.org");
    write_group(SCIM_CREATE, 1, users_between(MEMBERS_AMEND, 1, 1, false));
    struct follower f = {"acme", .reader.cursor.after = s.view->index};
    (void)put_user(&s, 1,
                   "{'active':true,'z':[[],'1','2'],'name':{'y':{},'x':'1'},'userName':'a'}");
    (void)patch_user(&s, 1, "active", "true");
    (void)patch_user(&s, 2, "active", "true");
    (void)rename_user(&s, 2, "Bob");
    write_group(SCIM_REPLACE, 1, users_between(MEMBERS_REPLACE, 1, 1, false));
    write_group(SCIM_PATCH, 1, users_between(MEMBERS_AMEND, 2, 2, true));
    must(post_user(&s, "{'userName':'A'}").kind == USERS_SCIM_REFUSED);
    expect_told(&f, "");
    (void)put_user(&s, 1,
                   "{'active':true,'z':[[],'2','1'],'name':{'y':{},'x':'1'},'userName':'a'}");
    (void)put_user(&s, 1,
                   "{'active':true,'z':[[],'2','1'],'name':{'x':{},'y':'1'},'userName':'a'}");
    expect_told(&f, "5 user.updated u1, 6 user.updated u1");
    for (unsigned try = 0; try < 3; try++) {
        s.id = try / 2 + 1;
        s.key = 1;
        (void)add_user(&s, "Cy", "");
    }
    expect_told(&f, "7 user.created u3");
}

Test(events, the_actor_is_the_token_or_else_who_the_command_names)
{
    begin(FORMAT_BOUNDS, 0);
    (void)add_token(&s, (struct users_add_token){.role = TOKEN_WRITE, .hash = hash_of(1)});
    (void)add_user(&s, "", "");
    struct users_command command = {.actor = T("ctl"), .kind = USERS_CREATE};
    (void)run(&s, command);
    s.token = 1;
    (void)run(&s, command);
    must(event_at(1).actor.len == 0 && bytes_equal(event_at(2).actor, T("ctl")));
    must(bytes_equal(event_at(3).actor, T("okta")) && event_at(2).nonce != event_at(3).nonce);
}

Test(events, they_begin_with_format_5_and_an_earlier_cursor_is_refused)
{
    begin(FORMAT_ROWS, 0);
    uint64_t early = add_user(&s, "Ann", "").index;
    write_group(SCIM_CREATE, 1, users_between(MEMBERS_AMEND, 1, 1, false));
    must(RUN(&s, USERS_ERASE, erase, 1).kind == USERS_REJECTED);
    must(RUN(&s, USERS_EXPIRE, expire, 1).kind == USERS_REJECTED);
    must(RUN(&s, USERS_CONFIGURE, configure, T("acme"), .sets = 0).kind == USERS_REJECTED);
    (void)add_directory(&s, "gone");
    uint64_t last = remove_directory(&s, "gone").index;
    must(rows_in(&s, TABLE_EVENTS) == 0 && directory_of(&s, "acme").last_event == 0);
    state_skip(s.state, last + 1, FORMAT_BOUNDS);
    (void)delete_user(&s, 1);
    expect_told(&(struct follower){.reader.cursor.after = last},
                "acme 1 group.member_removed g1 u1, acme 2 user.deleted u1");
    must(count_events((struct follower){.name = nullptr}) == 2);
    struct writer out = room(EVENT_BYTES_MAX);
    struct events_reader reader = {.choice.order = EVENTS_ASCENDING, .cursor.after = early};
    must(!events_next(s.view, &reader, &out));
}

Test(events, sequence_numbers_continue_in_a_successor_and_rise_with_a_restore)
{
    begin(FORMAT_BOUNDS, 0);
    (void)add_user(&s, "Ann", "");
    (void)remove_directory(&s, "acme");
    (void)add_directory(&s, "acme");
    (void)add_user(&s, "Bob", "");
    expect_told(&(struct follower){.name = nullptr},
                "acme 2 directory.deleted, acme 3 user.created u2");
    expect_told(&(struct follower){.name = "acme"}, "3 user.created u2");
    must(state_begin_life(s.state, 1));
    (void)rename_user(&s, 2, "Bobby");
    must(bytes_equal(event_at(s.view->index).name, T("Bobby")));
    must(bytes_equal(event_at(3).name, T("Bob")) && s.view->index > STATE_LIFE);
}

Test(events, two_largest_documents_fit_in_one_event)
{
    begin(FORMAT_BOUNDS, 0);
    const char *user = "{'userName':'u','active':false,'displayName':'";
    must(post_user(&s, padded(user, RESOURCE_DOCUMENT_BYTES_MAX, 'a')).kind == USERS_SCIM_DONE);
    (void)put_user(&s, 1, padded(user, RESOURCE_DOCUMENT_BYTES_MAX, 'b'));
    struct event event = event_at(2);
    must(event.subject.document.len + event.other.len == 2 * RESOURCE_DOCUMENT_BYTES_MAX);
    size_t more = USER_EMAIL_BYTES_MAX + DIRECTORY_NAME_BYTES_MAX + TOKEN_NAME_MAX + 15 * 9;
    struct writer out = room(EVENT_BYTES_MAX - more);
    put_event(&out, event);
    must(!out.bad && event.name.len > USER_NAME_BYTES_MAX - 4);

    (void)put_user(&s, 1, padded("{'active':false,'userName':'", RESOURCE_DOCUMENT_BYTES_MAX, 'c'));
    struct users_command group =
        group_command(SCIM_CREATE, 1, users_between(MEMBERS_AMEND, 1, 1, false));
    group.scim.change = quoted(padded("{'displayName':'", RESOURCE_DOCUMENT_BYTES_MAX, 'g'));
    (void)run(&s, group);
    event = event_at(5);
    must(event.subject.document.len + event.other.len > 2 * RESOURCE_DOCUMENT_BYTES_MAX - 20);
    (void)delete_user(&s, 1);
    must(count_events((struct follower){.name = nullptr}) == 7);
}

static void expect_slices(struct users_command command, uint64_t events)
{
    uint64_t slices, first = directory_of(&s, "acme").last_event;
    cr_assert(lt(u64, run_in_slices(command, &slices), 2 * WORK_MS));
    cr_assert(eq(u64, directory_of(&s, "acme").last_event - first, events));
}

Test(events, a_group_of_250000_takes_bounded_slices_and_pages, .description = "slow")
{
    enum { USERS = RESOURCE_MEMBERS_MAX };
    begin(FORMAT_BOUNDS, 0);
    for (unsigned i = 0; i < USERS; i++)
        (void)add_user(&s, "", "");
    struct follower f = {"acme", .reader.cursor.after = s.view->index};
    expect_slices(group_command(SCIM_CREATE, 1, users_between(MEMBERS_AMEND, 1, USERS, false)),
                  USERS + 1);
    struct event event;
    for (uint64_t id = 0; id <= USERS; id++)
        must(next_event(&f, &event) && event.subject.ref == (id == 0 ? GROUP(1) : USER(id)));
    f = (struct follower){.reader.choice.types = 1u << EVENT_GROUP_CREATED};
    must(count_events(f) == 1);
    uint64_t before = work_meter;
    must(count_events((struct follower){"acme", .reader.choice.user = USER(USERS / 2)}) == 2);
    cr_assert(lt(u64, work_meter - before, 100 * WORK_US));
    /* These events pass the bound in bytes, so each also expires another. */
    (void)RUN(&s, USERS_SET_QUOTA, set_quota, T("acme"), 128 * MIB);
    expect_slices(group_command(SCIM_DELETE, 1, nobody), USERS + 1);
    cr_assert(le(u64, view_retained_bytes(s.view, 1, TABLE_EVENTS), 32 * MIB));
    state_free(s.state); /* Checking so many rows takes long. */
    s = script_begin(64, FORMAT_BOUNDS);
}

Test(events, a_large_user_in_5000_groups_takes_bounded_slices_and_pages, .description = "slow")
{
    enum { GROUPS = 5000 };
    begin(FORMAT_BOUNDS, 0);
    (void)post_user(&s, padded("{'userName':'u','title':'", 30000, 't'));
    for (uint64_t id = 1; id <= GROUPS; id++)
        write_group(SCIM_CREATE, id, users_between(MEMBERS_AMEND, 1, 1, false));
    expect_slices((struct users_command){.kind = USERS_DELETE, .delete = {1}}, GROUPS + 1);
    must(count_events((struct follower){"acme", .reader.choice.user = USER(1)}) == 2 * GROUPS + 2);
    cr_assert(lt(u64, view_retained_bytes(s.view, 1, TABLE_EVENTS), MIB));
}

/* Loads the rows of the script's state, and one more. */
static int load_with(struct row row)
{
    struct state *copy = state_new(1u << 14);
    struct map_cursor cursor;
    int result = state_load(copy, &(struct row){TABLE_COUNTERS, .counters = s.view->counters});
    map_seek(&cursor, &s.view->rows, (struct map_range){0, s.view->rows.count});
    for (bool more = true; more && result == 0; more = view_next(&cursor, &row))
        result = state_load(copy, &row);
    if (result == 0)
        result = state_load_end(copy, s.view->index);
    state_free(copy);
    return result;
}

Test(events, loading_refuses_impossible_rows)
{
    begin(FORMAT_BOUNDS, 0);
    (void)add_user(&s, "Ann", "");
    const struct row impossible[] = {
        {TABLE_EVENTS, .event = {1, 2, 3, .type = EVENT_USER_CREATED}},
        {TABLE_EVENTS, .event = {1, 0, 3, .type = EVENT_USER_CREATED}},
        {TABLE_EVENTS, .event = {2, 1, 3, .type = EVENT_USER_CREATED}},
        {TABLE_EXPIRED, .expired = {1, 4, 1}},
        {TABLE_REMOVED, .removed = {T("gone"), .version = 2, .last_event = USER_ID_MAX + 1}},
    };
    must(load_with((struct row){TABLE_EXPIRED, .expired = {1, 3, 1}}) == 0);
    for (size_t i = 0; i < ARRAY_LEN(impossible); i++)
        cr_assert(eq(int, load_with(impossible[i]), -EBADMSG), "row %zu", i);
}

/* Returns the number of events that one large new user pushes out of a history that is too large.
 */
static uint64_t expired_by_growth(uint32_t format)
{
    begin(format, 16 * MIB);
    (void)post_user(&s, "{'userName':'ann'}");
    for (unsigned i = 0; view_retained_bytes(s.view, 1, TABLE_EVENTS) < 2 * MIB; i++)
        (void)put_user(&s, 1, padded("{'userName':'ann','title':'", 2000, "ab"[i % 2]));
    (void)RUN(&s, USERS_SET_QUOTA, set_quota, T("acme"), 4 * MIB);
    uint64_t before = rows_in(&s, TABLE_EVENTS);
    must(post_user(&s, padded("{'userName':'bob','title':'", 16000, 'c')).kind == USERS_SCIM_DONE);
    return before + 1 - rows_in(&s, TABLE_EVENTS);
}

Test(events, the_growth_of_a_directory_expires_more_of_them_from_format_6_on)
{
    uint64_t in_format_5 = expired_by_growth(FORMAT_NOTICES - 1);
    end();
    cr_assert(eq(u64, expired_by_growth(FORMAT_NOTICES), in_format_5 + 7));
}
