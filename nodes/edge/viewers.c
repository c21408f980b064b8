#include "nodes/edge/viewers.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/map.h"
#include "base/metrics.h"
#include "nodes/edge/sketch.h"
#include "proto/accounts.pb-c.h"
#include "proto/lifecycle.pb-c.h"
#include "views/accounts/accounts.h"
#include "views/lifecycle/lifecycle.h"

#define TURNS      3 /* polls after which a window of recent viewers ends */
#define WRITE_TURN 6 /* polls between two records of a broadcast */
#define PATH       "/internal/viewers"
#define ANSWER_MAX (32u << 20)
#define TIMEOUT_MS 3000

struct channel {
    struct map_link link;
    char name[NAME_LEN_MAX + 1];
    uint64_t broadcast;
    struct sketch recent[2]; /* seen here: in this window, and in the last one */
    struct sketch ever;      /* during the broadcast, on all nodes */
    struct sketch others;    /* recent on other nodes, as they have answered */
    uint64_t now, peak;
    uint64_t written_now, written_peak, written_views;
};

struct poll {
    struct viewers *viewers;
    struct http_call *call;
    uint32_t id;
    bool answered;
};

struct viewers {
    struct node *node;
    struct env_timer timer;
    struct view_listener accounts, lifecycle;
    struct map channels;
    struct poll polls[CONFIG_NODES_MAX];
    unsigned turn;
    struct metric *served;
    uint64_t seed; /* the same on all nodes: from the cluster's secret */
};

static uint64_t mix(uint64_t h, const char *text)
{
    for (; *text != '\0'; text++) {
        h = (h ^ (unsigned char)*text) * 1099511628211u; /* FNV-1a */
    }
    h = (h ^ h >> 33) * 0xff51afd7ed558ccdu;
    h = (h ^ h >> 33) * 0xc4ceb9fe1a85ec53u;
    return h ^ h >> 33;
}

/* --- Channels --- */

static struct channel *find(const struct viewers *v, const char *name)
{
    return MAP_GET(&v->channels, name, struct channel, name);
}

static void channel_reset(struct channel *ch, uint64_t broadcast)
{
    sketch_close(&ch->recent[0]);
    sketch_close(&ch->recent[1]);
    sketch_close(&ch->ever);
    sketch_close(&ch->others);
    ch->broadcast = broadcast;
    ch->now = ch->peak = 0;
    ch->written_now = ch->written_peak = ch->written_views = 0;
}

static void channel_free(struct viewers *v, struct channel *ch)
{
    channel_reset(ch, 0);
    map_remove(&v->channels, &ch->link);
    free(ch);
}

/* NULL: it is not live, or out of memory. */
static struct channel *channel_get(struct viewers *v, const char *name)
{
    const struct lifecycle_channel *live = lifecycle_live(v->node->views, name);
    struct channel *ch = find(v, name);
    if (live == NULL) {
        return NULL;
    }
    if (ch == NULL) {
        ch = calloc(1, sizeof(*ch));
        if (ch == NULL) {
            return NULL;
        }
        (void)snprintf(ch->name, sizeof(ch->name), "%s", name);
        map_add(&v->channels, &ch->link, map_hash_text(ch->name));
    }
    if (ch->broadcast != live->broadcast.id) {
        channel_reset(ch, live->broadcast.id);
    }
    return ch;
}

static void count(struct channel *ch)
{
    struct sketch all = {0};
    sketch_merge(&all, &ch->recent[0]);
    sketch_merge(&all, &ch->recent[1]);
    sketch_merge(&all, &ch->others);
    ch->now = sketch_count(&all);
    ch->peak = ch->now > ch->peak ? ch->now : ch->peak;
    sketch_merge(&ch->ever, &all);
    sketch_close(&all);
}

/* --- Requests --- */

/* The account's name in a token. A false one counts like one more browser. */
uint64_t viewers_person(const struct viewers *v, const char *cookies, const char *agent,
                        const char *peer)
{
    char token[ACCOUNT_SECRET_MAX], address[80];
    if (node_cookie(cookies, NODE_COOKIE, token, sizeof(token))) {
        char *end = strrchr(token, '_');
        size_t n = strlen(token);
        if (end != NULL && n > 44) { /* the random part may contain "_" */
            token[n - 44] = '\0';
            return mix(v->seed, token);
        }
    }
    const char *port = strrchr(peer, ':');
    (void)snprintf(address, sizeof(address), "%.*s",
                   (int)(port != NULL ? port - peer : (long)strlen(peer)), peer);
    return mix(mix(v->seed, address), agent != NULL ? agent : "");
}

void viewers_see_person(struct viewers *v, const char *name, uint64_t person)
{
    struct channel *ch = channel_get(v, name);
    if (ch != NULL) {
        sketch_add(&ch->recent[0], person & ~1ull); /* JSON has integers of 63 bits */
    }
}

void viewers_see(struct viewers *v, const char *name, const struct http_exchange *ex)
{
    viewers_see_person(
        v, name,
        viewers_person(v, http_header(ex, "cookie"), http_header(ex, "user-agent"), http_peer(ex)));
}

uint64_t viewers_count(const struct viewers *v, const char *name)
{
    const struct channel *ch = find(v, name);
    return ch != NULL ? ch->now : 0;
}

/* --- Exchange --- */

static json_t *sketch_json(const struct sketch *s)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < s->n; i++) {
        json_array_append_new(list, json_integer((json_int_t)(s->least[i] >> 1)));
    }
    return list;
}

static void sketch_take(struct sketch *s, const json_t *list)
{
    size_t i;
    json_t *hash;
    json_array_foreach(list, i, hash)
    {
        sketch_add(s, (uint64_t)json_integer_value(hash) << 1);
    }
}

static void on_request(void *data, struct http_exchange *ex)
{
    const struct viewers *v = data;
    json_t *all = json_object();
    if (!node_authorised(v->node, ex)) {
        json_decref(all);
        return;
    }
    MAP_FOREACH(it, &v->channels)
    {
        const struct channel *ch = container_of(it, struct channel, link);
        struct sketch recent = {0};
        sketch_merge(&recent, &ch->recent[0]);
        sketch_merge(&recent, &ch->recent[1]);
        json_object_set_new(all, ch->name, sketch_json(&recent));
        sketch_close(&recent);
    }
    char *text = json_dumps(all, JSON_COMPACT);
    json_decref(all);
    struct http_body *body = text != NULL ? http_body_new((uint8_t *)text, strlen(text)) : NULL;
    http_respond(ex, body != NULL ? 200 : 503, "application/json", "", body);
}

static void count_own(const struct viewers *v)
{
    uint64_t n = 0;
    MAP_FOREACH(it, &v->channels)
    {
        const struct channel *ch = container_of(it, struct channel, link);
        struct sketch recent = {0};
        sketch_merge(&recent, &ch->recent[0]);
        sketch_merge(&recent, &ch->recent[1]);
        n += sketch_count(&recent);
        sketch_close(&recent);
    }
    metric_set(v->served, (int64_t)n);
}

/* Once per poll, when every node has answered or failed. */
static void count_all(struct viewers *v)
{
    for (unsigned i = 0; i < CONFIG_NODES_MAX; i++) {
        if (v->polls[i].call != NULL) {
            return;
        }
    }
    MAP_FOREACH(it, &v->channels)
    {
        count(container_of(it, struct channel, link));
    }
}

static void on_answer(void *data, int status, struct http_body *body)
{
    struct poll *p = data;
    const char *name;
    json_t *list;
    p->call = NULL;
    p->answered = status == 200;
    json_t *all = status == 200 ? json_loadb((const char *)body->data, body->len, 0, NULL) : NULL;
    json_object_foreach(all, name, list)
    {
        struct channel *ch = channel_get(p->viewers, name);
        if (ch != NULL) {
            sketch_take(&ch->others, list);
        }
    }
    json_decref(all);
    count_all(p->viewers);
}

static void ask_others(struct viewers *v)
{
    const struct config *config = v->node->config;
    for (uint32_t i = 0; i < config->n_nodes; i++) {
        const struct config_node *n = &config->nodes[i];
        struct poll *p = &v->polls[i];
        if (n->standing == CONFIG_NODE_GONE || n->id == v->node->self->id || p->call != NULL) {
            continue;
        }
        const struct http_call_options options =
            node_request(v->node, n, PATH, TIMEOUT_MS, ANSWER_MAX);
        p->viewers = v;
        p->id = n->id;
        (void)http_call(v->node->http_client, &options, on_answer, p, &p->call, NULL);
    }
}

/* --- The broadcast's figures --- */

/* True on the first node that runs: the others have the same figures. */
static bool is_writer(const struct viewers *v)
{
    for (unsigned i = 0; i < CONFIG_NODES_MAX; i++) {
        if (v->polls[i].answered && v->polls[i].id < v->node->self->id) {
            return false;
        }
    }
    return true;
}

static bool is_renamed(const struct viewers *v, const struct account_channel *a, uint64_t broadcast)
{
    struct lifecycle_info info;
    (void)lifecycle_info(v->node->views, a->name, broadcast, &info);
    return strcmp(a->title, info.title) != 0 || strcmp(a->category, info.category) != 0;
}

static void write_info(const struct viewers *v, struct channel *ch)
{
    struct account_channel a;
    uint32_t partition = views_partition(v->node->views, VIEW_LIFECYCLE, ch->name);
    uint64_t views = sketch_count(&ch->ever);
    if (accounts_channel(v->node->views, ch->name, &a) != 0 ||
        views_rules(v->node->views, VIEW_LIFECYCLE, partition) < VIEW_RULES_3) {
        return;
    }
    if (ch->now == ch->written_now && ch->peak <= ch->written_peak && views <= ch->written_views &&
        !is_renamed(v, &a, ch->broadcast)) {
        return;
    }
    Weir__BroadcastInfo m = WEIR__BROADCAST_INFO__INIT;
    m.broadcast_id = ch->broadcast;
    m.title = a.title;
    m.category = a.category;
    m.peak_viewers = (uint32_t)ch->peak;
    m.views = views;
    m.viewers = (uint32_t)ch->now;
    ch->written_now = ch->now;
    ch->written_peak = ch->peak;
    ch->written_views = views;
    /* The next record repeats all figures. */
    node_submit_detached(v->node, VIEW_LIFECYCLE, ch->name, &m.base);
}

/* A new title or category starts a chapter, also without viewers. */
static int write_chapter(void *data, const struct lifecycle_channel *live)
{
    struct viewers *v = data;
    struct account_channel a;
    if (live != NULL && accounts_channel(v->node->views, live->name, &a) == 0 &&
        is_renamed(v, &a, live->broadcast.id) && is_writer(v) && views_current(v->node->views)) {
        struct channel *ch = channel_get(v, live->name);
        if (ch != NULL) {
            write_info(v, ch);
        }
    }
    return 0;
}

static void on_event(void *data, const struct view_event *event)
{
    struct views *views = ((struct viewers *)data)->node->views;
    const Weir__AccountsRecord *account = event->record;
    const Weir__LifecycleRecord *stream = event->record;
    if (event->verdict != VERDICT_OK) {
        return;
    }
    if (event->topic == VIEW_ACCOUNTS &&
        account->body_case == WEIR__ACCOUNTS_RECORD__BODY_CHANNEL_UPDATE) {
        (void)write_chapter(data, lifecycle_live(views, account->channel_update->name));
    } else if (event->topic == VIEW_LIFECYCLE &&
               stream->body_case == WEIR__LIFECYCLE_RECORD__BODY_SESSION_CLAIM) {
        (void)write_chapter(data, lifecycle_live(views, stream->channel));
    }
}

static void on_timer(struct env_timer *timer)
{
    struct viewers *v = timer->data;
    bool writer = is_writer(v);
    v->turn++;
    MAP_FOREACH(it, &v->channels)
    {
        struct channel *ch = container_of(it, struct channel, link);
        const struct lifecycle_channel *live = lifecycle_live(v->node->views, ch->name);
        bool over = live == NULL || live->broadcast.id != ch->broadcast;
        if (over) {
            count(ch); /* since the last poll */
        }
        if (writer && (over || v->turn % WRITE_TURN == 0)) {
            write_info(v, ch);
        }
        if (over) {
            channel_free(v, ch);
        } else if (v->turn % TURNS == 0) {
            sketch_close(&ch->recent[1]);
            ch->recent[1] = ch->recent[0];
            ch->recent[0] = (struct sketch){0};
            sketch_close(&ch->others); /* the answers that follow fill it again */
        }
    }
    if (writer) { /* what a node that died has left out */
        (void)lifecycle_live_each(v->node->views, write_chapter, v);
    }
    count_own(v);
    ask_others(v);
    count_all(v); /* there may be no other node */
    env_timer_start(timer, VIEWERS_POLL_US, on_timer);
}

int viewers_new(struct node *node, struct viewers **ret_viewers, struct error *err)
{
    struct viewers *v = calloc(1, sizeof(*v));
    if (v == NULL || env_timer_init(node->env, &v->timer) != 0) {
        free(v);
        return error_set(err, WEIR_ENOMEM, "viewers: out of memory");
    }
    v->node = node;
    v->timer.data = v;
    v->seed = mix(0, node->config->secret);
    v->served = metric_gauge("weir_edge_viewers", "", "People who watch over this node.");
    const struct http_route route = {
        .method = "GET", .path = PATH, .handler = on_request, .data = v};
    v->accounts = v->lifecycle = (struct view_listener){.data = v, .event = on_event};
    views_listen(node->views, VIEW_ACCOUNTS, &v->accounts);
    views_listen(node->views, VIEW_LIFECYCLE, &v->lifecycle);
    *ret_viewers = v;
    env_timer_start(&v->timer, VIEWERS_POLL_US, on_timer);
    return node_routes(node, &route, 1, err);
}

void viewers_free(struct viewers *v)
{
    if (v == NULL) {
        return;
    }
    views_unlisten(&v->accounts);
    views_unlisten(&v->lifecycle);
    env_timer_close(&v->timer);
    for (unsigned i = 0; i < CONFIG_NODES_MAX; i++) {
        if (v->polls[i].call != NULL) {
            http_call_cancel(v->polls[i].call);
        }
    }
    MAP_FOREACH(it, &v->channels)
    {
        channel_free(v, container_of(it, struct channel, link));
    }
    free(v);
}
