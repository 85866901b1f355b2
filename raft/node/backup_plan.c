#include "raft/node/backup_plan.h"

#include <stdlib.h>
#include <string.h>

/* The script ignores the white space around a value. */
static bool has_words(const char *text)
{
    return text != nullptr && text[strspn(text, " \t\n")] != '\0';
}

struct backup_plan backup_plan_read(const char *folder)
{
    const char *encrypts = getenv("ROLLCALL_BACKUP_REMOTE_ENCRYPTS");
    bool takes_plaintext = encrypts != nullptr && strcmp(encrypts, "yes") == 0;
    bool has_remote = has_words(getenv("ROLLCALL_BACKUP_REMOTE"));
    bool has_copy = has_remote || has_words(getenv("ROLLCALL_BACKUP_COPY"));
    bool is_default = !has_words(folder) && getenv("ROLLCALL_BACKUP_DIR") == nullptr &&
                      has_words(getenv("DEPLOY_BACKUP_DIR"));
    return (struct backup_plan){
        .is_on = has_words(folder) || is_default,
        .stays_with_data = is_default && !has_copy,
        .lacks_recipients =
            has_remote && !takes_plaintext && !has_words(getenv("ROLLCALL_BACKUP_RECIPIENTS")),
    };
}
