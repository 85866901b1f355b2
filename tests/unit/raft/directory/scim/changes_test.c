/* The feed in the SCIM view: consumers that apply it end with the state's own rows. */
#include "raft/directory/scim/changes.h"

#include "tests/unit/raft/directory/scim/members_support.h"

enum { DIRECTORIES = 3, IDS = 48, REFS = 2 * IDS, CONSUMERS = 8, STEPS = 250, SEEDS = 150 };

static const char *const names[DIRECTORIES] = {DIRECTORY_DEFAULT, "acme", "beta"};
static const struct bytes nobody;

/* The versions of a directory's resources by reference, and of its memberships. 0 is absent. */
struct mirror {
    uint64_t resources[REFS], members[IDS][REFS];
};

struct consumer {
    size_t directory; /* DIRECTORIES: all */
    uint64_t created; /* of that directory */
    struct scim_changes feed;
    struct mirror mirrors[DIRECTORIES];
};

TestSuite(scim_changes, .timeout = 240);

static void store(struct consumer *consumer, const struct feed_item *item)
{
    size_t d = 0;
    while (d < DIRECTORIES && !bytes_equal(item->directory, T(names[d])))
        d++;
    must(d < DIRECTORIES && (consumer->directory == DIRECTORIES || consumer->directory == d));
    struct mirror *mirror = &consumer->mirrors[d];
    uint64_t ref = feed_step_ref(item->step);
    uint64_t version = item->step.kind < FEED_DEPARTURE ? item->index : 0;
    if (item->step.kind == FEED_REMOVAL)
        memset(mirror, 0, sizeof(*mirror));
    else if (feed_step_is_member(item->step))
        mirror->members[item->step.first][ref] = version;
    else
        mirror->resources[ref] = version;
    if (item->step.kind == FEED_TOMBSTONE && ref_type(ref) == ITEM_GROUP)
        memset(mirror->members[ref_id(ref)], 0, sizeof(mirror->members[0]));
}

static void expect_mirror(const struct state_view *view, size_t d, const struct mirror *mirror)
{
    static struct mirror real;
    struct directory_row directory;
    struct map_cursor cursor;
    memset(&real, 0, sizeof(real));
    bool exists = directory_find(view, T(names[d]), &directory);
    map_seek(&cursor, &view->rows, (struct map_range){0, view->rows.count});
    for (struct row row; exists && view_next(&cursor, &row);) {
        if (row.table == TABLE_USERS && row.user.directory == directory.number)
            real.resources[USER(row.user.id)] = row.user.version;
        if (row.table == TABLE_GROUPS && row.group.directory == directory.number)
            real.resources[GROUP(row.group.id)] = row.group.version;
        if (row.table == TABLE_MEMBERS && row.member.directory == directory.number &&
            links_group_exists(view, directory.number, row.member.group))
            real.members[row.member.group][row.member.member] = row.member.version;
    }
    must(memcmp(&real, mirror, sizeof(real)) == 0);
}

static void begin_again(struct consumer *consumer)
{
    consumer->feed = (struct scim_changes){.limit = consumer->feed.limit};
    memset(consumer->mirrors, 0, sizeof(consumer->mirrors));
}

/* Reads a page. It sometimes stops within it, as the client of a stream may. */
static void consume(const struct state_view *view, struct consumer *consumer, struct chance *chance)
{
    static uint8_t page[FEED_ITEM_BYTES_MAX];
    struct writer out = writer_of(page, sizeof(page));
    struct directory_row directory = {.created = 0};
    bool all = consumer->directory == DIRECTORIES;
    if (!all && !directory_find(view, T(names[consumer->directory]), &directory))
        return;
    if (directory.created != consumer->created)
        begin_again(consumer);
    consumer->created = directory.created;
    struct feed_cursor cursor = consumer->feed.cursor;
    consumer->feed.directory = all ? nullptr : &directory;
    bool continues = scim_changes_next(view, &consumer->feed, &out);
    consumer->feed.directory = nullptr;
    if (!continues) {
        begin_again(consumer);
        return;
    }
    for (struct reader in = reader_of(writer_bytes(&out)); reader_left(&in) > 0;) {
        struct feed_item item = get_feed_item(&in);
        must(!in.bad &&
             feed_cursor_precedes(cursor, (struct feed_cursor){item.index - 1, item.step}));
        cursor = feed_cursor_after(&item);
        store(consumer, &item);
        if (chance_below(chance, 30) == 0) {
            consumer->feed.cursor = cursor;
            return;
        }
    }
    for (size_t d = 0; d < DIRECTORIES && consumer->feed.last; d++)
        if (all || d == consumer->directory)
            expect_mirror(view, d, &consumer->mirrors[d]);
}

static struct bytes some_members(struct chance *chance)
{
    static uint8_t buffer[4 * REFS];
    struct writer out = writer_of(buffer, sizeof(buffer));
    bool replaces = chance_below(chance, 2) == 0;
    put_u8(&out, replaces ? MEMBERS_REPLACE : MEMBERS_AMEND);
    for (uint64_t ref = 2, previous = 0; ref < REFS; ref++)
        if (chance_below(chance, 2) == 0)
            member_change_put(&out, &previous,
                              (struct member_change){ref, !replaces && chance_below(chance, 2)});
    return writer_bytes(&out);
}

static void play(struct script *script, struct chance *chance)
{
    const char *name = names[chance_below(chance, DIRECTORIES)];
    struct directory_row directory;
    uint64_t roll = chance_below(chance, 100);
    bool exists = directory_find(script->view, T(name), &directory);
    script->time_ms += chance_below(chance, STATE_TOMBSTONES_MS / 30);
    script->directory = "";
    if (!exists || roll < 4) {
        (void)(exists ? remove_directory : add_directory)(script, name);
        return;
    }
    if (roll < 8) {
        (void)RUN(script, USERS_SWEEP, sweep, 9);
        return;
    }
    script->directory = name;
    uint64_t user = directory.last_id - chance_below(chance, directory.last_id % 8 + 1);
    uint64_t group = directory.last_group - chance_below(chance, directory.last_group % 3 + 1);
    if (roll < 35 && directory.last_id + 1 < IDS)
        (void)add_user(script, "n", "");
    else if (roll < 45)
        (void)rename_user(script, user, roll % 2 == 0 ? "a" : "b");
    else if (roll < 54)
        (void)delete_user(script, user);
    else if (roll < 66 && directory.last_group + 1 < IDS)
        (void)run(script, group_command(SCIM_CREATE, script->view->index, some_members(chance)));
    else if (roll < 72)
        (void)run(script, group_command(SCIM_DELETE, group, nobody));
    else
        (void)run(script, group_command(SCIM_PATCH, group, some_members(chance)));
}

Test(scim_changes, a_consumer_ends_with_an_exact_copy, .description = "slow")
{
    static struct consumer consumers[CONSUMERS];
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct chance chance = {seed};
        struct script script = script_begin(64, FORMAT_ROWS);
        for (size_t i = 0; i < CONSUMERS; i++) {
            consumers[i].directory = i < DIRECTORIES ? i : DIRECTORIES;
            consumers[i].feed.limit = (uint32_t)chance_below(&chance, 9);
            begin_again(&consumers[i]);
        }
        for (size_t step = 0; step < STEPS; step++) {
            play(&script, &chance);
            for (uint64_t turns = chance_below(&chance, 8); turns > 0; turns--) {
                struct consumer *consumer = &consumers[chance_below(&chance, CONSUMERS)];
                if (chance_below(&chance, 80) == 0)
                    begin_again(consumer);
                consume(script.view, consumer, &chance);
            }
        }
        struct consumer *last = &consumers[CONSUMERS - 1];
        for (last->feed.last = false; !last->feed.last;)
            consume(script.view, last, &chance);
        script_end(&script);
    }
}

/* Returns how many changes one call gives over all directories, or -1 if it refuses the cursor. */
static int count_page(const struct script *script, struct scim_changes *feed)
{
    static uint8_t page[2 * FEED_ITEM_BYTES_MAX];
    struct writer out = writer_of(page, sizeof(page));
    if (!scim_changes_next(script->view, feed, &out))
        return -1;
    int count = 0;
    for (struct reader in = reader_of(writer_bytes(&out)); reader_left(&in) > 0; count++)
        (void)get_feed_item(&in);
    return count;
}

static int count_after(const struct script *script, uint64_t after)
{
    return count_page(script, &(struct scim_changes){.cursor = {.after = after}});
}

Test(scim_changes, over_all_a_place_is_refused_only_for_a_tombstone_that_it_needs)
{
    struct script script = script_begin(64, FORMAT_ROWS);
    uint64_t start = add_user(&script, "n", "").index;
    (void)add_directory(&script, "acme");
    cr_assert(eq(int, count_after(&script, start), 0), "a creation forgets nothing");
    script.directory = "acme";
    (void)add_user(&script, "n", "");
    uint64_t deletion = delete_user(&script, 1).index;
    script.time_ms += STATE_TOMBSTONES_MS;
    (void)add_user(&script, "n", "");
    cr_assert(eq(int, count_after(&script, deletion - 1), -1));
    cr_assert(eq(int, count_after(&script, deletion), 1));

    script.directory = "";
    uint64_t removal = remove_directory(&script, "acme").index;
    cr_assert(eq(int, count_after(&script, start), 1), "the removal stands for that deletion");
    for (int removals = 1; removals <= 64; removals++) {
        cr_assert(eq(int, count_after(&script, removal - 1), removals));
        (void)add_directory(&script, "acme");
        (void)remove_directory(&script, "acme");
    }
    cr_assert(eq(int, count_after(&script, removal - 1), -1));
    cr_assert(eq(int, count_after(&script, removal), 64));
    cr_assert(eq(int, count_after(&script, 0), 1), "a first copy needs no tombstone");
    script_end(&script);
}

Test(scim_changes, hidden_rows_are_passed_in_bounded_calls_and_groups_stay_out_of_the_simple_view)
{
    struct script script = script_begin(64, FORMAT_ROWS);
    for (unsigned i = 0; i < SCIM_CHANGES_ROWS_MAX + 1; i++)
        (void)add_user(&script, "n", "");
    uint64_t start = script.view->index;
    struct bytes members = users_between(MEMBERS_AMEND, 1, SCIM_CHANGES_ROWS_MAX + 1, false);
    (void)run(&script, group_command(SCIM_CREATE, 1, members));
    (void)run(&script, group_command(SCIM_DELETE, 1, nobody));
    struct scim_changes feed = {.cursor = {.after = start}};
    must(count_page(&script, &feed) == 0 && !feed.last);
    must(count_page(&script, &feed) == 1 && feed.last);

    uint8_t page[64];
    struct writer out = writer_of(page, sizeof(page));
    struct directory_row directory = directory_of(&script, "");
    bool last;
    must(feed_next(script.view, &directory, &(struct feed_position){.after = start}, 0, &out,
                   &last));
    must(last && writer_len(&out) == 0);
    script_end(&script);
}
