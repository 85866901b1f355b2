#include "tests/sim/service/runs.h"

#include "raft/directory/admin/sources.h"

/* The model takes one step from the state before the entry, which the last step has checked. */
struct runs_model {
    const struct state_view *view;
    struct source_row source;
    bool by_key, is_paused, is_of_run, is_audited;
};

static bool is_taken(const struct state_view *view, struct bytes workspace)
{
    struct directory_row other;
    for (uint32_t name = 0; name < SERVICE_NAMES; name++)
        if (directory_find(view, service_name(name), &other) &&
            bytes_equal(sources_get(view, other.number).workspace, workspace))
            return true;
    return false;
}

static bool may_write(const struct runs_model *m, uint64_t run)
{
    return m->by_key && !m->is_paused && m->source.running != 0 && m->source.run == run;
}

static bool is_proved(const struct runs_model *m)
{
    return m->source.type != SOURCE_GOOGLE || m->source.workspace.len > 0;
}

static uint64_t due_ms(const struct source_row *source)
{
    uint64_t next_ms = source->run_ms + 900000;
    if (source->running != 0)
        return source->renewed_ms;
    return source->requested != 0 && source->requested_ms < next_ms ? source->requested_ms
                                                                    : next_ms;
}

static void become(struct runs_model *m, uint64_t type)
{
    m->is_audited = m->source.type != type;
    if (m->is_audited)
        m->source = (struct source_row){.type = type, .run = m->source.run};
}

/* A simulated hold lists its users first. */
static bool may_approve(const struct runs_model *m, struct bytes hold)
{
    const struct source_row *source = &m->source;
    bool has_users = source->items.len > 0 && source->items.at[0] != 'g';
    return bytes_equal(hold, source->held) && (source->type != SOURCE_FILE || has_users);
}

/* Returns true if the command must succeed. */
static bool step(struct runs_model *m, const struct users_command *command)
{
    const struct admin_source *wanted = &command->admin.wanted.source;
    struct source_row *now = &m->source, old = *now;
    bool may = may_write(m, wanted->run);
    switch (command->admin.verb) {
    case ADMIN_PUT:
        become(m, SOURCE_GOOGLE);
        m->is_audited |= !bytes_equal(old.admin, wanted->admin);
        if (m->is_audited)
            now->running = now->approved.len = 0;
        return m->by_key && view_get(m->view, &(struct row){TABLE_SOURCES, .source.is_key = 1});
    case ADMIN_DELETE:
        become(m, SOURCE_NONE);
        return m->is_audited;
    case ADMIN_SYNC:
        if (m->is_paused)
            now->running = now->approved.len = 0;
        m->is_audited = m->is_paused || (wanted->approved.len > 0 && old.approved.len == 0);
        if (wanted->approved.len > 0 && old.type != SOURCE_FILE)
            now->approved = wanted->approved;
        return old.type != SOURCE_NONE && m->by_key &&
               (wanted->approved.len == 0 || may_approve(m, wanted->approved));
    case ADMIN_ADMIT_FILE:
        if (wanted->is_refused != 0)
            return old.type == SOURCE_FILE;
        return m->by_key && !m->is_paused && (old.type == SOURCE_NONE || old.type == SOURCE_FILE);
    case ADMIN_BEGIN_RUN:
        RULE(world_now, !world_now->service->is_trial, "a trial begins a run");
        become(m, old.type != SOURCE_NONE       ? old.type
                  : wanted->type == SOURCE_FILE ? SOURCE_FILE
                                                : SOURCE_LDAP);
        now->running = 1;
        return m->by_key && !m->is_paused && now->type == wanted->type &&
               (wanted->follows == 0 || wanted->follows == old.run + 1);
    case ADMIN_RENEW_RUN:
        return may;
    case ADMIN_PIN:
        now->workspace = wanted->workspace;
        m->is_audited = old.workspace.len == 0;
        return may && m->is_of_run &&
               (m->is_audited ? !is_taken(m->view, now->workspace)
                              : bytes_equal(old.workspace, now->workspace));
    case ADMIN_END_RUN:
        if (wanted->is_interim != 0) {
            now->held = wanted->held;
            return may && old.type == SOURCE_FILE;
        }
        now->running = 0;
        if (is_proved(m) && wanted->memo.len > 0)
            now->memo = wanted->memo;
        if (is_proved(m) && (wanted->error.len == 0 || wanted->held.len + wanted->refused > 0))
            now->held = wanted->held;
        now->approved.len = bytes_equal(now->held, old.held) ? old.approved.len : 0;
        if (wanted->memo.len > 1024 && old.type != SOURCE_FILE)
            return false;
        return may && (old.type != SOURCE_GOOGLE || m->is_of_run || command->scope.token.len == 0);
    default:
        return true;
    }
}

bool runs_record(const struct state_view *view, const struct users_command *command,
                 const struct users_answer *answer)
{
    struct runs_model m = {.view = &world_now->service->before};
    struct directory_row home;
    if (command == nullptr || answer->replayed || answer->index != view->index ||
        m.view->index == 0 || answer->kind == USERS_DENIED || answer->kind == USERS_FROZEN ||
        answer->kind == USERS_REJECTED || !directory_find(m.view, command->scope.directory, &home))
        return false;
    m.source = sources_get(m.view, home.number);
    m.by_key = directory_profile(m.view, home.number).match == MATCH_EXTERNAL_ID;
    m.is_paused = m.source.type != SOURCE_NONE && m.source.life <= view->counters.id_base;
    m.is_of_run = m.source.hash.len > 0 && bytes_equal(m.source.hash, command->scope.token);
    unsigned refusal = answer->kind == USERS_SOURCE_FAULT ? answer->source_fault.refusal : 0;
    if (command->run != 0)
        RULE(world_now, (refusal == 0) == (may_write(&m, command->run) && is_proved(&m)),
             "a write of a run has the refusal %u", refusal);
    if (command->kind != USERS_ADMIN || command->admin.wanted.type != ADMIN_SOURCE)
        return false;
    struct runs_model next = m;
    struct source_row now = sources_get(view, home.number);
    bool succeeds =
        step(&next, command) && refusal != SOURCE_TOO_OFTEN && refusal != SOURCE_PROOF_EXPIRED;
    if (command->admin.wanted.source.by_follower != 0) { /* The model has no clock of its own. */
        succeeds &= refusal != SOURCE_OTHER_RUN;
        RULE(world_now, !succeeds || now.renewed_ms >= due_ms(&m.source) + 60000,
             "a follower has begun a run that is not late");
    }
    m = succeeds ? next : m;
    RULE(world_now, succeeds == (refusal == 0), "verb %u of a source has the refusal %u",
         command->admin.verb, refusal);
    if (now.proof_ms > m.source.proof_ms) /* A new proof ends the run. */
        m.source.running = 0;
    RULE(world_now,
         now.type == m.source.type && now.running == m.source.running &&
             (answer->kind == USERS_OBJECT ? now.run > m.source.run : now.run == m.source.run) &&
             bytes_equal(now.workspace, m.source.workspace) &&
             bytes_equal(now.memo, m.source.memo) && bytes_equal(now.held, m.source.held) &&
             bytes_equal(now.approved, m.source.approved),
         "verb %u has left a wrong source", command->admin.verb);
    return m.is_audited;
}
