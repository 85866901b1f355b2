/* A directory in FORMAT_CAUSES, and its warnings as a reader sees them. */
#ifndef ROLLCALL_TESTS_DIRECTORY_ADMIN_WARNINGS_SUPPORT_H
#define ROLLCALL_TESTS_DIRECTORY_ADMIN_WARNINGS_SUPPORT_H

#include "raft/directory/admin/warnings.h"
#include "tests/unit/raft/directory/history/events_support.h"

#define MINUTE_MS  UINT64_C(60000)
#define HOUR_MS    (60 * MINUTE_MS)

#define ADMIN(...) ((struct users_command){.kind = USERS_ADMIN, .admin = {__VA_ARGS__}})
#define CHANGE(member, value)                                                  \
    ADMIN(ADMIN_CHANGE, {ADMIN_DIRECTORY, ADMIN_BIT(ADMIN_DIRECTORY_##member), \
                         .directory = {T("acme"), .member = (value)}})

static inline void succeed(struct users_command command)
{
    enum users_answer_kind kind = run(&s, command).kind;
    must(kind == USERS_OBJECT || kind == USERS_DONE);
}

static inline void dismiss(enum warning_kind kind)
{
    succeed(CHANGE(warning, kind + 1u));
}

static inline void release_keys(void)
{
    succeed(ADMIN(ADMIN_RELEASE, {ADMIN_DIRECTORY, .directory.name = T("acme")}));
}

static inline void upgrade(void)
{
    state_skip(s.state, s.view->index + 1, FORMAT_CAUSES);
}

/* It also checks that the metric agrees. */
static inline bool stands(enum warning_kind kind)
{
    struct profile_row profile = directory_profile(s.view, 1);
    bool is_shown = WARNING_STANDS(profile, kind, s.time_ms);
    must(warnings_count(s.view, kind, s.time_ms) == is_shown);
    return is_shown;
}

static inline bool stands_after(uint64_t later_ms, enum warning_kind kind)
{
    s.time_ms += later_ms;
    return stands(kind);
}

static inline struct warning shown(enum warning_kind kind)
{
    struct directory_row acme = directory_of(&s, "acme");
    struct admin_object fields = directory_fields(s.view, &acme);
    must(stands(kind));
    return warning_of(&fields.directory, kind, s.time_ms);
}

/* Lets time pass and does what the leader does. Returns the type of the one new event, or 0. */
static inline uint64_t announced_after(uint64_t later_ms)
{
    struct directory_row acme = directory_of(&s, "acme");
    s.time_ms += later_ms;
    bool has_news = warnings_have_news(s.view, &acme, s.time_ms);
    (void)RUN(&s, USERS_ANNOUNCE, announce, s.time_ms);
    must(directory_of(&s, "acme").last_event == acme.last_event + has_news);
    return has_news ? event_at(acme.last_event + 1).type : 0;
}

/* Makes a note now, which `run` delivers. */
static inline struct users_command noted(uint64_t token, struct refusal refusal,
                                         struct note_facts facts)
{
    struct writer out = room(NOTE_FACTS_BYTES_MAX + NOTE_BYTES_MAX);
    refusal.time_us = ++s.time_ms * 1000;
    note_put_with_facts(&out, (struct note){token, T("acme"), s.view->index, refusal}, facts);
    return (struct users_command){.kind = USERS_NOTES, .notes = {writer_bytes(&out)}};
}

#endif
