#include "views/chat/tag_page.h"

#include <assert.h>

#define VERSION   1
#define HEAD_SIZE 1
#define TAG_SIZE  4
#define ROW_SIZE  12

bool tag_page_is_valid(const struct bytes *page)
{
    return page->len > HEAD_SIZE && page->len % ROW_SIZE == HEAD_SIZE && page->data[0] == VERSION;
}

size_t tag_page_rows(const struct bytes *page)
{
    return page->len / ROW_SIZE;
}

static uint8_t *row_at(const struct bytes *page, size_t index)
{
    assert(index < tag_page_rows(page));
    return page->data + HEAD_SIZE + index * ROW_SIZE;
}

struct tag_row tag_page_row(const struct bytes *page, size_t index)
{
    const uint8_t *row = row_at(page, index);
    return (struct tag_row){load_be32(row), (int64_t)load_be64(row + TAG_SIZE)};
}

void tag_page_erase(struct bytes *page, size_t index)
{
    store_be32(row_at(page, index), 0);
}

void tag_page_add(struct bytes *page, struct tag_row row)
{
    if (page->len == 0) {
        bytes_put_u8(page, VERSION);
    }
    bytes_put_be32(page, row.tag);
    bytes_put_be64(page, (uint64_t)row.offset);
}

bool tag_page_find(const struct bytes *page, uint32_t mask, uint32_t bits, size_t *index)
{
    assert(*index <= tag_page_rows(page));
    for (size_t i = *index; i > 0; i--) {
        uint32_t tag = load_be32(page->data + HEAD_SIZE + (i - 1) * ROW_SIZE);
        if ((tag & mask) == bits && tag != 0) {
            *index = i - 1;
            return true;
        }
    }
    return false;
}
