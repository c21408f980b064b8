/* Addresses of the page. The page's script renders them; the node adds what others need: titles,
 * previews, the status.
 *
 *   /                                    the live channels
 *   /<channel>                           a channel
 *   /<channel>/<tab>                     a tab of it: about, chat, clips, collections or videos
 *   /<channel>/collection/<id>           a collection of its videos
 *   /<channel>/vod/<broadcast>           a past broadcast
 *   /<channel>/clip/<id>                 a clip
 *   /<channel>/event/<id>                an event of its schedule
 *   /embed/<channel>[/<broadcast>]       the player alone, for pages of other sites
 *   /embed/<channel>/<kind>-<id>         the same, of a clip, a collection or an event
 *   /embed/<channel>/<tab>               frames of the tabs chat and videos
 *   /dock/<channel>                      the chat alone
 *   /category/<text>                     the live channels of a category
 *   /-/stage/...                         a link to a stage, or a seat's source for OBS
 *   /-/...                               everything else: log-in, search, settings */
#ifndef NODES_EDGE_SITE_ADDRESS_H
#define NODES_EDGE_SITE_ADDRESS_H

#include "nodes/runtime/role.h"

enum edge_place { EDGE_HOME, EDGE_CHANNEL, EDGE_CATEGORY, EDGE_SITE, EDGE_NOWHERE };
struct edge_address {
    enum edge_place place;
    bool embed, dock;     /* of EDGE_CHANNEL */
    bool has_broadcast;   /* same */
    uint64_t broadcast;   /* same */
    uint64_t clip;        /* same; 0: none */
    uint64_t event;       /* same */
    uint64_t collection;  /* same */
    const char *tab;      /* same; static, or NULL */
    const char *category; /* of EDGE_CATEGORY; borrowed */
    bool is_stage;        /* of EDGE_SITE */
    char channel[NAME_LEN_MAX + 1];
};

/* Length of the path without trailing punctuation: programs that turn text into links often include
 * it ("watch at http://HOST/demo."). Pure. */
size_t edge_address_len(const char *path);
/* Of a decoded path. Pure. */
void edge_address_parse(const char *path, struct edge_address *ret_address);
/* True for pages that had an address without "/-/" before. Pure. */
bool edge_address_is_old(const char *name);
/* The path of a channel or broadcast on the page, or in the player alone; "/" for other places.
 * Pure. */
#define EDGE_ADDRESS_PATH_MAX 80
void edge_address_path(const struct edge_address *address, bool embed,
                       char ret_path[EDGE_ADDRESS_PATH_MAX]);
/* Follows the path of a frame that the node hands out: such a frame waits for a click. */
#define EDGE_FRAME_QUERY "?autoplay=0"
/* True for the chat alone, in a dock or a frame. Pure. */
bool edge_address_is_chat(const struct edge_address *address);

/* The path of a URL of this site, under the name of any of its nodes; NULL: it is of another site.
 * Borrowed from `url`. `site` is from request_site_url. */
const char *edge_site_path(const struct node *node, const char *site, const char *url);

#endif
