/* Internals of store.c (the kinds of requests), queue.c (their way to the disk) and held.c. */
#ifndef STORE_QUEUE_H
#define STORE_QUEUE_H

#include "base/logging.h"
#include "base/map.h"
#include "store/file.h"
#include "store/priority.h"

#define STORE_BROADCAST_HEX 16
#define STORE_PREPARED      1024 /* broadcasts written at a time, roughly */

/* Each has STORE_INFLIGHT_MAX places. */
enum store_queue_kind {
    STORE_LIVE_PUTS,
    STORE_LIVE_READS,
    STORE_READS,
    STORE_CHANGES, /* other puts, marks, removals and packing */
    STORE_QUEUES
};

struct store_queue {
    struct list files;   /* that wait for a slot */
    uint32_t busy_slots; /* a bit for each call on the io threads */
    unsigned n_requests;
};

/* On an io thread. Of puts that are written together, only the first one's runs. */
typedef int (*store_run_fn)(struct store_request *r, struct store_file *file);
/* On the loop, before the request's callback. Returns the status for that. */
typedef int (*store_end_fn)(struct store_request *r, const char *object, int status);

struct store_request {
    struct store *store;
    enum store_queue_kind kind;
    store_run_fn run;
    store_end_fn end; /* may be NULL */
    struct store_change change;
    struct store_write write; /* of a put; it references its pieces */
    uint64_t position, size, started_ns;
    uint8_t *buf;
    struct http_body *body;
    bool quiet;
    uint64_t free_bytes_min; /* that a put must leave */
    uint64_t *ret_bytes;     /* of store_pack */
    store_put_cb cb;         /* or, of a get: */
    store_get_cb get_cb;
    void *data;
    /* Of queue.c: */
    struct list link;
    struct queued_file *waits_in; /* NULL: too late to drop it */
    struct env_defer defer;
    int status;
};

struct store {
    struct env *env;
    struct store_options options;
    struct store_cache *cache;
    struct map held, held_broadcasts;
    uint64_t held_bytes;
    struct map files;
    struct list idle;
    unsigned n_idle, n_users;
    struct store_queue queues[STORE_QUEUES];
    uint64_t slow_until_ns;                                 /* after a slow write of live video */
    char prepared[STORE_PREPARED][STORE_BROADCAST_HEX + 1]; /* broadcasts with existing folders */
    struct env_defer close_defer;
    void (*close_cb)(void *data);
    void *close_data;
    void (*watch)(void *data, const char *object);
    void *watch_data;
    bool closing;
    struct log_throttle complaints;
    struct metric *put_bytes, *put_errors, *cache_hits, *disk_reads;
    struct metric_histogram *put_us;
    char dir[];
};

/* Takes a place in the queue. WEIR_ECLOSED, WEIR_EINVAL, WEIR_EBUSY, WEIR_ENOMEM. */
int store_request_new(struct store *s, enum store_queue_kind kind, const char *object, void *data,
                      struct store_request **ret_request, struct error *err);
void store_request_free(struct store_request *r);
/* After WEIR_ENOMEM, `r` is gone. */
int store_request_start(struct store_request *r, const char *object, struct error *err);
/* Instead, for one that needs no disk. */
void store_request_answer_later(struct store_request *r, int status);
/* Size 0: to the end. */
bool store_is_being_written(struct store *s, const char *object, uint64_t position, uint64_t size);
void store_close_idle_files(struct store *s);
/* WEIR_EBUSY: requests for the broadcast are in flight. */
int store_close_files_of(struct store *s, const char *broadcast);

/* --- held.c --- */

/* The caller gets a reference. NULL: memory lacks some of the range. */
struct http_body *store_held_read(struct store *s, const char *object, uint64_t position,
                                  uint64_t size);
/* False: the range is not held. */
bool store_held_mark_on_disk(struct store *s, const char *object, uint64_t position, size_t size);

#endif
