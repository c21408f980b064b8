/* A rerun's messages with changed bytes: each change is a le16 place and a value. */
#include "media/input/rerun/splice.h"

#include <stdlib.h>

#include "media/intake/still.h"
#include "media/package/cmaf.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* A place, an init segment and a segment. Returns where the last one begins. */
static size_t make(struct bytes *b)
{
    static const uint8_t stereo[] = {0x11, 0x90};
    static const struct cmaf_sample samples[] = {{1024, 2, 3000, true}, {1024, 2, 0, false}};
    const struct cmaf_run run = {9000, samples, 2, (const uint8_t *)"abcd", 4, NULL, 0};
    uint8_t place[SPLICE_PLACE_BYTES];
    struct codec_video video;
    struct codec_audio audio;
    if (codec_video_parse(still_config, still_config_len, &video, NULL) != 0 ||
        codec_audio_parse(stereo, sizeof(stereo), &audio, NULL) != 0) {
        abort();
    }
    splice_place_encode(&(struct splice_place){.until_us = INT64_C(1) << 52}, place);
    bytes_put(b, place, sizeof(place));
    cmaf_put_init(b, &video, &audio);
    size_t segment_at = b->len;
    cmaf_put_fragment(b, 1, &run, &run);
    cmaf_put_fragment(b, 2, &run, &run);
    return segment_at;
}

static void on_tag(void *data, enum rtmp_media type, uint32_t at_ms, const uint8_t *body,
                   size_t len)
{
    bool *has_key = data;
    (void)at_ms;
    if (len < 3) {
        abort();
    }
    if (type == RTMP_VIDEO && body[1] == 1) { /* a picture of H.264 */
        *has_key = *has_key || body[0] == 0x17;
        if (!*has_key) {
            abort();
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes b;
    struct splice splice;
    bool has_key = false;
    bytes_init(&b, 1u << 16);
    size_t segment_at = make(&b);
    for (size_t i = 0; i + 3 <= size; i += 3) {
        b.data[load_le16(data + i) % b.len] = data[i + 2];
    }
    const struct frame init = {.type = SPLICE_INIT,
                               .attachment = b.data + SPLICE_PLACE_BYTES,
                               .attachment_len = (uint32_t)(segment_at - SPLICE_PLACE_BYTES)};
    const struct frame segment = {.type = SPLICE_SEGMENT,
                                  .head = b.data,
                                  .head_len = SPLICE_PLACE_BYTES,
                                  .attachment = b.data + segment_at,
                                  .attachment_len = (uint32_t)(b.len - segment_at)};
    splice_init(&splice, on_tag, &has_key);
    (void)splice_take(&splice, &init);
    (void)splice_take(&splice, &segment);
    (void)splice_take(&splice, &segment);
    splice_close(&splice);
    bytes_close(&b);
    return 0;
}
