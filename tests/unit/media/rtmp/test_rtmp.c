#include <assert.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "../media_golden.h"
#include "media/rtmp/amf0.h"
#include "media/rtmp/chunk.h"
#include "media/rtmp/rtmp.h"

struct seen {
    struct rtmp *rtmp;
    enum { ACCEPT, REJECT, WAIT } answer;
    char app[64], name[64];
    unsigned publishes, videos, audios, unpublishes, metadata, skipped;
    size_t name_len;
    uint32_t last_ms;
    size_t bytes;
    uint32_t first_byte;
    uint8_t head[8]; /* of the last body */
    double width;
};

static void on_publish(void *data, const char *app, const char *name)
{
    struct seen *s = data;
    s->publishes++;
    s->name_len = strlen(name);
    strncpy(s->app, app, sizeof(s->app) - 1);
    strncpy(s->name, name, sizeof(s->name) - 1);
    if (s->answer == ACCEPT) {
        assert_int_equal(rtmp_publish_accept(s->rtmp, NULL), 0);
    } else if (s->answer == REJECT) {
        rtmp_publish_reject(s->rtmp, "no such key");
    }
}

static void on_media(void *data, enum rtmp_media type, uint32_t ms, const uint8_t *body, size_t len)
{
    struct seen *s = data;
    s->videos += type == RTMP_VIDEO;
    s->audios += type == RTMP_AUDIO;
    s->last_ms = ms;
    s->bytes += len;
    s->first_byte = body[0];
    memcpy(s->head, body, len < sizeof(s->head) ? len : sizeof(s->head));
}

static void on_metadata(void *data, const struct rtmp_metadata *m)
{
    struct seen *s = data;
    s->metadata++;
    s->width = m->width;
}

static void on_unpublish(void *data)
{
    ((struct seen *)data)->unpublishes++;
}

static void on_skipped(void *data, const char *what)
{
    assert_true(strlen(what) > 0);
    ((struct seen *)data)->skipped++;
}

static struct rtmp *open_session(struct seen *s)
{
    struct rtmp_events events = {s, on_publish, on_media, on_metadata, on_unpublish, on_skipped};
    assert_int_equal(rtmp_new(&events, &s->rtmp), 0);
    return s->rtmp;
}

static bool output_has(struct rtmp *r, const char *text)
{
    const struct bytes *out = rtmp_output(r);
    return memmem(out->data, out->len, text, strlen(text)) != NULL;
}

/* Handshake, connect and publish, as raw chunks. */
static void put_command(struct bytes *b, const char *name, double transaction, const char *arg)
{
    struct bytes body;
    bytes_init(&body, 8192);
    amf0_put_string(&body, name);
    amf0_put_number(&body, transaction);
    amf0_put_null(&body);
    if (arg != NULL) {
        amf0_put_string(&body, arg);
    }
    rtmp_put_message(b, 128, 3, 20, 0, body.data, body.len);
    bytes_close(&body);
}

static void put_greeting(struct bytes *b)
{
    bytes_put_u8(b, 3);
    for (int i = 0; i < 1536 * 2; i++) {
        bytes_put_u8(b, (uint8_t)i);
    }
    put_command(b, "connect", 1, NULL);
}

static void put_publish(struct bytes *b, const char *name)
{
    put_greeting(b);
    put_command(b, "createStream", 4, NULL);
    put_command(b, "publish", 5, name);
}

static struct rtmp *publishing_as(struct seen *s, const char *name)
{
    struct bytes b;
    bytes_init(&b, 16384);
    put_publish(&b, name);
    open_session(s);
    assert_int_equal(rtmp_receive(s->rtmp, b.data, b.len, NULL), 0);
    assert_int_equal(s->publishes, 1);
    bytes_close(&b);
    return s->rtmp;
}

static struct rtmp *publishing(struct seen *s)
{
    return publishing_as(s, "key");
}

static void check_recording(const struct seen *s)
{
    assert_int_equal(s->publishes, 1);
    assert_string_equal(s->app, "live");
    assert_string_equal(s->name, "live_alice_key?a=b");
    assert_int_equal(s->metadata, 1);
    assert_true(s->width == 160);
    assert_int_equal(s->videos, 1 + 75 + 1); /* configuration, frames, end of sequence */
    assert_true(s->audios > 210);
    assert_int_equal(s->unpublishes, 1);
}

static void rtmp_receive__limits_memory_before_a_key_is_accepted(void **state)
{
    (void)state;
    struct seen s = {0};
    struct error err = {0};
    uint8_t body[RTMP_ASSEMBLY_EARLY_MAX + 1] = {0};
    struct bytes b;
    bytes_init(&b, 4 * sizeof(body));
    put_greeting(&b);
    rtmp_put_message(&b, 128, 4, 9, 1, body, sizeof(body));
    struct rtmp *r = open_session(&s);
    assert_int_equal(rtmp_receive(r, b.data, b.len, &err), WEIR_ETOOBIG);
    assert_non_null(strstr(err.text, "unfinished messages"));
    bytes_close(&b);
    rtmp_free(r);
}

static void rtmp_receive__accepts_a_recording_of_ffmpeg(void **state)
{
    (void)state;
    struct seen s = {0};
    struct bytes in = golden_read("rtmp_ffmpeg.bin");
    struct rtmp *r = open_session(&s);
    assert_int_equal(rtmp_receive(r, in.data, in.len, NULL), 0);
    check_recording(&s);
    assert_true(output_has(r, "NetConnection.Connect.Success"));
    assert_true(output_has(r, "NetStream.Publish.Start"));
    rtmp_free(r);
    bytes_close(&in);
}

static void rtmp_receive__accepts_a_recording_of_obs(void **state)
{
    (void)state;
    struct seen s = {0};
    struct bytes in = golden_read("rtmp_obs.bin");
    struct rtmp *r = open_session(&s);
    assert_int_equal(rtmp_receive(r, in.data, in.len, NULL), 0);
    assert_string_equal(s.name, "live_bob_key?x=y");
    assert_int_equal(s.metadata, 1);
    assert_true(s.videos > 60 && s.audios > 200);
    assert_int_equal(s.unpublishes, 1);
    assert_string_equal(rtmp_encoder(r), "FMLE/3.0 (compatible; FMSc/1.0)");
    rtmp_free(r);
    bytes_close(&in);
}

static void rtmp_receive__does_not_depend_on_read_sizes(void **state)
{
    (void)state;
    static const size_t slices[] = {1, 7, 129, 4096};
    struct bytes in = golden_read("rtmp_ffmpeg.bin");
    for (size_t i = 0; i < 4; i++) {
        struct seen s = {0};
        struct rtmp *r = open_session(&s);
        for (size_t at = 0; at < in.len; at += slices[i]) {
            size_t n = in.len - at < slices[i] ? in.len - at : slices[i];
            assert_int_equal(rtmp_receive(r, in.data + at, n, NULL), 0);
            bytes_reset(rtmp_output(r));
        }
        check_recording(&s);
        rtmp_free(r);
    }
    bytes_close(&in);
}

static void publish__is_refused_with_bad_name(void **state)
{
    (void)state;
    struct seen s = {.answer = REJECT};
    struct bytes b;
    bytes_init(&b, 8192);
    put_publish(&b, "key");
    struct rtmp *r = open_session(&s);
    assert_int_equal(rtmp_receive(r, b.data, b.len, NULL), WEIR_ECLOSED);
    assert_true(output_has(r, "NetStream.Publish.BadName"));
    assert_true(output_has(r, "no such key"));
    assert_false(output_has(r, "NetStream.Publish.Start"));
    assert_int_equal(rtmp_receive(r, b.data, 1, NULL), WEIR_ECLOSED);
    rtmp_free(r);
    bytes_close(&b);
}

static void publish__buffers_frames_until_it_is_answered(void **state)
{
    (void)state;
    struct seen s = {.answer = WAIT};
    struct bytes in = golden_read("rtmp_ffmpeg.bin");
    struct rtmp *r = open_session(&s);
    assert_int_equal(rtmp_receive(r, in.data, in.len, NULL), 0);
    assert_int_equal(s.videos, 0);
    assert_false(rtmp_wants_input(r));
    assert_int_equal(rtmp_publish_accept(r, NULL), 0);
    check_recording(&s);
    rtmp_free(r);
    bytes_close(&in);
}

static void fc_publish__is_answered_with_its_transaction_id(void **state)
{
    (void)state;
    struct seen s = {0};
    struct bytes b, want;
    bytes_init(&b, 8192);
    bytes_init(&want, 64);
    put_greeting(&b);
    put_command(&b, "FCPublish", 77, "key");
    amf0_put_string(&want, "onFCPublish");
    amf0_put_number(&want, 77);
    struct rtmp *r = open_session(&s);
    assert_int_equal(rtmp_receive(r, b.data, b.len, NULL), 0);
    const struct bytes *out = rtmp_output(r);
    assert_non_null(memmem(out->data, out->len, want.data, want.len));
    rtmp_free(r);
    bytes_close(&b);
    bytes_close(&want);
}

/* A chunk of a video message: format, chunk stream in one byte. */
static void put_header(struct bytes *b, uint8_t format, uint8_t id, uint32_t time, uint32_t length)
{
    bytes_put_u8(b, (uint8_t)(format << 6 | id));
    if (format <= 2) {
        bytes_put_be24(b, time);
    }
    if (format <= 1) {
        bytes_put_be24(b, length);
        bytes_put_u8(b, 9);
    }
    if (format == 0) {
        bytes_put_le32(b, 1);
    }
}

static void put_payload(struct bytes *b, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        bytes_put_u8(b, 0x17);
    }
}

static void receive(struct rtmp *r, struct bytes *b)
{
    assert_int_equal(rtmp_receive(r, b->data, b->len, NULL), 0);
    bytes_reset(b);
}

static void extended_timestamp__is_taken_with_and_without_repetition(void **state)
{
    (void)state;
    for (int repeated = 0; repeated <= 1; repeated++) {
        struct seen s = {0};
        struct rtmp *r = publishing(&s);
        struct bytes b;
        bytes_init(&b, 8192);
        put_header(&b, 0, 6, 0xffffff, 300);
        bytes_put_be32(&b, 0x01000000);
        put_payload(&b, 128);
        for (int i = 0; i < 2; i++) {
            put_header(&b, 3, 6, 0, 0);
            if (repeated != 0) {
                bytes_put_be32(&b, 0x01000000);
            }
            put_payload(&b, i == 0 ? 128 : 44);
        }
        receive(r, &b);
        assert_int_equal(s.videos, 1);
        assert_int_equal(s.last_ms, 0x01000000);
        assert_int_equal(s.bytes, 300);
        assert_int_equal(s.first_byte, 0x17);
        bytes_close(&b);
        rtmp_free(r);
    }
}

static void extended_timestamp__is_a_delta_on_format_one(void **state)
{
    (void)state;
    struct seen s = {0};
    struct rtmp *r = publishing(&s);
    struct bytes b;
    bytes_init(&b, 8192);
    put_header(&b, 0, 6, 1000, 10);
    put_payload(&b, 10);
    put_header(&b, 1, 6, 0xffffff, 10);
    bytes_put_be32(&b, 0x02000000);
    put_payload(&b, 10);
    receive(r, &b);
    assert_int_equal(s.last_ms, 1000 + 0x02000000);
    bytes_close(&b);
    rtmp_free(r);
}

static void timestamps__wrap_and_accept_negative_deltas(void **state)
{
    (void)state;
    struct seen s = {0};
    struct rtmp *r = publishing(&s);
    struct bytes b;
    bytes_init(&b, 8192);
    put_header(&b, 0, 6, 0xffffff, 10);
    bytes_put_be32(&b, 0xfffffff0);
    put_payload(&b, 10);
    put_header(&b, 2, 6, 0x20, 0);
    put_payload(&b, 10);
    receive(r, &b);
    assert_int_equal(s.last_ms, 0x10);
    put_header(&b, 2, 6, 0xffffff, 0);
    bytes_put_be32(&b, 0xffffffff);
    put_payload(&b, 10);
    receive(r, &b);
    assert_int_equal(s.last_ms, 0x0f);
    bytes_close(&b);
    rtmp_free(r);
}

static void chunk_streams__have_ids_of_one_two_and_three_bytes(void **state)
{
    (void)state;
    struct seen s = {0};
    struct rtmp *r = publishing(&s);
    struct bytes b;
    bytes_init(&b, 8192);
    static const struct {
        uint8_t bytes[3];
        size_t n;
    } ids[] = {{{63}, 1}, {{0, 255}, 2}, {{1, 0xff, 0xff}, 3}};
    for (size_t i = 0; i < 3; i++) {
        bytes_put(&b, ids[i].bytes, ids[i].n);
        bytes_put_be24(&b, 5);
        bytes_put_be24(&b, 10);
        bytes_put_u8(&b, 9);
        bytes_put_le32(&b, 1);
        put_payload(&b, 10);
    }
    receive(r, &b);
    assert_int_equal(s.videos, 3);
    bytes_close(&b);
    rtmp_free(r);
}

static void chunk_streams__are_limited(void **state)
{
    (void)state;
    struct seen s = {0};
    struct rtmp *r = publishing(&s);
    struct bytes b;
    bytes_init(&b, 8192);
    for (unsigned i = 0; i < RTMP_CHUNK_STREAMS_MAX; i++) {
        const uint8_t id[] = {0, (uint8_t)i};
        bytes_put(&b, id, 2);
        bytes_put_be24(&b, 0);
        bytes_put_be24(&b, 1);
        bytes_put_u8(&b, 9);
        bytes_put_le32(&b, 1);
        put_payload(&b, 1);
    }
    struct error err;
    assert_int_equal(rtmp_receive(r, b.data, b.len, &err), WEIR_EPROTO);
    assert_non_null(strstr(err.text, "one too many"));
    bytes_close(&b);
    rtmp_free(r);
}

static void messages__are_limited_and_allocate_only_received_bytes(void **state)
{
    (void)state;
    struct seen s = {0};
    struct rtmp *r = publishing(&s);
    struct bytes b;
    bytes_init(&b, 8192);
    put_header(&b, 0, 6, 0, 0xffffff); /* just below the limit: waits for bytes */
    put_payload(&b, 100);
    receive(r, &b);
    rtmp_free(r);
    bytes_close(&b);
    static_assert(RTMP_MESSAGE_MAX > 0xffffff, "every encodable length is accepted");
}

static void acknowledgement__comes_within_the_peers_window(void **state)
{
    (void)state;
    struct seen s = {0};
    struct rtmp *r = publishing(&s);
    struct bytes b;
    bytes_init(&b, 1u << 20);
    const uint8_t window[] = {0, 0, 0x10, 0}; /* 4096 */
    rtmp_put_message(&b, 128, 2, 5, 0, window, 4);
    receive(r, &b);
    bytes_reset(rtmp_output(r));
    put_header(&b, 0, 6, 0, 2560);
    put_payload(&b, 128);
    for (int i = 0; i < 19; i++) {
        put_header(&b, 3, 6, 0, 0);
        put_payload(&b, 128);
    }
    receive(r, &b);
    const struct bytes *out = rtmp_output(r);
    assert_int_equal(out->len, 16);
    assert_int_equal(out->data[7], 3);
    bytes_close(&b);
    rtmp_free(r);
}

static void abort__drops_a_half_sent_message(void **state)
{
    (void)state;
    struct seen s = {0};
    struct rtmp *r = publishing(&s);
    struct bytes b;
    bytes_init(&b, 8192);
    const uint8_t id[] = {0, 0, 0, 6};
    put_header(&b, 0, 6, 0, 200);
    put_payload(&b, 128);
    rtmp_put_message(&b, 128, 2, 2, 0, id, 4);
    put_header(&b, 0, 6, 40, 10);
    put_payload(&b, 10);
    receive(r, &b);
    assert_int_equal(s.videos, 1);
    assert_int_equal(s.bytes, 10);
    bytes_close(&b);
    rtmp_free(r);
}

static void send_data(struct rtmp *r, const void *body, size_t len)
{
    struct bytes b;
    bytes_init(&b, 8192);
    rtmp_put_message(&b, 128, 4, 18, 1, body, len);
    assert_int_equal(rtmp_receive(r, b.data, b.len, NULL), 0);
    bytes_close(&b);
}

static void vod_track__of_obs_29_becomes_the_second_track_on_request(void **state)
{
    (void)state;
    /* Its byte array has 202 bytes. The object's end follows. */
    static const char head[] = "\2\0\17additionalMedia\3\0\2id\2\0\7stream0"
                               "\0\5media\x11\x0c\x83\x15\xaf\1!";
    uint8_t message[sizeof(head) - 1 + 199 + 3] = {0};
    memcpy(message, head, sizeof(head) - 1);
    message[sizeof(message) - 1] = AMF0_OBJECT_END;
    struct seen s = {0};
    struct rtmp *r = publishing(&s);
    send_data(r, message, sizeof(message));
    rtmp_take_vod_track(r);
    for (size_t len = 1; len < sizeof(message) - 3; len++) {
        send_data(r, message, len);
    }
    assert_int_equal(s.audios, 0);
    send_data(r, message, sizeof(message));
    assert_int_equal(s.audios, 1);
    assert_int_equal(s.bytes, 7 + 200);
    assert_memory_equal(s.head, "\x95\1mp4a\1!", sizeof(s.head));
    rtmp_free(r);
}

static void aggregate__is_split_and_moved_to_the_messages_time(void **state)
{
    (void)state;
    struct seen s = {0};
    struct rtmp *r = publishing(&s);
    struct bytes b, body;
    bytes_init(&b, 8192);
    bytes_init(&body, 8192);
    for (uint32_t i = 0; i < 2; i++) {
        bytes_put_u8(&body, i == 0 ? 9 : 8);
        bytes_put_be24(&body, 5);
        bytes_put_be24(&body, 500 + i * 20);
        bytes_put_u8(&body, 0);
        bytes_put_be24(&body, 0);
        put_payload(&body, 5);
        bytes_put_be32(&body, 16);
    }
    bytes_put_u8(&b, 6);
    bytes_put_be24(&b, 9000);
    bytes_put_be24(&b, (uint32_t)body.len);
    bytes_put_u8(&b, 22);
    bytes_put_le32(&b, 1);
    bytes_put(&b, body.data, body.len);
    receive(r, &b);
    assert_true(s.videos == 1 && s.audios == 1);
    assert_int_equal(s.last_ms, 9020);
    bytes_close(&b);
    bytes_close(&body);
    rtmp_free(r);
}

static void ping__is_answered(void **state)
{
    (void)state;
    struct seen s = {0};
    struct rtmp *r = publishing(&s);
    struct bytes b;
    bytes_init(&b, 8192);
    const uint8_t ping[] = {0, 6, 1, 2, 3, 4};
    const uint8_t pong[] = {0, 7, 1, 2, 3, 4};
    rtmp_put_message(&b, 128, 2, 4, 0, ping, sizeof(ping));
    receive(r, &b);
    const struct bytes *out = rtmp_output(r);
    assert_non_null(memmem(out->data, out->len, pong, sizeof(pong)));
    bytes_close(&b);
    rtmp_free(r);
}

static void pings__of_a_peer_that_reads_no_answers_end_the_connection(void **state)
{
    (void)state;
    struct seen s = {0};
    struct rtmp *r = publishing(&s);
    struct bytes b;
    bytes_init(&b, 8192);
    const uint8_t ping[] = {0, 6, 1, 2, 3, 4};
    for (int i = 0; i < 100; i++) {
        rtmp_put_message(&b, 128, 2, 4, 0, ping, sizeof(ping));
    }
    int rc = 0;
    for (int i = 0; i < 10000 && rc == 0; i++) {
        rc = rtmp_receive(r, b.data, b.len, NULL);
    }
    assert_true(rc < 0);
    bytes_close(&b);
    rtmp_free(r);
}

static void chunk_streams__may_begin_with_format_one(void **state)
{
    (void)state;
    struct seen s = {0};
    struct rtmp *r = publishing(&s);
    struct bytes b;
    bytes_init(&b, 8192);
    put_header(&b, 1, 6, 40, 10);
    put_payload(&b, 10);
    put_header(&b, 1, 6, 33, 10);
    put_payload(&b, 10);
    receive(r, &b);
    assert_int_equal(s.videos, 2);
    assert_int_equal(s.last_ms, 73);
    put_header(&b, 2, 7, 33, 0); /* the length of its message is unknown */
    struct error err;
    assert_int_equal(rtmp_receive(r, b.data, b.len, &err), WEIR_EPROTO);
    assert_non_null(strstr(err.text, "without a message length"));
    bytes_close(&b);
    rtmp_free(r);
}

static void malformed_messages__of_a_publisher_are_skipped(void **state)
{
    (void)state;
    static const struct {
        uint8_t type, len, body[16];
    } messages[] = {
        {20, 1, {9}},                               /* malformed command */
        {20, 3, {2, 0, 9}},                         /* truncated */
        {17, 0, {0}},                               /* AMF3, empty */
        {1, 2, {0, 0}},                             /* chunk size, truncated */
        {1, 4, {0, 0, 0, 0}},                       /* chunk size 0 */
        {3, 0, {0}},                                /* acknowledgement of nothing */
        {22, 5, {9, 0, 0, 9, 9}},                   /* aggregate, truncated */
        {18, 2, {2, 0}},                            /* data, truncated */
        {4, 1, {0}},                                /* user control, truncated */
        {16, 4, {1, 2, 3, 4}},                      /* a shared object */
        {99, 4, {1, 2, 3, 4}},                      /* undefined type */
        {20, 16, {2, 0, 4, 'p', 'l', 'a', 'y', 0}}, /* a player's command */
    };
    struct seen s = {0};
    struct rtmp *r = publishing(&s);
    struct bytes b;
    bytes_init(&b, 8192);
    for (size_t i = 0; i < sizeof(messages) / sizeof(messages[0]); i++) {
        rtmp_put_message(&b, 128, 3, messages[i].type, 1, messages[i].body, messages[i].len);
    }
    put_command(&b, "connect", 9, "again");
    put_command(&b, "publish", 10, "again");
    put_header(&b, 0, 6, 40, 10);
    put_payload(&b, 10);
    receive(r, &b);
    assert_int_equal(s.videos, 1);
    assert_int_equal(s.publishes, 1);
    assert_true(s.skipped >= 8);
    bytes_close(&b);
    rtmp_free(r);
}

static void publish__accepts_long_and_empty_names(void **state)
{
    (void)state;
    for (int i = 0; i < 3; i++) {
        char name[RTMP_NAME_MAX];
        memset(name, 'x', sizeof(name));
        name[i == 0 ? 360 : i == 1 ? 0 : sizeof(name) - 1] = 0;
        struct seen s = {.answer = WAIT};
        struct rtmp *r = publishing_as(&s, name);
        assert_int_equal(s.publishes, 1);
        assert_int_equal(s.name_len, i == 0 ? 360 : i == 1 ? 0 : RTMP_NAME_MAX - 1);
        rtmp_free(r);
    }
}

static void publish__refuses_a_name_that_does_not_fit(void **state)
{
    (void)state;
    char name[RTMP_NAME_MAX + 1] = "";
    struct seen s = {.answer = WAIT};
    struct bytes b;
    memset(name, 'x', RTMP_NAME_MAX);
    bytes_init(&b, 16384);
    put_publish(&b, name);
    open_session(&s);
    assert_int_equal(rtmp_receive(s.rtmp, b.data, b.len, NULL), WEIR_EPROTO);
    assert_int_equal(s.publishes, 0);
    bytes_close(&b);
    rtmp_free(s.rtmp);
}

static void unpublish__is_reported_once_and_ends_the_media(void **state)
{
    (void)state;
    struct seen s = {0};
    struct rtmp *r = publishing(&s);
    struct bytes b;
    bytes_init(&b, 8192);
    put_command(&b, "FCUnpublish", 6, "key");
    put_command(&b, "deleteStream", 7, NULL);
    put_header(&b, 0, 6, 0, 10);
    put_payload(&b, 10);
    receive(r, &b);
    assert_int_equal(s.unpublishes, 1);
    assert_int_equal(s.videos, 0);
    bytes_close(&b);
    rtmp_free(r);
}

static void other_protocols__are_refused_at_the_first_byte(void **state)
{
    (void)state;
    struct seen s = {0};
    struct rtmp *r = open_session(&s);
    struct error err;
    assert_int_equal(rtmp_receive(r, (const uint8_t *)"GET / HTTP/1.1", 14, &err), WEIR_EPROTO);
    assert_non_null(strstr(err.text, "not an RTMP client"));
    rtmp_free(r);
}

static void publish__before_connect_is_an_error(void **state)
{
    (void)state;
    struct seen s = {0};
    struct bytes b;
    bytes_init(&b, 8192);
    bytes_put_u8(&b, 3);
    for (int i = 0; i < 1536 * 2; i++) {
        bytes_put_u8(&b, 0);
    }
    put_command(&b, "publish", 5, "key");
    struct rtmp *r = open_session(&s);
    assert_int_equal(rtmp_receive(r, b.data, b.len, NULL), WEIR_EPROTO);
    rtmp_free(r);
    bytes_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rtmp_receive__limits_memory_before_a_key_is_accepted),
        cmocka_unit_test(rtmp_receive__accepts_a_recording_of_ffmpeg),
        cmocka_unit_test(rtmp_receive__accepts_a_recording_of_obs),
        cmocka_unit_test(rtmp_receive__does_not_depend_on_read_sizes),
        cmocka_unit_test(publish__is_refused_with_bad_name),
        cmocka_unit_test(publish__buffers_frames_until_it_is_answered),
        cmocka_unit_test(publish__before_connect_is_an_error),
        cmocka_unit_test(fc_publish__is_answered_with_its_transaction_id),
        cmocka_unit_test(extended_timestamp__is_taken_with_and_without_repetition),
        cmocka_unit_test(extended_timestamp__is_a_delta_on_format_one),
        cmocka_unit_test(timestamps__wrap_and_accept_negative_deltas),
        cmocka_unit_test(chunk_streams__have_ids_of_one_two_and_three_bytes),
        cmocka_unit_test(chunk_streams__are_limited),
        cmocka_unit_test(messages__are_limited_and_allocate_only_received_bytes),
        cmocka_unit_test(acknowledgement__comes_within_the_peers_window),
        cmocka_unit_test(abort__drops_a_half_sent_message),
        cmocka_unit_test(vod_track__of_obs_29_becomes_the_second_track_on_request),
        cmocka_unit_test(aggregate__is_split_and_moved_to_the_messages_time),
        cmocka_unit_test(ping__is_answered),
        cmocka_unit_test(pings__of_a_peer_that_reads_no_answers_end_the_connection),
        cmocka_unit_test(chunk_streams__may_begin_with_format_one),
        cmocka_unit_test(malformed_messages__of_a_publisher_are_skipped),
        cmocka_unit_test(publish__accepts_long_and_empty_names),
        cmocka_unit_test(publish__refuses_a_name_that_does_not_fit),
        cmocka_unit_test(unpublish__is_reported_once_and_ends_the_media),
        cmocka_unit_test(other_protocols__are_refused_at_the_first_byte),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
