/* Choice, order and groups of the renditions in any master playlist. Pure. */
#ifndef NODES_EDGE_HLS_VARIANTS_H
#define NODES_EDGE_HLS_VARIANTS_H

#include "config/languages.h"
#include "nodes/edge/hls/options.h"

#define EDGE_MASTER_BYTES_MAX 32768
#define EDGE_PREFIX_SIZE      (64 + OMISSION_FOLDER_SIZE)

struct edge_texts;

struct edge_master {
    struct edge_variant *list;
    unsigned n;
    /* URIs begin with `prefix`; those of video with hidden audio with `split_prefix`. */
    const char *prefix, *split_prefix;
    const struct config_languages *languages;
    const struct edge_texts *texts;
    const struct edge_options *options;
    bool is_live; /* its bitrates are forecasts, which may be raised */
};

/* Sorts and shortens the list. */
int edge_render_variants(struct edge_master *master, struct bytes *out);
/* True if the list has several audio tracks, so that its video is named with `split_prefix`. */
bool edge_variants_are_split(const struct edge_master *master);
/* In master.c: the same for the live master playlist. */
bool edge_live_is_split(const struct lifecycle_channel *c);

#endif
