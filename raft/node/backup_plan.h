/*
 * What the environment tells deploy/backup to do. The node takes no scheduled backup itself. It
 * reads the script's variables only for the doctor and the metrics.
 *
 * The package's units and the container's entry name their default folder in DEPLOY_BACKUP_DIR. It
 * counts only while ROLLCALL_BACKUP_DIR is unset, so an empty ROLLCALL_BACKUP_DIR means no backups.
 */
#ifndef ROLLCALL_NODE_BACKUP_PLAN_H
#define ROLLCALL_NODE_BACKUP_PLAN_H

struct backup_plan {
    bool is_on;
    bool stays_with_data;  /* The folder is the default one, and no copy is configured. */
    bool lacks_recipients; /* The remote gets no copies, because they would be plaintext. */
};

/* `folder` is the value of --backup-dir or ROLLCALL_BACKUP_DIR, or empty. */
struct backup_plan backup_plan_read(const char *folder);

#endif
