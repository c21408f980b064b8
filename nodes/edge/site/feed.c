/* /NAME/feed.atom: the broadcasts of a channel (RFC 4287, with pictures as in Media RSS).
 *
 * Feed readers sort by the time of an entry's update. So where a video's own date gives it its
 * place, that is also the time of its update. */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "nodes/edge/library/library.h"
#include "nodes/edge/library/ranking.h"
#include "nodes/edge/library/visitor.h"
#include "nodes/edge/listings/kept.h"
#include "nodes/edge/site/newest.h"
#include "nodes/edge/site/page.h"
#include "nodes/services/forwarding/site_url.h"
#include "nodes/services/video/thumbnail.h"
#include "nodes/site/audience/right.h"
#include "nodes/site/markup.h"

#define ENTRIES_MAX 50
#define XML_BEGIN                                                                                  \
    "<?xml version=\"1.0\" encoding=\"utf-8\"?>\n"                                                 \
    "<feed xmlns=\"http://www.w3.org/2005/Atom\" xmlns:media=\"http://search.yahoo.com/mrss/\">\n"

struct feed {
    const struct edge_subject *subject;
    bool is_by_date; /* else only imported videos are */
    struct bytes entries;
    unsigned n;
    int64_t updated_ms;
};

/* The same on every node and under every name of the site: a UUID of version 8 (RFC 9562) from what
 * never changes. */
static void put_id(struct bytes *out, const char *kind, const char *name, uint64_t number)
{
    char text[NAME_LEN_MAX + 64];
    uint8_t h[16];
    (void)snprintf(text, sizeof(text), "%s %s %016" PRIx64, kind, name, number);
    (void)crypto_generichash(h, sizeof(h), (const uint8_t *)text, strlen(text), NULL, 0);
    h[6] = (uint8_t)((h[6] & 0x0f) | 0x80);
    h[8] = (uint8_t)((h[8] & 0x3f) | 0x80);
    bytes_printf(out, "<id>urn:uuid:");
    for (unsigned i = 0; i < sizeof(h); i++) {
        bytes_printf(out, "%s%02x", i == 4 || i == 6 || i == 8 || i == 10 ? "-" : "", h[i]);
    }
    bytes_printf(out, "</id>\n");
}

static void put_time(struct bytes *out, const char *name, int64_t ms)
{
    bytes_printf(out, "<%s>", name);
    markup_put_time(out, ms);
    bytes_printf(out, "</%s>\n", name);
}

static void put_title(struct bytes *out, const char *title, const char *other)
{
    bytes_printf(out, "<title>");
    markup_put(out, title[0] != '\0' ? title : other);
    bytes_printf(out, "</title>\n");
}

static void put_link(const struct edge_subject *s, struct bytes *out, const char *attributes,
                     const char *path)
{
    bytes_printf(out, "<link %s href=\"", attributes);
    markup_put(out, s->site);
    bytes_printf(out, "%s\"/>\n", path);
}

static void put_thumbnail(const struct edge_subject *s, struct bytes *out,
                          const struct lifecycle_broadcast *b)
{
    struct thumbnail t;
    if (thumbnail_find(s->edge->node->views, s->channel.name, b->id, &t) == 0) {
        bytes_printf(out, "<media:thumbnail url=\"");
        markup_put(out, s->site);
        bytes_printf(out, "%s\" width=\"%" PRIu32 "\" height=\"%" PRIu32 "\"/>\n", t.path, t.width,
                     t.height);
    }
}

static void put_summary(const struct edge_subject *s, struct bytes *out, uint64_t broadcast)
{
    struct bytes text;
    bytes_init(&text, EDGE_PAGE_MAX);
    if (edge_subject_put_description(s, broadcast, &text) && bytes_error(&text) == 0) {
        bytes_printf(out, "<summary>%.*s</summary>\n", (int)text.len, (const char *)text.data);
    }
    bytes_close(&text);
}

/* `own_ms`: the date that has given it its place; 0: none. */
static void put_entry(struct feed *f, const struct lifecycle_broadcast *b, int64_t own_ms)
{
    const struct edge_subject *s = f->subject;
    struct bytes *out = &f->entries;
    struct lifecycle_info info;
    char path[EDGE_ADDRESS_PATH_MAX];
    bool live = b->ended_ms == 0;
    if (!watch_broadcast_is_open(s->edge->node->views, s->channel.name, b->id)) {
        return;
    }
    struct edge_address at = *s->address;
    at.has_broadcast = true;
    at.broadcast = b->id;
    edge_address_path(&at, false, path);
    (void)lifecycle_info(s->edge->node->views, s->channel.name, b->id, &info);
    int64_t updated_ms = live ? b->started_ms : b->ended_ms;
    f->updated_ms = updated_ms > f->updated_ms ? updated_ms : f->updated_ms;
    bytes_printf(out, "<entry>\n");
    put_id(out, "broadcast", s->channel.name, b->id);
    put_title(out, live && info.title[0] == '\0' ? s->channel.title : info.title, s->author);
    put_time(out, "published", recording_shown_ms(s->edge->node->views, s->channel.name, b));
    put_time(out, "updated", own_ms != 0 ? own_ms : updated_ms);
    put_link(s, out, "rel=\"alternate\" type=\"text/html\"", path);
    put_thumbnail(s, out, b);
    put_summary(s, out, b->id);
    if (info.category[0] != '\0') {
        bytes_printf(out, "<category term=\"");
        markup_put(out, info.category);
        bytes_printf(out, "\"/>\n");
    }
    bytes_printf(out, "</entry>\n");
    f->n++;
}

static int put_entries(struct feed *f, struct visitor *anybody)
{
    const struct video_index *index = anybody->index;
    const struct lifecycle_channel *live = lifecycle_live(index->views, index->channel);
    struct ranking ranking;
    if (live != NULL && !lifecycle_is_rerun(&live->broadcast)) {
        put_entry(f, &live->broadcast, 0);
    }
    (void)ranking_init(&ranking, ENTRIES_MAX - f->n, NULL);
    LIST_FOREACH(it, &index->all)
    {
        const struct library_video *v = list_entry(it, struct video_entry, in_all)->video;
        if (visitor_access(anybody, v) == VIDEO_OPEN) {
            const int64_t time_ms = edge_newest_time_ms(v, f->is_by_date);
            ranking_add(&ranking, (struct ranked){-time_ms, "", -v->start_offset, v});
        }
    }
    for (size_t i = 0; i < ranking.n; i++) {
        const struct library_video *v = ranking.page[i].video;
        const int64_t time_ms = edge_newest_time_ms(v, f->is_by_date);
        struct lifecycle_broadcast b;
        const int rc = lifecycle_broadcast(index->views, index->channel, v->id, &b);
        if (rc != 0) {
            return rc;
        }
        put_entry(f, &b, time_ms != v->started_ms ? time_ms : 0);
    }
    return bytes_error(&f->entries);
}

static void put_branding(const struct edge_subject *s, struct bytes *out)
{
    char logo[SITE_IMAGE_PATH_SIZE];
    if (s->is_branded) {
        bytes_printf(out, "<subtitle>");
        markup_put(out, s->site_name);
        bytes_printf(out, "</subtitle>\n");
    }
    if (site_image_path(s->edge->node, SITE_LOGO, logo)) {
        bytes_printf(out, "<icon>");
        markup_put(out, s->site);
        bytes_printf(out, "%s</icon>\n", logo);
    }
}

static int render(const struct edge_subject *s, struct visitor *anybody, bool is_by_date,
                  struct bytes *out)
{
    struct feed f = {.subject = s, .is_by_date = is_by_date, .updated_ms = s->channel.created_ms};
    char path[EDGE_ADDRESS_PATH_MAX], own[EDGE_ADDRESS_PATH_MAX + 32];
    bytes_init(&f.entries, EDGE_PAGE_MAX);
    const int rc = put_entries(&f, anybody);
    edge_address_path(s->address, false, path);
    (void)snprintf(own, sizeof(own), "%s/feed.atom%s", path, is_by_date ? "?order=date" : "");
    bytes_printf(out, XML_BEGIN);
    put_id(out, "channel", s->channel.name, (uint64_t)s->channel.created_ms);
    put_title(out, s->channel.title, s->author);
    put_branding(s, out);
    put_time(out, "updated", f.updated_ms);
    put_link(s, out, "rel=\"self\" type=\"application/atom+xml\"", own);
    put_link(s, out, "rel=\"alternate\" type=\"text/html\"", path);
    bytes_printf(out, "<author><name>");
    markup_put(out, s->author);
    bytes_printf(out, "</name></author>\n");
    bytes_put(out, f.entries.data, f.entries.len);
    bytes_close(&f.entries);
    bytes_printf(out, "</feed>\n");
    return rc;
}

/* The channel of "/NAME/feed.atom". */
static void address_of(const char *path, struct edge_address *ret)
{
    char name[NAME_LEN_MAX + 3];
    if (!str_copy_n(name, sizeof(name), path, strcspn(path + 1, "/") + 1)) {
        *ret = (struct edge_address){.place = EDGE_NOWHERE};
        return;
    }
    edge_address_parse(name, ret);
}

void edge_feed(const struct endpoint_call *call)
{
    struct http_exchange *ex = call->ex;
    struct edge *e = call->role;
    struct edge_address address;
    struct edge_subject subject;
    struct visitor anybody;
    struct bytes out;
    char site[CONFIG_URL_MAX], name[CONFIG_URL_MAX + 64], state[EDGE_STATE_MAX];
    if (!edge_check_query(call)) {
        return;
    }
    const char *order = http_query(ex, "order");
    const bool is_by_date = order != NULL && strcmp(order, "date") == 0;
    address_of(http_path(ex), &address);
    request_site_url(e->node, ex, site);
    edge_subject_state(e, &address, state);
    (void)snprintf(name, sizeof(name), "feed %d %s %s", is_by_date, address.channel, site);
    struct http_body *body = edge_kept_find(&e->kept, name, state);
    if (body == NULL) {
        edge_subject_read(e, &address, site, &subject);
        if (subject.is_protected) {
            edge_error(ex, 403, "a protected channel has no feed\n");
            return;
        }
        if (!subject.known) {
            edge_fail(ex, subject.status == 404 ? WEIR_ENOTFOUND : WEIR_EUNAVAILABLE, "channel");
            return;
        }
        const struct video_index *index = library_index(e->library, call);
        if (index == NULL) {
            return;
        }
        visitor_init_anybody(e->node, index, &anybody);
        bytes_init(&out, 2 * EDGE_PAGE_MAX);
        int rc = render(&subject, &anybody, is_by_date, &out);
        body = edge_rendered(ex, rc, "feed", &out);
        if (body == NULL) {
            return;
        }
        edge_kept_add(&e->kept, name, state, body);
    }
    const struct http_entity entity = {.body = body,
                                       .content_type = "application/atom+xml; charset=utf-8",
                                       .headers = "Cache-Control: no-cache\r\n" EDGE_CORS,
                                       .compress = true};
    http_respond_entity(ex, &entity);
}
