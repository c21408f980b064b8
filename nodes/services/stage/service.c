#include "nodes/services/stage/service.h"

#include <stdio.h>
#include <stdlib.h>

#include "nodes/services/encoders/page_socket.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/services/stage/sockets.h"
#include "nodes/upstream/forward/tunnel.h"
#include "proto/calls/stage_room.pb-c.h"

#define ARRIVALS_MAX 1024

struct stage_service {
    const struct node *node;
    struct stage_rooms rooms;
    struct stage_sockets sockets;
    struct list arrivals;
    unsigned n_arrivals;
    void (*stopped)(void *data);
    void *stopped_data;
};

/* A request that waits for the replies of the homes. */
struct arrival {
    struct list link;
    struct stage_service *service;
    struct http_exchange *ex;
    char channel[NAME_LEN_MAX + 1];
    struct stage_survey survey;
};

/* --- Requests --- */

static void refuse(struct http_exchange *ex)
{
    http_respond_text(ex, 503, "no home of this channel can open its stage now; try again");
}

static void arrival_free(struct arrival *a)
{
    stage_survey_cancel(&a->survey);
    list_remove(&a->link);
    a->service->n_arrivals--;
    free(a);
}

static void on_abort(void *data, struct http_exchange *ex)
{
    (void)ex;
    arrival_free(data);
}

static void direct(struct arrival *a, const struct stage_claim *best)
{
    struct stage_service *s = a->service;
    /* The sender has chosen this home, perhaps because it does not reach a better one. */
    const bool is_chosen = best->room == 0 && home_is_forwarded(s->node, a->ex) &&
                           stage_rooms_claim(&s->rooms, a->channel).can_open;
    if (best->node_id == s->node->self->id || is_chosen) {
        stage_sockets_accept(&s->sockets, a->ex);
    } else if (best->node_id != 0) {
        home_forward_channel_to(s->node, a->ex, a->channel, best->node_id);
    } else {
        refuse(a->ex);
    }
}

static void on_surveyed(void *data, const struct stage_claim *best)
{
    struct arrival *a = data;
    http_on_abort(a->ex, NULL, NULL);
    direct(a, best);
    arrival_free(a);
}

static void find_room(struct stage_service *s, struct http_exchange *ex, const char *channel)
{
    struct arrival *a = s->n_arrivals < ARRIVALS_MAX ? calloc(1, sizeof(*a)) : NULL;
    if (a == NULL) {
        refuse(ex);
        return;
    }
    a->service = s;
    a->ex = ex;
    (void)snprintf(a->channel, sizeof(a->channel), "%s", channel);
    list_push_back(&s->arrivals, &a->link);
    s->n_arrivals++;
    if (stage_survey_start(&a->survey, s->node, a->channel, STAGE_SURVEY_PLACE, on_surveyed, a)) {
        http_on_abort(ex, on_abort, a);
    } else {
        arrival_free(a);
        refuse(ex);
    }
}

static void on_request(void *data, struct http_exchange *ex)
{
    struct stage_service *s = data;
    if (!page_socket_check_request(ex, STAGE_PROTOCOL)) {
        return;
    }
    const char *channel = http_query(ex, "channel");
    if (stage_rooms_claim(&s->rooms, channel).room != 0) {
        stage_sockets_accept(&s->sockets, ex);
    } else {
        find_room(s, ex, channel);
    }
}

/* --- The call --- */

static void on_stage_room(void *data, struct incoming *in, const void *message)
{
    const struct stage_service *s = data;
    const Weir__StageRoomRequest *request = message;
    if (!name_valid(request->channel)) {
        call_fail(in, WEIR_EINVAL);
        return;
    }
    const struct stage_claim claim = stage_rooms_claim(&s->rooms, request->channel);
    Weir__StageRoomReply reply = WEIR__STAGE_ROOM_REPLY__INIT;
    reply.can_open = claim.can_open;
    reply.room = claim.room;
    reply.host_since_ms = claim.host_since_ms;
    reply.admitted = claim.n_admitted;
    call_reply(in, &reply.base);
}

/* --- Start and stop --- */

int stage_service_start(struct node *node, void **ret_state, struct error *err)
{
    struct stage_service *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for the rooms of stages");
    }
    s->node = node;
    s->rooms.node = node;
    stage_hello_limit_init(&s->rooms.hello_limit);
    s->sockets.rooms = &s->rooms;
    list_init(&s->arrivals);
    const struct http_route route = {.method = "GET",
                                     .websocket = true,
                                     .path = TUNNEL_STAGE_PATH,
                                     .handler = on_request,
                                     .data = s};
    int rc = node_routes(node, &route, 1, err);
    if (rc != 0) {
        free(s);
        return rc;
    }
    call_serve(node, &weir__stage_room_request__descriptor, on_stage_room, s);
    *ret_state = s;
    return 0;
}

static void on_sockets_closed(void *data)
{
    struct stage_service *s = data;
    void (*stopped)(void *data) = s->stopped;
    void *stopped_data = s->stopped_data;
    free(s);
    stopped(stopped_data);
}

void stage_service_stop(void *state, void (*cb)(void *data), void *data)
{
    struct stage_service *s = state;
    LIST_FOREACH_SAFE(it, next, &s->arrivals)
    {
        struct arrival *a = list_entry(it, struct arrival, link);
        http_on_abort(a->ex, NULL, NULL);
        refuse(a->ex);
        arrival_free(a);
    }
    stage_rooms_close(&s->rooms);
    s->stopped = cb;
    s->stopped_data = data;
    stage_sockets_close(&s->sockets, on_sockets_closed, s);
}
