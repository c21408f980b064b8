#include "nodes/ingest/srt_publisher.h"

#include <stdlib.h>
#include <string.h>

#include "base/text/url.h"
#include "nodes/services/encoders/stream_key.h"
#include "views/stop/stop.h"

METRIC_STATIC(counter, restarts_total, "weir_srt_restarts_total", "Restarts of the SRT process.");

/* --- To the encoder --- */

static const char *encoder(struct publisher *base)
{
    (void)base;
    return "SRT";
}

static void publisher_free(struct publisher *base)
{
    udp_caller_hang_up(base);
    free(container_of(base, struct udp_caller, base));
}

static const struct publisher_ops ops = {
    .protocol = "srt",
    .keeps_opus = true,
    .accept = udp_caller_accept,
    .refuse = udp_caller_abort,
    .abort = udp_caller_abort,
    .encoder = encoder,
    .peer = udp_caller_peer,
    .hang_up = udp_caller_hang_up,
    .free = publisher_free,
};

/* --- From the process --- */

struct greeting {
    char peer[ADDRESS_TEXT_MAX], key[ACCOUNT_SECRET_MAX]; /* key "": none */
    enum rank rank;
};

/* Some encoders pass the stream id on as it is written in their URL. */
static void decode_percent(char *text)
{
    char *out = text;
    for (; *text != '\0'; text++) {
        int byte = url_escaped_byte(text);
        if (byte >= 0) {
            *out++ = (char)byte;
            text += 2;
        } else {
            *out++ = *text;
        }
    }
    *out = '\0';
}

static struct greeting greeting_of(const struct input_message *m)
{
    struct greeting g = {0};
    char text[INPUT_TEXT_MAX];
    input_wire_text(m, text);
    char *id = text + strcspn(text, " ");
    (void)snprintf(g.peer, sizeof(g.peer), "%.*s", (int)(id - text), text);
    decode_percent(id);
    if (strstr(id, "m=request") == NULL) { /* a player must not displace the encoder */
        (void)stream_key_find("", id, g.key);
    }
    g.rank = rank_asked("", id);
    return g;
}

static void on_check(struct udp_input *in, const struct input_message *m)
{
    struct greeting g = greeting_of(m);
    struct account_channel channel;
    struct views *views = in->node->views;
    bool wrong = g.key[0] == '\0' || (views_running_are_ready(views) &&
                                      accounts_by_stream_key(views, g.key, &channel) == WEIR_EAUTH);
    if (wrong) {
        (void)auth_failed(in->node->auth, ops.protocol, g.peer, "wrong stream key");
    }
    child_send_message(
        &in->child,
        &(struct input_message){.type = INPUT_WIRE_VERDICT, .caller = m->caller, .number = !wrong});
}

static void on_open(struct udp_input *in, const struct input_message *m)
{
    struct greeting g = greeting_of(m);
    struct udp_caller *c = malloc(sizeof(*c));
    if (c == NULL) {
        child_send_message(&in->child,
                           &(struct input_message){.type = INPUT_WIRE_CLOSE, .caller = m->caller});
        return;
    }
    *c = (struct udp_caller){.base.ops = &ops, .id = m->caller};
    memcpy(c->peer, g.peer, sizeof(c->peer));
    struct account_channel channel;
    bool may_stream = accounts_by_stream_key(in->node->views, g.key, &channel) == 0;
    if (udp_input_seat(in, c, may_stream ? channel.owner : "")) {
        session_publish(c->base.session, g.key, true, g.rank);
        session_handled(c->base.session, NULL);
    }
}

static void on_message(struct udp_input *in, struct udp_caller *caller,
                       const struct input_message *m)
{
    if (m->type == INPUT_WIRE_CHECK) {
        on_check(in, m);
    } else if (caller == NULL && m->type == INPUT_WIRE_OPEN) {
        on_open(in, m);
    }
}

static void on_started(struct udp_input *in)
{
    const struct config *c = in->node->config;
    child_send_message(&in->child,
                       &(struct input_message){INPUT_WIRE_START, 0, c->srt_latency_ms,
                                               c->srt_passphrase, strlen(c->srt_passphrase)});
}

int srt_input_new(struct node *node, publisher_seat_cb cb, void *data, struct udp_input **ret_input,
                  struct error *err)
{
    static const struct udp_protocol protocol = {.kind = CHILD_SRT,
                                                 .listening_event = "srt_listening",
                                                 .failed_event = "srt_process_failed",
                                                 .restarts = &restarts_total,
                                                 .started = on_started,
                                                 .message = on_message};
    const struct udp_input options = {node, &protocol, &node->config->listen.srt, cb,
                                      .seat_data = data};
    return udp_input_new(&options, ret_input, err);
}
