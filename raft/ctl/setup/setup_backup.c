#include "raft/ctl/setup/setup_backup.h"

#include <stdio.h>
#include <string.h>

#define AGE_KEY_BYTES_MIN 62u

struct backup_schedule {
    uint32_t keep;
    const char *recipients;
};

#define AT(member) offsetof(struct backup_schedule, member)

static const struct setting rows[] = {
    {"keep", "N", "ROLLCALL_BACKUP_KEEP", "7", SETTING_U32, AT(keep), 1, 10000,
     "how many backups of this node are kept"},
    {"recipients", "KEY ...", "ROLLCALL_BACKUP_RECIPIENTS", "", SETTING_TEXT, AT(recipients), 0,
     INT32_MAX, "public keys of age; empty: no encryption"},
};

const struct settings setup_backup_settings = {
    .program = "rollcallctl", .usage = "", .notes = "", .row = rows, .rows = ARRAY_LEN(rows)};

/* The message quotes no word, because it may be a private key. */
static bool recipients_valid(const char *at)
{
    for (unsigned number = 1; *(at += strspn(at, " ")) != '\0'; number++) {
        size_t len = strspn(at, "abcdefghijklmnopqrstuvwxyz0123456789");
        if (strncmp(at, "age1", 4) != 0 || len < AGE_KEY_BYTES_MIN || len != strcspn(at, " ")) {
            fprintf(stderr,
                    "rollcallctl: ROLLCALL_BACKUP_RECIPIENTS: word %u is not a public key (age1…), "
                    "as `age-keygen -y KEY` prints it; blanks separate keys\n",
                    number);
            return false;
        }
        at += len;
    }
    return true;
}

bool setup_backup_valid(const char *folder)
{
    char name[] = "rollcallctl", *arguments[] = {name, NULL};
    struct backup_schedule schedule;
    if (folder[0] != '\0' && folder[0] != '/') {
        fputs("rollcallctl: ROLLCALL_BACKUP_DIR: expected an absolute path, such as "
              "/var/backups/rollcall\n",
              stderr);
        return false;
    }
    return settings_read(&setup_backup_settings, 1, arguments, &schedule, NULL) == SETTINGS_RUN &&
           recipients_valid(schedule.recipients);
}
