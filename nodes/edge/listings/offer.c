#include "nodes/edge/listings/offer.h"

#include <string.h>
#include <sys/param.h>

#include "net/json/grow.h"
#include "nodes/edge/library/library.h"
#include "nodes/edge/library/ranking.h"
#include "nodes/edge/listings/json.h"
#include "nodes/services/admission/guard.h"
#include "nodes/services/video/broadcast_json.h"
#include "nodes/services/video/recording_json.h"
#include "nodes/services/viewers/unconfirmed.h"
#include "nodes/site/audience/paywall.h"
#include "nodes/site/channel_look.h"
#include "nodes/site/policy/policy.h"
#include "views/chat/record.h"
#include "views/chat/room.h"

#define VIDEOS_MAX 12
#define READ_MAX   100 /* broadcasts among which those are found */

struct seller {
    const struct node *node;
    struct views *views;
    const char *channel;
    int channel_tier;
    bool has_previews;
    const struct video_index *by_date; /* NULL: its videos are listed by their start */
};

/* False: the request was answered. */
static bool find_seller(const struct endpoint_call *call, struct seller *ret)
{
    const struct node *node = ((const struct edge *)call->role)->node;
    struct account_channel channel;
    int rc = recordings_are_known(node, call->name)
                 ? accounts_channel(node->views, call->name, &channel)
                 : WEIR_EUNAVAILABLE;
    if (rc == 0 && watch_is_closed(node->views, call->name)) {
        rc = WEIR_ENOTFOUND;
    }
    if (rc != 0) {
        edge_fail(call->ex, rc, "channel");
        return false;
    }
    /* A channel for subscribers shows its previews to everybody. */
    uint64_t linked = 0;
    const int channel_tier = watch_channel_tier(node->views, call->name);
    const bool is_confined =
        channel_tier == 0 && watch_is_confined(node, call->ex, call->name, &linked);
    *ret = (struct seller){.node = node,
                           .views = node->views,
                           .channel = call->name,
                           .channel_tier = channel_tier,
                           .has_previews = !is_confined && paywall_is_shown(node, call->name)};
    return true;
}

/* --- Previews --- */

/* The tier that unlocks the broadcast; 0: it has no preview. */
static int preview_tier(const struct seller *s, uint64_t broadcast, bool is_for_list)
{
    if (!s->has_previews) {
        return 0;
    }
    int tier = watch_video_tier(s->views, s->channel, broadcast, is_for_list);
    return tier == WATCH_NOT_FOR_SALE ? 0 : MAX(tier, s->channel_tier);
}

/* JSON's null: it has none. */
static json_t *preview_json(const struct seller *s, const struct lifecycle_broadcast *b,
                            bool is_for_list)
{
    int tier = preview_tier(s, b->id, is_for_list);
    if (tier == 0) {
        return json_null();
    }
    return paywall_lock(broadcast_json(s->views, s->channel, b), s->channel, b->id, tier);
}

static json_t *with_preview(json_t *object, json_t *preview)
{
    return json_is_null(preview) ? object : json_with_field(object, "preview", preview);
}

struct newest {
    const struct seller *seller;
    json_t *list;
    unsigned n_read;
};

static int add_video(void *data, const struct lifecycle_broadcast *b)
{
    struct newest *n = data;
    json_t *video = json_null();
    if (b->ended_ms != 0 && lifecycle_is_recording(b)) {
        video = preview_json(n->seller, b, true);
    }
    if (!json_is_null(video)) {
        n->list = json_with_element(n->list, video);
    }
    return ++n->n_read == READ_MAX || json_array_size(n->list) == VIDEOS_MAX;
}

static void add_videos_by_date(struct newest *newest)
{
    const struct seller *s = newest->seller;
    struct ranking ranking;
    struct lifecycle_broadcast b;
    (void)ranking_init(&ranking, READ_MAX, NULL);
    LIST_FOREACH(it, &s->by_date->all)
    {
        const struct library_video *v = list_entry(it, struct video_entry, in_all)->video;
        if (!v->is_draft) {
            ranking_add(&ranking, (struct ranked){-v->date_ms, "", -v->start_offset, v});
        }
    }
    for (size_t i = 0; i < ranking.n; i++) {
        if (lifecycle_broadcast(s->views, s->channel, ranking.page[i].video->id, &b) == 0 &&
            add_video(newest, &b) != 0) {
            return;
        }
    }
}

/* --- What the buyer came for --- */

static json_t *needed_json(const struct seller *s, uint64_t broadcast)
{
    int tier = watch_video_tier(s->views, s->channel, broadcast, false);
    return tier == WATCH_NOT_FOR_SALE ? json_null() : json_integer(tier);
}

static json_t *about_live(const struct seller *s)
{
    if (!s->has_previews) {
        return json_object();
    }
    const struct lifecycle_channel *live = lifecycle_live(s->views, s->channel);
    json_t *preview = live != NULL ? preview_json(s, &live->broadcast, false) : json_null();
    struct newest newest = {.seller = s, .list = json_array()};
    if (s->by_date != NULL) {
        add_videos_by_date(&newest);
    } else {
        (void)lifecycle_broadcasts(s->views, s->channel, add_video, &newest);
    }
    return json_with_field(with_preview(json_object(), preview), "videos", newest.list);
}

/* What does not exist looks like a draft. */
static json_t *about_nothing(void)
{
    return json_pack("{s:n}", "video_tier");
}

static json_t *about_video(const struct seller *s, uint64_t id)
{
    struct lifecycle_broadcast b;
    if (lifecycle_broadcast(s->views, s->channel, id, &b) != 0) {
        return about_nothing();
    }
    return with_preview(json_pack("{s:o}", "video_tier", needed_json(s, id)),
                        preview_json(s, &b, false));
}

static json_t *about_clip(const struct seller *s, uint64_t id)
{
    struct clip clip;
    if (clip_get(s->views, s->channel, id, &clip) != 0) {
        return about_nothing();
    }
    json_t *preview = json_null();
    int tier = preview_tier(s, clip.broadcast, false);
    if (tier > 0) {
        preview =
            paywall_lock(clip_json(s->views, s->channel, &clip), s->channel, clip.broadcast, tier);
    }
    return with_preview(json_pack("{s:o}", "video_tier", needed_json(s, clip.broadcast)), preview);
}

static json_t *about_subject(const struct seller *s, struct http_exchange *ex)
{
    const char *broadcast = http_query(ex, "broadcast"), *clip = http_query(ex, "clip");
    if (clip != NULL) {
        return about_clip(s, node_id_parse(clip));
    }
    if (broadcast == NULL) {
        return json_object();
    }
    return strcmp(broadcast, "live") == 0 ? about_live(s)
                                          : about_video(s, node_id_parse(broadcast));
}

/* --- Tiers --- */

/* `policy` may be NULL. */
static int count_emotes(const Weir__ChatPolicy *policy, uint32_t tier)
{
    int n = 0;
    for (size_t i = 0; policy != NULL && i < policy->n_entries; i++) {
        const Weir__ChatRecord *e = policy->entries[i];
        if (e->body_case == CHAT_BODY(EMOTE) && e->emote->tier > 0 && e->emote->tier <= tier) {
            n++;
        }
    }
    return n;
}

static json_t *tiers_json(const struct seller *s)
{
    Weir__ChatPolicy *policy = NULL;
    json_t *list = json_array();
    (void)chat_policy(s->views, s->channel, &policy);
    for (uint32_t tier = 1; tier <= AUDIENCE_TIER_MAX; tier++) {
        json_t *json = paywall_tier_json(s->node, s->channel, tier);
        json = json_with_field(json, "emotes", json_integer(count_emotes(policy, tier)));
        list = json_with_element(list, json);
    }
    weir__chat_policy__free_unpacked(policy, NULL);
    return list;
}

/* --- Endpoints --- */

/* False: the request was answered, or its handler runs again later. */
static bool read_order(const struct endpoint_call *call, struct seller *s)
{
    const struct edge *e = call->role;
    const char *order = http_query(call->ex, "order");
    if (!s->has_previews || order == NULL || strcmp(order, "date") != 0) {
        return true;
    }
    s->by_date = library_index(e->library, call);
    return s->by_date != NULL;
}

static void get_offer(const struct endpoint_call *call)
{
    struct seller s;
    struct prices prices = {0};
    if (!edge_check_query(call) || !find_seller(call, &s) || !read_order(call, &s)) {
        return;
    }
    if (s.node->config->payments_provider[0] != '\0') {
        policy_channel_prices(s.node, s.channel, &prices);
    }
    json_t *json =
        json_pack("{s:i, s:o, s:o, s:i, s:o}", "share", (int)policy_share(s.node), "prices",
                  prices_json(&prices), "tiers", tiers_json(&s), "channel_tier", s.channel_tier,
                  "live_tier", needed_json(&s, WATCH_LIVE));
    json = json_with_fields(json, about_subject(&s, call->ex));
    if (s.has_previews || s.channel_tier == 0) {
        json = channel_byline_add(s.views, s.channel, json);
    }
    edge_answer_json(call->ex, json);
}

/* A running broadcast shows its first picture, because its newest ones would be a slow video. For
 * the same reason, all clips show the picture of their broadcast. */
static void get_thumbnail(const struct endpoint_call *call)
{
    struct seller s;
    struct lifecycle_broadcast b;
    struct edge_path path = {.broadcast = node_id_parse(call->id)};
    if (!find_seller(call, &s)) {
        return;
    }
    if (lifecycle_broadcast(s.views, s.channel, path.broadcast, &b) != 0 ||
        preview_tier(&s, b.id, false) == 0) {
        edge_fail(call->ex, WEIR_ENOTFOUND, "thumbnail");
        return;
    }
    memcpy(path.channel, call->name, sizeof(path.channel));
    path.target = b.ended_ms == 0 ? EDGE_PREVIEW : EDGE_VOD_THUMB;
    edge_answer(call->role, call->ex, &path);
}

const struct endpoint edge_offer_endpoints[] = {
    PUBLIC_GET("/api/channels/NAME/offer", AT_HOME, CACHED_PAGE, get_offer,
               TAKES(OPTIONAL("broadcast", STRING), OPTIONAL("clip", STRING),
                     OPTIONAL("order", STRING, ONE_OF("started", "date"))),
               "ChannelOffer",
               "tiers and prices, and the tier that admits to a clip, a broadcast or `live`",
               .cache_by = "broadcast clip order", .guard = GUARD_BUYERS, .takes_video_link = true),
    PUBLIC_GET("/api/channels/NAME/offer/ID/thumb.jpg", AT_HOME, CACHED_PAGE, get_thumbnail, NULL,
               "image/jpeg", "the thumbnail that the paywall shows for a broadcast",
               .guard = GUARD_BUYERS),
    {0},
};
