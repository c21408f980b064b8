/* /api/oembed: how other sites embed a channel or its videos (https://oembed.com, version 1.0). */
#include <string.h>

#include "net/json/grow.h"
#include "nodes/edge/listings/json.h"
#include "nodes/edge/site/moved.h"
#include "nodes/edge/site/newest.h"
#include "nodes/edge/site/page.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/services/forwarding/site_url.h"
#include "nodes/site/markup.h"

#define WIDTH    1280
#define HEIGHT   720
#define HTML_MAX 8192

struct size {
    uint32_t width, height;
};

static int size_of_first(void *data, const struct lifecycle_rendition *r)
{
    struct size *size = data;
    *size = (struct size){r->width, r->height};
    return 1;
}

/* The broadcast that the frame shows first. 0: none. */
static uint64_t first_shown(const struct edge_subject *s)
{
    if (s->address->clip != 0) {
        return s->clip.broadcast;
    }
    if (s->address->has_broadcast) {
        return s->address->broadcast;
    }
    if (s->address->collection != 0) {
        return s->collection.cover;
    }
    return s->live != NULL ? s->live->broadcast.id : 0;
}

/* The size of the video, scaled to fit into the box. */
static struct size player_size(const struct edge_subject *s, struct size box)
{
    struct size video = {0};
    (void)lifecycle_renditions(s->edge->node->views, s->address->channel, first_shown(s),
                               size_of_first, &video);
    if (video.width == 0 || video.height == 0) {
        video = (struct size){WIDTH, HEIGHT};
    }
    uint32_t width = (uint32_t)((uint64_t)box.height * video.width / video.height);
    if (width > box.width) {
        return (struct size){box.width,
                             (uint32_t)((uint64_t)box.width * video.height / video.width)};
    }
    return (struct size){width, box.height};
}

static json_t *html_json(const struct edge_subject *s, struct size size)
{
    struct bytes html;
    char path[EDGE_ADDRESS_PATH_MAX];
    edge_address_path(s->address, true, path);
    bytes_init(&html, HTML_MAX);
    bytes_printf(&html, "<iframe src=\"");
    markup_put(&html, s->site);
    bytes_printf(&html, "%s" EDGE_FRAME_QUERY "\" width=\"%u\" height=\"%u\" title=\"", path,
                 size.width, size.height);
    edge_subject_put_title(s, &html);
    /* Consumers read the size from the attributes. The style lets a narrower page shrink it. */
    bytes_printf(&html, "\" style=\"max-width:100%%;height:auto;aspect-ratio:%u/%u", size.width,
                 size.height);
    bytes_printf(&html, "\" frameborder=\"0\" allow=\"autoplay; fullscreen; picture-in-picture\" "
                        "allowfullscreen></iframe>");
    json_t *text = bytes_error(&html) == 0 ? json_stringn((const char *)html.data, html.len) : NULL;
    bytes_close(&html);
    return text;
}

static json_t *answer_json(const struct edge_subject *s, struct size box)
{
    struct edge_picture picture;
    struct size size = player_size(s, box);
    const char *title = edge_subject_title(s);
    json_t *answer =
        json_pack("{s:s, s:s, s:s, s:s, s:s, s:s, s:o, s:i, s:i, s:o}", "type", "video", "version",
                  "1.0", "provider_name", s->site_name, "provider_url", s->site, "title",
                  title[0] != '\0' ? title : s->author, "author_name", s->author, "author_url",
                  json_sprintf("%s/%s", s->site, s->channel.name), "width", (int)size.width,
                  "height", (int)size.height, "html", html_json(s, size));
    /* A picture must have a size, and fit as well. */
    if (answer != NULL && edge_subject_picture(s, &picture) && picture.width > 0 &&
        picture.width <= box.width && picture.height <= box.height) {
        answer =
            json_with_field(answer, "thumbnail_url", json_sprintf("%s%s", s->site, picture.path));
        answer = json_with_field(answer, "thumbnail_width", json_integer(picture.width));
        answer = json_with_field(answer, "thumbnail_height", json_integer(picture.height));
    }
    return answer;
}

/* Owns the value. */
static void send_xml(struct http_exchange *ex, json_t *answer)
{
    struct bytes out;
    const char *name;
    json_t *value;
    bytes_init(&out, EDGE_PAGE_MAX);
    bytes_printf(&out, "<?xml version=\"1.0\" encoding=\"utf-8\" standalone=\"yes\"?>\n<oembed>\n");
    json_object_foreach(answer, name, value)
    {
        bytes_printf(&out, "<%s>", name);
        if (json_is_string(value)) {
            markup_put(&out, json_string_value(value));
        } else {
            bytes_printf(&out, "%d", (int)json_integer_value(value));
        }
        bytes_printf(&out, "</%s>\n", name);
    }
    bytes_printf(&out, "</oembed>\n");
    json_decref(answer);
    struct http_body *body = edge_rendered(ex, 0, "answer", &out);
    if (body != NULL) {
        const struct http_entity entity = {.body = body,
                                           .content_type = "text/xml; charset=utf-8",
                                           .headers = "Cache-Control: no-cache\r\n" EDGE_CORS,
                                           .compress = true};
        http_respond_entity(ex, &entity);
    }
}

/* A URL of the site; false: it has no player. */
static bool address_of(const struct edge *e, const char *site, const char *url,
                       struct edge_address *ret)
{
    char path[2 * EDGE_ADDRESS_PATH_MAX];
    const char *from = edge_site_path(e->node, site, url);
    size_t n = from != NULL ? strcspn(from, "?#") : 0;
    if (n == 0 || n >= sizeof(path)) {
        return false;
    }
    memcpy(path, from, n);
    path[n] = '\0';
    edge_address_parse(path, ret);
    edge_moved_resolve(e->node, ret);
    return ret->place == EDGE_CHANNEL && !edge_address_is_chat(ret);
}

void edge_api_oembed(const struct endpoint_call *call)
{
    struct http_exchange *ex = call->ex;
    struct edge *e = call->role;
    const char *url = http_query(ex, "url"), *format = http_query(ex, "format");
    bool xml = format != NULL && strcmp(format, "xml") == 0;
    char site[CONFIG_URL_MAX];
    struct edge_address address;
    struct edge_subject subject;
    if (format != NULL && !xml && strcmp(format, "json") != 0) {
        edge_error(ex, 501, "format: json and xml are supported\n");
        return;
    }
    if (!edge_check_query(call)) {
        return;
    }
    const struct size box = {(uint32_t)endpoint_number(call, "maxwidth", WIDTH),
                             (uint32_t)endpoint_number(call, "maxheight", HEIGHT)};
    request_site_url(e->node, ex, site);
    if (!address_of(e, site, url, &address)) {
        edge_error(ex, 404, "this is no address of a channel or broadcast here\n");
        return;
    }
    if (home_forward_channel(e->node, ex, address.channel) || !edge_newest_await(call, &address)) {
        return;
    }
    edge_subject_read(e, &address, site, &subject);
    subject.is_for_program = true;
    if (subject.is_protected) {
        edge_error(ex, 401, "this channel is not public\n");
        return;
    }
    if (!subject.known) {
        edge_fail(ex, subject.status == 404 ? WEIR_ENOTFOUND : WEIR_EUNAVAILABLE, "oembed");
        return;
    }
    json_t *answer = answer_json(&subject, box);
    if (xml && answer != NULL) {
        send_xml(ex, answer);
        return;
    }
    struct http_body *body = edge_json_body(answer);
    if (body == NULL) {
        edge_fail(ex, WEIR_ENOMEM, "oembed");
    } else {
        edge_send_json(ex, body);
    }
}
