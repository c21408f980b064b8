#include "nodes/chat/feed/kept.h"

#include <stdlib.h>
#include <string.h>

#define EVENTS_FIRST 4

/* --- Spans --- */

static void span_init(struct span *span, struct kept *kept, int64_t low, int64_t high)
{
    *span = (struct span){.kept = kept, .low = low, .high = high};
    list_init(&span->in_room);
}

static void span_touch(struct span *span)
{
    if (lru_is_cached(&span->cached)) {
        lru_touch(span->kept->pool, &span->cached);
    } else {
        lru_insert(span->kept->pool, &span->cached, NULL, span->cached.bytes);
    }
}

static void span_resize(struct span *span, size_t added, size_t removed)
{
    lru_resize(span->kept->pool, &span->cached, span->cached.bytes + added - removed);
}

static void span_drop_oldest(struct span *span, unsigned n)
{
    span->low = span->events[n - 1].offset;
    for (unsigned i = 0; i < n; i++) {
        span_resize(span, 0, span->events[i].json.len);
        free(span->events[i].json.data);
    }
    span->n -= n;
    memmove(span->events, span->events + n, span->n * sizeof(span->events[0]));
}

static void span_empty(struct span *span)
{
    if (span->n > 0) {
        span_drop_oldest(span, span->n);
    }
    span_resize(span, 0, span->cap * sizeof(span->events[0]));
    free(span->events);
    span->events = NULL;
    span->cap = 0;
    span->low = span->high;
}

static int span_push(struct span *span, const struct room_event *event)
{
    if (span->events == NULL || span->n == span->cap) {
        unsigned cap = span->cap == 0 ? EVENTS_FIRST : 2 * span->cap;
        struct room_event *events = realloc(span->events, cap * sizeof(events[0]));
        if (events == NULL) {
            return WEIR_ENOMEM;
        }
        span_resize(span, (cap - span->cap) * sizeof(events[0]), 0);
        span->events = events;
        span->cap = cap;
    }
    struct room_event copy = *event;
    copy.json.data = malloc(event->json.len);
    if (copy.json.data == NULL) {
        return WEIR_ENOMEM;
    }
    memcpy(copy.json.data, event->json.data, event->json.len);
    span->events[span->n++] = copy;
    span_resize(span, copy.json.len, 0);
    return 0;
}

/* The number of its events at or below the offset. */
static unsigned span_count(const struct span *span, int64_t offset)
{
    unsigned n = span->n;
    while (n > 0 && span->events[n - 1].offset > offset) {
        n--;
    }
    return n;
}

static void drop_state(struct kept *kept)
{
    span_resize(&kept->newest, 0, kept->state.len);
    bytes_close(&kept->state);
    bytes_init(&kept->state, FEED_FRAME_MAX);
}

static void span_release(struct lru *pool, void *element)
{
    struct span *span = element;
    struct kept *kept = span->kept;
    (void)pool;
    span_empty(span);
    if (span == &kept->newest) {
        drop_state(kept);
        return;
    }
    list_remove(&span->in_room);
    kept->n_older--;
    free(span);
}

LRU_KIND(spans, "chat_history", .release = span_release);

static void span_drop(struct span *span)
{
    lru_drop(span->kept->pool, &span->cached);
}

/* Spares this span: its readers are waiting. */
static void pool_trim(struct span *spared)
{
    span_touch(spared);
    lru_trim(spared->kept->pool, &spared->cached);
}

/* --- Changes --- */

void kept_pool_init(struct lru *pool, size_t size_max)
{
    lru_init(pool, &spans, LRU_UNLIMITED, size_max);
}

void kept_init(struct kept *kept, struct lru *pool)
{
    *kept = (struct kept){.pool = pool};
    span_init(&kept->newest, kept, -1, -1);
    list_init(&kept->older);
    bytes_init(&kept->state, FEED_FRAME_MAX);
}

void kept_clear(struct kept *kept)
{
    span_drop(&kept->newest);
    LIST_FOREACH_SAFE(it, next, &kept->older)
    {
        span_drop(list_entry(it, struct span, in_room));
    }
}

void kept_advance(struct kept *kept, int64_t offset)
{
    if (offset > kept->newest.high) {
        kept->newest.high = offset;
    }
}

void kept_append(struct kept *kept, const struct room_event *event)
{
    struct span *newest = &kept->newest;
    kept_advance(kept, event->offset);
    if (newest->n == KEPT_NEWEST_MAX) {
        span_drop_oldest(newest, KEPT_NEWEST_MAX / 2);
    }
    if ((event->flags & EVENT_OUTDATES) != 0 || span_push(newest, event) != 0) {
        kept_clear(kept);
        return;
    }
    if ((event->flags & EVENT_KEEPS_STATE) == 0) {
        drop_state(kept);
    }
    pool_trim(newest);
}

struct parsed_page {
    int64_t kept_from, low, high;
    struct room_event events[SOURCE_PAGE_MAX]; /* oldest first */
    unsigned n;
};

static bool parse_page(const struct feed_frame *answer, struct parsed_page *page)
{
    struct cursor in;
    bool is_reversed = answer->detail == FEED_BEFORE;
    cursor_init(&in, answer->body, answer->body_len);
    page->kept_from = (int64_t)cursor_le64(&in);
    page->high = answer->number;
    for (page->n = 0; cursor_ok(&in) && cursor_left(&in) > 0; page->n++) {
        if (page->n == SOURCE_PAGE_MAX || !feed_item_take(&in, &page->events[page->n]) ||
            page->events[page->n].offset < 0) {
            return false;
        }
    }
    for (unsigned i = 0; is_reversed && i < page->n / 2; i++) {
        struct room_event first = page->events[i];
        page->events[i] = page->events[page->n - 1 - i];
        page->events[page->n - 1 - i] = first;
    }
    page->low = answer->offset;
    if (is_reversed) {
        page->low = page->n == SOURCE_PAGE_MAX ? page->events[0].offset - 1 : -1;
    }
    int64_t previous = page->low;
    for (unsigned i = 0; i < page->n; i++) {
        if (page->events[i].offset <= previous) {
            return false;
        }
        previous = page->events[i].offset;
    }
    return cursor_ok(&in) && page->kept_from >= 0 && previous <= page->high &&
           page->high < INT64_MAX;
}

static struct span *older_new(struct kept *kept, int64_t high)
{
    if (kept->n_older == KEPT_OLDER_MAX) {
        span_drop(list_entry(list_next(&kept->older), struct span, in_room));
    }
    struct span *span = malloc(sizeof(*span));
    if (span != NULL) {
        span_init(span, kept, high, high);
        list_push_back(&kept->older, &span->in_room);
        kept->n_older++;
    }
    return span;
}

int kept_add_page(struct kept *kept, const struct feed_frame *answer)
{
    struct parsed_page page;
    struct span *span = &kept->newest;
    if (!parse_page(answer, &page)) {
        return WEIR_EPROTO;
    }
    kept->kept_from = page.kept_from;
    kept_advance(kept, page.high);
    if (page.low >= span->low) {
        return 0;
    }
    if (page.high == span->high) {
        span_empty(span);
    } else if ((span = older_new(kept, page.high)) == NULL) {
        return WEIR_ENOMEM;
    }
    for (unsigned i = 0; i < page.n; i++) {
        if (span_push(span, &page.events[i]) != 0) {
            span_drop(span);
            return WEIR_ENOMEM;
        }
    }
    span->low = page.low;
    pool_trim(span);
    return 0;
}

int kept_set_state(struct kept *kept, const uint8_t *members, size_t n)
{
    drop_state(kept);
    bytes_put(&kept->state, members, n);
    span_resize(&kept->newest, kept->state.len, 0);
    pool_trim(&kept->newest);
    return n > 0 ? bytes_error(&kept->state) : WEIR_EPROTO;
}

/* --- Reading --- */

bool kept_lacks_newest(const struct kept *kept)
{
    return kept->newest.low >= 0 && kept->newest.n < SOURCE_PAGE_MAX;
}

static struct span *find_after(struct kept *kept, int64_t after)
{
    if (after >= kept->newest.low) {
        return &kept->newest;
    }
    LIST_FOREACH(it, &kept->older)
    {
        struct span *span = list_entry(it, struct span, in_room);
        if (after >= span->low && after < span->high) {
            return span;
        }
    }
    return NULL;
}

bool kept_read_after(struct kept *kept, int64_t after, struct source_page *page)
{
    struct span *span = find_after(kept, after);
    if (span == NULL) {
        return false;
    }
    span_touch(span);
    unsigned at = span_count(span, after);
    unsigned end = span->n - at > page->limit ? at + page->limit : span->n;
    page->high = after;
    for (bool goes_on = true; goes_on && at < end; at++) {
        goes_on = page->cb(page->data, &span->events[at]);
        page->high = span->events[at].offset;
    }
    if (at == span->n && span->high > page->high) {
        page->high = span->high;
    }
    page->is_last = at == span->n && span == &kept->newest;
    page->kept_from = kept->kept_from;
    return true;
}

static bool has_enough(const struct span *span, int64_t high, unsigned limit)
{
    return high <= span->high && (span->low < 0 || span_count(span, high) >= limit);
}

static struct span *find_before(struct kept *kept, int64_t high, unsigned limit)
{
    if (has_enough(&kept->newest, high, limit)) {
        return &kept->newest;
    }
    LIST_FOREACH(it, &kept->older)
    {
        struct span *span = list_entry(it, struct span, in_room);
        if (has_enough(span, high, limit)) {
            return span;
        }
    }
    return NULL;
}

bool kept_read_before(struct kept *kept, int64_t before, struct source_page *page)
{
    int64_t high = before <= kept_position(kept) ? before - 1 : kept_position(kept);
    struct span *span = find_before(kept, high, page->limit);
    if (span == NULL) {
        return false;
    }
    span_touch(span);
    unsigned at = span_count(span, high);
    unsigned end = at > page->limit ? at - page->limit : 0;
    while (at > end && page->cb(page->data, &span->events[at - 1])) {
        at--;
    }
    page->high = high;
    page->kept_from = kept->kept_from;
    return true;
}
