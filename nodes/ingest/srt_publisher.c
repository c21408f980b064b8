#include "nodes/ingest/srt_publisher.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/address.h"
#include "base/logging.h"
#include "base/metrics.h"
#include "base/process.h"
#include "base/text/url.h"
#include "media/input/wire.h"
#include "nodes/ingest/stream_key.h"

METRIC_STATIC(counter, restarts_total, "weir_srt_restarts_total", "Restarts of the SRT process.");

#define PAUSE_US_MIN 100000u /* before a restart; doubles while the process keeps failing */
#define PAUSE_US_MAX 6400000u
#define UNREAD_MAX   (1u << 20)

struct srt_input {
    struct node *node;
    publisher_seat_cb cb;
    void *data;
    int socket_fd;
    struct process *process; /* NULL: waits for the timer */
    struct frame_parser parser;
    struct env_timer timer;
    uint64_t started_ns, pause_us;
    struct list callers;
    unsigned n_callers;
};

struct srt_publisher {
    struct publisher base;
    struct srt_input *input; /* NULL: hung up */
    struct list link;
    uint32_t caller;
    bool accepted;
    char peer[ADDRESS_TEXT_MAX];
};

static void command(struct srt_input *in, const struct input_message *m)
{
    struct bytes out;
    bytes_init(&out, INPUT_TEXT_MAX);
    input_wire_put(&out, m);
    if (in->process != NULL && bytes_error(&out) == 0) {
        (void)process_write(in->process, out.data, out.len);
    }
    bytes_close(&out);
}

/* --- To the encoder --- */

static struct srt_publisher *of(struct publisher *p)
{
    return container_of(p, struct srt_publisher, base);
}

static int accept_caller(struct publisher *base, struct error *err)
{
    struct srt_publisher *p = of(base);
    (void)err;
    p->accepted = true;
    command(p->input, &(struct input_message){.type = INPUT_WIRE_ACCEPT, .caller = p->caller});
    return 0;
}

static void hang_up(struct publisher *base)
{
    struct srt_publisher *p = of(base);
    if (p->input != NULL) {
        command(p->input, &(struct input_message){.type = INPUT_WIRE_CLOSE, .caller = p->caller});
        list_remove(&p->link);
        p->input->n_callers--;
        p->input = NULL;
    }
}

/* SRT can't carry the reason. */
static void dismiss(struct publisher *base, const char *text)
{
    (void)text;
    hang_up(base);
}

static const char *encoder(struct publisher *base)
{
    (void)base;
    return "SRT";
}

static const char *peer(struct publisher *base)
{
    return of(base)->peer;
}

static void publisher_free(struct publisher *base)
{
    hang_up(base);
    free(of(base));
}

static const struct publisher_ops ops = {
    .protocol = "srt",
    .accept = accept_caller,
    .refuse = dismiss,
    .abort = dismiss,
    .encoder = encoder,
    .peer = peer,
    .hang_up = hang_up,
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

static void on_check(struct srt_input *in, const struct input_message *m)
{
    struct greeting g = greeting_of(m);
    struct account_channel channel;
    struct views *views = in->node->views;
    bool wrong = g.key[0] == '\0' || (views_ready(views) &&
                                      accounts_by_stream_key(views, g.key, &channel) == WEIR_EAUTH);
    if (wrong) {
        (void)auth_failed(in->node->auth, ops.protocol, g.peer, "wrong stream key");
    }
    command(in, &(struct input_message){
                    .type = INPUT_WIRE_VERDICT, .caller = m->caller, .number = !wrong});
}

static void on_open(struct srt_input *in, const struct input_message *m)
{
    struct greeting g = greeting_of(m);
    struct srt_publisher *p = in->n_callers < SRT_CALLERS_MAX ? calloc(1, sizeof(*p)) : NULL;
    if (p == NULL) {
        log_warn("ingest_full", "peer=%s srt_callers=%u", g.peer, in->n_callers);
        command(in, &(struct input_message){.type = INPUT_WIRE_CLOSE, .caller = m->caller});
        return;
    }
    *p = (struct srt_publisher){.base.ops = &ops, .input = in, .caller = m->caller};
    memcpy(p->peer, g.peer, sizeof(p->peer));
    list_push_back(&in->callers, &p->link);
    in->n_callers++;
    if (in->cb(in->data, &p->base) == 0) {
        session_publish(p->base.session, g.key, true, g.rank);
        session_handled(p->base.session, NULL);
    }
}

static void on_close(struct session *s, const struct input_message *m)
{
    char text[INPUT_TEXT_MAX];
    input_wire_text(m, text);
    if (text[0] != '\0') {
        session_bad_media(s, text);
    } else if (m->number != 0) {
        session_unpublish(s);
    }
    session_line_down(s, "connection lost");
}

static struct srt_publisher *find(struct srt_input *in, uint32_t caller)
{
    LIST_FOREACH(it, &in->callers)
    {
        struct srt_publisher *p = list_entry(it, struct srt_publisher, link);
        if (p->caller == caller) {
            return p;
        }
    }
    return NULL;
}

static void on_message(struct srt_input *in, const struct input_message *m)
{
    const struct srt_publisher *p = find(in, m->caller);
    bool media = m->type == INPUT_WIRE_AUDIO || m->type == INPUT_WIRE_VIDEO;
    if (m->type == INPUT_WIRE_CHECK) {
        on_check(in, m);
    } else if (p == NULL && m->type == INPUT_WIRE_OPEN) {
        on_open(in, m);
    } else if (p != NULL && m->type == INPUT_WIRE_CLOSE) {
        on_close(p->base.session, m);
    } else if (p != NULL && media && p->accepted && session_received(p->base.session, m->len)) {
        session_media(p->base.session, m->type == INPUT_WIRE_VIDEO ? RTMP_VIDEO : RTMP_AUDIO,
                      m->number, m->data, m->len);
    }
}

/* --- The process --- */

static void spawn(struct env_timer *timer);

static void restart(struct srt_input *in)
{
    bool steady = (env_now_ns(in->node->env) - in->started_ns) / 1000 > PAUSE_US_MAX;
    process_free(in->process);
    in->process = NULL;
    LIST_FOREACH_SAFE(it, next, &in->callers)
    {
        session_line_down(list_entry(it, struct srt_publisher, link)->base.session,
                          "the SRT process ended");
    }
    in->pause_us = steady ? PAUSE_US_MIN : in->pause_us;
    env_timer_start(&in->timer, in->pause_us, spawn);
    in->pause_us *= in->pause_us < PAUSE_US_MAX ? 2 : 1;
    metric_add(restarts_total, 1);
}

static void on_read(void *data, const uint8_t *bytes, size_t n)
{
    struct srt_input *in = data;
    struct input_message m;
    int rc = process_queued_bytes(in->process) > UNREAD_MAX
                 ? WEIR_EBUSY
                 : frame_parser_feed(&in->parser, bytes, n);
    while (rc >= 0 && (rc = input_wire_next(&in->parser, &m)) == 1) {
        on_message(in, &m);
    }
    if (rc < 0) {
        log_error("srt_process_failed", "error=\"%s\"", error_name(rc));
        restart(in);
    }
}

static void on_drained(void *data)
{
    (void)data;
}

static void on_exited(void *data, int status, int signal)
{
    log_error("srt_process_failed", "status=%d signal=%d", status, signal);
    restart(data);
}

static void spawn(struct env_timer *timer)
{
    struct srt_input *in = timer->data;
    const struct config *c = in->node->config;
    const struct process_events events = {in, on_read, on_drained, on_exited};
    struct error err = {0};
    in->started_ns = env_now_ns(in->node->env);
    frame_parser_close(&in->parser);
    frame_parser_init(&in->parser, INPUT_WIRE_MAX);
    if (process_spawn_with(in->node->env, "srt", in->socket_fd, &events, &in->process, &err) < 0) {
        log_error("srt_process_failed", "error=\"%s\"", err.text);
        restart(in);
        return;
    }
    log_info("srt_listening", "srt=%s pid=%ld",
             ADDRESS_TEXT(c->listen.srt.host, c->listen.srt.port), process_pid(in->process));
    command(in, &(struct input_message){INPUT_WIRE_START, 0, c->srt_latency_ms, c->srt_passphrase,
                                        strlen(c->srt_passphrase)});
}

int srt_input_new(struct node *node, publisher_seat_cb cb, void *data, struct srt_input **ret_input,
                  struct error *err)
{
    const struct config_address *at = &node->config->listen.srt;
    struct srt_input *in = calloc(1, sizeof(*in));
    if (in == NULL || env_timer_init(node->env, &in->timer) < 0) {
        free(in);
        return error_set(err, WEIR_ENOMEM, "SRT input");
    }
    int rc = process_udp_socket(at->host, at->port, &in->socket_fd, err);
    if (rc < 0) {
        env_timer_close(&in->timer);
        free(in);
        return rc;
    }
    in->node = node;
    in->cb = cb;
    in->data = data;
    in->pause_us = PAUSE_US_MIN;
    in->timer.data = in;
    list_init(&in->callers);
    spawn(&in->timer);
    *ret_input = in;
    return 0;
}

void srt_input_free(struct srt_input *in)
{
    if (in != NULL) {
        process_free(in->process);
        frame_parser_close(&in->parser);
        env_timer_close(&in->timer);
        close(in->socket_fd);
        free(in);
    }
}
