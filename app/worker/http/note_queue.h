/*
 * The notes (notes.h) that a worker has not sent yet. Equal notes are merged. If more are waiting
 * than a batch holds, they are sent by their turn, the lowest first:
 *
 *  1. A refusal's turn is the number of its directory's refusals that are already waiting. So a
 *     flood in one directory does not delay another directory's first refusal.
 *  2. Uses of tokens and sign-ins are frequent, so their turns start at 2.
 *  3. Each batch that a note misses lowers its turn, down to 1, so steady traffic starves no note.
 */
#ifndef ROLLCALL_APP_NOTE_QUEUE_H
#define ROLLCALL_APP_NOTE_QUEUE_H

#include "raft/base/bytes.h"

#define NOTE_QUEUE_MAX    1024u
#define NOTE_QUEUE_PLACES 8192u

struct waiting_note {
    /* `home` is a hash of the note's directory. `kind` is a hash of its content without time and
     * count, by which equal notes are merged. */
    uint64_t home, kind;
    uint64_t time_us, count, index;
    bool is_sign_in;
    bool is_listed; /* The note will appear in /refusals or /sign-ins. */
    uint32_t turn;
    size_t len;
    uint8_t packed[];
};

/* A zero-initialized queue is empty. It owns its notes. */
struct note_queue {
    size_t count;
    struct waiting_note *waiting[NOTE_QUEUE_MAX];
    uint16_t places[NOTE_QUEUE_PLACES]; /* a cache that maps a `kind` to its index in `waiting` */
};

/* Returns the queued note that equals `like`, or adds it, or returns nullptr if memory runs out. If
 * the directory has too many listed notes, its oldest is dropped. If the whole queue is full, the
 * note that would be sent last is dropped. */
struct waiting_note *note_queue_place(struct note_queue *queue, const struct waiting_note *like,
                                      struct bytes packed);
/* Returns the queued note of this kind if the cache knows it, and otherwise nullptr. A sign-in and
 * another note are never equal, although their kinds may be. */
struct waiting_note *note_queue_find_cached(const struct note_queue *queue, uint64_t kind,
                                            bool is_sign_in);

/* Call this once before the notes of a batch are taken. */
void note_queue_begin_batch(struct note_queue *queue);
/* Removes the next note of the batch. The queue must not be empty, and the caller frees the note.
 */
struct waiting_note *note_queue_take(struct note_queue *queue);

#endif
