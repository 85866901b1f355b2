#include "raft/sys/frames.h"

#include "raft/base/loan.h"

#include <errno.h>
#include <string.h>

#include <criterion/criterion.h>
#include <criterion/new/assert.h>

#define FRAME_BYTES (FRAME_HEADER_BYTES + 4u)

static uint8_t memory[3 * FRAME_BYTES - 1];
static struct frames frames;

static void setup(void)
{
    frames = (struct frames){.memory = memory, .size = sizeof(memory)};
}

TestSuite(frames, .init = setup);

/* Frames of kinds 1, 2, 3 …, each with four bytes of payload. */
static void make_stream(uint8_t *at, uint16_t count)
{
    struct writer out = writer_of(at, count * (size_t)FRAME_BYTES);
    for (uint16_t kind = 1; kind <= count; kind++) {
        size_t begin = frame_begin(&out);
        put_u32(&out, kind * 0x01010101u);
        frame_end(&out, begin, kind);
    }
    cr_assert(not(out.bad));
}

static size_t receive(const uint8_t *at, size_t len)
{
    size_t room;
    uint8_t *to = frames_room(&frames, &room);
    cr_assert(room > 0);
    len = len < room ? len : room;
    memcpy(to, at, len);
    frames_add(&frames, len);
    return len;
}

Test(frames, come_out_whole_however_their_bytes_come_in)
{
    enum { COUNT = 50 };
    static uint8_t stream[COUNT * FRAME_BYTES];
    make_stream(stream, COUNT);
    for (size_t step = 1; step <= sizeof(memory); step++) {
        uint16_t kind = 0;
        for (size_t at = 0; at < sizeof(stream);) {
            size_t left = sizeof(stream) - at;
            struct frame frame;
            int result;
            at += receive(stream + at, left < step ? left : step);
            while ((result = frames_next(&frames, &frame)) == 1) {
                cr_assert(eq(u16, frame.kind, ++kind));
                cr_assert(eq(sz, frame.payload.len, 4));
                cr_assert(eq(u8, frame.payload.at[3], (uint8_t)kind));
            }
            cr_assert(eq(int, result, 0));
        }
        cr_assert(eq(u16, kind, COUNT));
        cr_assert(eq(sz, frames_left(&frames), 0));
    }
}

Test(frames, are_overwritten_when_their_loan_ends)
{
    uint8_t stream[2 * FRAME_BYTES];
    make_stream(stream, 2);
    for (int way = 0; way < 4; way++) {
        struct frame first, second, none;
        size_t room;
        receive(stream, sizeof(stream));
        cr_assert(frames_next(&frames, &first) == 1 && frames_next(&frames, &second) == 1);
        cr_assert(eq(u8, first.payload.at[3], LOAN_PATTERN));
        cr_assert(eq(u8, second.payload.at[3], 2));
        if (way == 0)
            cr_assert(eq(int, frames_next(&frames, &none), 0));
        else if (way == 1)
            frames_room(&frames, &room);
        else if (way == 2)
            frames_release(&frames);
        else
            frames_clear(&frames);
        cr_assert(eq(u8, second.payload.at[3], LOAN_PATTERN), "way %d", way);
    }
}

Test(frames, that_are_put_back_come_again)
{
    uint8_t stream[2 * FRAME_BYTES];
    struct frame frame;
    make_stream(stream, 2);
    receive(stream, sizeof(stream));
    cr_assert(frames_next(&frames, &frame) == 1 && frames_next(&frames, &frame) == 1);
    frames_put_back(&frames, frame);
    frames_release(&frames);
    cr_assert(eq(sz, frames_left(&frames), FRAME_BYTES));
    cr_assert(frames_next(&frames, &frame) == 1 && frame.kind == 2);
}

Test(frames, that_are_none_or_outgrow_the_buffer_are_refused)
{
    uint8_t stream[4 * FRAME_BYTES];
    struct frame frame;
    struct writer out = writer_of(stream, sizeof(stream));
    size_t begin = frame_begin(&out);
    for (int i = 0; i < 9; i++)
        put_u32(&out, 0);
    frame_end(&out, begin, 1);
    cr_assert(receive(stream, writer_len(&out)) == sizeof(memory) &&
              writer_len(&out) > sizeof(memory));
    cr_assert(eq(int, frames_next(&frames, &frame), -EBADMSG));
    setup();
    receive(stream, sizeof(memory) - 1);
    cr_assert(eq(int, frames_next(&frames, &frame), 0), "it may still be all there soon");
    setup();
    make_stream(stream, 1);
    stream[FRAME_BYTES - 1] ^= 1;
    receive(stream, FRAME_BYTES);
    cr_assert(eq(int, frames_next(&frames, &frame), -EBADMSG));
}
