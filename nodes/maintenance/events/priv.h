/* Internals of nodes/maintenance/events/events.h: events.c (listening, timers, memory),
 * writer.c (appending), missed.c (records that this process has not folded). */
#ifndef NODES_MAINTENANCE_EVENTS_PRIV_H
#define NODES_MAINTENANCE_EVENTS_PRIV_H

#include "base/metrics.h"
#include "clients/log/append_at.h"
#include "nodes/maintenance/events/events.h"
#include "nodes/maintenance/events/json.h"
#include "nodes/maintenance/events/queue.h"

#define EVENTS_NS_PER_MS 1000000ULL
#define APPENDS_MAX      16 /* in flight in a partition; all but one are empty batches */
#define NO_OFFSET        (-1)

/* Events between the end of the topic and the start of the live queue. */
struct missed {
    enum {
        MISSED_NONE,
        MISSED_SCANNING, /* reads the source, up to a record that may have an event */
        MISSED_WAITING,  /* for another node that has the events */
        MISSED_FOLDING,
        MISSED_FOUND, /* `queue` has them all */
    } state;
    struct event_queue queue;
    struct weir_consumer *scan;
    struct refold *refold;
    int64_t limit; /* of the refold */
    uint64_t due_ns;
    unsigned failures; /* in a row */
};

struct writer_append {
    struct append_at request;
    int64_t end;
    uint32_t events;
};

/* One partition. */
struct writer {
    struct stream *stream;
    uint32_t partition;
    int64_t position; /* the topic has all events below it; NO_OFFSET: unknown */
    struct event_queue live;
    struct missed missed;
    bool took_over;      /* from a node with a lower rank */
    int64_t awaited;     /* offset of the next event; NO_OFFSET: none */
    uint64_t awaited_ns; /* since when */
    struct weir_offsets_req end_request;
    bool is_asking;
    bool is_outdated; /* an append has failed, so the topic may end behind `position` */
    struct writer_append appends[APPENDS_MAX];
    unsigned n_appends;
    uint64_t sent_ns;
    int64_t sent_to; /* `to` of the queue at that time */
    struct list due_link;
};

/* One topic of events. */
struct stream {
    struct events *events;
    const struct event_source *source;
    struct view_listener listener;
    struct writer *writers; /* NULL: the number of partitions is unknown */
    uint32_t n_writers;
    struct metric *written;
};

struct events {
    struct node *node;
    struct stream streams[EVENT_SOURCES];
    struct env_timer tick, linger;
    struct list due;          /* writers that act when `linger` ends */
    struct bytes json, batch; /* reused */
    size_t queued_bytes;      /* in live queues; at most that */
    struct writer *refolding; /* one at a time */
    unsigned n_asking;        /* requests that keep this memory */
    bool is_stopped;
    char refold_dir[CONFIG_PATH_MAX + 16];
};

/* events.c */
/* writer_act follows soon. */
void events_wake(struct writer *w);
/* After the answer to a request. False: it has stopped; `events` may be freed. */
bool events_end_asking(struct events *events);

/* writer.c */
/* This node's place in the order of writers, from 0; later ones wait longer. */
uint32_t writer_rank(const struct writer *w);
/* Appends what is due, or finds out whether another node has done that. */
void writer_act(struct writer *w);
void writer_tick(struct writer *w);
/* Forgets all events; the live queue begins at this offset. */
void writer_reset(struct writer *w, int64_t offset);

/* missed.c */
/* After each change of the position, and regularly. */
void missed_update(struct writer *w);
void missed_stop(struct writer *w);

#endif
