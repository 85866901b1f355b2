/*
 * Carries out one Google run. The same service account can read every customer's Workspace, so the
 * run first checks that the Workspace belongs to this directory's customer.
 */
#include "app/connector/google/google.h"

#include "app/connector/google/recheck.h"
#include "app/connector/pick.h"
#include "app/connector/run.h"
#include "raft/sys/clock.h"
#include "raft/sys/log.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

enum { CONCEAL_MS = 1000 };

struct google {
    const struct google_job *job;
    struct scim_target target;
    struct workspace workspace;
    struct recheck recheck;
    struct source_memo memo;
    struct google_word proof;
};

static int read_settings(struct google *google)
{
    struct workspace *workspace = &google->workspace;
    struct http_answer answer;
    int r = target_send(&google->target, "GET", "/source", (struct bytes){0}, &answer,
                        &workspace->api.error);

    if (r < 0)
        return r;
    if (answer.status != 200)
        return target_explain(&answer, &workspace->api.error);
    workspace->api.admin = google_word_at(answer.body, "admin");
    workspace->id = google_word_at(answer.body, "workspace");
    google->proof = google_word_at(answer.body, "proof");

    struct reader groups = google_elements(pick_member(answer.body, "groups"));
    for (struct bytes address; json_next_element(&groups, &address);)
        workspace_select(workspace, google_word_of(address));
    memo_add_scope(&google->memo, "type", "google");
    for (uint32_t i = 0; i < workspace->selected.count; i++)
        memo_add_scope(&google->memo, "group", workspace->selected.at[i].key);
    return 0;
}

/*
 * Returns true if the user has the email alias <proof>@domain. `proof` is a code that Rollcall
 * issues, and the customer adds the alias to prove that it owns the Workspace. Only the `aliases`
 * field counts, because only an administrator can add to it. The `emails` field accepts any email.
 */
static bool has_proof(struct bytes user, const char *proof)
{
    struct reader aliases = google_elements(pick_member(user, "aliases"));
    size_t len = strlen(proof);

    for (struct bytes value; len > 0 && json_next_element(&aliases, &value);) {
        struct google_word alias = google_word_of(value);

        if (strncasecmp(alias.text, proof, len) == 0 && alias.text[len] == '@')
            return true;
    }
    return false;
}

static int pin(struct google *google, struct google_word customer)
{
    char path[64], room[JSON_STRING_BYTES_MAX(sizeof customer.text) + 16];
    struct writer body = writer_of(room, sizeof room);
    struct error_text *error = &google->workspace.api.error;
    struct http_answer answer;

    snprintf(path, sizeof path, "/source/runs/%" PRIu64 "/workspace", google->job->run);
    json_begin(&body, nullptr, '{');
    json_add_string(&body, "id", bytes_of_text(customer.text));
    json_end(&body, '}');

    int r = target_send(&google->target, "PUT", path, writer_bytes(&body), &answer, error);
    if (r < 0)
        return r;
    if (answer.status != 204)
        return target_explain(&answer, error);
    google->workspace.id = customer;
    return 0;
}

static int stop_at_first(void *context, struct bytes row)
{
    (void)context;
    (void)row;
    return 1;
}

static int check_owner(struct google *google)
{
    struct google_api *api = &google->workspace.api;
    struct google_list users = {.kind = RECORD_USER};
    struct bytes admin;
    int r = google_get(api, users, api->admin.text, &admin);

    if (r < 0)
        return r;

    struct google_word customer = google_word_at(admin, "customerId");
    if (!customer.text[0])
        return google_malformed(api, "the administrator without a customer ID");
    if (strcmp(customer.text, google->workspace.id.text) == 0)
        return 0;
    if (google->workspace.id.text[0]) {
        error_set(&api->error, "The administrator belongs to another Workspace.");
        return -EPERM;
    }
    if (!has_proof(admin, google->proof.text))
        return error_set(&api->error, "The administrator has no alias with a current code.");

    /* Ordinary users may read their own account, so also require the right to list all users. */
    users.customer = customer.text;
    r = google_each(api, users, stop_at_first, nullptr);
    return r < 0 ? r : pin(google, customer);
}

/*
 * Replaces the error of a failed check_owner with a general one. A customer can enter the
 * administrator of any company, and the exact error would tell whether that company uses this
 * installation. So the exact error is only logged. The check's duration would also reveal which
 * request failed, so this function sleeps until the duration is a multiple of CONCEAL_MS.
 */
static void conceal_cause(struct google *google, int error, uint64_t began_ms)
{
    struct google_api *api = &google->workspace.api;

    log_event("google_no_access", "directory=%s text=\"%s\"", google->job->directory,
              api->error.text);
    if (!google->workspace.id.text[0])
        error_set(&api->error, "The ownership of the Workspace is not proved.");
    else if (error != -EIO)
        error_set(&api->error,
                  "Google does not let this administrator read the connected Workspace. Check "
                  "that the address belongs to an active administrator of that Workspace, and "
                  "that domain-wide delegation has the client ID %s with both scopes.",
                  api->key->client_id);
    poll(nullptr, 0, (int)(CONCEAL_MS - (clock_ms() - began_ms) % CONCEAL_MS));
}

static int read_source(void *context, struct records *records, struct error_text *ret_error)
{
    struct google *google = context;

    workspace_init(&google->workspace, records);

    int r = read_settings(google);
    if (r == 0) {
        uint64_t began_ms = clock_ms();

        r = check_owner(google);
        if (r < 0)
            conceal_cause(google, r, began_ms);
    }
    if (r == 0)
        r = workspace_read(&google->workspace);
    return r < 0 ? error_set(ret_error, "%s", google->workspace.api.error.text) : 0;
}

static int confirm(void *context, const struct absence *absence, enum presence *ret_presence,
                   struct error_text *ret_error)
{
    struct google *google = context;
    int r = recheck_absence(&google->recheck, absence, ret_presence);

    if (r < 0 || *ret_presence == PRESENCE_DOUBTFUL)
        *ret_error = google->workspace.api.error;
    return r < 0 ? -EIO : 0;
}

static bool is_disabled(void *context, const char *key)
{
    const struct google *google = context;
    const struct records *listed = &google->workspace.listed;
    uint32_t number = records_find(listed, RECORD_USER, bytes_of_text(key));

    return number != RECORD_NONE && listed->at[number].disabled;
}

/* The example is a user's id, because no name or email may reach the vendor's log. */
static void log_tally(const struct google_job *job, const char *event, struct plan_tally tally)
{
    if (tally.users > 0)
        log_event(event, "directory=%s users=%" PRIu32 " example=%" PRIu64, job->directory,
                  tally.users, tally.example_id);
}

int google_run(const struct google_job *job)
{
    char url[256];
    struct google google = {
        .job = job,
        .target = {.http.socket = job->socket, .url = url, .token = job->token, .run = job->run},
        .workspace.api = {.key = job->key, .url = job->api},
        .recheck.workspace = &google.workspace,
    };
    struct source_reader reader = {.type = "google",
                                   .context = &google,
                                   .has_cost_centers = true,
                                   .read = read_source,
                                   .confirm = confirm,
                                   .is_disabled = is_disabled,
                                   .memo = &google.memo};

    snprintf(url, sizeof url, "http://localhost/directories/%s/scim/v2", job->directory);

    struct plan_managers managers = {0};
    struct run_options options = {.quiet = true, .ret_managers = &managers};
    enum run_status status = run_once(&google.target, &reader, &options);
    log_tally(job, "google_managers_several", managers.several);
    log_tally(job, "google_managers_unresolved", managers.unresolved);
    recheck_done(&google.recheck);
    workspace_done(&google.workspace);
    http_close(&google.target.http);
    return status == RUN_FAILED ? -EIO : 0;
}
