#include "media/worker/blank.h"

#include <assert.h>

/* A little less than 100 ms and 1 s: encoders round their times. */
#define PICTURE_TICKS (CMAF_VIDEO_HZ * 95 / 1000)
#define KEY_TICKS     (CMAF_VIDEO_HZ * 995 / 1000)

/* ffmpeg -f lavfi -i color=black:128x72:r=10 -frames 2 -c:v libx264 -profile:v main
 *     -tune zerolatency -x264-params keyint=1:qp=30:sliced-threads=0:threads=1 -f h264 - */
static const uint8_t config[] = {
    0x01, 0x4d, 0x40, 0x0a, 0xff, 0xe1, 0x00, 0x17, 0x67, 0x4d, 0x40, 0x0a, 0xdc,
    0x20, 0xbf, 0x97, 0x01, 0x10, 0x00, 0x00, 0x03, 0x00, 0x10, 0x00, 0x00, 0x03,
    0x01, 0x48, 0xf1, 0x22, 0x78, 0x01, 0x00, 0x05, 0x68, 0xee, 0x04, 0x4b, 0x20,
};
/* Two IDR pictures in a row must have different numbers. */
static const uint8_t even_picture[] = {
    0x00, 0x00, 0x00, 0x21, 0x65, 0x88, 0x84, 0x3f, 0xfe, 0xb5, 0xdf, 0x32, 0xc5,
    0x44, 0xf2, 0x83, 0x79, 0x85, 0x56, 0x58, 0x76, 0x4f, 0x32, 0x5c, 0xfe, 0x6b,
    0xb8, 0x49, 0x08, 0x8f, 0xb1, 0x1d, 0x54, 0x00, 0x90, 0x8b, 0x49,
};
static const uint8_t odd_picture[] = {
    0x00, 0x00, 0x00, 0x22, 0x65, 0x88, 0x82, 0x0f, 0xff, 0xfe, 0xb5, 0xdf, 0x32,
    0xc5, 0x44, 0xf2, 0x83, 0x79, 0x85, 0x56, 0x58, 0x76, 0x4f, 0x32, 0x5c, 0xfe,
    0x6b, 0xb8, 0x49, 0x08, 0x8f, 0xb1, 0x1d, 0x54, 0x00, 0x90, 0x8b, 0x48,
};

void blank_init(struct blank *b, struct outlet *outlet)
{
    *b = (struct blank){.begin = -1};
    chunker_init(&b->chunker, outlet, WIRE_SOUND_CHUNKS);
    int rc = codec_video_parse(config, sizeof(config), &b->config, NULL);
    assert(rc == 0);
}

void blank_close(struct blank *b)
{
    chunker_close(&b->chunker);
}

static void send_picture(struct blank *b, int64_t end)
{
    bool odd = b->n_pictures++ % 2 != 0;
    const struct wire_video frame = {.dts = b->begin,
                                     .key = b->begin == b->key,
                                     .data = odd ? odd_picture : even_picture,
                                     .len = odd ? sizeof(odd_picture) : sizeof(even_picture)};
    chunker_video(&b->chunker, &frame, &b->config, end);
}

void blank_follow(struct blank *b, const struct wire_video *source, int64_t moment)
{
    /* A viewer can leave the source only where no picture waits for its B-frames. */
    int64_t pts = source->dts + source->composition;
    bool is_exit = source->key || pts > b->shown;
    b->shown = is_exit ? pts : b->shown;
    bool key = source->key || (is_exit && moment - b->key >= KEY_TICKS);
    if (moment <= b->begin || (!key && moment - b->begin < PICTURE_TICKS)) {
        return;
    }
    if (b->begin >= 0) {
        send_picture(b, moment);
    }
    b->begin = moment;
    b->key = key ? moment : b->key;
}
