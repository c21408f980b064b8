#include "net/webrtc/datagrams.h"

#include <string.h>
#include <sys/socket.h>
#include <time.h>

#define BUFFER_BYTES (4 << 20)
#define QUEUED_BYTES 2304    /* that the kernel counts for a full datagram */
#define AGE_US_MAX   2000000 /* more: the wall clock has jumped */

bool datagram_is_dtls(const struct datagram *d)
{
    return d->data[0] >= 20 && d->data[0] <= 63;
}

bool datagram_is_srtp(const struct datagram *d)
{
    return d->data[0] >= 128 && d->data[0] <= 191;
}

static bool set_option(int fd, int level, int name, int value)
{
    return setsockopt(fd, level, name, &value, sizeof(value)) == 0;
}

unsigned datagrams_prepare(int fd)
{
    int size = 0;
    socklen_t len = sizeof(size);
    (void)set_option(fd, SOL_SOCKET, SO_TIMESTAMPNS, 1);
    (void)set_option(fd, SOL_SOCKET, SO_RCVBUF, BUFFER_BYTES);
    datagram_path_enable(fd);
    (void)getsockopt(fd, SOL_SOCKET, SO_RCVBUF, &size, &len);
    return (unsigned)size / QUEUED_BYTES;
}

static int64_t microseconds(const struct timespec *t)
{
    return (int64_t)t->tv_sec * 1000000 + t->tv_nsec / 1000;
}

static int64_t clock_us(clockid_t clock)
{
    struct timespec now;
    (void)clock_gettime(clock, &now);
    return microseconds(&now);
}

int64_t datagrams_now_us(void)
{
    return clock_us(CLOCK_MONOTONIC);
}

static void read_control(struct msghdr *header, int64_t wall_us, struct datagram *d)
{
    d->path = datagram_path_of(header);
    for (struct cmsghdr *c = CMSG_FIRSTHDR(header); c != NULL; c = CMSG_NXTHDR(header, c)) {
        if (c->cmsg_level == SOL_SOCKET && c->cmsg_type == SCM_TIMESTAMPNS) {
            struct timespec at;
            memcpy(&at, CMSG_DATA(c), sizeof(at));
            int64_t age_us = wall_us - microseconds(&at);
            d->arrival_us -= age_us > 0 && age_us < AGE_US_MAX ? age_us : 0;
        }
    }
}

static unsigned read_batch(int fd, datagram_cb cb, void *data)
{
    static _Alignas(uint64_t) uint8_t buffers[DATAGRAM_BATCH][DATAGRAM_MAX];
    struct mmsghdr messages[DATAGRAM_BATCH];
    struct iovec vectors[DATAGRAM_BATCH];
    struct datagram_control controls[DATAGRAM_BATCH];
    struct datagram all[DATAGRAM_BATCH];
    for (unsigned i = 0; i < DATAGRAM_BATCH; i++) {
        all[i] = (struct datagram){.data = buffers[i]};
        vectors[i] = (struct iovec){buffers[i], DATAGRAM_MAX};
        messages[i].msg_hdr = (struct msghdr){.msg_name = &all[i].path.peer,
                                              .msg_namelen = sizeof(all[i].path.peer),
                                              .msg_iov = &vectors[i],
                                              .msg_iovlen = 1,
                                              .msg_control = &controls[i],
                                              .msg_controllen = sizeof(controls[i])};
    }
    int n = recvmmsg(fd, messages, DATAGRAM_BATCH, MSG_DONTWAIT, NULL);
    int64_t now_us = datagrams_now_us();
    int64_t wall_us = clock_us(CLOCK_REALTIME);
    for (int i = 0; i < n; i++) {
        all[i].len = messages[i].msg_len;
        all[i].arrival_us = now_us;
        read_control(&messages[i].msg_hdr, wall_us, &all[i]);
        if (all[i].len > 0 && (messages[i].msg_hdr.msg_flags & MSG_TRUNC) == 0) {
            cb(data, &all[i]);
        }
    }
    return n > 0 ? (unsigned)n : 0;
}

unsigned datagrams_read(int fd, unsigned max, datagram_cb cb, void *data)
{
    unsigned total = 0;
    for (unsigned n = DATAGRAM_BATCH; n == DATAGRAM_BATCH && total < max; total += n) {
        n = read_batch(fd, cb, data);
    }
    return total;
}

void datagram_batch_add(struct datagram_batch *batch, const struct datagram_path *path,
                        const void *data, size_t len)
{
    if (len > DATAGRAM_MAX) {
        return;
    }
    struct outgoing_datagram *d = &batch->at[batch->n++];
    d->path = *path;
    d->len = len;
    memcpy(d->data, data, len);
    if (batch->n == DATAGRAM_BATCH) {
        datagram_batch_send(batch);
    }
}

void datagram_batch_send(struct datagram_batch *batch)
{
    struct mmsghdr messages[DATAGRAM_BATCH];
    struct iovec vectors[DATAGRAM_BATCH];
    struct datagram_control controls[DATAGRAM_BATCH];
    for (unsigned i = 0; i < batch->n; i++) {
        struct outgoing_datagram *d = &batch->at[i];
        vectors[i] = (struct iovec){d->data, d->len};
        messages[i].msg_hdr = (struct msghdr){.msg_name = &d->path.peer,
                                              .msg_namelen = sizeof(d->path.peer),
                                              .msg_iov = &vectors[i],
                                              .msg_iovlen = 1};
        datagram_path_set_source(&d->path, &messages[i].msg_hdr, &controls[i]);
    }
    /* The call stops at a datagram that fails, such as one without a route. */
    for (unsigned i = 0; i < batch->n;) {
        int n = sendmmsg(batch->fd, messages + i, batch->n - i, MSG_DONTWAIT);
        i += n > 0 ? (unsigned)n : 1;
    }
    batch->n = 0;
}
