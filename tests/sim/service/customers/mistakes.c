/* The operations that begin and end warnings: workers' notes, PATCHes, and dismissals. */
#include "raft/directory/protocol/program.h"
#include "raft/directory/protocol/warning.h"
#include "tests/sim/service/customers/customer.h"

#define DAY_MS            UINT64_C(86400000)
#define ENTRA_ROLE(value) "[{\"value\":\"" value "\",\"type\":\"WindowsAzureActiveDirectoryRole\"}]"

/* Reports up to five of the newest users. The id 0 stands for a stranger. */
static void put_reports(const struct customer *c, struct writer *out)
{
    for (uint64_t i = 0; i < c->view->index % 6 && i <= c->directory.last_id; i++) {
        enum miss_reason reason = (c->view->index + i) % 2 == 0 ? MISS_OTHER_ISSUER : MISS_NO_CLAIM;
        put_sign_in(out, (struct sign_in){service_name(c->name), c->view->index,
                                          c->view->counters.time_ms * 1000 + i, 1,
                                          (uint8_t)(1 + reason), .user = c->directory.last_id - i});
    }
}

/* Returns one of the directory's revoked secrets, which borrows from `cursor`, or nothing. */
static struct bytes any_revoked(const struct customer *c, struct map_cursor *cursor)
{
    struct row row = row_of_directory(TABLE_REVOKED, c->directory.number);
    struct map_range range = view_range(c->view, &row, 1);
    range.first += service_below(range.end - range.first);
    bool is_found = view_first_row(c->view, range, cursor, &row) &&
                    bytes_equal(row.revoked.bound, c->directory.name);
    return is_found ? row.revoked.hash : bytes_of_text("");
}

/* The provider has read, was refused, or has asked with a revoked token or at a wrong URL. */
static void put_request(struct customer *c, struct writer *out)
{
    static const char *const methods[] = {"PUT",   "PATCH",  "DELETE", "PUT",
                                          "PATCH", "DELETE", "GET"};
    uint8_t text[32];
    struct map_cursor cursor;
    struct writer path = writer_of(text, sizeof(text));
    enum item_type type = CHANCE(3) ? ITEM_GROUP : ITEM_USER;
    uint64_t id = customer_any_id(c, type), time_us = c->view->counters.time_ms * 1000;
    put_text(&path, type == ITEM_GROUP ? "/Groups/g" : "/Users/");
    put_decimal(&path, id);
    struct note_facts facts = {.flags = CHANCE(3) ? NOTE_DEACTIVATES : 0};
    struct note note = {
        .token = ALL->token[c->name],
        .directory = service_name(c->name),
        .index = c->view->index,
        .refusal = {.time_us = time_us,
                    .count = 1,
                    .status = 409,
                    .ref = ref_of(type, id),
                    .method = bytes_of_text(methods[service_below(ARRAY_LEN(methods))]),
                    .path = writer_bytes(&path),
                    .subject = bytes_of_text(c->mark)}};
    struct row own = {TABLE_SECRETS, .secret.hash = bytes_of(ALL->hash[c->name], TOKEN_HASH_BYTES)};
    if (CHANCE(2) || !view_get(c->view, &own)) {
        note.token = NOTE_DENIED_TOKEN;
        note.refusal.status = 401;
        facts.secret = any_revoked(c, &cursor);
    } else if (CHANCE(3)) {
        note.token = NOTE_DENIED_TOKEN;
        note.refusal.status = 404;
        facts.flags |= NOTE_WRONG_URL;
        facts.secret = own.secret.hash;
    } else if (CHANCE(2)) {
        note.refusal = (struct refusal){.time_us = time_us, .count = 1};
        facts.flags = NOTE_SUCCEEDED | NOTE_PASSED;
    }
    facts.flags |= NOTE_BOUND | (note.refusal.status != 401 ? NOTE_WRITER : 0u);
    note_put_with_facts(out, note, facts);
}

void customer_note_request(struct customer *c)
{
    uint8_t packed[NOTE_FACTS_BYTES_MAX + NOTE_BYTES_MAX];
    struct writer out = writer_of(packed, sizeof(packed));
    put_request(c, &out);
    struct bytes notes = writer_bytes(&out);
    if (CHANCE(3)) {
        customer_submit(c, COMMAND(USERS_NOTES, .notes = {notes}));
        return;
    }
    /* Misses count only a day after a found sign-in, so most of those are noted that late. */
    bool missed = !CHANCE(4), is_late = !missed && c->view->counters.time_ms != 0 && !CHANCE(3);
    uint64_t time_ms = c->view->counters.time_ms - (is_late ? 2 * DAY_MS : 0);
    put_sign_in(&out, (struct sign_in){service_name(c->name), c->view->index, time_ms * 1000, 1,
                                       missed, missed ? customer_any_id(c, ITEM_USER) : 0, 0,
                                       LOGIN_EXTERNAL_ID, bytes_of_text(c->mark)});
    put_reports(c, &out);
    customer_submit(
        c, COMMAND(USERS_EVIDENCE, .evidence = {notes, bytes_from(writer_bytes(&out), notes.len)}));
}

/* Half of these go to a user with a refused write. */
void customer_patch_user(struct customer *c)
{
    static const struct {
        uint8_t verb;
        const char *name, *value;
    } patches[] = {
        {PATCH_ADD, "roles", ENTRA_ROLE("Cook")},
        {PATCH_ADD, "roles", ENTRA_ROLE("Admin")},
        {PATCH_ADD, "roles", "[{\"value\":\"pay\"}]"},
        {PATCH_REPLACE, "roles", ENTRA_ROLE("Cook")},
        {PATCH_REMOVE, "roles", "[{\"value\":\"Admin\"}]"},
        {PATCH_REPLACE, "title", "\"Nurse\""},
        {PATCH_REPLACE, "title", "\"Cook\""},
        {PATCH_REPLACE, "active", "true"},
        {PATCH_REPLACE, "active", "false"},
    };
    uint8_t packed[256];
    struct writer out = writer_of(packed, sizeof(packed));
    uint64_t i = service_below(ARRAY_LEN(patches)), id = customer_any_id(c, ITEM_USER);
    struct row row = row_of_directory(TABLE_UNSETTLED, c->directory.number);
    if (CHANCE(2) && view_find_from(c->view, &row, 1))
        id = row.unsettled.id;
    put_patch_operation(&out, (struct patch_operation){.verb = patches[i].verb,
                                                       .shape = patches[i].value[0] == '['
                                                                    ? PATCH_PLURAL | PATCH_COMPLEX
                                                                    : 0,
                                                       .position = 1,
                                                       .name = bytes_of_text(patches[i].name),
                                                       .value = bytes_of_text(patches[i].value)});
    customer_submit(
        c, COMMAND(USERS_SCIM, .scim = {SCIM_PATCH, ITEM_USER, id, .change = writer_bytes(&out)}));
}

static void dismiss_by_link(struct customer *c, const struct users_answer *answer)
{
    (void)answer;
    customer_submit(c, COMMAND(USERS_ADMIN, .admin = c->mapping, .scope.token = c->scope.token));
}

/* It prefers a kind that the directory has. */
void customer_dismiss_warning(struct customer *c)
{
    struct profile_row profile = directory_profile(c->view, c->directory.number);
    unsigned kind = (unsigned)service_below(WARNING_KINDS);
    for (unsigned tries = 0; tries < 4 && WARNING_TIMES(profile, kind).until_ms == 0; tries++)
        kind = (unsigned)service_below(WARNING_KINDS);
    if (CHANCE(6))
        kind = CHANCE(2) ? WARNING_ROLES_LOST : WARNING_ROLES_KEPT;
    if (profile.restore_id != 0 && !CHANCE(4))
        kind = WARNING_RESTORED; /* Its end begins a sync (rule 5 of copies.h). */
    struct admin_directory wanted = {service_name(c->name), .warning = 1 + kind};
    c->mapping = (struct users_admin){ADMIN_CHANGE, {ADMIN_DIRECTORY, .directory = wanted}};
    if (CHANCE(3)) {
        c->then = dismiss_by_link;
        customer_add_link(c, !CHANCE(4));
    } else {
        customer_submit(c, COMMAND(USERS_ADMIN, .admin = c->mapping));
    }
}
