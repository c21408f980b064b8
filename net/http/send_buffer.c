#include "net/http/send_buffer.h"

#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#define UNSENT_MAX (128 << 10)

uint32_t send_buffer_unsent(const struct env_stream *stream)
{
    int fd = (int)env_stream_descriptor(stream), n = 0;
    return fd > 0 && ioctl(fd, SIOCOUTQNSD, &n) == 0 ? (uint32_t)n : 0;
}

void send_buffer_limit(const struct env_stream *stream)
{
    int fd = (int)env_stream_descriptor(stream), max = UNSENT_MAX;
    if (fd > 0) {
        (void)setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &max, sizeof(max));
    }
}
