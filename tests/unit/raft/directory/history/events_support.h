/* A script that writes to the directory `acme`, and readers of its events. */
#ifndef ROLLCALL_TESTS_DIRECTORY_HISTORY_EVENTS_SUPPORT_H
#define ROLLCALL_TESTS_DIRECTORY_HISTORY_EVENTS_SUPPORT_H

#include "raft/directory/history/events.h"
#include "raft/directory/protocol/cut.h"
#include "tests/unit/raft/directory/scim/members_support.h"
#include "tests/unit/raft/directory/scim/people_support.h"

#define MIB    (UINT64_C(1) << 20)
#define DAY_MS (UINT64_C(24) * 3600 * 1000)

static struct script s;

static inline void begin(uint32_t format, uint64_t quota_bytes)
{
    s = script_begin(1u << 14, format);
    (void)RUN(&s, USERS_ADD_DIRECTORY, add_directory, T("acme"), quota_bytes);
    s.directory = "acme";
}

static inline void end(void)
{
    script_end(&s);
}

static inline void write_group(enum scim_verb verb, uint64_t id, struct bytes members)
{
    must(run(&s, group_command(verb, id, members)).kind == USERS_SCIM_DONE);
}

/* Returns a document of so many bytes. The next call overwrites it. */
static inline const char *padded(const char *start, size_t bytes, char letter)
{
    static char document[RESOURCE_DOCUMENT_BYTES_MAX + 1];
    memset(document, letter, bytes);
    memcpy(document, start, strlen(start)); // NOLINT(bugprone-not-null-terminated-result)
    memcpy(document + bytes - 2, "'}", 3);
    return document;
}

/* Applies a command in slices of a millisecond, and if it is large in stages. Returns the work of
 * the largest slice, beside that of joining and validating the stages. */
static inline uint64_t run_in_slices(struct users_command command, uint64_t *ret_slices)
{
    static uint8_t whole[MIB], part[USERS_ENTRY_BYTES_MAX];
    struct writer out = writer_of(whole, sizeof(whole));
    command.scope.directory = T(s.directory);
    users_command_put(&out, &command);
    struct cut cut = {writer_bytes(&out), request_id_of(~s.view->index - 1), CUT_PART_BYTES};
    struct users_request request = {cut.id, s.time_ms, .command = command};
    uint32_t parts = cut_parts(&cut);
    for (uint32_t i = 0; i <= parts; i++) {
        out = writer_of(part, sizeof(part));
        cut_put(&out, &cut, i);
        must(users_command_decode(writer_bytes(&out), &request.command) == 0);
        s.id = UINT64_C(1) << 32 | s.view->index;
        must(i == parts || run(&s, request.command).kind == USERS_SCIM_DONE);
    }
    s.id = 0;
    uint64_t index = s.view->index + 1, most = 0, slices = 0;
    struct users_answer answer;
    for (bool is_done = false; !is_done; slices++) {
        uint64_t before = work_meter;
        is_done = state_apply_slice(s.state, index, &request, WORK_MS, &answer);
        before += parts > 0 && slices == 0 ? 8 * cut.command.len : 0;
        most = work_meter > before + most ? work_meter - before : most;
        must(s.view->index == index - !is_done);
    }
    must(answer.kind == USERS_SCIM_DONE || answer.kind == USERS_DONE);
    *ret_slices = slices;
    return most;
}

/* Without a `name` it reads all directories, and without an order it ascends. */
struct follower {
    const char *name;
    struct events_reader reader;
    struct reader page;
};

/* Gives the next event, which lasts until any follower reads a page. Every page is bounded. */
static inline bool next_event(struct follower *f, struct event *ret_event)
{
    static uint8_t page[EVENT_BYTES_MAX];
    while (reader_left(&f->page) == 0) {
        struct writer out = writer_of(page, sizeof(page));
        struct directory_row directory = directory_of(&s, f->name != nullptr ? f->name : "");
        struct feed_cursor cursor = f->reader.cursor;
        uint64_t before = work_meter;
        f->reader.directory = f->name != nullptr ? &directory : nullptr;
        if (f->reader.choice.order == 0)
            f->reader.choice.order = EVENTS_ASCENDING;
        must(events_next(s.view, &f->reader, &out) && work_meter - before < 2 * EVENTS_WORK);
        f->reader.directory = nullptr;
        f->page = reader_of(writer_bytes(&out));
        if (writer_len(&out) == 0 && f->reader.last)
            return false;
        must(memcmp(&cursor, &f->reader.cursor, sizeof(cursor)) != 0);
    }
    *ret_event = get_event(&f->page);
    must(!f->page.bad);
    return true;
}

static inline uint64_t count_events(struct follower f)
{
    uint64_t count = 0;
    for (struct event event; next_event(&f, &event);)
        count++;
    return count;
}

/* Returns the event of `acme` with this sequence number. */
static inline struct event event_at(uint64_t sequence)
{
    struct follower f = {"acme", .reader.cursor.step = {FEED_EVENT, sequence - 1, 0}};
    struct event event;
    must(next_event(&f, &event) && event.sequence == sequence);
    return event;
}

static inline void put_ref(struct writer *out, uint64_t ref)
{
    if (ref == 0)
        return;
    put_text(out, ref_type(ref) == ITEM_USER ? " u" : " g");
    put_decimal(out, ref_id(ref));
}

/* Reads at most `most` events, and returns them as in "acme 3 group.member_added g1 u2, acme 4-9
 * events.lost". The directory is left out if the follower has only one. */
static inline char *told(struct follower *f, unsigned most)
{
    struct writer out = room(4096);
    for (struct event event; most-- > 0 && next_event(f, &event);) {
        put_text(&out, writer_len(&out) > 0 ? ", " : "");
        put_raw(&out, f->name == nullptr ? event.directory : T(""));
        put_text(&out, f->name == nullptr ? " " : "");
        if (event.type == EVENT_LOST) {
            put_decimal(&out, event.first);
            put_text(&out, "-");
        }
        put_decimal(&out, event.sequence);
        put_text(&out, " ");
        put_text(&out, event_type_name(event.type));
        put_ref(&out, event.group);
        put_ref(&out, event.subject.ref);
    }
    put_u8(&out, 0);
    must(!out.bad);
    return (char *)out.at - writer_len(&out);
}

#define expect_told(follower, text) cr_assert(eq(str, told(follower, 100), text))

#endif
