/* /sitemap.xml: the public channels and recordings for search engines, as in sitemaps.org and
 * Google's extension for videos.
 *
 * Without a parameter it is an index of files. Each file has one range of the search index's keys
 * (search_index_map). File 1 has all keys, 2 and 3 have the halves, 4 to 7 the quarters, and so on.
 * The index names one such level for each kind. So a request never reads more than its own rows,
 * and a file's URL stays valid until the site is several times as large. */
#include <inttypes.h>

#include "nodes/api/search/search.h"
#include "nodes/api/search/visibility.h"
#include "nodes/api/slices.h"
#include "nodes/services/forwarding/site_url.h"
#include "nodes/site/channel_look.h"
#include "nodes/site/markup.h"

#define FILE_URLS      500 /* at most, on average */
#define FILE_URLS_MAX  2000
#define LEVEL_MAX      14 /* an index may name 50,000 files */
#define FILE_LAST      ((2 << LEVEL_MAX) - 1)
#define BYTES_MAX      (32U << 20)
#define DURATION_S_MAX 28800 /* Google refuses more */
#define TITLE_POINTS   100   /* the same */
#define XML_BEGIN      "<?xml version=\"1.0\" encoding=\"utf-8\"?>\n"
#define NAMESPACE      " xmlns=\"http://www.sitemaps.org/schemas/sitemap/0.9\""
#define OF_VIDEOS      " xmlns:video=\"http://www.google.com/schemas/sitemap-video/1.1\""

struct sitemap {
    struct api_request *req;
    char site[CONFIG_URL_MAX];
    struct bytes out;
};

static const char *text_of(const json_t *item, const char *field)
{
    const char *text = json_string_value(json_object_get(item, field));
    return text != NULL ? text : "";
}

/* The caller appends the path, and ends the element. */
static void begin_url(struct sitemap *s, const char *element)
{
    bytes_printf(&s->out, "<%s>", element);
    markup_put(&s->out, s->site);
}

/* A crawler keeps its earlier copy after an error, but would believe a file that lacks videos. */
static bool has_all_partitions(struct api_request *req)
{
    return !search_lacks_partition(req->api) || api_check(req, WEIR_EUNAVAILABLE, "sitemap");
}

/* --- The index --- */

/* The density of the first keys tells the number of all rows. False: the request is answered. */
static bool estimate_rows(struct api_request *req, enum search_list list, uint64_t *ret_n)
{
    struct search_map map = {.list = list, .only_counts = true, .end_key = SEARCH_MAP_KEYS};
    if (search_ask_map(req, &map) == NULL) {
        return false;
    }
    *ret_n = map.has_ended ? map.n_read : map.n_read * SEARCH_MAP_KEYS / ((uint64_t)map.key + 1);
    return true;
}

static void put_files(struct sitemap *s, const char *parameter, uint64_t n_rows)
{
    unsigned level = 0;
    while (level < LEVEL_MAX && (n_rows >> level) > FILE_URLS) {
        level++;
    }
    for (unsigned file = 1U << level; file < 2U << level && api_yield(s->req); file++) {
        bytes_printf(&s->out, "<sitemap>");
        begin_url(s, "loc");
        bytes_printf(&s->out, "/sitemap.xml?%s=%u</loc></sitemap>\n", parameter, file);
    }
}

static void put_index(struct sitemap *s)
{
    uint64_t n_channels = 0, n_videos = 0;
    if (!estimate_rows(s->req, SEARCH_CHANNELS, &n_channels) ||
        !estimate_rows(s->req, SEARCH_BROADCASTS, &n_videos)) {
        return;
    }
    bytes_printf(&s->out, XML_BEGIN "<sitemapindex" NAMESPACE ">\n");
    put_files(s, "channels", n_channels);
    if (n_videos > 0) { /* a file should not be empty */
        put_files(s, "videos", n_videos);
    }
    bytes_printf(&s->out, "</sitemapindex>\n");
}

/* --- A file --- */

static void put_channel(struct sitemap *s, const char *address)
{
    bytes_printf(&s->out, "<url>");
    begin_url(s, "loc");
    bytes_printf(&s->out, "/%s</loc></url>\n", address);
}

static void put_text(struct sitemap *s, const char *element, const char *text)
{
    bytes_printf(&s->out, "<%s>", element);
    markup_put(&s->out, text);
    bytes_printf(&s->out, "</%s>\n", element);
}

static const char *first_of(const char *text, const char *otherwise)
{
    return text[0] != '\0' ? text : otherwise;
}

/* The schema prescribes this order, and requires the first three elements. */
static void put_video_details(struct sitemap *s, const json_t *video)
{
    const char *channel = text_of(video, "channel");
    const char *title = first_of(text_of(video, "title"), channel);
    const json_int_t seconds = json_integer_value(json_object_get(video, "duration_ms")) / 1000;
    const json_t *own_date = json_object_get(video, "date_ms");
    const json_t *date = own_date != NULL ? own_date : json_object_get(video, "started_ms");
    bytes_printf(&s->out, "<video:video>\n");
    begin_url(s, "video:thumbnail_loc");
    markup_put(&s->out, text_of(video, "thumbnail"));
    bytes_printf(&s->out, "</video:thumbnail_loc>\n<video:title>");
    markup_put_short(&s->out, title, TITLE_POINTS - 1);
    bytes_printf(&s->out, "</video:title>\n");
    put_text(s, "video:description", first_of(text_of(video, "summary"), title));
    begin_url(s, "video:content_loc");
    bytes_printf(&s->out, "/hls/%s/vod/%s.m3u8</video:content_loc>\n", channel,
                 text_of(video, "broadcast"));
    if (seconds > 0 && seconds <= DURATION_S_MAX) {
        bytes_printf(&s->out, "<video:duration>%d</video:duration>\n", (int)seconds);
    }
    bytes_printf(&s->out, "<video:publication_date>");
    markup_put_time(&s->out, json_integer_value(date));
    bytes_printf(&s->out, "</video:publication_date>\n</video:video>\n");
}

static void put_video(struct sitemap *s, const json_t *video)
{
    bytes_printf(&s->out, "<url>");
    begin_url(s, "loc");
    bytes_printf(&s->out, "/%s/vod/%s</loc>\n", text_of(video, "channel"),
                 text_of(video, "broadcast"));
    if (json_is_string(json_object_get(video, "thumbnail"))) {
        put_video_details(s, video);
    }
    bytes_printf(&s->out, "</url>\n");
}

/* The index follows the audiences only a little later, so each row is checked. */
static void put_items(struct sitemap *s, enum search_list list, json_t *items)
{
    for (size_t i = 0; i < json_array_size(items) && api_yield(s->req); i++) {
        json_t *item = json_array_get(items, i);
        if (!search_admit_public_row(s->req, list, item)) {
            continue;
        }
        if (list == SEARCH_CHANNELS) {
            char address[NAME_LEN_MAX + 1];
            channel_address(s->req->node, text_of(item, "name"), address);
            put_channel(s, address);
        } else {
            put_video(s, item);
        }
    }
    (void)json_array_clear(items);
}

static struct search_map range_of(enum search_list list, uint64_t file)
{
    unsigned level = 0;
    while (file >> (level + 1) != 0) {
        level++;
    }
    const int64_t n_keys = SEARCH_MAP_KEYS >> level;
    const int64_t first = (int64_t)(file - (UINT64_C(1) << level)) * n_keys;
    return (struct search_map){.list = list, .key = first, .end_key = first + n_keys};
}

/* The file of a much smaller site is refused, and not shortened. False: the request is answered. */
static bool fits_file(struct api_request *req, struct search_map range)
{
    range.only_counts = true;
    while (!range.has_ended && range.n_read <= FILE_URLS_MAX) {
        if (search_ask_map(req, &range) == NULL) {
            return false;
        }
    }
    return api_check(req, range.n_read <= FILE_URLS_MAX ? 0 : WEIR_ENOTFOUND, "file");
}

static void put_file(struct sitemap *s, enum search_list list, uint64_t file)
{
    struct search_map map = range_of(list, file);
    if (!fits_file(s->req, map)) {
        return;
    }
    bytes_printf(&s->out, XML_BEGIN "<urlset" NAMESPACE OF_VIDEOS ">\n");
    if (list == SEARCH_CHANNELS && map.key == 0) {
        put_channel(s, ""); /* the home screen */
    }
    while (!map.has_ended && !s->req->answered) {
        json_t *items = search_ask_map(s->req, &map);
        if (items != NULL) {
            put_items(s, list, items);
        }
    }
    bytes_printf(&s->out, "</urlset>\n");
}

/* --- Requests --- */

static void respond(struct sitemap *s)
{
    struct http_body *body = http_body_new(s->out.data, s->out.len);
    bytes_init(&s->out, 0);
    (void)api_check(s->req, body != NULL ? 0 : WEIR_ENOMEM, "sitemap");
    struct http_exchange *ex = api_take_exchange(s->req);
    if (ex == NULL) {
        http_body_unref(body);
        return;
    }
    const struct http_entity entity = {.body = body,
                                       .content_type = "application/xml; charset=utf-8",
                                       .headers = "Cache-Control: no-cache\r\n" HTTP_OPEN,
                                       .compress = true};
    http_respond_entity(ex, &entity);
}

static void get_sitemap(struct api_request *req)
{
    const uint64_t channels = api_query_number(req, "channels", 0);
    const uint64_t videos = api_query_number(req, "videos", 0);
    struct sitemap s = {.req = req};
    if (req->answered || req->ex == NULL || search_hand_over(req)) {
        return;
    }
    request_site_url(req->node, req->ex, s.site);
    if (!has_all_partitions(req) || !api_begin_slices(req)) {
        return;
    }
    bytes_init(&s.out, BYTES_MAX);
    if (videos != 0) {
        put_file(&s, SEARCH_BROADCASTS, videos);
    } else if (channels != 0) {
        put_file(&s, SEARCH_CHANNELS, channels);
    } else {
        put_index(&s);
    }
    if (!req->answered && has_all_partitions(req) &&
        api_check(req, bytes_error(&s.out), "sitemap")) {
        respond(&s);
    }
    bytes_close(&s.out);
}

#define FILE_FIELD(name) OPTIONAL(name, INTEGER, .min = 1, .max = FILE_LAST)

const struct endpoint api_sitemap[] = {
    API_ROW("GET", "/sitemap.xml", API_ANYONE, AT_CHOSEN, UNCACHED, get_sitemap,
            TAKES(FILE_FIELD("channels"), FILE_FIELD("videos")), "application/xml",
            "the public channels and recordings, for search engines"),
    {0},
};
