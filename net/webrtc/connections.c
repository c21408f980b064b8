#include "net/webrtc/connections.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "base/address.h"
#include "base/admission.h"
#include "base/metrics.h"
#include "base/system/map_key.h"
#include "base/system/socket_address.h"
#include "net/webrtc/framing.h"

#define LISTENER_ID  0
#define READY_MAX    16   /* sockets at a time */
#define ACCEPTS_MAX  32   /* the same: too few to evict one that has not been read yet */
#define WORK_BYTES   1024 /* cost as much as a datagram */
#define READ_BYTES   (64U << 10)
#define QUEUE_BYTES  (16U << 10)
#define UNSENT_BYTES (16 << 10) /* the kernel takes no more while so many wait in it */
#define SWEEP_US     250000

struct connection {
    struct map_link link;
    uint32_t id;
    struct connections *all;
    int fd;
    struct datagram_path path;
    int64_t until_us;
    struct admission_entry trial;
    unsigned n_trial_datagrams;
    struct list unflushed; /* linked while its queue has bytes */
    struct frame_queue queue;
    struct deframer deframer;
};

struct connections {
    int listener_fd, epoll_fd;
    struct map by_id;
    uint32_t last_id;
    struct admission on_trial;
    struct list unflushed;
    int64_t next_sweep_us;
    uint64_t n_dropped;
    uint8_t input[READ_BYTES];
};

static struct connection *find(const struct connections *c, uint32_t id)
{
    return MAP_GET_KEY(&c->by_id, id, struct connection, id);
}

static void connection_close(struct connection *k)
{
    admission_leave(&k->all->on_trial, &k->trial);
    map_remove(&k->all->by_id, &k->link);
    list_remove(&k->unflushed);
    frame_queue_close(&k->queue);
    (void)close(k->fd);
    free(k);
}

static bool watch(const struct connections *c, int fd, uint32_t id)
{
    struct epoll_event event = {.events = EPOLLIN, .data.u32 = id};
    return epoll_ctl(c->epoll_fd, EPOLL_CTL_ADD, fd, &event) == 0;
}

/* --- Accepting --- */

static void on_evicted(struct admission_entry *entry)
{
    connection_close(container_of(entry, struct connection, trial));
}

static bool admit(struct connection *k)
{
    char host[INET6_ADDRSTRLEN];
    socket_address_host((const struct sockaddr *)&k->path.peer, host);
    return admission_enter(&k->all->on_trial, &k->trial,
                           ADDRESS_TEXT(host, ntohs(k->path.peer.v4.sin_port)), (uint32_t)k->fd,
                           on_evicted);
}

/* False: none waits. */
static bool accept_one(struct connections *c, int64_t now_us)
{
    struct datagram_path path = {0};
    socklen_t len = sizeof(path.peer);
    int fd = accept4(c->listener_fd, (struct sockaddr *)&path.peer, &len, SOCK_NONBLOCK);
    if (fd < 0) {
        return false;
    }
    struct connection *k = malloc(sizeof(*k));
    if (k == NULL) {
        (void)close(fd);
        return true;
    }
    do {
        path.connection = ++c->last_id;
    } while (path.connection == LISTENER_ID || find(c, path.connection) != NULL);
    *k = (struct connection){.id = path.connection, .all = c, .fd = fd, .path = path};
    k->until_us = now_us + CONNECTION_TRIAL_US;
    list_init(&k->unflushed);
    frame_queue_init(&k->queue, QUEUE_BYTES);
    map_add(&c->by_id, &k->link, map_hash(&k->id, sizeof(k->id)));
    if (!admit(k) || !watch(c, fd, k->id)) {
        connection_close(k);
    }
    return true;
}

static unsigned accept_some(struct connections *c, int64_t now_us)
{
    unsigned n = 0;
    while (n < ACCEPTS_MAX && accept_one(c, now_us)) {
        n++;
    }
    return n;
}

/* --- Reading --- */

struct round {
    int64_t now_us;
    datagram_cb cb;
    void *data;
    unsigned work;
};

static bool is_on_trial(const struct connection *k)
{
    return k->trial.address != NULL;
}

/* False: it has ended, speaks another protocol, or has used up its trial. */
static bool read_connection(struct connection *k, struct round *round)
{
    struct cursor input;
    ssize_t n = read(k->fd, k->all->input, is_on_trial(k) ? DATAGRAM_MAX : READ_BYTES);
    if (n <= 0) {
        return n < 0 && errno == EAGAIN;
    }
    round->work += (unsigned)n / WORK_BYTES;
    cursor_init(&input, k->all->input, (size_t)n);
    int len = 0;
    for (unsigned i = 0; (len = deframer_next(&k->deframer, &input)) > 0; i++) {
        if (is_on_trial(k) && ++k->n_trial_datagrams > CONNECTION_TRIAL_DATAGRAMS) {
            return false;
        }
        round->work++;
        if (i < CONNECTION_READ_DATAGRAMS) {
            round->cb(round->data, &(struct datagram){k->path, round->now_us, k->deframer.datagram,
                                                      (size_t)len});
        }
    }
    return len == 0;
}

static void close_expired(struct connections *c, int64_t now_us)
{
    if (now_us < c->next_sweep_us) {
        return;
    }
    c->next_sweep_us = now_us + SWEEP_US;
    MAP_FOREACH(it, &c->by_id)
    {
        struct connection *k = container_of(it, struct connection, link);
        if (k->until_us <= now_us) {
            connection_close(k);
        }
    }
}

/* The kernel puts the sockets that it has named behind the others. False: no more are ready. */
static bool serve_ready(struct connections *c, struct round *round)
{
    struct epoll_event ready[READY_MAX];
    int n = epoll_pwait(c->epoll_fd, ready, READY_MAX, 0, NULL);
    for (int i = 0; i < n; i++) {
        struct connection *k = find(c, ready[i].data.u32);
        round->work++;
        if (ready[i].data.u32 == LISTENER_ID) {
            round->work += accept_some(c, round->now_us);
        } else if (k != NULL && !read_connection(k, round)) {
            connection_close(k);
        }
    }
    return n == READY_MAX;
}

unsigned connections_read(struct connections *c, unsigned max, int64_t now_us, datagram_cb cb,
                          void *data)
{
    struct round round = {.now_us = now_us, .cb = cb, .data = data};
    bool has_more = true;
    close_expired(c, now_us);
    while (has_more && round.work < max) {
        has_more = serve_ready(c, &round);
    }
    return round.work;
}

/* --- Writing --- */

/* Without MSG_EOR, the kernel would append to its last buffer regardless of UNSENT_BYTES. A broken
 * connection shows at its next read. */
static void flush(struct connection *k)
{
    struct iovec vector = {k->queue.bytes.data, k->queue.bytes.len};
    const struct msghdr header = {.msg_iov = &vector, .msg_iovlen = 1};
    ssize_t n = sendmsg(k->fd, &header, MSG_DONTWAIT | MSG_NOSIGNAL | MSG_EOR);
    k->all->n_dropped += frame_queue_written(&k->queue, n > 0 ? (size_t)n : 0);
    if (k->queue.bytes.len == 0) {
        list_remove(&k->unflushed);
    }
}

void connections_send(struct connections *c, uint32_t id, const void *datagram, size_t len)
{
    struct connection *k = find(c, id);
    if (k == NULL || len > DATAGRAM_MAX) {
        return;
    }
    if (k->queue.bytes.len + FRAMING_HEADER_SIZE + len > QUEUE_BYTES) {
        flush(k);
    }
    if (!frame_queue_put(&k->queue, datagram, len)) {
        c->n_dropped++;
    } else if (list_empty(&k->unflushed)) {
        list_push_back(&c->unflushed, &k->unflushed);
    }
}

void connections_flush(struct connections *c)
{
    LIST_FOREACH_SAFE(it, next, &c->unflushed)
    {
        flush(list_entry(it, struct connection, unflushed));
    }
}

bool connections_keep(struct connections *c, uint32_t id, int64_t until_us)
{
    struct connection *k = find(c, id);
    if (k != NULL) {
        admission_leave(&c->on_trial, &k->trial);
        k->until_us = until_us;
    }
    return k != NULL;
}

/* --- All connections --- */

struct connections *connections_new(int listener_fd, unsigned descriptors_max)
{
    const struct admission_options limits = {.port = "whip",
                                             .max = CONNECTIONS_ON_TRIAL_MAX,
                                             .per_address_max = CONNECTIONS_OF_ADDRESS_MAX,
                                             .descriptors_max = descriptors_max};
    const int on = 1;
    const int unsent_bytes = UNSENT_BYTES;
    struct connections *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        return NULL;
    }
    c->listener_fd = listener_fd;
    list_init(&c->unflushed);
    admission_init(&c->on_trial, NULL, &limits);
    /* Connections inherit these. */
    (void)setsockopt(listener_fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    (void)setsockopt(listener_fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent_bytes,
                     sizeof(unsent_bytes));
    c->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    if (c->epoll_fd < 0 || !watch(c, listener_fd, LISTENER_ID)) {
        connections_free(c);
        return NULL;
    }
    return c;
}

void connections_free(struct connections *c)
{
    if (c == NULL) {
        return;
    }
    MAP_FOREACH(it, &c->by_id)
    {
        connection_close(container_of(it, struct connection, link));
    }
    if (c->epoll_fd >= 0) {
        (void)close(c->epoll_fd);
    }
    free(c);
}

int connections_fd(const struct connections *c)
{
    return c->epoll_fd;
}

struct connection_counts connections_count(const struct connections *c)
{
    const int64_t n_shed = metric_value(c->on_trial.refused) + metric_value(c->on_trial.evicted);
    return (struct connection_counts){.open = c->by_id.n,
                                      .kept = c->by_id.n - c->on_trial.n,
                                      .shed = (uint64_t)n_shed,
                                      .dropped = c->n_dropped};
}
