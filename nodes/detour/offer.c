#include "nodes/detour/offer.h"

#include <stdlib.h>

#include "base/backoff.h"
#include "nodes/detour/protocol.h"

#define PAUSE_MIN_US 100000

struct detour_offer {
    struct env *direct;
    struct detour_table *table;
    struct tunnels *tunnels;
    struct http_client *http;
    struct detour_node self;
    struct http_call *dial;
    struct env_stream *offered, *to_listener;
    struct env_timer timer; /* starts over */
    unsigned n_failures;
};

static void start_over(struct env_timer *timer);

static void hang_up(struct detour_offer *o)
{
    if (o->dial != NULL) {
        http_call_cancel(o->dial);
    }
    if (o->offered != NULL) {
        env_stream_close(o->offered, NULL, NULL);
    }
    if (o->to_listener != NULL) {
        env_stream_close(o->to_listener, NULL, NULL);
    }
    o->dial = NULL;
    o->offered = o->to_listener = NULL;
}

static void fail(struct detour_offer *o)
{
    hang_up(o);
    env_timer_start(&o->timer, backoff(PAUSE_MIN_US, o->n_failures++, DETOUR_STEP_US), start_over);
}

static void renew(struct env_timer *timer)
{
    container_of(timer, struct detour_offer, timer)->n_failures = 0;
    start_over(timer);
}

static void on_listener_connected(struct env_stream *stream, int status)
{
    struct detour_offer *o = env_stream_data(stream);
    if (status != 0 || !tunnel_send_byte(o->offered, 0)) {
        fail(o);
        return;
    }
    tunnel_open(o->tunnels, o->offered, o->to_listener, true);
    o->offered = o->to_listener = NULL;
    renew(&o->timer);
}

static void on_requested(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    struct detour_offer *o = env_stream_data(stream);
    if (status != 0 || n != 1) {
        fail(o);
        return;
    }
    const struct config_address to = detour_listener_address(&o->self, data[0]);
    env_stream_read_stop(stream);
    env_timer_start(&o->timer, DETOUR_STEP_US, start_over);
    if (detour_table_find(o->table, &to) != o->self.id ||
        env_connect(o->direct, to.host, to.port, on_listener_connected, o, &o->to_listener, NULL) !=
            0) {
        fail(o);
    }
}

static void on_dialled(void *data, int status, struct env_stream *stream, const uint8_t *early,
                       size_t n_early)
{
    struct detour_offer *o = data;
    (void)status;
    o->dial = NULL;
    if (stream == NULL) {
        fail(o);
        return;
    }
    o->offered = stream;
    env_stream_set_data(stream, o);
    env_stream_read_start(stream, on_requested);
    env_timer_start(&o->timer, DETOUR_OFFER_US, renew);
    if (n_early > 0) {
        on_requested(stream, early, n_early, 0);
    }
}

static void start_over(struct env_timer *timer)
{
    struct detour_offer *o = container_of(timer, struct detour_offer, timer);
    const uint32_t id = config_self(detour_table_config(o->table))->id;
    struct detour_node rendezvous;
    hang_up(o);
    env_timer_stop(timer);
    if (!detour_table_get(o->table, id, &o->self) ||
        !detour_table_get(o->table, detour_table_rendezvous(o->table, id), &rendezvous)) {
        fail(o);
        return;
    }
    char text[DETOUR_URL_MAX];
    struct strbuf url = strbuf_over(text, sizeof(text));
    detour_write_url(&url, DETOUR_OFFER_PATH, &o->self.internal);
    const struct http_call_options request = detour_request(o->table, &rendezvous, text);
    if (http_dial_upgrade(o->http, &request, DETOUR_TUNNEL_PROTOCOL, on_dialled, o, &o->dial,
                          NULL) != 0) {
        fail(o);
    }
}

struct detour_offer *detour_offer_new(struct env *direct, struct detour_table *table,
                                      struct tunnels *tunnels)
{
    struct detour_offer *o = malloc(sizeof(*o));
    if (o == NULL) {
        return NULL;
    }
    *o = (struct detour_offer){.direct = direct, .table = table, .tunnels = tunnels};
    if (env_timer_init(tunnels->env, &o->timer) != 0 ||
        http_client_new_over(tunnels->env, direct, &o->http, NULL) != 0) {
        detour_offer_free(o);
        return NULL;
    }
    env_timer_start(&o->timer, PAUSE_MIN_US, start_over);
    return o;
}

void detour_offer_free(struct detour_offer *o)
{
    if (o == NULL) {
        return;
    }
    hang_up(o);
    if (o->http != NULL) {
        http_client_free(o->http);
    }
    env_timer_close(&o->timer);
    free(o);
}
