#include "net/webrtc/prober.h"

#include <errno.h>
#include <poll.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/error.h"
#include "base/system/socket_address.h"
#include "net/webrtc/framing.h"

#define REPEAT_US 250000 /* of a question over UDP */

void whip_prober_init(struct whip_prober *p, const char *cluster_secret)
{
    *p = (struct whip_prober){.key = whip_probe_key_of(cluster_secret), .fds = {-1, -1}};
}

bool whip_prober_send(struct whip_prober *p, const char *host, uint16_t port,
                      const struct whip_probe *request)
{
    struct sockaddr_storage to;
    uint8_t datagram[WHIP_PROBE_SIZE];
    if (!socket_address_parse(host, port, &to)) {
        return false;
    }
    int *fd = &p->fds[to.ss_family == AF_INET6];
    if (*fd < 0) {
        *fd = socket(to.ss_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    }
    whip_probe_encode(request, &p->key, datagram);
    return *fd >= 0 &&
           sendto(*fd, datagram, sizeof(datagram), 0, (const struct sockaddr *)&to, sizeof(to)) > 0;
}

/* The sender's address is ignored: NAT may have changed it. */
static bool receive(const struct whip_prober *p, int fd, struct whip_probe *ret_reply)
{
    uint8_t datagram[WHIP_PROBE_SIZE];
    ssize_t n = fd >= 0 ? recv(fd, datagram, sizeof(datagram), 0) : -1;
    return n > 0 && whip_probe_decode(datagram, (size_t)n, &p->key, ret_reply) &&
           ret_reply->is_reply;
}

bool whip_prober_receive(struct whip_prober *p, struct whip_probe *ret_reply)
{
    return receive(p, p->fds[0], ret_reply) || receive(p, p->fds[1], ret_reply);
}

void whip_prober_close(struct whip_prober *p)
{
    for (size_t i = 0; i < sizeof(p->fds) / sizeof(p->fds[0]); i++) {
        if (p->fds[i] >= 0) {
            (void)close(p->fds[i]);
        }
    }
}

/* --- One question --- */

/* False: the time is over. */
static bool wait_for(int fd, short events, int64_t until_us)
{
    struct pollfd wanted = {.fd = fd, .events = events};
    const int64_t left_us = until_us - datagrams_now_us();
    return left_us > 0 && poll(&wanted, 1, (int)(left_us / 1000 + 1)) > 0;
}

static int ask_over_udp(const struct whip_question *q, int64_t until_us,
                        struct whip_probe *ret_reply)
{
    struct whip_prober p;
    int rc = WEIR_ETIMEOUT;
    whip_prober_init(&p, q->cluster_secret);
    while (rc == WEIR_ETIMEOUT && datagrams_now_us() < until_us) {
        if (!whip_prober_send(&p, q->host, q->port, &(struct whip_probe){.nonce = q->nonce})) {
            rc = error_from_errno(errno);
        } else if (wait_for(MAX(p.fds[0], p.fds[1]), POLLIN,
                            MIN(until_us, datagrams_now_us() + REPEAT_US)) &&
                   whip_prober_receive(&p, ret_reply) && ret_reply->nonce == q->nonce) {
            rc = 0;
        }
    }
    whip_prober_close(&p);
    return rc;
}

/* A send reports why the connection has failed. */
static int exchange(int fd, const struct whip_question *q, int64_t until_us,
                    struct whip_probe *ret_reply)
{
    const struct whip_probe_key key = whip_probe_key_of(q->cluster_secret);
    uint8_t frame[FRAMING_HEADER_SIZE + WHIP_PROBE_SIZE];
    uint8_t *datagram = frame + FRAMING_HEADER_SIZE;
    store_be16(frame, WHIP_PROBE_SIZE);
    whip_probe_encode(&(struct whip_probe){.nonce = q->nonce}, &key, datagram);
    if (!wait_for(fd, POLLOUT, until_us)) {
        return WEIR_ETIMEOUT;
    }
    if (send(fd, frame, sizeof(frame), MSG_NOSIGNAL) < 0) {
        return error_from_errno(errno);
    }
    for (size_t len = 0; len < sizeof(frame);) {
        if (!wait_for(fd, POLLIN, until_us)) {
            return WEIR_ETIMEOUT;
        }
        ssize_t n = recv(fd, frame + len, sizeof(frame) - len, 0);
        if (n <= 0) {
            return WEIR_EPROTO;
        }
        len += (size_t)n;
    }
    const bool is_reply = whip_probe_decode(datagram, WHIP_PROBE_SIZE, &key, ret_reply) &&
                          ret_reply->is_reply && ret_reply->nonce == q->nonce;
    return is_reply ? 0 : WEIR_EPROTO;
}

static int ask_over_tcp(const struct whip_question *q, const struct sockaddr_storage *to,
                        int64_t until_us, struct whip_probe *ret_reply)
{
    int fd = socket(to->ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        return error_from_errno(errno);
    }
    const bool is_begun =
        connect(fd, (const struct sockaddr *)to, sizeof(*to)) == 0 || errno == EINPROGRESS;
    int rc = is_begun ? exchange(fd, q, until_us, ret_reply) : error_from_errno(errno);
    (void)close(fd);
    return rc;
}

int whip_probe_ask(const struct whip_question *q, uint32_t *ret_node_id)
{
    const int64_t until_us = datagrams_now_us() + (int64_t)q->timeout_ms * 1000;
    struct whip_probe reply = {0};
    struct sockaddr_storage to;
    if (!socket_address_parse(q->host, q->port, &to)) {
        return WEIR_EINVAL;
    }
    int rc = q->is_tcp ? ask_over_tcp(q, &to, until_us, &reply) : ask_over_udp(q, until_us, &reply);
    if (rc == 0) {
        *ret_node_id = reply.node_id;
    }
    return rc;
}
