#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include <libavutil/frame.h>

#include "media/av.h"
#include "media/worker/decoder.h"
#include "media/worker/encoder.h"
#include "media_golden.h"

struct run {
    struct decoder *decoder;
    struct encoder *encoder;
    int64_t shift;
};

static int on_picture(void *data, const AVFrame *picture, struct error *err)
{
    const struct run *r = data;
    return encoder_push(r->encoder, picture, picture->pts + r->shift, ffmpeg_is_key(picture), NULL,
                        err);
}

static void on_input(void *data, uint8_t type, const struct bytes *frame)
{
    struct run *r = data;
    struct wire_frame f;
    struct wire_video v;
    struct codec_video config;
    assert_int_equal(wire_next(frame->data, frame->len, &f, NULL), 1);
    if (type == WIRE_VIDEO_CONFIG && r->decoder == NULL) {
        assert_int_equal(codec_video_parse(f.payload, f.len, &config, NULL), 0);
        assert_int_equal(decoder_new(&config, on_picture, r, &r->decoder, NULL), 0);
    } else if (type == WIRE_VIDEO) {
        assert_int_equal(wire_get_video(&f, &v), 0);
        assert_int_equal(decoder_push(r->decoder, &v, NULL), 0);
    }
}

void golden_encode(struct encoder *encoder, int64_t shift)
{
    struct run r = {.encoder = encoder, .shift = shift};
    golden_frames("rtmp_ffmpeg.bin", on_input, &r);
    assert_int_equal(decoder_settle(r.decoder, NULL), 0);
    decoder_free(r.decoder);
}
