#include "app/http/notes.h"

#include "app/http/route.h"
#include "app/scim/fault.h"
#include "raft/base/loan.h"
#include "raft/base/siphash.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define USES 8192u

struct waiting_note {
    uint64_t home, kind; /* hashes of its directory, and of all but its time and count */
    uint64_t time_us, count, index;
    bool is_refusal;
    uint32_t turn; /* how many notes of its directory waited when it came */
    size_t len;
    uint8_t packed[];
};

struct notes {
    struct node_client *node;
    uv_timer_t timer;
    uint64_t sent_ms;
    struct node_call call;
    size_t count;
    struct waiting_note *waiting[NOTES_WAITING_MAX];
    struct {
        uint64_t hash, until_ms;
    } uses[USES]; /* that were noted lately. Two in one slot only cause more notes. */
    uint8_t command[NOTES_ENTRY_BYTES + USERS_COMMAND_BYTES_MAX];
};

/* --- sending ---------------------------------------------------------------------------------- */

static void on_timer(uv_timer_t *timer);

static void schedule(struct notes *notes)
{
    uint64_t now_ms = uv_now(notes->timer.loop), due_ms = notes->sent_ms + NOTES_PAUSE_MS;
    if (notes->count > 0 && notes->call.state == NODE_CALL_CLOSED &&
        !uv_is_active((uv_handle_t *)&notes->timer))
        (void)uv_timer_start(&notes->timer, on_timer, due_ms > now_ms ? due_ms - now_ms : 1, 0);
}

static void on_written(struct node_call *call, const struct node_answer *answer)
{
    struct notes *notes = CONTAINER_OF(call, struct notes, call);
    loan_end(notes->command, call->ask.write.command.len);
    if (answer == NULL || answer->kind != NODE_WRITTEN) /* The next use is noted again. */
        memset(notes->uses, 0, sizeof(notes->uses));
    schedule(notes);
}

/* The notes that go first come last. */
static int compare_turns(const void *first, const void *second)
{
    uint32_t a = (*(struct waiting_note *const *)first)->turn,
             b = (*(struct waiting_note *const *)second)->turn;
    return (a < b) - (a > b);
}

static void on_timer(uv_timer_t *timer)
{
    static uint8_t packed[NOTES_ENTRY_BYTES];
    struct notes *notes = CONTAINER_OF(timer, struct notes, timer);
    LENT struct writer batch = writer_of(packed, sizeof(packed));
    struct writer out = writer_of(notes->command, sizeof(notes->command));
    qsort(notes->waiting, notes->count, sizeof(struct waiting_note *), compare_turns);
    while (notes->count > 0 && writer_room(&batch) >= NOTE_BYTES_MAX) {
        struct waiting_note *next = notes->waiting[--notes->count];
        struct reader in = reader_of(bytes_of(next->packed, next->len));
        struct note note = get_note(&in);
        note.index = next->index;
        note.refusal.time_us = next->time_us;
        note.refusal.count = next->count;
        put_note(&batch, note);
        free(next);
    }
    users_command_put(
        &out, &(struct users_command){.kind = USERS_NOTES, .notes = {writer_bytes(&batch)}});
    notes->call = (struct node_call){
        .ask = {.kind = CALL_WRITE,
                .write = {.request = request_random_id(), .command = writer_bytes(&out)}},
        .patient = true,
        .on_answer = on_written};
    notes->sent_ms = uv_now(timer->loop);
    if (node_client_ask(notes->node, &notes->call) != 0)
        on_written(&notes->call, NULL);
}

struct notes *notes_open(uv_loop_t *loop, struct node_client *node)
{
    struct notes *notes = calloc(1, sizeof(*notes));
    if (notes == NULL || uv_timer_init(loop, &notes->timer) != 0) {
        free(notes);
        return NULL;
    }
    notes->node = node;
    return notes;
}

/* --- gathering -------------------------------------------------------------------------------- */

/* A directory with too many notes loses its oldest. If all are too many, the one with the latest
 * turn goes, which belongs to a directory with many. */
static void add(struct notes *notes, struct note note)
{
    uint8_t packed[NOTE_BYTES_MAX];
    struct writer out = writer_of(packed, sizeof(packed));
    uv_timeval64_t now;
    put_note(&out, note);
    (void)uv_gettimeofday(&now);
    uint64_t home = siphash((struct siphash_key){0}, note.directory),
             kind = siphash((struct siphash_key){0}, writer_bytes(&out));
    struct waiting_note **same = NULL, **oldest = NULL, **latest = notes->waiting;
    uint32_t own = 0;
    for (struct waiting_note **it = notes->waiting; it < notes->waiting + notes->count; it++) {
        latest = (*it)->turn > (*latest)->turn ? it : latest;
        if ((*it)->home != home)
            continue;
        own++;
        same = (*it)->kind == kind ? it : same;
        oldest = (*it)->is_refusal && (oldest == NULL || (*it)->time_us < (*oldest)->time_us)
                     ? it
                     : oldest;
    }
    if (same == NULL) {
        struct waiting_note *fresh = malloc(sizeof(*fresh) + writer_len(&out));
        if (fresh == NULL)
            return;
        bool is_refusal = note.refusal.status != 0;
        *fresh = (struct waiting_note){home, kind, .is_refusal = is_refusal,
                                       .turn = is_refusal ? own : 0, .len = writer_len(&out)};
        memcpy(fresh->packed, packed, fresh->len);
        same = own > NOTE_REFUSALS_MAX && oldest != NULL ? oldest
               : notes->count == NOTES_WAITING_MAX       ? latest
                                                         : NULL;
        if (same != NULL)
            free(*same);
        else
            same = &notes->waiting[notes->count++];
        *same = fresh;
    }
    (*same)->time_us = (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_usec;
    (*same)->index = node_client_index(notes->node);
    (*same)->count++;
    schedule(notes);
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
              bytes_of_text(scim_type != NULL ? scim_type : ""));
    const char *quote = strstr(detail, SCIM_FAULT_QUOTE);
    copy_text(noted->detail, sizeof(noted->detail),
              bytes_of(detail, quote != NULL ? (size_t)(quote - detail) : strlen(detail)));
}

void notes_set_subject(struct noted *noted, struct bytes name)
{
    copy_text(noted->subject, sizeof(noted->subject), name);
}

/* Returns true if the segment is one of Rollcall's own, an id, or a UUID, and so neither a secret
 * nor a person's name. */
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

static struct bytes put_path(struct writer *out, struct bytes path, struct bytes directory)
{
    for (size_t start = 1, end = 1; start <= path.len; start = ++end) {
        while (end < path.len && path.at[end] != '/')
            end++;
        struct bytes segment = bytes_of(path.at + start, end - start);
        put_u8(out, '/');
        put_raw(out, is_harmless(segment) || bytes_equal(segment, directory) ? segment
                                                                             : bytes_of_text("…"));
    }
    return writer_bytes(out);
}

/* Returns the directory whose provider may have sent the request, or nothing. */
static struct bytes directory_of(const struct exchange *x)
{
    const struct request *request = &x->request;
    if (!request->scim && !request->astray && !request->oauth)
        return (struct bytes){0};
    if (x->noted.directory[0] != '\0')
        return bytes_of_text(x->noted.directory);
    bool is_of_file = x->target.token.len == 0; /* The state knows the role of any other token. */
    bool is_vendor_side = x->scope.role == TOKEN_ADMIN || x->scope.role == TOKEN_SUPPORT ||
                          (x->scope.role == TOKEN_READ && is_of_file);
    if ((is_vendor_side && x->role == TOKEN_READ) || strcmp(x->scope.name, TOKEN_OF_CONSOLE) == 0)
        return (struct bytes){0};
    if (request->oauth && request->prefix.len > 0)
        return bytes_from(request->prefix, strlen("/directories/"));
    return x->target.directory.len > 0 ? x->target.directory : bytes_of_text(DIRECTORY_DEFAULT);
}

void notes_take(struct notes *notes, const struct exchange *x, unsigned status)
{
    const struct noted *noted = &x->noted;
    const struct request *request = &x->request;
    if (x->scope.name[0] == '\0' || request->probe || noted->is_routine)
        return;
    /* An exchange that fails is no use of its token, and one that succeeds is no request of SCIM.
     */
    struct note note = {.token = request->oauth && status != 200 ? 0 : noted->token};
    if (!request->oauth || status != 200)
        note.directory = directory_of(x);
    uint64_t hash = siphash((struct siphash_key){note.token, 0}, note.directory),
             now_ms = uv_now(notes->timer.loop);
    if ((note.token != 0 || note.directory.len > 0) &&
        (notes->uses[hash % USES].hash != hash || notes->uses[hash % USES].until_ms <= now_ms)) {
        notes->uses[hash % USES].hash = hash;
        notes->uses[hash % USES].until_ms = now_ms + NOTES_USE_MS;
        add(notes, note);
    }
    bool reads = request->method == METHOD_GET || request->method == METHOD_HEAD;
    if (note.directory.len == 0 || noted->status != status || status == 0 ||
        (status == 404 && reads))
        return;
    uint8_t path[NOTE_PATH_BYTES_MAX];
    struct writer out = writer_of(path, sizeof(path));
    bool is_own =
        bytes_equal(note.directory, x->target.directory.len > 0 ? x->target.directory
                                                                : bytes_of_text(DIRECTORY_DEFAULT));
    uint64_t ref = is_own ? ref_read(request->item) : 0;
    note.refusal = (struct refusal){.status = (uint16_t)status,
                                    .ref = request->types == 1u << ref_type(ref) ? ref : 0,
                                    .method = bytes_of_text(method_names[request->method]),
                                    .path = put_path(&out, request->path, note.directory),
                                    .scim_type = bytes_of_text(noted->scim_type),
                                    .detail = bytes_of_text(noted->detail),
                                    .token = bytes_of_text(x->scope.name),
                                    .subject = bytes_of_text(noted->subject)};
    add(notes, note);
}
