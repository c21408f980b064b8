#include "media/input/pull/output.h"

#include <string.h>

#include "base/text/strbuf.h"
#include "media/rtmp/flv.h"

#define WIRE_MAX      (64u << 20)
#define CONFIG_MAX    (64u << 10)
#define FRAME_MAX     (INPUT_WIRE_MAX - 64)
#define NO_PICTURE_MS 5000 /* of sound alone: the source has no video */

void pull_output_put(struct pull_output *o, const struct input_message *m)
{
    if (!o->is_over) {
        input_wire_put(&o->wire, m);
    }
}

static void put_tag(struct pull_output *o, bool video, uint32_t ms, const uint8_t *body, size_t len)
{
    if (len > 0 && len <= FRAME_MAX) {
        pull_output_put(o,
                        &(struct input_message){.type = video ? INPUT_WIRE_VIDEO : INPUT_WIRE_AUDIO,
                                                .number = ms,
                                                .data = body,
                                                .len = len});
    }
}

static bool begins_flow(struct pull_output *o, bool video, uint32_t ms, const uint8_t *body,
                        size_t len)
{
    struct flv_packet p;
    if (flv_parse_track(body, len, video, 0, &p, NULL) < 0) {
        return false;
    }
    if (p.kind == FLV_CONFIG) {
        o->has_video = o->has_video || video;
        bytes_reset(&o->configs[video]);
        bytes_put(&o->configs[video], body, len);
        return false;
    }
    if (video) {
        return p.key;
    }
    if (!o->has_sound) {
        o->has_sound = true;
        o->first_sound_ms = ms;
    }
    return !o->has_video && ms - o->first_sound_ms > NO_PICTURE_MS;
}

static void on_tag(void *data, enum rtmp_media type, uint32_t ms, const uint8_t *body, size_t len)
{
    struct pull_output *o = data;
    bool video = type == RTMP_VIDEO;
    if (!o->flows && begins_flow(o, video, ms, body, len)) {
        o->flows = true;
        put_tag(o, true, ms, o->configs[1].data, o->configs[1].len);
        put_tag(o, false, ms, o->configs[0].data, o->configs[0].len);
    }
    if (o->flows) {
        put_tag(o, video, ms, body, len);
    }
}

static void on_sample(void *data, const struct sync_sample *sample)
{
    struct pull_output *o = data;
    if (o->flows && !o->is_over) {
        input_wire_put_sample(&o->wire, 0, sample);
    }
}

void pull_output_init(struct pull_output *o)
{
    *o = (struct pull_output){.stream = {.cb = on_tag, .data = o, .sample = on_sample}};
    bytes_init(&o->wire, WIRE_MAX);
    bytes_init(&o->configs[0], CONFIG_MAX);
    bytes_init(&o->configs[1], CONFIG_MAX);
}

void pull_output_close(struct pull_output *o)
{
    bytes_close(&o->wire);
    bytes_close(&o->configs[0]);
    bytes_close(&o->configs[1]);
}

void pull_note(struct pull_output *o, const char *text)
{
    if (strcmp(text, o->note) != 0) {
        size_t len = str_shorten(o->note, sizeof(o->note), "%s", text);
        pull_output_put(o, PULL_MESSAGE(NOTE, .data = o->note, .len = len));
    }
}

void pull_fail(struct pull_output *o, enum pull_problem problem, const char *detail)
{
    pull_output_put(o,
                    PULL_MESSAGE(FAILED, .number = problem, .data = detail, .len = strlen(detail)));
    o->is_over = true;
}

void pull_fail_status(struct pull_output *o, unsigned status)
{
    char detail[ERROR_TEXT_MAX];
    (void)str_shorten(detail, sizeof(detail), "It answers with status %u.", status);
    if (status == 0) {
        pull_fail(o, PULL_UNREACHABLE, "");
    } else if (status == 401 || status == 403) {
        pull_fail(o, PULL_LOGIN, detail);
    } else {
        pull_fail(o, status == 404 || status == 410 ? PULL_NOT_FOUND : PULL_REFUSED, detail);
    }
}

void pull_fail_codec(struct pull_output *o, const char *video_codec)
{
    char detail[ERROR_TEXT_MAX];
    (void)str_shorten(detail, sizeof(detail), "Its video is %.47s. Set it to H.264 or HEVC.",
                      video_codec);
    pull_fail(o, PULL_FORMAT, detail);
}
