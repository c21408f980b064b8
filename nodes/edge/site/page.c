#include "nodes/edge/site/page.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/edge/listings/kept.h"
#include "nodes/edge/listings/streams.h"
#include "nodes/services/forwarding/site_url.h"
#include "nodes/services/forwarding/view_guard.h"
#include "nodes/services/journal/published.h"
#include "nodes/site/audience/embedding.h"
#include "proto/lifecycle.pb-c.h"
#include "views/accounts/private_complete.h"

#define FILE_NS   1000000000u /* index.html is read again after this time */
#define KEPT_NS   1000000000u /* numbers of viewers are at most this old */
#define HEAD_MARK "<!--weir:head-->"
#define BODY_MARK "<!--weir:body-->"
/* Scripts are only allowed from this origin; the data in the head is not executed. hls.js runs a
 * worker and feeds the video from blob: addresses. Video, pictures, requests and chat may use the
 * other nodes, which are other origins. */
#define HEADERS(frames)                                                                            \
    "Cache-Control: no-cache\r\n" EDGE_PAGE_HEADERS "Content-Security-Policy: " frames             \
    "default-src 'self'; script-src 'self'; worker-src 'self' blob:; "                             \
    "media-src 'self' blob: http: https:; img-src 'self' data: blob: http: https:; "               \
    "font-src 'self' data:; connect-src 'self' http: https: ws: wss:; object-src 'none'; "         \
    "manifest-src 'self'; base-uri 'none'; form-action 'self'\r\n"

/* A stage's URLs are secret invitations. */
#define STAGE_HEADERS HEADERS("frame-ancestors 'self'; ") "X-Robots-Tag: noindex, nofollow\r\n"

#define EMBED_HEADERS_MAX (EMBED_SITES_MAX + 1024)

struct edge_pages {
    struct edge *edge;
    struct view_listener accounts, lifecycle, private;
    uint64_t changes; /* of accounts, followers and the site, and ends of broadcasts */
    struct http_body *file;
    uint64_t file_until_ns;
    unsigned n_reading;
};

/* A request that waits for index.html. */
struct waiter {
    struct edge *edge;
    struct http_exchange *ex;
    struct edge_address address;
};

/* --- State --- */

static void on_account(void *data, const struct view_event *event)
{
    struct edge_pages *p = data;
    (void)event;
    p->changes++;
}

static void on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    struct edge_pages *p = data;
    (void)topic;
    (void)partition;
    p->changes++;
}

static void on_lifecycle(void *data, const struct view_event *event)
{
    struct edge_pages *p = data;
    const struct lifecycle_outcome *o = event->outcome;
    const Weir__LifecycleRecord *r = event->record;
    p->changes += event->verdict == VERDICT_OK &&
                  (o->ended || o->divided != 0 || o->deleted || o->removed ||
                   r->body_case == WEIR__LIFECYCLE_RECORD__BODY_RECORDING_EDIT ||
                   r->body_case == WEIR__LIFECYCLE_RECORD__BODY_FOLLOWER_CHANGE);
}

static void on_private(void *data, const struct view_event *event)
{
    struct edge_pages *p = data;
    const Weir__PrivateRecord *r = event->record;
    if (r != NULL &&
        (r->body_case == PRIVATE_BODY(SITE_SETTING) || r->body_case == PRIVATE_BODY(SITE_LOGO))) {
        p->changes++;
    }
}

int edge_pages_new(struct edge *e, struct edge_pages **ret_pages)
{
    struct edge_pages *p = calloc(1, sizeof(*p));
    if (p == NULL) {
        return WEIR_ENOMEM;
    }
    p->edge = e;
    p->accounts = (struct view_listener){.data = p, .event = on_account, .skipped = on_skipped};
    p->lifecycle = (struct view_listener){.data = p, .event = on_lifecycle, .skipped = on_skipped};
    p->private = (struct view_listener){.data = p, .event = on_private, .skipped = on_skipped};
    views_listen(e->node->views, VIEW_PRIVATE, &p->private);
    views_listen(e->node->views, VIEW_ACCOUNTS, &p->accounts);
    views_listen(e->node->views, VIEW_LIFECYCLE, &p->lifecycle);
    *ret_pages = p;
    return 0;
}

void edge_pages_free(struct edge_pages *p)
{
    if (p != NULL) {
        views_unlisten(&p->private);
        views_unlisten(&p->accounts);
        views_unlisten(&p->lifecycle);
        http_body_unref(p->file);
        free(p);
    }
}

void edge_subject_state(const struct edge *e, const struct edge_address *a,
                        char ret_state[EDGE_STATE_MAX])
{
    const struct lifecycle_channel *live =
        a->place == EDGE_CHANNEL ? published_live(e->node, a->channel) : NULL;
    (void)snprintf(ret_state, EDGE_STATE_MAX, "%" PRIu64 " %" PRIu64 " %" PRIx64 " %d",
                   e->pages->changes, env_now_ns(e->node->env) / KEPT_NS,
                   live != NULL ? live->broadcast.id : 0, live != NULL && edge_live_ready(live));
}

/* --- Rendering --- */

static char *find(const char *from, const char *end, const char *what)
{
    return from != NULL ? memmem(from, (size_t)(end - from), what, strlen(what)) : NULL;
}

/* Removes the first text from `begin` to `end`. */
static void cut(struct http_body *file, const char *begin, const char *end)
{
    const char *limit = (const char *)file->data + file->len;
    char *from = find((const char *)file->data, limit, begin), *to = find(from, limit, end);
    if (to != NULL) {
        to += strlen(end);
        memmove(from, to, (size_t)(limit - to));
        file->len -= (size_t)(to - from);
    }
}

/* The title and description of index.html give way to those of the address. */
static void file_use(struct edge_pages *p, struct http_body *file)
{
    if (find((const char *)file->data, (const char *)file->data + file->len, HEAD_MARK) != NULL) {
        cut(file, "<title>", "</title>");
        cut(file, "<meta name=\"description\"", ">");
    }
    http_body_unref(p->file);
    p->file = http_body_ref(file);
    p->file_until_ns = env_now_ns(p->edge->node->env) + FILE_NS;
}

static void render(const struct http_body *file, const struct edge_subject *s, struct bytes *out)
{
    const char *text = (const char *)file->data, *end = text + file->len;
    const char *head = find(text, end, HEAD_MARK);
    if (head != NULL) {
        bytes_put(out, text, (size_t)(head - text));
        edge_page_put_head(s, out);
        text = head + strlen(HEAD_MARK);
    }
    const char *body = find(text, end, BODY_MARK);
    if (body != NULL) {
        bytes_put(out, text, (size_t)(body - text));
        edge_page_put_body(s, out);
        text = body + strlen(BODY_MARK);
    }
    bytes_put(out, text, (size_t)(end - text));
}

/* --- Answers --- */

static void state_of(struct edge_pages *p, const struct edge_address *a, char ret[EDGE_STATE_MAX])
{
    uint64_t version = 0;
    if (a->place == EDGE_HOME && edge_streams_refresh(p->edge->streams, &version) == 0) {
        (void)snprintf(ret, EDGE_STATE_MAX, "%" PRIu64 " %" PRIu64 " %016" PRIx64, version,
                       p->changes, http_body_tag(p->file));
    } else {
        edge_subject_state(p->edge, a, ret);
    }
}

/* The page with status 200 from memory, or rendered. NULL: it was answered. */
static struct http_body *page_get(struct edge *e, struct http_exchange *ex,
                                  const struct edge_address *a, const char *headers)
{
    char site[CONFIG_URL_MAX], name[CONFIG_URL_MAX + 128], state[EDGE_STATE_MAX];
    struct edge_subject subject;
    struct bytes out;
    request_site_url(e->node, ex, site);
    char path[EDGE_ADDRESS_PATH_MAX];
    edge_address_path(a, a->embed, path);
    (void)snprintf(name, sizeof(name), "page %d %s %s", (int)a->place, path, site);
    state_of(e->pages, a, state);
    struct http_body *body =
        a->place != EDGE_CATEGORY ? edge_kept_find(&e->kept, name, state) : NULL;
    if (body != NULL) {
        return body;
    }
    edge_subject_read(e, a, site, &subject);
    bytes_init(&out, EDGE_PAGE_MAX);
    render(e->pages->file, &subject, &out);
    body = edge_rendered(ex, 0, "answer", &out);
    if (body != NULL && subject.status != 200) {
        http_respond(ex, subject.status, EDGE_HTML, headers, body);
        return NULL;
    }
    if (body != NULL && a->place != EDGE_CATEGORY) {
        edge_kept_add(&e->kept, name, state, body);
    }
    return body;
}

const char *edge_page_headers(bool embed)
{
    return embed ? HEADERS("") : HEADERS("frame-ancestors 'self'; ");
}

/* The headers of an embedded player, with the sites that its owner has named. */
static const char *embed_headers(const struct edge *e, const char *channel,
                                 char buffer[EMBED_HEADERS_MAX])
{
    struct setting_value sites;
    channel_setting_get(e->node, channel_setting_find(EMBED_SITES_SETTING), channel, &sites);
    if (sites.text[0] == '\0') {
        return edge_page_headers(true);
    }
    (void)snprintf(buffer, EMBED_HEADERS_MAX, HEADERS("frame-ancestors 'self' %.*s; "),
                   EMBED_SITES_MAX, sites.text);
    return buffer;
}

static void send_page(struct edge *e, struct http_exchange *ex, const struct edge_address *a)
{
    if (!private_is_complete(e->node->views)) {
        view_guard_refuse(e->node, ex);
        return;
    }
    char buffer[EMBED_HEADERS_MAX];
    const char *headers = a->is_stage ? STAGE_HEADERS : edge_page_headers(false);
    if (a->embed) {
        headers = embed_headers(e, a->channel, buffer);
    }
    struct http_body *body = page_get(e, ex, a, headers);
    if (body != NULL) {
        const struct http_entity entity = {
            .body = body, .content_type = EDGE_HTML, .headers = headers, .compress = true};
        http_respond_entity(ex, &entity);
    }
}

static void on_file(void *data, int status, struct http_body *file)
{
    struct waiter *w = data;
    w->edge->pages->n_reading--;
    if (status == 0) {
        file_use(w->edge->pages, file);
        send_page(w->edge, w->ex, &w->address);
    } else {
        edge_file_fail(w->ex, "index.html", status);
    }
    free(w);
}

/* One request waits while an old index.html is read again. The others get the old one. */
void edge_page_send(struct edge *e, struct http_exchange *ex, const struct edge_address *a)
{
    struct edge_pages *p = e->pages;
    if (p->file != NULL && (p->n_reading > 0 || env_now_ns(e->node->env) < p->file_until_ns)) {
        send_page(e, ex, a);
        return;
    }
    struct waiter *w = malloc(sizeof(*w));
    int rc = w != NULL ? edge_file_read(e->files, "index.html", on_file, w) : WEIR_ENOMEM;
    if (rc != 0) {
        free(w);
        edge_file_fail(ex, "index.html", rc);
        return;
    }
    *w = (struct waiter){e, ex, *a};
    p->n_reading++;
}
