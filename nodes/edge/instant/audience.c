#include "nodes/edge/instant/audience.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/metrics.h"
#include "net/http/traffic.h"
#include "nodes/edge/instant/audience_priv.h"
#include "nodes/edge/instant/door.h"
#include "nodes/edge/instant/protocol.h"
#include "nodes/services/admission/watcher.h"
#include "nodes/services/viewers/steering.h"
#include "nodes/services/viewers/viewers.h"

METRIC_STATIC(gauge, viewers_gauge, "weir_edge_instant_viewers", "Viewers in instant mode.");

METRIC_STATIC(gauge, relays_gauge, "weir_edge_instant_relays",
              "Links of relays in instant mode, one for each relay and rendition.");

#define LINGER_MS     3000 /* of a source without viewers */
#define COUNT_MS      2000
#define CHECK_MS      500  /* whether the channel is protected, and whether relays are revoked */
#define UNDECIDED_MS  3000 /* without a result, a viewer is sent elsewhere */
#define WRITES_PER_MS 8    /* of a process, until the pause reaches its limit */
#define PAUSE_MS_MAX  125
/* Of a source and its successor. A former home keeps its view for longer. */
#define OVERLAP_MS  4000
#define UNKNOWN_MAX 256 /* each costs a connection upstream, and anybody can invent names */

struct waiting {
    struct list link;
    struct http_exchange *ex;
};

static enum instant_state state_of(const struct audience *a)
{
    return a->source->ops->state(a->source);
}

/* --- Writing --- */

static void write_all(struct list *members, int64_t now_ms)
{
    LIST_FOREACH_SAFE(it, next, members)
    {
        member_write(list_entry(it, struct audience_member, link), now_ms);
    }
}

static void write_arriving(struct audience *a, int64_t now_ms)
{
    LIST_FOREACH_SAFE(it, next, &a->arriving)
    {
        member_write(list_entry(it, struct audience_member, target_link), now_ms);
    }
}

static void on_write(struct env_timer *timer)
{
    struct audience *a = timer->data;
    a->written_ms = instant_source_now_ms(a->source);
    a->has_held = false;
    write_all(&a->viewers, a->written_ms);
    write_arriving(a, a->written_ms);
}

static void write_paced(struct audience *a, int64_t now_ms)
{
    int64_t pause_ms = a->all->n_viewers / WRITES_PER_MS;
    int64_t wait_ms = a->written_ms + (pause_ms < PAUSE_MS_MAX ? pause_ms : PAUSE_MS_MAX) - now_ms;
    if (wait_ms > 0) {
        env_timer_start(&a->write, (uint64_t)wait_ms * 1000, on_write);
    } else {
        env_timer_stop(&a->write);
        on_write(&a->write);
    }
}

/* --- The right to watch --- */

static void check_relay(struct audience_member *m)
{
    m->is_admitted = m->asks_itself && watcher_trusts_child(m->audience->all->node, m->credential);
    if (!m->is_admitted) {
        ws_close(m->conn, INSTANT_CLOSE_OFF,
                 "this channel is protected, and the relay is not trusted");
    }
}

/* Without a result, the viewer gets no pictures, and is checked at each poll. */
static void check_viewer(struct audience_member *m, int64_t now_ms)
{
    const struct instant_source *s = m->audience->source;
    enum watcher_verdict verdict = door_check_ticket(s->node, s->channel, m->ticket);
    m->is_admitted = verdict == WATCHER_ADMITTED;
    if (verdict != WATCHER_UNDECIDED) {
        m->decided_ms = now_ms;
    }
    if (verdict == WATCHER_REFUSED) {
        ws_close(m->conn, INSTANT_CLOSE_NO_RIGHT, "you may not watch this channel");
    } else if (now_ms - m->decided_ms > UNDECIDED_MS) {
        ws_close(m->conn, INSTANT_CLOSE_ELSEWHERE, "the right to watch cannot be checked here");
    }
}

static void check_member(struct audience_member *m, int64_t now_ms)
{
    if (m->is_relay) {
        m->decided_ms = now_ms;
        check_relay(m);
    } else {
        check_viewer(m, now_ms);
    }
}

static void begin_checks(struct audience_member *m, int64_t now_ms)
{
    m->decided_ms = now_ms - WATCHER_CHECK_MS;
    check_member(m, now_ms);
}

static void begin_all_checks(struct list *members, int64_t now_ms)
{
    LIST_FOREACH(it, members)
    {
        begin_checks(list_entry(it, struct audience_member, link), now_ms);
    }
}

static void check_due(struct list *members, int64_t now_ms)
{
    LIST_FOREACH(it, members)
    {
        struct audience_member *m = list_entry(it, struct audience_member, link);
        if (now_ms - m->decided_ms >= WATCHER_CHECK_MS) {
            check_member(m, now_ms);
        }
    }
}

/* A lease ends for all viewers at once, and their next checks would be too late. */
static void pause_viewers(struct audience *a, int64_t now_ms)
{
    LIST_FOREACH(it, &a->viewers)
    {
        struct audience_member *m = list_entry(it, struct audience_member, link);
        if (m->is_admitted) {
            begin_checks(m, now_ms);
        }
    }
}

static void note_protection(struct audience *a, int64_t now_ms)
{
    bool was_protected = a->is_protected;
    a->is_protected = a->is_protected_by_views || a->source->is_protected;
    if (a->is_protected && !was_protected) {
        begin_all_checks(&a->relays, now_ms);
        begin_all_checks(&a->viewers, now_ms);
    }
}

static void read_protection(struct audience *a, int64_t now_ms)
{
    struct views *views = a->all->node->views;
    a->checked_ms = now_ms;
    a->is_protected_by_views =
        views != NULL && watch_broadcast_is_protected(views, a->source->channel, WATCH_LIVE);
    note_protection(a, now_ms);
}

static void close_revoked(struct audience *a, int64_t now_ms)
{
    a->relays_checked_ms = now_ms;
    LIST_FOREACH(it, &a->relays)
    {
        struct audience_member *m = list_entry(it, struct audience_member, link);
        if (!watcher_knows_child(a->all->node, m->credential)) {
            ws_close(m->conn, INSTANT_CLOSE_ELSEWHERE, "the relay is revoked, or is not listed");
        }
    }
}

static void check_rights(struct audience *a, int64_t now_ms)
{
    if (now_ms - a->relays_checked_ms >= CHECK_MS) {
        close_revoked(a, now_ms);
    }
    if (now_ms - a->checked_ms >= CHECK_MS) {
        read_protection(a, now_ms);
    }
    if (!a->is_protected) {
        return;
    }
    check_due(&a->relays, now_ms);
    check_due(&a->viewers, now_ms);
    if (watcher_is_unconfirmed(a->all->node, a->source->channel)) {
        pause_viewers(a, now_ms);
    }
}

/* Viewers have passed a check when they join, and are closed when they fail one. */
static bool serves_admitted(const struct audience *a)
{
    LIST_FOREACH(it, &a->relays)
    {
        const struct audience_member *m = list_entry(it, struct audience_member, link);
        if (m->is_admitted && !m->is_unchecked) {
            return true;
        }
    }
    return !list_empty(&a->viewers) || !list_empty(&a->arriving);
}

static void update_demand(struct audience *a, int64_t now_ms)
{
    enum instant_demand demand = INSTANT_FOR_ANYONE;
    if (a->is_protected && serves_admitted(a)) {
        a->admitted_until_ms = now_ms + LINGER_MS;
    }
    if (a->is_protected) {
        demand = now_ms < a->admitted_until_ms ? INSTANT_FOR_ADMITTED : INSTANT_FOR_STRANGERS;
    }
    if (demand == INSTANT_FOR_STRANGERS) {
        instant_source_withdraw(a->source); /* the next viewer must not begin with old pictures */
    }
    a->source->demand = demand;
}

/* --- The source's state, for relays and for waiting requests --- */

static void notify_dropped(struct audience_member *m)
{
    if (m->is_relay && m->audience->source->is_dropped) {
        (void)member_notify(m, INSTANT_NOTICE_DROPPED);
    }
}

static void notify(struct audience_member *m, enum instant_state state)
{
    if (state == INSTANT_UNREACHABLE) {
        ws_close(m->conn, INSTANT_CLOSE_ELSEWHERE, "this relay does not receive the video");
    } else if (member_make_ready(m)) {
        (void)member_notify(m,
                            state == INSTANT_LIVE ? INSTANT_NOTICE_LIVE : INSTANT_NOTICE_OPENING);
        notify_dropped(m);
    }
}

static void notify_relays(struct audience *a, enum instant_state state, int64_t now_ms)
{
    if (state == a->notified && now_ms - a->notified_ms < INSTANT_NOTICE_MS) {
        return;
    }
    a->notified = state;
    a->notified_ms = now_ms;
    LIST_FOREACH(it, &a->relays)
    {
        notify(list_entry(it, struct audience_member, link), state);
    }
}

static void answer_waiting(struct audience *a, enum instant_state state)
{
    while (!list_empty(&a->waiting)) {
        struct waiting *w = list_entry(list_pop(&a->waiting), struct waiting, link);
        struct http_exchange *ex = w->ex;
        free(w);
        a->all->decided(a->all->data, ex, state, a->is_protected);
    }
}

static void on_abort(void *data, struct http_exchange *ex)
{
    struct waiting *w = data;
    (void)ex;
    list_remove(&w->link);
    free(w);
}

void audience_await(struct audience *a, struct http_exchange *ex)
{
    enum instant_state state = state_of(a);
    struct waiting *w = state == INSTANT_OPENING ? malloc(sizeof(*w)) : NULL;
    if (w == NULL) {
        a->all->decided(a->all->data, ex, state == INSTANT_OPENING ? INSTANT_UNREACHABLE : state,
                        a->is_protected);
        return;
    }
    w->ex = ex;
    list_push_back(&a->waiting, &w->link);
    http_on_abort(ex, on_abort, w);
}

static void on_poll(struct env_timer *timer);

static void on_changed(struct instant_source *s)
{
    struct audience *a = s->data;
    enum instant_state state = state_of(a);
    int64_t now_ms = instant_source_now_ms(s);
    note_protection(a, now_ms);
    if (state >= INSTANT_ENDED) {
        env_timer_start(&a->poll, 0, on_poll);
        return;
    }
    if (state == INSTANT_LIVE && a->is_unknown) {
        a->is_unknown = false;
        a->all->n_unknown--;
    }
    write_all(&a->relays, now_ms);
    notify_relays(a, state, now_ms);
    write_paced(a, now_ms);
    if (state != INSTANT_OPENING) {
        answer_waiting(a, state);
    }
}

/* --- Members --- */

void audience_join(struct audience *a, struct audience_member *m)
{
    m->audience = a;
    m->cursor = INSTANT_NO_KEY;
    m->patience_ms = INSTANT_PATIENCE_MS;
    list_init(&m->target_link);
    list_push_back(m->is_relay ? &a->relays : &a->viewers, &m->link);
    metric_add(m->is_relay ? relays_gauge : viewers_gauge, 1);
    a->all->n_viewers += !m->is_relay;
    if (a->is_protected) {
        begin_checks(m, instant_source_now_ms(a->source));
    }
    ws_want_write(m->conn);
}

void audience_move(struct audience *a, struct audience_member *m, int64_t now_ms)
{
    bool was_protected = m->audience->is_protected;
    list_remove(&m->link);
    list_push_back(&a->viewers, &m->link);
    m->audience = a;
    a->patience_ms = MAX(a->patience_ms, m->patience_ms);
    /* The viewer could miss the counts of both audiences. */
    viewers_see_person(a->all->node, a->source->channel, m->person);
    if (a->is_protected && !was_protected) {
        begin_checks(m, now_ms);
    }
}

void audience_leave(struct audiences *all, struct audience_member *m)
{
    member_cancel_switch(m);
    list_remove(&m->link);
    metric_add(m->is_relay ? relays_gauge : viewers_gauge, -1);
    all->n_viewers -= !m->is_relay;
}

static void close_members(struct list *members, enum instant_state state)
{
    LIST_FOREACH(it, members)
    {
        struct audience_member *m = list_entry(it, struct audience_member, link);
        struct ws_conn *conn = m->conn;
        if (state == INSTANT_ENDED) {
            if (member_make_ready(m)) { /* a relay must know whom it may tell about the end */
                notify_dropped(m);
            }
            ws_close(conn, INSTANT_CLOSE_ENDED, "the broadcast has ended");
        } else if (state == INSTANT_OFF) {
            ws_close(conn, INSTANT_CLOSE_OFF, "this video has no instant mode; use the playlist");
        } else {
            ws_close(conn, INSTANT_CLOSE_ELSEWHERE, "this relay is cut off from the cluster");
        }
    }
}

/* Viewers who send no commands stay, because the rendition may return. */
static void dismiss_from_dropped(struct audience *a, enum instant_state state)
{
    LIST_FOREACH(it, &a->viewers)
    {
        struct audience_member *m = list_entry(it, struct audience_member, link);
        if (m->has_commanded && (m->target == NULL || state >= INSTANT_ENDED)) {
            ws_close(m->conn, INSTANT_CLOSE_ELSEWHERE,
                     "this quality has ended; choose another one");
        }
    }
}

static void release_members(struct list *members)
{
    while (!list_empty(members)) {
        struct audience_member *m = list_entry(list_pop(members), struct audience_member, link);
        member_cancel_switch(m);
        m->audience = NULL;
    }
}

/* --- Audiences --- */

static void audience_free(struct audience *a)
{
    while (!list_empty(&a->arriving)) {
        member_refuse_switch(list_entry(a->arriving.next, struct audience_member, target_link));
    }
    release_members(&a->viewers);
    release_members(&a->relays);
    map_remove(&a->all->by_channel, &a->link);
    a->all->n_unknown -= a->is_unknown;
    env_timer_close(&a->poll);
    env_timer_close(&a->write);
    a->source->ops->destroy(a->source);
    if (a->successor != NULL) {
        a->successor->ops->destroy(a->successor);
    }
    free(a);
}

static void audience_end(struct audience *a, enum instant_state state)
{
    answer_waiting(a, state);
    close_members(&a->viewers, state);
    close_members(&a->relays, state);
    audience_free(a);
}

static void count_viewers(struct audience *a, int64_t now_ms)
{
    if (now_ms - a->counted_ms < COUNT_MS) {
        return;
    }
    a->counted_ms = now_ms;
    a->patience_ms = 0;
    LIST_FOREACH(it, &a->viewers)
    {
        const struct audience_member *m = list_entry(it, struct audience_member, link);
        viewers_see_person(a->all->node, a->source->channel, m->person);
        steering_keep_place(a->all->node, m->person);
        if (m->pace.is_lagging) {
            traffic_note_trouble(ws_peer(m->conn));
        }
        a->patience_ms = MAX(a->patience_ms, m->patience_ms);
    }
}

/* Of all renditions, because their late viewers may switch to this one. */
static int64_t highest_patience_ms(const struct audience *a)
{
    int64_t highest_ms = 0;
    MAP_FIND(it, &a->all->by_channel, map_hash_text(a->source->channel))
    {
        const struct audience *other = container_of(it, struct audience, link);
        if (strcmp(other->source->channel, a->source->channel) == 0) {
            highest_ms = MAX(highest_ms, other->patience_ms);
        }
    }
    return highest_ms;
}

static void on_successor_changed(struct instant_source *s)
{
    (void)s; /* the next poll looks at it */
}

/* When this node has become a home of the channel, is none any more, or prefers another home. */
static void open_successor(struct audience *a, int64_t now_ms)
{
    const struct instant_source *old = a->source;
    bool is_home = instant_is_home(old->node, old->channel);
    if (old->is_from_worker == is_home && !old->has_moved) {
        return;
    }
    struct edge_path path = {.target = EDGE_INSTANT};
    memcpy(path.channel, old->channel, sizeof(path.channel));
    memcpy(path.rendition, old->rendition, sizeof(path.rendition));
    a->successor =
        is_home ? instant_from_worker(old->node, &path) : instant_from_upstream(old->node, &path);
    a->successor_ms = now_ms;
    if (a->successor != NULL) {
        a->successor->changed = on_successor_changed;
    }
}

/* Viewers get the old source's pictures until the successor has the same ones. */
static void poll_successor(struct audience *a, int64_t now_ms)
{
    struct instant_source *old = a->source, *s = a->successor;
    s->demand = old->demand;
    s->ops->poll(s);
    if (state_of(a) == INSTANT_LIVE && !instant_source_has_reached(s, old) &&
        now_ms - a->successor_ms < OVERLAP_MS) {
        return;
    }
    instant_source_succeed(s, old);
    old->ops->destroy(old);
    a->source = s;
    a->successor = NULL;
    on_changed(s);
}

static void on_poll(struct env_timer *timer)
{
    struct audience *a = timer->data;
    int64_t now_ms = instant_source_now_ms(a->source);
    if (!list_empty(&a->viewers) || !list_empty(&a->relays) || !list_empty(&a->waiting) ||
        !list_empty(&a->arriving)) {
        a->used_ms = now_ms;
    }
    update_demand(a, now_ms);
    if (a->successor == NULL) {
        open_successor(a, now_ms);
    }
    if (a->successor != NULL) {
        poll_successor(a, now_ms);
    }
    a->source->ops->poll(a->source);
    enum instant_state state = state_of(a);
    if (a->source->is_dropped) {
        dismiss_from_dropped(a, state);
    }
    if (state >= INSTANT_ENDED || now_ms - a->used_ms > LINGER_MS) {
        audience_end(a, state);
        return;
    }
    check_rights(a, now_ms);
    notify_relays(a, state, now_ms);
    count_viewers(a, now_ms);
    a->source->keep_ms = highest_patience_ms(a);
    if (a->has_held) {
        write_paced(a, now_ms);
    }
    if (now_ms - a->written_ms > PAUSE_MS_MAX) {
        write_arriving(a, now_ms); /* their time limits also pass without pictures */
    }
    env_timer_start(timer, (uint64_t)INSTANT_POLL_MS * 1000, on_poll);
}

static struct audience *find(struct audiences *all, const struct edge_path *path)
{
    MAP_FIND(it, &all->by_channel, map_hash_text(path->channel))
    {
        struct audience *a = container_of(it, struct audience, link);
        if (strcmp(a->source->channel, path->channel) == 0 &&
            strcmp(a->source->rendition, path->rendition) == 0 && state_of(a) < INSTANT_ENDED) {
            return a;
        }
    }
    return NULL;
}

static int audience_new(struct audiences *all, struct instant_source *source,
                        struct audience **ret_audience)
{
    struct audience *a = calloc(1, sizeof(*a));
    if (a == NULL) {
        source->ops->destroy(source);
        return WEIR_ENOMEM;
    }
    a->all = all;
    a->source = source;
    source->changed = on_changed;
    source->data = a;
    a->used_ms = instant_source_now_ms(source);
    a->is_unknown = state_of(a) != INSTANT_LIVE;
    all->n_unknown += a->is_unknown;
    list_init(&a->viewers);
    list_init(&a->relays);
    list_init(&a->waiting);
    list_init(&a->arriving);
    map_add(&all->by_channel, &a->link, map_hash_text(source->channel));
    struct env *env = all->node->env;
    if (env_timer_init(env, &a->poll) < 0 || env_timer_init(env, &a->write) < 0) {
        audience_free(a);
        return WEIR_ENOMEM;
    }
    a->poll.data = a->write.data = a;
    read_protection(a, a->used_ms);
    env_timer_start(&a->poll, 0, on_poll);
    *ret_audience = a;
    return 0;
}

int audience_get(struct audiences *all, const struct edge_path *path,
                 struct audience **ret_audience)
{
    struct audience *a = find(all, path);
    if (a != NULL) {
        read_protection(a, instant_source_now_ms(a->source));
        *ret_audience = a;
        return 0;
    }
    if (instant_is_home(all->node, path->channel)) {
        struct instant_source *source = instant_from_worker(all->node, path);
        return source != NULL ? audience_new(all, source, ret_audience) : WEIR_ENOTFOUND;
    }
    if (all->n_unknown >= UNKNOWN_MAX) {
        return WEIR_EBUSY;
    }
    struct instant_source *source = instant_from_upstream(all->node, path);
    return source != NULL ? audience_new(all, source, ret_audience) : WEIR_ENOMEM;
}

void audiences_close(struct audiences *all)
{
    MAP_FOREACH(it, &all->by_channel)
    {
        struct audience *a = container_of(it, struct audience, link);
        answer_waiting(a, INSTANT_UNREACHABLE);
        audience_free(a);
    }
}
