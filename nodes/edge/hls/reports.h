/* The rendition reports of a live media playlist (RFC 8216bis, appendix B.1). Front loop. */
#ifndef NODES_EDGE_HLS_REPORTS_H
#define NODES_EDGE_HLS_REPORTS_H

#include "nodes/edge/hls/text.h"

#define EDGE_REPORTS_MAX     (LIFECYCLE_RENDITIONS_MAX + CAPTION_LANGUAGES_MAX)
#define EDGE_REPORT_URI_SIZE 64

struct edge_reports {
    struct playlist_report list[EDGE_REPORTS_MAX];
    char uris[EDGE_REPORTS_MAX][EDGE_REPORT_URI_SIZE];
    unsigned n;
};

/* The playlist that contains the reports. */
struct edge_reporter {
    const char *name; /* of its rendition */
    enum edge_form form;
    bool is_split; /* it is in the folder split/ */
};

/* Reports the other playlists by the URLs that the master playlist gives them. */
void edge_reports_list(const struct edge *e, const struct lifecycle_channel *c,
                       const struct edge_reporter *reporter, struct edge_reports *ret_reports);

#endif
