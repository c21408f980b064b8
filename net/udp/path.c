#include "net/udp/path.h"

#include <string.h>
#include <sys/param.h>

#include "base/map.h"

void datagram_path_enable(int fd)
{
    const int on = 1;
    if (setsockopt(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, &on, sizeof(on)) != 0) {
        (void)setsockopt(fd, IPPROTO_IP, IP_PKTINFO, &on, sizeof(on));
    }
}

struct datagram_path datagram_path_of(struct msghdr *header)
{
    struct datagram_path path = {0};
    memcpy(&path.peer, header->msg_name, MIN(header->msg_namelen, sizeof(path.peer)));
    bool is_v4 = path.peer.v4.sin_family == AF_INET;
    for (struct cmsghdr *c = CMSG_FIRSTHDR(header); c != NULL; c = CMSG_NXTHDR(header, c)) {
        if (is_v4 && c->cmsg_level == IPPROTO_IP && c->cmsg_type == IP_PKTINFO) {
            memcpy(&path.local.v4, CMSG_DATA(c), sizeof(path.local.v4));
            path.local.v4.ipi_ifindex = 0; /* the way back may be another one */
        } else if (c->cmsg_level == IPPROTO_IPV6 && c->cmsg_type == IPV6_PKTINFO) {
            memcpy(&path.local.v6, CMSG_DATA(c), sizeof(path.local.v6));
            if (!IN6_IS_ADDR_LINKLOCAL(&path.local.v6.ipi6_addr)) {
                path.local.v6.ipi6_ifindex = 0;
            }
        }
    }
    return path;
}

void datagram_path_set_source(const struct datagram_path *path, struct msghdr *header,
                              struct datagram_control *control)
{
    bool is_v4 = path->peer.v4.sin_family == AF_INET;
    size_t local_len = is_v4 ? sizeof(path->local.v4) : sizeof(path->local.v6);
    *control = (struct datagram_control){0};
    header->msg_control = control;
    header->msg_controllen = CMSG_SPACE(local_len);
    struct cmsghdr *c = header->msg_control;
    c->cmsg_level = is_v4 ? IPPROTO_IP : IPPROTO_IPV6;
    c->cmsg_type = is_v4 ? IP_PKTINFO : IPV6_PKTINFO;
    c->cmsg_len = CMSG_LEN(local_len);
    memcpy(CMSG_DATA(c), &path->local, local_len);
}

bool datagram_path_is_same(const struct datagram_path *a, const struct datagram_path *b)
{
    if (a->connection != b->connection || a->peer.v4.sin_port != b->peer.v4.sin_port ||
        a->peer.v4.sin_family != b->peer.v4.sin_family) {
        return false;
    }
    if (a->peer.v4.sin_family == AF_INET) {
        return a->peer.v4.sin_addr.s_addr == b->peer.v4.sin_addr.s_addr &&
               a->local.v4.ipi_addr.s_addr == b->local.v4.ipi_addr.s_addr;
    }
    return IN6_ARE_ADDR_EQUAL(&a->peer.v6.sin6_addr, &b->peer.v6.sin6_addr) &&
           IN6_ARE_ADDR_EQUAL(&a->local.v6.ipi6_addr, &b->local.v6.ipi6_addr);
}

uint32_t datagram_path_hash(const struct datagram_path *path)
{
    struct {
        struct in6_addr address;
        uint64_t port;
    } key = {.port = path->peer.v4.sin_port};
    if (path->peer.v4.sin_family == AF_INET) {
        memcpy(&key.address, &path->peer.v4.sin_addr, sizeof(path->peer.v4.sin_addr));
    } else {
        key.address = path->peer.v6.sin6_addr;
    }
    return map_hash(&key, sizeof(key));
}
