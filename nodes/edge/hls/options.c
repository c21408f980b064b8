#include "nodes/edge/hls/options.h"

bool edge_has_derived_media(const struct node *node, const char *channel)
{
    const uint32_t partition = views_partition(node->views, VIEW_LIFECYCLE, channel);
    return views_rules(node->views, VIEW_LIFECYCLE, partition) >= VIEW_RULES_16;
}

bool edge_options_read(const struct edge *e, struct http_exchange *ex, const struct edge_path *path,
                       struct edge_options *ret_options)
{
    struct edge_options o = {.has_derived_media = edge_has_derived_media(e->node, path->channel)};
    const char *wrong = edge_profile_parse(http_query(ex, EDGE_PROFILE_PARAMETER), &o.is_tv);
    if (wrong == NULL && path->target == EDGE_VOD_MASTER) {
        wrong = omission_parse_parameter(http_query(ex, OMISSION_PARAMETER), &o.omits);
    }
    if (wrong != NULL) {
        edge_error(ex, 400, "%s\n", wrong);
        return false;
    }
    if (!o.has_derived_media) {
        o = (struct edge_options){.omits = OMIT_NONE};
    }
    *ret_options = o;
    return true;
}
