/* Validates the settings of the script deploy/backup. The settings for the backup folder and the
 * interval are defined in raft/node/config.c. */
#ifndef ROLLCALL_CTL_SETUP_BACKUP_H
#define ROLLCALL_CTL_SETUP_BACKUP_H

#include "raft/sys/settings.h"

extern const struct settings setup_backup_settings;

/* Validates the folder's path and the settings in the environment, and prints what is wrong. */
[[nodiscard]] bool setup_backup_valid(const char *folder);
/* Prints the remedy if the remote would get plaintext, and then returns false. */
[[nodiscard]] bool setup_backup_check_encryption(const char *folder);
/* Warns if the backup settings need a program that is missing, or if the remote gets no copies. */
void setup_backup_warn(const char *folder);

#endif
