/* Runs the search index (nodes/api/search/index.h) on its thread (nodes/services/search/thread.h).
 *
 * A failure deletes the index. The worker then refuses searches and ignores changes until the next
 * SEARCH_RESET. Loop thread. */
#ifndef NODES_API_SEARCH_WORKER_H
#define NODES_API_SEARCH_WORKER_H

#include "base/env.h"
#include "net/http/budget.h"
#include "nodes/api/search/index.h"
#include "nodes/services/search/thread.h"

enum search_change_kind {
    SEARCH_RESET,           /* deletes the index, and starts an empty one */
    SEARCH_RESET_IN_MEMORY, /* the same without a file */
    SEARCH_DISCARD,         /* only deletes it */
    SEARCH_SET_CHANNEL,
    SEARCH_DELETE_CHANNEL,     /* `name` */
    SEARCH_DELETE_CHANNELS_OF, /* the user `name` */
    SEARCH_SET_BROADCAST,
    SEARCH_DELETE_BROADCAST,
    SEARCH_SET_CLIP,
    SEARCH_DELETE_CLIP,
    SEARCH_RESTART,       /* `partition` */
    SEARCH_RESTART_CLIPS, /* of the channel `name` */
    SEARCH_SWEEP,         /* `partition` */
    SEARCH_COMPLETE,      /* searches are answered from now on */
    SEARCH_SET_POSITION,
    SEARCH_SET_BOOKMARK,
    SEARCH_PURGE, /* if one is due */
};

struct search_change {
    struct list link;
    enum search_change_kind kind;
    union {
        char name[NAME_LEN_MAX + 1];
        uint32_t partition;
        struct search_channel channel;
        struct search_broadcast broadcast;
        struct search_clip clip;
        struct search_position *position; /* from malloc; owned by the change */
        struct {
            uint32_t partition;
            ProtobufCBinaryData bytes; /* the same */
        } bookmark;
        struct {
            int64_t now_ms, interval_ms;
        } purge;
    };
    char texts[]; /* that `broadcast` borrows */
};

struct search_job {
    void *data;
    struct http_payer payer; /* the caller's too */
    void (*cb)(struct search_job *job);
    struct search_query *query;
    struct search_map *map; /* with neither of these two, the next two count */
    struct search_language_page page;
    unsigned limit;
    int status;       /* out: 0, or a negative code */
    struct error err; /* out: why the search failed, if it is not for the state of the index */
    json_t *answer;   /* out: owned by cb */
    uint64_t took_ns; /* out */
    struct list link;
    struct env_post post;
};

struct search_worker_events {
    void *data;
    /* Once, first. `stored` is the position of the index in the file. NULL: there is none,
     * and `why` tells the reason. `bookmarks` may be emptied until the worker is freed. */
    void (*opened)(void *data, const struct search_position *stored,
                   struct directory_bookmarks *bookmarks, const struct error *why);
    /* Each time the index fails. */
    void (*failed)(void *data, int code, const struct error *why);
};

struct search_worker;
/* Begins to open the file. */
int search_worker_new(const struct search_file *file, struct search_worker_events events,
                      struct search_worker **ret_worker, struct error *err);
/* The index answers searches. */
bool search_worker_ready(struct search_worker *worker);
/* Changes that wait. The caller limits them. */
unsigned search_worker_changes(struct search_worker *worker);
/* All changes that it has been given. It takes them in that order. */
uint64_t search_worker_given(const struct search_worker *worker);
/* Owns `change`, from malloc. */
void search_worker_change(struct search_worker *worker, struct search_change *change);
/* WEIR_EUNAVAILABLE: the index is not complete; WEIR_EBUSY. Then cb does not run. */
int search_worker_ask(struct search_worker *worker, struct search_job *job);
/* Ends the thread, after a ready index has stored the waiting changes. Waiting jobs get
 * WEIR_ECLOSED. `cb` runs after all of them, and no event does. */
void search_worker_free(struct search_worker *worker, void (*cb)(void *data), void *data);

#endif
