/* What other commands make for setup: a token (`token`), and who signs certificates (`tls`). */
#ifndef ROLLCALL_CTL_ISSUE_H
#define ROLLCALL_CTL_ISSUE_H

#include "raft/base/token.h"
#include "app/ctl/setup/certificate.h"

/* Draws a secret that begins with `prefix`, and hashes it. False: it failed, which was said. */
#define TOKEN_SECRET_BYTES 64u
[[nodiscard]] bool issue_secret(const char *prefix, char ret_secret[TOKEN_SECRET_BYTES],
                                uint8_t ret_hash[TOKEN_HASH_BYTES]);

/* What its owner shows, which is kept nowhere, and the line that servers know it by. */
struct issued_token {
    char shown[TOKEN_SECRET_BYTES];
    char line[2 * TOKEN_HASH_BYTES + TOKEN_NAME_MAX + 16];
};

/* False: it failed, which was said. */
[[nodiscard]] bool issue_token(enum token_role role, const char *name,
                               struct issued_token *ret_token);

/* The authority of a folder, made for this cluster where the folder has none. False: it failed, or
 * is another cluster's, which was said. */
[[nodiscard]] bool issue_authority(const char *folder, const char *cluster,
                                   struct certificate_pair *ret_authority);

#endif
