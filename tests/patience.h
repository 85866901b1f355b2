/*
 * How long tests wait for what is to come. Only a hang takes so long, however busy the machine is.
 * tests/mutants/run, whose bugs make many tests hang, sets ROLLCALL_TEST_PATIENCE_MS to less.
 */
#ifndef ROLLCALL_TESTS_PATIENCE_H
#define ROLLCALL_TESTS_PATIENCE_H

#include <stdint.h>
#include <stdlib.h>

static inline uint32_t patience_ms(void)
{
    const char *text = getenv("ROLLCALL_TEST_PATIENCE_MS");
    return text != nullptr ? (uint32_t)strtoul(text, nullptr, 10) : 120000;
}

#endif
