/* What a channel shows to those who could subscribe: its tiers, and, if the owner allows it, the
 * titles and thumbnails of video for subscribers. Loop thread. */
#ifndef NODES_SITE_AUDIENCE_PAYWALL_H
#define NODES_SITE_AUDIENCE_PAYWALL_H

#include <jansson.h>

#include "nodes/site/audience/right.h"

#define PAYWALL_SETTING "paywall_preview"
#define TIER_NAME_MAX   30 /* characters */
#define TIER_TEXT_MAX   200
#define TIER_NAME_SIZE  (4 * TIER_NAME_MAX + 1)

/* True if the owner allows it. watch_video_tier says which video it applies to. */
bool paywall_is_shown(const struct node *node, const char *channel);
/* Reduces the JSON of a broadcast, or of one of its clips, to what the paywall shows. Returns
 * `video`, which may be NULL. */
json_t *paywall_lock(json_t *video, const char *channel, uint64_t broadcast, int tier);

/* "": the owner has not named it. */
void paywall_tier_name(const struct node *node, const char *channel, uint32_t tier,
                       char ret_name[TIER_NAME_SIZE]);
/* {name, text} */
json_t *paywall_tier_json(const struct node *node, const char *channel, uint32_t tier);

#endif
