/*
 * The same report is printed on installed hosts, in containers and for deploy/local, so it names no
 * way to start a node. Its steps have the headings of "After a restore" in docs/operate/restore.md.
 */
#include "app/ctl/restore_report.h"

#include "raft/directory/admin/query.h"
#include "raft/directory/admin/sources.h"
#include "raft/directory/store/search.h"
#include "raft/sys/clock.h"
#include "raft/sys/log.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

/* A step names only as many things as fit here. The lines before the steps list them all. */
#define NAMES_BYTES    480u
#define SENTENCE_BYTES (NAMES_BYTES + 256u)

#define MINUTE_MS      60000u
/* A provider may log a lost request with a time shortly before that of the last kept write. */
#define REQUEST_SLACK_MS 10000u

const char *ctl_format_time(uint64_t time_ms, char text[static CTL_TIME_BYTES])
{
    time_t seconds = (time_t)(time_ms / 1000);
    struct tm utc;
    if (time_ms == 0 || gmtime_r(&seconds, &utc) == nullptr ||
        strftime(text, CTL_TIME_BYTES, "%FT%TZ", &utc) == 0)
        snprintf(text, CTL_TIME_BYTES, "unknown");
    return text;
}

/* Replaces the row with the last one that shares the first `keys` fields of its key. */
static bool find_last(const struct state_view *view, struct row *row, uint32_t keys)
{
    struct map_cursor cursor;
    struct map_range range = view_range(view, row, keys);
    if (range.first == range.end)
        return false;
    range.first = range.end - 1;
    return view_first_row(view, range, &cursor, row);
}

/* The log's clock lags after a time in which no node ran. Events and audit records have the time of
 * the wall clock, also in the backups of earlier releases. */
uint64_t ctl_last_write_ms(const struct state_view *view)
{
    struct row row = {.table = TABLE_DIRECTORIES}, last = {.table = TABLE_AUDIT};
    struct map_cursor cursor;
    uint64_t time_ms = view->counters.time_ms;
    if (find_last(view, &last, 0) && last.audit.time_ms > time_ms)
        time_ms = last.audit.time_ms;
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 0)); view_next(&cursor, &row);) {
        last = (struct row){.table = TABLE_EVENTS, .event = {.directory = row.directory.number}};
        if (find_last(view, &last, 1) && last.event.time_ms > time_ms)
            time_ms = last.event.time_ms;
    }
    return time_ms;
}

void ctl_log_last_write(const struct state_view *view)
{
    char time[CTL_TIME_BYTES];
    log_event("last_write",
              "at=%s text=\"The last write that was kept has this time. Any later one is lost\"",
              ctl_format_time(ctl_last_write_ms(view), time));
}

struct name_list {
    char text[NAMES_BYTES];
    uint64_t count, omitted;
};

struct restored_names {
    struct name_list tokens, sources, endpoints, rehearsals;
};

[[gnu::format(printf, 2, 3)]] static void add_name(struct name_list *names, const char *format, ...)
{
    char name[NAMES_BYTES];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(name, sizeof(name), format, arguments);
    va_end(arguments);
    size_t len = strlen(names->text);
    size_t room = sizeof(names->text) - len;
    names->count++;
    if ((size_t)snprintf(names->text + len, room, "%s%s", len > 0 ? ", " : "", name) >= room) {
        names->text[len] = '\0';
        names->omitted++;
    }
}

/* Returns " INSTRUCTION: NAMES.", or an empty text if there are no names. */
static const char *sentence(char text[static SENTENCE_BYTES], const char *instruction,
                            const struct name_list *names)
{
    char rest[64] = "";
    if (names->count == 0)
        return "";
    if (names->omitted > 0)
        snprintf(rest, sizeof(rest), " and %" PRIu64 " more", names->omitted);
    snprintf(text, SENTENCE_BYTES, " %s: %s%s.", instruction, names->text, rest);
    return text;
}

/* --- what the backup brings back -------------------------------------------------------------- */

static void list_tokens(const struct state_view *view, struct name_list *names)
{
    struct row row = {.table = TABLE_TOKENS};
    struct map_range all = view_range(view, &row, 0);
    struct map_cursor cursor;
    for (map_seek(&cursor, &view->rows, all); view_next(&cursor, &row);) {
        const struct token_row *token = &row.token;
        struct bytes directory = token->directory.len > 0 ? token->directory : bytes_of_text("*");
        log_event("restore_token", "id=%" PRIu64 " name=%.*s role=%s directory=%.*s", token->id,
                  (int)token->name.len, (const char *)token->name.at,
                  token_role_text((enum token_role)token->role), (int)directory.len,
                  (const char *)directory.at);
        add_name(names, "%" PRIu64 " (%.*s, for %.*s)", token->id, (int)token->name.len,
                 (const char *)token->name.at, (int)directory.len, (const char *)directory.at);
    }
    if (all.end > all.first)
        log_event("restore_tokens",
                  "count=%" PRIu64 " text=\"these tokens are valid again, even those that were "
                  "revoked after the backup: revoke them again with DELETE /tokens/ID\"",
                  all.end - all.first);
}

static void list_rehearsals(const struct state_view *view, struct name_list *names)
{
    struct row row = {.table = TABLE_DIRECTORIES};
    struct map_cursor cursor;
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 0)); view_next(&cursor, &row);) {
        if (directory_profile(view, row.directory.number).rehearses == 0)
            continue;
        log_event("restore_rehearsal", "directory=%.*s", (int)row.directory.name.len,
                  (const char *)row.directory.name.at);
        add_name(names, "%.*s", (int)row.directory.name.len, (const char *)row.directory.name.at);
    }
    if (names->count > 0)
        log_event("restore_rehearsals",
                  "count=%" PRIu64 " text=\"these directories rehearse, so unclaimed users can "
                  "sign in. If one went live after the backup, have its provider send everybody, "
                  "and then run `directory go-live NAME`\"",
                  names->count);
}

static void list_sources(const struct state_view *view, struct name_list *names)
{
    struct row row = {.table = TABLE_DIRECTORIES};
    struct map_cursor cursor;
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 0)); view_next(&cursor, &row);) {
        struct bytes name = row.directory.name;
        uint64_t type = sources_get(view, row.directory.number).type;
        if (type == SOURCE_NONE)
            continue;
        log_event("restore_source", "directory=%.*s%s", (int)name.len, (const char *)name.at,
                  type == SOURCE_FILE
                      ? " text=\"after you resume it, the customer must send a current file\""
                      : "");
        add_name(names, "%.*s", (int)name.len, (const char *)name.at);
    }
}

/* The path or query of an endpoint's URL may hold a secret, so the report has only its origin. */
static struct bytes origin_of(struct bytes url)
{
    for (size_t len = strlen("https://"); len < url.len; len++) {
        if (url.at[len] == '/' || url.at[len] == '?')
            return bytes_of(url.at, len);
    }
    return url;
}

static void list_endpoints(const struct state_view *view, struct name_list *names)
{
    struct row row = {.table = TABLE_WEBHOOKS};
    struct map_cursor cursor;
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 0)); view_next(&cursor, &row);) {
        struct bytes origin = origin_of(row.webhook.url);
        log_event("restore_endpoint", "id=%" PRIu64 " origin=%.*s", row.webhook.id, (int)origin.len,
                  (const char *)origin.at);
        add_name(names, "%" PRIu64 " (%.*s)", row.webhook.id, (int)origin.len,
                 (const char *)origin.at);
    }
}

/* --- what to do next -------------------------------------------------------------------------- */

static void log_steps(const struct restored_names *names, const char *last_write)
{
    char first[SENTENCE_BYTES], second[SENTENCE_BYTES];
    log_event(
        "restore_step",
        "step=1 text=\"Repeat your own changes. Once the cluster runs, repeat the changes "
        "and erasures since the backup's last write (%s).%s\"",
        last_write,
        sentence(
            first,
            "If you had revoked one of these tokens, run `rollcallctl directory revoke ID` again",
            &names->tokens));
    log_event(
        "restore_step",
        "step=2 text=\"Let sources and providers write.%s Ask each customer with a SCIM "
        "provider to provision all users and groups again.\"",
        sentence(
            first,
            "Send POST /directories/NAME/source/run for these directories, and wait for the runs",
            &names->sources));
    log_event(
        "restore_step",
        "step=3 text=\"Resume endpoints and go live. Create any endpoint that is newer than "
        "the backup.%s%s\"",
        sentence(first,
                 "Resume these endpoints by setting `paused` to false with PATCH /webhooks/ID",
                 &names->endpoints),
        sentence(second,
                 "If one of these rehearsals had gone live, run `rollcallctl directory go-live "
                 "NAME` once its provider has provisioned everybody",
                 &names->rehearsals));
}

/* Nothing records when the old cluster stopped, and a provider may have given up the requests that
 * failed afterwards. So the minutes to look up reach until now. */
static void log_removal_step(uint64_t last_write_ms)
{
    char from[CTL_TIME_BYTES], to[CTL_TIME_BYTES];
    uint64_t from_ms = last_write_ms > REQUEST_SLACK_MS ? last_write_ms - REQUEST_SLACK_MS : 0;
    log_event("restore_step",
              "step=4 text=\"Repeat removals and dismiss. People who left after the backup are "
              "active again. Have each customer look in its provider's log for the minutes from %s "
              "to %s, or until this cluster serves, if that is later. Repeat the removals there, "
              "including those that failed. Then run `rollcallctl dismiss-restored`. See "
              "docs/operate/restore.md.\"",
              ctl_format_time(from_ms / MINUTE_MS * MINUTE_MS, from),
              ctl_format_time((clock_wall_ms() / MINUTE_MS + 1) * MINUTE_MS, to));
}

static void log_ready(const struct ctl_arguments *arguments, const struct state_view *view,
                      uint64_t index, const char *text)
{
    log_event("restore_ready", "dir=%s cluster=%s index=%" PRIu64 " users=%" PRIu64 " text=\"%s\"",
              arguments->dir, arguments->cluster, index, directory_count_users(view), text);
}

void restore_report(const struct ctl_arguments *arguments, const struct state_view *view,
                    uint64_t index)
{
    char last_write[CTL_TIME_BYTES];
    ctl_format_time(ctl_last_write_ms(view), last_write);
    if (arguments->trial) {
        log_event("last_write", "at=%s text=\"The backup's last write has this time\"", last_write);
        log_ready(arguments, view, index,
                  "The trial begins when this node starts. It takes no further nodes, delivers no "
                  "webhook, runs no source, and copies no backup");
        return;
    }
    struct restored_names names = {0};
    list_tokens(view, &names.tokens);
    list_sources(view, &names.sources);
    list_endpoints(view, &names.endpoints);
    list_rehearsals(view, &names.rehearsals);
    ctl_log_last_write(view);
    log_ready(arguments, view, index,
              "The new cluster begins when its nodes start. A node with an empty folder fetches "
              "the data from this one");
    log_steps(&names, last_write);
    log_removal_step(ctl_last_write_ms(view));
}
