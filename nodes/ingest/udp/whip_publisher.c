/*   GATHERING  this node's candidates are known     -> OFFERED
 *   OFFERED    the process has answered             -> ADMITTING
 *   ADMITTING  the session accepts                  -> REPLIED, with 201
 *
 * Any failure leads to REPLIED too. So a bad offer never claims a channel, and the encoder gets the
 * session's reason for a refusal. */
#include "nodes/ingest/udp/whip_publisher.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "base/state/transitions.h"
#include "base/text/strbuf.h"
#include "config/whip_tcp.h"
#include "media/input/whip/sdp.h"
#include "media/input/whip/ufrags.h"
#include "net/webrtc/probe_wire.h"
#include "nodes/ingest/browser/refusals.h"
#include "nodes/ingest/udp/gathering.h"
#include "nodes/ingest/udp/port_metrics.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/services/encoders/refusal.h"
#include "nodes/services/encoders/stream_key.h"
#include "nodes/services/encoders/whip.h"
#include "proto/calls/whip.pb-c.h"

METRIC_STATIC(counter, restarts_total, "weir_whip_restarts_total", "Restarts of the WHIP process.");

#define RIGHT_US   2000000 /* between checks of a log-in */
#define OFFERS_MAX 8 /* of one channel at a time: they take places before the session counts them */

enum offer_state { GATHERING, OFFERED, ADMITTING, REPLIED };

static const struct state_row offer_states[] = {
    [GATHERING] = {"gathering", STATE(OFFERED) | STATE(REPLIED)},
    [OFFERED] = {"offered", STATE(ADMITTING) | STATE(REPLIED)},
    [ADMITTING] = {"admitting", STATE(REPLIED)},
    [REPLIED] = {"replied", 0},
};

struct whip_publisher {
    struct udp_caller caller;
    enum offer_state state;
    struct incoming *call; /* these two end with the reply */
    const Weir__WhipOfferRequest *request;
    struct gathering *gathering;
    struct pass pass; /* its token is "" without a log-in */
    struct env_timer timer;
    char channel[NAME_LEN_MAX + 1];
    char secret[WHIP_SECRET_SIZE];
    struct ufrags ufrags; /* of the offer */
    bool could_displace;
    char encoder[96];
    char answer[INPUT_ANSWER_MAX + 1];
};

static struct whip_publisher *of(struct publisher *base)
{
    return container_of(base, struct whip_publisher, caller.base);
}

static void make_secret(struct env *env, char ret_secret[WHIP_SECRET_SIZE])
{
    uint64_t random[2];
    env_random(env, random, sizeof(random));
    (void)snprintf(ret_secret, WHIP_SECRET_SIZE, "%016" PRIx64 "%016" PRIx64, random[0], random[1]);
}

/* --- To the encoder --- */

/* Only the first one counts. */
static void reply(struct whip_publisher *p, uint32_t status, const char *text)
{
    Weir__WhipOfferReply m = WEIR__WHIP_OFFER_REPLY__INIT;
    if (p->state == REPLIED) {
        return;
    }
    STATE_CHANGE(offer_states, p->state, REPLIED);
    gathering_cancel(p->gathering);
    m.status = status;
    m.text = message_text(text);
    m.session = p->secret;
    m.could_displace = p->could_displace;
    call_reply(p->call, &m.base);
}

static void check_right(struct env_timer *timer)
{
    struct whip_publisher *p = timer->data;
    if (p->caller.input == NULL) {
        return;
    }
    const struct page_refusal refusal =
        page_login_check(p->caller.input->node, &p->pass, p->channel);
    if (refusal.code == NULL) {
        env_timer_start(timer, RIGHT_US, check_right);
        return;
    }
    if (refusal.is_lasting) {
        session_unpublish(p->caller.base.session);
    }
    session_line_down(p->caller.base.session, refusal.text);
}

static int accept_encoder(struct publisher *base, struct error *err)
{
    if (of(base)->pass.token[0] != '\0') {
        env_timer_start(&of(base)->timer, RIGHT_US, check_right);
    }
    reply(of(base), 201, of(base)->answer);
    return udp_caller_accept(base, err);
}

/* The session's texts for passing failures all advise another attempt. */
static void refuse(struct publisher *base, const char *text)
{
    bool is_passing = strcasestr(text, "try again") != NULL ||
                      strstr(text, "try another") != NULL || strstr(text, "another server") != NULL;
    reply(of(base), is_passing ? 503 : 403, text);
    udp_caller_hang_up(base);
}

static const char *encoder(struct publisher *base)
{
    return of(base)->encoder;
}

static void publisher_free(struct publisher *base)
{
    refuse(base, "This server can't take the stream now, try again.");
    env_timer_close(&of(base)->timer);
    explicit_bzero(&of(base)->pass, sizeof(struct pass));
    free(of(base));
}

static const struct publisher_ops ops = {
    .protocol = "whip",
    .accept = accept_encoder,
    .refuse = refuse,
    .abort = udp_caller_abort,
    .encoder = encoder,
    .peer = udp_caller_peer,
    .hang_up = udp_caller_hang_up,
    .free = publisher_free,
};

/* --- The offer --- */

/* Few encoders show the body of an error, so the owner gets it too. Frees the publisher. */
static void fail(struct whip_publisher *p, uint32_t status, const char *text)
{
    const struct node *node = p->caller.input->node;
    struct account_channel channel;
    log_info("publish_refused", "channel=%s reason=\"%s\"", p->channel, text);
    if (accounts_may_stream(node->views, p->channel, &channel) == 0) {
        refusal_store(node, channel.name, text);
    }
    reply(p, status, text);
    session_line_down(p->caller.base.session, text);
}

static void on_message(struct udp_input *in, struct udp_caller *caller,
                       const struct input_message *m)
{
    char text[INPUT_TEXT_MAX];
    char key[ACCOUNT_SECRET_MAX];
    struct port_counts counts;
    (void)in;
    if (port_counts_get(m, &counts)) {
        port_metrics_note(&counts);
        return;
    }
    if (caller == NULL || m->type != INPUT_WIRE_ANSWER || of(&caller->base)->state != OFFERED) {
        return;
    }
    struct whip_publisher *p = of(&caller->base);
    if (m->number != 201 || !str_copy_n(p->answer, sizeof(p->answer), m->data, m->len)) {
        input_wire_text(m, text);
        fail(p, m->number == 400 || m->number == 422 ? m->number : 503, text);
        return;
    }
    enum rank rank = p->request->backup ? RANK_BACKUP : rank_asked("", p->request->token);
    STATE_CHANGE(offer_states, p->state, ADMITTING);
    if (stream_key_find("", p->request->token, key)) {
        session_publish(caller->base.session, key, true, rank);
    } else {
        session_publish_trusted(caller->base.session, p->channel, rank);
    }
    session_handled(caller->base.session, NULL);
}

static void begin_offer(const struct whip_publisher *p, const struct candidates *chosen,
                        struct bytes *offer)
{
    char password[WHIP_SECRET_SIZE];
    char text[SDP_CANDIDATES_MAX * (INET6_ADDRSTRLEN + sizeof(" 65535"))];
    size_t len = str_print(text, sizeof(text), "%s", chosen->at[0].host);
    for (unsigned i = 1; i < chosen->n; i++) {
        len += str_print(text + len, sizeof(text) - len, " %s %u", chosen->at[i].host,
                         chosen->at[i].port);
    }
    make_secret(p->caller.input->node->env, password);
    input_wire_begin_offer(offer, p->caller.id, password, text);
}

static void on_gathered(void *data, const struct candidates *chosen, const struct candidates *all)
{
    struct whip_publisher *p = data;
    struct udp_input *in = p->caller.input;
    struct bytes offer;
    (void)all;
    p->gathering = NULL;
    if (chosen->n == 0) {
        fail(p, 503,
             "The server knows no address that leads to it. Its operator has to set whip.public.");
        return;
    }
    bytes_init(&offer, INPUT_OFFER_MAX);
    begin_offer(p, chosen, &offer);
    bytes_put(&offer, p->request->sdp.data, p->request->sdp.len);
    if (bytes_error(&offer) != 0) {
        session_line_down(p->caller.base.session, "out of memory");
    } else {
        STATE_CHANGE(offer_states, p->state, OFFERED);
        child_send_message(&in->child,
                           &(struct input_message){INPUT_WIRE_OFFER, p->caller.id,
                                                   chosen->at[0].port, offer.data, offer.len});
    }
    bytes_close(&offer);
}

static unsigned count_offers(struct udp_input *in, const char *channel)
{
    unsigned n = 0;
    LIST_FOREACH(it, &in->callers)
    {
        const struct whip_publisher *p = list_entry(it, struct whip_publisher, caller.link);
        n += p->state != REPLIED && strcmp(p->channel, channel) == 0;
    }
    return n;
}

/* False: it was refused and freed. */
static bool seat(struct udp_input *in, struct whip_publisher *p)
{
    struct account_channel channel;
    bool may_stream = accounts_may_stream(in->node->views, p->channel, &channel) == 0;
    const char *account = may_stream ? channel.owner : "";
    if (p->request->needs_free_slot && in->slots.n >= in->slots.max) {
        p->could_displace = shares_have_room(&in->slots, account);
        account = "";
    }
    return udp_input_seat(in, &p->caller, account);
}

static void serve_offer(void *data, struct incoming *call, const void *message)
{
    struct udp_input *in = data;
    const Weir__WhipOfferRequest *request = message;
    struct env *env = in->node->env;
    char name[INPUT_TEXT_MAX];
    bool has_room = !in->node->is_stopping && in->child.process != NULL &&
                    count_offers(in, request->channel) < OFFERS_MAX;
    struct whip_publisher *p = has_room ? calloc(1, sizeof(*p)) : NULL;
    if (p == NULL || !str_copy(p->channel, sizeof(p->channel), request->channel) ||
        !str_copy(p->pass.token, sizeof(p->pass.token), request->login) ||
        env_timer_init(env, &p->timer) != 0) {
        free(p);
        call_fail(call, WEIR_EBUSY);
        return;
    }
    p->caller.base.ops = &ops;
    p->call = call;
    p->request = request;
    p->timer.data = p;
    p->pass.expires_ms = request->expires_ms;
    make_secret(env, p->secret);
    p->ufrags = ufrags_of(request->sdp.data, request->sdp.len);
    input_wire_text(
        &(struct input_message){.data = request->encoder, .len = strlen(request->encoder)}, name);
    (void)str_shorten(p->encoder, sizeof(p->encoder), "%s", name[0] != '\0' ? name : "WHIP");
    (void)str_shorten(p->caller.peer, sizeof(p->caller.peer), "%s", request->peer);
    do {
        p->caller.id = (uint32_t)env_random_u64(env);
    } while (udp_input_find(in, p->caller.id) != NULL);
    if (!seat(in, p)) {
        return;
    }
    const struct gathering_request wanted = {request->peer, request->site_host,
                                             request->asked_host};
    p->gathering = gathering_start(in->node, &wanted, on_gathered, p);
    if (p->gathering == NULL) {
        session_line_down(p->caller.base.session, "out of memory");
    }
}

/* --- The session's address --- */

/* Compares hashes, so that the time reveals nothing. */
static struct udp_caller *find_by_secret(struct udp_input *in, const char *secret)
{
    uint8_t wanted[ACCOUNT_HASH_SIZE];
    account_secret_hash(secret, wanted);
    LIST_FOREACH(it, &in->callers)
    {
        struct whip_publisher *p = list_entry(it, struct whip_publisher, caller.link);
        uint8_t hash[ACCOUNT_HASH_SIZE];
        account_secret_hash(p->secret, hash);
        if (p->caller.is_accepted && memcmp(hash, wanted, sizeof(hash)) == 0) {
            return &p->caller;
        }
    }
    return NULL;
}

/* The process sends its last frames before it confirms the end. */
static void serve_session(void *data, struct incoming *call, const void *message)
{
    const Weir__WhipSessionRequest *request = message;
    Weir__WhipSessionReply m = WEIR__WHIP_SESSION_REPLY__INIT;
    struct udp_input *in = data;
    struct udp_caller *caller = find_by_secret(in, request->session);
    if (caller != NULL && request->end) {
        session_unpublish(caller->base.session);
        child_send_message(&in->child,
                           &(struct input_message){.type = INPUT_WIRE_CLOSE, .caller = caller->id});
    }
    m.found = caller != NULL;
    m.is_restart =
        caller != NULL && ufrags_are_changed(&of(&caller->base)->ufrags, request->fragment.data,
                                             request->fragment.len);
    call_reply(call, &m.base);
}

static void on_started(struct udp_input *in)
{
    const struct whip_probe_key key = whip_probe_key_of(in->node->config->secret);
    child_send_message(&in->child, &(struct input_message){INPUT_WIRE_START, 0, in->node->self->id,
                                                           &key, sizeof(key)});
    port_metrics_note(&(struct port_counts){0});
}

/* Only whip.tcp = yes makes a node fail without TCP. `*ret_fd` is then unchanged. */
static int listen_on_tcp(const struct config *config, int *ret_fd, struct error *err)
{
    const struct config_address *at = &config->listen.whip;
    const char *obstacle = config_whip_tcp_obstacle(config);
    struct error why;
    if (config->whip_tcp == CONFIG_YES) {
        return process_tcp_listener(at->host, at->port, ret_fd, err);
    }
    if (obstacle != NULL) {
        log_info("whip_without_tcp", "port=%u reason=\"the port %s\"", at->port, obstacle);
    } else if (process_tcp_listener(at->host, at->port, ret_fd, &why) != 0) {
        log_warn("whip_tcp_failed", "port=%u reason=\"%s\"", at->port, why.text);
    }
    return 0;
}

int whip_input_new(struct node *node, publisher_seat_cb cb, void *data,
                   struct udp_input **ret_input, struct error *err)
{
    static const struct udp_protocol protocol = {.kind = CHILD_WHIP,
                                                 .listening_event = "whip_listening",
                                                 .failed_event = "whip_process_failed",
                                                 .restarts = &restarts_total,
                                                 .started = on_started,
                                                 .message = on_message};
    struct udp_input options = {node, &protocol, &node->config->listen.whip, cb, .seat_data = data};
    int rc = listen_on_tcp(node->config, &options.listener_fd, err);
    if (rc == 0) {
        rc = udp_input_new(&options, ret_input, err);
    }
    if (rc == 0) {
        call_serve(node, &weir__whip_offer_request__descriptor, serve_offer, *ret_input);
        call_serve(node, &weir__whip_session_request__descriptor, serve_session, *ret_input);
    }
    return rc;
}
