/* What one request may see of a channel's videos. It asks the views once for each different
 * audience, and again for each video that it shows. Front loop. */
#ifndef NODES_EDGE_LIBRARY_VISITOR_H
#define NODES_EDGE_LIBRARY_VISITOR_H

#include "nodes/edge/library/index.h"
#include "nodes/edge/listings/reader.h"

#define VISITOR_RULES 1024 /* that it remembers */

enum video_access {
    VIDEO_UNDECIDED,
    VIDEO_HIDDEN,
    VIDEO_LOCKED, /* the paywall shows its title */
    VIDEO_OPEN
};

struct visitor {
    struct list_reader reader;
    const struct video_index *index;

    /* Internals */
    bool has_paywall;
    bool has_reused_name;
    uint64_t guest_hash;
    size_t n_decided;
    struct decided_rule {
        uint64_t rule;
        enum video_access access;
    } decided[2 * VISITOR_RULES];
};

/* False: the request was answered, or its handler runs again later. */
bool visitor_open(const struct endpoint_call *call, struct visitor *ret_visitor);
/* For a response that everybody gets, whatever the request says. */
void visitor_init_anybody(const struct node *node, const struct video_index *index,
                          struct visitor *ret_visitor);
/* `video` may be NULL, which is hidden. */
enum video_access visitor_access(struct visitor *visitor, const struct library_video *video);
/* The shape `Broadcast`, or null for NULL. NULL: it can't be read, or is hidden. */
json_t *visitor_video_json(struct visitor *visitor, const struct library_video *video);
/* True if the visitor may edit the channel. */
bool visitor_is_editor(const struct visitor *visitor);

#endif
