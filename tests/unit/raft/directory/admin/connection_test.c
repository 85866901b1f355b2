/* The facts of a connection: late notes, the token file, and an upgrade. */
#include "raft/directory/admin/connection.h"
#include "raft/directory/admin/marks.h"
#include "raft/directory/store/store_private.h"
#include "tests/unit/raft/directory/admin/warnings_support.h"

#define FILE_WRITER (NOTE_WRITER | NOTE_PASSED)

static void setup(void)
{
    begin(FORMAT_FILES, 0);
    (void)post_user(&s, "{'userName':'ann','externalId':'7f3a'}");
}

TestSuite(connection, .init = setup, .fini = end);

static void rise(void)
{
    state_skip(s.state, s.view->index + 1, FORMAT_CONNECTION);
}

static enum connection_health state(void)
{
    struct directory_row acme = directory_of(&s, "acme");
    return marks_of(s.view, &acme, TOKEN_ADMIN, s.time_ms).state;
}

static struct users_command passed(uint64_t token, uint64_t flags)
{
    return noted(token, (struct refusal){.token = T("idp")}, (struct note_facts){.flags = flags});
}

static struct users_command refused(uint64_t token, uint16_t status, enum refusal_cause cause)
{
    struct refusal refusal = {.status = status,
                              .ref = ref_of(ITEM_USER, 1),
                              .method = T("PATCH"),
                              .path = T("/Users/1"),
                              .token = T("idp")};
    return noted(token, refusal, (struct note_facts){.flags = NOTE_WRITER, .cause = cause});
}

static struct users_command astray(void)
{
    struct refusal refusal = {.status = 404, .method = T("GET"), .path = T("/scim/Users")};
    return noted(0, refusal, (struct note_facts){.flags = NOTE_WRITER, .cause = REFUSED_WRONG_URL});
}

static void write_as(const char *actor)
{
    struct writer out = room(64);
    put_text(&out, "{\"userName\":\"ann\",\"title\":\"");
    put_decimal(&out, s.view->index);
    put_text(&out, "\"}");
    struct users_command command = {
        .actor = T(actor),
        .kind = USERS_SCIM,
        .scim = {SCIM_REPLACE, ITEM_USER, 1, .change = writer_bytes(&out)}};
    s.time_ms++;
    must(run(&s, command).kind == USERS_SCIM_DONE);
}

static uint64_t issue_token(void)
{
    struct users_command command =
        ADMIN(ADMIN_CREATE, {ADMIN_TOKEN, .token = {.name = T("idp"),
                                                    .role = TOKEN_WRITE,
                                                    .directory = T("acme"),
                                                    .hash = hash_of(1)}});
    command.keyed = true;
    return run(&s, command).object.now.token.id;
}

Test(connection, stores_nothing_before_its_format)
{
    succeed(passed(0, FILE_WRITER | NOTE_WROTE));
    succeed(astray());
    write_as("idp");
    must(rows_in(&s, TABLE_CONNECTIONS) == 0 && directory_of(&s, "acme").wrote_ms == 0);
    must(run(&s, ADMIN(ADMIN_CLOSE, {ADMIN_DIRECTORY, .directory.name = T("acme")})).kind ==
         USERS_REJECTED);
}

Test(connection, the_times_of_notes_decide_and_not_their_order)
{
    rise();
    struct users_command early = astray();
    succeed(passed(0, FILE_WRITER));
    succeed(early);
    must(state() == CONNECTION_GOOD);
    early = passed(0, FILE_WRITER);
    succeed(astray());
    succeed(early);
    must(state() == CONNECTION_BLOCKED);
}

Test(connection, a_pass_from_a_clock_that_was_ahead_hides_no_block)
{
    rise();
    uint64_t true_ms = s.time_ms;
    s.time_ms += 24 * HOUR_MS;
    succeed(passed(0, FILE_WRITER));
    s.time_ms = true_ms;
    succeed(astray());
    must(state() == CONNECTION_BLOCKED);
    succeed(passed(0, FILE_WRITER));
    must(state() == CONNECTION_GOOD);
}

Test(connection, a_token_of_the_file_writes_as_the_provider_once_it_has_passed)
{
    rise();
    write_as("idp");
    succeed(passed(0, FILE_WRITER | NOTE_WROTE));
    must(directory_of(&s, "acme").wrote_ms == s.time_ms);
    succeed(refused(0, 400, REFUSED_OTHER));
    write_as("staff");
    must(stands(WARNING_REFUSED));
    write_as("idp");
    must(!stands(WARNING_REFUSED) && state() == CONNECTION_GOOD);
}

Test(connection, a_late_note_yields_to_no_write_of_staff)
{
    rise();
    succeed(passed(0, FILE_WRITER));
    struct users_command late = refused(0, 400, REFUSED_OTHER);
    write_as("staff");
    succeed(late);
    must(stands(WARNING_REFUSED));
}

Test(connection, an_upgrade_derives_the_pass_and_opens_what_is_unsettled)
{
    uint64_t token = issue_token();
    succeed(passed(token, NOTE_SUCCEEDED));
    uint64_t worked_ms = s.time_ms;
    succeed(refused(token, 400, REFUSED_OTHER));
    rise();
    struct connection_row connection = directory_connection(s.view, 1);
    must(connection.token == token && connection.passed_us == 1000 * worked_ms);
    struct directory_row acme = directory_of(&s, "acme");
    must(marks_of(s.view, &acme, TOKEN_ADMIN, s.time_ms).mask ==
         (1u << MARK_REFUSED | 1u << MARK_REFUSED_WRITE));
    dismiss(WARNING_REFUSED);
    must(state() == CONNECTION_GOOD);
}

Test(connection, an_upgrade_derives_the_block_from_the_warning)
{
    uint64_t token = issue_token();
    succeed(passed(token, NOTE_SUCCEEDED));
    succeed(ADMIN(ADMIN_DELETE, {ADMIN_TOKEN, .token.id = token}));
    succeed(noted(NOTE_DENIED_TOKEN, (struct refusal){.status = 401},
                  (struct note_facts){.secret = hash_of(1)}));
    rise();
    must(directory_connection(s.view, 1).block == REFUSED_REVOKED_TOKEN);
    must(state() == CONNECTION_BLOCKED);
}

Test(connection, an_upgrade_names_no_token_that_only_has_the_writers_id)
{
    /* A Google run leaves the id of the next token as the `writer`. */
    struct row row = {TABLE_PROFILES, .profile = directory_profile(s.view, 1)};
    row.profile.provider_state = PROVIDER_WORKED;
    row.profile.writer = 1;
    row.profile.request_ms = s.time_ms;
    view_store(&s.state->view, &row);
    (void)add_token(&s, (struct users_add_token){.role = TOKEN_ADMIN, .hash = hash_of(1)});
    rise();
    struct connection_row connection = directory_connection(s.view, 1);
    must(connection.passed_us != 0 && connection.token == 0 && connection.token_name.len == 0);
}

static void write_with(uint8_t secret)
{
    s.token = secret;
    s.time_ms++;
    must(patch_user(&s, 1, "title", "'Nurse'").kind == USERS_SCIM_DONE);
    s.token = 0;
}

static struct users_command denied_removal(uint8_t secret)
{
    struct refusal refusal = {.status = 401, .method = T("DELETE"), .path = T("/Users/1")};
    return noted(NOTE_DENIED_TOKEN, refusal, (struct note_facts){.secret = hash_of(secret)});
}

static void begin_with_three_tokens(void)
{
    rise();
    for (uint8_t secret = 1; secret <= 3; secret++)
        (void)add_token(&s, (struct users_add_token){.role = TOKEN_WRITE,
                                                     .directory = T("acme"),
                                                     .hash = hash_of(secret)});
    write_with(1);
}

Test(connection, a_removal_counts_if_its_token_is_superseded_only_before_its_note)
{
    begin_with_three_tokens();
    succeed(ADMIN(ADMIN_DELETE, {ADMIN_TOKEN, .token.id = 1}));
    struct users_command late = denied_removal(1);
    write_with(2);
    succeed(late);
    must(stands(WARNING_REFUSED) && state() == CONNECTION_ATTENTION);
    dismiss(WARNING_REFUSED);
    late = denied_removal(1);
    write_with(3);
    succeed(late);
    must(state() == CONNECTION_GOOD);
}

Test(connection, a_removal_counts_if_its_token_is_revoked_only_before_its_note)
{
    begin_with_three_tokens();
    write_with(2);
    struct users_command late = denied_removal(1); /* The token may have expired. */
    succeed(ADMIN(ADMIN_DELETE, {ADMIN_TOKEN, .token.id = 1}));
    succeed(late);
    must(stands(WARNING_REFUSED));
}
