/*
 * LDAP, bound as cn=admin,o=bench. The address is a URL. The first line of a request is one of
 * "add DN", "append DN", "read DN" and "search DN". The next lines are NAME=VALUE, or a filter.
 */
#include "tests/bench/peers/protocol.h"
#include "tests/bench/samples.h"

#include <ldap.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ATTRIBUTES_MAX 32

struct session {
    LDAP *link;
    char answer[256];
};

static void *open_ldap(const char *address, int *ret_socket)
{
    static char password[] = "bench";
    struct session *s = calloc(1, sizeof(*s));
    struct berval secret = {sizeof(password) - 1, password};
    if (s == nullptr || ldap_initialize(&s->link, address) != 0 ||
        ldap_set_option(s->link, LDAP_OPT_PROTOCOL_VERSION, &(int){LDAP_VERSION3}) != 0 ||
        ldap_sasl_bind_s(s->link, "cn=admin,o=bench", nullptr, &secret, nullptr, nullptr,
                         nullptr) != 0 ||
        ldap_get_option(s->link, LDAP_OPT_DESC, ret_socket) != 0)
        die(address);
    return s;
}

static int send_write(LDAP *link, bool adds, const char *dn, char *lines)
{
    LDAPMod mod[ATTRIBUTES_MAX], *mods[ATTRIBUTES_MAX + 1] = {nullptr};
    char *values[ATTRIBUTES_MAX][2] = {{nullptr}};
    int id;
    for (int i = 0; lines != nullptr && i < ATTRIBUTES_MAX; i++) {
        mod[i] = (LDAPMod){LDAP_MOD_ADD, strsep(&lines, "="), {values[i]}};
        values[i][0] = strsep(&lines, "\n");
        mods[i] = &mod[i];
    }
    return (adds ? ldap_add_ext : ldap_modify_ext)(link, dn, mods, nullptr, nullptr, &id);
}

static void send_ldap(void *connection, unsigned step, char *request)
{
    struct session *s = connection;
    const char *verb = strsep(&request, " "), *dn = strsep(&request, "\n");
    int scope = strcmp(verb, "read") == 0 ? LDAP_SCOPE_BASE : LDAP_SCOPE_SUBTREE, id;
    (void)step;
    int result = verb[0] == 'a' ? send_write(s->link, strcmp(verb, "add") == 0, dn, request)
                                : ldap_search_ext(s->link, dn, scope, request, nullptr, 0, nullptr,
                                                  nullptr, nullptr, 0, &id);
    if (result != 0)
        die(ldap_err2string(result));
}

static const char *receive_ldap(void *connection)
{
    struct session *s = connection;
    LDAPMessage *messages;
    int code = -1;
    int kind = ldap_result(s->link, LDAP_RES_ANY, LDAP_MSG_ALL, &(struct timeval){0}, &messages);
    if (kind < 0)
        die("the server hung up");
    if (kind == 0)
        return nullptr;
    int entries = ldap_count_entries(s->link, messages);
    (void)ldap_parse_result(s->link, messages, &code, nullptr, nullptr, nullptr, nullptr, 1);
    snprintf(s->answer, sizeof(s->answer), "%s: entries=%d.",
             code == 0 ? "ok" : ldap_err2string(code), entries);
    return s->answer;
}

const struct protocol protocol_ldap = {"ldap", open_ldap, send_ldap, receive_ldap};
