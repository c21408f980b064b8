#include "nodes/ingest/restream/sender.h"

#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include <curl/curl.h>

#include "media/rtmp/client.h"
#include "net/public_socket.h"

#define TURN_MS     50 /* frames of one turn share a write */
#define LAST_TURNS  40
#define WAIT_TURNS  60
#define THREADS_MAX 1024
#define BUFFER_MAX  (SENDER_QUEUE_MAX + 2 * RTMP_MESSAGE_MAX)

enum wish { WISH_RUN, WISH_UNPUBLISH, WISH_DROP };

struct sender {
    atomic_int owners; /* the caller and the thread */
    atomic_int wish;
    pthread_mutex_t lock; /* for the next four */
    struct sender_status status;
    struct bytes queue;
    uint32_t queue_ms; /* time stamp of its first message */
    uint32_t stream_id;
    /* The thread's own. */
    struct restream_target target;
    char ca[PATH_MAX];
    bool named, blocked, unpublished;
    CURL *curl;
    struct rtmp_client client;
    struct bytes sending; /* unchanged until all is sent: TLS repeats a write with the same bytes */
    size_t sent;
    uint64_t sent_bytes;
};

static atomic_uint n_threads;

static void release(struct sender *s)
{
    if (atomic_fetch_sub(&s->owners, 1) == 1) {
        pthread_mutex_destroy(&s->lock);
        bytes_close(&s->queue);
        bytes_close(&s->sending);
        free(s);
    }
}

/* --- The thread --- */

/* Checks the address that is really used: a name can resolve to another one each time. */
static curl_socket_t open_socket(void *data, curlsocktype purpose, struct curl_sockaddr *address)
{
    struct sender *s = data;
    (void)purpose;
    s->blocked = !s->named && !address_is_public(&address->addr);
    return s->blocked ? CURL_SOCKET_BAD
                      : plain_socket(address->family, address->socktype, address->protocol);
}

static int is_cancelled(void *data, curl_off_t to, curl_off_t now, curl_off_t up_to, curl_off_t up)
{
    struct sender *s = data;
    (void)to;
    (void)now;
    (void)up_to;
    (void)up;
    return atomic_load(&s->wish) != WISH_RUN;
}

/* libcurl resolves, connects and verifies the certificate. It sends no HTTP. */
static const char *dial(struct sender *s)
{
    char url[RESTREAM_HOST_MAX + 32];
    (void)snprintf(url, sizeof(url), "%s://%s:%u", s->target.tls ? "https" : "http", s->target.host,
                   s->target.port);
    curl_easy_setopt(s->curl, CURLOPT_URL, url);
    curl_easy_setopt(s->curl, CURLOPT_CONNECT_ONLY, 1L);
    curl_easy_setopt(s->curl, CURLOPT_SSL_ENABLE_ALPN, 0L);
    curl_easy_setopt(s->curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(s->curl, CURLOPT_PROXY, "");
    curl_easy_setopt(s->curl, CURLOPT_OPENSOCKETFUNCTION, open_socket);
    curl_easy_setopt(s->curl, CURLOPT_OPENSOCKETDATA, s);
    curl_easy_setopt(s->curl, CURLOPT_XFERINFOFUNCTION, is_cancelled);
    curl_easy_setopt(s->curl, CURLOPT_XFERINFODATA, s);
    curl_easy_setopt(s->curl, CURLOPT_NOPROGRESS, 0L);
    if (s->ca[0] != '\0') {
        curl_easy_setopt(s->curl, CURLOPT_CAINFO, s->ca);
    }
    switch (curl_easy_perform(s->curl)) {
    case CURLE_OK:
        return NULL;
    case CURLE_COULDNT_RESOLVE_HOST:
        return "unknown_host";
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
        return "certificate";
    case CURLE_SSL_CONNECT_ERROR:
        return "protocol";
    default:
        return s->blocked ? "private_address" : "unreachable";
    }
}

/* A limited amount per turn, so that a target can't keep a core busy. */
static const char *receive(struct sender *s)
{
    uint8_t data[RTMP_CLIENT_INPUT_MAX];
    for (unsigned i = 0; i < 8; i++) {
        size_t n = 0;
        CURLcode code = curl_easy_recv(s->curl, data, sizeof(data), &n);
        if (code == CURLE_AGAIN) {
            break;
        }
        if (code != CURLE_OK || n == 0) { /* many servers answer a wrong key this way */
            bool asked =
                s->client.state > RTMP_CLIENT_HANDSHAKE && s->client.state < RTMP_CLIENT_PUBLISHING;
            return asked ? "refused" : "closed";
        }
        int rc = rtmp_client_receive(&s->client, data, n);
        if (rc < 0) {
            return rc == WEIR_EAUTH ? "refused" : "protocol";
        }
    }
    return NULL;
}

/* Reports the status, and takes the queue when the last one is sent. */
static void exchange(struct sender *s, bool unpublish)
{
    bool idle = s->sent == s->sending.len;
    bool publishing = s->client.state == RTMP_CLIENT_PUBLISHING;
    pthread_mutex_lock(&s->lock);
    s->status.publishing = publishing;
    s->status.sent_bytes = s->sent_bytes;
    s->stream_id = s->client.stream_id;
    if (idle) {
        struct bytes spare = s->sending;
        s->sending = s->queue;
        s->queue = spare;
        bytes_reset(&s->queue);
    }
    pthread_mutex_unlock(&s->lock);
    if (!idle) {
        return;
    }
    if (unpublish && publishing && !s->unpublished) {
        rtmp_client_unpublish(&s->client);
        s->unpublished = true;
    }
    s->sent = 0;
    bytes_put(&s->sending, s->client.out.data, s->client.out.len);
    bytes_reset(&s->client.out);
}

static const char *transmit(struct sender *s)
{
    CURLcode code = bytes_error(&s->sending) == 0 ? CURLE_OK : CURLE_OUT_OF_MEMORY;
    while (code == CURLE_OK && s->sent < s->sending.len) {
        size_t n = 0;
        code = curl_easy_send(s->curl, s->sending.data + s->sent, s->sending.len - s->sent, &n);
        s->sent += code == CURLE_OK ? n : 0;
        s->sent_bytes += code == CURLE_OK ? n : 0;
    }
    return code == CURLE_OK || code == CURLE_AGAIN ? NULL : "closed";
}

static const char *converse(struct sender *s)
{
    struct pollfd writable = {.fd = -1, .events = POLLOUT};
    const char *problem = NULL;
    (void)curl_easy_getinfo(s->curl, CURLINFO_ACTIVESOCKET, &writable.fd);
    for (unsigned left = LAST_TURNS; problem == NULL && left > 0;) {
        int wish = atomic_load(&s->wish);
        if (wish == WISH_DROP ||
            (wish == WISH_UNPUBLISH && s->client.state != RTMP_CLIENT_PUBLISHING)) {
            break;
        }
        left -= wish == WISH_UNPUBLISH;
        exchange(s, wish == WISH_UNPUBLISH);
        problem = transmit(s);
        (void)poll(&writable, s->sent < s->sending.len ? 1 : 0, TURN_MS);
        const char *answer = receive(s); /* a refusal explains a failed write */
        problem = answer != NULL ? answer : problem;
    }
    return problem;
}

static void *run(void *data)
{
    struct sender *s = data;
    rtmp_client_init(&s->client, &s->target);
    s->curl = curl_easy_init();
    const char *problem = s->curl != NULL ? dial(s) : "unreachable";
    problem = problem != NULL ? problem : converse(s);
    pthread_mutex_lock(&s->lock);
    s->status.publishing = false;
    s->status.problem = problem;
    pthread_mutex_unlock(&s->lock);
    curl_easy_cleanup(s->curl);
    rtmp_client_close(&s->client);
    release(s);
    atomic_fetch_sub(&n_threads, 1);
    return NULL;
}

/* --- The caller --- */

int sender_new(const struct restream_target *target, const char *hosts, const char *ca,
               struct sender **ret_sender)
{
    pthread_t thread;
    bool possible =
        atomic_load(&n_threads) < THREADS_MAX && curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
    struct sender *s = possible ? calloc(1, sizeof(*s)) : NULL;
    if (s == NULL) {
        return WEIR_ENOMEM;
    }
    s->target = *target;
    s->named = restream_target_is_named(target, hosts);
    (void)snprintf(s->ca, sizeof(s->ca), "%s", ca);
    bytes_init(&s->queue, BUFFER_MAX);
    bytes_init(&s->sending, BUFFER_MAX);
    pthread_mutex_init(&s->lock, NULL);
    atomic_store(&s->owners, 2);
    atomic_fetch_add(&n_threads, 1);
    if (pthread_create(&thread, NULL, run, s) != 0) {
        atomic_fetch_sub(&n_threads, 1);
        atomic_store(&s->owners, 1);
        release(s);
        return WEIR_ENOMEM;
    }
    pthread_detach(thread);
    *ret_sender = s;
    return 0;
}

struct sender_status sender_status(struct sender *s)
{
    pthread_mutex_lock(&s->lock);
    struct sender_status status = s->status;
    pthread_mutex_unlock(&s->lock);
    return status;
}

bool sender_put(struct sender *s, const struct rtmp_message *m)
{
    struct rtmp_message own = *m;
    pthread_mutex_lock(&s->lock);
    s->queue_ms = s->queue.len == 0 ? m->timestamp_ms : s->queue_ms;
    bool room = s->status.publishing && s->queue.len < SENDER_QUEUE_MAX &&
                (int32_t)(m->timestamp_ms - s->queue_ms) < SENDER_QUEUE_MS;
    if (room) {
        own.stream_id = s->stream_id;
        rtmp_client_put(&s->queue, &own);
    }
    pthread_mutex_unlock(&s->lock);
    return room;
}

void sender_free(struct sender *s, bool unpublish)
{
    if (s != NULL) {
        atomic_store(&s->wish, unpublish ? WISH_UNPUBLISH : WISH_DROP);
        release(s);
    }
}

void senders_wait(void)
{
    for (unsigned i = 0; i < WAIT_TURNS && atomic_load(&n_threads) > 0; i++) {
        (void)poll(NULL, 0, TURN_MS);
    }
}
