#include "studio.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/process.h"
#include "media/input/rerun/splice.h"
#include "media/intake/intake.h"
#include "media/intake/still.h"
#include "media/package/cmaf.h"
#include "nodes/services/video/reading.h"
#include "nodes/site/audience/right.h"

#define SOUND_HZ      44100 /* its frames never end with a segment */
#define SOUND_SAMPLES 1024
#define FRAMES_MAX    100
#define MARK_BYTES    10 /* '#' and the time in us */
#define BYTES_MAX     (1u << 20)

struct studio studio;

static struct {
    struct process_events events;
    struct frame_parser parser;
    struct splice splice;
} child;
static struct {
    struct reader reader;
    struct bytes bytes;
} reading;
static struct intake *intake;

/* --- The views --- */

__typeof__(events_each) __wrap_events_each;
int __wrap_events_each(struct views *views, const char *channel, event_cb cb, void *data)
{
    (void)views;
    (void)channel;
    int rc = cb(data, &studio.events[0]);
    return rc == 0 ? cb(data, &studio.events[1]) : rc;
}

__typeof__(event_get) __wrap_event_get;
int __wrap_event_get(struct views *views, const char *channel, uint64_t id,
                     struct schedule_event *ret_event)
{
    (void)views;
    (void)channel;
    *ret_event = studio.events[id - 1];
    return 0;
}

__typeof__(zones_find) __wrap_zones_find;
const struct zone *__wrap_zones_find(struct zones *zones, const char *name)
{
    (void)zones;
    (void)name;
    return &studio.zone;
}

__typeof__(hold_get) __wrap_hold_get;
bool __wrap_hold_get(const struct node *node, const char *channel, struct hold *ret_hold)
{
    (void)node;
    (void)channel;
    *ret_hold = studio.hold;
    return studio.hold.broadcast != 0;
}

__typeof__(watch_broadcast_audience) __wrap_watch_broadcast_audience;
int __wrap_watch_broadcast_audience(struct views *views, const char *channel, uint64_t broadcast,
                                    struct account_audience *ret)
{
    (void)views;
    (void)channel;
    *ret = broadcast == WATCH_LIVE ? studio.live_audience : studio.audience;
    return 0;
}

/* --- Storage --- */

__typeof__(reading_object) __wrap_reading_object;
int __wrap_reading_object(const struct reader *reader, const struct lifecycle_object *object)
{
    static const uint8_t stereo[] = {0x12, 0x10};
    struct codec_video video;
    struct codec_audio audio;
    (void)object;
    assert_int_equal(codec_video_parse(still_config, still_config_len, &video, NULL), 0);
    assert_int_equal(codec_audio_parse(stereo, sizeof(stereo), &audio, NULL), 0);
    cmaf_put_init(&reading.bytes, &video, studio.is_mute ? NULL : &audio);
    reading.reader = *reader;
    return 0;
}

struct track {
    struct cmaf_run run;
    struct cmaf_sample samples[FRAMES_MAX];
    uint8_t data[FRAMES_MAX * 16];
};

/* The frames that begin in the segment. Each is one NAL unit, also those of the sound. */
static void make_track(const struct lifecycle_segment *s, int64_t hz, uint32_t ticks,
                       struct track *t)
{
    int64_t dts = ((s->start_us * hz / SECOND_US) + ticks - 1) / ticks * ticks;
    t->run = (struct cmaf_run){.dts = dts, .samples = t->samples, .data = t->data};
    for (; dts * SECOND_US < (s->start_us + (int64_t)s->duration_us) * hz; dts += ticks) {
        uint8_t *frame = t->data + t->run.len;
        bool is_key = t->run.n_samples == 0;
        store_be32(frame, 1 + MARK_BYTES);
        frame[4] = is_key ? 0x65 : 0x41;
        (void)snprintf((char *)frame + 5, MARK_BYTES + 1, "#%09u",
                       (unsigned)(dts * SECOND_US / hz) % 1000000000u);
        t->samples[t->run.n_samples++] = (struct cmaf_sample){ticks, 5 + MARK_BYTES, 0, is_key};
        t->run.len += 5 + MARK_BYTES;
    }
}

__typeof__(reading_segment) __wrap_reading_segment;
int __wrap_reading_segment(const struct reader *reader, const struct lifecycle_segment *segment,
                           const char *object)
{
    struct track video, audio = {0};
    (void)object;
    assert_false(segment->removed);
    make_track(segment, CMAF_VIDEO_HZ, CMAF_VIDEO_HZ / (SECOND_US / PICTURE_US), &video);
    if (!studio.is_mute) {
        make_track(segment, SOUND_HZ, SOUND_SAMPLES, &audio);
    }
    cmaf_put_fragment(&reading.bytes, 1, &video.run, &audio.run);
    reading.bytes.len -= studio.is_damaged;
    reading.reader = *reader;
    return 0;
}

static void finish_reads(void)
{
    while (reading.bytes.len > 0) {
        struct http_body *body = http_body_copy(reading.bytes.data, reading.bytes.len);
        bytes_reset(&reading.bytes);
        reading.reader.cb(reading.reader.data, studio.read_status, body);
        http_body_unref(body);
    }
}

/* --- The process --- */

static void answer(const struct input_message *m)
{
    struct bytes out;
    bytes_init(&out, BYTES_MAX);
    input_wire_put(&out, m);
    child.events.read(child.events.data, out.data, out.len);
    bytes_close(&out);
}

static void on_tag(void *data, enum rtmp_media type, uint32_t at_ms, const uint8_t *body,
                   size_t len)
{
    (void)data;
    answer(&(struct input_message){(enum input_wire_type)type, 0, at_ms, body, len});
}

__typeof__(process_spawn) __wrap_process_spawn;
int __wrap_process_spawn(struct env *env, const char *verb, const char *const *variables,
                         struct process_shared shared, const struct process_events *events,
                         struct process **ret_process)
{
    (void)variables;
    (void)env;
    (void)verb;
    (void)shared;
    child.events = *events;
    frame_parser_init(&child.parser, BYTES_MAX);
    splice_init(&child.splice, on_tag, NULL);
    *ret_process = (void *)&child;
    return 0;
}

__typeof__(process_write) __wrap_process_write;
int __wrap_process_write(struct process *p, const uint8_t *data, size_t n)
{
    struct frame frame;
    (void)p;
    assert_int_equal(frame_parser_feed(&child.parser, data, n), 0);
    while (frame_parser_next(&child.parser, &frame, NULL) == 1) {
        if (splice_take(&child.splice, &frame) != 0) {
            answer(&(struct input_message){.type = INPUT_WIRE_CLOSE});
        }
    }
    return studio.write_status;
}

__typeof__(process_queued_bytes) __wrap_process_queued_bytes;
size_t __wrap_process_queued_bytes(const struct process *p)
{
    (void)p;
    return 0;
}

__typeof__(process_free) __wrap_process_free;
void __wrap_process_free(struct process *p)
{
    if (p == NULL) {
        return;
    }
    frame_parser_close(&child.parser);
    splice_close(&child.splice);
}

/* --- The stream --- */

static void note(struct shown *shown, int64_t stream_us, const uint8_t *frame, size_t len)
{
    char digits[MARK_BYTES] = "";
    shown->n++;
    if (len > MARK_BYTES && frame[len - MARK_BYTES] == '#') {
        memcpy(digits, frame + len - MARK_BYTES + 1, MARK_BYTES - 1);
        assert_true(stream_us > shown->stream_us);
        shown->source_us = strtoll(digits, NULL, 10);
        shown->stream_us = stream_us;
    }
}

static void on_track(void *data, const struct wire_track *t)
{
    (void)data;
    if (t->type == WIRE_VIDEO && !t->fills) {
        note(&studio.picture, t->video.dts * SECOND_US / CMAF_VIDEO_HZ, t->video.data,
             t->video.len);
    } else if (t->type == WIRE_AUDIO) {
        note(&studio.sound, t->audio.samples * SECOND_US / SOUND_HZ, t->audio.data, t->audio.len);
    }
}

static void on_skipped(void *data, const char *what)
{
    (void)data;
    fail_msg("the intake has skipped: %s", what);
}

static int deliver(void)
{
    struct input_message m;
    int rc = playout_next(&studio.playout, &m);
    for (; rc == 1; rc = playout_next(&studio.playout, &m)) {
        const unsigned n_pictures = studio.picture.n;
        const int64_t at_ms = intake_predict_ms(intake, (enum rtmp_media)m.type, m.number);
        intake_set_clock(intake, env_wall_ms(studio.node.env));
        assert_int_equal(
            intake_media(intake, (enum rtmp_media)m.type, m.number, m.data, m.len, NULL), 0);
        if (studio.picture.n != n_pictures) { /* its cue would name the right place */
            const struct playout_origin origin = playout_origin_of(&studio.playout, &m);
            assert_in_range(llabs(origin.us - studio.picture.source_us), 0, PLAYOUT_SAME_US);
            assert_in_range(llabs((at_ms * 1000) - studio.picture.stream_us), 0, PLAYOUT_SAME_US);
        }
    }
    return rc;
}

int play_until(int64_t ms)
{
    int rc = studio.playout.reel == NULL ? playout_open(&studio.playout) : 0;
    while (rc == PLAYOUT_RUNS && env_wall_ms(studio.node.env) < (STUDIO_START_S * 1000) + ms) {
        studio.env.now_us += PICTURE_US;
        rc = playout_advance(&studio.playout);
        finish_reads();
        if (rc == PLAYOUT_RUNS) {
            rc = deliver();
        }
    }
    return rc;
}

int setup(void **state)
{
    const struct intake_events events = {NULL, on_skipped, on_track};
    (void)state;
    studio = (struct studio){.audience.scope = "own", .live_audience.scope = "live"};
    feed_open(&studio.feed);
    feed_rules(&studio.feed, VIEW_RULES_14);
    feed_live(&studio.feed);
    feed_segments(&studio.feed, 0, 0, 3);
    assert_int_equal(feed_end(&studio.feed, studio.feed.session), VERDICT_OK);
    virtual_env_init(&studio.env);
    /* Ticks fall between pictures: one may wait for sound that is stamped half a frame later. */
    studio.env.now_us = ((STUDIO_START_S - 1) * SECOND_US) + (PICTURE_US / 2);
    studio.node = (struct node){.env = &studio.env.base, .views = studio.feed.views};
    studio.playout = (struct playout){.node = &studio.node, .channel = FEED_CHANNEL};
    studio.events[0] = (struct schedule_event){.channel = FEED_CHANNEL,
                                               .id = 1,
                                               .local_s = STUDIO_START_S,
                                               .minutes = EVENT_MINUTES_MAX,
                                               .n_recordings = 1,
                                               .recordings = {FEED_BROADCAST},
                                               .loops = true};
    bytes_init(&reading.bytes, BYTES_MAX);
    return intake_new(1000, &events, &intake);
}

int teardown(void **state)
{
    (void)state;
    playout_close(&studio.playout);
    finish_reads();
    bytes_close(&reading.bytes);
    intake_free(intake);
    virtual_env_close(&studio.env);
    feed_close(&studio.feed);
    return 0;
}
