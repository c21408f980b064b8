#include "nodes/edge/edge.h"
#include "base/text/strbuf.h"
#include "net/http/digits.h"
#include "net/http/relayed.h"
#include "nodes/edge/instant/instant.h"
#include "nodes/edge/listings/changes.h"
#include "nodes/edge/listings/event_videos.h"
#include "nodes/edge/listings/kept.h"
#include "nodes/edge/listings/profiles.h"
#include "nodes/edge/listings/streams.h"
#include "nodes/edge/listings/transcript.h"
#include "nodes/edge/site/page.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/services/viewers/steering.h"
#include "nodes/services/viewers/viewers.h"
#include "nodes/site/fair_list.h"
#include "nodes/site/schedule/zones.h"
#include "nodes/site/secrets/pass.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/admission.h"
#include "media/package/omission.h"
#include "nodes/edge/hls/catch_up.h"
#include "nodes/edge/hls/derived.h"
#include "nodes/edge/library/collections.h"
#include "nodes/edge/library/library.h"
#include "nodes/edge/library/list.h"
#include "nodes/edge/listings/offer.h"
#include "nodes/edge/playback/playback.h"
#include "nodes/edge/playback/report.h"
#include "nodes/edge/playback/request.h"
#include "nodes/edge/playback/sums.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/conventions.h"
#include "nodes/runtime/json/members.h"
#include "nodes/services/admission/guard.h"
#include "nodes/services/dispatch.h"
#include "nodes/services/forwarding/view_guard.h"
#include "nodes/services/journal/published.h"
#include "nodes/services/relays/relays.h"
#include "nodes/services/viewers/unconfirmed.h"
#include "nodes/site/clock.h"
#include "views/accounts/private_complete.h"
#include "views/accounts/standing.h"
#include "views/stop/withheld.h"

#define ERROR_BYTES   512
#define HEADERS_BYTES 256
#define PLAIN         "text/plain; charset=utf-8"

/* --- Answers --- */

void edge_error(struct http_exchange *ex, int status, const char *fmt, ...)
{
    char text[ERROR_BYTES];
    va_list args;
    va_start(args, fmt);
    (void)str_vshorten(text, sizeof(text), fmt, args);
    va_end(args);
    const char *headers = status == 404 || status == 400 ? EDGE_BRIEFLY EDGE_CORS
                                                         : "Cache-Control: no-store\r\n" EDGE_CORS;
    http_respond(ex, status, PLAIN, headers, http_body_copy(text, strlen(text)));
}

bool edge_check_query(const struct endpoint_call *call)
{
    json_t *failure = NULL;
    if (!endpoint_query_fails(call, &failure)) {
        return true;
    }
    edge_error(call->ex, 400, "%s\n", member_text(failure, "message"));
    json_decref(failure);
    return false;
}

void edge_fail(struct http_exchange *ex, int code, const char *what)
{
    edge_error(ex, node_http_status(code), "%s: %s\n", what, error_name(code));
}

/* The age follows `caching`. */
static void send_playlist(struct http_exchange *ex, struct http_body *body, const char *caching,
                          uint32_t age_s)
{
    char headers[HEADERS_BYTES];
    struct strbuf out = strbuf_over(headers, sizeof(headers));
    strbuf_put(&out, caching);
    http_put_decimal(&out, age_s);
    strbuf_put(&out, ", " EDGE_FRESH "\r\n" EDGE_CORS);
    const struct http_entity entity = {.body = http_body_ref(body),
                                       .content_type = EDGE_M3U8,
                                       .headers = headers,
                                       .compress = true};
    http_respond_entity(ex, &entity);
}

void edge_send_playlist(struct http_exchange *ex, struct http_body *body, uint32_t age_s)
{
    send_playlist(ex, body, "Cache-Control: public, max-age=", age_s);
}

void edge_send_blocking_playlist(struct http_exchange *ex, struct http_body *body, uint32_t age_s)
{
    send_playlist(ex, body, "Cache-Control: public, max-age=0, s-maxage=", age_s);
}

struct http_body *edge_rendered(struct http_exchange *ex, int rc, const char *what, struct bytes *b)
{
    if (rc < 0 || bytes_error(b) != 0) {
        edge_fail(ex, rc < 0 ? rc : bytes_error(b), what);
        bytes_close(b);
        return NULL;
    }
    struct http_body *body = http_body_new(b->data, b->len); /* owns the memory, also on failure */
    if (body == NULL) {
        edge_fail(ex, WEIR_ENOMEM, what);
    }
    return body;
}

/* --- /hls/ --- */

static void serve_instant(struct edge *e, struct http_exchange *ex, const struct edge_path *path)
{
    if (e->instant == NULL && (e->instant = instant_new(e->node)) == NULL) {
        edge_fail(ex, WEIR_ENOMEM, "instant mode");
    } else {
        instant_request(e->instant, ex, path);
    }
}

/* Staff get the video, so caches must not give this answer to a request with a log-in. */
static void refuse_hidden(struct http_exchange *ex, const char *state)
{
    char text[ERROR_BYTES];
    (void)snprintf(text, sizeof(text), "this channel is %s\n", state);
    http_respond(ex, 404, PLAIN, EDGE_BRIEFLY "Vary: Authorization, Cookie\r\n" EDGE_CORS,
                 http_body_copy(text, strlen(text)));
}

static bool exists(const struct node *node, const char *name)
{
    struct account_channel channel;
    return accounts_channel(node->views, name, &channel) == 0;
}

/* False: the request waits, or a home answers it. Viewers are counted and steered where they
 * arrive, and instant mode has a link of its own to a home. */
static bool stays_here(struct edge *e, struct http_exchange *ex, const struct edge_path *path)
{
    if (!node_serves_channel(e->node, path->channel) && !home_is_forwarded(e->node, ex)) {
        if (path->target == EDGE_INSTANT) {
            return true;
        }
        if (path->target == EDGE_MASTER && exists(e->node, path->channel) &&
            steering_redirect(e->node, ex, path->channel)) {
            return false;
        }
    }
    return !home_forward_channel(e->node, ex, path->channel);
}

void edge_answer(struct edge *e, struct http_exchange *ex, const struct edge_path *path)
{
    static void (*const handlers[EDGE_TARGETS])(struct edge *, struct http_exchange *,
                                                const struct edge_path *) = {
        [EDGE_MASTER] = edge_live_master,
        [EDGE_PLAYLIST] = edge_live_playlist,
        [EDGE_THUMB] = edge_media_thumb,
        [EDGE_VOD_MASTER] = edge_vod_master,
        [EDGE_VOD_PLAYLIST] = edge_vod_playlist,
        [EDGE_VOD_THUMB] = edge_media_thumb,
        [EDGE_INIT] = edge_media_init,
        [EDGE_SEGMENT] = edge_media_segment,
        [EDGE_PART] = edge_media_part,
        [EDGE_INSTANT] = serve_instant,
        [EDGE_PREVIEW] = edge_media_preview,
        [EDGE_EXPORT] = edge_export,
        [EDGE_CLIP_MASTER] = edge_clip_playlist,
        [EDGE_CLIP_PLAYLIST] = edge_clip_playlist,
        [EDGE_CLIP_THUMB] = edge_movie,
        [EDGE_CLIP_VIDEO] = edge_movie,
        [EDGE_POSTER] = edge_movie,
    };
    /* Languages are a setting of the channel. No other video depends on `private`. */
    if (edge_target_is_master(path->target) && !private_is_complete(e->node->views)) {
        view_guard_refuse(e->node, ex);
        return;
    }
    handlers[path->target](e, ex, path);
}

static bool has_valid_ticket(struct edge *e, const struct http_exchange *ex,
                             const struct edge_path *path)
{
    char ticket[WATCH_TICKET_SIZE] = "";
    const char *given = NULL;
    size_t n = edge_path_ticket(http_path(ex), &given);
    if (n == 0 || n >= sizeof(ticket)) {
        return false;
    }
    memcpy(ticket, given, n);
    return visibility_admits(&e->visibility, e->node, path->channel, path->broadcast, ticket);
}

/* All others have passed admit_watcher, or a trusted cache's check. */
bool edge_is_demand(struct edge *e, const struct http_exchange *ex, const struct edge_path *path)
{
    return http_header(ex, RIGHTS_UNCHECKED_HEADER) == NULL ||
           !visibility_protects(&e->visibility, e->node, path->channel, path->broadcast);
}

static bool would_resume(const struct edge *e, const struct edge_path *path)
{
    const struct lifecycle_channel *c =
        path->target == EDGE_PLAYLIST ? published_live(e->node, path->channel) : NULL;
    const struct lifecycle_rendition *r =
        c != NULL ? lifecycle_rendition_find(c, path->rendition) : NULL;
    return r != NULL && r->is_paused;
}

/* For protected video. False: the request was answered or waits, or a home answers it. */
static bool admit_watcher(struct edge *e, struct http_exchange *ex, const struct edge_path *path)
{
    enum rights_clearance clearance = relays_clearance(e->node->relays, ex);
    if (clearance == CLEARANCE_NONE) {
        edge_error(ex, 403, "this video is protected: only nodes and trusted relays serve it\n");
        return false;
    }
    if (clearance != CLEARANCE_CACHE &&
        !relays_node_knows_rights(e->node->relays, ex, path->channel)) {
        return false;
    }
    bool is_admitted = clearance == CLEARANCE_CACHE || has_valid_ticket(e, ex, path);
    if (!node_serves_channel(e->node, path->channel)) {
        /* A home or this node's cache decides. Admitted viewers are counted and steered first. */
        if (is_admitted) {
            return true;
        }
        if (home_forward_channel(e->node, ex, path->channel)) {
            return false;
        }
    }
    if (!is_admitted) {
        return watch_guard_broadcast(e->node, ex, path->channel, path->broadcast, NULL);
    }
    if (clearance == CLEARANCE_CACHE) {
        http_keep_for_relay(ex);
    } else {
        http_keep_private(ex);
    }
    /* A cache also fetches for strangers. After this answer, it forwards each viewer's request. */
    if (clearance == CLEARANCE_CACHE && would_resume(e, path)) {
        edge_error(ex, 403, "this quality is paused: only a viewer's own request resumes it\n");
        return false;
    }
    return true;
}

/* No cache may keep what a cut has perhaps removed. */
static bool admit_unconfirmed(const struct node *node, struct http_exchange *ex,
                              const struct edge_path *path)
{
    if (!unconfirmed_serves(node, path)) {
        return false;
    }
    http_keep_private(ex);
    return true;
}

static void serve_hls(void *data, struct http_exchange *ex)
{
    struct edge *e = data;
    struct edge_path path;
    if (!edge_path_parse(http_path(ex), &path)) {
        edge_error(ex, 404, "no such resource\n");
    } else if (!edge_has_caught_up(e->node, path.channel) &&
               !admit_unconfirmed(e->node, ex, &path)) {
        edge_await_log(e, ex, &path);
    } else if (visibility_hides(&e->visibility, path.channel) &&
               !watch_serves(accounts_channel_state_of(e->node->views, path.channel),
                             pass_admits_staff(e->node, ex))) {
        refuse_hidden(ex, accounts_channel_word(e->node->views, path.channel));
    } else if (path.target == EDGE_INSTANT /* it checks by itself */ ||
               !visibility_protects(&e->visibility, e->node, path.channel, path.broadcast) ||
               admit_watcher(e, ex, &path)) {
        /* The staff's log-in would not follow. */
        if (!visibility_hides(&e->visibility, path.channel) && steering_move(e->node, ex, &path)) {
            return;
        }
        if (path.target == EDGE_PLAYLIST) {
            e->live_request_ns = env_now_ns(e->node->env);
            viewers_see(e->node, path.channel, ex);
        } else if (path.target == EDGE_VOD_PLAYLIST) {
            viewers_see_recording(e->node, path.channel, path.broadcast, ex);
        }
        if (stays_here(e, ex, &path)) {
            edge_answer_when_current(e, ex, &path);
        }
    }
}

/* --- Start and stop --- */

static void on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    struct edge *e = data;
    (void)topic;
    (void)partition;
    e->n_removals++;
    edge_timelines_forget(e->timelines, 0);
    edge_live_skipped(e);
}

static void on_live_change(void *data, const struct lifecycle_outcome *outcome)
{
    edge_live_event(data, outcome);
    edge_catch_up_wake(data, outcome->channel);
}

static void on_event(void *data, const struct view_event *event)
{
    struct edge *e = data;
    const struct lifecycle_outcome *o = event->outcome;
    if (event->verdict == VERDICT_OK && o->removed) {
        e->n_removals++;
        edge_timelines_forget(e->timelines, o->broadcast);
        for (const struct lifecycle_copy *c = o->copies; c != NULL; c = c->next) {
            edge_timelines_forget(e->timelines, c->broadcast);
            visibility_forget(&e->visibility);
        }
    }
    if (event->verdict == VERDICT_OK && o->changed_track) {
        e->n_removals++;
        edge_timelines_forget(e->timelines, o->broadcast); /* a rendition may be evicted */
    }
    if (event->verdict == VERDICT_OK && !o->changes_no_video) {
        on_live_change(e, o);
    }
}

static void on_tick(struct env_timer *timer)
{
    struct edge *e = timer->data;
    edge_live_tick(e);
    edge_catch_up_tick(e);
    edge_streams_tick(e->streams);
    visibility_forget(&e->visibility);
    env_timer_start_aligned(timer, EDGE_TICK_US, on_tick);
}

static void serve_time(const struct endpoint_call *call)
{
    const struct edge *e = call->role;
    site_clock_respond(call->ex, env_wall_ms(e->node->env));
}

/* These describe serve_hls. */
#define VIDEO_ROW(path, caching, ...) PUBLIC_GET(path, AT_HOME, caching, NULL, __VA_ARGS__)
#define PROFILE_FIELD                 OPTIONAL(EDGE_PROFILE_PARAMETER, STRING)
#define OMIT_FIELD                    OPTIONAL(OMISSION_PARAMETER, STRING)

static const struct endpoint endpoints[] = {
    PUBLIC_GET("/api/streams", AT_CHOSEN, CACHED_PAGE, edge_api_streams,
               TAKES(OPTIONAL("order", STRING, ONE_IN(edge_order_names)),
                     OPTIONAL("channel", STRING), OPTIONAL("category", STRING),
                     OPTIONAL("language", STRING), LIMIT_FIELD(EDGE_STREAMS_MAX), AFTER_FIELD,
                     SPREAD_FIELD, SHARED_FIELD),
               "StreamPage", "live channels, newest first; pages with any of these",
               .cache_by = "after category channel language limit order shared spread",
               .guard = GUARD_QUERY),
    PUBLIC_GET("/api/streams/changes", AT_ANY, CACHED_FILE, edge_api_stream_changes,
               TAKES(OPTIONAL("channel", STRING), SHARED_FIELD), "StreamChanges",
               "channels that have gone live or ended in the last `window_ms`",
               .cache_by = "channel shared"),
    PUBLIC_GET("/api/categories", AT_CHOSEN, CACHED_PAGE, edge_api_categories, TAKES(SHARED_FIELD),
               "CategoryList", "categories of the live channels, most viewers first"),
    PUBLIC_GET("/api/channels/NAME/broadcasts", AT_HOME, CACHED_PAGE, edge_api_channels,
               library_list_fields, "BroadcastList",
               "broadcasts of a channel, newest first: 100, or pages with `limit`; drafts need "
               "`personal=1`; an order or filter omits the running one",
               .cache_by = "after collection kind limit order q shared state",
               .reach = REACH_INTERNAL, .takes_video_link = true),
    PUBLIC_GET("/api/channels/NAME/broadcasts/ID", AT_HOME, CACHED_PAGE, edge_api_broadcast,
               TAKES(SHARED_FIELD), "Video", "one broadcast"),
    PUBLIC_GET("/api/channels/NAME/broadcasts/ID/timeline", AT_HOME, CACHED_PAGE, edge_api_timeline,
               TAKES(SHARED_FIELD), "Overview",
               "length, chapters, cuts and chat activity of a broadcast"),
    PUBLIC_GET("/api/channels/NAME/clips", AT_HOME, CACHED_PAGE, edge_api_clips,
               TAKES(PAGE_LIMIT_FIELD, AFTER_FIELD, OPTIONAL("personal", STRING)), "ClipPage",
               "clips of a channel, newest first", .cache_by = "after limit",
               .takes_video_link = true),
    PUBLIC_GET("/api/channels/NAME/clips/ID", AT_HOME, CACHED_PAGE, edge_api_clip,
               TAKES(SHARED_FIELD), "Clip", "one clip", .takes_video_link = true),
    PUBLIC_GET("/api/oembed", AT_CHOSEN, CACHED_PAGE, edge_api_oembed,
               TAKES(REQUIRED("url", STRING),
                     OPTIONAL("maxwidth", INTEGER, .min = 1, .max = EDGE_OEMBED_MAX_PX),
                     OPTIONAL("maxheight", INTEGER, .min = 1, .max = EDGE_OEMBED_MAX_PX),
                     OPTIONAL("format", STRING, ONE_OF("json", "xml"))),
               "OEmbed; text/xml",
               "how to embed the channel, video, clip, collection or event at that URL; format "
               "`json` or `xml`",
               .cache_by = "format maxheight maxwidth url"),
    PUBLIC_GET("/NAME/feed.atom", AT_HOME, CACHED_PAGE, edge_feed, TAKES(OPTIONAL("order", STRING)),
               "application/atom+xml", "broadcasts of a channel as an Atom feed",
               .cache_by = "order"),
    PUBLIC_GET(SITE_CLOCK_PATH, AT_ANY, UNCACHED, serve_time, NULL, "Clock",
               "the nodes' clock, as `now_ms`", .guard = GUARD_NONE),
    API_ROW("POST", PLAYBACK_PATH, API_ANYONE, AT_CHOSEN, NO_PURGE, NULL, playback_fields, "{}",
            "an anonymous report of a player", .serve = playback_receive),
    API_ROW("POST", "/api/channels/NAME/broadcasts/ID/views", API_ANYONE, AT_HOME, NO_PURGE, NULL,
            NULL, "{}", "reports a view of a recording", .serve = playback_receive_view),
    VIDEO_ROW("/hls/NAME/master.m3u8", CACHED_VIDEO, TAKES(PROFILE_FIELD), EDGE_M3U8 "; 302",
              "the live broadcast, as an ABR playlist"),
    VIDEO_ROW("/hls/NAME/QUALITY.m3u8", CACHED_VIDEO,
              TAKES(OPTIONAL("_HLS_msn", STRING), OPTIONAL("_HLS_part", STRING),
                    OPTIONAL("_HLS_skip", STRING)),
              EDGE_M3U8, "one quality of the live broadcast"),
    VIDEO_ROW("/hls/NAME/split/QUALITY.m3u8", CACHED_VIDEO, NULL, EDGE_M3U8,
              "one quality of the live broadcast, without audio"),
    VIDEO_ROW("/hls/NAME/vod/ID/QUALITY.m3u8", CACHED_VIDEO, NULL, EDGE_M3U8,
              "one quality of a broadcast, with its cuts and gaps marked"),
    VIDEO_ROW("/hls/NAME/vod/ID/omit-all/QUALITY.m3u8", CACHED_VIDEO, NULL, EDGE_M3U8,
              "one quality of a broadcast, as one continuous timeline"),
    VIDEO_ROW("/hls/NAME/ID/QUALITY/init-NUMBER.mp4", CACHED_VIDEO, NULL, "video/mp4",
              "an init segment"),
    VIDEO_ROW("/hls/NAME/ID/QUALITY/seg-NUMBER.m4s", CACHED_VIDEO, NULL, "video/mp4", "a segment"),
    VIDEO_ROW("/hls/NAME/ID/QUALITY/back-TIME/seg-NUMBER.m4s", CACHED_VIDEO, NULL, "video/mp4",
              "a segment behind a cut, a gap or a reconnect, with continuous timestamps"),
    VIDEO_ROW("/hls/NAME/ID/QUALITY/part-NUMBER.PART.m4s", CACHED_VIDEO, NULL, "video/mp4",
              "a part of a segment"),
    VIDEO_ROW("/hls/NAME/QUALITY.ws", UNCACHED, NULL, "101",
              "one quality in instant mode, as a WebSocket"),
    VIDEO_ROW("/hls/NAME/thumb.jpg", CACHED_VIDEO, NULL, "image/jpeg",
              "a thumbnail of the live broadcast"),
    VIDEO_ROW("/hls/NAME/vod/ID.m3u8", CACHED_VIDEO, TAKES(PROFILE_FIELD, OMIT_FIELD), EDGE_M3U8,
              "a broadcast from its start, for DVR and VOD"),
    VIDEO_ROW("/hls/NAME/ID/thumb.jpg", CACHED_VIDEO, NULL, "image/jpeg; image/webp",
              "the thumbnail of a broadcast; an uploaded one is WebP"),
    VIDEO_ROW("/hls/NAME/ID/poster.jpg", CACHED_VIDEO, NULL, "image/jpeg; image/webp",
              "the thumbnail of a recording, with up to 720 lines"),
    VIDEO_ROW("/hls/NAME/ID/preview-SECONDS.jpg", CACHED_VIDEO, NULL, "image/jpeg",
              "the frame of a broadcast at that position"),
    VIDEO_ROW("/hls/NAME/ID/video.mp4", UNCACHED, NULL, "video/mp4", "the export of a recording"),
    VIDEO_ROW("/hls/NAME/ID/clip-CLIP/master.m3u8", CACHED_VIDEO, TAKES(PROFILE_FIELD), EDGE_M3U8,
              "a clip"),
    VIDEO_ROW("/hls/NAME/ID/clip-CLIP/thumb.jpg", CACHED_VIDEO, NULL, "image/jpeg",
              "a thumbnail of a clip"),
    VIDEO_ROW("/hls/NAME/ID/clip-CLIP/video.mp4", UNCACHED, NULL, "video/mp4", "a clip as a file"),
    {0},
};
static const struct endpoint *const tables[] = {endpoints,
                                                collection_endpoints,
                                                edge_offer_endpoints,
                                                edge_event_endpoints,
                                                edge_transcript_endpoints,
                                                NULL};

static int add_routes(struct edge *e, struct error *err)
{
    const struct http_route routes[] = {
        {.method = "GET",
         .path = "/hls/",
         .prefix = true,
         .handler = serve_hls,
         .data = e,
         .open = true},
        {.method = "POST",
         .path = PLAYBACK_SUMS_PATH,
         .body_max = PLAYBACK_SUMS_BYTES_MAX,
         .handler = playback_receive_sums,
         .data = e},
        {.method = "GET",
         .path = "/",
         .prefix = true,
         .handler = edge_static,
         .data = e,
         .metered = true},
    };
    int rc = endpoints_add(e->node, tables, e, NULL, &e->routes, err);
    return rc != 0 ? rc : node_routes(e->node, routes, sizeof(routes) / sizeof(routes[0]), err);
}

static void add_metrics(struct edge *e)
{
    admission_add_metrics(INSTANT_PORT);
    e->renders = metric_counter("weir_edge_renders_total", "", "Live playlists rendered.");
    e->playlists = metric_counter("weir_edge_playlists_total", "", "Media playlists served.");
    e->media = metric_counter("weir_edge_media_total", "",
                              "Parts, segments, init segments and thumbnails served.");
    e->blocked = metric_counter("weir_edge_blocked_total", "", "Blocking playlist requests.");
    e->timeouts = metric_counter("weir_edge_block_timeouts_total", "",
                                 "Blocking playlist requests that timed out.");
}

static void close_parts(struct edge *e)
{
    env_timer_close(&e->timer);
    free(e->routes);
    visibility_close(&e->visibility);
    edge_downloads_close(e);
    zones_free(e->zones);
    edge_movies_free(e->movies);
    edge_timelines_free(e->timelines);
    edge_derived_unref(e->derived);
    viewers_free(e->viewers);
    playback_free(e->playback);
    library_free(e->library);
    edge_files_free(e->files);
    edge_pages_free(e->pages);
    edge_streams_free(e->streams);
    edge_profiles_free(e->profiles);
    lru_clear(&e->kept);
}

static int edge_open(struct edge *e, struct error *err)
{
    edge_kept_init(&e->kept);
    visibility_init(&e->visibility, e->node->views);
    e->derived = edge_derived_new();
    int rc = e->derived != NULL ? env_timer_init(e->node->env, &e->timer) : WEIR_ENOMEM;
    rc = rc == 0 ? viewers_new(e->node, &e->viewers, err) : rc;
    rc = rc == 0 ? playback_new(e->node, &e->playback, err) : rc;
    rc = rc == 0 ? zones_new(e->node->env, &e->zones, err) : rc;
    rc = rc == 0 ? library_new(e->node, &e->library) : rc;
    rc = rc == 0 ? edge_timelines_new(e, &e->timelines) : rc;
    rc = rc == 0 ? edge_movies_new(e, &e->movies) : rc;
    rc = rc == 0 ? edge_profiles_new(e->node->views, &e->profiles) : rc;
    rc = rc == 0 ? edge_streams_new(e, &e->streams) : rc;
    rc = rc == 0 ? edge_pages_new(e, &e->pages) : rc;
    rc = rc == 0 ? edge_files_new(e->node->env, e->node->config->web_dir, &e->files) : rc;
    if (rc != 0) {
        return error_set(err, rc, "edge: %s", error_name(rc));
    }
    return add_routes(e, err);
}

static int edge_start(struct node *node, void **ret_state, struct error *err)
{
    struct edge *e = calloc(1, sizeof(*e));
    if (e == NULL) {
        return error_set(err, WEIR_ENOMEM, "edge: out of memory");
    }
    e->node = node;
    list_init(&e->downloads);
    add_metrics(e);
    int rc = edge_open(e, err);
    if (rc != 0) {
        close_parts(e);
        free(e); /* the node ends before it serves a request */
        return rc;
    }
    e->listener.data = e;
    e->listener.event = on_event;
    e->listener.skipped = on_skipped;
    views_listen(node->views, VIEW_LIFECYCLE, &e->listener);
    e->published = (struct published_listener){.data = e, .cb = on_live_change};
    published_listen(node, &e->published);
    e->timer.data = e;
    env_timer_start(&e->timer, EDGE_TICK_US, on_tick);
    *ret_state = e;
    return 0;
}

/* Load balancers need this long to see that the node is not ready, and to finish its requests. */
#define HAND_OVER_MS 2000
#define RELOAD_NS    1000000000U /* an LL-HLS player reloads its playlist more often */

static bool edge_hand_over(void *state, uint64_t elapsed_ms)
{
    struct edge *e = state;
    if (homes_fronts(e->node->homes) <= 1) {
        return true;
    }
    instant_announce_stop(e->instant);
    const bool has_players = env_now_ns(e->node->env) - e->live_request_ns < RELOAD_NS;
    return elapsed_ms >= HAND_OVER_MS || !(instant_has_connections(e->instant) || has_players);
}

static void edge_stop(void *state, void (*cb)(void *data), void *data)
{
    struct edge *e = state;
    views_unlisten(&e->listener);
    published_unlisten(&e->published);
    edge_catch_up_close(e);
    edge_live_close(e);
    close_parts(e);
    struct instant *instant = e->instant;
    free(e);
    instant_free(instant, cb, data);
}

const struct role role_edge = {
    .name = "edge",
    .bit = CONFIG_ROLE_EDGE,
    .start = edge_start,
    .hand_over = edge_hand_over,
    .stop = edge_stop,
    .endpoints = tables,
    .served_at = "nodes with the role `edge`",
};
