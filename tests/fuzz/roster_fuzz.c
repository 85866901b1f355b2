/*
 * Rosters, as a customer uploads them. The input is a confirmed file, a form feed, and an
 * unattended file. The first one's plan makes a directory, and the second one is planned against
 * it. Whatever they hold, each gets an answer in valid JSON, and the unattended file neither
 * reactivates nor renames anybody.
 */
#include "app/connector/doubt.h"
#include "app/connector/file/answer.h"
#include "app/connector/file/identity.h"
#include "raft/base/json.h"

#include <stdlib.h>
#include <string.h>

#define NOW_MS UINT64_C(1800000000000)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct file_upload upload;

static void check(bool holds)
{
    if (!holds)
        abort();
}

static bool read_no_change(void *context, uint64_t id, uint64_t *ret_ms)
{
    (void)context, (void)id;
    *ret_ms = NOW_MS;
    return true;
}

static int on_confirm(void *context, const struct absence *absence, enum presence *ret_presence,
                      struct error_text *ret_error)
{
    (void)context;
    *ret_presence = review_confirm(&upload.review, absence, ret_error);
    return 0;
}

static enum plan_outcome on_write(void *context, const struct plan_step *step, uint64_t *ret_id)
{
    const struct records *directory = context;
    const struct record_item *record = step->subject.record;
    summary_add_step(&upload.summary, step, review_explain_leaving(&upload.review, record));
    check(step->verb != STEP_ACTIVATE);
    if (step->verb == STEP_UPDATE && record->kind == RECORD_USER)
        check(identity_same_name(record, &directory->at[step->subject.id - 1]));
    if (step->verb == STEP_CREATE)
        *ret_id = UINT64_MAX;
    return PLAN_WRITTEN;
}

static void on_refuse(void *context, const struct record_item *record, const char *why)
{
    (void)context;
    summary_add(&upload.summary, SUMMARY_REFUSED, record, why);
}

/* Stores the source's users and groups, with every third user inactive. */
static void store(const struct records *source, struct records *directory)
{
    for (uint32_t i = 0; i < source->count; i++) {
        const struct record_item *record = &source->at[i];
        struct record_input input = {record->kind, bytes_of_text(record->key),
                                     .disabled = record->kind == RECORD_USER && i % 3 == 2};
        for (size_t field = 0; field < RECORD_FIELDS; field++)
            input.field[field] = bytes_of_text(record->field[field]);
        records_add_stored(directory, &input, i + 1);
    }
    for (uint32_t i = 0; i < source->edges; i++)
        records_join(directory, source->edge[i].group, source->edge[i].member);
}

static bool plan(struct records *directory)
{
    struct records source = {.declared = UINT32_MAX};
    struct error_text error;
    summary_init(&upload.summary);
    bool is_accepted = review_fill(&upload.review, &source, directory, &error) == 0;
    if (is_accepted) {
        struct source_plan plan = {&source, directory,
                                   .sink = {directory, on_write, .refuse = on_refuse}};
        struct doubt doubt = {.approves_all = upload.roster.is_attended};
        check(source.fault == nullptr);
        records_sort(&source);
        check(doubt_reconcile(&doubt, &plan, &(struct source_reader){.confirm = on_confirm}));
        check(effects_find(&upload.effects, &upload.review, &plan));
        plan_done(&plan);
    }
    if (is_accepted && upload.roster.is_attended)
        store(&source, directory);
    records_done(&source);
    return is_accepted;
}

static void check_answer(struct file_answer answer)
{
    static uint8_t text[ANSWER_BYTES_MAX];
    struct writer out = writer_of(text, sizeof text);
    answer_put(&out, &upload, answer);
    check(json_check(bytes_from(writer_bytes(&out), 3), &(struct json_error){0}) == 0);
}

/* `settings` is the body of GET /source. Returns true if the file was accepted. */
static bool send(struct bytes file, struct bytes settings, struct records *directory)
{
    struct error_text error;
    uint8_t *copy = malloc(file.len + (file.len == 0)); /* ASan notices a byte beyond a copy. */
    check(copy != nullptr);
    memcpy(copy, file.at, file.len);
    memset(&upload, 0, offsetof(struct file_upload, summary));
    upload.is_preview = upload.roster.is_attended = settings.len == 0;
    upload.file = (struct source){copy, bytes_of(copy, file.len), .is_roster = true};
    upload.review = (struct review){
        &upload.roster, &upload.summary, "", "", .successors = "", .read_change = read_no_change};
    choices_recall(&upload.choices, settings);
    check(choices_apply(&upload.choices, &upload.roster, NOW_MS, &error) == 0);
    bool is_read = source_decode(&upload.file, nullptr, upload.unreadable) &&
                   roster_read(&upload.roster, upload.file.text, upload.unreadable);
    check(is_read == (upload.unreadable[0] == '\0'));
    bool is_accepted = is_read && choices_put_memo(&upload.choices, &upload.roster, upload.memo) &&
                       plan(directory);
    error_set(&error, "%s", upload.unreadable);
    check_answer((struct file_answer){is_accepted ? 200 : 422, "word", error.text});
    review_done(&upload.review);
    roster_done(&upload.roster);
    source_done(&upload.file);
    return is_accepted;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static uint8_t settings[JSON_STRING_BYTES_MAX(SOURCE_FILE_MEMO_BYTES_MAX) + 16];
    const uint8_t *feed = memchr(data, '\f', size);
    struct bytes first = bytes_of(data, feed ? (size_t)(feed - data) : size);
    struct records directory = {.declared = UINT32_MAX};
    if (send(first, bytes_of_text(""), &directory)) {
        struct writer out = writer_of(settings, sizeof settings);
        json_begin(&out, nullptr, '{');
        json_add_string(&out, "memo", bytes_of_text(upload.memo));
        json_end(&out, '}');
        struct bytes second = feed ? bytes_of(feed + 1, size - first.len - 1) : first;
        (void)send(second, writer_bytes(&out), &directory);
    }
    records_done(&directory);
    return 0;
}
