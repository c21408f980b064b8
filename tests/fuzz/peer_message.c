/* With a first byte below 128: the body and attachment of one peer message. It is decoded or
 * refused, and freed completely.
 *
 * Else: the frames that arrive on a link, each as type u8, group u8, length u8, body. Bit 0 of the
 * first byte skips the proofs, and bit 1 holds back older peers. */
#include <assert.h>
#include <string.h>

#include "base/env_ops.h"
#include "consensus/entry_heap.h"
#include "consensus/transport_impl.h"

#define PEER_ID  2
#define GROUP_ID 1

enum { IS_PROVEN = 1, HOLDS_BACK = 2, IS_LINK = 128 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* --- Messages of groups --- */

static void check_sleep(const struct peer_sleep *sleep, const void *body, size_t len)
{
    struct bytes again;
    bytes_init(&again, 64);
    message_encode_sleep(&again, sleep);
    assert(again.len <= len && memcmp(again.data, body, again.len) == 0);
    bytes_close(&again);
}

static int decode(uint16_t type, const void *body, size_t len, const void *attachment,
                  size_t attachment_len, struct error *err)
{
    struct message m;
    int rv = message_decode(type, body, len, attachment, attachment_len, &m, err);
    if (rv != 0) {
        return rv;
    }
    if (type == PEER_SLEEP || type == PEER_WAKE) {
        check_sleep(&m.sleep, body, len);
    }
    message_release(&m);
    return 0;
}

/* --- An env with one connection, whose time stands still --- */

static struct world {
    struct env env;
    struct list deferred;
    struct env_listener listener;
    struct env_stream stream;
    env_read_cb read; /* NULL: not reading */
    env_close_cb closed;
    void *closed_data;
    bool holds_back, has_features, is_up;
} world;

static uint64_t op_now_ns(struct env *env)
{
    (void)env;
    return 1;
}

static int64_t op_wall_ms(struct env *env)
{
    (void)env;
    return 1;
}

static void op_random(struct env *env, void *buf, size_t n)
{
    (void)env;
    memset(buf, 1, n);
}

static int op_timer_init(struct env *env, struct env_timer *timer)
{
    (void)env;
    (void)timer;
    return 0;
}

static void op_timer_start(struct env_timer *timer, uint64_t delay_us)
{
    (void)timer;
    (void)delay_us;
}

static void op_timer_stop(struct env_timer *timer)
{
    (void)timer;
}

static struct list *op_deferred(struct env *env)
{
    (void)env;
    return &world.deferred;
}

static int op_listen(struct env *env, const char *host, uint16_t port, env_accept_cb cb, void *data,
                     struct env_listener **ret_listener, struct error *err)
{
    (void)host;
    (void)cb;
    (void)err;
    world.listener = (struct env_listener){.env = env, .data = data, .port = port};
    *ret_listener = &world.listener;
    return 0;
}

static void op_listener_close(struct env_listener *listener)
{
    (void)listener;
}

static void op_read_start(struct env_stream *stream, env_read_cb cb)
{
    (void)stream;
    world.read = cb;
}

static void op_read_stop(struct env_stream *stream)
{
    (void)stream;
    world.read = NULL;
}

static void op_send(struct env_stream *stream, struct env_send *send, const struct iovec *iov,
                    unsigned n_iov)
{
    (void)stream;
    (void)iov;
    (void)n_iov;
    send->cb(send, 0);
}

static void op_close(struct env_stream *stream, env_close_cb cb, void *data)
{
    op_read_stop(stream);
    world.closed = cb;
    world.closed_data = data;
}

static const struct env_ops ops = {
    .now_ns = op_now_ns,
    .wall_ms = op_wall_ms,
    .random = op_random,
    .timer_init = op_timer_init,
    .timer_start = op_timer_start,
    .timer_stop = op_timer_stop,
    .timer_close = op_timer_stop,
    .deferred = op_deferred,
    .listen = op_listen,
    .listener_close = op_listener_close,
    .stream_read_start = op_read_start,
    .stream_read_stop = op_read_stop,
    .stream_send = op_send,
    .stream_close = op_close,
};

/* --- A link --- */

static int on_receive(void *data, uint32_t peer_id, uint16_t type, const void *body, size_t len,
                      const void *attachment, size_t attachment_len, struct error *err)
{
    (void)data;
    assert(peer_id == PEER_ID && world.is_up && (world.has_features || !world.holds_back));
    return decode(type, body, len, attachment, attachment_len, err);
}

static void on_link(void *data, uint32_t peer_id, bool up)
{
    (void)data;
    assert(peer_id == PEER_ID && up != world.is_up);
    world.is_up = up;
}

static struct transport *open_link(unsigned mode)
{
    const struct transport_peer peer = {.id = PEER_ID, .name = "n2", .host = "h", .port = 1};
    const struct transport_options options = {
        .self_id = 1, .peers = &peer, .n_peers = 1, .secret = "s", .queue_bytes_max = 1 << 20};
    const struct transport_handler handler = {.receive = on_receive, .link = on_link};
    struct transport *t = NULL;
    world = (struct world){.env.ops = &ops, .stream = {.env = &world.env, .peer = "192.0.2.1:1"}};
    list_init(&world.deferred);
    int rv = transport_new(&world.env, &options, &t, NULL);
    rv = rv == 0 ? transport_attach(t, GROUP_ID, TRANSPORT_TICK_MS_MAX, &handler, NULL) : rv;
    assert(rv == 0);
    world.holds_back = (mode & HOLDS_BACK) != 0;
    if (world.holds_back) {
        transport_hold_back_older(t, 1);
    }
    link_accept(t, &world.stream);
    if ((mode & IS_PROVEN) != 0) {
        struct peer_link *link = env_stream_data(&world.stream);
        link->peer = transport_peer(t, PEER_ID);
        transport_link_up(link);
    }
    return t;
}

/* Adds the frame's checksum, which the fuzzer would not find. */
static void receive_frame(struct cursor *in)
{
    uint8_t head[MESSAGE_PREFIX_SIZE + UINT8_MAX] = {0};
    struct bytes out;
    uint8_t type = cursor_u8(in);
    uint32_t group = cursor_u8(in);
    size_t len = cursor_u8(in);
    const uint8_t *body = cursor_take(in, len);
    if (!cursor_ok(in)) {
        return;
    }
    store_le32(head, group);
    memcpy(head + MESSAGE_PREFIX_SIZE, body, len);
    if (group == 0 && type == PEER_FEATURES) {
        world.has_features = len >= 4 && (body[0] & LINK_FEATURES_1) != 0;
    }
    const struct frame frame = {
        .type = type, .head = head, .head_len = (uint32_t)(MESSAGE_PREFIX_SIZE + len)};
    bytes_init(&out, 1024);
    frame_put(&out, &frame);
    world.read(&world.stream, out.data, out.len, 0);
    bytes_close(&out);
}

static void run_link(unsigned mode, struct cursor *in)
{
    struct transport *t = open_link(mode);
    while (world.read != NULL && cursor_ok(in)) {
        receive_frame(in);
        env_run_deferred(&world.deferred);
        assert(transport_connected(t, PEER_ID) == world.is_up);
        assert(transport_peer_knows_sleep(t, PEER_ID) == (world.is_up && world.has_features));
    }
    transport_detach(t, GROUP_ID);
    transport_close(t, NULL, NULL);
    world.closed(world.closed_data);
    env_run_deferred(&world.deferred);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct error err;
    if (size < 3) {
        return 0;
    }
    entry_heap_install();
    log_set_level(LOG_ERROR);
    if ((data[0] & IS_LINK) != 0) {
        struct cursor in;
        cursor_init(&in, data + 1, size - 1);
        run_link(data[0], &in);
        return 0;
    }
    size_t split = 3 + load_le16(data + 1) % (size - 2);
    (void)decode(data[0] % 64, data + 3, split - 3, data + split, size - split, &err);
    return 0;
}
