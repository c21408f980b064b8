/* A page is one stored value with the tags of several blocks (nonces.h). Pure.
 *
 *   u8 1         version
 *   at least once, with rising offsets:
 *     u32 tag    0: erased
 *     u64 offset
 *
 * Integers are big endian. The checksums are those of the store and of snapshots. */
#ifndef VIEWS_CHAT_TAG_PAGE_H
#define VIEWS_CHAT_TAG_PAGE_H

#include "base/bytes.h"

/* A page is full with so many rows. The block that fills it may add more. */
#define TAG_PAGE_ROWS 512

struct tag_row {
    uint32_t tag;
    int64_t offset;
};

bool tag_page_is_valid(const struct bytes *page);
/* The others take a valid or an empty page. */
size_t tag_page_rows(const struct bytes *page);
struct tag_row tag_page_row(const struct bytes *page, size_t index);
void tag_page_erase(struct bytes *page, size_t index);
/* A failure is that of `page`. */
void tag_page_add(struct bytes *page, struct tag_row row);
/* Searches backwards from the row before `*index`, for a tag with `bits` under `mask`. It skips
 * erased rows. False: none. */
bool tag_page_find(const struct bytes *page, uint32_t mask, uint32_t bits, size_t *index);

#endif
