/* Snapshots that an earlier release or a later version wrote. */
#include "tests/unit/raft/redis/rig.h"

#include "raft/base/crc32c.h"

#include <stdio.h>

#define INDEXES "rollcall:test:1:indexes"
#define ANSWERS "rollcall:test:1:answers"

/* Release 0.2 saved this after it had created Alice under a key, and created and deleted Bob. */
static const char *const old_snapshot[][3] = {
    {META, "format", "5"},
    {META, "cluster", "test"},
    {META, "node", "1"},
    {META, "index", "4"},
    {META, "term", "1"},
    {META, "members",
     "cluster=2bac24f143509093642849c586d8be26 format=3 1:voter:95805072c986b074@"},
    {META, "users", "1"},
    {META, "next_id", "3"},
    {META, "changed", "4"},
    {META, "time_ms", "1798265503674"},
    {META, "answers_first", "0"},
    {META, "answers_next", "3"},
    {META, "keys_first", "0"},
    {META, "keys_next", "1"},
    {META, "digest", "9667db0e3649a6ac"},
    {META, "cluster_id", "2bac24f143509093642849c586d8be26"},
    {META, "checksum", "ad988797"},
    {USERS, "1", "{\"id\":1,\"name\":\"Alice\",\"email\":\"a@example.org\"}"},
    {INDEXES, "0", "0:-1@0 1:2 2:-4@1798265503674"},
    {ANSWERS, "k0",
     "0 235d61ae2d1e8cb2e7ea63c67271c7ea 25f500601003b79bb42bff5109d74487 1798265503660 2 created "
     "1 2\n"},
    {ANSWERS, "0",
     "0 53cf1e84095a25895145f2342b4138af 7775446341179442696 2 created 1 2\n"
     "1 e7e8b84b647c31715c550519034abe32 11759837092236974968 3 created 2 3\n"
     "2 8c20b6d05343eac93c1726de9f396ed8 6516981324864456381 4 deleted 2\n"},
};

static struct snapshots_rig *old_rig(void)
{
    struct snapshots_rig *rig = snapshots_rig_new(&settings[0]);
    for (size_t i = 0; i < ARRAY_LEN(old_snapshot); i++)
        fake_store_edit(&rig->store, old_snapshot[i][0], old_snapshot[i][1], old_snapshot[i][2]);
    return rig;
}

static bool holds_old_snapshot(struct snapshots_rig *rig)
{
    bool holds = true;
    for (size_t i = 0; i < ARRAY_LEN(old_snapshot); i++)
        holds &= strcmp(fake_store_text(&rig->store, old_snapshot[i][0], old_snapshot[i][1]),
                        old_snapshot[i][2]) == 0;
    return holds;
}

Test(snapshots, of_an_earlier_release_stay_until_a_save_replaces_them_whole)
{
    bool ended = false;
    for (int steps = 0; !ended; steps++) {
        struct snapshots_rig *rig = old_rig();
        snapshots_rig_resume(rig);
        must(rig->index == 4 && snapshots_loaded_members(rig->snapshots)->count == 1);
        snapshots_rig_poll(rig);
        snapshots_rig_create(rig, 3);
        snapshots_rig_begin_save(rig);
        for (int i = 0; i < steps && fake_store_step(&rig->store); i++)
            ;
        ended = rig->ended;
        must(rig->lost == 0 && (!ended || (rig->durable && rig->full)));
        snapshots_rig_restart(rig);
        if (ended || !holds_old_snapshot(rig)) {
            must(snapshots_rig_holds(rig, summary_of(rig->users)));
            must(fake_db_find(&rig->store.db, bytes_of_text(INDEXES)) == nullptr);
            must(fake_db_find(&rig->store.db, bytes_of_text(ANSWERS)) == nullptr);
            must(fake_store_text(&rig->store, META, "next_id")[0] == '\0');
        }
        snapshots_rig_free(rig);
    }
}

Test(snapshots, of_an_earlier_release_are_missed_when_they_are_gone)
{
    struct snapshots_rig *rig = old_rig();
    snapshots_rig_resume(rig);
    fake_store_empty(&rig->store);
    snapshots_rig_poll(rig);
    cr_assert(eq(u32, rig->lost, 1));
    snapshots_rig_free(rig);
}

Test(snapshots, of_an_earlier_release_are_damaged_by_the_loss_or_change_of_any_field)
{
    for (size_t i = 0; i < 2 * ARRAY_LEN(old_snapshot); i++) {
        struct snapshots_rig *rig = old_rig();
        const char *const *field = old_snapshot[i / 2];
        fake_store_edit(&rig->store, field[0], field[1], i % 2 == 0 ? nullptr : "2");
        if (snapshots_rig_load(rig) != nullptr || rig->found != SNAPSHOTS_DAMAGED)
            cr_fatal("%s %s: %s", field[0], field[1], rig->text);
        snapshots_rig_free(rig);
    }
}

static uint32_t crc_of_field(uint32_t crc, const char *name, const char *value)
{
    return crc32c(crc32c(crc, bytes_of(name, strlen(name) + 1)),
                  bytes_of(value, strlen(value) + 1));
}

static void set_checksum(struct snapshots_rig *rig, uint32_t checksum)
{
    char text[9];
    snprintf(text, sizeof(text), "%08x", checksum);
    fake_store_edit(&rig->store, META, "checksum", text);
}

Test(snapshots, of_an_earlier_release_that_applied_later_entries_are_damaged)
{
    struct snapshots_rig *rig = old_rig();
    uint32_t crc = 0;
    fake_store_edit(&rig->store, META, "members",
                    "cluster=2bac24f143509093642849c586d8be26 format=4 1:voter:95805072c986b074@");
    for (size_t i = 0; strcmp(old_snapshot[i][1], "checksum") != 0; i++)
        crc = crc_of_field(crc, old_snapshot[i][1],
                           fake_store_text(&rig->store, META, old_snapshot[i][1]));
    set_checksum(rig, crc);
    must(snapshots_rig_load(rig) == nullptr && rig->found == SNAPSHOTS_DAMAGED);
    cr_assert(strstr(rig->text, "after the format had risen") != nullptr, "%s", rig->text);
    snapshots_rig_free(rig);
}

/* --- later versions --------------------------------------------------------------------------- */

static struct snapshots_rig *saved_rig(void)
{
    struct snapshots_rig *rig = snapshots_rig_new(&settings[0]);
    snapshots_rig_create(rig, 10);
    must(snapshots_rig_save(rig));
    return rig;
}

static void add_table(struct snapshots_rig *rig, const char *name, const char *rows)
{
    struct reader in = reader_of(bytes_of_text(fake_store_text(&rig->store, META, "checksum")));
    set_checksum(rig, (uint32_t)get_hex(&in, 8) + crc_of_field(0, name, rows));
    fake_store_edit(&rig->store, META, name, rows);
}

static void expect_newer(struct snapshots_rig *rig, const char *what)
{
    must(snapshots_rig_load(rig) == nullptr);
    cr_assert(rig->found == SNAPSHOTS_NEWER && strstr(rig->text, what) != nullptr &&
                  strstr(rig->text, "written by a newer version") != nullptr,
              "%s", rig->text);
    snapshots_rig_free(rig);
}

Test(snapshots, with_a_later_format_table_or_field_are_called_newer)
{
    struct snapshots_rig *rig = saved_rig();
    fake_store_edit(&rig->store, META, "format", "9");
    expect_newer(rig, "format");
    rig = saved_rig();
    add_table(rig, "planets", "8");
    expect_newer(rig, "planets");
    rig = saved_rig();
    fake_store_edit(&rig->store, USERS, "7", "{\"id\":7,\"name\":\"Alice\",\"planet\":3}");
    expect_newer(rig, "users field 7");
}

Test(snapshots, with_a_later_table_that_is_empty_are_read_and_continued)
{
    struct snapshots_rig *rig = saved_rig();
    add_table(rig, "planets", "0");
    snapshots_rig_resume(rig);
    snapshots_rig_create(rig, 1);
    must(snapshots_rig_save(rig) && !rig->full && snapshots_rig_holds(rig, summary_of(rig->users)));
    snapshots_rig_free(rig);
}
