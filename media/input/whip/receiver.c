#include "media/input/whip/receiver.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/process.h"
#include "media/input/stage/forwarder.h"
#include "media/input/whip/confine.h"
#include "media/input/whip/peer.h"
#include "media/input/wire.h"
#include "net/webrtc/probe_wire.h"

#define OUTPUT_BYTES (1U << 20) /* more stays with its connection until the node has read this */
#define PEERS_MAX    (2 * INPUT_CALLERS_MAX) /* with ended ones */
#define ROUND_MAX    1024                    /* datagrams between two looks at everything else */
#define REST_MS_MAX  20
/* For talk, which must not wait, and for TCP, which has no arrival times. */
#define SHORT_REST_MS 5
#define IDLE_MS       250 /* between looks at connections without a peer */
#define COUNTS_US     1000000
#define BATCH_US      100000 /* of patient connections */

struct receiver {
    struct dtls_identity *identity;
    uint32_t node_id; /* 0: before START */
    struct whip_probe_key probe_key;
    struct whip_peer *peers[PEERS_MAX]; /* the newest last */
    unsigned n_peers;
    struct forwarder forwarder;
    struct ice_port port;
    struct port_counts reported;
    int64_t next_report_us;
    struct frame_parser parser;
    struct bytes output;
    size_t written;
    unsigned capacity; /* of the socket, in datagrams */
    int rest_ms;
    int64_t batch; /* the last one, by the clock */
};

/* --- From the node --- */

static bool read_local(const char *text, uint16_t first_port, struct sdp_local *local)
{
    char port[6];
    int len = 0;
    if (sscanf(text, "%32s %64s %63s%n", local->ufrag, local->password, local->candidates[0].host,
               &len) != 3) {
        return false;
    }
    local->candidates[0].port = first_port;
    for (local->n_candidates = 1; local->n_candidates < SDP_CANDIDATES_MAX; local->n_candidates++) {
        struct sdp_candidate *next = &local->candidates[local->n_candidates];
        text += len;
        if (sscanf(text, "%63s %5s%n", next->host, port, &len) != 2) {
            break;
        }
        next->port = (uint16_t)strtoul(port, NULL, 10);
    }
    return true;
}

static int add_peer(struct receiver *r, const struct input_message *m, struct bytes *answer,
                    struct error *err)
{
    struct sdp_local local = {.has_tcp = r->port.tcp != NULL};
    struct sdp_offer offer;
    const char *text = m->data;
    size_t at = strnlen(text, m->len) + 1;
    if (at > m->len || !read_local(text, (uint16_t)m->number, &local)) {
        return error_set(err, WEIR_EINVAL, "The server has no address for WHIP.");
    }
    int rc = sdp_parse(text + at, m->len - at, &offer, err);
    if (rc < 0) {
        return rc;
    }
    sdp_put_answer(answer, &offer, &local, dtls_identity_fingerprint(r->identity));
    bool has_room = bytes_error(answer) == 0 && r->n_peers < PEERS_MAX;
    struct whip_peer *p =
        has_room ? whip_peer_new(m->caller, &offer, &local, r->identity, &r->port) : NULL;
    if (p == NULL) {
        return error_set(err, WEIR_ENOMEM, "The server is out of memory.");
    }
    r->peers[r->n_peers++] = p;
    return 0;
}

static void on_offer(struct receiver *r, const struct input_message *m)
{
    struct error err = {0};
    struct bytes sdp;
    bytes_init(&sdp, INPUT_ANSWER_MAX);
    int rc = add_peer(r, m, &sdp, &err);
    struct input_message answer = {INPUT_WIRE_ANSWER, m->caller, 503, err.text, strlen(err.text)};
    if (rc == 0) {
        answer = (struct input_message){INPUT_WIRE_ANSWER, m->caller, 201, sdp.data, sdp.len};
    } else if (rc == WEIR_EPROTO || rc == WEIR_EVERSION) {
        answer.number = rc == WEIR_EPROTO ? 400 : 422;
    }
    input_wire_put(&r->output, &answer);
    bytes_close(&sdp);
}

/* Freeing a connection closes its DTLS. */
static void on_stop(struct receiver *r, const struct input_message *m)
{
    while (r->n_peers > 0) {
        whip_peer_free(r->peers[--r->n_peers]);
    }
    input_wire_put(&r->output, m);
}

static void on_pairs(struct receiver *r, const struct input_message *m)
{
    struct stage_pairs pairs;
    if (stage_pairs_get(m->data, m->len, &pairs)) {
        forwarder_set(&r->forwarder, m->caller, &pairs, datagrams_now_us());
    }
}

static void on_message(struct receiver *r, const struct input_message *m)
{
    struct whip_peer *p = NULL;
    for (unsigned i = 0; i < r->n_peers && p == NULL; i++) {
        p = r->peers[i]->caller == m->caller ? r->peers[i] : NULL;
    }
    if (m->type == INPUT_WIRE_OFFER) {
        on_offer(r, m);
    } else if (m->type == INPUT_WIRE_PAIRS) {
        on_pairs(r, m);
    } else if (m->type == INPUT_WIRE_START && m->len == sizeof(r->probe_key)) {
        r->node_id = m->number;
        memcpy(&r->probe_key, m->data, m->len);
    } else if (m->type == INPUT_WIRE_STOP) {
        on_stop(r, m);
    } else if (p != NULL && m->type == INPUT_WIRE_ACCEPT) {
        whip_peer_accept(p, datagrams_now_us());
    } else if (p != NULL && m->type == INPUT_WIRE_PACE) {
        p->is_patient = m->number != 0;
    } else if (p != NULL && m->type == INPUT_WIRE_CLOSE) {
        whip_peer_end(p, false, "");
    }
}

static int read_node(struct receiver *r)
{
    uint8_t input[16384];
    struct input_message m;
    ssize_t n = read(PROCESS_FD, input, sizeof(input));
    if (n <= 0) {
        return n < 0 && errno == EAGAIN ? 0 : WEIR_ECLOSED;
    }
    int rc = frame_parser_feed(&r->parser, input, (size_t)n);
    while (rc >= 0 && (rc = input_wire_next(&r->parser, &m)) == 1) {
        on_message(r, &m);
    }
    return rc;
}

/* --- From encoders and stages --- */

static void reply_to_probe(struct receiver *r, const struct datagram *d)
{
    struct whip_probe probe;
    if (r->node_id == 0 || !whip_probe_decode(d->data, d->len, &r->probe_key, &probe) ||
        probe.is_reply) {
        return;
    }
    uint8_t reply[WHIP_PROBE_SIZE];
    probe.is_reply = true;
    probe.node_id = r->node_id;
    whip_probe_encode(&probe, &r->probe_key, reply);
    ice_port_send(&r->port, &d->path, reply, sizeof(reply));
}

/* The newest connection comes first: an encoder may connect again from the same port. */
static void on_datagram(void *data, const struct datagram *d)
{
    struct receiver *r = data;
    struct stun_message request;
    if (forwarder_take(&r->forwarder, d)) {
        return;
    }
    bool is_stun = stun_parse(d->data, d->len, &request);
    for (unsigned i = r->n_peers; i-- > 0;) {
        struct whip_peer *p = r->peers[i];
        if (is_stun ? whip_peer_take_stun(p, &request, d) : whip_peer_take(p, d)) {
            return;
        }
    }
    reply_to_probe(r, d);
}

/* A wake-up costs more than a packet. The rest between rounds shrinks while they fill more than a
 * quarter of the socket, which leaves room for key frames. False: nothing has come. */
static bool read_datagrams(struct receiver *r)
{
    unsigned n = datagrams_read(PROCESS_SOCKET_FD, ROUND_MAX, on_datagram, r);
    if (n >= MIN(r->capacity / 4, ROUND_MAX)) {
        r->rest_ms /= 2;
    } else if (r->rest_ms < REST_MS_MAX) {
        r->rest_ms++;
    }
    if (r->port.tcp != NULL) {
        n += connections_read(r->port.tcp, ROUND_MAX, datagrams_now_us(), on_datagram, r);
    }
    return n > 0;
}

static void on_send(void *data, const struct datagram_path *to, const void *datagram, size_t len)
{
    ice_port_send(data, to, datagram, len);
}

static bool on_keep(void *data, const struct datagram_path *path, int64_t until_us)
{
    return ice_port_keep(data, path, until_us);
}

static bool make_id(void *data, uint8_t ret_id[STUN_ID_SIZE])
{
    (void)data;
    return stun_make_id(ret_id);
}

/* --- To the node --- */

static struct connection_counts count_tcp(const struct receiver *r)
{
    return r->port.tcp != NULL ? connections_count(r->port.tcp) : (struct connection_counts){0};
}

static struct port_counts count_all(const struct receiver *r)
{
    const struct connection_counts tcp = count_tcp(r);
    struct port_counts counts = r->forwarder.counts;
    counts.at[COUNT_TCP_DROPPED] = tcp.dropped;
    counts.at[COUNT_TCP_SHED] = tcp.shed;
    counts.at[COUNT_TCP_OPEN] = tcp.open;
    return counts;
}

static bool has_new_counts(const struct receiver *r)
{
    const struct port_counts counts = count_all(r);
    return memcmp(&counts, &r->reported, sizeof(counts)) != 0;
}

static void report_counts(struct receiver *r, int64_t now_us)
{
    if (now_us < r->next_report_us || r->output.len >= OUTPUT_BYTES || !has_new_counts(r)) {
        return;
    }
    const struct port_counts all = count_all(r);
    struct port_counts news = all;
    for (size_t i = 0; i < COUNT_TCP_OPEN; i++) {
        news.at[i] -= r->reported.at[i];
    }
    port_counts_put(&r->output, &news);
    r->reported = all;
    r->next_report_us = now_us + COUNTS_US;
}

static void tick_peers(struct receiver *r, int64_t now_us)
{
    bool is_batch_due = now_us / BATCH_US != r->batch;
    bool has_room = r->output.len < OUTPUT_BYTES;
    unsigned n_kept = 0;
    r->batch = has_room ? now_us / BATCH_US : r->batch;
    for (unsigned i = 0; i < r->n_peers; i++) {
        struct whip_peer *p = r->peers[i];
        whip_peer_tick(p, now_us);
        if (has_room && (is_batch_due || !p->is_patient)) {
            bytes_put(&r->output, p->messages.data,
                      bytes_error(&p->messages) == 0 ? p->messages.len : 0);
            bytes_reset(&p->messages);
        }
        if (p->state == WHIP_ENDED && p->messages.len == 0) {
            whip_peer_free(p);
        } else {
            r->peers[n_kept++] = p;
        }
    }
    r->n_peers = n_kept;
}

/* Never blocks: while the node is busy, lost packets must still be requested. */
static int write_node(struct receiver *r)
{
    if (bytes_error(&r->output) != 0 || r->output.len == 0) {
        return bytes_error(&r->output);
    }
    ssize_t n = write(PROCESS_FD, r->output.data + r->written, r->output.len - r->written);
    if (n < 0) {
        return errno == EAGAIN ? 0 : WEIR_ECLOSED;
    }
    r->written += (size_t)n;
    if (r->written == r->output.len) {
        r->written = 0;
        bytes_reset(&r->output);
    }
    return 0;
}

/* --- The process --- */

/* A busy process rests without watching the port. Any other wakes with the next packet. */
static int wait_ms(const struct receiver *r, bool is_busy)
{
    const struct connection_counts tcp = count_tcp(r);
    const bool has_stages = r->forwarder.stages.n > 0;
    if (is_busy && (has_stages || tcp.kept > 0)) {
        return MIN(r->rest_ms, SHORT_REST_MS);
    }
    if (is_busy || r->n_peers > 0) {
        return r->rest_ms;
    }
    if (has_stages) {
        return FORWARDER_TICK_US / 1000;
    }
    return tcp.open > 0 || has_new_counts(r) ? IDLE_MS : -1;
}

static int run(struct receiver *r)
{
    bool is_busy = false;
    for (;;) {
        struct pollfd fds[] = {
            {.fd = PROCESS_FD, .events = r->output.len > 0 ? POLLIN | POLLOUT : POLLIN},
            {.fd = PROCESS_SOCKET_FD, .events = POLLIN},
            {.fd = r->port.tcp != NULL ? connections_fd(r->port.tcp) : -1, .events = POLLIN},
        };
        (void)poll(fds, is_busy ? 1 : 3, wait_ms(r, is_busy));
        is_busy = read_datagrams(r); /* first, so that a DELETE does not overtake them */
        int rc = (fds[0].revents & ~POLLOUT) != 0 ? read_node(r) : 0;
        if (rc < 0) {
            return rc;
        }
        const int64_t now_us = datagrams_now_us();
        tick_peers(r, now_us);
        forwarder_tick(&r->forwarder, now_us);
        ice_port_flush(&r->port); /* before the node hears of an end, and stops this process */
        report_counts(r, now_us);
        rc = write_node(r);
        if (rc < 0) {
            return rc;
        }
    }
}

static int start(struct receiver *r, unsigned long memory_bytes, struct error *err)
{
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL); /* a restarted node needs the port */
    (void)signal(SIGINT, SIG_IGN);          /* after Ctrl-C, it must still tell the encoders */
    if (fcntl(PROCESS_FD, F_SETFL, O_NONBLOCK) != 0) {
        return error_errno(err, "only a node can start this process");
    }
    frame_parser_init(&r->parser, INPUT_WIRE_MAX);
    bytes_init(&r->output, memory_bytes);
    forwarder_init(&r->forwarder, &(struct side_events){&r->port, on_send, on_keep, make_id});
    r->port.udp.fd = PROCESS_SOCKET_FD;
    r->capacity = MAX(datagrams_prepare(PROCESS_SOCKET_FD), 4);
    r->identity = dtls_identity_new();
    if (r->identity == NULL) {
        return error_set(err, WEIR_ENOMEM, "OpenSSL can't make a certificate for DTLS");
    }
    int rc = protection_load(err);
    return rc < 0 ? rc : whip_confine(memory_bytes, &r->port.tcp, err);
}

int whip_receiver_main(unsigned long memory_bytes)
{
    static struct receiver receiver;
    struct error err = {0};
    if (start(&receiver, memory_bytes, &err) < 0) {
        (void)fprintf(stderr, "weir whip: %s\n", err.text);
        return 1;
    }
    _exit(run(&receiver) != WEIR_ECLOSED);
}
