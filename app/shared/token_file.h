/*
 * The token file (--tokens), which holds the SHA-256, role and name of each token.
 *
 *     # comment, or nothing at all
 *     6e340b9cffb37a989ca544e6bb780a2c78901d3fb33738768511a30617afa01d write alice
 *
 * A line is 64 lower case hexadecimal digits, a role and a name, separated by blanks. Hashes and
 * names are unique. Nobody can use a token by reading the file.
 */
#ifndef ROLLCALL_APP_TOKEN_FILE_H
#define ROLLCALL_APP_TOKEN_FILE_H

#include "raft/base/token.h"

#define TOKEN_FILE_TOKENS_MAX 1024u

/* An error in the token file. `line` is 0 if the error concerns the whole file. */
struct token_file_fault {
    unsigned line;
    char what[96];
};

/* Reads the file into an array that the caller frees. On an error (-EBADMSG, or that of open or
 * read), *ret_fault says what is wrong. */
[[nodiscard]] int token_file_read(const char *path, struct token **ret_tokens, size_t *ret_count,
                                  struct token_file_fault *ret_fault);

#endif
