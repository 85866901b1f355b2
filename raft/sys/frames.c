#include "raft/sys/frames.h"

#include "raft/base/loan.h"

#include <errno.h>
#include <string.h>

void frames_release(struct frames *frames)
{
    loan_end(frames->memory + frames->begin - frames->lent, frames->lent);
    frames->lent = 0;
}

void frames_clear(struct frames *frames)
{
    loan_end(frames->memory, frames->end);
    frames->begin = frames->end = frames->lent = 0;
}

uint8_t *frames_room(struct frames *frames, size_t *ret_len)
{
    size_t left = frames_left(frames);
    frames_release(frames);
    if (frames->begin > 0)
        memmove(frames->memory, frames->memory + frames->begin, left);
    frames->begin = 0;
    frames->end = left;
    *ret_len = frames->size - left;
    return frames->memory + left;
}

void frames_add(struct frames *frames, size_t len)
{
    assert(len <= frames->size - frames->end);
    frames->end += len;
}

int frames_next(struct frames *frames, struct frame *ret_frame)
{
    size_t left = frames_left(frames);
    frames_release(frames);
    int64_t len = frame_decode(bytes_of(frames->memory + frames->begin, left), ret_frame);
    frames->lent = len > 0 ? (size_t)len : 0;
    frames->begin += frames->lent;
    return len > 0 ? 1 : len == 0 && left < frames->size ? 0 : -EBADMSG;
}

void frames_put_back(struct frames *frames, struct frame frame)
{
    frames->begin -= frames->lent;
    frames->lent = 0;
    assert(frames->memory + frames->begin + FRAME_HEADER_BYTES == frame.payload.at);
}

size_t frames_left(const struct frames *frames)
{
    return frames->end - frames->begin;
}
