#include "nodes/edge/listings/streams.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/scheduler.h"
#include "base/text/strbuf.h"
#include "nodes/common/directory/directory.h"
#include "nodes/common/homes/forward.h"
#include "nodes/common/viewers/viewers.h"
#include "nodes/edge/listings/directory_list.h"
#include "nodes/edge/listings/json.h"
#include "nodes/edge/listings/kept.h"
#include "nodes/edge/listings/profiles.h"
#include "views/accounts/audience.h"

#define TEXT_MAX      (64u << 20)
#define LIMIT_DEFAULT 100
#define AT_ONCE_MAX   2000 /* channels of the directory that are sorted in one turn of the loop */
/* Kept answers name the version of their list, so the two lists must not share one. */
#define DIRECTORY_VERSIONS (1ull << 63)

struct edge_streams {
    struct edge *edge;
    enum edge_streams_source source;
    struct edge_stream *all;
    size_t n, cap;
    const struct edge_stream **by[2]; /* EDGE_NEWEST, EDGE_VIEWERS */
    struct bytes text;
    struct http_body *whole; /* of /api/streams without parameters; NULL: not rendered yet */
    uint64_t version, until_ns;

    /* EDGE_DIRECTORY */
    json_t *categories;
    uint64_t directory_version; /* that the newest list has begun with */
    struct directory_list next; /* under way if it has a directory */
    uint64_t next_ns;           /* the time that it has cost */
    struct work slices;
};

int edge_streams_new(struct edge *e, enum edge_streams_source source,
                     struct edge_streams **ret_streams)
{
    struct edge_streams *s = calloc(1, sizeof(*s));
    if (s == NULL || work_init(e->node->env, &s->slices) != 0) {
        free(s);
        return WEIR_ENOMEM;
    }
    s->slices.data = s;
    s->edge = e;
    s->source = source;
    s->version = source == EDGE_DIRECTORY ? DIRECTORY_VERSIONS : 0;
    bytes_init(&s->text, TEXT_MAX);
    *ret_streams = s;
    return 0;
}

void edge_streams_free(struct edge_streams *s)
{
    if (s == NULL) {
        return;
    }
    work_close(&s->slices);
    directory_list_close(&s->next);
    json_decref(s->categories);
    http_body_unref(s->whole);
    bytes_close(&s->text);
    free(s->by[EDGE_NEWEST]);
    free(s->by[EDGE_VIEWERS]);
    free(s->all);
    free(s);
}

struct edge_streams *edge_streams_of_site(const struct edge *e)
{
    return homes_are_divided(e->node->homes) ? e->directory_streams : e->streams;
}

/* --- The list --- */

static int make_room(struct edge_streams *s)
{
    if (s->n == s->cap) {
        size_t cap = s->cap == 0 ? 64 : 2 * s->cap;
        struct edge_stream *all = realloc(s->all, cap * sizeof(*all));
        if (all == NULL) {
            return WEIR_ENOMEM;
        }
        s->all = all;
        s->cap = cap;
    }
    return 0;
}

static int add_stream(void *data, const struct lifecycle_channel *c)
{
    struct edge_streams *s = data;
    const struct edge_profile *profile = edge_profile(s->edge->profiles, c->name);
    if (profile == NULL || make_room(s) != 0) {
        return WEIR_ENOMEM;
    }
    if (!profile->is_listed) {
        return 0;
    }
    struct edge_stream *stream = &s->all[s->n];
    *stream = (struct edge_stream){.broadcast = c->broadcast.id,
                                   .viewers = viewers_count(s->edge->viewers, c->name),
                                   .category_key = profile->category_key,
                                   .started_ms = c->since_ms,
                                   .has_thumbnail = c->broadcast.thumbnail.object.size > 0,
                                   .at = s->text.len};
    memcpy(stream->channel, c->name, sizeof(stream->channel));
    memcpy(stream->category, profile->category, sizeof(stream->category));
    memcpy(stream->language, profile->language, sizeof(stream->language));
    edge_stream_put(s->edge, c, &s->text);
    stream->len = s->text.len - stream->at;
    s->n++;
    return bytes_error(&s->text);
}

/* A place in an order: the value that decides, and a name for equal ones. */
static int place_compare(enum edge_order order, uint64_t value, const char *name,
                         uint64_t other_value, const char *other_name)
{
    int result = value != other_value ? (value > other_value ? -1 : 1) : strcmp(name, other_name);
    return order == EDGE_SMALL ? -result : result;
}

static uint64_t value_in(enum edge_order order, const struct edge_stream *s)
{
    return order == EDGE_NEWEST ? (uint64_t)s->started_ms : s->viewers;
}

int edge_stream_compare(enum edge_order order, const struct edge_stream *a,
                        const struct edge_stream *b)
{
    return place_compare(order, value_in(order, a), a->channel, value_in(order, b), b->channel);
}

static int compare(enum edge_order order, const void *a, const void *b)
{
    return edge_stream_compare(order, *(const struct edge_stream *const *)a,
                               *(const struct edge_stream *const *)b);
}

static int by_start(const void *a, const void *b)
{
    return compare(EDGE_NEWEST, a, b);
}

static int by_viewers(const void *a, const void *b)
{
    return compare(EDGE_VIEWERS, a, b);
}

static int sort(struct edge_streams *s)
{
    static int (*const by[])(const void *, const void *) = {by_start, by_viewers};
    for (unsigned order = 0; order < 2; order++) {
        const struct edge_stream **list = realloc(s->by[order], (s->n + 1) * sizeof(*list));
        if (list == NULL) {
            return WEIR_ENOMEM;
        }
        s->by[order] = list;
        for (size_t i = 0; i < s->n; i++) {
            list[i] = &s->all[i];
        }
        qsort(list, s->n, sizeof(*list), by[order]);
    }
    return 0;
}

/* Many channels take a while: making lists uses at most a twentieth of the time. */
static void publish(struct edge_streams *s, uint64_t began_ns, uint64_t cost_ns)
{
    http_body_unref(s->whole);
    s->whole = NULL;
    s->version++;
    s->until_ns = began_ns + EDGE_STREAMS_NS + 20 * cost_ns;
}

static int refresh_from_view(struct edge_streams *s)
{
    const struct node *node = s->edge->node;
    uint64_t now_ns = env_now_ns(node->env);
    if (now_ns < s->until_ns) {
        return 0;
    }
    s->n = 0;
    bytes_reset(&s->text);
    int rc = lifecycle_live_each(node->views, add_stream, s);
    edge_profiles_trim(s->edge->profiles, s->n);
    rc = rc == 0 ? sort(s) : rc;
    if (rc != 0) {
        s->n = 0;
        return rc;
    }
    publish(s, now_ns, env_now_ns(node->env) - now_ns);
    return 0;
}

/* --- The directory's list --- */

static void take_next(struct edge_streams *s)
{
    struct directory_list old = {.all = s->all,
                                 .by = {s->by[EDGE_NEWEST], s->by[EDGE_VIEWERS]},
                                 .categories = s->categories,
                                 .merged = s->next.merged};
    s->all = s->next.all;
    s->n = s->next.n;
    s->by[EDGE_NEWEST] = s->next.by[EDGE_NEWEST];
    s->by[EDGE_VIEWERS] = s->next.by[EDGE_VIEWERS];
    s->categories = s->next.categories;
    s->next = (struct directory_list){0};
    directory_list_close(&old);
    publish(s, env_now_ns(s->edge->node->env), s->next_ns);
}

static void on_slice(struct work *work)
{
    struct edge_streams *s = work->data;
    struct env *env = s->edge->node->env;
    uint64_t began_ns = env_now_ns(env);
    bool goes_on = directory_list_step(&s->next);
    while (goes_on && work_has_time(work)) {
        goes_on = directory_list_step(&s->next);
    }
    s->next_ns += env_now_ns(env) - began_ns;
    if (goes_on) {
        work_start(work, 0, on_slice);
    } else {
        take_next(s);
    }
}

static int refresh_from_directory(struct edge_streams *s)
{
    const struct node *node = s->edge->node;
    uint64_t version = directory_live_version(node->live_channels);
    bool is_current = s->until_ns != 0 && s->directory_version == version;
    if (s->next.directory != NULL || is_current || env_now_ns(node->env) < s->until_ns) {
        return 0;
    }
    int rc = directory_list_begin(&s->next, node->live_channels);
    if (rc != 0) {
        return rc;
    }
    s->directory_version = version;
    s->next_ns = 0;
    if (directory_live_count(node->live_channels) > AT_ONCE_MAX) {
        work_start(&s->slices, 0, on_slice);
        return 0;
    }
    while (directory_list_step(&s->next)) {}
    take_next(s);
    return 0;
}

void edge_streams_tick(void *streams)
{
    struct edge_streams *s = streams;
    if (directory_live_count(s->edge->node->live_channels) > AT_ONCE_MAX) {
        (void)refresh_from_directory(s); /* the next tick tries again */
    }
}

/* --- Both lists --- */

int edge_streams_refresh(struct edge_streams *s, uint64_t *ret_version)
{
    int rc = s->source == EDGE_DIRECTORY ? refresh_from_directory(s) : refresh_from_view(s);
    if (rc == 0) {
        *ret_version = s->version;
    }
    return rc;
}

const struct edge_stream *const *edge_streams_by(const struct edge_streams *s,
                                                 enum edge_order order, size_t *ret_n)
{
    *ret_n = s->n;
    return s->by[order];
}

json_t *edge_streams_categories(const struct edge_streams *s)
{
    if (s->categories != NULL) {
        return json_incref(s->categories);
    }
    json_t *categories = json_object();
    for (size_t i = 0; i < s->n; i++) {
        edge_categories_add(categories, s->by[EDGE_VIEWERS][i]);
    }
    return categories;
}

/* --- Pages --- */

/* Basic filtering of RFC 4647, section 3.3.1. */
static bool language_matches(const char *range, const char *language)
{
    size_t n = strlen(range);
    return strncasecmp(range, language, n) == 0 && (language[n] == '\0' || language[n] == '-');
}

static bool matches(const struct edge_streams_query *q, const struct edge_stream *s)
{
    return (q->channel == NULL || strcmp(q->channel, s->channel) == 0) &&
           (q->category == NULL || q->category_key == s->category_key) &&
           (q->language == NULL || language_matches(q->language, s->language));
}

/* "VALUE.NAME" of the last stream before. Text, because values may exceed the numbers of
 * scripts. */
static bool after_parse(const char *after, uint64_t *ret_value, const char **ret_name)
{
    char number[24];
    size_t n = strcspn(after, ".");
    if (n >= sizeof(number) || after[n] != '.' || !name_valid(after + n + 1)) {
        return false;
    }
    memcpy(number, after, n);
    number[n] = '\0';
    *ret_name = after + n + 1;
    return edge_number_parse(number, INT64_MAX, ret_value);
}

/* False: it has left the directory since the list was made. */
static bool put_stream(const struct edge_streams *s, struct bytes *out,
                       const struct edge_stream *stream, bool first)
{
    if (s->source == EDGE_OWN_VIEW) {
        bytes_put(out, ",", first ? 0 : 1);
        bytes_put(out, s->text.data + stream->at, stream->len);
        return true;
    }
    const Weir__DirectoryEntry *entry =
        directory_live(s->edge->node->live_channels, stream->channel);
    if (entry != NULL) {
        bytes_put(out, ",", first ? 0 : 1);
        bytes_put(out, entry->json.data, entry->json.len);
    }
    return entry != NULL;
}

static int render(const struct edge_streams *s, const struct edge_streams_query *q,
                  struct bytes *out)
{
    const struct edge_stream *const *list =
        s->by[q->order == EDGE_NEWEST ? EDGE_NEWEST : EDGE_VIEWERS];
    const struct edge_stream *last = NULL;
    const char *name = "";
    uint64_t value = 0;
    unsigned n = 0, total = 0;
    bool more = false;
    if (q->after != NULL && !after_parse(q->after, &value, &name)) {
        return WEIR_EINVAL;
    }
    bytes_printf(out, "{\"streams\":[");
    for (size_t i = 0; i < s->n; i++) {
        const struct edge_stream *one = list[q->order == EDGE_SMALL ? s->n - 1 - i : i];
        if (!matches(q, one)) {
            continue;
        }
        total++;
        more = more || n == q->limit;
        if (more && q->channel == NULL && q->category == NULL && q->language == NULL) {
            total = (unsigned)s->n;
            break;
        }
        if (n < q->limit && (q->after == NULL || place_compare(q->order, value_in(q->order, one),
                                                               one->channel, value, name) > 0)) {
            n += put_stream(s, out, one, n == 0) ? 1 : 0;
            last = one;
        }
    }
    bytes_printf(out, "],\"total\":%u,\"next\":", total);
    if (more) {
        bytes_printf(out, "\"%" PRIu64 ".%s\"}", value_in(q->order, last), last->channel);
    } else {
        bytes_printf(out, "null}");
    }
    return bytes_error(out);
}

static int finish(struct bytes *out, int rc, struct http_body **ret_body)
{
    rc = rc == 0 ? bytes_error(out) : rc;
    if (rc != 0) {
        bytes_close(out);
        return rc;
    }
    struct http_body *body = http_body_new(out->data, out->len);
    *ret_body = body;
    return body != NULL ? 0 : WEIR_ENOMEM;
}

int edge_streams_page(struct edge_streams *s, const struct edge_streams_query *q,
                      struct http_body **ret_body)
{
    struct bytes out;
    char name[512], state[EDGE_STATE_MAX];
    /* Lengths separate the texts. */
    bool kept =
        str_format(name, sizeof(name), "streams %d %u %zu %zu %zu %s %s %s %s", (int)q->order,
                   q->limit, q->channel != NULL ? strlen(q->channel) + 1 : 0,
                   q->category != NULL ? strlen(q->category) + 1 : 0,
                   q->language != NULL ? strlen(q->language) + 1 : 0,
                   q->channel != NULL ? q->channel : "", q->category != NULL ? q->category : "",
                   q->language != NULL ? q->language : "", q->after != NULL ? q->after : "");
    (void)snprintf(state, sizeof(state), "%" PRIu64, s->version);
    struct http_body *body = kept ? edge_kept_find(s->edge->kept, name, state) : NULL;
    if (body == NULL) {
        bytes_init(&out, TEXT_MAX);
        int rc = finish(&out, render(s, q, &out), &body);
        if (rc != 0) {
            return rc;
        }
        if (kept) {
            edge_kept_add(s->edge->kept, name, state, body);
        }
    }
    *ret_body = body;
    return 0;
}

static int render_whole(struct edge_streams *s)
{
    struct bytes out;
    bytes_init(&out, TEXT_MAX);
    bytes_printf(&out, "{\"streams\":[");
    for (size_t i = 0, n = 0; i < s->n; i++) {
        n += put_stream(s, &out, s->by[EDGE_NEWEST][i], n == 0) ? 1 : 0;
    }
    bytes_printf(&out, "]}");
    return finish(&out, 0, &s->whole);
}

/* --- /api/streams --- */

/* False: it was answered. */
static bool query_read(struct http_exchange *ex, struct edge_streams_query *ret, bool *ret_given)
{
    static const char *const orders[] = {"newest", "viewers", "small"};
    const char *order = http_query(ex, "order");
    struct endpoint_page page = {.limit = LIMIT_DEFAULT};
    bool valid = endpoint_page_parse(ex, EDGE_STREAMS_MAX, &page);
    *ret = (struct edge_streams_query){.channel = http_query(ex, "channel"),
                                       .category = http_query(ex, "category"),
                                       .language = http_query(ex, "language"),
                                       .after = page.after};
    while (order != NULL && ret->order < EDGE_ORDERS && strcmp(orders[ret->order], order) != 0) {
        ret->order++;
    }
    if (ret->order == EDGE_ORDERS || !valid) {
        edge_error(ex, 400, "limit: 1 to %d, order: newest, viewers or small were expected\n",
                   EDGE_STREAMS_MAX);
        return false;
    }
    ret->limit = (unsigned)page.limit;
    ret->category_key = ret->category != NULL ? edge_category_key(ret->category) : 0;
    *ret_given = page.given || order != NULL || ret->category != NULL || ret->language != NULL ||
                 ret->channel != NULL;
    return true;
}

/* For a channel that the lists leave out. The router has checked the right. */
static void send_unlisted(const struct edge *e, struct http_exchange *ex, const char *channel)
{
    const struct lifecycle_channel *live = lifecycle_live(e->node->views, channel);
    struct bytes out;
    bytes_init(&out, TEXT_MAX);
    bytes_printf(&out, "{\"streams\":[");
    if (live != NULL) {
        edge_stream_put(e, live, &out);
    }
    bytes_printf(&out, "],\"total\":%d,\"next\":null}", live != NULL);
    struct http_body *body = edge_body_of(ex, &out);
    if (body != NULL) {
        edge_send_json(ex, body);
    }
}

void edge_api_streams(const struct endpoint_call *call)
{
    struct http_exchange *ex = call->ex;
    const struct edge *e = call->role;
    struct edge_streams_query query;
    struct http_body *body = NULL;
    uint64_t version = 0;
    bool given = false;
    if (!query_read(ex, &query, &given)) {
        return;
    }
    if (query.channel != NULL ? home_forward_channel(e->node, ex, query.channel)
                              : directory_forward(e->node, ex)) {
        return;
    }
    if (query.channel != NULL && !accounts_live_is_listed(e->node->views, query.channel)) {
        send_unlisted(e, ex, query.channel);
        return;
    }
    struct edge_streams *s = query.channel != NULL ? e->streams : edge_streams_of_site(e);
    int rc = edge_streams_refresh(s, &version);
    if (!given && s->source == EDGE_DIRECTORY && s->n > EDGE_STREAMS_MAX) {
        query.limit = EDGE_STREAMS_MAX; /* all of them could be 100 MB */
        given = true;
    }
    if (rc == 0 && given) {
        rc = edge_streams_page(s, &query, &body);
    } else if (rc == 0) {
        rc = s->whole == NULL ? render_whole(s) : 0;
        body = rc == 0 ? http_body_ref(s->whole) : NULL;
    }
    if (rc == WEIR_EINVAL) {
        edge_error(ex, 400, "after: `next` of the page before was expected\n");
    } else if (rc != 0) {
        edge_fail(ex, rc, "streams");
    } else {
        edge_send_json(ex, body);
    }
}
