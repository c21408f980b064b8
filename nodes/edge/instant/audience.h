/* The connections that receive one rendition. They share the source's ring of prepared frames, and
 * each has a cursor in it. A viewer who changes quality moves to another audience of the channel.
 *
 * A write costs the same for one picture or three, so a process with many viewers writes to them
 * less often. Relays below it get each picture at once, and are not counted.
 *
 * A protected stream goes only to viewers with the right, and to trusted relays. Loop thread. */
#ifndef NODES_EDGE_INSTANT_AUDIENCE_H
#define NODES_EDGE_INSTANT_AUDIENCE_H

#include "base/map.h"
#include "net/ws_pace.h"
#include "nodes/edge/instant/command.h"
#include "nodes/edge/instant/replies.h"
#include "nodes/edge/instant/splice.h"
#include "nodes/upstream/crowds.h"

struct audience;

/* All audiences of a process. The owner sets the members up to `data`; the rest is zero. */
struct audiences {
    struct node *node;
    /* A waiting request's source has left INSTANT_OPENING. It must answer. */
    void (*decided)(void *data, struct http_exchange *ex, enum instant_state state,
                    bool is_protected);
    void *data;
    struct map by_channel;
    unsigned n_viewers;
    unsigned n_unknown; /* audiences whose video has never been live */
};

/* A connection's memory (ws_user). The owner sets the members up to `person`. */
struct audience_member {
    struct ws_conn *conn;
    bool is_relay;
    bool asks_itself;  /* as in watcher_child_asks_itself */
    bool is_unchecked; /* a relay's link with INSTANT_UNCHECKED */
    bool wants_cues;
    const char *ticket;     /* of a viewer; may be "" */
    const char *credential; /* of a relay, as in watcher_child_credential */
    struct person person;
    struct list link;
    struct audience *audience; /* NULL: it has ended */
    uint64_t cursor;
    int64_t cue_version;  /* of the last cue that it got */
    uint64_t overlap_end; /* frames below it repeat times that the viewer has, and are not late */
    int64_t patience_ms;
    struct ws_pace pace;
    /* While the stream is protected. */
    bool is_admitted;
    bool knows_protection; /* a relay has got that notice */
    int64_t decided_ms;    /* of the last check with a result */
    /* Of a viewer who sends commands. */
    bool has_commanded;
    struct audience *target; /* NULL: no switch waits */
    struct list target_link;
    struct splice splice;
    struct instant_budget budget;
    struct replies replies;
};

/* Finds or opens it. It ends by itself. WEIR_ENOTFOUND: no such live video. WEIR_EBUSY: too many
 * wait for their source. WEIR_ENOMEM. */
int audience_get(struct audiences *all, const struct edge_path *path,
                 struct audience **ret_audience);
/* Calls `decided`, now or later. */
void audience_await(struct audience *a, struct http_exchange *ex);
void audience_join(struct audience *a, struct audience_member *m);
void audience_leave(struct audiences *all, struct audience_member *m);
/* The member's socket accepts bytes again. */
void audience_write(struct audience_member *m);
/* A text from a viewer. */
void audience_command(struct audience_member *m, const uint8_t *text, size_t n);
/* Answers waiting requests. The connections stay open. */
void audiences_close(struct audiences *all);

#endif
