/* Encrypts what a stream sends, a piece at a time: the next piece follows when the socket has
 * accepted the last one. So a slow client costs the memory of one piece, not of a whole response. */
#include <assert.h>
#include <openssl/err.h>
#include <stdlib.h>
#include <string.h>

#include "net/tls_priv.h"

#define OWN_IOV 8

/* A request, in the memory of its env_send. */
struct request {
    struct list link;
    struct env_send *send;
    struct iovec *iov; /* `own`, or allocated */
    unsigned n_iov, at;
    size_t skip; /* bytes of iov[at] that are encrypted */
    struct iovec own[OWN_IOV];
};
static_assert(sizeof(((struct env_send *)0)->impl) >= sizeof(struct request), "it fits");

/* Encrypted bytes that the socket did not accept at once. */
struct piece {
    struct env_send send;
    struct tls_sender *sender;
    uint8_t data[];
};

static void complete(struct env_defer *defer)
{
    struct tls_sender *t = defer->data;
    struct list due;
    list_init(&due);
    list_move_all(&due, &t->due);
    while (!list_empty(&due)) {
        struct request *r = list_entry(list_pop(&due), struct request, link);
        struct env_send *send = r->send;
        if (r->iov != r->own) {
            free(r->iov);
        }
        send->cb(send, t->error);
    }
}

static void complete_later(struct tls_sender *t, struct list *requests)
{
    while (!list_empty(requests)) {
        list_push_back(&t->due, list_pop(requests));
    }
    if (!list_empty(&t->due)) {
        env_defer(t->net->inner, &t->complete, complete);
    }
}

static void fail(struct tls_sender *t, int error)
{
    ERR_clear_error();
    t->error = t->error != 0 ? t->error : error;
    t->n_waiting = 0;
    complete_later(t, &t->sent);
    complete_later(t, &t->waiting);
}

/* --- Encrypting --- */

/* The message that announces the new key is sent before the next record. */
static bool renew_key(struct tls_sender *t)
{
    if (t->records < t->net->key_records || SSL_version(t->ssl) != TLS1_3_VERSION) {
        return true;
    }
    t->records = 0;
    metric_add(t->net->key_updates, 1);
    return SSL_key_update(t->ssl, SSL_KEY_UPDATE_REQUESTED) == 1;
}

static bool encrypt(struct tls_sender *t, const void *data, size_t n)
{
    size_t done = 0;
    bool ok = n == 0 || (renew_key(t) && SSL_write_ex(t->ssl, data, n, &done) == 1 && done == n);
    t->records += n > 0;
    return ok && bytes_error(&t->net->wire) == 0;
}

/* The last record of a write goes to the socket from OpenSSL's buffer, without a copy. */
static bool encrypt_last(struct tls_sender *t, const void *data, size_t n)
{
    t->is_last_record = true;
    bool ok = encrypt(t, data, n);
    t->is_last_record = false;
    return ok;
}

/* Takes at most one record's bytes of a request. Small pieces are gathered: each record has some 22
 * bytes of overhead. */
static bool encrypt_some(struct tls_sender *t, struct request *r, size_t *gathered)
{
    const struct iovec *iov = &r->iov[r->at];
    const uint8_t *from = (const uint8_t *)iov->iov_base + r->skip;
    size_t left = iov->iov_len - r->skip, room = TLS_RECORD_BYTES - *gathered;
    size_t n = left < room ? left : room;
    bool ok = true;
    if (*gathered == 0 && n == TLS_RECORD_BYTES) {
        ok = encrypt(t, from, n);
    } else if (n > 0) {
        memcpy(t->net->gathered + *gathered, from, n);
        *gathered += n;
    }
    if (*gathered == TLS_RECORD_BYTES) {
        ok = encrypt(t, t->net->gathered, *gathered);
        *gathered = 0;
    }
    t->n_waiting -= n;
    r->skip += n;
    if (r->skip == iov->iov_len) {
        r->at++;
        r->skip = 0;
    }
    return ok;
}

static bool encrypt_piece(struct tls_sender *t)
{
    size_t before = t->n_waiting, gathered = 0;
    bool ok = true;
    while (ok && !list_empty(&t->waiting) && before - t->n_waiting < TLS_PIECE_BYTES) {
        struct request *r = list_entry(t->waiting.next, struct request, link);
        if (r->at < r->n_iov) {
            ok = encrypt_some(t, r, &gathered);
        } else {
            list_remove(&r->link);
            list_push_back(&t->sent, &r->link);
        }
    }
    return ok && encrypt_last(t, t->net->gathered, gathered);
}

/* --- Sending --- */

static void pump(struct tls_sender *t)
{
    while (t->error == 0 && t->n_sending == 0 && !list_empty(&t->waiting)) {
        if (!encrypt_piece(t) || tls_flush(t) != 0) {
            bytes_reset(&t->net->wire); /* other streams use it next */
            fail(t, WEIR_ENOMEM);
        } else if (t->n_sending == 0) {
            complete_later(t, &t->sent);
        }
    }
}

static void on_piece_sent(struct env_send *send, int status)
{
    struct piece *p = container_of(send, struct piece, send);
    struct tls_sender *t = p->sender;
    free(p);
    t->n_sending--;
    if (status != 0) {
        fail(t, status);
    } else if (t->n_sending == 0) {
        complete_later(t, &t->sent);
        pump(t);
    }
}

/* Queues what follows the first `sent` bytes. */
static int queue_rest(struct tls_sender *t, const struct iovec iov[2], size_t sent)
{
    struct piece *p = malloc(sizeof(*p) + iov[0].iov_len + iov[1].iov_len - sent);
    if (p == NULL) {
        return WEIR_ENOMEM;
    }
    *p = (struct piece){.sender = t};
    struct iovec rest = {.iov_base = p->data};
    for (unsigned i = 0; i < 2; i++) {
        if (sent >= iov[i].iov_len) {
            sent -= iov[i].iov_len;
            continue;
        }
        size_t n = iov[i].iov_len - sent;
        memcpy(p->data + rest.iov_len, (const uint8_t *)iov[i].iov_base + sent, n);
        rest.iov_len += n;
        sent = 0;
    }
    t->n_sending++;
    env_stream_send(t->inner, &p->send, &rest, 1, on_piece_sent);
    return 0;
}

/* Sends `wire`, then these bytes, in one write. */
static int flush_with(struct tls_sender *t, const void *data, size_t n)
{
    struct bytes *wire = &t->net->wire;
    const struct iovec iov[2] = {{.iov_base = wire->data, .iov_len = wire->len},
                                 {.iov_base = (void *)(uintptr_t)data, .iov_len = n}};
    const size_t total = wire->len + n;
    int rv = bytes_error(wire);
    size_t sent = 0;
    if (rv == 0 && total > 0 && t->n_sending == 0) {
        unsigned first = wire->len == 0, end = n > 0 ? 2 : 1;
        ssize_t written = env_stream_try_send(t->inner, iov + first, end - first);
        sent = written > 0 ? (size_t)written : 0; /* errors come with the next request */
    }
    if (rv == 0 && sent < total) {
        rv = queue_rest(t, iov, sent);
    }
    bytes_reset(wire);
    return rv;
}

int tls_flush(struct tls_sender *t)
{
    return flush_with(t, NULL, 0);
}

bool tls_take_output(struct tls_sender *t, const void *data, size_t n)
{
    if (t->is_last_record) {
        return flush_with(t, data, n) == 0;
    }
    bytes_put(&t->net->wire, data, n);
    return true;
}

void tls_sender_init(struct tls_sender *t, struct tls_net *net, SSL *ssl)
{
    *t = (struct tls_sender){.net = net, .ssl = ssl};
    t->complete.data = t;
    list_init(&t->waiting);
    list_init(&t->sent);
    list_init(&t->due);
}

void tls_send(struct tls_sender *t, struct env_send *send, const struct iovec *iov, unsigned n_iov)
{
    struct request *r = (struct request *)(void *)send->impl;
    *r = (struct request){.send = send, .n_iov = n_iov};
    r->iov = n_iov <= OWN_IOV ? r->own : malloc(n_iov * sizeof(*iov));
    if (r->iov == NULL) {
        r->iov = r->own;
        r->n_iov = 0;
        t->error = WEIR_ENOMEM; /* a gap in the stream must not be sent over */
    }
    for (unsigned i = 0; i < r->n_iov; i++) {
        r->iov[i] = iov[i];
        t->n_waiting += iov[i].iov_len;
    }
    list_push_back(&t->waiting, &r->link);
    if (t->error != 0) {
        fail(t, t->error);
    }
    pump(t);
}

ssize_t tls_try_send(struct tls_sender *t, const struct iovec *iov, unsigned n_iov)
{
    size_t n = n_iov > 0 ? iov[0].iov_len : 0;
    if (t->error != 0) {
        return t->error;
    }
    if (tls_queued_bytes(t) > 0 || !list_empty(&t->waiting)) {
        return 0;
    }
    n = n < TLS_PIECE_BYTES ? n : TLS_PIECE_BYTES;
    const uint8_t *from = n > 0 ? iov[0].iov_base : NULL;
    size_t left = n;
    bool ok = true;
    for (; ok && left > TLS_RECORD_BYTES; left -= TLS_RECORD_BYTES, from += TLS_RECORD_BYTES) {
        ok = encrypt(t, from, TLS_RECORD_BYTES);
    }
    ok = ok && encrypt_last(t, from, left);
    if (!ok) {
        bytes_reset(&t->net->wire); /* other streams use it next */
        fail(t, WEIR_ENOMEM);
        return WEIR_ENOMEM;
    }
    return (ssize_t)n;
}

size_t tls_queued_bytes(const struct tls_sender *t)
{
    return t->n_waiting + env_stream_queued_bytes(t->inner);
}

void tls_sender_close(struct tls_sender *t)
{
    env_defer_cancel(&t->complete);
    complete(&t->complete); /* these were sent */
    fail(t, WEIR_ECLOSED);
    env_defer_cancel(&t->complete);
    complete(&t->complete);
}
