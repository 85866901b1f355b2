#include "app/ctl/load_omissions.h"

#include "app/ctl/caller.h"
#include "raft/base/formats.h"
#include "raft/directory/protocol/audit_record.h"
#include "raft/directory/store/audit.h"
#include "raft/sys/clock.h"
#include "raft/sys/log.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#define PAGE_RECORDS 1000u

/* Whose records the log has at the reader's position. A cluster may have had another directory
 * with this name, whose users had the same ids. */
enum history {
    HISTORY_UNKNOWN, /* No record has told yet, because the earlier ones have expired. */
    HISTORY_FOREIGN, /* The log begins with the creation of another directory. */
    HISTORY_OWN,     /* The directory has been here. One that takes its name continues its ids. */
};

struct omitter {
    struct state *state;
    const struct state_view *saved;
    const struct directory_row *directory;
    uint64_t made_ms;
    enum history history;
    bool has_begun; /* The state is ready for commands. */
};

/* --- commands on the backup's state ----------------------------------------------------------- */

static bool apply(struct omitter *o, struct users_command command)
{
    const struct state_view *view = state_view(o->state);
    uint64_t index = view->index + 1;
    struct users_request request = {.time_ms = view->counters.time_ms, .command = command};
    memcpy(request.id.at, &index, sizeof(index));
    enum users_answer_kind kind = state_apply(o->state, index, &request).kind;
    return kind == USERS_DONE || kind == USERS_OBJECT;
}

static bool apply_admin(struct omitter *o, enum admin_verb verb, struct admin_object wanted)
{
    return apply(o, (struct users_command){.kind = USERS_ADMIN, .admin = {(uint8_t)verb, wanted}});
}

/* A backup of an early format knows no erasure, and a frozen directory refuses one. */
static bool begin(struct omitter *o)
{
    if (o->has_begun)
        return true;
    o->has_begun = true;
    state_skip(o->state, o->saved->index + 1, FORMAT_LIVE);
    struct admin_object thawed = {ADMIN_DIRECTORY, .sets = ADMIN_BIT(ADMIN_DIRECTORY_frozen),
                                  .directory.name = o->directory->name};
    return o->directory->frozen == 0 || apply_admin(o, ADMIN_CHANGE, thawed);
}

/* A user who was deleted before the backup is erased too, because other rows may still name it. */
static bool omit_user(struct omitter *o, uint64_t id)
{
    struct row user = {TABLE_USERS, .user = {.directory = o->directory->number, .id = id}};
    bool exists = view_get(state_view(o->state), &user);
    if (!exists && id > o->directory->last_id)
        return true;
    struct users_command erase = {
        .scope.directory = o->directory->name, .kind = USERS_ERASE, .erase = {id}};
    if (!begin(o) || !apply(o, erase))
        return false;
    if (exists)
        log_event("load_omits_user", "id=%" PRIu64 " text=\"it was erased after the backup\"", id);
    return true;
}

static bool omit_token(struct omitter *o, const struct token_row *token)
{
    struct row still = {TABLE_TOKENS, .token.id = token->id};
    if (!view_get(state_view(o->state), &still))
        return true;
    struct admin_object wanted = {ADMIN_TOKEN, .token.id = token->id};
    if (!begin(o) || !apply_admin(o, ADMIN_DELETE, wanted))
        return false;
    log_event("load_omits_token",
              "name=%.*s role=%s text=\"a token with this name was revoked after the backup; "
              "`directory token NAME` makes a new one\"",
              (int)token->name.len, (const char *)token->name.at,
              token_role_text((enum token_role)token->role));
    return true;
}

/* --- records ---------------------------------------------------------------------------------- */

/*
 * A load gives tokens new ids, so they are recognised by name. A predecessor of that name may have
 * been revoked just before the backup, which must not count. So a revocation between the backup's
 * last write and its creation counts only if the id is the same too.
 */
static bool omit_tokens(struct omitter *o, const struct audit_record *record)
{
    struct reader in = reader_of(record->before);
    struct admin_token revoked = get_admin_object(&in).token;
    bool is_later = record->time_ms > o->made_ms && record->time_ms > o->saved->counters.time_ms;
    struct map_cursor cursor;
    map_seek(&cursor, &o->saved->rows,
             view_range(o->saved, &(struct row){.table = TABLE_TOKENS}, 0));
    for (struct row row; view_next(&cursor, &row);) {
        bool is_named = bytes_equal(row.token.directory, o->directory->name) &&
                        bytes_equal(row.token.name, revoked.name);
        if (is_named && (is_later || row.token.id == revoked.id) && !omit_token(o, &row.token))
            return false;
    }
    return true;
}

static bool has_action(const struct audit_record *record, const char *action)
{
    return bytes_equal(record->action, bytes_of_text(action));
}

static void follow_history(struct omitter *o, const struct audit_record *record)
{
    bool creates = has_action(record, "directory.created");
    bool is_own = has_action(record, "directory.loaded") ||
                  (creates && record->time_ms == o->directory->created_ms);
    if (is_own)
        o->history = HISTORY_OWN;
    else if (o->history == HISTORY_UNKNOWN)
        o->history = creates ? HISTORY_FOREIGN : HISTORY_OWN;
}

static bool take_record(struct omitter *o, const struct audit_record *record)
{
    follow_history(o, record);
    if (record->time_ms < o->saved->counters.time_ms)
        return true;
    if (has_action(record, "token.deleted"))
        return omit_tokens(o, record);
    if (has_action(record, "user.erased") && o->history == HISTORY_OWN)
        return omit_user(o, record->user);
    return true;
}

/* Returns -ENOTRECOVERABLE if a record cannot be repeated, and otherwise an error of the caller. */
static int read_records(struct omitter *o, struct caller *caller)
{
    struct call_list list = {.call = 1,
                             .consistency = CALL_LINEARIZABLE,
                             .by = CALL_BY_AUDIT,
                             .text = o->directory->name,
                             .limit = PAGE_RECORDS};
    for (struct call page;; list.after = page.users.changed) {
        int result =
            caller_ask(caller, (struct call){.kind = CALL_LIST, .list = list}, CALL_USERS, &page);
        if (result != 0)
            return result;
        for (struct reader in = reader_of(page.users.users); reader_left(&in) > 0;) {
            struct audit_record record = get_audit_record(&in);
            if (in.bad)
                return -EBADMSG;
            if (!take_record(o, &record))
                return -ENOTRECOVERABLE;
        }
        if (page.users.total == 0)
            return 0;
    }
}

/* A directory that was frozen for a move has not changed since its backup. */
static void warn_of_missing_records(const struct omitter *o)
{
    const char *why = nullptr;
    if (o->history != HISTORY_OWN)
        why = "this cluster's audit log has no record of the directory";
    else if (clock_wall_ms() > o->made_ms + AUDIT_AGE_MS)
        why = "the backup is older than the audit log's records";
    if (why != nullptr && o->directory->frozen == 0)
        log_event("load_unchecked",
                  "text=\"%s, so repeat the revocations and erasures since the backup yourself\"",
                  why);
}

const char *load_omissions_apply(struct state *state, const struct state_view *saved,
                                 const struct directory_row *directory, uint64_t made_ms,
                                 const char *socket)
{
    static struct caller caller;
    struct omitter o = {.state = state, .saved = saved, .directory = directory, .made_ms = made_ms};
    int result = caller_open(&caller, socket);
    if (result == 0)
        result = read_records(&o, &caller);
    caller_close(&caller);
    if (result == -ENOTRECOVERABLE)
        return "a later erasure or revocation cannot be applied to this file; load another backup";
    if (result != 0)
        return caller_text(&caller, result);
    warn_of_missing_records(&o);
    return nullptr;
}
