#include "net/tls.h"

#include <assert.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>

#include "base/admission.h"
#include "base/descriptors.h"
#include "base/logging.h"
#include "base/system/socket_options.h"
#include "base/text/strbuf.h"
#include "base/timing/timing.h"
#include "net/tls_priv.h"

#define COMPLAIN_NS    1000000000ull
#define WIRE_BYTES_MAX (1u << 20)
#define REST_BYTES_MAX (1u << 20)

struct listener {
    struct env_listener base;
    struct env_listener *inner;
    env_accept_cb cb;
    struct list handshakes; /* struct stream.link */
    struct admission admission;
    bool (*admits_guests)(void *data); /* NULL: never */
    tls_failure_cb on_failure;         /* may be NULL */
};

struct stream {
    struct env_stream base;
    struct env_stream *inner;
    SSL *ssl;
    struct tls_sender sender;
    const uint8_t *raw; /* received bytes that OpenSSL has not read yet, borrowed */
    size_t n_raw;
    struct bytes rest;         /* the same, while nobody reads */
    struct listener *listener; /* accepted, with an unfinished handshake */
    struct list link;
    struct admission_entry admission_entry;
    struct env_timer timer; /* of the handshake */
    env_connect_cb connect_cb;
    env_read_cb read_cb;
    struct env_defer more; /* decrypted data is waiting for a reader */
    bool open, reading, ended, closing;
    enum { GREETING_NONE, GREETING_TLS, GREETING_OTHER } greeting; /* the peer's first byte */
    env_close_cb close_cb;
    void *close_data;
};

static struct tls_net *net_of(struct env *env)
{
    return container_of(env, struct tls_net, base);
}

static struct stream *stream_of(const struct env_stream *s)
{
    return container_of((struct env_stream *)(uintptr_t)s, struct stream, base);
}

/* --- What OpenSSL reads and writes --- */

static int bio_write(BIO *bio, const char *data, size_t n, size_t *ret_n)
{
    struct stream *s = BIO_get_data(bio);
    if (!tls_take_output(&s->sender, data, n)) {
        return 0;
    }
    *ret_n = n;
    return 1;
}

static int bio_read(BIO *bio, char *out, size_t size, size_t *ret_n)
{
    struct stream *s = BIO_get_data(bio);
    size_t n = s->n_raw < size ? s->n_raw : size;
    BIO_clear_retry_flags(bio);
    if (n == 0) {
        BIO_set_retry_read(bio);
        return 0;
    }
    memcpy(out, s->raw, n);
    s->raw += n;
    s->n_raw -= n;
    *ret_n = n;
    return 1;
}

static long bio_ctrl(BIO *bio, int command, long number, void *data)
{
    (void)bio;
    (void)number;
    (void)data;
    return command == BIO_CTRL_FLUSH;
}

static BIO *bio_new(struct stream *s)
{
    static BIO_METHOD *method; /* for the life of the process */
    if (method == NULL) {
        method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "stream");
        if (method == NULL) {
            return NULL;
        }
        (void)BIO_meth_set_write_ex(method, bio_write);
        (void)BIO_meth_set_read_ex(method, bio_read);
        (void)BIO_meth_set_ctrl(method, bio_ctrl);
    }
    BIO *bio = BIO_new(method);
    if (bio != NULL) {
        BIO_set_data(bio, s);
        BIO_set_init(bio, 1);
    }
    return bio;
}

/* --- Streams --- */

static void stream_free(struct stream *s)
{
    env_timer_close(&s->timer);
    env_defer_cancel(&s->more);
    SSL_free(s->ssl);
    bytes_close(&s->rest);
    free(s);
}

static void on_inner_closed(void *data)
{
    struct stream *s = data;
    env_close_cb cb = s->close_cb;
    void *cb_data = s->close_data;
    tls_sender_close(&s->sender);
    stream_free(s);
    if (cb != NULL) {
        cb(cb_data);
    }
}

static void leave_listener(struct stream *s)
{
    if (s->listener != NULL) {
        list_remove(&s->link);
        admission_leave(&s->listener->admission, &s->admission_entry);
        s->listener = NULL;
    }
}

static void tls_stream_close(struct env_stream *stream, env_close_cb cb, void *data)
{
    struct stream *s = stream_of(stream);
    assert(!s->closing);
    s->closing = true;
    s->close_cb = cb;
    s->close_data = data;
    leave_listener(s);
    env_timer_close(&s->timer);
    env_defer_cancel(&s->more);
    if (s->open && tls_queued_bytes(&s->sender) == 0) {
        (void)SSL_shutdown(s->ssl);
        (void)tls_flush(&s->sender);
        ERR_clear_error();
    }
    env_stream_close(s->inner, on_inner_closed, s);
}

static struct stream *stream_new(struct tls_net *net)
{
    struct stream *s = calloc(1, sizeof(*s));
    if (s == NULL || env_timer_init(net->inner, &s->timer) != 0) {
        free(s);
        return NULL;
    }
    s->base.env = &net->base;
    s->timer.data = s->more.data = s;
    bytes_init(&s->rest, REST_BYTES_MAX);
    s->ssl = SSL_new(net->ctx);
    BIO *bio = s->ssl != NULL ? bio_new(s) : NULL;
    if (bio == NULL) {
        stream_free(s);
        return NULL;
    }
    SSL_set_bio(s->ssl, bio, bio);
    tls_sender_init(&s->sender, net, s->ssl);
    return s;
}

/* --- Sending --- */

static void tls_stream_send(struct env_stream *stream, struct env_send *send,
                            const struct iovec *iov, unsigned n_iov)
{
    struct stream *s = stream_of(stream);
    if ((s->closing || !s->open) && s->sender.error == 0) {
        s->sender.error = WEIR_ECLOSED;
    }
    tls_send(&s->sender, send, iov, n_iov);
}

static ssize_t tls_stream_try_send(struct env_stream *stream, const struct iovec *iov,
                                   unsigned n_iov)
{
    struct stream *s = stream_of(stream);
    return s->closing || !s->open ? WEIR_ECLOSED : tls_try_send(&s->sender, iov, n_iov);
}

static size_t tls_stream_queued_bytes(const struct env_stream *stream)
{
    return tls_queued_bytes(&stream_of(stream)->sender);
}

/* --- Reading --- */

static void end(struct stream *s, int status)
{
    s->ended = true;
    s->reading = false;
    env_stream_read_stop(s->inner);
    s->read_cb(&s->base, NULL, 0, status);
}

/* Passes on decrypted data while the reader wants it. */
static void deliver(struct stream *s)
{
    struct tls_net *net = net_of(s->base.env);
    if (!s->reading || s->closing) {
        return;
    }
    do {
        size_t n = 0;
        struct iovec room = env_stream_room(&s->base, net->in, sizeof(net->in));
        int rv = SSL_read_ex(s->ssl, room.iov_base, room.iov_len, &n);
        int why = rv == 1 ? SSL_ERROR_NONE : SSL_get_error(s->ssl, 0);
        (void)tls_flush(&s->sender); /* an answer to a new key; failures show at the next request */
        if (why == SSL_ERROR_NONE) {
            s->read_cb(&s->base, room.iov_base, n, 0);
            continue;
        }
        if (why == SSL_ERROR_WANT_READ) {
            return;
        }
        if (why != SSL_ERROR_ZERO_RETURN) {
            log_event(net->ca != NULL ? LOG_WARN : LOG_DEBUG, "tls_failed", "peer=%s reason=\"%s\"",
                      s->base.peer, tls_error_text());
        }
        end(s, why == SSL_ERROR_ZERO_RETURN ? WEIR_ECLOSED : WEIR_EPROTO);
        return;
    } while (s->reading && !s->closing && (s->n_raw > 0 || SSL_has_pending(s->ssl) == 1));
}

/* Runs `step` with the bytes that are waiting and these; keeps what it leaves. */
static int with_input(struct stream *s, const uint8_t *data, size_t n,
                      void (*step)(struct stream *s))
{
    bool kept = s->rest.len > 0;
    if (kept) {
        bytes_put(&s->rest, data, n);
        if (bytes_error(&s->rest) != 0) {
            return bytes_error(&s->rest);
        }
    }
    s->raw = kept ? s->rest.data : data;
    s->n_raw = kept ? s->rest.len : n;
    step(s);
    size_t left = s->n_raw;
    s->n_raw = 0;
    if (kept) {
        bytes_consume(&s->rest, s->rest.len - left);
    } else if (left > 0) {
        bytes_put(&s->rest, s->raw, left);
    }
    if (left == 0) {
        bytes_close(&s->rest);
    }
    return bytes_error(&s->rest);
}

static void on_inner_read(struct env_stream *inner, const uint8_t *data, size_t n, int status);

static void on_more(struct env_defer *defer)
{
    struct stream *s = defer->data;
    (void)with_input(s, NULL, 0, deliver);
    if (s->reading && !s->closing && !s->ended) {
        env_stream_read_start(s->inner, on_inner_read);
    }
}

static void tls_stream_read_start(struct env_stream *stream, env_read_cb cb)
{
    struct stream *s = stream_of(stream);
    s->read_cb = cb;
    if (s->closing || s->ended) {
        return;
    }
    s->reading = true;
    if (s->rest.len == 0) { /* else it would grow each time that the reader stops and starts */
        env_stream_read_start(s->inner, on_inner_read);
    }
    env_defer(net_of(s->base.env)->inner, &s->more, on_more);
}

static void tls_stream_read_stop(struct env_stream *stream)
{
    struct stream *s = stream_of(stream);
    s->reading = false;
    if (!s->closing) {
        env_stream_read_stop(s->inner);
    }
}

/* --- The handshake --- */

static void report_failure(const struct stream *s, const char *reason)
{
    const struct listener *l = s->listener;
    char text[ERROR_TEXT_MAX];
    if (l->on_failure == NULL || s->greeting == GREETING_NONE) {
        return;
    }
    if (s->greeting == GREETING_OTHER) {
        reason = "the client does not use TLS";
    } else if (s->ended) {
        reason = "the client has left; it may refuse the certificate";
    } else if ((SSL_get_shutdown(s->ssl) & SSL_RECEIVED_SHUTDOWN) != 0) { /* it sent an alert */
        (void)str_shorten(text, sizeof(text), "the client refuses the certificate or settings: %s",
                          reason);
        reason = text;
    }
    l->on_failure(env_listener_data(&l->base), s->base.peer, reason);
}

static void refuse(struct stream *s, const char *reason)
{
    struct tls_net *net = net_of(s->base.env);
    uint64_t now = env_now_ns(net->inner);
    /* Anybody may knock at a public port. */
    bool warn = net->ca != NULL && log_throttle_pass(&net->complaints, now, COMPLAIN_NS);
    log_event(warn ? LOG_WARN : LOG_DEBUG, "tls_handshake_failed", "peer=%s reason=\"%s\"",
              s->base.peer, reason);
    env_timer_stop(&s->timer);
    env_stream_read_stop(s->inner);
    if (s->listener != NULL) {
        report_failure(s, reason);
        tls_stream_close(&s->base, NULL, NULL);
        return;
    }
    /* A dying server, or its proxy, closes without a byte. It has not refused this client. */
    int status = s->ended && s->greeting == GREETING_NONE ? WEIR_ECLOSED : WEIR_EAUTH;
    s->ended = true;
    env_connect_cb cb = s->connect_cb;
    s->connect_cb = NULL;
    cb(&s->base, status);
}

static void established(struct stream *s)
{
    env_timer_close(&s->timer);
    s->open = true;
    /* The new owner starts reading. */
    env_stream_read_stop(s->inner);
    if (s->listener != NULL) {
        struct listener *l = s->listener;
        leave_listener(s);
        l->cb(&l->base, &s->base);
    } else {
        env_connect_cb cb = s->connect_cb;
        s->connect_cb = NULL;
        cb(&s->base, 0);
    }
}

static const char *handshake_reason(struct stream *s)
{
    long verify = SSL_get_verify_result(s->ssl);
    const char *text = tls_error_text();
    return verify != X509_V_OK ? X509_verify_cert_error_string(verify) : text;
}

static void handshake(struct stream *s)
{
    int rv = SSL_do_handshake(s->ssl);
    int why = SSL_get_error(s->ssl, rv);
    if (tls_flush(&s->sender) != 0) { /* the peer should get an alert, too */
        refuse(s, "out of memory");
    } else if (rv == 1) {
        established(s);
    } else if (why != SSL_ERROR_WANT_READ) {
        refuse(s, handshake_reason(s));
    }
}

static void on_timeout(struct env_timer *timer)
{
    refuse(timer->data, "timed out");
}

static void on_inner_read(struct env_stream *inner, const uint8_t *data, size_t n, int status)
{
    struct stream *s = env_stream_data(inner);
    bool was_open = s->open, has_left = status != 0;
    if (s->greeting == GREETING_NONE && n > 0) {
        s->greeting = data[0] == SSL3_RT_HANDSHAKE ? GREETING_TLS : GREETING_OTHER;
    }
    if (status == 0) {
        status = with_input(s, data, n, was_open ? deliver : handshake);
    }
    if (status == 0 || s->closing) {
        return;
    }
    if (!was_open) {
        s->ended = has_left;
        refuse(s, error_name(status));
    } else if (s->reading) {
        end(s, status);
    }
}

static void begin(struct stream *s)
{
    env_timer_start(&s->timer, timing_us(TIMING_HANDSHAKE), on_timeout);
    env_stream_read_start(s->inner, on_inner_read);
    handshake(s);
}

/* --- Listening --- */

static void on_evicted(struct admission_entry *entry)
{
    tls_stream_close(&container_of(entry, struct stream, admission_entry)->base, NULL, NULL);
}

static void on_accept(struct env_listener *inner, struct env_stream *stream)
{
    struct listener *l = env_listener_data(inner);
    struct stream *s = stream_new(net_of(l->base.env));
    if (s == NULL || !admission_enter(&l->admission, &s->admission_entry, env_stream_peer(stream),
                                      env_stream_descriptor(stream), on_evicted)) {
        if (s != NULL) {
            stream_free(s);
        }
        env_stream_close(stream, NULL, NULL);
        return;
    }
    s->base.descriptor = env_stream_descriptor(stream);
    s->inner = s->sender.inner = stream;
    s->listener = l;
    list_push_back(&l->handshakes, &s->link);
    memcpy(s->base.peer, env_stream_peer(stream), sizeof(s->base.peer));
    env_stream_set_data(stream, s);
    if (l->admits_guests != NULL && l->admits_guests(env_listener_data(&l->base))) {
        SSL_set_verify(s->ssl, SSL_VERIFY_PEER, NULL);
    }
    SSL_set_accept_state(s->ssl);
    begin(s);
}

static int tls_listen(struct env *env, const char *host, uint16_t port, env_accept_cb cb,
                      void *data, struct env_listener **ret_listener, struct error *err)
{
    struct listener *l = calloc(1, sizeof(*l));
    if (l == NULL) {
        return error_set(err, WEIR_ENOMEM, "listen: out of memory");
    }
    l->base = (struct env_listener){.env = env, .data = data};
    l->cb = cb;
    bool is_public = net_of(env)->ca == NULL;
    const struct admission_options rules = {
        .port = is_public ? "https" : "tls",
        .max = is_public ? TLS_PUBLIC_HANDSHAKES_MAX : TLS_HANDSHAKES_MAX,
        .descriptors_max = descriptors_share(is_public ? DESCRIPTORS_HTTP : DESCRIPTORS_LOG)};
    admission_init(&l->admission, net_of(env)->inner, &rules);
    list_init(&l->handshakes);
    int rv = env_listen(net_of(env)->inner, host, port, on_accept, l, &l->inner, err);
    if (rv != 0) {
        free(l);
        return rv;
    }
    l->base.port = env_listener_port(l->inner);
    *ret_listener = &l->base;
    return 0;
}

static void tls_listener_close(struct env_listener *listener)
{
    struct listener *l = container_of(listener, struct listener, base);
    while (!list_empty(&l->handshakes)) {
        struct stream *s = list_entry(l->handshakes.next, struct stream, link);
        tls_stream_close(&s->base, NULL, NULL); /* removes it from the list */
    }
    env_listener_close(l->inner);
    free(l);
}

/* --- Connecting --- */

static void on_connected(struct env_stream *inner, int status)
{
    struct stream *s = env_stream_data(inner);
    if (status != 0) {
        s->ended = true;
        env_connect_cb cb = s->connect_cb;
        s->connect_cb = NULL;
        cb(&s->base, status);
        return;
    }
    begin(s);
}

/* The certificate must name the dialled host. */
static bool expect_host(struct stream *s, const char *host)
{
    X509_VERIFY_PARAM *param = SSL_get0_param(s->ssl);
    SSL_set_connect_state(s->ssl);
    return X509_VERIFY_PARAM_set1_ip_asc(param, host) == 1 ||
           (SSL_set1_host(s->ssl, host) == 1 && SSL_set_tlsext_host_name(s->ssl, host) == 1);
}

static int connect_with(__typeof__(env_connect) *connect_inner, struct env *env, const char *host,
                        uint16_t port, env_connect_cb cb, void *data,
                        struct env_stream **ret_stream, struct error *err)
{
    struct tls_net *net = net_of(env);
    struct stream *s = stream_new(net);
    int rv = s == NULL || !expect_host(s, host)
                 ? error_set(err, WEIR_ENOMEM, "connect: out of memory")
                 : connect_inner(net->inner, host, port, on_connected, s, &s->inner, err);
    ERR_clear_error();
    if (rv != 0) {
        if (s != NULL) {
            stream_free(s);
        }
        return rv;
    }
    s->sender.inner = s->inner;
    s->base.data = data;
    s->connect_cb = cb;
    memcpy(s->base.peer, env_stream_peer(s->inner), sizeof(s->base.peer));
    *ret_stream = &s->base;
    return 0;
}

static int tls_connect(struct env *env, const char *host, uint16_t port, env_connect_cb cb,
                       void *data, struct env_stream **ret_stream, struct error *err)
{
    return connect_with(env_connect, env, host, port, cb, data, ret_stream, err);
}

static int tls_connect_with_small_packets(struct env *env, const char *host, uint16_t port,
                                          env_connect_cb cb, void *data,
                                          struct env_stream **ret_stream, struct error *err)
{
    return connect_with(env_connect_with_small_packets, env, host, port, cb, data, ret_stream, err);
}

static int tls_send_small_packets(struct env_stream *stream)
{
    return env_stream_send_small_packets(stream_of(stream)->inner);
}

static int tls_detach_fd(struct env_stream *stream)
{
    (void)stream; /* an encrypted stream is more than its descriptor */
    return -1;
}

static const struct env_ops ops = {
    .listen = tls_listen,
    .listener_close = tls_listener_close,
    .connect = tls_connect,
    .connect_with_small_packets = tls_connect_with_small_packets,
    .stream_send_small_packets = tls_send_small_packets,
    .stream_read_start = tls_stream_read_start,
    .stream_read_stop = tls_stream_read_stop,
    .stream_send = tls_stream_send,
    .stream_try_send = tls_stream_try_send,
    .stream_queued_bytes = tls_stream_queued_bytes,
    .stream_close = tls_stream_close,
    .stream_detach_fd = tls_detach_fd,
};

static struct tls_net *net_new(struct env *env)
{
    struct tls_net *net = calloc(1, sizeof(*net));
    if (net != NULL) {
        *net =
            (struct tls_net){.base = {.ops = &ops, .is_encrypted = true},
                             .inner = env,
                             .key_records = TLS_KEY_RECORDS,
                             .key_updates = metric_counter("weir_tls_key_updates_total", "",
                                                           "TLS key updates on open connections.")};
        bytes_init(&net->wire, WIRE_BYTES_MAX);
    }
    return net;
}

int tls_net_new(struct env *env, const struct tls_files *files, struct tls_net **ret_net,
                struct error *err)
{
    struct tls_net *net = net_new(env);
    if (net == NULL) {
        return error_set(err, WEIR_ENOMEM, "tls: out of memory");
    }
    net->ca = files->ca != NULL ? strdup(files->ca) : NULL;
    net->cert = strdup(files->cert);
    net->key = strdup(files->key);
    int rv = (net->ca == NULL) != (files->ca == NULL) || net->cert == NULL || net->key == NULL
                 ? error_set(err, WEIR_ENOMEM, "tls: out of memory")
                 : tls_context_new(files, &net->ctx, err);
    if (rv != 0) {
        tls_net_free(net);
        return rv;
    }
    *ret_net = net;
    return 0;
}

int tls_net_new_client(struct env *env, const char *ca, struct tls_net **ret_net, struct error *err)
{
    struct tls_net *net = net_new(env);
    int rv = net == NULL ? error_set(err, WEIR_ENOMEM, "tls: out of memory")
                         : tls_context_new_client(ca, &net->ctx, err);
    if (rv != 0) {
        tls_net_free(net);
        return rv;
    }
    *ret_net = net;
    return 0;
}

int tls_net_reload(struct tls_net *net, struct error *err)
{
    const struct tls_files files = {net->ca, net->cert, net->key};
    SSL_CTX *ctx = NULL;
    int rv = tls_context_new(&files, &ctx, err);
    if (rv == 0) {
        SSL_CTX_free(net->ctx); /* streams keep it while they need it */
        net->ctx = ctx;
    }
    return rv;
}

int tls_net_use(struct tls_net *net, const struct tls_files *files, struct error *err)
{
    char *cert = strdup(files->cert), *key = strdup(files->key), *old[] = {net->cert, net->key};
    int rv = cert != NULL && key != NULL ? 0 : error_set(err, WEIR_ENOMEM, "tls: out of memory");
    if (rv == 0) {
        net->cert = cert;
        net->key = key;
        rv = tls_net_reload(net, err);
    }
    if (rv != 0) {
        net->cert = old[0];
        net->key = old[1];
    }
    free(rv == 0 ? old[0] : cert);
    free(rv == 0 ? old[1] : key);
    return rv;
}

int tls_net_suits(const struct tls_net *net, const char *host, struct error *err)
{
    STACK_OF(X509) *chain = NULL;
    X509_STORE_CTX *ctx = X509_STORE_CTX_new();
    (void)SSL_CTX_get0_chain_certs(net->ctx, &chain);
    if (ctx == NULL ||
        X509_STORE_CTX_init(ctx, SSL_CTX_get_cert_store(net->ctx),
                            SSL_CTX_get0_certificate(net->ctx), chain) != 1 ||
        X509_STORE_CTX_set_default(ctx, "ssl_server") != 1) {
        X509_STORE_CTX_free(ctx);
        ERR_clear_error();
        return error_set(err, WEIR_ENOMEM, "tls: out of memory");
    }
    X509_VERIFY_PARAM *param = X509_STORE_CTX_get0_param(ctx);
    if (X509_VERIFY_PARAM_set1_ip_asc(param, host) != 1) {
        (void)X509_VERIFY_PARAM_set1_host(param, host, 0);
    }
    int rv = X509_verify_cert(ctx) == 1
                 ? 0
                 : error_set(err, WEIR_ECONFIG,
                             "tls.cert %.150s: other nodes will refuse it for %.80s: %s", net->cert,
                             host, X509_verify_cert_error_string(X509_STORE_CTX_get_error(ctx)));
    X509_STORE_CTX_free(ctx);
    ERR_clear_error();
    return rv;
}

bool tls_net_names(const struct tls_net *net, const char *host)
{
    X509 *cert = SSL_CTX_get0_certificate(net->ctx);
    return X509_check_ip_asc(cert, host, 0) == 1 || X509_check_host(cert, host, 0, 0, NULL) == 1;
}

bool tls_net_is_self_signed(const struct tls_net *net)
{
    return X509_self_signed(SSL_CTX_get0_certificate(net->ctx), 0) == 1;
}

void tls_net_set_key_records(struct tls_net *net, uint32_t n)
{
    net->key_records = n;
}

void tls_net_free(struct tls_net *net)
{
    if (net != NULL) {
        SSL_CTX_free(net->ctx);
        bytes_close(&net->wire);
        free(net->ca);
        free(net->cert);
        free(net->key);
        free(net);
    }
}

struct env *tls_net_env(struct tls_net *net)
{
    return &net->base;
}

const struct tls_net *tls_net_of(struct env *env)
{
    return net_of(env);
}

void tls_listener_admit_guests(struct env_listener *listener, bool (*admits)(void *data))
{
    if (listener->env->ops == &ops && net_of(listener->env)->ca != NULL) {
        container_of(listener, struct listener, base)->admits_guests = admits;
    }
}

void tls_listener_on_failure(struct env_listener *listener, tls_failure_cb cb)
{
    if (listener->env->ops == &ops) {
        container_of(listener, struct listener, base)->on_failure = cb;
    }
}

bool tls_stream_is_guest(const struct env_stream *stream)
{
    return stream->env->ops == &ops && SSL_get0_peer_certificate(stream_of(stream)->ssl) == NULL;
}
