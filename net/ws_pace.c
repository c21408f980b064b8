#include "net/ws_pace.h"

#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#define CONGESTED_BYTES     (8 << 10)
#define UNMEASURED_MAX      (24u << 10)
#define BULK_WRITE_BYTES    (16u << 10)
#define LAGGING_WRITE_BYTES (4u << 10)
#define LAGGING_MS          500 /* after the last congestion */

/* 0 for what is no TCP socket. */
static int unsent_bytes(int fd)
{
    int n = 0;
    return ioctl(fd, SIOCOUTQNSD, &n) == 0 ? n : 0;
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
    if (!pace->is_lagging && !is_bulk && pace->unmeasured < UNMEASURED_MAX) {
        return WS_PACE_WRITE_MAX;
    }
    int fd = ws_socket(c), unsent = unsent_bytes(fd);
    pace->unmeasured = 0;
    if (unsent >= CONGESTED_BYTES) {
        pace->congested_ms = now_ms;
        set_lagging(pace, fd, true);
        return pace->is_lagging && ws_await_socket(c) ? 0 : LAGGING_WRITE_BYTES;
    }
    if (unsent == 0 && now_ms - pace->congested_ms > LAGGING_MS) {
        set_lagging(pace, fd, false);
    }
    if (pace->is_lagging) {
        return LAGGING_WRITE_BYTES;
    }
    return is_bulk ? BULK_WRITE_BYTES : WS_PACE_WRITE_MAX;
}
