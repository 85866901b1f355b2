/*
 * Who may ask for what, written out: every method at every path, and at paths where there is
 * nothing, by everybody who may come. The tokens are those of access_test.c.
 */
#include "app/worker/http/access.h"
#include "app/worker/http/route.h"

#include "app/worker/routes.h"
#include "tests/unit/app/worker/stage.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <criterion/criterion.h>
#include <criterion/new/assert.h>

TestSuite(access_table, .timeout = 120);

static const char tokens[] =
    "3d0941964aa3ebdcb00ccef58b1bb399f9f898465e9886d5aec7f31090a0fb30 read rita\n"
    "b93006774cbdd4b299389a03ac3d88c3a76b460d538795bc12718011a909fba5 write walter\n"
    "8c6976e5b5410415bde908bd4dee15dfb167a9c873fc4bb8a81f6f2ab448a918 admin anna\n"
    "a18603086e5bdf9df88ccc9f5a083fed093e819976e87456b74dafcbd7011114 support sue\n";

/* BREW stands for every method that no resource here takes, TRACE for one that HTTP knows. */
enum { METHODS = 9 };
static const char *const method_text[METHODS] = {"GET",    "HEAD",    "POST",  "PUT", "PATCH",
                                                 "DELETE", "OPTIONS", "TRACE", "BREW"};
static const enum method method_of[METHODS] = {METHOD_GET,     METHOD_HEAD,  METHOD_POST,
                                               METHOD_PUT,     METHOD_PATCH, METHOD_DELETE,
                                               METHOD_OPTIONS, METHOD_OTHER, METHOD_OTHER};

/*
 * By method, in this order: the role that it takes (none, read, write, admin; a capital if the path
 * is guarded; s and u for read and write under /scim/v2; p, P, v and V for a, A, w and W that
 * support passes), and what one who has it is answered: by a handler, what Allow says (o), 405 (x)
 * or that there is nothing (4).
 */
struct row {
    const char *path;
    const char *role, *answer;
};

static const struct row rows[] = {
    {"/users", "rrvwwwrww", "hhhxxxoxx"},
    {"/users/7", "rrwwwwrww", "hhxhhhoxx"},
    {"/users/9007199254740991", "rrwwwwrww", "hhxhhhoxx"},
    {"/changes", "rrwwwwrww", "hhxxxxoxx"},
    {"/events", "rrwwwwrww", "hhxxxxoxx"},
    {"/connection", "rrwwwwrww", "hhxxxxoxx"},
    {"/directories/acme/connection", "RRWWWWRWW", "hhxxxxoxx"},
    {"/refusals", "rrwwwwrww", "hhxxxxoxx"},
    {"/oauth/token", "---------", "xxhxxxoxx"},
    {"/directories/acme/oauth/token", "---------", "xxhxxxoxx"},
    {"/directories/acme/refusals", "RRWWWWRWW", "hhxxxxoxx"},
    {"/access", "rrwwwwrww", "hhxxxxoxx"},
    {"/access-list", "rrwwwwrww", "hhxxxxoxx"},
    {"/attribute-values", "rrwwwwrww", "hhxxxxoxx"},
    {"/directories/acme/access-list", "RRWWWWRWW", "hhxxxxoxx"},
    {"/directories/acme/attribute-values", "RRWWWWRWW", "hhxxxxoxx"},
    {"/profiles", "rrwwwwrww", "hhxxxxoxx"},
    {"/directories/acme/profiles", "RRWWWWRWW", "hhxxxxoxx"},
    {"/attributes", "rrwwwwrww", "hhxxxxoxx"},
    {"/directories/acme/attributes", "RRWWWWRWW", "hhxxxxoxx"},
    {"/delivery", "rrwwwwrww", "hhxxxxoxx"},
    {"/directories/acme/delivery", "RRWWWWRWW", "hhxxxxoxx"},
    {"/report", "rrWPWWrWW", "hhxhxxoxx"},
    {"/directories/acme/report", "RRWPWWRWW", "hhxhxxoxx"},
    {"/sign-ins", "rrwwwwrww", "hhxxxxoxx"},
    {"/directories/acme/access", "RRWWWWRWW", "hhxxxxoxx"},
    {"/directories/acme/sign-ins", "RRWWWWRWW", "hhxxxxoxx"},
    {"/directories/-/access", "RRWWWWRWW", "444444444"},
    {"/groups", "rrwwwwrww", "hhxxxxoxx"},
    {"/directories/acme/groups", "RRWWWWRWW", "hhxxxxoxx"},
    {"/whoami", "rrwwwwrww", "hhxxxxoxx"},
    {"/brand", "---------", "hhxxxxoxx"},
    {"/livez", "---------", "hhxxxxoxx"},
    {"/readyz", "---------", "hhxxxxoxx"},
    {"/doctor", "---------", "hhxxxxoxx"},
    {"/cluster", "aaaaaaaaa", "hhxxxxoxx"},
    {"/metrics", "rraaaaaaa", "hhxxxxoxx"},
    {"/openapi.json", "rrwwwwrww", "hhxxxxoxx"},
    {"/problems", "---------", "hhxxxxoxx"},
    {"/problems/forbidden", "---------", "hhxxxxoxx"},
    {"/problems/not-found", "---------", "hhxxxxoxx"},
    {"/directories", "RRPAAAAAA", "hhhxxxoxx"},
    {"/directories/acme", "RRAAPAAAA", "hhxxhhoxx"},
    {"/directories/acme/users", "RRVWWWRWW", "hhhxxxoxx"},
    {"/directories/default/users/7", "RRWWWWRWW", "hhxhhhoxx"},
    {"/directories/acme/changes", "RRWWWWRWW", "hhxxxxoxx"},
    {"/directories/acme/events", "RRWWWWRWW", "hhxxxxoxx"},
    {"/directories/-/events", "RRWWWWRWW", "hhxxxxoxx"},
    {"/tokens", "PPPAAAAAA", "hhhxxxoxx"},
    {"/tokens/7", "PPAAAPAAA", "hhxxxhoxx"},
    {"/roles", "RRAAAAAAA", "hhhxxxoxx"},
    {"/directories/acme/roles", "RRPAAARAA", "hhhxxxoxx"},
    {"/directories/acme/roles/_a", "RRAAPPRAA", "hhxxhhoxx"},
    {"/roles/admin", "RRAAAAAAA", "hhxxhhoxx"},
    {"/warnings/restored", "AAAAAPAAA", "xxxxxhoxx"},
    {"/directories/acme/warnings/restored", "AAAAAPAAA", "xxxxxhoxx"},
    {"/close", "AAPAAAAAA", "xxhxxxoxx"},
    {"/directories/acme/close", "AAPAAAAAA", "xxhxxxoxx"},
    {"/release-keys", "AAPAAAAAA", "xxhxxxoxx"},
    {"/directories/acme/release-keys", "AAPAAAAAA", "xxhxxxoxx"},
    {"/announcements", "ppwwwwrww", "hhxxxxoxx"},
    {"/directories/acme/announcements", "PPWWWWRWW", "hhxxxxoxx"},
    {"/directories/acme/announcements/7", "RRWWWPRWW", "xxxxxhoxx"},
    {"/domains", "RRPWWWRWW", "hhhxxxoxx"},
    {"/directories/acme/domains", "RRPWWWRWW", "hhhxxxoxx"},
    {"/directories/acme/domains/acme.test", "RRWWPPRWW", "xxxxhhoxx"},
    {"/directories/acme/domains/acme.test/holders", "AAWWWWRWW", "hhxxxxoxx"},
    {"/source", "RRWAWARWW", "hhxhxhoxx"},
    {"/directories/acme/source", "RRWAWARWW", "hhxhxhoxx"},
    {"/source/file", "RRWWWWRWW", "xxxhxxoxx"},
    {"/directories/acme/source/file", "RRWWWWRWW", "xxxhxxoxx"},
    {"/source/preview", "RRWWWWRWW", "xxhxxxoxx"},
    {"/source/held", "RRWWWWRWW", "hhxxxxoxx"},
    {"/source/last-days", "WWWWWWRWW", "hhxhxxoxx"},
    {"/source/run", "RRAWWWRWW", "xxhxxxoxx"},
    {"/source/runs", "RRWWWWRWW", "xxhxxxoxx"},
    {"/source/runs/7", "RRWWWWRWW", "xxxhxxoxx"},
    {"/source/runs/7/workspace", "RRWWWWRWW", "xxxhxxoxx"},
    {"/mappings", "PPAAAAAAA", "hhxxxxoxx"},
    {"/directories/acme/mappings", "PPAAAAAAA", "hhxxxxoxx"},
    {"/directories/acme/rules", "PPAAAAAAA", "hhxhxxoxx"},
    {"/directories/acme/mappings/g7", "PPAAAAAAA", "hhxhxhoxx"},
    {"/audit", "AAAAAAAAA", "hhxxxxoxx"},
    {"/webhooks", "PPAAAAAAA", "hhhxxxoxx"},
    {"/webhooks/7", "PPAAAAAAA", "hhxxhhoxx"},
    {"/webhooks/7/seek", "AAAAAAAAA", "xxhxxxoxx"},
    {"/webhooks/7/test", "AAAAAAAAA", "xxhxxxoxx"},
    {"/webhooks/7/sync", "AAPAAAAAA", "xxhxxxoxx"},
    {"/webhooks/7/rotate", "AAAAAAAAA", "xxhxxxoxx"},
    {"/webhooks/seek", "AAAAAAAAA", "444444444"},
    {"/webhooks//seek", "AAAAAAAAA", "444444444"},
    {"/scim/v2", "ssuuuusuu", "hhxxxxoxx"},
    {"/scim/v2/.search", "sssuuusuu", "xxhxxxoxx"},
    {"/scim/v2/Users", "ssuuuusuu", "hhhxxxoxx"},
    {"/scim/v2//Users/.search/", "sssuuusuu", "xxhxxxoxx"},
    {"/directories/acme/scim/v2/Users/ann", "ssuuuusuu", "hhxhhhoxx"},
    {"/directories/acme/scim/v2/Groups/", "ssuuuusuu", "hhhxxxoxx"},
    {"/scim/v2/Groups/.search", "sssuuusuu", "xxhxxxoxx"},
    {"/scim/v2/Groups/g7", "ssuuuusuu", "hhxhhhoxx"},
    {"/scim/v2/ServiceProviderConfig", "ssuuuusuu", "hhxxxxoxx"},
    {"/scim/v2/ResourceTypes", "ssuuuusuu", "hhxxxxoxx"},
    {"/scim/v2/ResourceTypes/User", "ssuuuusuu", "hhxxxxoxx"},
    {"/scim/v2/Schemas", "ssuuuusuu", "hhxxxxoxx"},
    {"/scim/v2/Schemas/urn:x", "ssuuuusuu", "hhxxxxoxx"},
    {"/scim/v2/Bulk", "ssuuuusuu", "hhhhhhoxx"},
    /* What looks like one of these, and is none. */
    {"/problems/nothing-like-it", "---------", "444444444"},
    {"/problems/", "---------", "444444444"},
    {"/problems/forbidden/", "---------", "444444444"},
    {"/problems/{type}", "---------", "444444444"},
    {"/problems//forbidden", "---------", "444444444"},
    {"/problemss", "rrwwwwrww", "444444444"},
    {"/problem", "rrwwwwrww", "444444444"},
    {"//problems/forbidden", "rrwwwwrww", "444444444"},
    {"/", "rrwwwwrww", "444444444"},
    {"*", "rrwwwwrww", "444444444"},
    {"/nowhere", "rrwwwwrww", "444444444"},
    {"/users/", "rrwwwwrww", "444444444"},
    {"/users/0", "rrwwwwrww", "444444444"},
    {"/users/07", "rrwwwwrww", "444444444"},
    {"/users/{id}", "rrwwwwrww", "444444444"},
    {"/users/9007199254740992", "rrwwwwrww", "444444444"},
    {"/users/7/", "rrwwwwrww", "444444444"},
    {"/livez/", "rrwwwwrww", "444444444"},
    {"/livezz", "rrwwwwrww", "444444444"},
    {"/Livez", "rrwwwwrww", "444444444"},
    {"/readyz/x", "rrwwwwrww", "444444444"},
    {"/cluster/", "rrwwwwrww", "444444444"},
    {"/cluster/x", "rrwwwwrww", "444444444"},
    {"/metrics/", "rrwwwwrww", "444444444"},
    {"/metrics%20", "rrwwwwrww", "444444444"},
    {"/directories/", "AAAAAAAAA", "444444444"},
    {"/directories/Acme", "AAAAAAAAA", "444444444"},
    {"/directories/acme/", "RRWWWWRWW", "444444444"},
    {"/directories//users", "RRWWWWRWW", "444444444"},
    {"/directories/-/refusals", "RRWWWWRWW", "444444444"},
    {"/directories/-/users", "RRWWWWRWW", "444444444"},
    {"/directories/%61/users", "RRWWWWRWW", "444444444"},
    {"/directories/acme/tokens", "RRWWWWRWW", "444444444"},
    {"/directories/acme/livez", "RRWWWWRWW", "444444444"},
    {"/directories/acme/problems/forbidden", "RRWWWWRWW", "444444444"},
    {"/directories/acme/directories/b/users", "RRWWWWRWW", "444444444"},
    {"/scim/v2/Users/7/x", "ssuuuusuu", "444444oxx"},
    {"/directories/Acme/scim/v2/Users", "ssuuuusuu", "444444444"},
    {"/scim/v22", "rrwwwwrww", "444444444"},
    {"/roles/admin/", "AAAAAAAAA", "444444444"},
    {"/directories/acme/mappings/7", "AAAAAAAAA", "444444444"},
    {"/directories/acme/mappings/g0", "AAAAAAAAA", "444444444"},
    {"/tokens/0", "AAAAAAAAA", "444444444"},
    {"/openapi.jso", "rrwwwwrww", "444444444"},
};

/*
 * Who comes, and the verdict where no role is wanted, read, write, admin: Granted, No token, an
 * Unknown one, one that is too Small, or nobody has said who may (X). Then the same for the three
 * roles at guarded paths, and for the two of SCIM, and for P, v and V.
 */
struct guest {
    const char *who;
    const char *authorization;
    const char *address;
    bool tokens, open;
    const char *verdict;
};

static const struct guest guests[] = {
    {"nobody", "", "192.0.2.1", true, false, "GNNNNNNNNNNNN"},
    {"nobody, at loopback", "", "127.0.0.1", true, false, "GNNNNNNNNNNNN"},
    {"one of another scheme", "Basic YWRtaW46", "127.0.0.1", true, false, "GNNNNNNNNNNNN"},
    {"a stranger", "Bearer stranger", "127.0.0.1", true, false, "GUUUUUUUUUUUU"},
    {"a reader", "Bearer reader", "192.0.2.1", true, false, "GGSSGSSGSSSSS"},
    {"a writer", "Bearer writer", "192.0.2.1", true, false, "GGGSGGSGGSGGS"},
    {"support", "Bearer support", "192.0.2.1", true, false, "GGSSGSSGSGGGG"},
    {"an admin", "Bearer admin", "192.0.2.1", true, false, "GGGGGGGGGGGGG"},
    {"anybody, where all is open", "", "192.0.2.1", false, true, "GGGGNNNNNNGNG"},
    {"a stranger, where all is open", "Bearer stranger", "", false, true, "GGGGNNNUUNGNG"},
    {"anybody at loopback", "", "127.0.0.1", false, false, "GGGGGGGNNGGGG"},
    {"anybody elsewhere", "", "192.0.2.1", false, false, "GXXXNNNNNNXNX"},
    {"an admin elsewhere", "Bearer admin", "192.0.2.1", false, false, "GXXXNNNUUNXNX"},
    {"anybody at an unknown address", "", "", false, false, "GXXXNNNNNNXNX"},
};

static const char role_letters[] = "-rwaRWAsuPvVp";

static char verdict_for(const struct guest *guest, char role)
{
    return guest->verdict[strchr(role_letters, role) - role_letters];
}

/* --- the functions ---------------------------------------------------------------------------- */

static void load(struct access *access)
{
    char path[] = "/tmp/rollcall-tokens-XXXXXX";
    int fd = mkstemp(path);
    cr_assert(fd >= 0 && write(fd, tokens, strlen(tokens)) == (ssize_t)strlen(tokens));
    close(fd);
    struct token_file_fault fault;
    access->path = path;
    int error = access_load(access, &fault);
    access->path = "loaded";
    unlink(path);
    cr_assert(eq(int, error, 0), "%s", fault.what);
}

static enum access_verdict judge(const struct access *access, struct request *request)
{
    struct access_scope scope;
    struct route route = route_find(&routes, request->method, request->path);
    request->route = route;
    return access_authorize(access, route.role | route.support, request, &scope);
}

static char letter_of(enum access_verdict verdict)
{
    switch (verdict) {
    case ACCESS_GRANTED:
        return 'G';
    case ACCESS_REPLICATED:
        return 'R';
    case ACCESS_CLOSED:
    case ACCESS_GUARDED:
    case ACCESS_FORWARDED:
    case ACCESS_FOREIGN_HOST:
    case ACCESS_CROSS_ORIGIN:
    case ACCESS_NO_TOKEN:
        return 'N';
    case ACCESS_UNKNOWN_TOKEN:
        return 'U';
    case ACCESS_TOO_SMALL:
        return 'S';
    case ACCESS_UNSET:
        return 'X';
    }
    UNREACHABLE();
}

Test(access_table, has_every_resource)
{
    for (unsigned index = ROUTE_ELSEWHERE; route_template(&routes, index) != nullptr; index++) {
        bool found = false;
        for (size_t i = 0; i < ARRAY_LEN(rows); i++)
            found |= route_find(&routes, METHOD_GET, bytes_of_text(rows[i].path)).index == index;
        cr_expect(found, "no row for %s", route_template(&routes, index));
    }
}

Test(access_table, is_what_the_functions_say)
{
    for (size_t g = 0; g < ARRAY_LEN(guests); g++) {
        const struct guest *guest = &guests[g];
        struct access access;
        access_init(&access, nullptr, guest->open);
        access.trial = true;
        if (guest->tokens)
            load(&access);
        for (size_t i = 0; i < ARRAY_LEN(rows); i++)
            for (size_t m = 0; m < METHODS; m++) {
                struct request request = {
                    .method = method_of[m],
                    .path = bytes_of_text(rows[i].path),
                    .authorization = bytes_of_text(guest->authorization),
                    .address = bytes_of_text(guest->address),
                };
                char wanted = verdict_for(guest, rows[i].role[m]);
                char is = letter_of(judge(&access, &request));
                cr_expect(wanted == is, "%s %s of %s: %c, not %c", method_text[m], rows[i].path,
                          guest->who, is, wanted);
            }
        access_done(&access);
    }
}

/* --- the worker ------------------------------------------------------------------------------- */

static bool is_handled(const struct reply *reply)
{
    return reply->status >= 200 && reply->status != 401 && reply->status != 403 &&
           reply->status != 405 && strstr(reply->body, "there is nothing at this path") == nullptr;
}

static bool is_granted(const struct reply *reply, bool head, char answer)
{
    switch (answer) {
    case 'h':
        return is_handled(reply);
    case 'o':
        return reply->status == 204 && reply_header(reply, "Allow")[0] != '\0';
    case 'x':
        return reply->status == 405 && reply_header(reply, "Allow")[0] != '\0';
    case '4':
        return reply->status == 404 &&
               (head || strstr(reply->body, "there is nothing at this path") != nullptr);
    }
    UNREACHABLE();
}

/* The answer is the verdict's, and says the role that is wanted. */
static bool is_denied(const struct reply *reply, bool head, char verdict, char role)
{
    static const char *const scopes[] = {"",
                                         "scope=\"read\"",
                                         "scope=\"write\"",
                                         "scope=\"admin\"",
                                         [7] = "scope=\"read\"",
                                         "scope=\"write\""};
    if (reply_header(reply, "Allow")[0] != '\0')
        return false; /* unauthenticated clients cannot probe which paths exist */
    const char *challenge = reply_header(reply, "WWW-Authenticate");
    int needed = tolower(role) == 'p' ? 'a' : tolower(role) == 'v' ? 'w' : tolower(role);
    switch (verdict) {
    case 'N':
        return reply->status == 401 && strcmp(challenge, "Bearer realm=\"rollcall\"") == 0;
    case 'U':
        return reply->status == 401 && strstr(challenge, "invalid_token") != nullptr;
    case 'S':
        return reply->status == 403 &&
               strstr(challenge, scopes[strchr(role_letters, needed) - role_letters]) != nullptr;
    case 'X':
        return reply->status == 403 && challenge[0] == '\0' &&
               (head || strstr(reply->body, "--open-access") != nullptr);
    }
    UNREACHABLE();
}

static void ask_all(const struct stage *stage, const struct guest *guest)
{
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        for (size_t m = 0; m < METHODS; m++) {
            struct fcgi_ask ask = {
                .method = method_text[m],
                .uri = rows[i].path,
                .address = guest->address,
                .authorization = guest->authorization[0] != '\0' ? guest->authorization : nullptr,
            };
            if (m >= 2 && m <= 4)
                ask.body = bytes_of_text("{\"name\":\"Bob\"}");
            if (method_of[m] == METHOD_PATCH && strcmp(ask.uri, "/directories/acme") == 0)
                ask.body = bytes_of_text("{\"provider\":\"okta\"}"); /* all that support may set */
            struct reply *reply = fcgi_ask(stage, &ask);
            char verdict = verdict_for(guest, rows[i].role[m]);
            bool head = method_of[m] == METHOD_HEAD;
            cr_expect(verdict == 'G' ? is_granted(reply, head, rows[i].answer[m])
                                     : is_denied(reply, head, verdict, rows[i].role[m]),
                      "%s %s of %s: not %c but %s %s", method_text[m], rows[i].path, guest->who,
                      verdict, reply->head, reply->body);
            free(reply);
        }
}

Test(access_table, is_what_the_worker_answers, .description = "slow")
{
    for (size_t g = 0; g < ARRAY_LEN(guests); g++) {
        struct stage_options options = {.tokens = guests[g].tokens ? tokens : nullptr,
                                        .open_access = guests[g].open};
        struct stage *stage = stage_start(options);
        ask_all(stage, &guests[g]);
        stage_stop(stage);
    }
}
