#include "app/shared/token_file.h"

#include "raft/base/csv.h"
#include "raft/sys/file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FILE_BYTES_MAX (1u << 20)

static int fault(struct token_file_fault *ret_fault, unsigned line, const char *what)
{
    ret_fault->line = line;
    snprintf(ret_fault->what, sizeof(ret_fault->what), "%s", what);
    return -EBADMSG;
}

static const char *find_double(const struct token *tokens, size_t count, const struct token *token)
{
    for (size_t i = 0; i < count; i++) {
        if (memcmp(tokens[i].hash, token->hash, TOKEN_HASH_BYTES) == 0)
            return "this hash is also on an earlier line";
        if (strcmp(tokens[i].name, token->name) == 0)
            return "this name is also on an earlier line";
    }
    return nullptr;
}

/* Parses all lines of `text`. `ret_tokens` has room for TOKEN_FILE_TOKENS_MAX. */
static int read_tokens(struct bytes text, struct token *ret_tokens, size_t *ret_count,
                       struct token_file_fault *ret_fault)
{
    size_t count = 0;
    struct reader in = reader_of(text);
    for (unsigned number = 1; reader_left(&in) > 0; number++) {
        const uint8_t *end = memchr(in.at, '\n', reader_left(&in));
        if (end == nullptr)
            return fault(ret_fault, number,
                         "the last line has no newline: the file may be cut off");
        struct bytes line = csv_trim(get_raw(&in, (size_t)(end - in.at)));
        (void)get_u8(&in);
        struct reader words = reader_of(line);
        struct bytes first = token_word(&words);
        if (first.len == 0 || first.at[0] == '#')
            continue;
        if (count == TOKEN_FILE_TOKENS_MAX)
            return fault(ret_fault, number, "there are more than 1024 tokens");
        struct token token;
        const char *what = token_line_read(line, &token);
        what = what != nullptr ? what : find_double(ret_tokens, count, &token);
        if (what != nullptr)
            return fault(ret_fault, number, what);
        ret_tokens[count++] = token;
    }
    *ret_count = count;
    return 0;
}

static int load(const char *path, uint8_t *text, struct token *tokens, size_t *ret_count,
                struct token_file_fault *ret_fault)
{
    ssize_t len = file_read(path, text, FILE_BYTES_MAX);
    if (len < 0) {
        (void)fault(ret_fault, 0, strerror((int)-len));
        return (int)len;
    }
    if (len == FILE_BYTES_MAX)
        return fault(ret_fault, 0, "it is longer than 1 MiB");
    return read_tokens(bytes_of(text, (size_t)len), tokens, ret_count, ret_fault);
}

int token_file_read(const char *path, struct token **ret_tokens, size_t *ret_count,
                    struct token_file_fault *ret_fault)
{
    uint8_t *text = malloc(FILE_BYTES_MAX);
    struct token *tokens = calloc(TOKEN_FILE_TOKENS_MAX, sizeof(*tokens));
    size_t count = 0;
    int error = text != nullptr && tokens != nullptr ? load(path, text, tokens, &count, ret_fault)
                                                     : fault(ret_fault, 0, "no memory");
    free(text);
    if (error != 0) {
        free(tokens);
        return error;
    }
    *ret_tokens = tokens;
    *ret_count = count;
    return 0;
}
