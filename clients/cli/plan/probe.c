/* A node mostly reads a socket, follows pointers through cold memory, and answers. One step is such
 * a request. One thread plays both sides, because the time of waking an idle core varies too much.
 * A change here needs a new cost `probe`. */
#include "clients/cli/plan/probe.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define ROUNDS         9  /* the median ignores those that other work has disturbed */
#define STEPS_PER_LOOK 50 /* at the clock */
#define MESSAGE_BYTES  1024
#define TABLE_ENTRIES  (1U << 22) /* larger than a core's own caches */
#define LOOKUPS        16
#define HASH_PASSES    4

struct probe {
    int client, server;
    uint32_t *table; /* each entry is the index of the next; together they form one cycle */
    uint32_t at;
};

static bool receive_message(int fd, uint8_t message[MESSAGE_BYTES])
{
    struct pollfd readable = {.fd = fd, .events = POLLIN};
    (void)poll(&readable, 1, -1);
    return recv(fd, message, MESSAGE_BYTES, MSG_WAITALL) == MESSAGE_BYTES;
}

static bool send_message(int fd, const uint8_t message[MESSAGE_BYTES])
{
    return send(fd, message, MESSAGE_BYTES, MSG_NOSIGNAL) == MESSAGE_BYTES;
}

static void work_on(struct probe *p, uint8_t message[MESSAGE_BYTES])
{
    for (unsigned i = 0; i < LOOKUPS; i++) {
        p->at = p->table[p->at];
    }
    uint64_t hash = p->at;
    for (unsigned i = 0; i < HASH_PASSES * MESSAGE_BYTES; i++) {
        hash = (hash * 33 + message[i % MESSAGE_BYTES]) % (1ULL << 32);
    }
    memcpy(message, &hash, sizeof(hash));
}

static bool run_step(struct probe *p)
{
    uint8_t message[MESSAGE_BYTES] = {0};
    if (!send_message(p->client, message) || !receive_message(p->server, message)) {
        return false;
    }
    work_on(p, message);
    return send_message(p->server, message) && receive_message(p->client, message);
}

static double cpu_us(void)
{
    struct timespec now = {0};
    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    return (double)now.tv_sec * 1e6 + (double)now.tv_nsec / 1e3;
}

static bool run_round(struct probe *p, double round_us, double *ret_step_us)
{
    double before = cpu_us(), used = 0;
    unsigned n_steps = 0;
    do {
        for (unsigned i = 0; i < STEPS_PER_LOOK; i++, n_steps++) {
            if (!run_step(p)) {
                return false;
            }
        }
        used = cpu_us() - before;
    } while (used < round_us);
    *ret_step_us = used / n_steps;
    return true;
}

static int compare_times(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

static int run_rounds(struct probe *p, double seconds, double *ret_us, struct error *err)
{
    double times[ROUNDS] = {0};
    for (unsigned i = 0; i < ROUNDS; i++) {
        if (!run_round(p, seconds * 1e6 / ROUNDS, &times[i])) {
            return error_set(err, WEIR_EIO, "its connection over loopback was lost");
        }
    }
    qsort(times, ROUNDS, sizeof(times[0]), compare_times);
    *ret_us = times[ROUNDS / 2];
    return 0;
}

/* The caller closes the sockets of `p`, also after a failure. */
static int connect_pair(struct probe *p, struct error *err)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct sockaddr *any = (struct sockaddr *)&address;
    socklen_t len = sizeof(address);
    const int on = 1;
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    p->client = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (listener >= 0 && p->client >= 0 && bind(listener, any, len) == 0 &&
        listen(listener, 1) == 0 && getsockname(listener, any, &len) == 0 &&
        connect(p->client, any, len) == 0) {
        p->server = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    }
    int cause = errno;
    if (listener >= 0) {
        (void)close(listener);
    }
    if (p->server < 0) {
        return error_set(err, WEIR_EIO, "can't connect over loopback: %s", strerror(cause));
    }
    (void)setsockopt(p->client, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    (void)setsockopt(p->server, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    return 0;
}

int plan_probe_measure(double seconds, double *ret_us, struct error *err)
{
    struct probe p = {.client = -1, .server = -1};
    p.table = malloc(TABLE_ENTRIES * sizeof(p.table[0]));
    if (p.table == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    for (uint64_t i = 0; i < TABLE_ENTRIES; i++) {
        p.table[i] = (uint32_t)((i * 1664525 + 1013904223) % TABLE_ENTRIES);
    }
    int rc = connect_pair(&p, err);
    if (rc == 0) {
        rc = run_rounds(&p, seconds, ret_us, err);
    }
    if (p.client >= 0) {
        (void)close(p.client);
    }
    if (p.server >= 0) {
        (void)close(p.server);
    }
    free(p.table);
    return rc;
}
