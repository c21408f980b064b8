#include "nodes/ingest/udp/input.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/logging.h"

#define UNREAD_MAX ((size_t)INPUT_CALLERS_MAX * INPUT_OFFER_MAX)

/* --- Callers --- */

static struct udp_caller *caller_of(struct publisher *base)
{
    return container_of(base, struct udp_caller, base);
}

static void notify(const struct udp_caller *c, enum input_wire_type type, uint32_t number)
{
    child_send_message(&c->input->child,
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
        share_release(&c->slot);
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

static bool is_idle(struct share_slot *slot)
{
    return session_is_idle(container_of(slot, struct udp_caller, slot)->base.session);
}

static void on_displaced(struct share_slot *slot)
{
    struct udp_caller *c = container_of(slot, struct udp_caller, slot);
    session_on_displaced(c->base.session);
    udp_caller_hang_up(&c->base);
}

static const struct share_kind slot_kind = {is_idle, on_displaced};

bool udp_input_seat(struct udp_input *in, struct udp_caller *caller, const char *account)
{
    caller->input = in;
    if (in->state == UDP_UNUSED) {
        in->state = UDP_USED;
    }
    list_push_back(&in->callers, &caller->link);
    if (!shares_take(&in->slots, &caller->slot, account)) {
        log_warn("ingest_full", "peer=%s %s_callers=%u", caller->peer,
                 child_table[in->protocol->kind].verb, in->slots.n);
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
    struct sync_sample sample;
    if (m->type == INPUT_WIRE_STOP) {
        in->state = UDP_UNUSED;
    } else if (input_wire_get_sample(m, &sample)) {
        if (c != NULL) {
            session_rtp_sample(c->base.session, &sample);
        }
    } else if (!is_media && m->type != INPUT_WIRE_CLOSE) {
        in->protocol->message(in, c, m);
    } else if (c != NULL && is_media) {
        on_media(c, m);
    } else if (c != NULL) {
        on_close(c->base.session, m);
    }
}

/* --- The process --- */

static void on_output(void *data)
{
    struct udp_input *in = data;
    struct input_message m;
    while (child_next_message(&in->child, &m)) {
        on_message(in, &m);
    }
}

static void on_ended(void *data)
{
    struct udp_input *in = data;
    child_log_end(&in->child, LOG_ERROR, in->protocol->failed_event);
    metric_add(*in->protocol->restarts, 1);
    LIST_FOREACH_SAFE(it, next, &in->callers)
    {
        session_line_down(list_entry(it, struct udp_caller, link)->base.session,
                          "the input process ended");
    }
}

static void on_started(void *data)
{
    struct udp_input *in = data;
    in->process_id = env_random_u64(in->node->env);
    log_info(in->protocol->listening_event, "%s=%s pid=%ld", child_table[in->protocol->kind].verb,
             ADDRESS_TEXT(in->address->host, in->address->port), process_pid(in->child.process));
    if (in->protocol->started != NULL) {
        in->protocol->started(in);
    }
}

static void close_listener(const struct udp_input *in)
{
    if (in->listener_fd > 0) {
        close(in->listener_fd);
    }
}

int udp_input_new(const struct udp_input *options, struct udp_input **ret_input, struct error *err)
{
    struct udp_input *in = malloc(sizeof(*in));
    if (in == NULL) {
        close_listener(options);
        return error_set(err, WEIR_ENOMEM, "UDP input");
    }
    *in = *options;
    list_init(&in->callers);
    shares_init(&in->slots, &slot_kind, INPUT_CALLERS_MAX);
    int rc = process_udp_socket(in->address->host, in->address->port, &in->socket_fd, err);
    if (rc < 0) {
        close_listener(in);
        free(in);
        return rc;
    }
    const struct child_options child = {
        in->protocol->kind,    .shared_fd = in->socket_fd, .listener_fd = in->listener_fd,
        .restarts = true,      .queued_max = UNREAD_MAX,   .data = in,
        .started = on_started, .output = on_output,        .ended = on_ended};
    if (child_start(&in->child, in->node->env, &child) != 0) {
        udp_input_free(in);
        return error_set(err, WEIR_ENOMEM, "UDP input");
    }
    *ret_input = in;
    return 0;
}

bool udp_input_stop(struct udp_input *in)
{
    if (in == NULL) {
        return true;
    }
    if (!list_empty(&in->callers)) {
        return false;
    }
    if (in->state == UDP_UNUSED || in->child.process == NULL) {
        child_stop(&in->child);
        return true;
    }
    if (in->state == UDP_USED) {
        in->state = UDP_STOPPING;
        child_send_message(&in->child, &(struct input_message){.type = INPUT_WIRE_STOP});
    }
    return false;
}

void udp_input_free(struct udp_input *in)
{
    if (in != NULL) {
        child_close(&in->child);
        close(in->socket_fd);
        close_listener(in);
        free(in);
    }
}
