#include "nodes/edge/listings/streams.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/crc32c.h"
#include "base/fiber/routine.h"
#include "base/text/strbuf.h"
#include "nodes/edge/listings/directory_list.h"
#include "nodes/edge/listings/json.h"
#include "nodes/edge/listings/kept.h"
#include "nodes/edge/listings/profiles.h"
#include "nodes/runtime/channel_owner.h"
#include "nodes/services/directory/directory.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/services/journal/published.h"
#include "nodes/services/viewers/viewers.h"
#include "nodes/site/fair_list.h"
#include "proto/messages.h"

#define TEXT_MAX      (64u << 20)
#define LIMIT_DEFAULT 100
#define STREAM_MAX    16384
#define AT_ONCE_MAX   2000 /* channels that are sorted in one turn of the loop */

struct edge_streams {
    struct edge *edge;
    struct node_directory *directory;
    struct bytes described; /* the JSON of one stream */
    struct directory_list list;
    bool is_incomplete;
    struct http_body *whole; /* of /api/streams without parameters; NULL: not rendered yet */
    uint64_t version, until_ns;

    struct directory_list next; /* under way if it has a directory */
    uint64_t next_version;      /* of the directory, when the newest list began */
    bool next_is_incomplete;    /* the same */
    uint64_t next_ns;           /* the time that it has cost */
    struct routine listing;     /* makes it, if there are many channels */
};

static void make_next(void *streams);

/* --- The directory's entries --- */

/* All but the bandwidths, which change with almost every segment, and the viewers, for which the
 * directory has its own rule. */
static uint64_t gist_of(const struct lifecycle_channel *c, const struct edge_profile *profile,
                        const Weir__DirectoryEntry *entry)
{
    uint64_t current = 0;
    for (unsigned i = 0; i < c->n_renditions; i++) {
        current = 2 * current + (lifecycle_rendition_current(c, c->renditions[i]) ? 1 : 0);
    }
    const uint64_t facts[] = {entry->broadcast,           (uint64_t)entry->has_thumbnail,
                              (uint64_t)entry->has_video, (uint64_t)c->worker_epoch,
                              edge_live_ready(c),         current};
    uint64_t of_profile = crc32c(0, profile->json, strlen(profile->json));
    return of_profile << 32 | crc32c(0, facts, sizeof(facts));
}

static int describe(void *data, const struct lifecycle_channel *c, Weir__DirectoryEntry *entry,
                    uint64_t *ret_gist)
{
    struct edge_streams *s = data;
    bytes_reset(&s->described);
    edge_stream_put(s->edge, c, &s->described);
    const struct edge_profile *profile = edge_profile(s->edge->profiles, c->name);
    if (profile == NULL || bytes_error(&s->described) != 0) {
        return WEIR_ENOMEM;
    }
    entry->category = message_text(profile->category);
    entry->category_key = profile->category_key;
    entry->language = message_text(profile->language);
    entry->viewers = viewers_count(s->edge->viewers, c->name);
    entry->json = (ProtobufCBinaryData){.len = s->described.len, .data = s->described.data};
    *ret_gist = gist_of(c, profile, entry);
    return 0;
}

int edge_streams_new(struct edge *e, struct edge_streams **ret_streams)
{
    struct edge_streams *s = calloc(1, sizeof(*s));
    if (s == NULL ||
        routine_init(e->node->env, &s->listing, "list of streams", make_next, s) != 0) {
        free(s);
        return WEIR_ENOMEM;
    }
    s->edge = e;
    s->directory = e->node->live_channels;
    bytes_init(&s->described, STREAM_MAX);
    directory_set_describer(s->directory, describe, s);
    *ret_streams = s;
    return 0;
}

void edge_streams_free(struct edge_streams *s)
{
    if (s == NULL) {
        return;
    }
    directory_set_describer(s->directory, NULL, NULL);
    routine_close(&s->listing, NULL, NULL);
    directory_list_close(&s->list);
    directory_list_close(&s->next);
    http_body_unref(s->whole);
    bytes_close(&s->described);
    free(s);
}

/* --- The list --- */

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

/* Many channels take a while: making lists uses at most a twentieth of the time. */
static void postpone_refresh(struct edge_streams *s)
{
    s->until_ns = env_now_ns(s->edge->node->env) + EDGE_STREAMS_NS + 20 * s->next_ns;
}

static void take_next(struct edge_streams *s)
{
    directory_list_close(&s->list);
    s->list = s->next;
    s->is_incomplete = s->next_is_incomplete;
    s->next = (struct directory_list){0};
    http_body_unref(s->whole);
    s->whole = NULL;
    s->version++;
    postpone_refresh(s);
}

static void make_next(void *streams)
{
    struct edge_streams *s = streams;
    struct env *env = s->edge->node->env;
    do {
        const uint64_t began_ns = env_now_ns(env);
        const bool goes_on = directory_list_step(&s->next);
        s->next_ns += env_now_ns(env) - began_ns;
        if (!goes_on) {
            take_next(s);
            return;
        }
    } while (fiber_pace() == 0);
    routine_start(&s->listing, 0); /* it lacks memory, or is closed */
}

static int refresh(struct edge_streams *s)
{
    struct env *env = s->edge->node->env;
    uint64_t began_ns = env_now_ns(env);
    if (s->next.directory != NULL || began_ns < s->until_ns) {
        return 0;
    }
    int rc = directory_refresh(s->directory);
    if (rc != 0) {
        return rc;
    }
    s->next_ns = env_now_ns(env) - began_ns;
    const bool is_incomplete = directory_lacks_channels(s->directory);
    if (s->next_version == directory_live_version(s->directory) &&
        s->next_is_incomplete == is_incomplete) {
        postpone_refresh(s);
        return 0;
    }
    rc = directory_list_begin(&s->next, s->directory);
    if (rc != 0) {
        return rc;
    }
    s->next_version = directory_live_version(s->directory);
    s->next_is_incomplete = is_incomplete;
    if (directory_live_count(s->directory) > AT_ONCE_MAX) {
        routine_start(&s->listing, 0);
        return 0;
    }
    while (directory_list_step(&s->next)) {}
    take_next(s);
    return 0;
}

void edge_streams_tick(struct edge_streams *s)
{
    edge_profiles_trim(s->edge->profiles, lifecycle_live_count(s->edge->node->views));
    if (directory_is_kept(s->directory) && directory_live_count(s->directory) > AT_ONCE_MAX) {
        (void)refresh(s); /* the next tick tries again */
    }
}

int edge_streams_refresh(struct edge_streams *s, uint64_t *ret_version)
{
    int rc = refresh(s);
    if (rc == 0) {
        *ret_version = s->version;
    }
    return rc;
}

const struct edge_stream *const *edge_streams_by(const struct edge_streams *s,
                                                 enum edge_order order, size_t *ret_n)
{
    *ret_n = s->list.n;
    return s->list.by[order];
}

bool edge_streams_are_incomplete(const struct edge_streams *s)
{
    return s->is_incomplete;
}

json_t *edge_streams_categories(const struct edge_streams *s)
{
    return s->list.all != NULL ? s->list.categories : json_null();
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
    return (q->category == NULL || q->category_key == s->category_key) &&
           (q->language == NULL || language_matches(q->language, s->language));
}

static bool is_after(const struct edge_streams_query *q, const struct edge_stream *s)
{
    return q->after == NULL ||
           place_compare(q->order, value_in(q->order, s), s->channel, q->after_value, q->after) > 0;
}

/* "VALUE.NAME" of the last stream before. Text, because values may exceed the numbers of
 * scripts. */
static bool after_parse(const char *after, uint64_t *ret_value, const char **ret_name)
{
    char number[24];
    size_t n = strcspn(after, ".");
    if (!str_copy_n(number, sizeof(number), after, n) || after[n] != '.' ||
        !name_valid(after + n + 1)) {
        return false;
    }
    *ret_name = after + n + 1;
    return edge_number_parse(number, INT64_MAX, ret_value);
}

/* False: it has left the directory since the list was made. */
static bool put_stream(const struct edge_streams *s, struct bytes *out,
                       const struct edge_stream *stream, bool first)
{
    const Weir__DirectoryEntry *entry = directory_live(s->directory, stream->channel);
    if (entry != NULL) {
        bytes_put(out, ",", first ? 0 : 1);
        bytes_put(out, entry->json.data, entry->json.len);
    }
    return entry != NULL;
}

static const struct edge_stream *stream_at(const struct edge_streams *s, enum edge_order order,
                                           size_t index)
{
    if (order == EDGE_SMALL) {
        return s->list.by[EDGE_VIEWERS][s->list.n - 1 - index];
    }
    return s->list.by[order][index];
}

static void put_end(const struct edge_streams *s, struct bytes *out)
{
    bytes_printf(out, "%s}", s->is_incomplete ? ",\"incomplete\":true" : "");
}

/* `last` NULL: there is no further page. */
static void put_page_end(const struct edge_streams *s, struct bytes *out, enum edge_order order,
                         unsigned total, const struct edge_stream *last)
{
    bytes_printf(out, "],\"total\":%u,\"next\":", total);
    if (last != NULL) {
        bytes_printf(out, "\"%" PRIu64 ".%s\"", value_in(order, last), last->channel);
    } else {
        bytes_printf(out, "null");
    }
    put_end(s, out);
}

static void render(const struct edge_streams *s, const struct edge_streams_query *q,
                   struct bytes *out)
{
    const struct edge_stream *last = NULL;
    unsigned n = 0, total = 0;
    bool more = false;
    bytes_printf(out, "{\"streams\":[");
    for (size_t i = 0; i < s->list.n; i++) {
        const struct edge_stream *one = stream_at(s, q->order, i);
        if (!matches(q, one)) {
            continue;
        }
        total++;
        more = more || n == q->limit;
        if (more && q->category == NULL && q->language == NULL) {
            total = (unsigned)s->list.n;
            break;
        }
        if (n < q->limit && is_after(q, one)) {
            n += put_stream(s, out, one, n == 0) ? 1 : 0;
            last = one;
        }
    }
    put_page_end(s, out, q->order, total, more ? last : NULL);
}

/* Returns the number of all matches. */
static unsigned find_first_matches(const struct edge_streams *s, const struct edge_streams_query *q,
                                   const struct edge_stream *ret_first[FAIR_PAGE_ROWS])
{
    bool is_filtered = q->category != NULL || q->language != NULL;
    unsigned total = 0;
    for (size_t i = 0; i < s->list.n && (is_filtered || total < FAIR_PAGE_ROWS); i++) {
        const struct edge_stream *one = stream_at(s, q->order, i);
        if (!matches(q, one)) {
            continue;
        }
        if (total < FAIR_PAGE_ROWS) {
            ret_first[total] = one;
        }
        total++;
    }
    return is_filtered ? total : (unsigned)s->list.n;
}

static void render_spread(const struct edge_streams *s, const struct edge_streams_query *q,
                          struct bytes *out)
{
    const struct edge_stream *first[FAIR_PAGE_ROWS] = {0};
    const unsigned total = find_first_matches(s, q, first);
    struct fair_list places;
    fair_list_init_page(&places, q->limit);
    for (unsigned i = 0; i < total && i < FAIR_PAGE_ROWS; i++) {
        if (!fair_list_has_room(&places, &(struct fair_claim){.order = i})) {
            break;
        }
        const struct channel_owner owner = channel_owner_of(s->edge->node, first[i]->channel);
        const struct fair_claim claim = fair_claim_of(owner.name, 0, i);
        (void)fair_list_add(&places, &claim);
    }
    bytes_printf(out, "{\"streams\":[");
    for (size_t i = 0, n = 0; i < places.n; i++) {
        n += put_stream(s, out, first[places.at[i].claim.order], n == 0) ? 1 : 0;
    }
    bool more = total > places.n;
    put_page_end(s, out, q->order, total, more ? first[fair_list_unbroken(&places) - 1] : NULL);
}

static int finish(struct bytes *out, struct http_body **ret_body)
{
    int rc = bytes_error(out);
    if (rc != 0) {
        bytes_close(out);
        return rc;
    }
    struct http_body *body = http_body_new(out->data, out->len);
    *ret_body = body;
    return body != NULL ? 0 : WEIR_ENOMEM;
}

static size_t size_or_zero(const char *text)
{
    return text != NULL ? strlen(text) + 1 : 0;
}

static const char *text_or_empty(const char *text)
{
    return text != NULL ? text : "";
}

int edge_streams_page(struct edge_streams *s, const struct edge_streams_query *q,
                      struct http_body **ret_body)
{
    struct bytes out;
    char name[512], state[EDGE_STATE_MAX];
    bool spreads = q->spreads && q->after == NULL && q->limit <= FAIR_PLACES_MAX;
    /* Lengths separate the texts. */
    bool kept = str_format(
        name, sizeof(name), "streams %d %d %u %" PRIu64 " %zu %zu %s %s %s", (int)q->order, spreads,
        q->limit, q->after_value, size_or_zero(q->category), size_or_zero(q->language),
        text_or_empty(q->category), text_or_empty(q->language), text_or_empty(q->after));
    (void)snprintf(state, sizeof(state), "%" PRIu64, s->version);
    struct http_body *body = kept ? edge_kept_find(&s->edge->kept, name, state) : NULL;
    if (body == NULL) {
        bytes_init(&out, TEXT_MAX);
        if (spreads) {
            render_spread(s, q, &out);
        } else {
            render(s, q, &out);
        }
        int rc = finish(&out, &body);
        if (rc != 0) {
            return rc;
        }
        if (kept) {
            edge_kept_add(&s->edge->kept, name, state, body);
        }
    }
    *ret_body = body;
    return 0;
}

static int whole_list(struct edge_streams *s, struct http_body **ret_body)
{
    if (s->whole == NULL) {
        struct bytes out;
        bytes_init(&out, TEXT_MAX);
        bytes_printf(&out, "{\"streams\":[");
        for (size_t i = 0, n = 0; i < s->list.n; i++) {
            n += put_stream(s, &out, s->list.by[EDGE_NEWEST][i], n == 0) ? 1 : 0;
        }
        bytes_printf(&out, "]");
        put_end(s, &out);
        int rc = finish(&out, &s->whole);
        if (rc != 0) {
            return rc;
        }
    }
    *ret_body = http_body_ref(s->whole);
    return 0;
}

/* --- /api/streams --- */

const char *const edge_order_names[EDGE_ORDERS] = {"newest", "viewers", "small"};

/* False: it was answered. */
static bool query_read(const struct endpoint_call *call, struct edge_streams_query *ret,
                       bool *ret_given)
{
    struct http_exchange *ex = call->ex;
    const char *order = http_query(ex, "order"), *after = http_query(ex, "after");
    if (!edge_check_query(call)) {
        return false;
    }
    *ret = (struct edge_streams_query){.category = http_query(ex, "category"),
                                       .language = http_query(ex, "language")};
    while (order != NULL && strcmp(edge_order_names[ret->order], order) != 0) {
        ret->order++;
        assert(ret->order < EDGE_ORDERS); /* the endpoint's row allows no other name */
    }
    if (after != NULL && !after_parse(after, &ret->after_value, &ret->after)) {
        edge_error(ex, 400, "after: `next` of the page before was expected\n");
        return false;
    }
    ret->limit = (unsigned)endpoint_number(call, "limit", LIMIT_DEFAULT);
    ret->spreads = endpoint_number(call, "spread", 0) == 1;
    ret->category_key = ret->category != NULL ? edge_category_key(ret->category) : 0;
    *ret_given = http_query(ex, "limit") != NULL || after != NULL || order != NULL ||
                 ret->category != NULL || ret->language != NULL || ret->spreads;
    return true;
}

static int render_channel(const struct edge *e, const char *channel,
                          const struct edge_streams_query *q, struct http_body **ret_body)
{
    const struct lifecycle_channel *live = published_live(e->node, channel);
    const struct edge_profile *profile = live != NULL ? edge_profile(e->profiles, channel) : NULL;
    struct edge_stream stream = {.viewers = viewers_count(e->viewers, channel)};
    struct bytes out;
    if (profile != NULL) {
        stream.started_ms = live->since_ms;
        stream.category_key = profile->category_key;
        memcpy(stream.channel, live->name, sizeof(stream.channel));
        memcpy(stream.language, profile->language, sizeof(stream.language));
    }
    bool is_match = live != NULL && matches(q, &stream);
    bytes_init(&out, TEXT_MAX);
    bytes_printf(&out, "{\"streams\":[");
    if (is_match && is_after(q, &stream)) {
        edge_stream_put(e, live, &out);
    }
    bytes_printf(&out, "],\"total\":%d,\"next\":null}", is_match);
    return finish(&out, ret_body);
}

/* Also for a channel that the list leaves out: the router has checked the right. Equal answers
 * share one body, which is compressed once. */
static int answer_of_channel(struct edge *e, const char *channel,
                             const struct edge_streams_query *q, struct http_body **ret_body)
{
    char name[sizeof("stream ") + NAME_LEN_MAX];
    char state[EDGE_STATE_MAX];
    int rc = render_channel(e, channel, q, ret_body);
    if (rc != 0 || !str_format(name, sizeof(name), "stream %s", channel)) {
        return rc;
    }
    (void)snprintf(state, sizeof(state), "%" PRIx64, http_body_tag(*ret_body));
    struct http_body *kept = edge_kept_find(&e->kept, name, state);
    if (kept == NULL) {
        edge_kept_add(&e->kept, name, state, *ret_body);
        return 0;
    }
    http_body_unref(*ret_body);
    *ret_body = kept;
    return 0;
}

static int answer_of_site(struct edge_streams *s, struct edge_streams_query *q, bool is_paged,
                          struct http_body **ret_body)
{
    int rc = refresh(s);
    if (rc != 0) {
        return rc;
    }
    if (!is_paged && s->list.n > EDGE_STREAMS_MAX && directory_is_fetching(s->directory)) {
        q->limit = EDGE_STREAMS_MAX; /* the channels of all nodes could be 100 MB */
        is_paged = true;
    }
    return is_paged ? edge_streams_page(s, q, ret_body) : whole_list(s, ret_body);
}

void edge_api_streams(const struct endpoint_call *call)
{
    struct http_exchange *ex = call->ex;
    struct edge *e = call->role;
    const char *channel = http_query(ex, "channel");
    struct edge_streams_query query;
    struct http_body *body = NULL;
    bool is_paged = false;
    if (!query_read(call, &query, &is_paged)) {
        return;
    }
    if (channel != NULL ? home_forward_channel(e->node, ex, channel)
                        : directory_forward(e->node, ex)) {
        return;
    }
    int rc = channel != NULL ? answer_of_channel(e, channel, &query, &body)
                             : answer_of_site(e->streams, &query, is_paged, &body);
    if (rc != 0) {
        edge_fail(ex, rc, "streams");
        return;
    }
    edge_send_json(ex, body);
}
