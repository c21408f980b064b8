/* Any bytes as a block and as a page of tags, which must encode to the same bytes, and as a run. */
#include <assert.h>
#include <string.h>

#include "views/chat/fold.h"
#include "views/chat/tag_page.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int count_item(void *n, int64_t ms, int64_t offset)
{
    (void)ms;
    (void)offset;
    ++*(size_t *)n;
    return 0;
}

static void check_block(const uint8_t *data, size_t size)
{
    struct chat_block block;
    struct bytes again;
    if (chat_block_decode(data, size, CHAT_OPEN_BLOCK, &block) != 0 || !chat_is_block(data, size)) {
        return;
    }
    bytes_init(&again, size);
    chat_block_begin(&again);
    for (unsigned i = 0; i < block.n; i++) {
        assert(chat_block_find(&block, block.entries[i].offset) == &block.entries[i]);
        chat_block_add(&again, &block.entries[i]);
    }
    assert(again.len == size && memcmp(again.data, data, size) == 0);
    bytes_close(&again);
}

/* A search for any tag finds the rows that are not erased, and none after their erasure. */
static void check_search(struct bytes *page, size_t n_tags)
{
    size_t n_found = 0, index = tag_page_rows(page);
    while (tag_page_find(page, 0, 0, &index)) {
        tag_page_erase(page, index);
        n_found++;
    }
    index = tag_page_rows(page);
    assert(n_found == n_tags && !tag_page_find(page, 0, 0, &index));
}

static void check_page(const uint8_t *data, size_t size)
{
    struct bytes page, again;
    size_t n_tags = 0;
    bytes_init(&page, size + 1);
    bytes_init(&again, size + 1);
    bytes_put(&page, data, size);
    if (tag_page_is_valid(&page)) {
        for (size_t i = 0; i < tag_page_rows(&page); i++) {
            const struct tag_row row = tag_page_row(&page, i);
            tag_page_add(&again, row);
            n_tags += row.tag != 0;
        }
        assert(again.len == size && memcmp(again.data, data, size) == 0);
        check_search(&page, n_tags);
    }
    bytes_close(&page);
    bytes_close(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct stored_key run = {
        .parts = KEY(chat_replay_times, "demo", 0, 0), .value = data, .value_len = size};
    size_t forward = 0, backward = 0;
    check_block(data, size);
    check_page(data, size);
    (void)chat_run_each(&run, false, count_item, &forward);
    (void)chat_run_each(&run, true, count_item, &backward);
    assert(forward == backward);
    return 0;
}
