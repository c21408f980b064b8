/* Repacks valid segments with changed bytes: after the options, each change is a le16 place and a
 * value. */
#include "media/package/repack.h"

#include <stdlib.h>

#include "media/intake/still.h"
#include "media/package/unpack.h"
#include "media/text/webvtt.h"

#define BYTES_MAX    (1u << 24)
#define OPTION_BYTES 3

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* An init segment and two segments. */
static void make(struct bytes *b, size_t ends[3])
{
    static const uint8_t aac_config[] = {0x11, 0x90};
    static const struct cmaf_sample samples[] = {{1024, 2, 0, true}, {1024, 2, 0, true}};
    struct codec_video video;
    struct codec_audio audio;
    if (codec_video_parse(still_config, still_config_len, &video, NULL) != 0 ||
        codec_audio_parse(aac_config, sizeof(aac_config), &audio, NULL) != 0) {
        abort();
    }
    cmaf_put_init(b, &video, &audio);
    ends[0] = b->len;
    for (unsigned i = 1; i < 3; i++) {
        const struct cmaf_run run = {
            INT64_C(30000) * i, samples, 2, (const uint8_t *)"abcd", 4, NULL, 0};
        cmaf_put_fragment(b, i, &run, &run);
        ends[i] = b->len;
    }
}

static int ignore(void *data, const struct unpack_sample *sample)
{
    (void)data;
    (void)sample;
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes b, out;
    size_t ends[3];
    if (size < OPTION_BYTES) {
        return 0;
    }
    bytes_init(&b, BYTES_MAX);
    bytes_init(&out, BYTES_MAX);
    make(&b, ends);
    for (size_t i = OPTION_BYTES; i + 3 <= size; i += 3) {
        b.data[load_le16(data + i) % b.len] = data[i + 2];
    }
    const struct repack what = {.tracks = (enum repack_tracks)(data[0] % 4),
                                .init = {b.data, ends[0]},
                                .previous = {b.data + ends[0], ends[1] - ends[0]},
                                .segment = {b.data + ends[1], ends[2] - ends[1]},
                                .back_ticks = load_le16(data + 1)};
    const int rc = repack_segment(&what, &out);
    const bool is_unchanged = size < OPTION_BYTES + 3;
    if (is_unchanged && rc != WEIR_EINVAL &&
        (rc != 0 || unpack_segment(out.data, out.len, ignore, NULL) != 0)) {
        abort();
    }
    (void)repack_init(&what, &out);
    webvtt_put_earlier(&out, (const char *)data, size, what.back_ticks);
    bytes_close(&b);
    bytes_close(&out);
    return 0;
}
