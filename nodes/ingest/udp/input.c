#include "nodes/ingest/udp/input.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/logging.h"
#include "base/process.h"

#define PAUSE_US_MIN 100000U /* before a restart; doubles while the process keeps failing */
#define PAUSE_US_MAX 6400000U
#define UNREAD_MAX   ((size_t)INPUT_CALLERS_MAX * INPUT_OFFER_MAX)

void udp_input_send(struct udp_input *in, const struct input_message *m)
{
    struct bytes out;
    bytes_init(&out, INPUT_WIRE_MAX);
    input_wire_put(&out, m);
    if (in->process != NULL && bytes_error(&out) == 0) {
        (void)process_write(in->process, out.data, out.len);
    }
    bytes_close(&out);
}

/* --- Callers --- */

static struct udp_caller *caller_of(struct publisher *base)
{
    return container_of(base, struct udp_caller, base);
}

static void notify(const struct udp_caller *c, enum input_wire_type type, uint32_t number)
{
    udp_input_send(c->input,
                   &(struct input_message){.type = type, .caller = c->id, .number = number});
}

int udp_caller_accept(struct publisher *base, struct error *err)
{
    (void)err;
    caller_of(base)->is_accepted = true;
    notify(caller_of(base), INPUT_WIRE_ACCEPT, 0);
    return 0;
}

void udp_caller_hang_up(struct publisher *base)
{
    struct udp_caller *c = caller_of(base);
    if (c->input != NULL) {
        notify(c, INPUT_WIRE_CLOSE, 0);
        list_remove(&c->link);
        c->input->n_callers--;
        c->input = NULL;
    }
}

void udp_caller_abort(struct publisher *base, const char *text)
{
    (void)text;
    udp_caller_hang_up(base);
}

const char *udp_caller_peer(struct publisher *base)
{
    return caller_of(base)->peer;
}

struct udp_caller *udp_input_find(struct udp_input *in, uint32_t id)
{
    LIST_FOREACH(it, &in->callers)
    {
        struct udp_caller *c = list_entry(it, struct udp_caller, link);
        if (c->id == id) {
            return c;
        }
    }
    return NULL;
}

bool udp_input_seat(struct udp_input *in, struct udp_caller *caller)
{
    caller->input = in;
    list_push_back(&in->callers, &caller->link);
    if (++in->n_callers > INPUT_CALLERS_MAX) {
        log_warn("ingest_full", "peer=%s %s_callers=%u", caller->peer, in->protocol->name,
                 in->n_callers - 1);
        caller->base.ops->free(&caller->base);
        return false;
    }
    return in->seat(in->seat_data, &caller->base) == 0;
}

/* --- From the process --- */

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

static void on_media(struct udp_caller *c, const struct input_message *m)
{
    struct session *s = c->base.session;
    if (!c->is_accepted || !session_received(s, m->len)) {
        return;
    }
    if (session_is_patient(s) != c->is_patient) {
        c->is_patient = !c->is_patient;
        notify(c, INPUT_WIRE_PACE, c->is_patient);
    }
    session_media(s, m->type == INPUT_WIRE_VIDEO ? RTMP_VIDEO : RTMP_AUDIO, m->number, m->data,
                  m->len);
}

static void on_message(struct udp_input *in, const struct input_message *m)
{
    struct udp_caller *c = udp_input_find(in, m->caller);
    bool is_media = m->type == INPUT_WIRE_AUDIO || m->type == INPUT_WIRE_VIDEO;
    if (!is_media && m->type != INPUT_WIRE_CLOSE) {
        in->protocol->message(in, c, m);
    } else if (c != NULL && is_media) {
        on_media(c, m);
    } else if (c != NULL) {
        on_close(c->base.session, m);
    }
}

/* --- The process --- */

static void spawn(struct env_timer *timer);

static void restart(struct udp_input *in)
{
    bool steady = (env_now_ns(in->node->env) - in->started_ns) / 1000 > PAUSE_US_MAX;
    process_free(in->process);
    in->process = NULL;
    LIST_FOREACH_SAFE(it, next, &in->callers)
    {
        session_line_down(list_entry(it, struct udp_caller, link)->base.session,
                          "the input process ended");
    }
    in->pause_us = steady ? PAUSE_US_MIN : in->pause_us;
    env_timer_start(&in->timer, in->pause_us, spawn);
    in->pause_us *= in->pause_us < PAUSE_US_MAX ? 2 : 1;
    metric_add(*in->protocol->restarts, 1);
}

static void on_read(void *data, const uint8_t *bytes, size_t n)
{
    struct udp_input *in = data;
    struct input_message m;
    int rc = process_queued_bytes(in->process) > UNREAD_MAX
                 ? WEIR_EBUSY
                 : frame_parser_feed(&in->parser, bytes, n);
    while (rc >= 0 && (rc = input_wire_next(&in->parser, &m)) == 1) {
        on_message(in, &m);
    }
    if (rc < 0) {
        log_error(in->protocol->failed_event, "error=\"%s\"", error_name(rc));
        restart(in);
    }
}

static void on_drained(void *data)
{
    (void)data;
}

static void on_exited(void *data, int status, int signal)
{
    struct udp_input *in = data;
    log_error(in->protocol->failed_event, "status=%d signal=%d", status, signal);
    restart(in);
}

static void spawn(struct env_timer *timer)
{
    struct udp_input *in = timer->data;
    const struct udp_protocol *protocol = in->protocol;
    const struct process_events events = {in, on_read, on_drained, on_exited};
    struct env *env = in->node->env;
    struct error err = {0};
    in->started_ns = env_now_ns(env);
    frame_parser_close(&in->parser);
    frame_parser_init(&in->parser, INPUT_WIRE_MAX);
    if (process_spawn_with(env, protocol->name, in->socket_fd, &events, &in->process, &err) < 0) {
        log_error(protocol->failed_event, "error=\"%s\"", err.text);
        restart(in);
        return;
    }
    log_info(protocol->listening_event, "%s=%s pid=%ld", protocol->name,
             ADDRESS_TEXT(in->address->host, in->address->port), process_pid(in->process));
    if (protocol->started != NULL) {
        protocol->started(in);
    }
}

int udp_input_new(const struct udp_input *options, struct udp_input **ret_input, struct error *err)
{
    struct udp_input *in = malloc(sizeof(*in));
    if (in != NULL) {
        *in = *options;
    }
    if (in == NULL || env_timer_init(in->node->env, &in->timer) < 0) {
        free(in);
        return error_set(err, WEIR_ENOMEM, "%s input", options->protocol->name);
    }
    int rc = process_udp_socket(in->address->host, in->address->port, &in->socket_fd, err);
    if (rc < 0) {
        env_timer_close(&in->timer);
        free(in);
        return rc;
    }
    in->pause_us = PAUSE_US_MIN;
    in->timer.data = in;
    list_init(&in->callers);
    spawn(&in->timer);
    *ret_input = in;
    return 0;
}

void udp_input_free(struct udp_input *in)
{
    if (in != NULL) {
        process_free(in->process);
        frame_parser_close(&in->parser);
        env_timer_close(&in->timer);
        close(in->socket_fd);
        free(in);
    }
}
