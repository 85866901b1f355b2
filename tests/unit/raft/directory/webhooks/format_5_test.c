/* Entries of format 5 store positions that later formats refuse or correct. */
#include "tests/unit/raft/directory/webhooks/backlog_support.h"

static uint64_t stored_position(void)
{
    struct row row = {TABLE_POSITIONS, .position = {id, .name = T("acme")}};
    must(view_get(s.view, &row));
    return row.position.sequence;
}

Test(webhooks_format_5, a_report_may_lie_beyond_the_last_event, IN_FORMAT_5)
{
    DO(WEBHOOK_CREATE);
    add(2);
    report(s.view->index, 9, 0);
    must(stored_position() == 9);
    raise_format();
    must(stored_position() <= 2);
}

Test(webhooks_format_5, a_seek_may_end_in_the_gap_of_a_restore, IN_FORMAT_5)
{
    DO(WEBHOOK_CREATE);
    add(2);
    must(state_begin_life(s.state, 1));
    DO(WEBHOOK_SEEK, .directory = T("acme"), .sequence = 9);
    must(stored_position() == 8);
}
