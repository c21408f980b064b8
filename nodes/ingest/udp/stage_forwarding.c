#include "nodes/ingest/udp/stage_forwarding.h"

#include <stdlib.h>

#include "base/logging.h"
#include "base/system/map_key.h"
#include "media/input/stage/wire.h"
#include "nodes/ingest/udp/stage_routes.h"

METRIC_STATIC(gauge, stages_now, "weir_stage_forwarded_stages",
              "Stages whose packets this node forwards.");
METRIC_STATIC(gauge, pairs_now, "weir_stage_forwarded_pairs",
              "Pairs of browsers whose packets this node forwards.");

#define ROOMS_MAX    4096   /* with those that have no pairs */
#define GATHERING_US 400000 /* a reply waits so long for candidates */
#define COMPLAIN_NS  10000000000ULL

struct stage_forwarding {
    struct udp_input *whip;
    struct map rooms;
    struct shares slots;
    uint32_t last_stage;
    struct log_throttle complaints;
};

struct forwarded_room {
    struct map_link link;
    uint64_t id, version;
    struct stage_forwarding *all;
    uint32_t stage; /* its name in the process */
    unsigned n_pairs;
    struct share_slot slot; /* held while it has pairs */
    struct stage_routes routes;
    struct incoming *call; /* waits for the routes; NULL: none */
    struct env_timer reply_timer, lease;
};

/* --- Pairs --- */

/* The browser's login is its own text, so a wrong one must not fail the other pairs. */
static bool read_side(const Weir__StagePairsSide *m, struct stage_side *side)
{
    (void)ice_login_set(&side->peer, m->peer_ufrag, m->peer_password);
    return ice_login_set(&side->own, m->ufrag, m->password);
}

static bool read_pairs(const Weir__StagePairsRequest *request, struct stage_pairs *pairs)
{
    if (request->n_pairs > STAGE_PAIRS_MAX) {
        return false;
    }
    for (; !request->ends && pairs->n < request->n_pairs; pairs->n++) {
        const Weir__StagePairsPair *m = request->pairs[pairs->n];
        struct stage_side *sides = pairs->at[pairs->n].sides;
        if (m->n_sides != 2 || !read_side(m->sides[0], &sides[0]) ||
            !read_side(m->sides[1], &sides[1])) {
            return false;
        }
    }
    return true;
}

/* False: out of memory. The former pairs then end with their lease. */
static bool send_pairs(struct forwarded_room *room, const struct stage_pairs *pairs)
{
    struct bytes data;
    bytes_init(&data, sizeof(*pairs));
    stage_pairs_put(&data, pairs);
    const bool is_whole = bytes_error(&data) == 0;
    if (is_whole && (pairs->n > 0 || room->n_pairs > 0)) {
        child_send_message(
            &room->all->whip->child,
            &(struct input_message){INPUT_WIRE_PAIRS, room->stage, 0, data.data, data.len});
        metric_add(stages_now, (pairs->n > 0) - (room->n_pairs > 0));
        metric_add(pairs_now, (int64_t)pairs->n - room->n_pairs);
        room->n_pairs = pairs->n;
    }
    bytes_close(&data);
    return is_whole;
}

static void end_pairs(struct forwarded_room *room)
{
    static const struct stage_pairs none;
    (void)send_pairs(room, &none);
    share_release(&room->slot);
}

static void on_displaced(struct share_slot *slot)
{
    end_pairs(container_of(slot, struct forwarded_room, slot));
}

/* A room without pairs takes no slot, but must not choose a node that would refuse them. */
static bool has_slot_for(struct forwarded_room *room, const Weir__StagePairsRequest *request)
{
    struct stage_forwarding *f = room->all;
    if (share_is_held(&room->slot)) {
        return true;
    }
    if (request->n_pairs > 0 ? shares_take(&f->slots, &room->slot, request->account)
                             : shares_have_room(&f->slots, request->account)) {
        return true;
    }
    if (log_throttle_pass(&f->complaints, env_now_ns(f->whip->node->env), COMPLAIN_NS)) {
        log_warn("stages_full", "channel=%s stages=%u", request->channel, f->slots.n);
    }
    return false;
}

/* --- Rooms --- */

static void reply(void *data)
{
    struct forwarded_room *room = data;
    const struct udp_input *whip = room->all->whip;
    struct incoming *call = room->call;
    if (call != NULL) {
        room->call = NULL;
        env_timer_stop(&room->reply_timer);
        stage_routes_reply(&room->routes, whip->listener_fd > 0, whip->process_id, call);
    }
}

static void on_reply_due(struct env_timer *timer)
{
    reply(timer->data);
}

static void room_free(struct forwarded_room *room)
{
    if (room->call != NULL) {
        call_fail(room->call, WEIR_EUNAVAILABLE);
    }
    end_pairs(room);
    stage_routes_close(&room->routes);
    env_timer_close(&room->reply_timer);
    env_timer_close(&room->lease);
    map_remove(&room->all->rooms, &room->link);
    free(room);
}

static void on_lease_over(struct env_timer *timer)
{
    room_free(timer->data);
}

static struct forwarded_room *room_new(struct stage_forwarding *f, uint64_t id)
{
    const struct node *node = f->whip->node;
    struct forwarded_room *room = f->rooms.n < ROOMS_MAX ? malloc(sizeof(*room)) : NULL;
    if (room == NULL) {
        return NULL;
    }
    *room = (struct forwarded_room){.id = id, .all = f, .stage = ++f->last_stage};
    room->routes = (struct stage_routes){.node = node, .gathered = reply, .data = room};
    map_add(&f->rooms, &room->link, map_hash(&id, sizeof(id)));
    if (env_timer_init(node->env, &room->reply_timer) != 0 ||
        env_timer_init(node->env, &room->lease) != 0) {
        room_free(room);
        return NULL;
    }
    room->reply_timer.data = room->lease.data = room;
    return room;
}

/* --- The call --- */

/* A call that was overtaken must not bring back a removed speaker. So a room that has ended keeps
 * its version until its lease is over. False: the node has no room for the pairs. */
static bool apply(struct forwarded_room *room, const Weir__StagePairsRequest *request,
                  const struct stage_pairs *pairs)
{
    if (request->version < room->version) {
        return true;
    }
    room->version = request->version;
    env_timer_start(&room->lease, STAGE_LEASE_US, on_lease_over);
    if (pairs->n == 0) {
        end_pairs(room);
        return request->ends || has_slot_for(room, request);
    }
    return has_slot_for(room, request) && send_pairs(room, pairs);
}

static bool can_forward(const struct stage_forwarding *f)
{
    return !f->whip->node->is_stopping && f->whip->child.process != NULL && f->slots.max > 0;
}

static void serve_pairs(void *data, struct incoming *call, const void *message)
{
    struct stage_forwarding *f = data;
    const Weir__StagePairsRequest *request = message;
    struct stage_pairs pairs = {0};
    if (request->n_pages > STAGE_PAGES_MAX || !read_pairs(request, &pairs)) {
        call_fail(call, WEIR_EINVAL);
        return;
    }
    struct forwarded_room *room = MAP_GET_KEY(&f->rooms, request->room, struct forwarded_room, id);
    if (!can_forward(f)) {
        if (room != NULL) {
            room_free(room);
        }
        call_fail(call, WEIR_EUNAVAILABLE);
        return;
    }
    if (room == NULL) {
        room = room_new(f, request->room);
    }
    if (room == NULL || !apply(room, request, &pairs)) {
        call_fail(call, WEIR_EBUSY);
        return;
    }
    reply(room); /* to an earlier call, whose pages are replaced now */
    stage_routes_update(&room->routes, request);
    room->call = call;
    if (stage_routes_are_pending(&room->routes)) {
        env_timer_start(&room->reply_timer, GATHERING_US, on_reply_due);
    } else {
        reply(room);
    }
}

int stage_forwarding_new(struct udp_input *whip, struct stage_forwarding **ret_forwarding,
                         struct error *err)
{
    static const struct share_kind slot_kind = {.displaced = on_displaced};
    struct stage_forwarding *f = calloc(1, sizeof(*f));
    if (f == NULL) {
        return error_set(err, WEIR_ENOMEM, "forwarding of stages");
    }
    f->whip = whip;
    shares_init(&f->slots, &slot_kind, whip->node->config->stage_per_node);
    call_serve(whip->node, &weir__stage_pairs_request__descriptor, serve_pairs, f);
    *ret_forwarding = f;
    return 0;
}

bool stage_forwarding_is_idle(const struct stage_forwarding *f)
{
    return f == NULL || f->slots.n == 0;
}

void stage_forwarding_free(struct stage_forwarding *f)
{
    if (f == NULL) {
        return;
    }
    MAP_FOREACH(it, &f->rooms)
    {
        room_free(container_of(it, struct forwarded_room, link));
    }
    free(f);
}
