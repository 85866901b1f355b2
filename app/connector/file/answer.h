/* Writes the answer to an upload: three digits of an HTTP status, and then a JSON object. */
#ifndef ROLLCALL_APP_CONNECTOR_FILE_ANSWER_H
#define ROLLCALL_APP_CONNECTOR_FILE_ANSWER_H

#include "app/connector/file/upload.h"

/*
 * The lists of the plan take up to 2,832 KiB, the columns 850 KiB, and the other fields 400 KiB.
 * The lists of effects.h get what is left.
 */
#define ANSWER_BYTES_MAX (4090u << 10)

struct file_answer {
    unsigned status;
    const char *word;   /* the `state` of a success, or the `reason` of an error */
    const char *detail; /* It may be empty. */
};

/* For a preview, this reads the roster's first rows again. */
void answer_put(struct writer *out, struct file_upload *upload, struct file_answer answer);

#endif
