/* Renders the `warnings` field of a directory, and serves DELETE /warnings/{kind}, which dismisses
 * a warning. */
#include "app/worker/api/admin/admin.h"

#include "app/shared/warning_json.h"
#include "app/worker/api/writes.h"
#include "raft/sys/clock.h"

void warnings_add(struct writer *out, const char *label, const struct admin_directory *directory)
{
    uint8_t buffer[WARNINGS_BYTES_MAX];
    struct writer packed = writer_of(buffer, sizeof(buffer));
    /* Normally all current warnings are written. In the audit record of a dismissal, `warning` is
     * the dismissed kind plus 1, and only that warning is written, even if it has expired since. */
    if (directory->warning == 0)
        (void)warning_pack_all(&packed, directory, clock_wall_ms());
    else if (directory->warning <= WARNING_KINDS)
        put_warning(&packed, warning_of(directory, (unsigned)directory->warning - 1, 0));
    warning_json_add_all(out, label, writer_bytes(&packed));
}

static bool on_written(struct exchange *x, const struct users_answer *answer)
{
    if (answer->kind == USERS_NOT_FOUND)
        writes_answer_problem(x, answer, PROBLEM_NOT_FOUND, NO_SUCH_DIRECTORY);
    return answer->kind == USERS_NOT_FOUND;
}

static void respond_no_kind(struct exchange *x)
{
    char detail[64 + OVERVIEW_MARKS_BYTES_MAX] = "";
    struct writer out = writer_of(detail, sizeof(detail) - 1);
    put_text(&out, "there is no such kind of warning; the kinds are:");
    for (unsigned kind = 0; kind < WARNING_KINDS; kind++) {
        put_u8(&out, ' ');
        put_text(&out, warning_traits(kind)->name);
    }
    respond_problem(x, PROBLEM_NOT_FOUND, detail);
}

void warnings_delete(struct exchange *x)
{
    struct bytes name = x->request.route.prefix.len > 0
                            ? bytes_from(x->request.route.prefix, sizeof("/directories/") - 1)
                            : bytes_of_text(DIRECTORY_DEFAULT);
    unsigned kind = 0;
    while (kind < WARNING_KINDS &&
           !bytes_equal(x->request.route.item, bytes_of_text(warning_traits(kind)->name)))
        kind++;
    struct users_command command = {
        .kind = USERS_ADMIN,
        .admin = {ADMIN_CHANGE, {ADMIN_DIRECTORY, .directory = {name, .warning = kind + 1}}}};
    x->request.route.links = admin_links_for(&command.admin.wanted) & OR_LINKS;
    if (kind == WARNING_KINDS)
        respond_no_kind(x);
    else if (warning_traits(kind)->remedy != nullptr)
        respond_problem(x, PROBLEM_CONFLICT, warning_traits(kind)->remedy);
    else if (exchange_knows_query(x, "") && writes_read_fields(x, &command))
        writes_submit(x, &command, on_written);
}
