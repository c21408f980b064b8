#include "net/ws_pace.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

#define CONGESTED_BYTES     (8 << 10)
#define UNMEASURED_MAX      (16u << 10)
#define BULK_WRITE_BYTES    (16u << 10)
#define LAGGING_WRITE_BYTES (4u << 10)
#define LAGGING_MS          500 /* after the last congestion */

/* Zeros for what is no TCP socket, and for members that the kernel does not know. */
static struct tcp_info read_info(int fd)
{
    struct tcp_info info = {0};
    socklen_t size = sizeof(info);
    (void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size);
    return info;
}

static bool admit(struct flight *flight, const struct tcp_info *info, int64_t now_ms)
{
    int64_t sacked = (int64_t)info->tcpi_sacked * info->tcpi_snd_mss;
    const struct flight_sample sample = {
        .at_ms = now_ms,
        .sent = (int64_t)(info->tcpi_bytes_sent - info->tcpi_bytes_retrans),
        .delivered = (int64_t)info->tcpi_bytes_acked + sacked};
    return flight_admit(flight, &sample, info->tcpi_rtt / 1000);
}

/* The mark also decides when the socket is reported as writable. */
static void set_lagging(struct ws_pace *pace, int fd, bool is_lagging)
{
    int mark = is_lagging ? CONGESTED_BYTES : WS_PACE_UNSENT_MAX;
    if (pace->is_lagging != is_lagging &&
        setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &mark, sizeof(mark)) == 0) {
        pace->is_lagging = is_lagging;
    }
}

size_t ws_pace_measure(struct ws_pace *pace, struct ws_conn *c, bool is_bulk, int64_t now_ms)
{
    if (!pace->is_lagging && !pace->flight.is_limited && !is_bulk &&
        pace->unmeasured < UNMEASURED_MAX) {
        return WS_PACE_WRITE_MAX;
    }
    int fd = ws_socket(c);
    const struct tcp_info info = read_info(fd);
    uint32_t unsent = info.tcpi_notsent_bytes;
    pace->is_held = pace->limits_flight && !admit(&pace->flight, &info, now_ms);
    pace->unmeasured = 0;
    if (unsent >= CONGESTED_BYTES) {
        pace->congested_ms = now_ms;
        set_lagging(pace, fd, true);
        return pace->is_lagging && ws_await_socket(c) ? 0 : LAGGING_WRITE_BYTES;
    }
    if (unsent == 0 && now_ms - pace->congested_ms > LAGGING_MS) {
        set_lagging(pace, fd, false);
    }
    if (pace->is_held) {
        return 0;
    }
    if (pace->is_lagging || pace->flight.is_limited) {
        return LAGGING_WRITE_BYTES;
    }
    return is_bulk ? BULK_WRITE_BYTES : WS_PACE_WRITE_MAX;
}
