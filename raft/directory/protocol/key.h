/* Encodes the numbers and texts that make up the keys of tables and indexes. Comparing two encoded
 * keys with memcmp gives the same order as comparing their parts one by one. */
#ifndef ROLLCALL_DIRECTORY_KEY_H
#define ROLLCALL_DIRECTORY_KEY_H

#include "raft/base/bytes.h"

/* A number is encoded as a length byte, and then its significant bytes in big-endian order. */
void key_put_number(struct writer *out, uint64_t number);
uint64_t key_get_number(struct reader *in);

/*
 * A text is folded (fold.h) and truncated to KEY_TEXT_BYTES_MAX. Each byte is incremented, so that
 * 0 can terminate it. key_put_text_prefix omits the terminator, for searches by prefix. Different
 * texts can have the same key, so the caller must compare the text of each row that it finds.
 */
#define KEY_TEXT_BYTES_MAX 960u
void key_put_text(struct writer *out, struct bytes text);
void key_put_text_prefix(struct writer *out, struct bytes text);
void key_skip_text(struct reader *in);

#endif
