#include "media/package/mp4_worker.h"

#include <stdlib.h>
#include <unistd.h>

#include "media/av.h"
#include "media/sandbox.h"
#include "media/worker/convert.h"
#include "media/worker/thumbnail.h"

#define POSTER_LINES       360
#define LARGE_POSTER_LINES 720

struct worker {
    int fd;
    struct mp4 *mp4;
    struct convert *convert; /* NULL: the segments stay as they are */
    struct bytes result;
};

static int poster(const struct mp4 *m, const uint8_t *segment, uint32_t lines, struct bytes *out)
{
    struct codec_video codec;
    struct wire_video picture;
    struct wire_frame frame;
    struct wire_thumbnail jpeg;
    int rc = mp4_first_picture(m, segment, &codec, &picture);
    if (rc != 0) {
        return rc;
    }
    thumbnail_put(out, &codec, &picture, 0, lines);
    if (wire_next(out->data, out->len, &frame, NULL) <= 0 ||
        wire_get_thumbnail(&frame, &jpeg) < 0) {
        return WEIR_EPROTO;
    }
    bytes_consume(out, (size_t)(jpeg.data - out->data));
    out->len = jpeg.len;
    return 0;
}

static int on_init(void *data, const struct bytes *init)
{
    const struct worker *w = data;
    return mp4_init(w->mp4, init->data, init->len);
}

static int on_fragment(void *data, const struct bytes *fragment)
{
    const struct worker *w = data;
    if (!sandbox_move(w->fd, fragment->data, fragment->len, true)) {
        return WEIR_ECLOSED;
    }
    return mp4_segment(w->mp4, fragment->data, fragment->len, false);
}

static int run_converting(struct worker *w, enum mp4_message message, const uint8_t *data, size_t n)
{
    if (message == MP4_INIT) {
        return convert_init(w->convert, data, n);
    }
    if (message != MP4_INDEX) {
        return convert_segment(w->convert, data, n, message == MP4_JUMP);
    }
    int rc = convert_finish(w->convert);
    return rc == 0 ? mp4_index(w->mp4, &w->result) : rc;
}

static int run_poster(struct worker *w, const uint8_t *segment, size_t n, uint32_t lines)
{
    const int rc = mp4_segment(w->mp4, segment, n, false);
    return rc == 0 ? poster(w->mp4, segment, lines, &w->result) : rc;
}

static int run(struct worker *w, enum mp4_message message, const uint8_t *data, size_t n)
{
    const struct convert_events events = {w, on_init, on_fragment};
    switch (message) {
    case MP4_STRICT:
        mp4_be_strict(w->mp4);
        return 0;
    case MP4_CONVERT:
    case MP4_CONVERT_ALL:
        sandbox_yield(); /* to live streams */
        return convert_new(message == MP4_CONVERT_ALL, &events, &w->convert);
    case MP4_INIT:
        return mp4_init(w->mp4, data, n);
    case MP4_SEGMENT:
    case MP4_JUMP:
        return mp4_segment(w->mp4, data, n, message == MP4_JUMP);
    case MP4_INDEX:
        return mp4_index(w->mp4, &w->result);
    case MP4_POSTER:
        return run_poster(w, data, n, POSTER_LINES);
    case MP4_LARGE_POSTER:
        return run_poster(w, data, n, LARGE_POSTER_LINES);
    }
    return WEIR_EPROTO;
}

static int take_message(struct worker *w)
{
    uint8_t head[MP4_MESSAGE_HEAD];
    if (!sandbox_move(w->fd, head, sizeof(head), false)) {
        return WEIR_ECLOSED;
    }
    size_t n = load_le32(head + 1);
    uint8_t *data = calloc(1, n + AV_INPUT_BUFFER_PADDING_SIZE);
    int rc = WEIR_ECLOSED;
    if (data != NULL && sandbox_move(w->fd, data, n, false)) {
        rc = (w->convert != NULL ? run_converting : run)(w, head[0], data, n);
    }
    free(data);
    return rc;
}

static enum mp4_exit exit_of(int rc)
{
    switch (rc) {
    case 0:
        return MP4_EXIT_OK;
    case WEIR_EVERSION:
        return MP4_EXIT_CODEC;
    case WEIR_ETOOBIG:
        return MP4_EXIT_LONG;
    default:
        return MP4_EXIT_FAILED;
    }
}

int mp4_worker_main(unsigned long memory_bytes)
{
    struct error err = {0};
    struct worker w = {.fd = PROCESS_FD, .mp4 = mp4_new()};
    av_log_set_level(AV_LOG_QUIET);
    bytes_init(&w.result, MP4_INDEX_MAX);
    int rc = w.mp4 != NULL ? sandbox_enter(PROCESS_FD, memory_bytes, &err) : WEIR_ENOMEM;
    while (rc == 0 && w.result.len == 0) {
        rc = take_message(&w);
    }
    if (rc == 0 && !sandbox_move(PROCESS_FD, w.result.data, w.result.len, true)) {
        rc = WEIR_ECLOSED;
    }
    _exit(exit_of(rc));
}
