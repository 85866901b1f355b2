#include "raft/directory/protocol/user_csv.h"

static void put_fields(struct writer *out, const struct user *user, enum csv_mode mode)
{
    /* A valid email has no character that an inner apostrophe would follow. */
    const char *quote = mode == CSV_GUARDED && csv_needs_inner_guard(user->name) ? "\"" : "";
    put_text(out, quote);
    put_decimal(out, user->id);
    put_text(out, quote);
    put_text(out, ",");
    csv_put_field(out, user->name, mode);
    put_text(out, ",");
    csv_put_field(out, user->email, mode);
}

void user_csv_put(struct writer *out, const struct user *user, enum csv_mode mode)
{
    put_fields(out, user, mode);
    put_text(out, "\r\n");
}

void user_csv_put_with_status(struct writer *out, const struct user *user, enum csv_mode mode)
{
    put_fields(out, user, mode);
    put_text(out, user->inactive ? ",false\r\n" : ",true\r\n");
}
