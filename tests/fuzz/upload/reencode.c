/* Any bytes as the source of a recording: an init segment, and a segment from each `moof` on. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "media/input/file/reencode.h"
#include "media/package/unpack.h"

#define SEGMENT_MS    2000
#define SEGMENT_TICKS (2 * CMAF_VIDEO_HZ)
#define SEGMENTS_MAX  6
#define PIXELS_MAX    (640 * 360)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static size_t next_segment(const uint8_t *data, size_t size, size_t after)
{
    const size_t from = MIN(after + 8, size);
    const uint8_t *type = memmem(data + from, size - from, "moof", 4);
    return type != NULL ? (size_t)(type - data) - 4 : size;
}

static void put_input(struct bytes *out, const uint8_t *data, size_t size)
{
    size_t at = next_segment(data, size, 0);
    const struct wire_rendition description = {
        .target_duration_ms = SEGMENT_MS, .init = data, .init_len = at};
    struct wire_part part = {.last = true, .duration = SEGMENT_TICKS};
    for (; at < size && part.msn < SEGMENTS_MAX; part.msn++) {
        if (part.msn % 2 == 0) { /* as after a cut */
            wire_put_rendition(out, &description);
        }
        part.data = data + at;
        part.len = next_segment(data, size, at) - at;
        wire_put_part(out, &part);
        part.start += part.duration;
        at += part.len;
    }
    wire_put_empty(out, WIRE_END);
}

static void encode(const char *name, const struct bytes *input)
{
    static int fd = -1;
    struct reencode *r = NULL;
    if (fd < 0) {
        fd = open("/dev/null", O_WRONLY | O_CLOEXEC);
    }
    if (reencode_new(name, fd, &r) != 0) {
        abort();
    }
    int rc = 0;
    struct wire_frame f;
    for (size_t at = 0; rc == 0; at += f.size) {
        if (wire_next(input->data + at, input->len - at, &f, NULL) != 1) {
            abort(); /* END must give a result */
        }
        rc = reencode_take(r, &f);
    }
    reencode_free(r);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct codec_video video;
    struct codec_audio audio;
    struct bytes input;
    if (size == 0 || unpack_init(data, size, &video, &audio) != 0 ||
        video.width * video.height > PIXELS_MAX) {
        return 0;
    }
    bytes_init(&input, WIRE_PAYLOAD_MAX);
    put_input(&input, data, size);
    encode("36p", &input);
    encode("audio", &input);
    bytes_close(&input);
    return 0;
}
