/* Which refusals a directory keeps when notes arrive late, and when a user is erased. */
#include "raft/directory/history/refusals.h"
#include "raft/directory/language/note.h"
#include "tests/directory/history/events_support.h"

static void setup(void)
{
    begin(STATE_FORMAT_BOUNDS, 0);
    must(post_user(&s, "{'userName':'zora','displayName':'Zora Z','emails':[{'value':'z@x.org'}]}")
             .kind == USERS_SCIM_DONE);
}

TestSuite(refusals, .init = setup, .fini = end, .timeout = 60);

/* Notes a refusal of a request whose worker looked `acme` up at this index. */
static void refuse(uint64_t index, uint64_t ref, const char *subject)
{
    struct writer out = room(NOTE_BYTES_MAX);
    struct refusal refusal = {++s.time_ms * 1000, 1, 400, ref, T("PUT"), .subject = T(subject)};
    put_note(&out, (struct note){0, T("acme"), index, refusal});
    must(RUN(&s, USERS_NOTES, notes, writer_bytes(&out)).kind == USERS_DONE);
}

/* Returns the subjects of the refusals of `acme`, newest first, each in brackets. */
static char *subjects(void)
{
    struct writer page = room(8192), text = room(256);
    uint64_t given = 0;
    must(refusals_list(s.view, directory_of(&s, "acme").number, &given, &page));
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
