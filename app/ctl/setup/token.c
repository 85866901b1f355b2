/* token NAME: draws what a client shows (app/worker/http/access.h), and the line that a server
 * knows it by. */
#include "app/ctl/ctl.h"

#include "app/ctl/setup/issue.h"
#include "raft/sys/message.h"

#include <errno.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#define RANDOM_BYTES 32u
#define PREFIX       "rc_" /* so that one that was lost is found in logs and repositories */

bool issue_secret(const char *prefix, char ret_secret[TOKEN_SECRET_BYTES],
                  uint8_t ret_hash[TOKEN_HASH_BYTES])
{
    uint8_t random[RANDOM_BYTES];
    if (getrandom(random, sizeof(random), 0) != (ssize_t)sizeof(random)) {
        message_error("rollcallctl: no random numbers available: %s\n", strerror(errno));
        return false;
    }
    /* The secret is base64url without padding (RFC 4648 §5). */
    char *digit = stpcpy(ret_secret, prefix);
    (void)EVP_EncodeBlock((uint8_t *)digit, random, sizeof(random));
    for (; *digit != '='; digit++)
        *digit = *digit == '+' ? '-' : *digit == '/' ? '_' : *digit;
    *digit = '\0';
    if (EVP_Digest(ret_secret, strlen(ret_secret), ret_hash, nullptr, EVP_sha256(), nullptr) == 1)
        return true;
    fprintf(stderr, "rollcallctl: SHA-256 is not available\n");
    return false;
}

bool issue_token(enum token_role role, const char *name, struct issued_token *ret_token)
{
    struct token token = {.role = role};
    bool named = token_name_read(bytes_of_text(name), token.name);
    assert(named);
    if (!issue_secret(PREFIX, ret_token->shown, token.hash))
        return false;
    struct writer out = writer_of(ret_token->line, sizeof(ret_token->line) - 1);
    token_line_put(&out, &token);
    assert(!out.bad);
    ret_token->line[writer_len(&out)] = '\0';
    return true;
}

enum ctl_exit ctl_token(const struct ctl_arguments *arguments)
{
    struct issued_token issued;
    enum token_role role;
    char name[TOKEN_NAME_MAX + 1];
    if (!token_role_read(bytes_of_text(arguments->role), &role) ||
        !token_name_read(bytes_of_text(arguments->path), name))
        return ctl_report(
            CTL_USAGE,
            "expected --role read, write, support or admin, and a NAME of 1 to %u letters, "
            "digits, '-', '_', '.', '@'",
            TOKEN_NAME_MAX);
    if (!issue_token(role, name, &issued))
        return CTL_FAILED;
    printf("%s\n%s\n", issued.shown, issued.line);
    return CTL_DONE;
}
