/* FLV tag bodies and the codec configurations and captions in them; boxes of MP4. */
#include "media/rtmp/flv.h"
#include "media/codec/sei.h"
#include "media/package/cmaf.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct flv_packet p;
    struct error err;
    struct codec_video avc;
    struct codec_audio aac;
    if (flv_parse_video(data, size, &p, &err) == 0 && p.kind == FLV_CONFIG) {
        (void)flv_video_config(&p, &avc);
    }
    if (flv_parse_audio(data, size, &p, &err) == 0 && p.kind == FLV_CONFIG) {
        (void)codec_audio_parse(p.data, p.len, &aac, &err);
    }
    (void)codec_video_parse(data, size, &avc, &err);
    (void)codec_audio_parse(data, size, &aac, &err);
    for (unsigned codec = 0; codec < CODEC_VIDEO_IDS; codec++) {
        struct sei_captions captions;
        (void)flv_video_config(&(struct flv_packet){.codec = codec, .data = data, .len = size},
                               &avc);
        (void)sei_captions(codec, data, size, &captions);
    }
    struct bytes copy;
    bytes_init(&copy, size);
    bytes_put(&copy, data, size);
    cmaf_hide_sound(copy.data, copy.len);
    bytes_close(&copy);
    return 0;
}
