/* Turns a row that holds a SCIM user or group (entity.h) into the command that creates it. */
#ifndef ROLLCALL_CTL_IMPORT_SCIM_ROW_H
#define ROLLCALL_CTL_IMPORT_SCIM_ROW_H

#include "app/shared/reader/row.h"
#include "raft/directory/protocol/command.h"

/*
 * Builds the command that creates the row's SCIM resource, without group members. The command's
 * document is written to `out`. A failure sets `row->why`.
 */
[[nodiscard]] bool scim_row_compile(struct import_row *row, struct writer *out,
                                    struct users_scim *ret_create);

#endif
