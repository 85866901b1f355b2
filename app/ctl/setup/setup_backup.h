/* The settings of deploy/backup. The folder and the interval are in raft/node/config.c. */
#ifndef ROLLCALL_CTL_SETUP_BACKUP_H
#define ROLLCALL_CTL_SETUP_BACKUP_H

#include "raft/sys/settings.h"

extern const struct settings setup_backup_settings;

/* Validates the folder's path and the settings in the environment, and prints what is wrong. */
NODISCARD bool setup_backup_valid(const char *folder);
/* Warns if this host lacks a folder or a program that those settings need. */
void setup_backup_warn(const char *folder);

#endif
