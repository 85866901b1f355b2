#include "app/worker/http/note_queue.h"

#include "raft/directory/protocol/note.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define FREQUENT_TURN 2u

struct waiting_note *note_queue_place(struct note_queue *queue, const struct waiting_note *like,
                                      struct bytes packed)
{
    struct waiting_note **oldest = nullptr, **latest = queue->waiting;
    uint32_t listed = 0, most = like->is_sign_in ? NOTE_MISSES_MAX : NOTE_REFUSALS_MAX;
    for (struct waiting_note **it = queue->waiting; it < queue->waiting + queue->count; it++) {
        latest = (*it)->turn > (*latest)->turn ? it : latest;
        if ((*it)->home != like->home || (*it)->is_sign_in != like->is_sign_in)
            continue;
        if ((*it)->kind == like->kind)
            return *it;
        if (!like->is_listed || !(*it)->is_listed)
            continue;
        listed++;
        if (oldest == nullptr || (*it)->time_us < (*oldest)->time_us)
            oldest = it;
    }
    struct waiting_note *fresh = malloc(sizeof(*fresh) + packed.len);
    if (fresh == nullptr)
        return nullptr;
    *fresh = *like;
    fresh->turn = listed + (like->is_listed && !like->is_sign_in ? 0 : FREQUENT_TURN);
    fresh->len = packed.len;
    memcpy(fresh->packed, packed.at, packed.len);
    struct waiting_note **slot = listed >= most ? oldest : nullptr;
    if (slot == nullptr && queue->count == NOTE_QUEUE_MAX)
        slot = latest;
    if (slot != nullptr)
        free(*slot);
    else
        slot = &queue->waiting[queue->count++];
    *slot = fresh;
    queue->places[like->kind % NOTE_QUEUE_PLACES] = (uint16_t)(slot - queue->waiting);
    return fresh;
}

struct waiting_note *note_queue_find_cached(const struct note_queue *queue, uint64_t kind,
                                            bool is_sign_in)
{
    size_t place = queue->places[kind % NOTE_QUEUE_PLACES];
    if (place >= queue->count)
        return nullptr;
    struct waiting_note *note = queue->waiting[place];
    return note->kind == kind && note->is_sign_in == is_sign_in ? note : nullptr;
}

/* Notes are taken from the end of the array, so it is sorted by descending turn. Among equal turns,
 * the note whose last request is older goes first. */
static int compare_turns(const void *first, const void *second)
{
    const struct waiting_note *a = *(struct waiting_note *const *)first;
    const struct waiting_note *b = *(struct waiting_note *const *)second;
    if (a->turn != b->turn)
        return a->turn < b->turn ? 1 : -1;
    return (a->time_us < b->time_us) - (a->time_us > b->time_us);
}

void note_queue_begin_batch(struct note_queue *queue)
{
    qsort(queue->waiting, queue->count, sizeof(struct waiting_note *), compare_turns);
    for (size_t i = 0; i < queue->count; i++)
        if (queue->waiting[i]->turn > 1)
            queue->waiting[i]->turn--;
}

struct waiting_note *note_queue_take(struct note_queue *queue)
{
    assert(queue->count > 0);
    return queue->waiting[--queue->count];
}
