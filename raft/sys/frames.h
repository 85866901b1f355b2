/*
 * The frame buffer of a socket: bytes go in at its end as they come, whole frames (base/frame.h)
 * are taken from its front, and are read where they lie.
 *
 *     memory   | taken | begun: whole frames, and a part of one | room |
 *              0     begin                                     end   size
 *
 * One frame is lent at a time. It is overwritten (base/loan.h) when it is released, or when the
 * next frame or room is asked for. What is left moves to the front when room is asked for.
 */
#ifndef ROLLCALL_SYS_FRAMES_H
#define ROLLCALL_SYS_FRAMES_H

#include "raft/base/frame.h"

/* Initialized with its memory and size; the memory stays the owner's. */
struct frames {
    uint8_t *memory;
    size_t size;
    size_t begin, end;
    size_t lent; /* the length of the frame that ends at `begin`, or 0 once it is released */
};

/* Where the next bytes go, and how many at most: never 0 after frames_next has asked for more. */
uint8_t *frames_room(struct frames *frames, size_t *ret_len);
/* So many came there. */
void frames_add(struct frames *frames, size_t len);

/*
 * Takes the next frame. Returns 1; 0 when more bytes are needed; -EBADMSG when what is there is no
 * frame, or the beginning of one that is longer than the buffer: the connection must end.
 */
[[nodiscard]] int frames_next(struct frames *frames, struct frame *ret_frame);
/* Puts the frame that is lent back: it is the next again. */
void frames_put_back(struct frames *frames, struct frame frame);
/* Ends the loan of the last frame, if there is one. */
void frames_release(struct frames *frames);
/* Discards all bytes. It serves an owner that has read them as something other than frames. */
void frames_clear(struct frames *frames);

/* Bytes that came and are not taken. */
size_t frames_left(const struct frames *frames);

#endif
