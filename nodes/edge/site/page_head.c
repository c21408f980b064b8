/* What the node writes into the page: its head, and text for browsers without scripts. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text/url.h"
#include "nodes/edge/listings/json.h"
#include "nodes/edge/listings/streams.h"
#include "nodes/edge/site/moved.h"
#include "nodes/edge/site/newest.h"
#include "nodes/edge/site/page.h"
#include "nodes/edge/site/video_object.h"
#include "nodes/services/video/broadcast_json.h"
#include "nodes/site/audience/right.h"
#include "nodes/site/markup.h"
#include "views/recording/details.h"

#define HOME_STREAMS 60 /* with their data */
#define HOME_LINKS   100
#define EMBED_WIDTH  1280
#define EMBED_HEIGHT 720

/* --- Pieces --- */

/* A URL of the site. The path has no characters with a meaning in HTML. */
static void put_url(const struct edge_subject *s, struct bytes *out, const char *path)
{
    markup_put(out, s->site);
    bytes_printf(out, "%s", path);
}

/* The address of this page. */
static void put_address(const struct edge_subject *s, struct bytes *out)
{
    char path[EDGE_ADDRESS_PATH_MAX];
    if (s->address->place == EDGE_CATEGORY) {
        put_url(s, out, "/category/");
        url_encode_bytes(out, s->address->category, "/"); /* the server refuses %2F */
    } else {
        edge_moved_path(s->edge->node, s->address, path);
        put_url(s, out, path);
    }
}

static void put_meta(struct bytes *out, const char *name)
{
    bytes_printf(out, "<meta %s=\"%s\" content=\"",
                 strncmp(name, "og:", 3) == 0 ? "property" : "name", name);
}

static void put_end(struct bytes *out)
{
    bytes_printf(out, "\">\n");
}

static void put_date(struct bytes *out, int64_t ms)
{
    struct bytes text;
    bytes_init(&text, 64);
    markup_put_time(&text, ms);
    bytes_put(out, text.data, text.len < 10 ? text.len : 10);
    bytes_close(&text);
}

static void put_own_description(const struct edge_subject *s, const char *own, struct bytes *out)
{
    markup_put_short(out, own[0] != '\0' ? own : s->channel.description, EDGE_DESCRIPTION_MAX);
}

static void put_channel_description(const struct edge_subject *s, struct bytes *out)
{
    const char *category = s->live != NULL ? s->channel.category : "";
    if (s->address->has_broadcast && edge_subject_put_description(s, s->broadcast.id, out)) {
        return;
    }
    markup_put(out, s->author);
    if (s->address->has_broadcast) {
        bytes_printf(out, "%s", lifecycle_is_upload(&s->broadcast) ? ", " : " streamed this on ");
        put_date(out, recording_shown_ms(s->edge->node->views, s->address->channel, &s->broadcast));
        category = s->info.category;
    } else if (s->address->clip != 0) {
        bytes_printf(out, ", clipped on ");
        put_date(out, s->clip.created_ms);
        category = "";
    } else {
        bytes_printf(out, " is %s", s->live != NULL ? "live" : "offline");
    }
    bytes_printf(out, "%s", category[0] != '\0' ? ": " : "");
    markup_put(out, category);
    bytes_printf(out, ". ");
    markup_put_short(out, s->channel.description, EDGE_DESCRIPTION_MAX);
}

static void put_site_description(const struct edge_subject *s, struct bytes *out)
{
    struct site_value welcome;
    bool is_set = site_setting_get(s->edge->node, "welcome", &welcome);
    markup_put_short(out, is_set ? welcome.text : "Live streams and chat.", EDGE_DESCRIPTION_MAX);
}

static void put_description(const struct edge_subject *s, struct bytes *out)
{
    if (s->known && s->address->event != 0) {
        /* A preview has no reader's zone, and may be kept for weeks: it gives no time. */
        put_own_description(s, s->event.description, out);
    } else if (s->known && s->address->collection != 0) {
        put_own_description(s, s->collection.description, out);
    } else if (s->known) {
        put_channel_description(s, out);
    } else if (s->address->place == EDGE_CATEGORY) {
        bytes_printf(out, "Live streams: ");
        markup_put(out, s->address->category);
    } else if (s->status == 404) {
        bytes_printf(out, "There is no page at this address.");
    } else {
        put_site_description(s, out);
    }
}

/* --- Previews --- */

static bool has_player(const struct edge_subject *s)
{
    return s->known && !(s->address->embed && edge_address_is_chat(s->address));
}

static void put_preview(const struct edge_subject *s, struct bytes *out)
{
    struct edge_picture picture;
    char embed[EDGE_ADDRESS_PATH_MAX];
    bool has_picture = edge_subject_large_picture(s, &picture) ||
                       site_image_path(s->edge->node, SITE_LOGO, picture.path);
    put_meta(out, "og:type");
    bytes_printf(out, "%s\">\n", has_player(s) ? "video.other" : "website");
    put_meta(out, "og:url");
    put_address(s, out);
    put_end(out);
    if (has_picture) {
        put_meta(out, "og:image");
        put_url(s, out, picture.path);
        put_end(out);
    }
    if (has_picture && picture.width > 0) {
        bytes_printf(out,
                     "<meta property=\"og:image:width\" content=\"%" PRIu32 "\">\n"
                     "<meta property=\"og:image:height\" content=\"%" PRIu32 "\">\n",
                     picture.width, picture.height);
    }
    put_meta(out, "twitter:card");
    bytes_printf(out, "%s\">\n", picture.is_of_video ? "summary_large_image" : "summary");
    if (s->known && s->address->clip != 0) {
        put_meta(out, "og:video");
        put_url(s, out, s->clip_folder);
        bytes_printf(out,
                     "/video.mp4\">\n<meta property=\"og:video:type\" content=\"video/mp4\">\n");
    }
    if (has_player(s)) {
        edge_address_path(s->address, true, embed);
        put_meta(out, "og:video");
        put_url(s, out, embed);
        bytes_printf(out,
                     EDGE_FRAME_QUERY
                     "\">\n<meta property=\"og:video:type\" content=\"text/html\">\n"
                     "<meta property=\"og:video:width\" content=\"%d\">\n"
                     "<meta property=\"og:video:height\" content=\"%d\">\n",
                     EMBED_WIDTH, EMBED_HEIGHT);
    }
}

static void put_discovery(const struct edge_subject *s, struct bytes *out)
{
    static const char *const formats[] = {"json", "xml"};
    static const char *const types[] = {"application/json+oembed", "text/xml+oembed"};
    char path[EDGE_ADDRESS_PATH_MAX], url[CONFIG_URL_MAX + EDGE_ADDRESS_PATH_MAX];
    edge_address_path(s->address, false, path);
    (void)snprintf(url, sizeof(url), "%s%s", s->site, path);
    for (unsigned i = 0; i < 2; i++) {
        bytes_printf(out, "<link rel=\"alternate\" type=\"%s\" href=\"", types[i]);
        put_url(s, out, "/api/oembed?format=");
        bytes_printf(out, "%s&amp;url=", formats[i]);
        url_encode_bytes(out, url, "");
        put_end(out);
    }
    bytes_printf(out, "<link rel=\"alternate\" type=\"application/atom+xml\" title=\"");
    markup_put(out, s->author);
    bytes_printf(out, "\" href=\"");
    put_url(s, out, "/");
    bytes_printf(out, "%s/feed.atom?order=date\">\n", s->address->channel);
}

/* An unlisted page is only for those who have its link. */
static void put_for_crawlers(const struct edge_subject *s, struct bytes *out)
{
    if (!edge_subject_is_listed(s)) {
        bytes_printf(out, "<meta name=\"robots\" content=\"noindex\">\n");
    } else if (s->address->has_broadcast && !s->address->embed) {
        bytes_printf(out, "<meta name=\"robots\" content=\"max-image-preview:large\">\n");
        edge_video_object_put(s, out);
    }
}

/* --- Data for the first screen --- */

static void put_state(struct bytes *out, const struct bytes *json)
{
    if (bytes_error(json) == 0) {
        bytes_printf(out, "<script type=\"application/json\" id=\"weir-state\">");
        markup_put_json(out, (const char *)json->data, json->len);
        bytes_printf(out, "</script>\n");
    }
}

/* The web app hides what the site does not offer. */
static void put_features(const struct config *config, struct bytes *out)
{
    if (config->payments_provider[0] != '\0') {
        bytes_printf(out, "<meta name=\"weir-payments\" content=\"yes\">\n");
    }
    if (config->upload_max_mib == 0) {
        bytes_printf(out, "<meta name=\"weir-uploads\" content=\"no\">\n");
    }
    if (config->trash_keep_ms == 0) {
        bytes_printf(out, "<meta name=\"weir-trash\" content=\"no\">\n");
    }
    if (config->stage_per_account == 0) {
        bytes_printf(out, "<meta name=\"weir-stage\" content=\"no\">\n");
    }
}

/* Nothing for a site without settings. */
static void put_site_state(const struct edge_subject *s, struct bytes *out)
{
    json_t *site = site_public_json(s->edge->node);
    struct http_body *body = json_object_size(site) > 0 ? edge_json_body(json_incref(site)) : NULL;
    if (body != NULL) {
        bytes_printf(out, "<script type=\"application/json\" id=\"weir-site\">");
        markup_put_json(out, (const char *)body->data, body->len);
        bytes_printf(out, "</script>\n");
    }
    const char *color = json_string_value(json_object_get(site, "color"));
    if (color != NULL) { /* link previews and the browser's bar have it */
        bytes_printf(out, "<meta name=\"theme-color\" content=\"");
        markup_put(out, color);
        put_end(out);
    }
    http_body_unref(body);
    json_decref(site);
}

static void put_home_state(const struct edge_subject *s, struct bytes *out)
{
    const struct edge_streams_query query = {
        .order = EDGE_VIEWERS, .limit = HOME_STREAMS, .spreads = true};
    struct http_body *body = NULL;
    uint64_t version = 0;
    if (!watch_is_protected(s->edge->node->views, "") &&
        edge_streams_refresh(s->edge->streams, &version) == 0 &&
        edge_streams_page(s->edge->streams, &query, &body) == 0) {
        const struct bytes json = {.data = body->data, .len = body->len};
        put_state(out, &json);
        http_body_unref(body);
    }
}

/* Owns the value. */
static void put_value(struct bytes *out, const char *name, json_t *value)
{
    struct http_body *body = edge_json_body(value);
    bytes_printf(out, "%s:", name);
    if (body != NULL) {
        bytes_put(out, body->data, body->len);
    } else {
        bytes_printf(out, "null");
    }
    http_body_unref(body);
}

static void put_channel_state(const struct edge_subject *s, struct bytes *out)
{
    struct bytes json;
    bytes_init(&json, EDGE_PAGE_MAX);
    put_value(&json, "{\"channel\"", edge_channel_json(s->edge, &s->channel));
    bytes_printf(&json, ",\"stream\":%s", s->live == NULL ? "null" : "");
    if (s->live != NULL) {
        edge_stream_put(s->edge, s->live, &json);
    }
    if (s->address->has_broadcast) {
        put_value(&json, ",\"broadcast\"",
                  broadcast_details_json(s->edge->node->views, s->address->channel, &s->broadcast));
    }
    bytes_printf(&json, "}");
    put_state(out, &json);
    bytes_close(&json);
}

void edge_page_put_head(const struct edge_subject *s, struct bytes *out)
{
    const enum edge_place place = s->address->place;
    bool named = s->known || place == EDGE_CATEGORY || s->status == 404;
    bytes_printf(out, "<title>");
    edge_subject_put_title(s, out);
    if (named) {
        bytes_printf(out, " · ");
        markup_put(out, s->site_name);
    }
    bytes_printf(out, "</title>\n");
    static const char *const descriptions[] = {"description", "og:description"};
    for (unsigned i = 0; i < 2; i++) {
        put_meta(out, descriptions[i]);
        put_description(s, out);
        put_end(out);
    }
    put_features(s->edge->node->config, out);
    put_meta(out, "og:site_name");
    markup_put(out, s->site_name);
    put_end(out);
    put_site_state(s, out);
    put_meta(out, "og:title");
    edge_subject_put_title(s, out);
    put_end(out);
    if (s->known || place == EDGE_HOME || place == EDGE_CATEGORY) {
        bytes_printf(out, "<link rel=\"canonical\" href=\"");
        put_address(s, out);
        put_end(out);
        put_preview(s, out);
    }
    if (has_player(s)) {
        put_discovery(s, out);
    }
    if (s->known) {
        put_for_crawlers(s, out);
    }
    if (s->known && !s->hides_live) {
        put_channel_state(s, out);
    } else if (place == EDGE_HOME) {
        put_home_state(s, out);
    }
}

/* --- Without scripts --- */

struct past {
    const struct edge_subject *subject;
    struct bytes *out;
    unsigned n;
};

static int put_past(void *data, const struct lifecycle_broadcast *b)
{
    struct past *p = data;
    const char *channel = p->subject->address->channel;
    struct lifecycle_info info;
    (void)lifecycle_info(p->subject->edge->node->views, channel, b->id, &info);
    bytes_printf(p->out, "%s<li><a href=\"/%s/vod/%016" PRIx64 "\">",
                 p->n == 0 ? "<h2>Videos</h2>\n<ul>\n" : "", channel, b->id);
    put_date(p->out, recording_shown_ms(p->subject->edge->node->views, channel, b));
    bytes_printf(p->out, " <bdi>");
    markup_put(p->out, info.title);
    bytes_printf(p->out,
                 "</bdi></a> (<a href=\"/hls/%s/vod/%016" PRIx64 ".m3u8\">playlist</a>)</li>\n",
                 channel, b->id);
    p->n++;
    return 0;
}

static void put_channel_body(const struct edge_subject *s, struct bytes *out)
{
    const struct edge_address *a = s->address;
    struct past past = {.subject = s, .out = out};
    bytes_printf(out, "<h1><bdi>");
    edge_subject_put_title(s, out);
    bytes_printf(out, "</bdi></h1>\n<p>");
    put_channel_description(s, out);
    bytes_printf(out, "</p>\n");
    if (a->has_broadcast) {
        bytes_printf(out,
                     "<p><a href=\"/hls/%s/vod/%016" PRIx64 ".m3u8\">Playlist for other players</a>"
                     "</p>\n",
                     a->channel, a->broadcast);
    } else if (a->clip != 0) {
        bytes_printf(out, "<p><a href=\"%s/video.mp4\">Download the clip</a></p>\n",
                     s->clip_folder);
    } else if (s->live != NULL) {
        bytes_printf(out, "<p><a href=\"/hls/%s/master.m3u8\">Playlist for other players</a></p>\n",
                     a->channel);
    }
    (void)edge_newest_walk(s, put_past, &past);
    bytes_printf(out, "%s<p><a href=\"/\">All live channels</a></p>\n",
                 past.n > 0 ? "</ul>\n" : "");
}

static void put_home_body(const struct edge_subject *s, struct bytes *out)
{
    struct account_channel a;
    uint64_t version = 0;
    size_t n = 0;
    bytes_printf(out, "<h1>Live channels</h1>\n<ul>\n");
    if (!watch_is_protected(s->edge->node->views, "") &&
        edge_streams_refresh(s->edge->streams, &version) == 0) {
        const struct edge_stream *const *all = edge_streams_by(s->edge->streams, EDGE_VIEWERS, &n);
        for (size_t i = 0; i < n && i < HOME_LINKS; i++) {
            bytes_printf(out, "<li><a href=\"/%s\">%s</a>", all[i]->channel, all[i]->channel);
            if (accounts_channel(s->edge->node->views, all[i]->channel, &a) == 0) {
                bytes_printf(out, " <bdi>");
                markup_put(out, a.title);
                bytes_printf(out, "</bdi>");
            }
            bytes_printf(out, "</li>\n");
        }
    }
    bytes_printf(out, "</ul>\n");
}

void edge_page_put_body(const struct edge_subject *s, struct bytes *out)
{
    if (s->known) {
        put_channel_body(s, out);
    } else if (s->address->place == EDGE_HOME) {
        put_home_body(s, out);
    } else {
        bytes_printf(out, "<h1>");
        edge_subject_put_title(s, out);
        bytes_printf(out, "</h1>\n<p><a href=\"/\">All live channels</a></p>\n");
    }
}
