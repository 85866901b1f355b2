/* Which steps a plan lets overlap. The sink carries them out in the worst order. */
#include "tests/unit/app/connector/world.h"

#include <stdio.h>

static struct {
    struct plan_step step;
    struct step_subject member[2];
    uint64_t *id;
} under_way[256];
static unsigned waiting, started;

static void begin(void)
{
    world_begin(false);
}

TestSuite(plan_overlap, .init = begin, .fini = world_end, .timeout = 120);

static bool on_start([[maybe_unused]] void *context, const struct plan_step *step, uint64_t *id)
{
    must(waiting < ARRAY_LEN(under_way));
    must(waiting == 0 || under_way[0].step.verb == step->verb);
    under_way[waiting].step = *step;
    under_way[waiting].step.member = under_way[waiting].member;
    must(step->members <= ARRAY_LEN(under_way[waiting].member));
    for (uint32_t i = 0; i < step->members; i++)
        under_way[waiting].member[i] = step->member[i];
    under_way[waiting++].id = id;
    started++;
    return true;
}

static bool on_finish(void *context)
{
    while (waiting > 0) {
        waiting--;
        uint64_t unused, *id = under_way[waiting].id;
        world_write(context, &under_way[waiting].step, id ? id : &unused);
    }
    return true;
}

static enum plan_outcome on_write(void *context, const struct plan_step *step, uint64_t *ret_id)
{
    must(waiting == 0);
    return world_write(context, step, ret_id);
}

static void copy(void)
{
    records_sort(&w.source);
    world_read(&w.directory);
    struct source_plan plan = {&w.source, &w.directory,
                               .sink = {nullptr, on_write, world_refuse, on_start, on_finish}};
    must(plan_init(&plan));
    plan_suspend(&plan, true);
    plan_write(&plan);
    plan_done(&plan);
    must(waiting == 0);
    world_read(&w.directory);
}

/* A key with a capital is a group's. */
static uint32_t add(const char *key, const char *name)
{
    return records_add(&w.source, &(struct record_input){key[0] < 'a', T(key), .field = {T(name)}});
}

static struct record_item *add_item(const char *key, const char *name)
{
    uint32_t number = add(key, name);
    return &w.source.at[number];
}

static void crowd(const char *prefix, unsigned count)
{
    char key[32];
    for (unsigned i = 0; i < count; i++) {
        snprintf(key, sizeof key, "%s%u", prefix, i);
        add(key, key);
    }
}

static uint32_t find(const char *key)
{
    return records_find(&w.directory, key[0] < 'a', T(key));
}

Test(plan_overlap, only_a_run_with_enough_creations_overlaps_them)
{
    crowd("a", 63);
    add_item("off", "off")->disabled = true;
    copy();
    must(started == 0 && w.directory.users == 63);
    crowd("b", 64);
    copy();
    must(started == 64 - 16 && w.directory.users == 63 + 64);
}

Test(plan_overlap, the_last_users_keep_their_order_although_groups_follow)
{
    crowd("u", 50);
    crowd("G", 50);
    copy();
    must(started == 2 * (50 - 16));
    for (unsigned i = 50 - 16; i < 50; i++)
        cr_assert_str_eq(w.directory.at[i].key, w.source.at[i].key);
}

Test(plan_overlap, of_two_groups_with_one_name_the_first_is_created_first)
{
    add("First", "Sales");
    add("Second", "SALES");
    crowd("G", 70);
    copy();
    must(find("First") != RECORD_NONE && find("First") < find("Second"));
}

Test(plan_overlap, users_join_together_and_groups_are_nested_one_at_a_time)
{
    uint32_t outer = add("Outer", "Outer"), inner = add("Inner", "Inner");
    records_join(&w.source, outer, inner);
    records_join(&w.source, inner, outer);
    crowd("u", 70);
    records_join(&w.source, add("Sales", "Sales"), add("u0", "u0"));
    records_join(&w.source, add("Staff", "Staff"), add("u0", "u0"));
    copy();
    must(started == 70 - 16 + 2);
    must(records_find_edge(&w.directory, find("Outer"), find("Inner")) != RECORD_NONE);
    must(records_find_edge(&w.directory, find("Sales"), find("u0")) != RECORD_NONE);
}

Test(plan_overlap, nobody_is_created_who_would_not_be_in_a_small_run)
{
    add("old", "kept");
    add("gone", "namesake");
    copy();
    must(world_apply(VENDOR, SCIM_CREATE, USER(0), quoted("{'userName':'both@x.example'}")));
    records_done(&w.source);
    records_doubt(&w.source, add("old", "renamed"), "It is unreadable.");
    add("holder", "kept");
    add("rekeyed", "namesake");
    add_item("one", "one")->field[RECORD_EMAIL] = "both@x.example";
    add_item("two", "two")->field[RECORD_EMAIL] = "both@x.example";
    add("winner", "wanted");
    add("worse", "wanted");
    add_item("off", "off")->disabled = true;
    add_item("early", "early")->starts_later = true;
    add("flawed", "");
    records_doubt(&w.source, add("unread", "unread"), "It is unreadable.");
    crowd("u", 70);
    copy();
    const char *absent[] = {"holder", "rekeyed", "one",    "two",   "worse",
                            "off",    "early",   "flawed", "unread"};
    for (size_t i = 0; i < ARRAY_LEN(absent); i++)
        cr_expect(find(absent[i]) == RECORD_NONE, "%s", absent[i]);
    must(started > 0 && w.count.rejected == 0 && find("winner") != RECORD_NONE);
}
