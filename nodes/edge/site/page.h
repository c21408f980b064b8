/* The page as the node answers it: index.html with two lines replaced.
 *
 *   <!--weir:head-->   title, description, link preview, links to the feed and to oEmbed, and the data
 *                      for the first screen: <script type="application/json" id="weir-state">
 *   <!--weir:body-->   text for browsers without scripts
 *
 * An index.html without them is sent unchanged. Rendered pages are kept for a second, or until an
 * account or the broadcast changes. Loop thread. */
#ifndef NODES_EDGE_SITE_PAGE_H
#define NODES_EDGE_SITE_PAGE_H

#include "nodes/edge/edge.h"
#include "nodes/edge/listings/kept.h"
#include "nodes/edge/site/address.h"
#include "nodes/site/branding.h"
#include "nodes/site/schedule/event.h"
#include "nodes/site/shown_name.h"
#include "views/accounts/accounts.h"

#define EDGE_PAGE_MAX        (4u << 20)
#define EDGE_DESCRIPTION_MAX 200 /* code points */

struct edge_pages;
int edge_pages_new(struct edge *e, struct edge_pages **ret_pages);
void edge_pages_free(struct edge_pages *pages); /* may be NULL */
/* Answers after edge_file_read has failed. */
void edge_file_fail(struct http_exchange *ex, const char *name, int status);
/* Answers with the page for this address. */
void edge_page_send(struct edge *e, struct http_exchange *ex, const struct edge_address *address);

/* Header lines of HTML. `embed`: pages of any site may frame it. */
const char *edge_page_headers(bool embed);

/* What anybody may see of a collection. */
struct edge_collection {
    char title[ACCOUNT_TITLE_MAX + 1];
    char description[4 * (EDGE_DESCRIPTION_MAX + 2)]; /* its start */
    uint64_t cover;                                   /* its first public video; 0: none */
};

/* What a page is about. */
struct edge_subject {
    struct edge *edge;
    const struct edge_address *address;
    const char *site; /* URL */
    char site_name[SITE_NAME_SIZE];
    bool is_branded;                      /* the operator has set that name */
    int status;                           /* 200 or 404 */
    bool is_protected;                    /* so it is not known */
    bool hides_live;                      /* the live audience is not public */
    bool is_for_program;                  /* set by the caller; see edge_newest_time_ms */
    bool known;                           /* the members below are filled */
    struct account_channel channel;       /* of EDGE_CHANNEL, with the next three */
    char author[SHOWN_NAME_LABEL_SIZE];   /* the channel's own name, or its owner's */
    const struct lifecycle_channel *live; /* NULL: it is not live */
    struct lifecycle_broadcast broadcast; /* of has_broadcast, with its title and category */
    struct lifecycle_info info;
    struct clip clip; /* of a clip, with its folder below /hls/ */
    char clip_folder[80];
    struct schedule_event event; /* of an event */
    struct edge_collection collection;
};
/* Reads the views. `address` and `site` must outlive the subject. */
void edge_subject_read(struct edge *e, const struct edge_address *address, const char *site,
                       struct edge_subject *ret_subject);
const char *edge_subject_title(const struct edge_subject *s);
/* "A title - Alice", as text. */
void edge_subject_put_title(const struct edge_subject *s, struct bytes *out);
/* The start of the description of one of its channel's videos. False: that has none. */
bool edge_subject_put_description(const struct edge_subject *s, uint64_t broadcast,
                                  struct bytes *out);
/* The path of its newest picture, and its size if it is known; false: there is none. */
#define EDGE_PICTURE_MAX 96
struct edge_picture {
    char path[EDGE_PICTURE_MAX];
    uint32_t width, height;
    bool is_of_video; /* and not an avatar */
};
bool edge_subject_picture(const struct edge_subject *s, struct edge_picture *ret_picture);
/* The same, but the frame of a recording is large, and its size unknown. */
bool edge_subject_large_picture(const struct edge_subject *s, struct edge_picture *ret_picture);
/* True if its channel and its video, if any, are for the site's lists and for search engines. */
bool edge_subject_is_listed(const struct edge_subject *s);
/* Changes when the subject may have changed, apart from numbers of viewers. */
void edge_subject_state(const struct edge *e, const struct edge_address *address,
                        char ret_state[EDGE_STATE_MAX]);

void edge_page_put_head(const struct edge_subject *s, struct bytes *out);
void edge_page_put_body(const struct edge_subject *s, struct bytes *out);

#endif
