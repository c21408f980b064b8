/* What the query of a request for a master playlist asks for. Front loop. */
#ifndef NODES_EDGE_HLS_OPTIONS_H
#define NODES_EDGE_HLS_OPTIONS_H

#include "media/package/omission.h"
#include "nodes/edge/edge.h"

struct edge_options {
    /* All nodes serve derived media. Until then, playlists name none, whatever the query says. */
    bool has_derived_media;
    bool is_tv;
    enum omission_kind omits;
};

bool edge_has_derived_media(const struct node *node, const char *channel);
/* False: the query is invalid, and the request was answered. */
bool edge_options_read(const struct edge *e, struct http_exchange *ex, const struct edge_path *path,
                       struct edge_options *ret_options);

#endif
