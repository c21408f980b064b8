/* A recording as a VideoObject of schema.org, which search engines and yt-dlp read. Loop thread. */
#ifndef NODES_EDGE_SITE_VIDEO_OBJECT_H
#define NODES_EDGE_SITE_VIDEO_OBJECT_H

#include "nodes/edge/site/page.h"

/* A <script> element for the page of a public broadcast. Nothing while that is live, or if it can't
 * be read. */
void edge_video_object_put(const struct edge_subject *s, struct bytes *out);

#endif
