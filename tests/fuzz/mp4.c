/* The MP4 index of valid segments with changed bytes: each change is a le16 place and a value. */
#include "media/package/mp4.h"

#include <stdlib.h>

#include "media/package/box.h"
#include "media/package/cmaf.h"
#include "media/package/unpack.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void make(struct bytes *b, size_t ends[4])
{
    static const struct codec_video video = {.config_len = 8, .width = 16, .height = 16};
    static const struct codec_audio audio = {.config_len = 2, .sample_rate = 48000};
    static const struct cmaf_sample samples[] = {{3000, 2, 3000, true}, {3000, 2, 0, false}};
    for (unsigned i = 0; i < 4; i += 2) {
        const struct cmaf_run run = {3000 * i, samples, 2, (const uint8_t *)"abcd", 4, NULL, 0};
        cmaf_put_init(b, &video, &audio);
        ends[i] = b->len;
        cmaf_put_fragment(b, i, &run, &run);
        ends[i + 1] = b->len;
    }
}

static int check_sample(void *end, const struct unpack_sample *sample)
{
    if (sample->data + sample->facts.size > (const uint8_t *)end) {
        abort();
    }
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes b, index;
    struct codec_video codec;
    struct codec_audio audio;
    struct wire_video frame = {0};
    struct mp4 *m = mp4_new();
    size_t ends[4];
    int rc = 0;
    bytes_init(&b, MP4_INDEX_MAX);
    bytes_init(&index, MP4_INDEX_MAX);
    make(&b, ends);
    for (size_t i = 0; i + 3 <= size; i += 3) {
        b.data[load_le16(data + i) % b.len] = data[i + 2];
    }
    (void)unpack_init(b.data, ends[0], &codec, &audio);
    (void)unpack_segment(b.data + ends[0], ends[1] - ends[0], check_sample, b.data + ends[1]);
    for (size_t i = 0, at = 0; rc == 0 && i < 4; at = ends[i++]) {
        rc = i % 2 == 0 ? mp4_init(m, b.data + at, ends[i] - at)
                        : mp4_segment(m, b.data + at, ends[i] - at, size % 2 == 0);
        if (rc == 0 && i == 1) {
            (void)mp4_first_picture(m, b.data + at, &codec, &frame);
        }
    }
    rc = rc == 0 ? mp4_index(m, &index) : rc;
    const struct box_contents all = {index.data, index.len};
    if ((rc == 0 ? box_find(all, "moov/trak/mdia/minf/stbl/co64").data == NULL : size < 3) ||
        (frame.data != NULL && frame.data + frame.len > b.data + ends[1])) {
        abort();
    }
    mp4_free(m);
    bytes_close(&b);
    bytes_close(&index);
    return 0;
}
