#include "nodes/api/list_blocks.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define CAPACITY_MIN 16

int list_blocks_compare(const struct list_blocks *blocks, const char *a, const char *b)
{
    if (a[0] == '\0' || b[0] == '\0') {
        return strcmp(a, b);
    }
    const uint32_t of_a = views_partition(blocks->views, VIEW_ACCOUNTS, a);
    const uint32_t of_b = views_partition(blocks->views, VIEW_ACCOUNTS, b);
    if (of_a != of_b) {
        return of_a < of_b ? -1 : 1;
    }
    return strcmp(a, b);
}

void list_blocks_close(struct list_blocks *blocks)
{
    free(blocks->all);
    bytes_close(&blocks->gzip.out);
    *blocks = (struct list_blocks){0};
}

/* --- Making a list --- */

void list_blocks_begin(struct list_blocks *blocks, struct views *views, size_t gzip_expected)
{
    *blocks = (struct list_blocks){.views = views};
    http_gzip_begin(&blocks->gzip, gzip_expected);
}

static struct list_place start_of(const struct list_blocks *blocks, size_t i)
{
    return i > 0 ? blocks->all[i - 1].end : (struct list_place){0};
}

/* Completes the block with the position of its piece. */
static int append(struct list_blocks *blocks, struct list_block block,
                  const struct http_gzip_piece *piece)
{
    if (blocks->n == blocks->capacity) {
        const size_t capacity = blocks->n > 0 ? 2 * blocks->n : CAPACITY_MIN;
        struct list_block *grown = realloc(blocks->all, capacity * sizeof(*grown));
        if (grown == NULL) {
            return WEIR_ENOMEM;
        }
        blocks->all = grown;
        blocks->capacity = capacity;
    }
    block.gzip_at = blocks->gzip.out.len;
    block.gzip_len = piece->len;
    block.crc32 = piece->crc32;
    blocks->all[blocks->n++] = block;
    http_gzip_append(&blocks->gzip, piece);
    return bytes_error(&blocks->gzip.out);
}

static int compress_until(struct list_blocks *blocks, const struct bytes *text,
                          const struct list_place *end)
{
    const size_t at = start_of(blocks, blocks->n).at;
    const struct list_block block = {.end = *end, .has_changed = blocks->has_rest_changed};
    struct http_gzip_piece piece;
    int rc = http_gzip_piece(text->data + at, end->at - at, &piece);
    if (rc != 0) {
        return rc;
    }
    rc = append(blocks, block, &piece);
    free(piece.data);
    return rc;
}

/* A cut waits until as much text follows it. Otherwise each block that grows would leave a tiny one
 * behind. */
int list_blocks_advance(struct list_blocks *blocks, const struct bytes *text,
                        const struct list_place *place)
{
    const size_t from = blocks->cut.at > 0 ? blocks->cut.at : start_of(blocks, blocks->n).at;
    if (place->at - from < LIST_BLOCK_BYTES) {
        return 0;
    }
    int rc = 0;
    if (blocks->cut.at > 0) {
        rc = compress_until(blocks, text, &blocks->cut);
        blocks->has_rest_changed = blocks->has_changed_behind_cut;
    }
    blocks->cut = *place;
    blocks->has_changed_behind_cut = false;
    return rc;
}

int list_blocks_flush(struct list_blocks *blocks, const struct bytes *text,
                      const struct list_place *place)
{
    int rc = compress_until(blocks, text, place);
    blocks->cut = (struct list_place){0};
    blocks->has_rest_changed = blocks->has_changed_behind_cut = false;
    return rc;
}

/* The first block has the list's head, the last one its end, and the first item has no comma. */
bool list_blocks_can_copy(const struct list_blocks *old, size_t i, uint64_t n_items)
{
    return !old->have_all_changed && i + 1 < old->n && !old->all[i].has_changed &&
           start_of(old, i).n_items > 0 && n_items > 0;
}

int list_blocks_copy(struct list_blocks *blocks, struct bytes *text, const struct list_blocks *old,
                     const struct http_body *old_body, size_t i)
{
    const struct list_place old_start = start_of(old, i), start = start_of(blocks, blocks->n);
    struct list_block block = old->all[i];
    const struct http_gzip_piece piece = {.data = old_body->gzip->data + block.gzip_at,
                                          .len = block.gzip_len,
                                          .n = block.end.at - old_start.at,
                                          .crc32 = block.crc32};
    assert(start.at == text->len);
    bytes_put(text, old_body->data + old_start.at, piece.n);
    if (bytes_error(text) != 0) {
        return bytes_error(text);
    }
    block.end.at = text->len;
    block.end.n_items = start.n_items + (block.end.n_items - old_start.n_items);
    return append(blocks, block, &piece);
}

int list_blocks_finish(struct list_blocks *blocks, struct http_body *body)
{
    struct http_body *gzip = http_gzip_end(&blocks->gzip);
    if (gzip == NULL) {
        return WEIR_ENOMEM;
    }
    http_body_set_gzip(body, gzip);
    return 0;
}

/* --- Changes --- */

/* The first of `n` blocks that does not end before the channel; `n`: there is none. */
static size_t find(const struct list_blocks *blocks, size_t n, const char *channel)
{
    size_t low = 0, high = n;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (list_blocks_compare(blocks, blocks->all[middle].end.after, channel) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

void list_blocks_note_change(struct list_blocks *finished, const char *channel)
{
    if (finished->n > 0) {
        finished->all[find(finished, finished->n - 1, channel)].has_changed = true;
    }
}

void list_blocks_note_early_change(struct list_blocks *blocks, const char *cursor,
                                   const char *channel)
{
    if (list_blocks_compare(blocks, channel, cursor) > 0) {
        return;
    }
    const size_t i = find(blocks, blocks->n, channel);
    if (i < blocks->n) {
        blocks->all[i].has_changed = true;
    } else {
        blocks->has_rest_changed = blocks->has_changed_behind_cut = true;
    }
}
