/*
 * These rules decide what /refusals lists. A request with a bound token is listed in that token's
 * directory, even if its URL names another.
 *
 * The list includes requests with an expired token, or with a `read` or `write` token that was
 * revoked within 30 days (a directory's last 1,000 secrets). It includes failed requests for an
 * access token with such a secret or a valid one; these do not set `last_used`. It also includes
 * successful writes that skipped unknown group members, or ignored a user's `groups` or
 * "externalId":null.
 *
 * Providers look for users with GET or HEAD, so such a 404 is listed only if a bound or
 * `write` token has a wrong URL. An access token whose hour is over is not listed, because the
 * client then gets a new one. Nor are tokens that are unknown or could not be checked, requests of
 * `console-session` or with an `admin` or `support` token, and reads with a `read` token of the
 * file. A roster file is listed if it got 401 or 413, because no run can report that.
 *
 * Notes are lost if their worker dies or the cluster has no leader. A flood loses its oldest
 * failures.
 */
#include "app/worker/http/notes.h"

#include "app/worker/http/deactivation.h"
#include "app/worker/http/exchange.h"
#include "app/worker/http/note_queue.h"
#include "app/worker/http/route.h"
#include "app/shared/scim/fault.h"
#include "raft/base/loan.h"
#include "raft/base/siphash.h"
#include "raft/sys/clock.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define USES             8192u
#define PATH_END_BYTES   28u /* enough for "/Groups/", an id and a slash */
#define PACKED_BYTES_MAX (NOTE_FACTS_BYTES_MAX + NOTE_BYTES_MAX)

struct notes {
    struct node_client *node;
    uv_timer_t timer;
    uint64_t sent_ms;
    struct node_call call;
    struct note_queue queue;
    struct {
        uint64_t hash, wall_ms;
    } uses[USES]; /* recently noted uses; a hash collision only causes an extra note */
    uint8_t command[NOTES_ENTRY_BYTES + USERS_COMMAND_BYTES_MAX];
};

/* --- sending ---------------------------------------------------------------------------------- */

static void on_timer(uv_timer_t *timer);

static void schedule(struct notes *notes)
{
    uint64_t now_ms = uv_now(notes->timer.loop), due_ms = notes->sent_ms + NOTES_PAUSE_MS;
    if (notes->queue.count > 0 && notes->call.state == NODE_CALL_CLOSED &&
        !uv_is_active((uv_handle_t *)&notes->timer))
        (void)uv_timer_start(&notes->timer, on_timer, due_ms > now_ms ? due_ms - now_ms : 1, 0);
}

static void on_written(struct node_call *call, const struct node_answer *answer)
{
    struct notes *notes = CONTAINER_OF(call, struct notes, call);
    loan_end(notes->command, call->ask.write.command.len);
    /* `uses` suppresses repeated notes about a token that was reported recently. If the write
     * failed, those reports may be lost, so `uses` is cleared and each token's next use is reported
     * again. */
    if (answer == nullptr || answer->kind != NODE_WRITTEN)
        memset(notes->uses, 0, sizeof(notes->uses));
    schedule(notes);
}

static void put_waiting(struct writer *out, const struct waiting_note *waiting)
{
    struct reader in = reader_of(bytes_of(waiting->packed, waiting->len));
    if (waiting->is_sign_in) {
        struct sign_in note = get_sign_in(&in);
        note.index = waiting->index;
        note.time_us = waiting->time_us;
        note.count = waiting->count;
        put_sign_in(out, note);
    } else {
        struct note_facts facts;
        struct note note = note_get_with_facts(&in, &facts);
        note.index = waiting->index;
        note.refusal.time_us = waiting->time_us;
        note.refusal.count = waiting->count;
        note_put_with_facts(out, note, facts);
    }
}

/* Sends one batch of notes. A batch with sign-ins needs the command USERS_EVIDENCE. A recent
 * success can excuse a refusal (admin/cut_off.h), so the batch has its refusals after its uses. */
static void on_timer(uv_timer_t *timer)
{
    static uint8_t packed[3][NOTES_ENTRY_BYTES];
    struct notes *notes = CONTAINER_OF(timer, struct notes, timer);
    LENT struct writer batch = writer_of(packed[0], NOTES_ENTRY_BYTES);
    LENT struct writer refusals = writer_of(packed[1], NOTES_ENTRY_BYTES);
    LENT struct writer sign_ins = writer_of(packed[2], NOTES_ENTRY_BYTES);
    struct writer out = writer_of(notes->command, sizeof(notes->command));
    note_queue_begin_batch(&notes->queue);
    while (notes->queue.count > 0 && writer_room(&batch) >= writer_len(&refusals) +
                                                                writer_len(&sign_ins) +
                                                                PACKED_BYTES_MAX) {
        struct waiting_note *next = note_queue_take(&notes->queue);
        struct writer *notes_out = next->is_listed ? &refusals : &batch;
        put_waiting(next->is_sign_in ? &sign_ins : notes_out, next);
        free(next);
    }
    put_raw(&batch, writer_bytes(&refusals));
    struct users_command command = {.kind = USERS_NOTES, .notes = {writer_bytes(&batch)}};
    if (writer_len(&sign_ins) > 0)
        command = (struct users_command){
            .kind = USERS_EVIDENCE, .evidence = {writer_bytes(&batch), writer_bytes(&sign_ins)}};
    users_command_put(&out, &command);
    notes->call = (struct node_call){
        .ask = {.kind = CALL_WRITE,
                .write = {.request = request_random_id(), .command = writer_bytes(&out)}},
        .patient = true,
        .on_answer = on_written};
    notes->sent_ms = uv_now(timer->loop);
    if (node_client_ask(notes->node, &notes->call) != 0)
        on_written(&notes->call, nullptr);
}

struct notes *notes_open(uv_loop_t *loop, struct node_client *node)
{
    struct notes *notes = calloc(1, sizeof(*notes));
    if (notes == nullptr || uv_timer_init(loop, &notes->timer) != 0) {
        free(notes);
        return nullptr;
    }
    notes->node = node;
    return notes;
}

/* --- gathering -------------------------------------------------------------------------------- */

/* Counts one more request for a queued note, which may be nullptr. */
static void count(struct notes *notes, struct waiting_note *waiting, uint64_t index)
{
    uv_timeval64_t now;
    if (waiting == nullptr)
        return;
    (void)uv_gettimeofday(&now);
    waiting->time_us = (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_usec;
    waiting->index = index;
    waiting->count++;
    schedule(notes);
}

/* Queues a note, or counts it if an equal one waits. `kind` identifies it, or is 0. */
static void add(struct notes *notes, struct note note, struct note_facts facts, uint64_t kind)
{
    uint8_t packed[PACKED_BYTES_MAX];
    struct writer out = writer_of(packed, sizeof(packed));
    note_put_with_facts(&out, note, facts);
    struct waiting_note like = {siphash((struct siphash_key){0}, note.directory),
                                kind != 0 ? kind
                                          : siphash((struct siphash_key){0}, writer_bytes(&out)),
                                .is_listed = note.refusal.status != 0};
    count(notes, note_queue_place(&notes->queue, &like, writer_bytes(&out)),
          node_client_index(notes->node));
}

void notes_take_sign_in(struct notes *notes, const struct exchange *x,
                        const struct call_users *chunk, enum miss_reason reason)
{
    /* Only an application's lookup counts as a sign-in. A lookup from the console, or with a set-up
     * or support token, is normally made by a person. But if a support token comes with the query
     * parameter `hint` or `missed`, an application is using it, so that lookup counts. */
    bool is_report = reason != MISS_OF_KEY;
    bool is_of_application = is_report || x->call.ask.list.after_text.len > 0;
    if (x->scope.role == TOKEN_SETUP || (x->scope.role == TOKEN_SUPPORT && !is_of_application) ||
        strcmp(x->scope.name, TOKEN_OF_CONSOLE) == 0)
        return;
    struct bytes question = x->call.ask.list.text;
    struct sign_in note = {
        x->target.directory.len > 0 ? x->target.directory : bytes_of_text(DIRECTORY_DEFAULT),
        .missed = chunk->evidence.outcome == LOGIN_FOUND ? 0 : (uint8_t)(1 + reason),
        .user = chunk->evidence.user, .holder = chunk->evidence.holder};
    uint64_t home = siphash((struct siphash_key){0}, note.directory), kind = home + note.missed;
    if (is_report) {
        kind = siphash((struct siphash_key){kind, note.user}, bytes_of_text(""));
    } else if (note.user != 0) { /* The looked-up value is stored only for a known user. */
        note.by = question.at[0];
        note.key = json_utf8_cut(bytes_from(question, 1), NOTE_KEY_BYTES_MAX);
        kind = siphash((struct siphash_key){home, note.user}, note.key);
    }
    struct waiting_note *waiting = note_queue_find_cached(&notes->queue, kind, true);
    if (waiting == nullptr) {
        uint8_t packed[NOTE_BYTES_MAX];
        struct writer out = writer_of(packed, sizeof(packed));
        struct waiting_note like = {home, kind, .is_sign_in = true,
                                    .is_listed = is_report || note.user != 0};
        put_sign_in(&out, note);
        waiting = note_queue_place(&notes->queue, &like, writer_bytes(&out));
    }
    count(notes, waiting, chunk->index);
}

static void copy_text(char *to, size_t size, struct bytes text)
{
    text = json_utf8_cut(text, size - 1);
    struct writer out = writer_of(to, size);
    put_raw(&out, json_utf8_valid(text) ? text : bytes_of_text(""));
    put_u8(&out, 0);
}

void notes_explain(struct noted *noted, unsigned status, const char *scim_type, const char *detail)
{
    noted->status = status;
    copy_text(noted->scim_type, sizeof(noted->scim_type),
              bytes_of_text(scim_type != nullptr ? scim_type : ""));
    const char *quote = strstr(detail, SCIM_FAULT_QUOTE);
    copy_text(noted->detail, sizeof(noted->detail),
              bytes_of(detail, quote != nullptr ? (size_t)(quote - detail) : strlen(detail)));
}

void notes_set_subject(struct noted *noted, struct bytes name)
{
    copy_text(noted->subject, sizeof(noted->subject), name);
}

void notes_set_email(struct noted *noted, struct bytes email)
{
    copy_text(noted->email, sizeof(noted->email), email);
}

void notes_read_body(struct exchange *x)
{
    const struct request *request = &x->request;
    bool changes = request->method == METHOD_PUT || request->method == METHOD_PATCH;
    /* The node has not checked a replicated token yet, so its role is still unknown. */
    bool may_be_provider = x->target.token.len > 0 || x->scope.role == TOKEN_WRITE;
    x->noted.deactivates = changes && may_be_provider && deactivation_is_in(request->body);
}

/* Returns true if the segment is a fixed word of Rollcall's paths, an id, or a UUID, and so neither
 * a secret nor a person's name. */
static bool is_harmless(struct bytes segment)
{
    static const char *const words[] = {"",
                                        "scim",
                                        "oauth",
                                        "token",
                                        "v1",
                                        "v2",
                                        "directories",
                                        "users",
                                        "groups",
                                        "user",
                                        "group",
                                        "bulk",
                                        "me",
                                        ".search",
                                        "schemas",
                                        "resourcetypes",
                                        "serviceproviderconfig"};
    size_t hex = 0;
    for (size_t i = 0; i < ARRAY_LEN(words); i++)
        if (user_text_compare(segment, bytes_of_text(words[i])) == 0)
            return true;
    while (hex < segment.len &&
           (segment.at[hex] == '-') == (hex == 8 || hex == 13 || hex == 18 || hex == 23) &&
           (segment.at[hex] == '-' || isxdigit(segment.at[hex])))
        hex++;
    return ref_read(segment) != 0 || (segment.len == 36 && hex == 36);
}

/* Writes the path with "…" for each segment that may be private. An overlong path loses its middle,
 * because its end names the resource. */
static struct bytes put_path(struct writer *out, struct bytes path, struct bytes directory)
{
    for (size_t start = 1, end = 1; start <= path.len; start = ++end) {
        while (end < path.len && path.at[end] != '/')
            end++;
        struct bytes segment = bytes_of(path.at + start, end - start);
        if (!is_harmless(segment) && !bytes_equal(segment, directory))
            segment = bytes_of_text("…");
        if (path.len - start > PATH_END_BYTES &&
            writer_room(out) <= segment.len + 1 + PATH_END_BYTES)
            continue;
        put_u8(out, '/');
        put_raw(out, segment);
    }
    return writer_bytes(out);
}

/* The preview of a file reads the directory with a write token, which the set-up page then revokes.
 * If these reads counted as a provider's, that revocation would raise the warning `cut_off`. */
static bool is_of_preview(const struct request *request)
{
    struct bytes agent = request->user_agent, mark = bytes_of_text(" (preview)");
    return request->method == METHOD_GET && bytes_begin(agent, "rollcall-connector/") &&
           bytes_equal(bytes_from(agent, agent.len - mark.len), mark);
}

/* Returns true for a roster file, but not for its preview. */
static bool is_upload(const struct request *request)
{
    return request->route.large && !request->route.scim && request->method == METHOD_PUT;
}

void notes_explain_upload(struct exchange *x, unsigned status, const char *detail)
{
    if (!is_upload(&x->request) || (status != 401 && status != 413))
        return;
    notes_explain(&x->noted, status, nullptr, detail);
    x->noted.cause = status == 413 ? REFUSED_LARGE_FILE : REFUSED_OTHER;
}

/* Returns the directory whose provider may have sent the request, or nothing. */
static struct bytes directory_of(const struct exchange *x)
{
    const struct request *request = &x->request;
    bool is_lost_upload = is_upload(request) && x->noted.status != 0;
    if (!request->route.scim && !request->astray && !request->route.oauth && !is_lost_upload)
        return (struct bytes){0};
    if (is_of_preview(request))
        return (struct bytes){0};
    if (x->noted.directory[0] != '\0')
        return bytes_of_text(x->noted.directory);
    /* target.token is the hash that the node must check. It is empty for a token from the tokens
     * file, which the worker checks itself. */
    bool is_of_file = x->target.token.len == 0;
    if (x->scope.role == TOKEN_ADMIN || x->scope.role == TOKEN_SUPPORT ||
        (x->scope.role == TOKEN_READ && is_of_file && request->route.role == TOKEN_READ) ||
        strcmp(x->scope.name, TOKEN_OF_CONSOLE) == 0)
        return (struct bytes){0};
    if (request->route.oauth && request->route.prefix.len > 0)
        return bytes_from(request->route.prefix, strlen("/directories/"));
    return x->target.directory.len > 0 ? x->target.directory : bytes_of_text(DIRECTORY_DEFAULT);
}

/* Returns true if the route is under /scim/v2/Users or /scim/v2/Groups. Only those routes have
 * exactly one resource type. */
static bool reaches_resources(const struct request *request)
{
    return request->route.types == 1u << ITEM_USER || request->route.types == 1u << ITEM_GROUP;
}

static bool is_addressed_to(const struct exchange *x, struct bytes directory)
{
    return bytes_equal(directory, x->target.directory.len > 0 ? x->target.directory
                                                              : bytes_of_text(DIRECTORY_DEFAULT));
}

static uint64_t flags_of_token(const struct exchange *x)
{
    return (x->scope.role == TOKEN_WRITE ? NOTE_WRITER : 0u) |
           (x->noted.directory[0] != '\0' ? NOTE_BOUND : 0u);
}

/* Returns the facts about a refused request that may cause a warning. `is_own` is true if the
 * request was addressed to the directory in which the refusal is recorded. */
static struct note_facts facts_of_refusal(const struct exchange *x, unsigned status, bool is_own)
{
    const struct request *request = &x->request;
    struct note_facts facts = {flags_of_token(x) | (x->noted.deactivates ? NOTE_DEACTIVATES : 0u),
                               .cause = x->noted.cause};
    bool is_bound = (facts.flags & NOTE_BOUND) != 0;
    if (x->noted.holder != 0) {
        facts.holder = x->noted.holder;
        facts.key_hash = x->noted.key_hash;
    }
    if (status >= 400 && (facts.flags & NOTE_WRITER) != 0)
        facts.email = bytes_of_text(x->noted.email);
    bool is_elsewhere = !is_own || request->astray || !reaches_resources(request);
    if (status == 404 && is_elsewhere && flags_of_token(x) != 0 &&
        note_path_names_resources(request->path)) {
        facts.cause = REFUSED_WRONG_URL;
        facts.flags |= is_bound ? NOTE_WRONG_URL : 0u;
    }
    if (status == 400 && request->route.oauth)
        facts.cause = REFUSED_BAD_GRANT;
    if (is_bound && (status == 401 || facts.cause == REFUSED_WRONG_URL))
        facts.secret = x->target.token;
    else
        facts.other_secret = x->target.token;
    return facts;
}

/* Returns the flags that say how far a request of the note's directory has come. */
static uint64_t flags_of_use(const struct exchange *x, struct bytes directory, unsigned status)
{
    const struct request *request = &x->request;
    uint64_t flags = flags_of_token(x);
    if ((flags & NOTE_WRITER) == 0 || directory.len == 0)
        return 0;
    if (!reaches_resources(request) || request->astray || request->method == METHOD_OPTIONS ||
        status == 401 || !is_addressed_to(x, directory))
        return flags;
    if (status / 100 != 2 && status != 304)
        return flags | NOTE_PASSED;
    bool is_file_write = x->target.token.len == 0 && request->route.role == TOKEN_WRITE;
    return flags | NOTE_PASSED | ((flags & NOTE_BOUND) != 0 ? NOTE_SUCCEEDED : 0u) |
           (is_file_write ? NOTE_WROTE : 0u);
}

/* Queues a note that a token or directory was used. Unless the request has passed, it is left out
 * if an equal note was queued within NOTES_USE_MS. That interval is measured by the wall clock. */
static void add_use(struct notes *notes, const struct exchange *x, struct note note,
                    unsigned status)
{
    uint64_t flags = flags_of_use(x, note.directory, status);
    struct siphash_key key = {note.token, flags};
    if (flags != 0)
        note.refusal.token = bytes_of_text(x->scope.name);
    if (flags != 0 && note.token == 0) /* A token of the file has no id. */
        key.low = siphash(key, note.refusal.token);
    uint64_t hash = siphash(key, note.directory);
    if ((flags & NOTE_PASSED) == 0) {
        uint64_t wall_ms = clock_wall_ms();
        if (notes->uses[hash % USES].hash == hash &&
            wall_ms - notes->uses[hash % USES].wall_ms < NOTES_USE_MS)
            return;
        notes->uses[hash % USES].hash = hash;
        notes->uses[hash % USES].wall_ms = wall_ms;
    }
    struct waiting_note *waiting = note_queue_find_cached(&notes->queue, hash, false);
    if (waiting != nullptr)
        count(notes, waiting, node_client_index(notes->node));
    else
        add(notes, note, (struct note_facts){.flags = flags}, hash);
}

void notes_take(struct notes *notes, const struct exchange *x, unsigned status)
{
    const struct noted *noted = &x->noted;
    const struct request *request = &x->request;
    if (x->scope.name[0] == '\0' || request->probe || noted->is_routine)
        return;
    /* At /oauth/token, a failure does not count as a use of the token, and a success does not count
     * as a SCIM request to the directory. */
    struct note note = {.token = request->route.oauth && status != 200 ? 0 : noted->token};
    if (!request->route.oauth || status != 200)
        note.directory = directory_of(x);
    if (note.token != 0 || note.directory.len > 0)
        add_use(notes, x, note, status);
    if (note.directory.len == 0 || noted->status != status || status == 0)
        return;
    bool is_own = is_addressed_to(x, note.directory);
    struct note_facts facts = facts_of_refusal(x, status, is_own);
    bool reads = request->method == METHOD_GET || request->method == METHOD_HEAD;
    if (status == 404 && reads && facts.cause != REFUSED_WRONG_URL)
        return;
    uint8_t path[NOTE_PATH_BYTES_MAX];
    struct writer out = writer_of(path, sizeof(path));
    uint64_t ref = is_own ? ref_read(request->route.item) : 0;
    if (note.token == 0 && noted->directory[0] != '\0' && status != 403)
        note.token = NOTE_DENIED_TOKEN;
    note.refusal = (struct refusal){.status = (uint16_t)status,
                                    .ref = request->route.types == 1u << ref_type(ref) ? ref : 0,
                                    .method = bytes_of_text(method_names[request->method]),
                                    .path = put_path(&out, request->path, note.directory),
                                    .scim_type = bytes_of_text(noted->scim_type),
                                    .detail = bytes_of_text(noted->detail),
                                    .token = bytes_of_text(x->scope.name),
                                    .subject = bytes_of_text(noted->subject)};
    add(notes, note, facts, 0);
}
