#include "app/worker/http/note_queue.h"
#include "raft/directory/protocol/note.h"

#include <stdlib.h>

#include <criterion/criterion.h>
#include <criterion/new/assert.h>

#define BATCH 100u

static struct note_queue queue;
static uint64_t now_us;

static void empty(void)
{
    while (queue.count > 0)
        free(note_queue_take(&queue));
}

TestSuite(note_queue, .fini = empty);

/* Returns the kind of the new note. */
static uint64_t add(uint64_t home, bool is_refusal)
{
    now_us++;
    struct waiting_note like = {home, now_us, now_us, .is_listed = is_refusal};
    cr_assert(note_queue_place(&queue, &like, bytes_of_text("note")) != nullptr);
    return like.kind;
}

static void add_passes(void)
{
    for (uint64_t home = 100; home < 100 + BATCH; home++)
        (void)add(home, false);
}

/* Sends a batch, and returns true if it has the note of this kind. */
static bool sends(uint64_t kind)
{
    bool has_it = false;
    note_queue_begin_batch(&queue);
    for (unsigned i = 0; i < BATCH && queue.count > 0; i++) {
        struct waiting_note *next = note_queue_take(&queue);
        has_it |= next->kind == kind;
        free(next);
    }
    return has_it;
}

Test(note_queue, a_first_refusal_goes_before_all_passes_and_another_directorys_flood)
{
    add_passes();
    for (unsigned i = 0; i < 2 * BATCH; i++)
        (void)add(2, true);
    (void)add(1, false);
    uint64_t refusal = add(1, true);
    add_passes();
    cr_assert(sends(refusal));
}

Test(note_queue, passes_that_fill_every_batch_starve_no_later_refusal)
{
    uint64_t refusal = 0;
    for (unsigned i = 0; i < 10; i++)
        refusal = add(1, true);
    bool is_sent = false;
    for (unsigned batch = 0; batch < 10 && !is_sent; batch++) {
        add_passes();
        is_sent = sends(refusal);
    }
    cr_assert(is_sent);
}

Test(note_queue, a_flood_drops_its_oldest_refusal_and_no_pass)
{
    uint64_t pass = add(1, false), oldest = add(1, true);
    for (unsigned i = 0; i < NOTE_REFUSALS_MAX; i++)
        (void)add(1, true);
    (void)add(1, false);
    cr_assert(eq(sz, queue.count, NOTE_REFUSALS_MAX + 2));
    cr_assert(note_queue_find_cached(&queue, pass, false) != nullptr);
    cr_assert(note_queue_find_cached(&queue, oldest, false) == nullptr);
}

Test(note_queue, a_sign_in_is_not_counted_as_a_use_of_the_same_kind)
{
    uint64_t kind = add(1, false);
    cr_assert(note_queue_find_cached(&queue, kind, true) == nullptr);
    struct waiting_note like = {1, kind, .is_sign_in = true};
    struct waiting_note *sign_in = note_queue_place(&queue, &like, bytes_of_text("sign-in"));
    cr_assert(eq(sz, queue.count, 2));
    cr_assert(note_queue_find_cached(&queue, kind, true) == sign_in);
    cr_assert(note_queue_find_cached(&queue, kind, false) == nullptr);
}
