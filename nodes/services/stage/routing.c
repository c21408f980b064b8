/* A node goes through three steps:
 *   `asked`      it gets a call without pairs, for the candidates
 *   `forwarder`  it has replied, so the pairs are made for it
 *   `working`    it has also accepted those
 * A round of calls ends with a working node, or when all nodes have failed. */
#include "nodes/services/stage/routing.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "base/metrics.h"
#include "base/text/strbuf.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/runtime/channel_owner.h"
#include "nodes/services/encoders/whip.h"
#include "proto/calls/stage.pb-c.h"

#define REPEAT_US  1000000
#define PENDING_US 50000 /* while the forwarder looks for a page's candidates */
/* A forwarder keeps its pairs for 5 s. If no other node can take over, they get this time. */
#define PATIENCE_NS 3000000000U
#define FAILED_MAX  (2 * WHIP_NODES_MAX)
#define NO_NODE     0

METRIC_STATIC(counter, changes, "weir_stage_forwarder_changes_total",
              "Times that a stage's room has moved its pairs to another node.");

struct stage_routing {
    const struct node *node;
    struct roster *roster;
    void (*changed)(void *data);
    void *data;
    struct env_timer timer;

    uint64_t room;      /* its name at the forwarders; 0: no member needs one */
    uint32_t forwarder; /* the node that has the pairs, or NO_NODE */
    uint64_t process;   /* of that node, which knows the paths of the browsers */
    uint32_t working;   /* the last node that has accepted the whole state, or NO_NODE */
    uint64_t worked_ns;
    uint32_t failed[FAILED_MAX]; /* the nodes that this round has tried */
    unsigned n_failed;
    bool is_lacking; /* it has logged that no node takes the room */

    /* The last call */
    struct call *call;
    uint32_t asked;
    uint64_t version;
    bool has_pairs;
    uint64_t pages[ROSTER_ACTIVE_MAX]; /* their serials */
    unsigned n_pages;
};

/* --- Requests --- */

struct request {
    Weir__StagePairsRequest message;
    Weir__StagePairsPair pairs[ROSTER_PAIRS_MAX], *pair_list[ROSTER_PAIRS_MAX];
    Weir__StagePairsSide sides[ROSTER_PAIRS_MAX][ROSTER_SIDES];
    Weir__StagePairsSide *side_lists[ROSTER_PAIRS_MAX][ROSTER_SIDES];
    Weir__StagePairsPage pages[ROSTER_ACTIVE_MAX], *page_list[ROSTER_ACTIVE_MAX];
};

static void put_pairs(struct roster *roster, struct request *q)
{
    for (unsigned i = 0; i < roster->n_pairs; i++) {
        for (unsigned k = 0; k < ROSTER_SIDES; k++) {
            struct roster_side *from = &roster->pairs[i].sides[k];
            Weir__StagePairsSide *side = &q->sides[i][k];
            weir__stage_pairs_side__init(side);
            side->ufrag = from->ufrag;
            side->password = from->password;
            side->peer_ufrag = from->peer_ufrag;
            side->peer_password = from->peer_password;
            q->side_lists[i][k] = side;
        }
        weir__stage_pairs_pair__init(&q->pairs[i]);
        q->pairs[i].id = roster->pairs[i].id;
        q->pairs[i].sides = q->side_lists[i];
        q->pairs[i].n_sides = ROSTER_SIDES;
        q->pair_list[i] = &q->pairs[i];
    }
    q->message.pairs = q->pair_list;
    q->message.n_pairs = roster->n_pairs;
}

static void put_pages(struct stage_routing *s, struct request *q)
{
    s->n_pages = 0;
    LIST_FOREACH(it, &s->roster->members)
    {
        struct roster_member *m = ROSTER_MEMBER(it);
        if (!roster_is_active(s->roster, m)) {
            continue;
        }
        assert(s->n_pages < ROSTER_ACTIVE_MAX);
        Weir__StagePairsPage *page = &q->pages[s->n_pages];
        weir__stage_pairs_page__init(page);
        page->peer = m->origin.peer;
        page->site_host = m->origin.site_host;
        if (s->asked == s->node->self->id) {
            page->asked_host = m->origin.asked_host;
        }
        q->page_list[s->n_pages] = page;
        s->pages[s->n_pages++] = m->serial;
    }
    q->message.pages = q->page_list;
    q->message.n_pages = s->n_pages;
}

/* If this call is lost, the forwarder ends the pairs by itself. */
static void leave_node(const struct stage_routing *s, uint32_t node_id)
{
    const struct config_node *to = node_id != NO_NODE ? node_with_id(s->node, node_id) : NULL;
    Weir__StagePairsRequest message = WEIR__STAGE_PAIRS_REQUEST__INIT;
    message.channel = s->roster->stage.channel;
    message.room = s->room;
    message.version = s->roster->version;
    message.ends = true;
    if (to != NULL) {
        (void)call_node(s->node, to, &message.base, NULL, NULL, NULL);
    }
}

static void on_reply(void *data, int rc, const void *reply);

static bool ask(struct stage_routing *s, uint32_t node_id)
{
    const struct config_node *to = node_with_id(s->node, node_id);
    struct channel_owner owner = channel_owner_of(s->node, s->roster->stage.channel);
    struct request q = {.message = WEIR__STAGE_PAIRS_REQUEST__INIT};
    s->asked = node_id;
    s->version = s->roster->version;
    q.message.channel = s->roster->stage.channel;
    q.message.room = s->room;
    q.message.version = s->version;
    q.message.account = owner.name;
    if (node_id == s->forwarder) {
        put_pairs(s->roster, &q);
    }
    s->has_pairs = q.message.n_pairs > 0;
    put_pages(s, &q);
    return to != NULL && call_node(s->node, to, &q.message.base, on_reply, s, &s->call) == 0;
}

/* --- The choice of a node --- */

static bool has_failed(const struct stage_routing *s, uint32_t node_id)
{
    for (unsigned i = 0; i < s->n_failed; i++) {
        if (s->failed[i] == node_id) {
            return true;
        }
    }
    return false;
}

static void note_failure(struct stage_routing *s, uint32_t node_id)
{
    assert(s->n_failed < FAILED_MAX);
    s->failed[s->n_failed++] = node_id;
}

static uint32_t next_node(const struct stage_routing *s)
{
    if (s->forwarder != NO_NODE && !has_failed(s, s->forwarder)) {
        return s->forwarder;
    }
    const struct whip_nodes others = whip_nodes(s->node);
    for (unsigned i = 0; i < others.n && s->n_failed < FAILED_MAX; i++) {
        if (!has_failed(s, others.ids[i])) {
            return others.ids[i];
        }
    }
    return NO_NODE;
}

static void set_all_routes(struct stage_routing *s, const struct roster_routes *routes)
{
    LIST_FOREACH(it, &s->roster->members)
    {
        roster_set_routes(s->roster, ROSTER_MEMBER(it), routes);
    }
}

static void give_up(struct stage_routing *s)
{
    const bool has_worked = s->forwarder != NO_NODE && s->forwarder == s->working;
    if (has_worked && env_now_ns(s->node->env) - s->worked_ns < PATIENCE_NS) {
        return;
    }
    if (!s->is_lacking) {
        log_warn("stage_no_forwarder", "channel=%s", s->roster->stage.channel);
    }
    s->is_lacking = true;
    s->forwarder = NO_NODE;
    set_all_routes(s, &(struct roster_routes){.has_failed = true});
}

static void on_timer(struct env_timer *timer);

static void ask_next(struct stage_routing *s)
{
    for (uint32_t id = next_node(s); id != NO_NODE; id = next_node(s)) {
        if (ask(s, id)) {
            return;
        }
        note_failure(s, id);
    }
    give_up(s);
    s->n_failed = 0;
    s->version = s->roster->version;
    env_timer_start(&s->timer, REPEAT_US, on_timer);
    s->changed(s->data);
}

static void on_timer(struct env_timer *timer)
{
    ask_next(timer->data);
}

/* --- Replies --- */

static void take_forwarder(struct stage_routing *s, uint64_t process)
{
    set_all_routes(s, &(struct roster_routes){0});
    if (s->forwarder != s->asked) {
        leave_node(s, s->forwarder);
    }
    s->forwarder = s->asked;
    s->process = process;
}

static void note_success(struct stage_routing *s)
{
    if (s->working != NO_NODE && s->working != s->forwarder) {
        const struct config_node *to = node_with_id(s->node, s->forwarder);
        log_info("stage_forwarder_changed", "channel=%s node=%s", s->roster->stage.channel,
                 to != NULL ? to->name : "");
        metric_add(changes, 1);
    }
    s->working = s->forwarder;
    s->worked_ns = env_now_ns(s->node->env);
    s->n_failed = 0;
    s->is_lacking = false;
}

static struct roster_routes routes_of(const Weir__StagePairsRoutes *message)
{
    struct roster_routes routes = {0};
    for (size_t i = 0; i < message->n_candidates && routes.n < ROSTER_CANDIDATES_MAX; i++) {
        const Weir__StagePairsCandidate *from = message->candidates[i];
        struct roster_candidate *c = &routes.candidates[routes.n];
        if (from->port <= UINT16_MAX && str_copy(c->host, sizeof(c->host), from->host)) {
            c->port = (uint16_t)from->port;
            c->is_tcp = from->is_tcp;
            routes.n++;
        }
    }
    routes.has_failed = routes.n == 0;
    return routes;
}

/* A page keeps its first candidates, which its connections use. False: some are still pending. */
static bool take_routes(struct stage_routing *s, const Weir__StagePairsReply *reply)
{
    bool is_complete = true;
    for (unsigned i = 0; i < s->n_pages; i++) {
        struct roster_member *m = roster_find(s->roster, s->pages[i]);
        if (m == NULL || m->routes.n > 0) {
            continue;
        }
        if (reply->routes[i]->is_pending) {
            is_complete = false;
            continue;
        }
        const struct roster_routes routes = routes_of(reply->routes[i]);
        roster_set_routes(s->roster, m, &routes);
    }
    return is_complete;
}

static void on_reply(void *data, int rc, const void *reply)
{
    struct stage_routing *s = data;
    const Weir__StagePairsReply *message = reply;
    if (rc != 0 || message->n_routes != s->n_pages) {
        note_failure(s, s->asked);
        ask_next(s);
        return;
    }
    if (s->asked != s->forwarder || message->process != s->process) {
        take_forwarder(s, message->process);
    }
    const bool is_complete = take_routes(s, message);
    if (!s->has_pairs && s->roster->n_pairs > 0) {
        ask_next(s); /* a full node refuses only a call with pairs */
        return;
    }
    note_success(s);
    env_timer_start(&s->timer, is_complete ? REPEAT_US : PENDING_US, on_timer);
    stage_routing_follow(s);
    s->changed(s->data);
}

/* --- Start and stop --- */

static bool is_needed(const struct roster *roster)
{
    LIST_FOREACH(it, &roster->members)
    {
        if (roster_is_active(roster, ROSTER_MEMBER(it))) {
            return true;
        }
    }
    return false;
}

static void rest(struct stage_routing *s)
{
    if (s->call != NULL && s->asked != s->forwarder) {
        leave_node(s, s->asked);
    }
    call_cancel(&s->call);
    env_timer_stop(&s->timer);
    leave_node(s, s->forwarder);
    s->room = 0;
    s->forwarder = s->working = NO_NODE;
    s->n_failed = 0;
}

void stage_routing_follow(struct stage_routing *routing)
{
    if (!is_needed(routing->roster)) {
        rest(routing);
        return;
    }
    if (routing->room == 0) {
        routing->room = env_random_u64(routing->node->env) | 1;
    }
    if (routing->call == NULL && routing->version != routing->roster->version) {
        env_timer_start(&routing->timer, 0, on_timer);
    }
}

struct stage_routing *stage_routing_new(const struct node *node, struct roster *roster,
                                        void (*changed)(void *data), void *data)
{
    struct stage_routing *s = calloc(1, sizeof(*s));
    if (s == NULL || env_timer_init(node->env, &s->timer) != 0) {
        free(s);
        return NULL;
    }
    s->node = node;
    s->roster = roster;
    s->changed = changed;
    s->data = data;
    s->timer.data = s;
    return s;
}

void stage_routing_free(struct stage_routing *routing)
{
    if (routing == NULL) {
        return;
    }
    rest(routing);
    env_timer_close(&routing->timer);
    free(routing);
}
