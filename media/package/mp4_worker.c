#include "media/package/mp4_worker.h"

#include <stdlib.h>
#include <unistd.h>

#include "media/av.h"
#include "media/sandbox.h"
#include "media/worker/thumbnail.h"

#define MEMORY_BYTES (3ul << 30)
#define POSTER_LINES 360

static int poster(const struct mp4 *m, const uint8_t *segment, struct bytes *out)
{
    struct codec_video codec;
    struct wire_video picture;
    struct wire_frame frame;
    struct wire_thumbnail jpeg;
    int rc = mp4_first_picture(m, segment, &codec, &picture);
    if (rc != 0) {
        return rc;
    }
    thumbnail_put(out, &codec, &picture, 0, POSTER_LINES);
    if (wire_next(out->data, out->len, &frame, NULL) <= 0 ||
        wire_get_thumbnail(&frame, &jpeg) < 0) {
        return WEIR_EPROTO;
    }
    bytes_consume(out, (size_t)(jpeg.data - out->data));
    out->len = jpeg.len;
    return 0;
}

static int take_message(int fd, struct mp4 *m, struct bytes *out)
{
    uint8_t head[MP4_MESSAGE_HEAD];
    if (!sandbox_move(fd, head, sizeof(head), false)) {
        return WEIR_ECLOSED;
    }
    size_t n = load_le32(head + 1);
    uint8_t *data = calloc(1, n + AV_INPUT_BUFFER_PADDING_SIZE);
    int rc = data == NULL || !sandbox_move(fd, data, n, false) ? WEIR_ECLOSED
             : head[0] == MP4_INIT                             ? mp4_init(m, data, n)
             : head[0] == MP4_INDEX                            ? mp4_index(m, out)
                                    : mp4_segment(m, data, n, head[0] == MP4_JUMP);
    rc = rc == 0 && head[0] == MP4_POSTER ? poster(m, data, out) : rc;
    free(data);
    return rc;
}

int mp4_worker_main(int fd)
{
    struct bytes out;
    struct error err = {0};
    struct mp4 *m = mp4_new();
    av_log_set_level(AV_LOG_QUIET);
    bytes_init(&out, MP4_INDEX_MAX);
    int rc = m != NULL ? sandbox_enter(fd, MEMORY_BYTES, &err) : WEIR_ENOMEM;
    while (rc == 0 && out.len == 0) {
        rc = take_message(fd, m, &out);
    }
    _exit(rc == 0 && sandbox_move(fd, out.data, out.len, true) ? MP4_EXIT_OK
          : rc == WEIR_EVERSION                                ? MP4_EXIT_CODEC
          : rc == WEIR_ETOOBIG                                 ? MP4_EXIT_LONG
                                                               : MP4_EXIT_FAILED);
}
