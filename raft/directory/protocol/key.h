/* The parts of keys. Each is encoded so that memcmp orders keys by their parts. */
#ifndef ROLLCALL_DIRECTORY_KEY_H
#define ROLLCALL_DIRECTORY_KEY_H

#include "raft/base/bytes.h"

/* A number is the count of its significant bytes, and then these, the most significant first. */
void key_put_number(struct writer *out, uint64_t number);
uint64_t key_get_number(struct reader *in);

/*
 * A text is folded (fold.h) and cut at KEY_TEXT_BYTES_MAX. Each byte is raised by 1, so that a 0
 * can end it. key_put_text_prefix leaves out that end: all texts that begin so have this prefix.
 * Since texts are cut and folded, whoever finds a row by a text must compare the row's own text.
 */
#define KEY_TEXT_BYTES_MAX 960u
void key_put_text(struct writer *out, struct bytes text);
void key_put_text_prefix(struct writer *out, struct bytes text);
void key_skip_text(struct reader *in);

#endif
