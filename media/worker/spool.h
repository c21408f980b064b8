/* The ladder's input: a queue from the source's thread to the ladder's. Items stay for a while
 * after they were taken, so that a rung which resumes can read the last segments.
 *
 *     kept ... a reader ... taken | waiting ...
 *
 * Items never change. Calls come from the ladder's thread, unless they name another one. */
#ifndef MEDIA_WORKER_SPOOL_H
#define MEDIA_WORKER_SPOOL_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/list.h"
#include "media/worker_wire.h"

#define SPOOL_WAITING_BYTES_MAX (96U << 20)
#define SPOOL_KEPT_BYTES_MAX    (64U << 20)

enum item_type { ITEM_CONFIG, ITEM_VIDEO, ITEM_THUMBNAIL, ITEM_PART, ITEM_DEMAND, ITEM_FINISH };

struct item {
    struct list link;
    enum item_type type;
    int64_t queued_us;
    size_t bytes;
    bool can_wait;           /* while nothing is encoded, it wakes no thread */
    bool is_start;           /* VIDEO: a key frame that starts a segment */
    struct wire_video video; /* VIDEO, THUMBNAIL */
    uint64_t msn;            /* the same */
    uint32_t n_frames;       /* PART */
    void *owned;             /* the configuration, the frame's bytes, the part, or the demand */
};

struct spool {
    pthread_mutex_t lock;
    pthread_cond_t wake;
    struct list items;
    struct list *taken; /* the last one; &items: none is kept */
    size_t waiting_bytes, kept_bytes;
    bool is_encoding, is_stopped;
};

struct spool_reader {
    const struct list *last; /* that it has read */
    atomic_bool has_ended;
};

void spool_init(struct spool *s);
void spool_close(struct spool *s);
/* The source's thread. Takes ownership of what.owned. False: memory is short or the queue is
 * full. */
bool spool_push(struct spool *s, struct item what);
/* Any thread. No call returns an item after this. */
void spool_stop(struct spool *s);

/* Waits for the next item, and leaves it in the queue. NULL: stopped. */
const struct item *spool_peek(struct spool *s, bool is_encoding);
void spool_take(struct spool *s);
/* The newest kept start before `item`, or of all if that is NULL. NULL: there is none. */
const struct item *spool_start_before(struct spool *s, const struct item *item);
/* Keeps the items from the last `n_starts` starts on, or fewer if they are too large. Only without
 * readers. */
void spool_trim(struct spool *s, unsigned n_starts);

void spool_reader_init(struct spool_reader *r, const struct item *first);
/* The reader's thread. NULL ends the reader: it has read all that was taken. */
const struct item *spool_read(struct spool *s, struct spool_reader *r);
/* True when the reader has ended without `taken`, which is the item that was just taken. */
bool spool_reader_ended_before(const struct spool_reader *r, const struct item *taken);

#endif
