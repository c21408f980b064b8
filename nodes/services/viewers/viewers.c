#include "nodes/services/viewers/viewers.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/map.h"
#include "base/metrics.h"
#include "base/text/strbuf.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/services/journal/published.h"
#include "nodes/services/relays/relays.h"
#include "nodes/services/viewers/away.h"
#include "nodes/services/viewers/groups.h"
#include "nodes/services/viewers/person.h"
#include "nodes/services/viewers/persons.h"
#include "nodes/services/viewers/reports.h"
#include "nodes/upstream/audience.h"
#include "nodes/upstream/steer.h"
#include "nodes/upstream/ticket.h"
#include "nodes/upstream/upstream.h"
#include "proto/accounts.pb-c.h"
#include "proto/lifecycle.pb-c.h"
#include "views/accounts/accounts.h"
#include "views/lifecycle/journal.h"
#include "views/statistics/statistics.h"
#include "views/text.h"

#define TURNS           3   /* polls after which a window of recent viewers ends */
#define WRITE_TURN      6   /* polls between two records of a broadcast */
#define SAMPLED_WINDOWS 3   /* two are counted, and a relay learns a count a little later */
#define LAST_TURNS      3   /* after the end: for reports, their exchange, and the last record */
#define NO_REGION       "-" /* of a node's own relay processes */

/* The viewers at the relays of a region. */
struct region {
    struct region *next;
    char name[CONFIG_NAME_MAX];
    struct persons recent;
    uint64_t now;
};

struct channel {
    struct map_link link;
    char name[NAME_LEN_MAX + 1];
    uint64_t broadcast, first_broadcast;
    struct persons recent;
    struct sketch ever; /* during the broadcast, on all nodes */
    struct region *regions;
    uint64_t now, peak;
    uint64_t most[SAMPLED_WINDOWS]; /* the highest `now` of each window, the newest first */
    uint64_t written_now, written_peak, written_views;
    unsigned ended_turns; /* 0: it was live at the last turn */
};

struct viewers {
    struct node *node;
    struct env_timer timer;
    struct view_listener accounts, lifecycle;
    struct map channels;
    struct fanout *poll;                                      /* of the other homes */
    uint32_t partitions[CONFIG_PARTITIONS_MAX], n_partitions; /* served when the poll began */
    /* By partition: a home with a lower id has replied to the last poll, and to the open one. */
    bool has_earlier[CONFIG_PARTITIONS_MAX], finds_earlier[CONFIG_PARTITIONS_MAX];
    struct away_viewers *away;
    struct crowds crowds;
    struct places places;
    unsigned turn;
    struct metric *served;
    uint64_t seed; /* the same on all nodes: from the cluster's secret */
};

static uint64_t derive_seed(const char *secret)
{
    static const char purpose[] = "weir viewers";
    uint8_t hash[crypto_generichash_BYTES_MIN];
    crypto_generichash_state state;
    crypto_generichash_init(&state, NULL, 0, sizeof(hash));
    crypto_generichash_update(&state, (const uint8_t *)purpose, sizeof(purpose));
    crypto_generichash_update(&state, (const uint8_t *)secret, strlen(secret));
    crypto_generichash_final(&state, hash, sizeof(hash));
    return load_le64(hash) >> 1 | 1; /* JSON has integers of 63 bits */
}

/* --- Channels --- */

static struct channel *find(const struct viewers *v, const char *name)
{
    return MAP_GET(&v->channels, name, struct channel, name);
}

/* The first home that runs writes the figures. The others have the same ones. */
static bool is_writer(const struct viewers *v, const char *channel)
{
    return node_serves_channel(v->node, channel) &&
           !v->has_earlier[homes_partition(v->node->homes, channel)];
}

static void write_info(const struct viewers *v, struct channel *ch);

static void begin_figures(struct channel *ch, uint64_t broadcast)
{
    sketch_close(&ch->ever);
    ch->broadcast = broadcast;
    ch->peak = ch->now;
    ch->written_peak = ch->written_views = 0;
}

/* The viewers stay, but each broadcast has its own figures. */
static void follow_division(struct viewers *v, struct channel *ch,
                            const struct lifecycle_channel *live)
{
    if (ch->broadcast == live->broadcast.id) {
        return;
    }
    const uint64_t carried = ch->written_now; /* the fold has started the new one with it */
    if (is_writer(v, ch->name)) {
        write_info(v, ch);
    }
    begin_figures(ch, live->broadcast.id);
    ch->written_now = carried;
}

static void channel_reset(struct channel *ch, uint64_t broadcast)
{
    while (ch->regions != NULL) {
        struct region *region = ch->regions;
        ch->regions = region->next;
        persons_close(&region->recent);
        free(region);
    }
    persons_close(&ch->recent);
    memset(ch->most, 0, sizeof(ch->most));
    ch->now = ch->written_now = 0;
    ch->ended_turns = 0;
    begin_figures(ch, broadcast);
}

static void channel_free(struct viewers *v, struct channel *ch)
{
    channel_reset(ch, 0);
    map_remove(&v->channels, &ch->link);
    free(ch);
}

/* NULL: out of memory. */
static struct channel *find_or_add(struct viewers *v, const char *name, uint64_t broadcast)
{
    struct channel *ch = find(v, name);
    if (ch != NULL) {
        return ch;
    }
    ch = calloc(1, sizeof(*ch));
    if (ch != NULL) {
        (void)snprintf(ch->name, sizeof(ch->name), "%s", name);
        ch->broadcast = broadcast;
        map_add(&v->channels, &ch->link, map_hash_text(ch->name));
    }
    return ch;
}

/* NULL: it is not live, or out of memory. */
static struct channel *channel_get(struct viewers *v, const char *name)
{
    const struct lifecycle_channel *live = lifecycle_live(v->node->views, name);
    struct channel *ch = live != NULL ? find_or_add(v, name, live->broadcast.id) : NULL;
    if (ch == NULL) {
        return NULL;
    }
    if (ch->first_broadcast != live->first_broadcast) {
        channel_reset(ch, live->broadcast.id);
        ch->first_broadcast = live->first_broadcast;
    }
    follow_division(v, ch, live);
    return ch;
}

/* Other nodes and relays report the last viewers after the end. */
static struct channel *channel_of_report(struct viewers *v, const char *name)
{
    struct channel *ch = channel_get(v, name);
    return ch != NULL ? ch : find(v, name);
}

static struct region *region_find(const struct channel *ch, const char *name)
{
    struct region *region = ch->regions;
    while (region != NULL && strcmp(region->name, name) != 0) {
        region = region->next;
    }
    return region;
}

/* NULL: out of memory. */
static struct region *region_get(struct channel *ch, const char *name)
{
    struct region *region = region_find(ch, name);
    if (region == NULL && strlen(name) < sizeof(region->name)) {
        region = calloc(1, sizeof(*region));
        if (region != NULL) {
            (void)snprintf(region->name, sizeof(region->name), "%s", name);
            region->next = ch->regions;
            ch->regions = region;
        }
    }
    return region;
}

/* The lowest limit that relays may have applied to the hashes which are still counted. */
static uint64_t sample_limit(const struct channel *ch)
{
    uint64_t most = 0;
    for (unsigned i = 0; i < SAMPLED_WINDOWS && ch->regions != NULL; i++) {
        most = ch->most[i] > most ? ch->most[i] : most;
    }
    return sketch_limit(most);
}

static void count(struct channel *ch)
{
    const uint64_t limit = sample_limit(ch);
    struct sketch all = persons_everywhere(&ch->recent);
    ch->now = sketch_count_sample(&all, limit);
    ch->peak = ch->now > ch->peak ? ch->now : ch->peak;
    ch->most[0] = ch->now > ch->most[0] ? ch->now : ch->most[0];
    sketch_merge(&ch->ever, &all);
    sketch_close(&all);
    for (struct region *region = ch->regions; region != NULL; region = region->next) {
        all = persons_everywhere(&region->recent);
        region->now = sketch_count_sample(&all, limit);
        sketch_close(&all);
    }
}

/* The answers that follow fill in the other nodes again. */
static void end_window(struct channel *ch)
{
    persons_end_window(&ch->recent);
    for (struct region *region = ch->regions; region != NULL; region = region->next) {
        persons_end_window(&region->recent);
    }
    memmove(ch->most + 1, ch->most, (SAMPLED_WINDOWS - 1) * sizeof(ch->most[0]));
    ch->most[0] = 0;
}

/* --- Requests and reports --- */

bool viewers_is_viewer(const struct node *node, const struct http_exchange *ex)
{
    return node->upstream != NULL ? !upstream_is_downstream(node->upstream, ex)
                                  : !node_is_from_relay(node, ex);
}

static bool serves_key(const struct node *node, const char *key)
{
    char channel[NAME_LEN_MAX + 1];
    return viewers_channel_of_key(key, channel) && node_serves_channel(node, channel);
}

void viewers_see_person(const struct node *node, const char *name, struct person person)
{
    if (node->upstream != NULL) {
        relay_audience_see(upstream_audience(node->upstream), name, person);
        return;
    }
    struct viewers *v = node->viewers;
    if (v == NULL) {
        return;
    }
    const uint64_t hash = sketch_hash(v->seed, crowds_admit(&v->crowds, name, person));
    if (!serves_key(node, name)) {
        away_viewers_add(v->away, name, hash);
        return;
    }
    struct channel *ch = channel_get(v, name);
    if (ch != NULL) {
        sketch_add(&ch->recent.here[0], hash);
    }
}

/* Any ticket is enough here: a new child is not yet in its parent's list. */
void viewers_see(const struct node *node, const char *name, struct http_exchange *ex)
{
    if (viewers_is_viewer(node, ex) && http_header(ex, TICKET_HEADER) == NULL) {
        viewers_see_person(node, name, person_of_request(ex));
    }
}

static bool is_live(const struct node *node, const char *name, uint64_t broadcast)
{
    const struct lifecycle_channel *live = lifecycle_live(node->views, name);
    return live != NULL && live->broadcast.id == broadcast;
}

void viewers_see_recording(const struct node *node, const char *name, uint64_t broadcast,
                           struct http_exchange *ex)
{
    if (node->upstream != NULL || !serves_key(node, name)) {
        char key[CONFIG_NAME_MAX];
        (void)snprintf(key, sizeof(key), "%s/%016" PRIx64, name, broadcast);
        viewers_see(node, key, ex);
    } else if (is_live(node, name, broadcast)) {
        viewers_see(node, name, ex);
    }
}

struct places *viewers_places(struct viewers *v)
{
    return &v->places;
}

uint64_t viewers_seed(const struct viewers *v)
{
    return v->seed;
}

static void add_report(struct viewers *v, const char *name, const char *region_name,
                       const struct sketch *hashes)
{
    struct channel *ch = hashes->n > 0 ? channel_of_report(v, name) : NULL;
    if (ch == NULL || ch->ended_turns > 1) {
        return;
    }
    sketch_merge(&ch->recent.here[0], hashes);
    struct region *region = region_get(ch, region_name != NULL ? region_name : NO_REGION);
    if (region != NULL) {
        sketch_merge(&region->recent.here[0], hashes);
    }
}

uint64_t viewers_in_region(const struct viewers *v, const char *name, const char *region_name)
{
    if (!serves_key(v->node, name)) {
        return away_viewers_figures(v->away, name, region_name).in_region;
    }
    const struct channel *ch = find(v, name);
    const struct region *region = ch != NULL ? region_find(ch, region_name) : NULL;
    return region != NULL ? region->now : 0;
}

uint64_t viewers_count(const struct viewers *v, const char *name)
{
    const struct channel *ch = find(v, name);
    return ch != NULL && ch->ended_turns == 0 ? ch->now : 0;
}

bool viewers_take_report(struct viewers *v, const char *key, const char *region,
                         const struct sketch *hashes, struct viewer_figures *ret_figures)
{
    char name[NAME_LEN_MAX + 1];
    if (!viewers_channel_of_key(key, name)) {
        return false;
    }
    if (!serves_key(v->node, name)) {
        away_viewers_add_report(v->away, key, region, hashes);
        *ret_figures = away_viewers_figures(v->away, key, region);
        return true;
    }
    const char *broadcast = key + strlen(name);
    if (broadcast[0] != '\0' && !is_live(v->node, name, node_id_parse(broadcast + 1))) {
        return false;
    }
    add_report(v, name, region, hashes);
    ret_figures->all = viewers_count(v, name);
    ret_figures->in_region = region != NULL ? viewers_in_region(v, name, region) : ret_figures->all;
    return true;
}

/* --- The exchange between homes --- */

static void put_recent(struct viewer_groups *all, const char *key, const struct persons *recent)
{
    struct sketch here = persons_here(recent);
    viewer_groups_add_sketch(all, key, &here, UINT64_MAX);
    sketch_close(&here);
}

/* Regions matter only when the channel needs several relays, or relays report samples. */
static uint64_t viewers_without_regions(const struct node *node)
{
    uint32_t n = node->config->relay_viewers_each;
    if (node->relays != NULL) {
        n = steer_viewers_of_one_relay(relays_running(node->relays), n);
    }
    return MIN(n, SKETCH_SAMPLE);
}

static void put_channel(struct viewer_groups *all, const struct channel *ch, bool with_regions)
{
    put_recent(all, ch->name, &ch->recent);
    if (!with_regions) {
        return;
    }
    for (const struct region *region = ch->regions; region != NULL; region = region->next) {
        char key[NAME_LEN_MAX + 1 + CONFIG_NAME_MAX];
        (void)snprintf(key, sizeof(key), "%s@%s", ch->name, region->name);
        put_recent(all, key, &region->recent);
    }
}

/* NULL: it has not been live recently. */
static struct persons *recent_of_key(struct viewers *v, const char *key)
{
    char name[NAME_LEN_MAX + 1];
    size_t len = strcspn(key, "@");
    if (!str_copy_n(name, sizeof(name), key, len)) {
        return NULL;
    }
    struct channel *ch = channel_of_report(v, name);
    if (ch == NULL || key[len] == '\0') {
        return ch != NULL ? &ch->recent : NULL;
    }
    struct region *region = region_get(ch, key + len + 1);
    return region != NULL ? &region->recent : NULL;
}

static void on_call(void *data, struct incoming *in, const void *request)
{
    const struct viewers *v = data;
    const struct homes *homes = v->node->homes;
    uint32_t caller = ((const Weir__ViewersRequest *)request)->node;
    const uint64_t without_regions = viewers_without_regions(v->node);
    Weir__ViewersReply reply = WEIR__VIEWERS_REPLY__INIT;
    struct viewer_groups all = {0};
    MAP_FOREACH(it, &v->channels)
    {
        const struct channel *ch = container_of(it, struct channel, link);
        const struct lifecycle_channel *live = lifecycle_live(v->node->views, ch->name);
        if (live != NULL && live->first_broadcast != ch->first_broadcast) {
            continue; /* the caller would count them for the next stream */
        }
        if (caller == 0 || home_is_at(v->node, caller, homes_partition(homes, ch->name))) {
            put_channel(&all, ch, ch->now > without_regions);
        }
    }
    reply.groups = all.at;
    reply.n_groups = all.n;
    call_reply(in, &reply.base);
    viewer_groups_close(&all);
}

static void count_own(const struct viewers *v)
{
    uint64_t n = 0;
    MAP_FOREACH(it, &v->channels)
    {
        const struct channel *ch = container_of(it, struct channel, link);
        struct sketch recent = persons_here(&ch->recent);
        n += ch->ended_turns == 0 ? sketch_count(&recent) : 0;
        sketch_close(&recent);
    }
    metric_set(v->served, (int64_t)n);
}

static bool shares_partition(void *data, uint32_t node_id)
{
    const struct viewers *v = data;
    for (uint32_t i = 0; i < v->n_partitions; i++) {
        if (home_is_at(v->node, node_id, v->partitions[i])) {
            return node_id != v->node->self->id;
        }
    }
    return false;
}

static void on_reply(void *data, uint32_t node_id, int rc, const void *message)
{
    struct viewers *v = data;
    const Weir__ViewersReply *reply = message;
    if (rc != 0) {
        return;
    }
    for (uint32_t i = 0; node_id < v->node->self->id && i < v->n_partitions; i++) {
        v->finds_earlier[v->partitions[i]] |= home_is_at(v->node, node_id, v->partitions[i]);
    }
    for (size_t i = 0; i < reply->n_groups; i++) {
        struct persons *recent = recent_of_key(v, reply->groups[i]->key);
        if (recent != NULL) {
            viewer_group_read(reply->groups[i], &recent->others);
        }
    }
}

static void on_polled(void *data)
{
    struct viewers *v = data;
    memcpy(v->has_earlier, v->finds_earlier, sizeof(v->has_earlier));
    MAP_FOREACH(it, &v->channels)
    {
        count(container_of(it, struct channel, link));
    }
}

static void poll_homes(struct viewers *v)
{
    const struct fanout_events events = {v, shares_partition, on_reply, on_polled};
    Weir__ViewersRequest request = WEIR__VIEWERS_REQUEST__INIT;
    if (v->poll != NULL) {
        return;
    }
    v->n_partitions = 0;
    for (uint32_t p = 0; p < homes_partitions(v->node->homes); p++) {
        v->finds_earlier[p] = false;
        if (homes_serves(v->node->homes, p)) {
            v->partitions[v->n_partitions++] = p;
        }
    }
    request.node = v->node->self->id;
    (void)fanout_start(v->node, &request.base, &events, &v->poll); /* the next turn tries again */
}

/* --- The broadcast's figures --- */

static bool is_renamed(const struct viewers *v, const struct account_channel *a, uint64_t broadcast)
{
    struct lifecycle_info info;
    (void)lifecycle_info(v->node->views, a->name, broadcast, &info);
    return strcmp(a->title, info.title) != 0 || strcmp(a->category, info.category) != 0;
}

/* After the end, the channel's title may already be that of the next broadcast. */
static void keep_title_of_ended(const struct viewers *v, uint64_t broadcast,
                                struct account_channel *a)
{
    struct lifecycle_info info;
    int rc = lifecycle_info(v->node->views, a->name, broadcast, &info);
    if (!is_live(v->node, a->name, broadcast) && (rc == 0 || rc == WEIR_ENOTFOUND)) {
        text_copy(a->title, sizeof(a->title), info.title);
        text_copy(a->category, sizeof(a->category), info.category);
    }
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
    keep_title_of_ended(v, ch->broadcast, &a);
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
    Weir__PublishedEnd end;
    m.published =
        lifecycle_published_end(published_live(v->node, ch->name), env_wall_ms(v->node->env), &end);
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
    if (live != NULL && is_writer(v, live->name) &&
        accounts_channel(v->node->views, live->name, &a) == 0 &&
        is_renamed(v, &a, live->broadcast.id) && views_current(v->node->views)) {
        struct channel *ch = channel_get(v, live->name);
        if (ch != NULL) {
            write_info(v, ch);
        }
    }
    return 0;
}

/* Watch time grows by the log's count until the next one. Another node may have written it, or this
 * one before a restart, and those viewers may have left meanwhile. */
static int note_written(void *data, const struct lifecycle_channel *live)
{
    struct viewers *v = data;
    if (!is_writer(v, live->name)) {
        return 0;
    }
    uint32_t written = statistics_viewers_now(v->node->views, live->name);
    struct channel *ch = written > 0 ? channel_get(v, live->name) : NULL;
    if (ch != NULL) {
        ch->written_now = written;
    }
    return 0;
}

static void on_event(void *data, const struct view_event *event)
{
    struct views *views = ((struct viewers *)data)->node->views;
    const Weir__AccountsRecord *account = event->record;
    const Weir__LifecycleRecord *stream = event->record;
    const struct lifecycle_outcome *outcome = event->outcome;
    if (event->verdict != VERDICT_OK) {
        return;
    }
    if (event->topic == VIEW_ACCOUNTS &&
        account->body_case == WEIR__ACCOUNTS_RECORD__BODY_CHANNEL_UPDATE) {
        (void)write_chapter(data, lifecycle_live(views, account->channel_update->name));
    } else if (event->topic == VIEW_ACCOUNTS &&
               account->body_case == WEIR__ACCOUNTS_RECORD__BODY_EVENT_TITLE) {
        (void)write_chapter(data, lifecycle_live(views, account->event_title->channel));
    } else if (event->topic == VIEW_LIFECYCLE &&
               stream->body_case == WEIR__LIFECYCLE_RECORD__BODY_SESSION_CLAIM) {
        (void)write_chapter(data, lifecycle_live(views, stream->channel));
    } else if (event->topic == VIEW_LIFECYCLE && outcome->ended && views_current(views)) {
        (void)find_or_add(data, stream->channel, outcome->broadcast); /* for late reports */
    }
}

static void on_timer(struct env_timer *timer)
{
    struct viewers *v = timer->data;
    v->turn++;
    crowds_end_turn(&v->crowds);
    places_end_turn(&v->places);
    if (v->turn % WRITE_TURN == 0) {
        (void)lifecycle_live_each(v->node->views, note_written, v);
    }
    MAP_FOREACH(it, &v->channels)
    {
        struct channel *ch = container_of(it, struct channel, link);
        const struct lifecycle_channel *live = lifecycle_live(v->node->views, ch->name);
        bool over = live == NULL || live->first_broadcast != ch->first_broadcast;
        if (over) {
            count(ch); /* since the last poll */
        } else {
            ch->ended_turns = 0; /* a view that is folded again lacks it for a while */
            follow_division(v, ch, live);
        }
        if ((over || v->turn % WRITE_TURN == 0) && is_writer(v, ch->name)) {
            write_info(v, ch);
        }
        if (over && ++ch->ended_turns == LAST_TURNS) {
            channel_free(v, ch);
        } else if (!over && v->turn % TURNS == 0) {
            end_window(ch);
        }
    }
    /* What a node that died has left out. */
    (void)lifecycle_live_each(v->node->views, write_chapter, v);
    count_own(v);
    away_viewers_report(v->away);
    poll_homes(v);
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
    v->away = away_viewers_new(node);
    v->seed = derive_seed(node->config->secret);
    v->served =
        metric_gauge("weir_edge_viewers", "",
                     "Viewers who watch through this node and the relays that report to it.");
    v->accounts = v->lifecycle = (struct view_listener){.data = v, .event = on_event};
    views_listen(node->views, VIEW_ACCOUNTS, &v->accounts);
    views_listen(node->views, VIEW_LIFECYCLE, &v->lifecycle);
    *ret_viewers = v;
    node->viewers = v;
    env_timer_start(&v->timer, VIEWERS_POLL_US, on_timer);
    call_serve(node, &weir__viewers_request__descriptor, on_call, v);
    call_serve(node, &weir__viewer_report_request__descriptor, viewer_reports_on_call, v);
    return v->away != NULL ? 0 : error_set(err, WEIR_ENOMEM, "viewers: out of memory");
}

void viewers_free(struct viewers *v)
{
    if (v == NULL) {
        return;
    }
    v->node->viewers = NULL;
    views_unlisten(&v->accounts);
    views_unlisten(&v->lifecycle);
    env_timer_close(&v->timer);
    fanout_cancel(&v->poll);
    away_viewers_free(v->away);
    crowds_close(&v->crowds);
    places_close(&v->places);
    MAP_FOREACH(it, &v->channels)
    {
        channel_free(v, container_of(it, struct channel, link));
    }
    free(v);
}
