/* Any bytes as the heads of a feed's frames, each behind its length in one byte. Events and pages
 * are kept, and whatever is then read from them is in order. */
#include <assert.h>

#include "nodes/chat/feed/kept.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool ascends(void *data, const struct room_event *event)
{
    int64_t *previous = data;
    assert(event->offset > *previous);
    *previous = event->offset;
    return true;
}

static bool descends(void *data, const struct room_event *event)
{
    int64_t *previous = data;
    assert(event->offset < *previous);
    *previous = event->offset;
    return true;
}

static void take(struct kept *kept, const struct feed_frame *frame)
{
    const struct room_event event = {frame->offset, frame->number, frame->detail,
                                     feed_text(frame->body, frame->body_len)};
    if (frame->detail == FEED_AFTER || frame->detail == FEED_BEFORE) {
        (void)kept_add_page(kept, frame);
    } else if (event.offset > kept_position(kept) && event.json.len > 0) {
        kept_append(kept, &event);
    }
    int64_t previous = frame->offset;
    struct source_page page = {.limit = SOURCE_PAGE_MAX, .cb = ascends, .data = &previous};
    (void)kept_read_after(kept, frame->offset, &page);
    previous = frame->offset;
    page.cb = descends;
    (void)kept_read_before(kept, frame->offset, &page);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct lru pool;
    struct kept kept;
    struct cursor in;
    kept_pool_init(&pool, 2048);
    kept_init(&kept, &pool);
    cursor_init(&in, data, size);
    while (cursor_ok(&in)) {
        struct frame outer = {.head_len = cursor_u8(&in)};
        struct feed_frame frame;
        outer.head = cursor_take(&in, outer.head_len);
        if (cursor_ok(&in) && feed_frame_parse(&outer, &frame)) {
            take(&kept, &frame);
        }
    }
    kept_clear(&kept);
    assert(pool.bytes == 0);
    return 0;
}
