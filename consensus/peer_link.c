/* One connection between two nodes. The dialler sends hello (its id, a nonce). The other side
 * replies with a challenge (its id, a nonce, its proof), and the dialler sends its own proof. Then
 * both send messages of their groups.
 *
 *   PEER_HELLO      protocol u32, cluster u64, founders u64, own id u32, wanted id u32, nonce 32
 *   PEER_CHALLENGE  protocol u32, cluster u64, founders u64, own id u32, nonce 32, proof 32
 *   PEER_PROOF      proof 32
 *   PEER_DUPLICATE  (empty) after the proofs: the sender is linked to another process with that id
 *   PEER_REPLACED   proof 32, instead of the challenge: the sender's cluster replaces the dialler's
 *   PEER_FEATURES   bits u32, after the proofs and before any message of a group. Bit 0: the sender
 *                   understands PEER_SLEEP and level 1 of `meta`. Bit 1: it knows packs.
 *                   Bit 2: all its groups may sleep, also through writes. Bit 3: it knows level 2.
 *                   Bit 4: it knows level 3
 *
 * Before the hello, a dialler may send a probe of the port (proto/port_probe.h). After the proofs,
 * all versions ignore unknown messages of the link.
 *
 * `protocol` is version u16, shards u8, shard u8: the number of a node's shards less one, which
 * must be the same on both sides, and the index of this shard. Shard k connects to shard k
 * (config/shard.h).
 *
 * cluster is 0 as long as a node does not know it. founders is a hash of the founders' ids, 0 for a
 * node that joins; it is compared only while neither side knows the cluster.
 *
 * A proof (proto/auth.h) covers the hashes of both first messages, and so the ids and incarnations
 * too. */
#include <assert.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "base/timing/timing.h"
#include "consensus/transport_impl.h"
#include "proto/auth.h"
#include "proto/port_probe.h"

#define LINK_VERSION      2
#define UNPROVEN_SIZE_MAX 512
#define WRITE_IOV_MAX     1024
#define SIDE_ACCEPT       "peer-accept"
#define SIDE_REPLACED     "peer-replaced"
#define SIDE_DIAL         "peer-dial"
static_assert(AUTH_NONCE_SIZE == LINK_HASH_SIZE, "hashes stand in for the nonces");

/* --- Writing --- */

/* One send of the stream: all frames of a turn. */
struct link_write {
    struct env_send send;
    struct list frames;
    struct peer *peer; /* NULL before it is proven */
};

struct out_frame *link_frame(struct transport *t, const struct transport_message *m)
{
    size_t iov_bytes = (m->n_attachment + 1) * sizeof(struct iovec);
    size_t head_bytes = FRAME_HEADER_SIZE + MESSAGE_PREFIX_SIZE + m->len;
    struct out_frame *f = malloc(sizeof(*f) + iov_bytes + head_bytes);
    if (f == NULL) {
        return NULL;
    }
    uint8_t *head = (uint8_t *)f->iov + iov_bytes;
    uint8_t *prefix = head + FRAME_HEADER_SIZE;
    *f = (struct out_frame){
        .bytes = head_bytes,
        .release = m->release,
        .arg = m->arg,
        .n_iov = m->n_attachment + 1,
    };
    f->iov[0] = (struct iovec){.iov_base = head, .iov_len = head_bytes};
    size_t attachment_len = 0;
    for (unsigned i = 0; i < m->n_attachment; i++) {
        f->iov[i + 1] = m->attachment[i];
        attachment_len += m->attachment[i].iov_len;
    }
    store_le32(prefix, m->group_id);
    store_le64(prefix + 4, t->incarnation);
    if (m->len > 0) {
        memcpy(prefix + MESSAGE_PREFIX_SIZE, m->body, m->len);
    }
    struct frame frame = {
        .type = m->type,
        .head = prefix,
        .head_len = (uint32_t)(MESSAGE_PREFIX_SIZE + m->len),
        .attachment_len = (uint32_t)attachment_len,
    };
    if (attachment_len > FRAME_SIZE_MAX || head_bytes + attachment_len > FRAME_SIZE_MAX ||
        frame_encode_header(&frame, head, NULL) != 0) {
        free(f);
        return NULL;
    }
    f->bytes += attachment_len;
    return f;
}

static void finish_frames(struct peer *peer, struct list *frames, int status)
{
    struct list *el;
    while ((el = list_pop(frames)) != NULL) {
        struct out_frame *f = list_entry(el, struct out_frame, link);
        if (peer != NULL) {
            peer->queued_bytes -= f->bytes;
        }
        if (f->release != NULL) {
            f->release(f->arg, status);
        }
        free(f);
    }
}

static void on_written(struct env_send *send, int status)
{
    struct link_write *w = send->data;
    finish_frames(w->peer, &w->frames, status);
    free(w);
}

/* Takes frames from `queue` until the iovecs of one send are full. */
static void write_some(struct peer_link *link, struct peer *peer, struct list *queue)
{
    struct iovec iov[WRITE_IOV_MAX];
    unsigned n = 0;
    struct link_write *w = malloc(sizeof(*w));
    if (w == NULL) {
        finish_frames(peer, queue, WEIR_ENOMEM);
        return;
    }
    *w = (struct link_write){.send = {.data = w}, .peer = peer};
    list_init(&w->frames);
    while (!list_empty(queue)) {
        struct out_frame *f = list_entry(queue->next, struct out_frame, link);
        if (n + f->n_iov > WRITE_IOV_MAX) {
            break;
        }
        list_remove(&f->link);
        list_push_back(&w->frames, &f->link);
        memcpy(&iov[n], f->iov, f->n_iov * sizeof(iov[0]));
        n += f->n_iov;
    }
    link->sent_ns = transport_clock_ns(link->transport);
    env_stream_send(link->stream, &w->send, iov, n, on_written);
}

void link_flush(struct peer_link *link)
{
    while (!list_empty(&link->peer->queue)) {
        write_some(link, link->peer, &link->peer->queue);
    }
}

/* Sends a message of the link itself. */
static void link_send(struct peer_link *link, uint16_t type, const struct bytes *body)
{
    struct transport_message m = {.type = type};
    if (body != NULL) {
        m.body = body->data;
        m.len = body->len;
    }
    struct list queue;
    list_init(&queue);
    struct out_frame *f = link_frame(link->transport, &m);
    if (f == NULL) {
        link_close(link, "out of memory");
        return;
    }
    list_push_back(&queue, &f->link);
    write_some(link, NULL, &queue);
}

/* Raft repeats its messages, but nothing repeats the features. A link that went on without them
 * would be held back as that of an older version. Other errors close it anyway. */
static void on_features_sent(void *link, int status)
{
    if (status == WEIR_ENOMEM) {
        link_close(link, "out of memory");
    }
}

int link_send_features(struct peer_link *link)
{
    uint8_t bits[4];
    store_le32(bits, LINK_FEATURES_1 | LINK_FEATURES_PACKS | LINK_FEATURES_WRITES_ASLEEP |
                         LINK_FEATURES_LEVEL_2 | LINK_FEATURES_LEVEL_3 | LINK_FEATURES_LEVEL_4);
    struct transport_message m = {
        .peer_id = link->peer->id,
        .type = PEER_FEATURES,
        .body = bits,
        .len = sizeof(bits),
        .release = on_features_sent,
        .arg = link,
    };
    return transport_send(link->transport, &m);
}

/* --- Closing --- */

static void link_free(struct peer_link *link)
{
    list_remove(&link->link);
    frame_parser_close(&link->parser);
    free(link);
}

static void on_closed(void *data)
{
    struct peer_link *link = data;
    struct transport *t = link->transport;
    link_free(link);
    transport_link_freed(t);
}

void link_close(struct peer_link *link, const char *why)
{
    struct peer *peer = link->peer;
    enum link_state was = link->state;
    if (was == LINK_CLOSING) {
        return;
    }
    if (why != NULL) {
        log_warn("peer_link_closed", "peer=%s address=%s reason=\"%s\"",
                 peer != NULL ? peer->name : "unknown", env_stream_peer(link->stream), why);
    }
    link->state = LINK_CLOSING;
    admission_leave(&link->transport->admission, &link->admission_entry);
    if (peer != NULL && peer->dialing == link) {
        peer->dialing = NULL;
        if (was == LINK_WAIT_CHALLENGE) {
            peer->next_dial_ns = env_now_ns(link->transport->env) + TRANSPORT_REFUSED_NS;
        }
    }
    if (was == LINK_UP) {
        finish_frames(peer, &peer->queue, WEIR_ECLOSED);
        transport_link_down(link);
    }
    env_stream_close(link->stream, on_closed, link);
}

/* --- Proof --- */

static void put_identity(struct bytes *body, const struct transport *t)
{
    bytes_put_le32(body, LINK_VERSION | (t->n_shards - 1) << 16 | t->shard << 24);
    bytes_put_le64(body, t->cluster);
    bytes_put_le64(body, t->founders);
    bytes_put_le32(body, t->self_id);
}

static void put_nonce(struct bytes *body, const struct transport *t)
{
    uint8_t nonce[AUTH_NONCE_SIZE];
    env_random(t->env, nonce, sizeof(nonce));
    bytes_put(body, nonce, sizeof(nonce));
}

/* Hashes what a proof covers: sender, incarnation, and the body so far. */
static void hash_message(uint64_t incarnation, const void *body, size_t len,
                         uint8_t ret_hash[LINK_HASH_SIZE])
{
    crypto_generichash_state state;
    uint8_t prefix[8];
    store_le64(prefix, incarnation);
    crypto_generichash_init(&state, NULL, 0, LINK_HASH_SIZE);
    crypto_generichash_update(&state, prefix, sizeof(prefix));
    crypto_generichash_update(&state, body, len);
    crypto_generichash_final(&state, ret_hash, LINK_HASH_SIZE);
}

static bool is_foreign(const struct peer_link *link)
{
    uint64_t own = link->transport->cluster;
    return link->peer_cluster != 0 && own != 0 && link->peer_cluster != own;
}

static bool is_proven(const struct peer_link *link, const char *side, const void *proof, size_t len)
{
    const struct transport *t = link->transport;
    return auth_match(t->secret, t->other_secret, side, link->hello_hash, link->challenge_hash,
                      proof, len) != NULL;
}

static const char *check_identity(struct peer_link *link, struct cursor *c, uint32_t *ret_id)
{
    const struct transport *t = link->transport;
    uint32_t protocol = cursor_le32(c);
    uint32_t version = protocol & 0xffff;
    uint64_t cluster = cursor_le64(c);
    uint64_t founders = cursor_le64(c);
    *ret_id = cursor_le32(c);
    if (!cursor_ok(c) || version != LINK_VERSION) {
        return "uses another version of the peer protocol";
    }
    if ((protocol >> 16 & 0xff) + 1 != t->n_shards) {
        return "log.shards differs: it must be the same on all nodes";
    }
    if (protocol >> 24 != t->shard) {
        return "is another shard: peer ports overlap; each shard uses a port 1000 higher";
    }
    link->peer_cluster = cluster;
    if (is_foreign(link)) {
        return "belongs to another cluster";
    }
    if (cluster == 0 && t->cluster == 0 && founders != 0 && t->founders != 0 &&
        founders != t->founders) {
        return "cluster.node lines differ: they must be the same on all founding nodes";
    }
    return NULL;
}

static void send_hello(struct peer_link *link)
{
    struct transport *t = link->transport;
    struct bytes body;
    bytes_init(&body, UNPROVEN_SIZE_MAX);
    put_identity(&body, t);
    bytes_put_le32(&body, link->peer->id);
    put_nonce(&body, t);
    hash_message(t->incarnation, body.data, body.len, link->hello_hash);
    link->state = LINK_WAIT_CHALLENGE;
    link_send(link, PEER_HELLO, &body);
    bytes_close(&body);
}

/* The node keeps trying, so this is logged at intervals. */
static void refuse_unknown(struct peer_link *link, uint32_t id)
{
    struct transport *t = link->transport;
    if (log_throttle_pass(&t->refusals, env_now_ns(t->env), TRANSPORT_COMPLAIN_NS)) {
        log_warn(
            "peer_refused",
            "id=%u address=%s reason=\"not a node of this cluster; add it with weir cluster add\"",
            id, env_stream_peer(link->stream));
    }
    link_close(link, NULL);
}

/* For a proven link: the peer is already linked, as another process. */
static bool is_rival(const struct peer_link *link)
{
    const struct peer_link *first = link->peer->link;
    return first != NULL && first->peer_incarnation != link->peer_incarnation;
}

static void refuse_rival(struct peer_link *link)
{
    struct transport *t = link->transport;
    struct peer *peer = link->peer;
    if (peer->rival != link->peer_incarnation) {
        peer->rival = link->peer_incarnation;
        peer->rival_ns = transport_clock_ns(t);
    }
    if (peer->link->received_ns < peer->rival_ns + TRANSPORT_DUPLICATE_NS) {
        link_close(link, NULL); /* it may have restarted */
        return;
    }
    if (log_throttle_pass(&peer->complaints, env_now_ns(t->env), TRANSPORT_COMPLAIN_NS)) {
        log_error("peer_duplicate", "peer=%s id=%u linked=%s refused=%s", peer->name, peer->id,
                  env_stream_peer(peer->link->stream), env_stream_peer(link->stream));
    }
    link->state = LINK_REFUSED; /* stays open, so that the message arrives */
    link->refuse_ns = env_now_ns(t->env) + TRANSPORT_REFUSED_NS;
    link_send(link, PEER_DUPLICATE, NULL);
}

/* The dialler's nonce makes the proof fresh; there is no challenge, so its hash is zero. */
static void refuse_replaced(struct peer_link *link, uint32_t id)
{
    struct transport *t = link->transport;
    uint8_t proof[AUTH_PROOF_SIZE];
    if (log_throttle_pass(&t->refusals, env_now_ns(t->env), TRANSPORT_COMPLAIN_NS)) {
        log_warn("peer_refused",
                 "id=%u address=%s reason=\"it has data from before the recovery; run weir cluster "
                 "recover --join there\"",
                 id, env_stream_peer(link->stream));
    }
    auth_prove(t->secret, SIDE_REPLACED, link->hello_hash, link->challenge_hash, proof);
    link->state = LINK_REFUSED; /* stays open, so that the message arrives */
    link->refuse_ns = env_now_ns(t->env) + TRANSPORT_REFUSED_NS;
    link_send(link, PEER_REPLACED, &(struct bytes){.data = proof, .len = sizeof(proof)});
}

static const char *on_replaced(struct peer_link *link, const struct cursor *c)
{
    if (!is_proven(link, SIDE_REPLACED, c->data, c->len)) {
        return "belongs to another cluster";
    }
    transport_retire(link->transport, link->peer);
    return NULL;
}

/* Only a dialler can learn that its cluster was replaced, so this node dials without the usual
 * wait. */
static void dial_back(struct transport *t, uint32_t id)
{
    struct peer *peer = transport_peer(t, id);
    uint64_t now_ns = env_now_ns(t->env);
    if (peer != NULL && now_ns >= TRANSPORT_LONELY_NS) {
        peer->alone_ns = now_ns - TRANSPORT_LONELY_NS;
    }
}

static const char *on_hello(struct peer_link *link, uint64_t incarnation, struct cursor *c)
{
    struct transport *t = link->transport;
    uint32_t id;
    hash_message(incarnation, c->data, c->len, link->hello_hash);
    const char *wrong = check_identity(link, c, &id);
    uint32_t wanted = cursor_le32(c);
    const uint8_t *nonce = cursor_take(c, AUTH_NONCE_SIZE);
    if (is_foreign(link) && link->peer_cluster == t->former) {
        refuse_replaced(link, id);
        return NULL;
    }
    if (is_foreign(link)) {
        dial_back(t, id);
    }
    if (wrong != NULL) {
        return wrong;
    }
    link->peer = transport_peer(t, id);
    link->peer_incarnation = incarnation;
    if (nonce == NULL || cursor_left(c) != 0 || wanted != t->self_id) {
        return "expected another node at this address";
    }
    if (link->peer == NULL && !transport_accepts_unknown(t, id, link->peer_cluster)) {
        refuse_unknown(link, id);
        return NULL;
    }
    if (link->peer != NULL && link->peer->unknown) {
        link->peer = NULL; /* its slot may be reused by then */
    }
    link->unknown_peer_id = id;
    struct bytes body;
    uint8_t proof[AUTH_PROOF_SIZE];
    bytes_init(&body, UNPROVEN_SIZE_MAX);
    put_identity(&body, t);
    put_nonce(&body, t);
    hash_message(t->incarnation, body.data, body.len, link->challenge_hash);
    auth_prove(t->secret, SIDE_ACCEPT, link->hello_hash, link->challenge_hash, proof);
    bytes_put(&body, proof, sizeof(proof));
    link->state = LINK_WAIT_PROOF;
    link_send(link, PEER_CHALLENGE, &body);
    bytes_close(&body);
    return NULL;
}

static const char *on_challenge(struct peer_link *link, uint64_t incarnation, struct cursor *c)
{
    struct transport *t = link->transport;
    uint32_t id;
    if (c->len < AUTH_PROOF_SIZE) {
        return "sends a short challenge";
    }
    hash_message(incarnation, c->data, c->len - AUTH_PROOF_SIZE, link->challenge_hash);
    const char *wrong = check_identity(link, c, &id);
    const uint8_t *nonce = cursor_take(c, AUTH_NONCE_SIZE);
    const uint8_t *theirs = cursor_take(c, AUTH_PROOF_SIZE);
    if (wrong != NULL) {
        return wrong;
    }
    if (nonce == NULL || theirs == NULL || cursor_left(c) != 0 || id != link->peer->id) {
        return "is not the node expected at this address";
    }
    if (!is_proven(link, SIDE_ACCEPT, theirs, AUTH_PROOF_SIZE)) {
        return "does not know the cluster secret";
    }
    link->peer_incarnation = incarnation;
    if (transport_link_is_surplus(link)) {
        link_close(link, NULL);
        return NULL;
    }
    struct bytes body;
    uint8_t proof[AUTH_PROOF_SIZE];
    auth_prove(t->secret, SIDE_DIAL, link->hello_hash, link->challenge_hash, proof);
    bytes_init(&body, UNPROVEN_SIZE_MAX);
    bytes_put(&body, proof, sizeof(proof));
    link_send(link, PEER_PROOF, &body);
    bytes_close(&body);
    if (link->state != LINK_CLOSING) {
        link->peer->dialing = NULL;
        transport_link_up(link);
    }
    return NULL;
}

/* Since its hello the node may have been added or removed. */
static const char *accept_unknown_peer(struct peer_link *link)
{
    struct transport *t = link->transport;
    uint32_t id = link->unknown_peer_id;
    link->peer = transport_peer(t, id);
    if (link->peer == NULL && transport_accepts_unknown(t, id, link->peer_cluster)) {
        link->peer = transport_unknown_peer(t, id);
    }
    return link->peer != NULL ? NULL : "too many unknown nodes are connected";
}

/* Closes the link at once, or after a delay when that address fails often. */
static const char *refuse_proof(struct peer_link *link)
{
    static const char reason[] = "does not know the cluster secret";
    struct transport *t = link->transport;
    uint64_t hold_us = auth_failed(&t->auth, "peer", env_stream_peer(link->stream), reason);
    if (hold_us == 0) {
        return reason;
    }
    link->state = LINK_REFUSED;
    link->refuse_ns = env_now_ns(t->env) + hold_us * 1000;
    env_stream_read_stop(link->stream);
    return NULL;
}

static const char *on_proof(struct peer_link *link, uint64_t incarnation, struct cursor *c)
{
    if (incarnation != link->peer_incarnation || !is_proven(link, SIDE_DIAL, c->data, c->len)) {
        return refuse_proof(link);
    }
    const char *wrong = link->peer == NULL ? accept_unknown_peer(link) : NULL;
    if (wrong != NULL) {
        return wrong;
    }
    if (is_rival(link)) {
        refuse_rival(link);
    } else if (transport_link_is_surplus(link)) {
        link_close(link, NULL);
    } else {
        transport_link_up(link);
    }
    return NULL;
}

/* --- Reading --- */

/* Errors that repeat at every attempt are logged at intervals. */
static bool may_complain(struct peer_link *link)
{
    uint64_t now_ns = env_now_ns(link->transport->env);
    return log_throttle_pass(&link->peer->complaints, now_ns, TRANSPORT_COMPLAIN_NS);
}

/* The features would have come first, so the peer runs an older version. */
static void hold_back(struct peer_link *link)
{
    link->is_held_back = true;
    if (may_complain(link)) {
        log_error("node_too_old",
                  "node=%s what=\"its version can't store this cluster's data, so it takes no part "
                  "in the log; upgrade it\"",
                  link->peer->name);
    }
}

static const char *on_group_frame(struct peer_link *link, const struct frame *f, uint32_t group_id,
                                  struct error *err)
{
    if (!link->serves_groups) {
        hold_back(link);
        return NULL;
    }
    struct transport_group *group = transport_group(link->transport, group_id);
    if (group == NULL) {
        return NULL; /* not open yet, or closed: Raft resends */
    }
    int rv = group->handler.receive(
        group->handler.data, link->peer->id, f->type, f->head + MESSAGE_PREFIX_SIZE,
        f->head_len - MESSAGE_PREFIX_SIZE, f->attachment, f->attachment_len, err);
    return rv == 0 ? NULL : err->text;
}

/* Only once, because a client that does not read could fill the memory with responses. */
static void answer_probe(struct peer_link *link, const struct frame *probe)
{
    const struct bytes padding = {.data = (uint8_t *)(uintptr_t)probe->head + MESSAGE_PREFIX_SIZE,
                                  .len = probe->head_len - MESSAGE_PREFIX_SIZE};
    link->is_probed = true;
    link_send(link, PORT_PROBE_TYPE, &padding);
}

/* Returns NULL, or the reason to close the link. */
static const char *on_frame(struct peer_link *link, const struct frame *f, struct error *err)
{
    struct cursor c;
    if (f->head_len < MESSAGE_PREFIX_SIZE) {
        return "sends a short message";
    }
    uint32_t group_id = load_le32(f->head);
    uint64_t incarnation = load_le64(f->head + 4);
    cursor_init(&c, f->head + MESSAGE_PREFIX_SIZE, f->head_len - MESSAGE_PREFIX_SIZE);
    if (link->state == LINK_UP) {
        if (incarnation != link->peer_incarnation) {
            return "sends messages of another incarnation";
        }
        if (group_id == 0 && f->type == PEER_DUPLICATE) {
            transport_withdraw(link->transport, link->peer);
        }
        if (group_id == 0 && f->type == PEER_FEATURES) {
            link->features = cursor_le32(&c);
            transport_link_review(link);
        }
        return group_id == 0 ? NULL : on_group_frame(link, f, group_id, err);
    }
    if (group_id != 0 || f->attachment_len > 0) {
        return "sends group messages before it has authenticated";
    }
    if (link->state == LINK_WAIT_HELLO && !link->is_probed && port_probe_matches(f)) {
        answer_probe(link, f);
        return NULL;
    }
    if (link->state == LINK_WAIT_HELLO && f->type == PEER_HELLO) {
        return on_hello(link, incarnation, &c);
    }
    if (link->state == LINK_WAIT_CHALLENGE && f->type == PEER_CHALLENGE) {
        return on_challenge(link, incarnation, &c);
    }
    if (link->state == LINK_WAIT_CHALLENGE && f->type == PEER_REPLACED) {
        return on_replaced(link, &c);
    }
    if (link->state == LINK_WAIT_PROOF && f->type == PEER_PROOF) {
        return on_proof(link, incarnation, &c);
    }
    return "sends messages out of order";
}

static void on_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    struct peer_link *link = env_stream_data(stream);
    struct frame f;
    struct error err = {.text = ""};
    if (link->state == LINK_CLOSING || link->state == LINK_REFUSED) {
        return;
    }
    if (status < 0 && link->is_probed && link->state == LINK_WAIT_HELLO) {
        link_close(link, NULL); /* a prober that has given up resets the connection */
        return;
    }
    if (status < 0) {
        bool refused = link->state == LINK_WAIT_CHALLENGE && may_complain(link);
        link_close(
            link,
            refused
                ? "closed the connection: it does not know this node, or has another cluster secret"
            : status == WEIR_ECLOSED ? NULL
                                     : error_name(status));
        return;
    }
    link->received_ns = transport_clock_ns(link->transport);
    link->heard_ns = env_now_ns(link->transport->env);
    int rv = frame_parser_feed(&link->parser, data, n);
    if (rv != 0) {
        link_close(link, error_name(rv));
        return;
    }
    while ((rv = frame_parser_next(&link->parser, &f, &err)) == 1) {
        const char *wrong = on_frame(link, &f, &err);
        if (wrong != NULL) {
            link_close(link, wrong);
        }
        if (link->state == LINK_CLOSING || link->state == LINK_REFUSED) {
            return;
        }
    }
    if (rv < 0) {
        link_close(link, err.text);
    }
}

/* --- Opening --- */

static struct peer_link *link_new(struct transport *t, enum link_state state)
{
    struct peer_link *link = calloc(1, sizeof(*link));
    if (link == NULL) {
        return NULL;
    }
    link->transport = t;
    link->state = state;
    link->opened_ns = link->received_ns = link->sent_ns = transport_clock_ns(t);
    frame_parser_init(&link->parser,
                      state == LINK_WAIT_HELLO ? PORT_PROBE_BYTES : UNPROVEN_SIZE_MAX);
    list_push_back(&t->links, &link->link);
    return link;
}

static void on_evicted(struct admission_entry *entry)
{
    link_close(container_of(entry, struct peer_link, admission_entry), NULL);
}

void link_accept(struct transport *t, struct env_stream *stream)
{
    bool accepts = !t->closing && !t->duplicate && !t->replaced;
    struct peer_link *link = !accepts ? NULL : link_new(t, LINK_WAIT_HELLO);
    if (link == NULL ||
        !admission_enter(&t->admission, &link->admission_entry, env_stream_peer(stream),
                         env_stream_descriptor(stream), on_evicted)) {
        if (link != NULL) {
            link_free(link);
        }
        env_stream_close(stream, NULL, NULL);
        return;
    }
    link->stream = stream;
    env_stream_set_data(stream, link);
    env_stream_read_start(stream, on_read);
}

static void on_connected(struct env_stream *stream, int status)
{
    struct peer_link *link = env_stream_data(stream);
    if (link->state == LINK_CLOSING) {
        return;
    }
    if (status < 0) {
        const char *reason =
            status == WEIR_ENOTFOUND ? "its host name does not resolve" : error_name(status);
        link_close(link, may_complain(link) ? reason : NULL);
        return;
    }
    env_stream_read_start(stream, on_read);
    send_hello(link);
}

int link_dial(struct transport *t, struct peer *peer, struct error *err)
{
    struct peer_link *link = link_new(t, LINK_CONNECTING);
    if (link == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for a link");
    }
    int rv =
        env_connect(t->sockets, peer->host, peer->port, on_connected, link, &link->stream, err);
    if (rv != 0) {
        link_free(link);
        return rv;
    }
    link->dialled = true;
    link->peer = peer;
    peer->dialing = link;
    return 0;
}

void link_tick(struct peer_link *link)
{
    uint64_t now_ns = transport_clock_ns(link->transport);
    if (link->state == LINK_CLOSING) {
        return;
    }
    if (link->state == LINK_REFUSED) {
        if (env_now_ns(link->transport->env) >= link->refuse_ns) {
            link_close(link, NULL);
        }
        return;
    }
    if (link->state != LINK_UP) {
        if (now_ns > link->opened_ns + timing_ns(TIMING_HANDSHAKE)) {
            link_close(link, "did not authenticate in time");
        }
        return;
    }
    if (now_ns > link->received_ns + TRANSPORT_SILENCE_NS) {
        link_close(link, "silent");
    } else if (now_ns > link->sent_ns + TRANSPORT_PING_NS) {
        link_send(link, PEER_PING, NULL);
    }
}
