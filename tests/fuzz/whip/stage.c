/* The forwarder of stages, and its messages. A step has a byte each for its kind, its port, its
 * delay and the length of its data. Steps can sign STUN with any password, as a speaker could.
 * The victim's port sees no checks, so it must never get media. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "media/input/stage/forwarder.h"

#define PORTS    16
#define VICTIM   0
#define TCP_FROM 12
#define PASSWORD "a+password+of+22+characters"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum step { RAW, REQUEST, ANSWER, RENEW, PAIRS, STEPS };

static const struct stage_pairs usual = {
    {{{{{"aaaa", PASSWORD}, {"peer", PASSWORD}}, {{"bbbb", PASSWORD}, {"peer", PASSWORD}}}},
     {{{{"cccc", PASSWORD}, {"peer", PASSWORD}}, {{"dddd", PASSWORD}, {"", ""}}}}},
    2};

static struct world {
    struct forwarder forwarder;
    int64_t now_us;
    uint32_t n_ids;
    uint8_t checks[PORTS][STUN_CHECK_MAX];
    size_t check_lens[PORTS];
    size_t victim_credit;
} w;

static void on_send(void *data, const struct datagram_path *to, const void *datagram, size_t len)
{
    const unsigned port = to->peer.v4.sin_port;
    struct stun_message message;
    (void)data;
    if (port == VICTIM) {
        assert(*(const uint8_t *)datagram <= 1 && len <= w.victim_credit);
        w.victim_credit -= len;
    } else if (stun_parse(datagram, len, &message)) {
        assert(len == stun_check_size(message.username_len));
        memcpy(w.checks[port], datagram, len);
        w.check_lens[port] = len;
    }
}

static bool on_keep(void *data, const struct datagram_path *path, int64_t until_us)
{
    (void)data, (void)until_us;
    return path->connection != PORTS - 1;
}

static bool make_id(void *data, uint8_t ret_id[STUN_ID_SIZE])
{
    (void)data;
    memset(ret_id, 0x5a, STUN_ID_SIZE);
    store_be32(ret_id, ++w.n_ids);
    return true;
}

static void arrive(const struct datagram_path *path, const uint8_t *data, size_t len)
{
    uint8_t *block = len > 0 ? malloc(len) : NULL; /* so that the sanitizer knows its end */
    if (block != NULL) {
        memcpy(block, data, len);
        w.victim_credit += path->peer.v4.sin_port == VICTIM ? SIDE_CREDIT_PER_BYTE * len : 0;
        (void)forwarder_take(&w.forwarder, &(struct datagram){*path, w.now_us, block, len});
        free(block);
    }
}

static void take_step(enum step step, uint8_t port, const uint8_t *data, size_t len)
{
    const struct datagram_path path = {.peer.v4 = {.sin_family = AF_INET, .sin_port = port},
                                       .connection = port >= TCP_FROM ? port : 0};
    const unsigned choice = len > 0 ? data[0] : 0;
    uint8_t out[STUN_CHECK_MAX];
    struct stun_message check;
    struct stage_pairs pairs;
    if (step == RAW) {
        arrive(&path, data, len);
    } else if (step == REQUEST) {
        static const char *const names[] = {"aaaa:", "bbbb:", "cccc:peer", "dddd:"};
        arrive(&path, out,
               stun_check((uint8_t[STUN_ID_SIZE]){0}, names[choice % 4], PASSWORD, out));
    } else if (step == ANSWER) {
        if (stun_parse(w.checks[choice % PORTS], w.check_lens[choice % PORTS], &check)) {
            arrive(&path, out, stun_respond(&check, &path, PASSWORD, out));
        }
    } else if (step == RENEW) {
        forwarder_set(&w.forwarder, choice % 2, &usual, w.now_us);
    } else if (stage_pairs_get(data, len, &pairs)) {
        forwarder_set(&w.forwarder, port % 2, &pairs, w.now_us);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct stage_pairs pairs;
    struct port_counts counts;
    (void)stage_pairs_get(data, size, &pairs);
    (void)port_counts_get(&(struct input_message){INPUT_WIRE_COUNTS, 0, 0, data, size}, &counts);
    w = (struct world){.now_us = 1};
    forwarder_init(&w.forwarder, &(struct side_events){NULL, on_send, on_keep, make_id});
    forwarder_set(&w.forwarder, 0, &usual, w.now_us);
    for (size_t at = 0; at + 4 <= size && at + 4 + data[at + 3] <= size; at += 4U + data[at + 3]) {
        w.now_us += (int64_t)data[at + 2] * data[at + 2] * 100;
        forwarder_tick(&w.forwarder, w.now_us);
        take_step((enum step)(data[at] % STEPS), data[at + 1] % PORTS, data + at + 4, data[at + 3]);
    }
    forwarder_close(&w.forwarder);
    assert(w.forwarder.sides.by_ufrag.n == 0 && w.forwarder.sides.paths.n == 0);
    return 0;
}
