/* The key of the installation's service account, and the assertions (RFC 7523) that it signs. */
#ifndef ROLLCALL_APP_CONNECTOR_GOOGLE_KEY_H
#define ROLLCALL_APP_CONNECTOR_GOOGLE_KEY_H

#include "raft/base/attr.h"

enum { GOOGLE_KEY_FAULT_BYTES = 200 };

struct google_key {
    char client_id[64]; /* decimal digits */
    char client_email[256];
    char token_uri[512];
    char id[128]; /* may be empty */
    struct evp_pkey_st *secret;
};

/*
 * Reads a service account's JSON key file. On failure, `ret_fault` is a message to print after the
 * file's name, such as "has no client_id…". It never quotes the file's contents.
 */
[[nodiscard]] int google_key_open(const char *path, struct google_key *ret_key,
                                  char ret_fault[GOOGLE_KEY_FAULT_BYTES]);
void google_key_close(struct google_key *key);

/* Returns a JWT that asks to read users and groups as `admin`, or nullptr. The caller frees it. */
char *google_key_assertion(const struct google_key *key, const char *admin, uint64_t now_s);

#endif
