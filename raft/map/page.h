/*
 * A page of the map: sorted rows in one allocation. Private to raft/map.
 *
 *     header | slot 0 ... slot n-1 | prefix | suffix 0, payload 0 | ... | suffix n-1, payload n-1
 *
 * The key of a row is the page's prefix followed by the row's suffix. The payload in a branch is a
 * struct map_link. In a leaf it is the value, or, for a value of more than MAP_INLINE_MAX bytes, a
 * pointer to a counted copy that the page's copies share. Payloads are not aligned.
 *
 * A few unused slots may follow the last. A row costs 4 bytes beside its suffix and payload. The
 * allocation grows and shrinks with the rows, so a page that is half full wastes nothing.
 *
 * A page holds one reference to each child and each shared value. A function that returns a page
 * and takes one that is not const may move it: the result replaces the argument.
 */
#ifndef ROLLCALL_MAP_PAGE_H
#define ROLLCALL_MAP_PAGE_H

#include "raft/map/map.h"

#define MAP_PAGE_ROWS_MAX 64u
#define MAP_PAGE_ROWS_MIN 16u
#define MAP_INLINE_MAX    128u

struct map_page {
    uint32_t refs;
    unsigned prefix_len : 12, level : 4; /* A leaf has level 0. */
    uint8_t count;
    uint8_t hint; /* where the last search ended; any value is valid */
    uint32_t slot[];
};

struct map_link {
    struct map_page *page;
    uint64_t rows; /* in the leaves below `page` */
};

/* These return a new page with one reference: empty, of rows [from, to), and of two neighbours. */
struct map_page *map_page_new(uint32_t level);
struct map_page *map_page_slice(const struct map_page *page, uint32_t from, uint32_t to);
struct map_page *map_page_join(const struct map_page *left, const struct map_page *right);

/* Gives up a reference. */
void map_page_drop(struct map_page *page);

/* Trades a reference for the only reference to a page with the same rows, which may be edited. */
struct map_page *map_page_own(struct map_page *page);

/* Returns true if the key is in the page. `*ret_at` is always set: the number of smaller keys. */
bool map_page_find(const struct map_page *page, struct bytes key, uint32_t *ret_at);

/* Assembles the key of a row in `buffer`. */
struct bytes map_page_key(const struct map_page *page, uint32_t at, uint8_t buffer[MAP_KEY_MAX]);
struct bytes map_page_value(const struct map_page *leaf, uint32_t at);
struct map_link map_page_link(const struct map_page *branch, uint32_t at);

/* The number of rows in the leaves below the first `count` rows of a page, or in them. */
uint64_t map_page_rows(const struct map_page *page, uint32_t count);

/* Asks the processor for a value that lies outside its leaf. The row need not exist. */
void map_page_prefetch(const struct map_page *leaf, uint32_t at);

/* The number of pages that hold this value of a leaf. */
uint32_t map_page_value_refs(const struct map_page *leaf, uint32_t at);

/*
 * Edits of a page with one reference. Key and value must not lie in that page. The page takes over
 * the reference of a link that it is given; map_page_set_link does not drop the previous one.
 */
struct map_page *map_page_add_value(struct map_page *leaf, uint32_t at, struct bytes key,
                                    struct bytes value);
struct map_page *map_page_add_link(struct map_page *branch, uint32_t at, struct bytes key,
                                   struct map_link link);
/* Replaces a value that lies in the page by one of the same length, or returns false. */
bool map_page_overwrite(struct map_page *leaf, uint32_t at, struct bytes value);
struct map_page *map_page_remove(struct map_page *page, uint32_t at);
void map_page_set_link(struct map_page *branch, uint32_t at, struct map_link link);

/* The order of keys: the result is negative, 0 or positive, as that of memcmp. */
int map_key_compare(struct bytes a, struct bytes b);

#endif
