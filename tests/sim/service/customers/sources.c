/* The operations of a source's administrator and of its connector. */
#include "raft/directory/admin/sources.h"
#include "tests/sim/service/customers/customer.h"

#include <stdio.h>
#include <string.h>

static void ask_source(struct customer *c, uint8_t verb, struct admin_source wanted)
{
    customer_submit(c, COMMAND(USERS_ADMIN, .admin = {verb, {ADMIN_SOURCE, .source = wanted}}));
}

/* Returns true for every nth entry. */
static bool is_nth(const struct customer *c, uint64_t nth)
{
    return c->view->index % nth == 0;
}

/* Returns a memo that only a file source may have. */
static struct bytes long_memo(void)
{
    static uint8_t text[SOURCE_MEMO_BYTES_MAX + 1];
    return bytes_of(memset(text, 'm', sizeof(text)), sizeof(text));
}

static void end_run(struct customer *c, uint64_t run, struct bytes code)
{
    struct admin_source source = {run, .refused = c->view->index % 4 == 0,
                                  .items = bytes_of_text("1 g1 g1:2")};
    source.error = bytes_of_text(CHANCE(3) ? c->mark : "");
    source.held = CHANCE(2) ? code : bytes_of_text("");
    source.memo = is_nth(c, 3) ? code : bytes_of_text("");
    if (is_nth(c, 7))
        source.memo = long_memo();
    source.is_interim = is_nth(c, 11);
    ask_source(c, ADMIN_END_RUN, source);
}

static void continue_run(struct customer *c, struct source_row source, struct bytes code)
{
    char document[160];
    uint64_t run = source.run + CHANCE(6);
    snprintf(document, sizeof(document), "{\"displayName\":\"%s\"}", c->mark);
    if (source.hash.len > 0 && !CHANCE(6)) {
        c->scope.token =
            bytes_of(memcpy(c->hash, source.hash.at, sizeof(c->hash)), sizeof(c->hash));
        c->is_intruder = false;
    }
    if (CHANCE(source.proof.len > 0 && source.workspace.len == 0 ? 2 : 8))
        ask_source(c, ADMIN_PIN, (struct admin_source){run, .workspace = code});
    else if (CHANCE(2))
        customer_submit(
            c, COMMAND(USERS_SCIM, .run = run,
                       .scim = {SCIM_CREATE, ITEM_GROUP, .change = bytes_of_text(document)}));
    else if (is_nth(c, 5))
        ask_source(c, ADMIN_RENEW_RUN, (struct admin_source){.run = run});
    else
        end_run(c, run, code);
}

static void manage_source(struct customer *c, struct source_row source, struct bytes code)
{
    struct bytes admin = bytes_of_text(CHANCE(2) ? "a@it.example" : "b@it.example");
    c->scope.token.len = 0;
    if (sources_describe(c->view, &source).source.client_id.len == 0 && !CHANCE(8))
        ask_source(c, ADMIN_ANNOUNCE, (struct admin_source){.client_id = code});
    else if (source.type == SOURCE_NONE || CHANCE(4))
        ask_source(c, ADMIN_PUT,
                   (struct admin_source){.type = SOURCE_GOOGLE, .admin = admin, .proof = code});
    else if (CHANCE(2))
        ask_source(c, ADMIN_SYNC, (struct admin_source){.approved = code});
    else
        ask_source(c, CHANCE(3) ? ADMIN_DELETE : ADMIN_SYNC, (struct admin_source){0});
}

static void send_file(struct customer *c)
{
    if (CHANCE(3))
        ask_source(c, ADMIN_ADMIT_FILE, (struct admin_source){.is_attended = CHANCE(2)});
    else
        ask_source(c, ADMIN_BEGIN_RUN, (struct admin_source){.type = SOURCE_FILE, .every = 1});
}

void customer_use_source(struct customer *c)
{
    struct source_row source = sources_get(c->view, c->directory.number);
    struct bytes code = bytes_of_text(CHANCE(4) ? "a" : "b");
    struct writer like = writer_of(c->whole, sizeof(c->whole));
    put_admin_object(&like, (struct admin_object){ADMIN_HELD, .held.all = 1});
    if (CHANCE(10))
        customer_ask(c, (struct call){CALL_LIST, .list = {.consistency = CALL_STALE,
                                                          .by = CALL_BY_FIELDS,
                                                          .text = writer_bytes(&like),
                                                          .scope = c->scope}});
    else if (CHANCE(source.type == SOURCE_NONE || source.type == SOURCE_FILE ? 3 : 20))
        send_file(c);
    else if (source.type == SOURCE_NONE ? !CHANCE(4) : CHANCE(5))
        manage_source(c, source, code);
    else if ((source.running != 0) != CHANCE(8))
        continue_run(c, source, code);
    else if ((source.type == SOURCE_GOOGLE) != CHANCE(10))
        ask_source(
            c, ADMIN_BEGIN_RUN,
            (struct admin_source){.type = SOURCE_GOOGLE,
                                  .follows = is_nth(c, 2) ? source.run + 1 + is_nth(c, 10) : 0,
                                  .by_follower = is_nth(c, 6),
                                  .hash = ledger_hash(++ALL->serial, c->fresh)});
    else
        ask_source(c, ADMIN_BEGIN_RUN, (struct admin_source){.type = SOURCE_LDAP, .every = 1});
}
