/* What an operator types, and what the tests of it share. */
#ifndef ROLLCALL_TESTS_E2E_OPERATOR_H
#define ROLLCALL_TESTS_E2E_OPERATOR_H

#include "tests/e2e/stack.h"

/* In commands: rollcallctl. */
#define CTL "\"$ROLLCALL_BIN/rollcallctl\" "

/* In shell: the byte there becomes another one, whatever it was; it may be of a random id. */
#define FLIP(file, offset)                                                       \
    "printf \"\\\\$(printf %03o $((255 ^ $(od -An -tu1 -j " offset " -N 1 " file \
    "))))\" | dd of=" file " bs=1 seek=" offset " conv=notrunc 2>/dev/null"

/* Runs it (see stack_shell); fails the test when its exit code is another, or `text` (nullptr: any)
 * is not in what it says. What it said is good until the next. */
const char *operator_does(const struct stack *stack, int code, const char *text,
                          const char *command);

/* Reloads the nginx of this folder ("$D", "$N"), and waits until its old workers have ended: until
 * then they accept connections beside the new ones. */
void operator_reloads_nginx(const struct stack *stack, const char *dir);

/* Draws a token and adds its line to D/tokens; the header field that shows it. */
void operator_draws(const struct stack *stack, const char *role, const char *name,
                    char header[static 160]);

/* POST /users at this port, for each number; all must be 201. */
void operator_enrols(int port, int from, int to);
/* The same under one request id, as a front would try it again at this node; the answer's body. */
const char *operator_tries(const struct stack *stack, int node, const char *name);

/* GET /users; the caller frees it. */
char *operator_lists(int port);
/* Waits until every node of this stack, at its own port, lists these users. */
void operator_expects(const struct stack *stack, const char *users);

#endif
