/* Both ends of a datagram. On a socket for all addresses, the kernel chooses the source of a reply
 * by its route. Peers and NAT drop the reply unless that is the address which they have used. So
 * each reply names its source. Any thread. */
#ifndef NET_UDP_PATH_H
#define NET_UDP_PATH_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>
#include <time.h>

struct datagram_path {
    union {
        struct sockaddr_in6 v6;
        struct sockaddr_in v4;
    } peer;
    union {
        struct in6_pktinfo v6;
        struct in_pktinfo v4;
    } local;
    uint32_t connection; /* not 0: the datagrams are framed in this TCP connection */
};

/* For msg_control. It also has room for an arrival time. */
struct datagram_control {
    _Alignas(struct cmsghdr) char bytes[CMSG_SPACE(sizeof(struct timespec)) +
                                        CMSG_SPACE(sizeof(struct in6_pktinfo))];
};

/* Makes the socket report local addresses. */
void datagram_path_enable(int fd);
/* Of a received message that has a msg_name. */
struct datagram_path datagram_path_of(struct msghdr *header);
/* Makes a message leave from the path's local address. `header` then points to `control`. */
void datagram_path_set_source(const struct datagram_path *path, struct msghdr *header,
                              struct datagram_control *control);
bool datagram_path_is_same(const struct datagram_path *a, const struct datagram_path *b);
/* For a map (base/map.h). It is equal for paths that are the same. */
uint32_t datagram_path_hash(const struct datagram_path *path);

#endif
