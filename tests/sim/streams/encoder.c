/* Encoders that send a small file in a loop over RTMP, with a number in each frame. One that loses
 * its connection tries the next node after a pause. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "frames.h"
#include "media/rtmp/client.h"
#include "proto/accounts.pb-c.h"
#include "streams.h"
#include "views/accounts/accounts.h"
#include "views/record.h"

#define FLV_HEADER_SIZE  13
#define FLV_VIDEO        9
#define AVC_HEADER_SIZE  5
#define FILE_MS          2048
#define PERIOD_MS        128
#define CONNECT_LIMIT_US 1000000
#define FIRST_CONNECT_US 500000

struct encoder {
    unsigned number, node;
    struct restream_target target;
    struct env_timer timer;
    struct env_stream *stream; /* NULL: it waits to connect */
    struct rtmp_client client;
    uint64_t next_period_ns; /* late timers must not slow the video down */
    uint32_t sent_ms;        /* on this connection */
};

static struct encoder encoders[STREAMS_MAX];
static unsigned n_disconnects;
static bool stay_away;
static struct {
    uint8_t bytes[8192];
    size_t len;
} file;

/* --- Streaming --- */

static void on_connect_due(struct env_timer *timer);

static void reconnect_later(struct encoder *e)
{
    sim_say("encoder of " CHANNEL_FORMAT " leaves n%u", e->number, e->node);
    env_stream_close(e->stream, NULL, NULL);
    e->stream = NULL;
    n_disconnects++;
    rtmp_client_close(&e->client);
    e->node = e->node % sim.n_nodes + 1;
    env_timer_start(&e->timer, ENCODER_PAUSE_NS / SIM_US, on_connect_due);
}

static void flush(struct encoder *e)
{
    const struct iovec all = {e->client.out.data, e->client.out.len};
    ssize_t n = all.iov_len > 0 ? env_stream_try_send(e->stream, &all, 1) : 0;
    if (n < 0) {
        reconnect_later(e);
    } else {
        bytes_consume(&e->client.out, (size_t)n);
    }
}

static void put_numbered(struct encoder *e, struct rtmp_message m)
{
    struct bytes body;
    bytes_init(&body, sizeof(file.bytes));
    bytes_put(&body, m.body, AVC_HEADER_SIZE);
    frames_put_number(e->number, m.timestamp_ms == 0, &body);
    bytes_put(&body, m.body + AVC_HEADER_SIZE, m.len - AVC_HEADER_SIZE);
    require(bytes_error(&body) == 0, "numbering a frame");
    m.body = body.data;
    m.len = (uint32_t)body.len;
    rtmp_client_put(&e->client.out, &m);
    bytes_close(&body);
}

static void put_period(struct encoder *e)
{
    uint32_t from_ms = e->sent_ms % FILE_MS;
    struct cursor in;
    cursor_init(&in, file.bytes + FLV_HEADER_SIZE, file.len - FLV_HEADER_SIZE);
    while (cursor_left(&in) > 0) {
        struct rtmp_message m = {.type = cursor_u8(&in), .stream_id = e->client.stream_id};
        m.len = cursor_be24(&in);
        uint32_t time_ms = cursor_be24(&in);
        (void)cursor_be32(&in);
        m.body = cursor_take(&in, m.len + 4);
        m.timestamp_ms = e->sent_ms - from_ms + time_ms;
        bool is_frame = m.type <= FLV_VIDEO && m.body[1] == 1;
        if (time_ms - from_ms >= PERIOD_MS) {
            continue;
        }
        if (is_frame && m.type == FLV_VIDEO) {
            put_numbered(e, m);
        } else if (is_frame || e->sent_ms == 0) {
            rtmp_client_put(&e->client.out, &m);
        }
    }
    e->sent_ms += PERIOD_MS;
}

static void on_period(struct env_timer *timer)
{
    struct encoder *e = timer->data;
    e->next_period_ns += PERIOD_MS * SIM_MS;
    env_timer_start(timer, (e->next_period_ns - sim.now_ns) / SIM_US, on_period);
    if (e->client.state == RTMP_CLIENT_PUBLISHING) {
        put_period(e);
    }
    flush(e);
}

static void on_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    struct encoder *e = env_stream_data(stream);
    if (status != 0 || rtmp_client_receive(&e->client, data, n) != 0) {
        reconnect_later(e);
        return;
    }
    flush(e);
}

static void on_connected(struct env_stream *stream, int status)
{
    struct encoder *e = env_stream_data(stream);
    if (status != 0) {
        reconnect_later(e);
        return;
    }
    env_stream_read_start(stream, on_read);
    e->next_period_ns = sim.now_ns;
    on_period(&e->timer);
}

static void on_timeout(struct env_timer *timer)
{
    reconnect_later(timer->data);
}

static void on_connect_due(struct env_timer *timer)
{
    struct encoder *e = timer->data;
    if (stay_away) {
        return;
    }
    e->sent_ms = 0;
    rtmp_client_init(&e->client, &e->target);
    int rc = env_connect(timer->env, sim.machines[e->node].host, PORT_RTMP, on_connected, e,
                         &e->stream, NULL);
    require(rc == 0, "connecting an encoder");
    /* The kernel would retry a machine without power at growing intervals. */
    env_timer_start(timer, CONNECT_LIMIT_US, on_timeout);
}

void encoders_leave(unsigned node)
{
    for (unsigned i = 0; i < STREAMS_MAX; i++) {
        if (encoders[i].stream != NULL && encoders[i].node == node) {
            reconnect_later(&encoders[i]);
        }
    }
}

void encoders_stay_away(void)
{
    stay_away = true;
}

/* A close right behind it could reset the connection. */
static void say_goodbye(struct encoder *e)
{
    rtmp_client_unpublish(&e->client);
    env_timer_start(&e->timer, CONNECT_LIMIT_US, on_timeout);
    flush(e);
}

void encoders_disconnect(bool with_goodbye)
{
    for (struct encoder *e = encoders; e < encoders + STREAMS_MAX; e++) {
        if (e->stream == NULL) {
            continue;
        }
        if (with_goodbye && e->client.state == RTMP_CLIENT_PUBLISHING) {
            say_goodbye(e);
        } else {
            reconnect_later(e);
        }
    }
}

unsigned encoders_disconnects(void)
{
    return n_disconnects;
}

/* --- Channels --- */

static void on_produced(struct weir_produce *req, int status)
{
    require(status == 0, "creating a channel");
    free(req);
}

static void produce(struct weir_client *client, const char *name, const ProtobufCMessage *message)
{
    char key[RECORD_KEY_MAX];
    struct bytes value;
    bytes_init(&value, RECORD_BYTES_MAX);
    record_pack(VIEW_ACCOUNTS, name, message, &value, key);
    int rc = weir_produce(client, "accounts", WEIR_PARTITION_BY_KEY, key, strlen(key), value.data,
                          value.len, sim_alloc(sizeof(struct weir_produce)), on_produced);
    require(rc == 0, "producing a record");
    bytes_close(&value);
}

static void create_channel(struct weir_client *client, struct encoder *e)
{
    static const uint8_t secret[ACCOUNT_RANDOM_SIZE];
    char name[NAME_LEN_MAX + 1], key[ACCOUNT_SECRET_MAX];
    uint8_t hash[ACCOUNT_HASH_SIZE];
    Weir__UserCreate user = WEIR__USER_CREATE__INIT;
    Weir__ChannelCreate channel = WEIR__CHANNEL_CREATE__INIT;
    Weir__StreamKeySet key_set = WEIR__STREAM_KEY_SET__INIT;
    (void)snprintf(name, sizeof(name), CHANNEL_FORMAT, e->number);
    account_stream_key_make(name, secret, key, hash);
    user.name = user.display_name = channel.name = channel.owner = key_set.channel = name;
    key_set.key_hash = (ProtobufCBinaryData){sizeof(hash), hash};
    produce(client, name, &user.base);
    produce(client, name, &channel.base);
    produce(client, name, &key_set.base);
    require(restream_target_parse("rtmp://live.example.org/live", key, &e->target, NULL) == 0,
            "using a stream key");
}

static void load_file(void)
{
    FILE *in = fopen(SIM_VIDEO, "re");
    require(in != NULL, "opening the video");
    file.len = fread(file.bytes, 1, sizeof(file.bytes), in);
    require(feof(in) != 0, "reading the video");
    (void)fclose(in);
}

void encoders_start(struct env *env, unsigned n_streams)
{
    char broker[32];
    const char *seeds[] = {broker};
    const struct weir_client_options options = {
        .seeds = seeds, .n_seeds = 1, .secret = STREAMS_SECRET};
    struct weir_client *client = NULL;
    (void)snprintf(broker, sizeof(broker), "%s:%d", sim.machines[1].host, PORT_BROKER);
    require(weir_client_new(env, &options, &client, NULL) == 0, "starting the log's client");
    load_file();
    for (unsigned i = 0; i < n_streams; i++) {
        struct encoder *e = &encoders[i];
        *e = (struct encoder){.number = i, .node = 1 + i % sim.n_nodes};
        create_channel(client, e);
        require(env_timer_init(env, &e->timer) == 0, "making a timer");
        e->timer.data = e;
        env_timer_start(&e->timer, FIRST_CONNECT_US + sim_below(FILE_MS) * 1000, on_connect_due);
    }
}
