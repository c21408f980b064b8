#include "base/system/shared_ports.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/address.h"
#include "base/system/kept_ports.h"
#include "base/uv/priv.h"

#define RECEIVES_MAX 16 /* in one turn of the loop */

struct inherited {
    int fd;
    char host[ADDRESS_TEXT_MAX];
    uint16_t port;
    struct env_listener *listener; /* NULL: none */
};

static struct {
    struct inherited ports[SHARED_PORTS_MAX];
    unsigned n_ports;
    struct shared_ports_balancer balancer;
    bool is_balancing;
    uv_poll_t queue;
    int queue_fd;
    uint32_t n_connections;
} shared;

/* --- The parent --- */

static int enable(int fd, int option)
{
    const int on = 1;
    return setsockopt(fd, SOL_SOCKET, option, &on, sizeof(on));
}

/* Returns the socket, or -errno. The first socket of a port gets SO_REUSEPORT only when it listens
 * already. So it can't join the sockets of another program. */
static int listen_at(const struct sockaddr_storage *address, bool is_first)
{
    const int off = 0;
    int fd = kept_ports_take(address);
    if (fd >= 0) {
        (void)enable(fd, SO_REUSEPORT); /* a single process may have stored it */
        return fd;
    }
    fd = socket(address->ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        return -errno;
    }
    if (address->ss_family == AF_INET6) {
        (void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off));
    }
    if (enable(fd, SO_REUSEADDR) != 0 || (!is_first && enable(fd, SO_REUSEPORT) != 0) ||
        bind(fd, (const struct sockaddr *)address, sizeof(*address)) != 0 ||
        listen(fd, LISTEN_BACKLOG) != 0 || enable(fd, SO_REUSEPORT) != 0) {
        int reason = errno;
        (void)close(fd);
        return -reason;
    }
    kept_ports_note(fd);
    return fd;
}

static int listen_all(const char *host, uint16_t port, unsigned n, int *ret_fds)
{
    struct sockaddr_storage address = {0};
    int rc = net_local_address(host, port, &address);
    if (rc != 0) {
        return rc;
    }
    for (unsigned i = 0; i < n; i++) {
        socklen_t size = sizeof(address);
        int fd = listen_at(&address, i == 0);
        if (fd < 0) {
            while (i > 0) {
                kept_ports_forget(ret_fds[--i]);
                (void)close(ret_fds[i]);
            }
            return fd;
        }
        ret_fds[i] = fd;
        (void)getsockname(fd, (struct sockaddr *)&address, &size); /* replaces port 0 */
    }
    return 0;
}

int shared_port_open(const char *host, uint16_t port, unsigned n, int *ret_fds, struct error *err)
{
    int rc = listen_all(host, port, n, ret_fds);
    if (rc == UV_EAFNOSUPPORT && host[0] == '\0') {
        rc = listen_all("0.0.0.0", port, n, ret_fds); /* a machine without IPv6 */
    }
    if (rc != 0) {
        return error_set(err, env_uv_status(rc), "listen on %s: %s",
                         ADDRESS_TEXT(host[0] == '\0' ? "*" : host, port), uv_strerror(rc));
    }
    return 0;
}

uint16_t shared_port_of(int fd)
{
    struct sockaddr_storage address = {0};
    int is_listening = 0;
    socklen_t size = sizeof(address);
    socklen_t flag_size = sizeof(is_listening);
    if (getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &is_listening, &flag_size) != 0 ||
        is_listening == 0 || getsockname(fd, (struct sockaddr *)&address, &size) != 0 ||
        (address.ss_family != AF_INET && address.ss_family != AF_INET6)) {
        return 0;
    }
    return net_port_of(&address);
}

int shared_ports_queue_open(int ret_fds[2], struct error *err)
{
    if (socketpair(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0, ret_fds) != 0) {
        return error_errno(err, "socket pair");
    }
    return 0;
}

/* --- Inherited sockets --- */

static struct inherited *find(uint16_t port)
{
    for (unsigned i = 0; i < shared.n_ports; i++) {
        if (shared.ports[i].port == port) {
            return &shared.ports[i];
        }
    }
    return NULL;
}

int shared_ports_inherit(int fd, const char *host, struct error *err)
{
    uint16_t port = shared_port_of(fd);
    if (port == 0 || shared.n_ports == SHARED_PORTS_MAX) {
        return error_set(err, WEIR_EINVAL, "descriptor %d is not a listening socket", fd);
    }
    (void)fcntl(fd, F_SETFD, FD_CLOEXEC);
    struct inherited *inherited = &shared.ports[shared.n_ports++];
    *inherited = (struct inherited){.fd = fd, .port = port};
    (void)snprintf(inherited->host, sizeof(inherited->host), "%s", host);
    return 0;
}

int shared_ports_attach(const char *host, uint16_t port, struct env_listener *listener)
{
    struct inherited *inherited = find(port);
    if (inherited == NULL || strcmp(inherited->host, host) != 0 || inherited->listener != NULL) {
        return -1;
    }
    inherited->listener = listener;
    return inherited->fd;
}

void shared_ports_detach(const struct env_listener *listener)
{
    for (unsigned i = 0; i < shared.n_ports; i++) {
        if (shared.ports[i].listener == listener) {
            shared.ports[i].listener = NULL;
        }
    }
}

/* --- Connections between processes: a datagram has the port, and carries the descriptor --- */

struct handover {
    struct msghdr header;
    struct iovec part;
    uint16_t port;
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))];
};

static void handover_init(struct handover *h, uint16_t port)
{
    *h = (struct handover){.port = port};
    h->part = (struct iovec){.iov_base = &h->port, .iov_len = sizeof(h->port)};
    h->header = (struct msghdr){.msg_iov = &h->part,
                                .msg_iovlen = 1,
                                .msg_control = h->control,
                                .msg_controllen = sizeof(h->control)};
}

static bool handover_send(int queue_fd, uint16_t port, int fd)
{
    struct handover h;
    handover_init(&h, port);
    struct cmsghdr *rights = CMSG_FIRSTHDR(&h.header);
    rights->cmsg_level = SOL_SOCKET;
    rights->cmsg_type = SCM_RIGHTS;
    rights->cmsg_len = CMSG_LEN(sizeof(fd));
    memcpy(CMSG_DATA(rights), &fd, sizeof(fd));
    return sendmsg(queue_fd, &h.header, MSG_DONTWAIT | MSG_NOSIGNAL) >= 0;
}

/* False: the queue is empty. The descriptor is -1 if none was free. */
static bool handover_receive(int queue_fd, uint16_t *ret_port, int *ret_fd)
{
    struct handover h;
    handover_init(&h, 0);
    if (recvmsg(queue_fd, &h.header, MSG_DONTWAIT | MSG_CMSG_CLOEXEC) < 0) {
        return false;
    }
    const struct cmsghdr *rights = CMSG_FIRSTHDR(&h.header);
    *ret_port = h.port;
    *ret_fd = -1;
    if (rights != NULL && rights->cmsg_len == CMSG_LEN(sizeof(*ret_fd))) {
        memcpy(ret_fd, CMSG_DATA(rights), sizeof(*ret_fd));
    }
    return true;
}

static bool has_room(int queue_fd)
{
    struct pollfd queue = {.fd = queue_fd, .events = POLLOUT};
    return poll(&queue, 1, 0) == 1 && (queue.revents & POLLOUT) != 0;
}

static int send_and_close(int queue_fd, uint16_t port, int fd)
{
    if (fd < 0) {
        return WEIR_EIO;
    }
    bool is_sent = handover_send(queue_fd, port, fd);
    (void)close(fd);
    return is_sent ? 0 : WEIR_EIO;
}

int shared_port_pass_on(int listening_fd, int to_fd)
{
    if (!has_room(to_fd)) {
        return WEIR_EBUSY;
    }
    int fd = accept4(listening_fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (fd < 0) {
        return errno == EAGAIN ? WEIR_ENOTFOUND : WEIR_EIO;
    }
    return send_and_close(to_fd, shared_port_of(listening_fd), fd);
}

int shared_ports_queue_pass_on(int receiving_fd, int to_fd)
{
    uint16_t port = 0;
    int fd = -1;
    if (!has_room(to_fd)) {
        return WEIR_EBUSY;
    }
    if (!handover_receive(receiving_fd, &port, &fd)) {
        return WEIR_ENOTFOUND;
    }
    return send_and_close(to_fd, port, fd);
}

bool shared_ports_give_away(uint16_t port, int fd)
{
    int queue_fd = shared.is_balancing ? shared.balancer.choose(shared.balancer.data) : -1;
    if (queue_fd < 0) {
        return false;
    }
    if (!handover_send(queue_fd, port, fd)) {
        shared.balancer.refused(shared.balancer.data);
        return false;
    }
    return true;
}

/* False: the queue is empty. */
static bool receive_one(void)
{
    uint16_t port = 0;
    int fd = -1;
    if (!handover_receive(shared.queue_fd, &port, &fd)) {
        return false;
    }
    const struct inherited *inherited = find(port);
    if (fd >= 0 && inherited != NULL && inherited->listener != NULL) {
        net_listener_adopt(inherited->listener, fd);
    } else if (fd >= 0) {
        (void)close(fd);
    }
    shared.balancer.received(shared.balancer.data);
    return true;
}

static void on_queue(uv_poll_t *poll, int status, int events)
{
    (void)poll;
    (void)status;
    (void)events;
    for (unsigned i = 0; i < RECEIVES_MAX && receive_one(); i++) {}
}

int shared_ports_start_accepting(struct env *env, int queue_fd,
                                 const struct shared_ports_balancer *balancer, struct error *err)
{
    int rc = 0;
    for (unsigned i = 0; i < shared.n_ports && rc == 0; i++) {
        if (shared.ports[i].listener != NULL) {
            rc = net_listener_start(shared.ports[i].listener);
        }
    }
    rc = rc == 0 ? uv_poll_init(env_uv_of(env)->loop, &shared.queue, queue_fd) : rc;
    if (rc != 0) {
        return error_set(err, env_uv_status(rc), "accepting connections: %s", uv_strerror(rc));
    }
    (void)uv_poll_start(&shared.queue, UV_READABLE, on_queue);
    shared.queue_fd = queue_fd;
    shared.balancer = *balancer;
    shared.is_balancing = true;
    return 0;
}

void shared_ports_stop_accepting(void)
{
    if (shared.is_balancing) {
        shared.is_balancing = false;
        uv_close((uv_handle_t *)&shared.queue, NULL);
    }
    for (unsigned i = 0; i < shared.n_ports; i++) {
        if (shared.ports[i].listener != NULL) {
            net_listener_stop(shared.ports[i].listener);
        }
    }
}

void shared_ports_count(int change)
{
    if (shared.n_ports == 0) {
        return;
    }
    shared.n_connections += (uint32_t)change;
    if (shared.balancer.counted != NULL) {
        shared.balancer.counted(shared.balancer.data, shared.n_connections);
    }
}
