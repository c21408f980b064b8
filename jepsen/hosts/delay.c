/* weir-jepsen-delay MS [SPREAD [ordered]]: delays each packet of netfilter's queue 0 by MS
 * milliseconds, plus or minus half of SPREAD, so that packets are late and reordered. Runs in a
 * host's namespace until it is killed (then packets pass: --queue-bypass). Needs only
 * nfnetlink_queue; netem is missing in some kernels. Without SPREAD, packets keep their order. With
 * `ordered`, those of each device and direction do, as on a radio link. */
#include <arpa/inet.h>
#include <errno.h>
#include <libnetfilter_queue/libnetfilter_queue.h>
#include <linux/netfilter.h>
#include <poll.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

#define WAITING_MAX 65536u
#define PACKET_MAX  256 /* bytes copied of each: only its id is needed */
#define DEVICES_MAX 256u

struct waiting {
    uint64_t due_ns;
    uint32_t id;
};

/* A heap, the next packet first. */
static struct waiting waiting[WAITING_MAX];
static unsigned n_waiting;
static uint64_t delay_ns, spread_ns, random_state = 88172645463325252u;
static bool is_ordered;
static uint64_t last_in_ns[DEVICES_MAX], last_out_ns[DEVICES_MAX];

static uint64_t now_ns(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

static uint64_t next_random(void)
{
    random_state ^= random_state << 13;
    random_state ^= random_state >> 7;
    random_state ^= random_state << 17;
    return random_state;
}

static void swap(unsigned a, unsigned b)
{
    struct waiting w = waiting[a];
    waiting[a] = waiting[b];
    waiting[b] = w;
}

static void put(uint64_t due_ns, uint32_t id)
{
    unsigned at = n_waiting++;
    waiting[at] = (struct waiting){.due_ns = due_ns, .id = id};
    for (; at > 0 && waiting[at].due_ns < waiting[(at - 1) / 2].due_ns; at = (at - 1) / 2) {
        swap(at, (at - 1) / 2);
    }
}

static uint32_t take(void)
{
    uint32_t id = waiting[0].id;
    waiting[0] = waiting[--n_waiting];
    for (unsigned at = 0;;) {
        unsigned least = at;
        for (unsigned k = 2 * at + 1; k <= 2 * at + 2 && k < n_waiting; k++) {
            least = waiting[k].due_ns < waiting[least].due_ns ? k : least;
        }
        if (least == at) {
            return id;
        }
        swap(at, least);
        at = least;
    }
}

/* Returns a time after that of the previous packet on the same way. */
static uint64_t keep_order(struct nfq_data *data, uint64_t due_ns)
{
    uint64_t *last_ns = &last_in_ns[nfq_get_indev(data) % DEVICES_MAX];
    if (nfq_get_outdev(data) != 0) {
        last_ns = &last_out_ns[nfq_get_outdev(data) % DEVICES_MAX];
    }
    *last_ns = due_ns > *last_ns ? due_ns : *last_ns + 1;
    return *last_ns;
}

static int on_packet(struct nfq_q_handle *q, struct nfgenmsg *message, struct nfq_data *data,
                     void *arg)
{
    struct nfqnl_msg_packet_hdr *header = nfq_get_msg_packet_hdr(data);
    (void)message;
    (void)arg;
    if (header == NULL) {
        return 0;
    }
    uint32_t id = ntohl(header->packet_id);
    if (n_waiting == WAITING_MAX) {
        return nfq_set_verdict(q, id, NF_ACCEPT, 0, NULL);
    }
    uint64_t due_ns = now_ns() + delay_ns - spread_ns / 2 + next_random() % (spread_ns + 1);
    put(is_ordered ? keep_order(data, due_ns) : due_ns, id);
    return 0;
}

static int run(struct nfq_handle *h, struct nfq_q_handle *q)
{
    char buffer[8192];
    struct pollfd fd = {.fd = nfq_fd(h), .events = POLLIN};
    for (;;) {
        uint64_t now = now_ns();
        while (n_waiting > 0 && waiting[0].due_ns <= now) {
            (void)nfq_set_verdict(q, take(), NF_ACCEPT, 0, NULL);
        }
        int wait_ms = n_waiting > 0 ? (int)((waiting[0].due_ns - now) / 1000000u) + 1 : -1;
        if (poll(&fd, 1, wait_ms) < 0 && errno != EINTR) {
            return 1;
        }
        if ((fd.revents & POLLIN) != 0) {
            ssize_t n = recv(fd.fd, buffer, sizeof(buffer), MSG_DONTWAIT);
            if (n > 0) {
                (void)nfq_handle_packet(h, buffer, (int)n);
            } else if (n < 0 && errno != EAGAIN && errno != ENOBUFS && errno != EINTR) {
                return 1;
            }
        }
    }
}

/* Milliseconds as nanoseconds; 0: none. */
static uint64_t take_ms(const char *text)
{
    char *end = NULL;
    unsigned long ms = strtoul(text, &end, 10);
    return *end != '\0' || ms > 60000 ? 0 : ms * UINT64_C(1000000);
}

int main(int argc, char **argv)
{
    is_ordered = argc == 4 && strcmp(argv[3], "ordered") == 0;
    if (is_ordered) {
        argc--;
    }
    delay_ns = argc == 2 || argc == 3 ? take_ms(argv[1]) : 0;
    spread_ns = argc == 3 ? take_ms(argv[2]) : 0;
    if (delay_ns == 0 || (argc == 3 && spread_ns == 0) || spread_ns > 2 * delay_ns) {
        (void)fprintf(stderr, "usage: weir-jepsen-delay MILLISECONDS [SPREAD [ordered]]\n");
        return 2;
    }
    struct nfq_handle *h = nfq_open();
    struct nfq_q_handle *q = h != NULL ? nfq_create_queue(h, 0, on_packet, NULL) : NULL;
    if (q == NULL || nfq_set_mode(q, NFQNL_COPY_PACKET, PACKET_MAX) < 0 ||
        nfq_set_queue_maxlen(q, WAITING_MAX) < 0) {
        (void)fprintf(stderr, "weir-jepsen-delay: no queue: nfnetlink_queue? root?\n");
        return 1;
    }
    /* The kernel drops the packets of a burst that this socket has no room for. */
    int room = 16 << 20;
    (void)setsockopt(nfq_fd(h), SOL_SOCKET, SO_RCVBUFFORCE, &room, sizeof(room));
    return run(h, q);
}
