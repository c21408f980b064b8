/* What rooms read from: the views on a node, and the hops above on a relay. A node also has hops:
 * the homes of the channels that it does not serve.
 *
 * A call that can't be answered yet returns SOURCE_WAITS and registers its `wait`. The source later
 * runs the wait's callback, and the caller repeats the call. Other results are 0 or a negative
 * code. The source passes new events to fan_out.c. Loop thread. */
#ifndef NODES_CHAT_SOURCE_H
#define NODES_CHAT_SOURCE_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/list.h"

#define SOURCE_WAITS        1
#define SOURCE_NEWEST       INT64_MAX /* as `before` */
#define SOURCE_PAGE_MAX     100       /* events */
#define SOURCE_SETTINGS_MAX 768
#define SOURCE_REFUSAL_MAX  96

struct chat;
struct conn;
struct room;

/* Flags of an event. Feeds carry them: never renumber. */
enum {
    EVENT_SKIPPABLE = 1,   /* a sample may leave it out */
    EVENT_OUTDATES = 2,    /* earlier events read differently from now on */
    EVENT_KEEPS_STATE = 4, /* the room's settings and state are unchanged */
    EVENT_FROM_IRC = 8,    /* its author's client has shown it already */
};

struct room_event {
    int64_t offset, time_ms;
    uint8_t flags;
    struct bytes json; /* borrowed */
};
/* False ends the walk. */
typedef bool (*room_event_cb)(void *data, const struct room_event *event);

/* What the cluster has said about an offset that the source had not reached. */
enum source_reach { REACH_UNASKED, REACH_CONFIRMED, REACH_UNCONFIRMED };

struct source_wait {
    struct list link;
    void (*cb)(struct source_wait *wait);
    uint64_t deadline_ns; /* calls fail after it; 0: the source sets it at the first wait */
    int64_t offset;       /* of `reach` */
    enum source_reach reach;
    bool has_asked_accounts; /* for an unknown room */
};

static inline void source_wait_init(struct source_wait *wait, void (*cb)(struct source_wait *wait))
{
    *wait = (struct source_wait){.cb = cb, .offset = -1};
    list_init(&wait->link);
}

static inline void source_wait_cancel(struct source_wait *wait)
{
    list_remove(&wait->link);
}

/* Runs the callbacks of a list of waits. They may wait in that list again. */
static inline void source_wake(struct list *waits)
{
    struct list due;
    list_init(&due);
    list_move_all(&due, waits);
    for (struct list *it; (it = list_pop(&due)) != NULL;) {
        struct source_wait *wait = list_entry(it, struct source_wait, link);
        wait->cb(wait);
    }
}

struct room_info {
    int64_t position; /* all events up to this offset have been passed to the rooms */
    uint32_t slow;
    char settings[SOURCE_SETTINGS_MAX]; /* a JSON object */
    char refusal[SOURCE_REFUSAL_MAX];   /* for the client, after an error */
};

struct source_page {
    unsigned limit; /* events; up to SOURCE_PAGE_MAX */
    room_event_cb cb;
    void *data;
    /* Results. */
    int64_t high;      /* the page lacks no event up to this offset */
    int64_t kept_from; /* the cluster has dropped the events below this offset */
    bool is_last;      /* of read_after: all later events are still to come */
};

enum source_health {
    SOURCE_CURRENT,
    SOURCE_BEHIND,  /* if this lasts, relays should look for another hop */
    SOURCE_CUT_OFF, /* they must */
};

struct source {
    int (*start)(struct chat *chat, struct error *err);
    /* No connection reads afterwards. */
    void (*stop)(struct chat *chat);
    /* False: clients must go elsewhere. */
    bool (*serves_clients)(struct chat *chat);
    /* For relays. Call it several times a second while there are any. */
    enum source_health (*health)(struct chat *chat);

    /* The calls below need a successful `open` in the same turn of the loop, or an existing room.
     * WEIR_ENOTFOUND: unknown, closed or suspended. With `wait` NULL, nobody is called back. */
    int (*open)(struct chat *chat, const char *name, struct source_wait *wait,
                struct room_info *ret_info);
    /* Completes a new room, which has its name. */
    int (*attach)(struct room *room);
    /* As in struct room_info. */
    int64_t (*position)(const struct room *room);
    /* Waits until the position is at least `offset`. WEIR_ERANGE: the cluster has no such offset.
     * WEIR_EUNAVAILABLE: that is unknown. */
    int (*reach)(struct chat *chat, const char *name, int64_t offset, struct source_wait *wait);
    /* Events above `after`, oldest first. A page may be short without being the last one. */
    int (*read_after)(struct chat *chat, const char *name, int64_t after, struct source_wait *wait,
                      struct source_page *page);
    /* Events below `before`, newest first. A short page ends with the oldest one. */
    int (*read_before)(struct chat *chat, const char *name, int64_t before,
                       struct source_wait *wait, struct source_page *page);
    /* Appends the members of `state` that follow `now`. `conn` NULL: for an anonymous reader. */
    int (*read_state)(struct chat *chat, const char *name, struct conn *conn,
                      struct source_wait *wait, int64_t *ret_now_ms, struct bytes *out);
};

extern const struct source source_views, source_upstream, source_node;

#endif
