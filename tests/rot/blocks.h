/* Damage to the blocks of a snapshot in Redis. A load must refuse each, and a poll must find it. */
#ifndef ROLLCALL_TESTS_ROT_BLOCKS_H
#define ROLLCALL_TESTS_ROT_BLOCKS_H

#include <stdint.h>

/* Tries every `stride`th bit and length. Returns the number of damages that went unnoticed. */
uint64_t rot_blocks(uint64_t stride, uint64_t *ret_damages);

#endif
