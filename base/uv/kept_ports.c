#include "base/system/kept_ports.h"

#include <fcntl.h>
#include <pthread.h>
#include <string.h>
#include <unistd.h>

#include "base/system/shared_ports.h"
#include "base/system/systemd.h"
#include "base/uv/priv.h"

#define SOCKETS_MAX 512 /* FileDescriptorStoreMax of deploy/weir.service */

enum holder { HOLDER_NONE, HOLDER_STORE, HOLDER_SOCKET_UNIT };

struct kept {
    int fd;
    uint16_t port;
    enum holder holder;
    bool is_used; /* otherwise it was passed, and nothing has taken it yet */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
    bool is_started;
    bool has_closed_stored; /* the store has a socket that this process has given up */
    struct kept all[SOCKETS_MAX];
    unsigned n;
} sockets;

static struct kept *find(int fd)
{
    for (struct kept *k = sockets.all; k < sockets.all + sockets.n; k++) {
        if (k->fd == fd) {
            return k;
        }
    }
    return NULL;
}

static void add(struct kept k)
{
    if (k.port != 0 && sockets.n < SOCKETS_MAX) {
        sockets.all[sockets.n++] = k;
    }
}

static void remove_entry(struct kept *k)
{
    sockets.has_closed_stored |= k->holder == HOLDER_STORE;
    *k = sockets.all[--sockets.n];
}

/* The shutdown ends the listening at once, although systemd still has its copy. */
static void drop(struct kept *k)
{
    (void)shutdown(k->fd, SHUT_RDWR);
    (void)close(k->fd);
    remove_entry(k);
}

void kept_ports_start(void)
{
    const int end = SYSTEMD_FIRST_FD + (int)systemd_count_passed();
    sockets.is_started = true;
    for (int fd = SYSTEMD_FIRST_FD; fd < end; fd++) {
        const enum holder holder = systemd_was_stored(fd) ? HOLDER_STORE : HOLDER_SOCKET_UNIT;
        (void)fcntl(fd, F_SETFD, FD_CLOEXEC);
        add((struct kept){.fd = fd, .port = shared_port_of(fd), .holder = holder});
    }
}

/* --- Opening and closing --- */

static bool is_bound_to(int fd, const struct sockaddr_storage *address)
{
    struct sockaddr_storage own = {0};
    socklen_t size = sizeof(own);
    return getsockname(fd, (struct sockaddr *)&own, &size) == 0 && memcmp(&own, address, size) == 0;
}

/* On a machine without IPv6, the caller tries IPv4 next. */
static bool has_family(const struct sockaddr_storage *address)
{
    const int fd = socket(address->ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd >= 0) {
        (void)close(fd);
    }
    return fd >= 0;
}

int kept_ports_take(const struct sockaddr_storage *address)
{
    int fd = -1;
    pthread_mutex_lock(&lock);
    for (unsigned i = sockets.n; fd < 0 && i-- > 0;) {
        struct kept *k = &sockets.all[i];
        if (k->is_used || k->port != net_port_of(address)) {
            continue;
        }
        if (k->holder == HOLDER_SOCKET_UNIT || is_bound_to(k->fd, address)) {
            k->is_used = true;
            fd = k->fd;
        } else if (has_family(address)) {
            drop(k);
        }
    }
    pthread_mutex_unlock(&lock);
    return fd;
}

void kept_ports_note(int fd)
{
    pthread_mutex_lock(&lock);
    if (sockets.is_started && find(fd) == NULL) {
        add((struct kept){.fd = fd, .port = shared_port_of(fd), .is_used = true});
    }
    pthread_mutex_unlock(&lock);
}

void kept_ports_forget(int fd)
{
    pthread_mutex_lock(&lock);
    struct kept *k = find(fd);
    if (k != NULL) {
        remove_entry(k);
    }
    pthread_mutex_unlock(&lock);
}

/* --- The store --- */

static bool belongs_in_store(const struct kept *k, const uint16_t *ports, size_t n)
{
    for (size_t i = 0; i < n && k->is_used && k->holder != HOLDER_SOCKET_UNIT; i++) {
        if (ports[i] == k->port) {
            return true;
        }
    }
    return false;
}

static bool store_differs(const uint16_t *ports, size_t n)
{
    for (const struct kept *k = sockets.all; k < sockets.all + sockets.n; k++) {
        if (k->is_used && belongs_in_store(k, ports, n) != (k->holder == HOLDER_STORE)) {
            return true;
        }
    }
    return sockets.has_closed_stored;
}

static void fill_store(const uint16_t *ports, size_t n)
{
    systemd_clear_store();
    sockets.has_closed_stored = false;
    for (struct kept *k = sockets.all; k < sockets.all + sockets.n; k++) {
        if (belongs_in_store(k, ports, n)) {
            systemd_store(k->fd);
            k->holder = HOLDER_STORE;
        } else if (k->is_used && k->holder == HOLDER_STORE) {
            k->holder = HOLDER_NONE;
        }
    }
}

void kept_ports_store(const uint16_t *ports, size_t n)
{
    pthread_mutex_lock(&lock);
    if (systemd_is_listening() && store_differs(ports, n)) {
        fill_store(ports, n);
    }
    pthread_mutex_unlock(&lock);
}

void kept_ports_drop_unused(void)
{
    pthread_mutex_lock(&lock);
    for (unsigned i = sockets.n; i-- > 0;) {
        if (!sockets.all[i].is_used && sockets.all[i].holder == HOLDER_STORE) {
            drop(&sockets.all[i]);
        }
    }
    pthread_mutex_unlock(&lock);
}

bool kept_ports_has(uint16_t port)
{
    bool has = false;
    pthread_mutex_lock(&lock);
    for (const struct kept *k = sockets.all; k < sockets.all + sockets.n; k++) {
        has |= k->port == port && k->is_used && k->holder != HOLDER_NONE;
    }
    pthread_mutex_unlock(&lock);
    return has;
}
