#include "media/worker/spool.h"

#include <libavutil/time.h>
#include <stdlib.h>

static struct item *item_at(struct list *link)
{
    return list_entry(link, struct item, link);
}

static void free_all(struct list *items)
{
    for (struct list *it = list_pop(items); it != NULL; it = list_pop(items)) {
        free(item_at(it)->owned);
        free(item_at(it));
    }
}

void spool_init(struct spool *s)
{
    *s = (struct spool){.taken = &s->items};
    list_init(&s->items);
    pthread_mutex_init(&s->lock, NULL);
    pthread_cond_init(&s->wake, NULL);
}

void spool_close(struct spool *s)
{
    free_all(&s->items);
    pthread_cond_destroy(&s->wake);
    pthread_mutex_destroy(&s->lock);
}

/* --- The queue --- */

bool spool_push(struct spool *s, struct item what)
{
    bool is_frame = what.type == ITEM_VIDEO || what.type == ITEM_THUMBNAIL;
    size_t limit = (size_t)SPOOL_WAITING_BYTES_MAX * (is_frame ? 1 : 2);
    struct item *item =
        what.owned != NULL || what.type == ITEM_FINISH ? malloc(sizeof(what)) : NULL;
    what.bytes += sizeof(what);
    what.queued_us = av_gettime_relative();
    what.video.data = what.owned;
    pthread_mutex_lock(&s->lock);
    bool fits = item != NULL && s->waiting_bytes + what.bytes <= limit;
    if (fits) {
        *item = what;
        s->waiting_bytes += what.bytes;
        list_push_back(&s->items, &item->link);
    }
    if (s->is_encoding || !what.can_wait) {
        pthread_cond_signal(&s->wake);
    }
    pthread_mutex_unlock(&s->lock);
    if (!fits) {
        free(what.owned);
        free(item);
    }
    return fits;
}

void spool_stop(struct spool *s)
{
    pthread_mutex_lock(&s->lock);
    s->is_stopped = true;
    pthread_cond_signal(&s->wake);
    pthread_mutex_unlock(&s->lock);
}

const struct item *spool_peek(struct spool *s, bool is_encoding)
{
    pthread_mutex_lock(&s->lock);
    s->is_encoding = is_encoding;
    while (s->taken->next == &s->items && !s->is_stopped) {
        pthread_cond_wait(&s->wake, &s->lock);
    }
    const struct item *item = s->is_stopped ? NULL : item_at(s->taken->next);
    pthread_mutex_unlock(&s->lock);
    return item;
}

void spool_take(struct spool *s)
{
    pthread_mutex_lock(&s->lock);
    s->taken = s->taken->next;
    s->waiting_bytes -= item_at(s->taken)->bytes;
    s->kept_bytes += item_at(s->taken)->bytes;
    pthread_mutex_unlock(&s->lock);
}

/* --- Kept items --- */

/* Needs no lock: only this thread changes the backward links of kept items. */
const struct item *spool_start_before(struct spool *s, const struct item *item)
{
    struct list *it = item != NULL ? item->link.prev : s->taken;
    while (it != &s->items && !item_at(it)->is_start) {
        it = it->prev;
    }
    return it != &s->items ? item_at(it) : NULL;
}

void spool_trim(struct spool *s, unsigned n_starts)
{
    const struct list *first = NULL;
    struct list dropped;
    size_t bytes = 0;
    s->kept_bytes = 0;
    for (struct list *it = s->taken; it != &s->items && n_starts > 0; it = it->prev) {
        bytes += item_at(it)->bytes;
        if (item_at(it)->is_start && bytes <= SPOOL_KEPT_BYTES_MAX) {
            first = it;
            s->kept_bytes = bytes;
            n_starts--;
        }
    }
    list_init(&dropped);
    pthread_mutex_lock(&s->lock);
    if (first == NULL) {
        first = s->taken->next;
        s->taken = &s->items;
    }
    while (s->items.next != first) {
        list_push_back(&dropped, list_pop(&s->items));
    }
    pthread_mutex_unlock(&s->lock);
    free_all(&dropped);
}

void spool_reader_init(struct spool_reader *r, const struct item *first)
{
    r->last = first->link.prev;
    r->has_ended = false;
}

const struct item *spool_read(struct spool *s, struct spool_reader *r)
{
    const struct item *item = NULL;
    pthread_mutex_lock(&s->lock);
    if (r->last == s->taken || s->is_stopped) {
        r->has_ended = true;
    } else {
        item = item_at(r->last->next);
        r->last = &item->link;
    }
    pthread_mutex_unlock(&s->lock);
    return item;
}

bool spool_reader_ended_before(const struct spool_reader *r, const struct item *taken)
{
    return r->has_ended && r->last != &taken->link;
}
