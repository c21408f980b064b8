/* Audio that only live viewers get. If the owner has chosen the recorded track, the video
 * renditions contain it, and the encoder's first track is RENDITION_LIVE_AUDIO. A broadcast with
 * that rendition keeps all of its further audio tracks out of its recording. Front loop. */
#ifndef NODES_EDGE_HLS_LIVE_AUDIO_H
#define NODES_EDGE_HLS_LIVE_AUDIO_H

#include "nodes/edge/edge.h"

/* 1 if the broadcast has that rendition, 0, or an error of the view. */
int live_audio_exists(const struct edge *e, const char *channel, uint64_t broadcast);
/* The same, but 0 unless that rendition is one of its further audio tracks. */
int live_audio_includes(const struct edge *e, const char *channel, uint64_t broadcast,
                        const char *rendition);
/* True if the path's segment of `r` is such audio, and too old for a live player. */
bool live_audio_has_expired(const struct edge *e, const struct edge_path *path,
                            const struct lifecycle_rendition *r);

#endif
