#include "raft/node/copy_findings.h"

#include "raft/sys/file.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#define FILE_NAME      "copy-findings"
#define FILE_BYTES_MAX (32u << 10)
#define ELLIPSIS       "..."

/*
 * A sentence quotes names from a bucket, and is shown at terminals and in JSON. A long one is cut
 * between words, because the beginning of a path could name a folder that must not be deleted.
 */
static void take_sentence(struct bytes line, const char *prefix,
                          char sentence[static COPY_FINDING_BYTES_MAX + 1])
{
    if (sentence[0] != '\0' || !bytes_begin(line, prefix))
        return;
    struct bytes text = bytes_from(line, strlen(prefix));
    if (text.len > COPY_FINDING_BYTES_MAX) {
        text.len = COPY_FINDING_BYTES_MAX - strlen(ELLIPSIS);
        while (text.len > 0 && text.at[text.len - 1] != ' ')
            text.len--;
        memcpy(sentence + text.len, ELLIPSIS, sizeof(ELLIPSIS));
    }
    for (size_t i = 0; i < text.len; i++)
        sentence[i] = (char)(text.at[i] >= ' ' && text.at[i] <= '~' ? text.at[i] : '?');
}

struct copy_findings copy_findings_parse(struct bytes text)
{
    struct copy_findings findings = {0};
    while (text.len > 0) {
        const uint8_t *end = memchr(text.at, '\n', text.len);
        struct bytes line = end != nullptr ? bytes_of(text.at, (size_t)(end - text.at)) : text;
        take_sentence(line, "backup_uncopied ", findings.uncopied);
        take_sentence(line, "backup_foreign ", findings.foreign);
        take_sentence(line, "cluster_replaced ", findings.replaced);
        text = bytes_from(text, line.len + (end != nullptr));
    }
    return findings;
}

struct copy_findings copy_findings_read(int directory)
{
    uint8_t text[FILE_BYTES_MAX];
    ssize_t len = file_read_at(directory, FILE_NAME, text, sizeof(text));
    if (len >= 0)
        return copy_findings_parse(bytes_of(text, (size_t)len));
    struct copy_findings findings = {0};
    if (len != -ENOENT)
        snprintf(findings.uncopied, sizeof(findings.uncopied),
                 "The file " FILE_NAME " beside the log cannot be read: %s.", strerror((int)-len));
    return findings;
}
