/*
 * The audit log, which begins with FORMAT_ADMIN.
 *
 * Each record counts against one budget, and a budget that is full loses its own oldest records.
 * A budget is a limit in bytes. The vendor has three budgets: for administrators, for support, and
 * for its other tokens. Each directory has two: for its set-up links, and for its other tokens. So
 * no token can evict the records of a higher role or of another customer.
 */
#ifndef ROLLCALL_DIRECTORY_AUDIT_H
#define ROLLCALL_DIRECTORY_AUDIT_H

#include "raft/directory/protocol/audit_record.h"
#include "raft/directory/store/view.h"

#define AUDIT_AGE_MS         (UINT64_C(400) * 24 * 3600 * 1000)
#define AUDIT_VENDOR_BYTES   (UINT64_C(32) << 20)
#define AUDIT_CUSTOMER_BYTES (UINT64_C(256) << 10)

struct applying;

/* An action to record. All fields may borrow from the view. */
struct audit_act {
    const char *noun, *verb; /* The action is recorded as "noun.verb". */
    struct bytes directory;
    const struct admin_object *before, *after; /* Either may be nullptr. */
    uint64_t more; /* a bit mask of extra fields to record, if the object has them */
    uint64_t user;
};

/* Adds a record, unless the entry's kind of command is not audited (users_command_traits). */
void audit_add(const struct applying *entry, struct audit_act act);
/* audit_add_restored records a restore. The current time is unknown then, because only requests
 * carry it. So audit_date_restored corrects the record's time when the next request is applied. */
void audit_add_restored(struct state_view *view);
void audit_date_restored(struct state_view *view, uint64_t time_ms);

bool audit_is_due(const struct state_view *view, uint64_t now_ms);
/* Removes up to `rows` records that are older than AUDIT_AGE_MS, by the log's time. */
void audit_expire(struct state_view *view, unsigned rows);

struct audit_reader {
    struct bytes directory; /* the directory to read, or empty for all directories */
    uint64_t cursor;        /* The reader's position is just after this sequence number. */
    uint32_t limit;
    bool descends;
};
/* Packs the records that fit, and moves the cursor past them. A cursor beyond the end of the log
 * counts as its end. Returns true if more records follow. */
bool audit_read(const struct state_view *view, struct audit_reader *reader, struct writer *out);

#endif
