/* Many chat clients in one process, for measure.mjs.
 *
 * usage: crowd CONNECTIONS ROOMS FIRST_ROOM PORT SPARE_PORT [TOKEN...]
 *
 * Without tokens they join the rooms r0, r1, ... and resume at the spare port. With tokens they write. It prints
 * "{}" when all are ready. Each input line sets the messages per second, and is answered with the totals, and the latencies since the last one.
 * A second number in the line limits the unanswered messages: those above it are not sent.
 * A message starts with its planned time, so a late sender counts as latency. */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

#include "base/text/strbuf.h"

#define OPENING_MAX 256
#define ROOMS_EACH  16 /* of a writer, at least */
#define RETURN_NS   1020000000
#define TIMED_EACH  64 /* with many rooms */
#define SLOTS       (1u << 20)
#define FRAME_MAX   1024
#define REST_US     2000 /* real clients don't interrupt the server's processor for each write */

struct client {
    int fd;
    enum { CLOSED, DIALLING, UPGRADING, ENTERING, READY } state;
    bool moved;
    long long after;             /* -2: not joined yet */
    unsigned long messages, sum; /* of their offsets */
    size_t n_rest;
    char rest[FRAME_MAX];
};

static struct client *clients;
static char **tokens;
static unsigned n_clients, n_rooms, first_room, ports[2], n_closed, n_opening;
static unsigned long sent, acked, errors, repeats, rate, window;
static int poller;
static long long due_ns;
static struct {
    long long planned_ns, longest_ns;
} slots[SLOTS]; /* by message */

static long long now_ns(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return t.tv_sec * 1000000000ll + t.tv_nsec;
}

/* The mask is zeros. */
__attribute__((format(printf, 2, 3))) static void say(const struct client *c, const char *fmt, ...)
{
    char frame[6 + 126] = "\x81";
    va_list args;
    va_start(args, fmt);
    bool fits = str_vformat(frame + 6, sizeof(frame) - 6, fmt, args);
    va_end(args);
    size_t n = strlen(frame + 6);
    frame[1] = (char)(0x80 | n);
    errors += !fits || send(c->fd, frame, n + 6, MSG_NOSIGNAL) != (ssize_t)n + 6;
}

static void dial(struct client *c)
{
    const int one = 1;
    const struct sockaddr_in to = {.sin_family = AF_INET,
                                   .sin_port = htons((uint16_t)ports[c->moved]),
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const struct sockaddr_in from = {
        .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK + (uint32_t)(c - clients))};
    c->fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    (void)setsockopt(c->fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
    (void)setsockopt(c->fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &one, sizeof(one));
    if (bind(c->fd, (const void *)&from, sizeof(from)) != 0 ||
        (connect(c->fd, (const void *)&to, sizeof(to)) != 0 && errno != EINPROGRESS)) {
        perror("connect");
        exit(1);
    }
    (void)epoll_ctl(poller, EPOLL_CTL_ADD, c->fd, &(struct epoll_event){EPOLLOUT, {c}});
    c->state = DIALLING;
    c->n_rest = 0;
    n_closed--;
    n_opening++;
}

static void enter(const struct client *c)
{
    if (tokens[0] != NULL) {
        say(c, "{\"type\":\"auth\",\"token\":\"%s\"}", tokens[c - clients]);
    } else {
        say(c, "{\"type\":\"join\",\"room\":\"r%ld\",\"sample\":%s,\"%s\":%lld}",
            (first_room + (c - clients)) % n_rooms, n_rooms == 1 ? "true" : "false",
            c->after < -1 ? "history" : "after", c->after < -1 ? 0 : c->after);
    }
}

static long long number_behind(const char *json, const char *name)
{
    const char *at = strstr(json, name);
    return at != NULL ? strtoll(at + strlen(name), NULL, 10) : -1;
}

static void on_message(struct client *c, const char *json, long long now)
{
    long long offset = number_behind(json, "\"offset\":"),
              planned = number_behind(json, "\"text\":\"");
    if (n_rooms == 1 || offset % TIMED_EACH == 0) {
        size_t i = (size_t)planned * 0x9e3779b97f4a7c15u >> 44;
        while (slots[i].planned_ns != 0 && slots[i].planned_ns != planned) {
            i = (i + 1) % SLOTS;
        }
        slots[i].planned_ns = planned;
        slots[i].longest_ns = now - planned;
    }
    repeats += offset <= c->after;
    c->after = offset;
    c->messages++;
    c->sum += (unsigned long)offset;
}

static void on_frame(struct client *c, const char *json, long long now)
{
    const char *type = json + strlen("{\"type\":\"");
    if (strncmp(type, "message", 7) == 0) {
        on_message(c, json, now);
    } else if (strncmp(type, "ack", 3) == 0) {
        acked++;
    } else if (strncmp(type, "welcome", 7) == 0 || strncmp(type, "lagged", 6) == 0) {
        enter(c);
    } else if (strncmp(type, "error", 5) == 0 && errors++ == 0) {
        (void)fprintf(stderr, "%s\n", json);
    } else if (strncmp(type, "joined", 6) == 0 || strncmp(type, "authed", 6) == 0) {
        c->after = number_behind(json, "\"offset\":");
        n_opening -= c->state != READY;
        c->state = READY;
    }
}

static void take_frames(struct client *c, char *p, const char *end)
{
    long long now = now_ns();
    while (end - p >= 2) {
        long head = p[1] == 126 ? 4 : 2,
             len = head == 4 ? (uint8_t)p[2] << 8 | (uint8_t)p[3] : p[1];
        if (end - p < head + len) {
            break;
        }
        char next = p[head + len];
        p[head + len] = '\0';
        if ((p[0] & 15) == 9) {
            (void)send(c->fd, "\x8a\x81\0\0\0\0\0", 7, MSG_NOSIGNAL);
        } else {
            on_frame(c, p + head, now);
        }
        p += head + len;
        *p = next;
    }
    c->n_rest = (size_t)(end - p);
    memcpy(c->rest, p, c->n_rest);
}

static void serve(struct client *c)
{
    static const char request[] =
        "GET /chat HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
        "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\n\r\n";
    static char data[1 << 18];
    char *frames = data;
    if (c->state == DIALLING) {
        (void)send(c->fd, request, strlen(request), MSG_NOSIGNAL);
        (void)epoll_ctl(poller, EPOLL_CTL_MOD, c->fd, &(struct epoll_event){EPOLLIN, {c}});
        c->state = UPGRADING;
        return;
    }
    memcpy(data, c->rest, c->n_rest);
    ssize_t n = recv(c->fd, data + c->n_rest, sizeof(data) - 2 * FRAME_MAX, 0);
    if (n <= 0) {
        (void)close(c->fd);
        n_opening -= c->state != READY;
        n_closed++;
        c->state = CLOSED;
        c->moved = true;
        return;
    }
    if (c->state == UPGRADING) {
        frames = memmem(data, (size_t)n, "\r\n\r\n", 4);
        if (frames == NULL || memcmp(data, "HTTP/1.1 101", 12) != 0) {
            (void)fprintf(stderr, "%.*s\n", (int)n, data);
            exit(1);
        }
        frames += 4;
        c->state = ENTERING;
    }
    take_frames(c, frames, data + c->n_rest + n);
}

static void report(void)
{
    char line[32] = "";
    unsigned long messages = 0, different = 0, moved = 0;
    if (read(STDIN_FILENO, line, sizeof(line) - 1) <= 0) {
        exit(0);
    }
    printf("{\"longest\":[");
    for (size_t i = 0, n = 0; i < SLOTS && tokens[0] == NULL; i++) {
        if (slots[i].planned_ns != 0) {
            printf("%s[%lld,%lld]", n++ > 0 ? "," : "", slots[i].planned_ns, slots[i].longest_ns);
            slots[i].planned_ns = 0;
        }
    }
    for (unsigned i = 0; i < n_clients; i++) {
        messages += clients[i].messages;
        moved += clients[i].moved;
        different += clients[i].sum != clients[i % n_rooms].sum;
    }
    printf("],\"sent\":%lu,\"acked\":%lu,\"errors\":%lu,\"repeats\":%lu,\"messages\":%lu,"
           "\"different\":%lu,\"moved\":%lu}\n",
           sent, acked, errors, repeats, messages, different, moved);
    char *rest = NULL;
    rate = strtoul(line, &rest, 10);
    window = strtoul(rest, NULL, 10);
    due_ns = now_ns();
}

/* A room takes one message a second from a user. So faster writers visit more rooms before they
 * return to their first one. */
static unsigned long next_room(void)
{
    static unsigned long visited;
    static long long return_ns;
    if (sent % n_clients == 0) {
        visited++;
        if (sent == 0 || visited == n_rooms || (visited >= ROOMS_EACH && due_ns >= return_ns)) {
            visited = 0;
            return_ns = due_ns + RETURN_NS;
        }
    }
    return (sent % n_clients + visited) % n_rooms;
}

static void send_due(void)
{
    long long now = now_ns();
    for (; rate > 0 && due_ns <= now; due_ns += 1000000000 / (long long)rate, sent++) {
        if (window > 0 && sent >= acked + errors + window) {
            due_ns = now;
            return;
        }
        say(&clients[sent % n_clients],
            "{\"type\":\"send\",\"room\":\"r%lu\",\"text\":\"%lld what a lovely "
            "evening\",\"nonce\":\"%lu\"}",
            next_room(), due_ns, sent);
    }
}

int main(int argc, char **argv)
{
    unsigned *numbers[] = {&n_clients, &n_rooms, &first_room, &ports[0], &ports[1]};
    if (argc < 6) {
        return 2;
    }
    for (unsigned i = 0; i < 5; i++) {
        *numbers[i] = (unsigned)strtoul(argv[i + 1], NULL, 10);
    }
    tokens = argv + 6;
    clients = calloc(n_closed = n_clients, sizeof(*clients));
    for (unsigned i = 0; i < n_clients; i++) {
        clients[i].after = -2;
    }
    setlinebuf(stdout);
    poller = epoll_create1(0);
    (void)epoll_ctl(poller, EPOLL_CTL_ADD, STDIN_FILENO, &(struct epoll_event){EPOLLIN, {NULL}});
    for (unsigned next = 0, ready = false;;) {
        struct epoll_event events[1024];
        for (; n_closed > 0 && (ready || n_opening < OPENING_MAX); next = (next + 1) % n_clients) {
            if (clients[next].state == CLOSED) {
                dial(&clients[next]);
            }
        }
        if (!ready && n_closed + n_opening == 0) {
            ready = puts("{}") >= 0;
        }
        send_due();
        int n = epoll_wait(poller, events, 1024, rate > 0 ? 0 : -1);
        for (int i = 0; i < n; i++) {
            events[i].data.ptr != NULL ? serve(events[i].data.ptr) : report();
        }
        if (n < 1024) {
            (void)usleep(REST_US);
        }
    }
}
