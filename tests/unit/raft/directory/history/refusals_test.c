/* Which refusals a directory keeps when notes arrive late, and when a user is erased. */
#include <stdio.h>

#include "raft/directory/history/refusals.h"
#include "raft/directory/protocol/note.h"
#include "tests/unit/raft/directory/history/events_support.h"

static void setup(void)
{
    begin(FORMAT_BOUNDS, 0);
    must(post_user(&s, "{'userName':'zora','displayName':'Zora Z','emails':[{'value':'z@x.org'}]}")
             .kind == USERS_SCIM_DONE);
}

TestSuite(refusals, .init = setup, .fini = end, .timeout = 60);

static const char *path = "", *detail = ""; /* of the next refusals */

/* Notes a refusal of a request whose worker looked `acme` up at this index. */
static void refuse(uint64_t index, uint64_t ref, const char *subject)
{
    struct writer out = room(NOTE_BYTES_MAX);
    struct refusal refusal = {
        ++s.time_ms * 1000,   1, 400, ref, T("PUT"), .path = T(path), .detail = T(detail),
        .subject = T(subject)};
    put_note(&out, (struct note){0, T("acme"), index, refusal});
    must(RUN(&s, USERS_NOTES, notes, writer_bytes(&out)).kind == USERS_DONE);
}

/* Returns the subjects of the refusals of `acme`, newest first, each in brackets. */
static char *subjects(void)
{
    struct writer page = room(8192), text = room(256);
    uint64_t given = 0;
    struct directory_row acme = directory_of(&s, "acme");
    must(refusals_list(s.view, &acme, s.time_ms, &given, &page));
    for (struct reader in = reader_of(writer_bytes(&page)); !in.bad && reader_left(&in) > 0;) {
        put_u8(&text, '[');
        put_raw(&text, get_refusal(&in).subject);
        put_u8(&text, ']');
    }
    put_u8(&text, 0);
    must(!text.bad);
    return (char *)text.at - writer_len(&text);
}

static void erase_zora(void)
{
    must(RUN(&s, USERS_ERASE, erase, 1).kind == USERS_DONE);
}

Test(refusals, a_note_from_before_an_erasure_loses_its_subject)
{
    erase_zora();
    uint64_t erased = s.view->index;
    refuse(erased - 1, 0, "zora");
    refuse(erased, 0, "bert");
    cr_assert(eq(str, subjects(), "[bert][]"));
}

Test(refusals, a_note_of_a_deleted_directory_does_not_reach_its_successor)
{
    uint64_t before = s.view->index;
    (void)remove_directory(&s, "acme");
    (void)add_directory(&s, "acme");
    uint64_t created = s.view->index;
    refuse(before, 0, "zora");
    refuse(created, 0, "bert");
    cr_assert(eq(str, subjects(), "[bert]"));
}

Test(refusals, an_erasure_finds_them_by_id_and_by_past_and_present_names_and_emails)
{
    static const char *const names[] = {"ZORA", "Zora Z", "Z@x.org", "zoran",
                                        "zed",  "Zed Y",  "y@x.org"};
    (void)put_user(&s, 1,
                   "{'userName':'zed','displayName':'Zed Y','emails':[{'value':'y@x.org'}]}");
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        refuse(s.view->index, 0, names[i]);
    refuse(s.view->index, USER(1), "a refused name");
    refuse(s.view->index, ref_of(ITEM_GROUP, 1), "Sales");
    must(rows_in(&s, TABLE_REFUSALS) == ARRAY_LEN(names) + 2);
    erase_zora();
    cr_assert(eq(str, subjects(), "[Sales][zoran]"));
}

static void raise_format(void)
{
    state_skip(s.state, s.view->index + 1, FORMAT_MENTIONS);
}

/* Adds 15 refusals that mention former names of user 1, and three that only look so. */
static void mention(void)
{
    static const char *const names[] = {"Åsa.Lund",    "A\xcc\x8asa.lund", "ＴＷＯ@x.org",
                                        " two@x.org ", "Al <two@x.org>",   "STRASSE, Åsa",
                                        "åsa straße",  "Dr \"Å\"",         "Sassa",
                                        "ZORA Z!",     "åsa.lundh",        "b.two@x.org"};
    static const char *const details[] = {"“two@x.org” is taken", "It is Åsa.Lund.", "'zora'",
                                          "emails[value eq \"z@x.org\"]"};
    (void)put_user(&s, 1,
                   "{'userName':'åsa.lund','displayName':'-','externalId':'0a1b-2c3d',"
                   "'name':{'givenName':'Åsa','familyName':'Straße','formatted':'Dr \\'Å\\''},"
                   "'nickName':'sassa','emails':[{'value':'one@x.org'},{'value':'two@x.org'}]}");
    (void)put_user(&s, 1, "{'userName':'zed','externalId':'2'}");
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        refuse(s.view->index, 0, names[i]);
    path = "/Users/0A1B-2C3D";
    refuse(s.view->index, 0, "path");
    path = "/Users/2";
    refuse(s.view->index, 0, "bert");
    for (size_t i = 0; i < ARRAY_LEN(details); i++) {
        detail = details[i];
        refuse(s.view->index, 0, "detail");
    }
}

Test(refusals, every_name_is_erased_in_any_spelling_and_field)
{
    raise_format();
    mention();
    erase_zora();
    cr_assert(eq(str, subjects(), "[bert][b.two@x.org][åsa.lundh]"));
}

Test(refusals, an_entry_of_format_5_leaves_the_other_spellings)
{
    mention();
    erase_zora();
    cr_assert(eq(u64, rows_in(&s, TABLE_REFUSALS), 18));
}

Test(refusals, a_late_note_loses_its_path_and_detail_from_format_6)
{
    path = detail = "zora";
    for (unsigned raised = 0; raised < 2; raised++) {
        struct row row = {.table = TABLE_REFUSALS};
        erase_zora();
        refuse(s.view->index - 1, USER(1), "");
        must(rows_in(&s, TABLE_REFUSALS) == 1 && view_find_from(s.view, &row, 0));
        must(bytes_equal(row.refusal.path, T("zora")) == !raised);
        must(bytes_equal(row.refusal.detail, T("zora")) == !raised);
        raise_format();
    }
}

static bool renews_files(uint64_t index)
{
    refuse(index, 0, "zora");
    return s.view->counters.erased == s.view->index;
}

Test(refusals, a_late_note_renews_the_files_from_format_6)
{
    erase_zora();
    uint64_t index = s.view->index - 1;
    must(!renews_files(index));
    raise_format();
    must(renews_files(index) && !renews_files(index + 1));
    index = s.view->index;
    (void)remove_directory(&s, "acme");
    while (directory_has_garbage(s.view))
        (void)RUN(&s, USERS_SWEEP, sweep, 100);
    must(renews_files(index) && !renews_files(s.view->index));
    (void)add_directory(&s, "acme");
    must(renews_files(index) && !renews_files(s.view->index));
}

Test(refusals, many_mentions_are_erased_in_bounded_slices)
{
    char text[NOTE_DETAIL_BYTES_MAX] = "";
    uint64_t slices;
    raise_format();
    for (size_t i = 0; i < 49; i++)
        snprintf(text + 8 * i, 9, "zora %02zu ", i);
    detail = text;
    for (unsigned i = 0; i < NOTE_REFUSALS_MAX; i++)
        refuse(s.view->index, USER(2 + i), "");
    struct users_command command = {.kind = USERS_ERASE, .erase = {1}};
    cr_assert(lt(u64, run_in_slices(command, &slices), 2 * WORK_MS));
    must(rows_in(&s, TABLE_REFUSALS) == 0 && slices > 3);
}

/* Notes that a second `ann` with another externalId was refused, and returns the stored holder. */
static uint64_t holder_in(uint32_t format)
{
    struct writer out = room(NOTE_FACTS_BYTES_MAX + NOTE_BYTES_MAX);
    struct refusal refusal = {++s.time_ms * 1000, 1, 409, 0, T("POST"), .subject = T("ann")};
    struct note_facts facts = {.holder = 2,
                               .key_hash = note_key_hash(quoted("{'externalId':'b'}"))};
    struct row row = {.table = TABLE_REFUSALS};
    struct map_cursor cursor;
    state_skip(s.state, s.view->index + 1, format);
    note_put_with_facts(&out, (struct note){0, T("acme"), s.view->index, refusal}, facts);
    must(RUN(&s, USERS_NOTES, notes, writer_bytes(&out)).kind == USERS_DONE);
    struct map_range newest = view_range(s.view, &row, 0);
    newest.first = newest.end - 1;
    must(view_first_row(s.view, newest, &cursor, &row));
    return row.refusal.holder;
}

Test(refusals, point_to_the_holder_of_a_name_from_format_12_on)
{
    must(post_user(&s, "{'userName':'ann','externalId':'a'}").kind == USERS_SCIM_DONE);
    must(holder_in(FORMAT_CLUES - 1) == 0);
    must(holder_in(FORMAT_CLUES) == 2);
}
