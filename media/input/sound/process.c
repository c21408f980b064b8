#include "media/input/sound/process.h"

#include <libavutil/log.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "media/input/wire.h"
#include "media/rtmp/flv.h"
#include "media/sandbox.h"
#include "media/worker/downmix.h"

#define READ_BYTES     16384
#define SAMPLES_PER_MS 48

struct conversion {
    struct downmix *downmix; /* NULL: no configuration has come */
    int64_t ms;              /* the last time stamp, without wraps */
    struct frame_parser parser;
    struct bytes config, tag, out;
};

static int on_converted(void *data, const struct wire_audio *frame)
{
    struct conversion *c = data;
    uint32_t ms = (uint32_t)(frame->samples / SAMPLES_PER_MS);
    bytes_reset(&c->tag);
    bytes_put(&c->tag, "\xaf\1", 2);
    bytes_put(&c->tag, frame->data, frame->len);
    input_wire_put(&c->out,
                   &(struct input_message){INPUT_WIRE_AUDIO, 0, ms, c->tag.data, c->tag.len});
    return bytes_error(&c->tag) != 0 ? bytes_error(&c->tag) : bytes_error(&c->out);
}

/* A browser repeats its configuration at each key frame, and a new encoder would leave a gap. */
static int configure(struct conversion *c, const struct flv_packet *p)
{
    if (c->downmix != NULL && p->len == c->config.len &&
        memcmp(p->data, c->config.data, p->len) == 0) {
        return 0;
    }
    bytes_reset(&c->config);
    bytes_put(&c->config, p->data, p->len);
    downmix_free(c->downmix);
    c->downmix = NULL;
    return downmix_new(p->data, p->len, &c->downmix, NULL);
}

static int take(struct conversion *c, const struct input_message *m)
{
    struct flv_packet p;
    if (flv_parse_audio(m->data, m->len, &p, NULL) != 0) {
        return WEIR_EPROTO;
    }
    if (p.kind == FLV_CONFIG) {
        return configure(c, &p);
    }
    if (p.kind != FLV_FRAME || c->downmix == NULL) {
        return 0;
    }
    c->ms += (int32_t)(m->number - (uint32_t)c->ms);
    const struct wire_audio frame = {
        .samples = c->ms * SAMPLES_PER_MS, .data = p.data, .len = p.len};
    return downmix_frame(c->downmix, &frame, on_converted, c);
}

static int serve(struct conversion *c, int fd)
{
    static uint8_t input[READ_BYTES];
    struct input_message m;
    ssize_t n = read(fd, input, sizeof(input));
    int rc = n > 0 ? frame_parser_feed(&c->parser, input, (size_t)n) : WEIR_ECLOSED;
    bytes_reset(&c->out);
    while (rc == 0 && (rc = input_wire_next(&c->parser, &m)) == 1) {
        rc = take(c, &m);
    }
    return rc == 0 && !sandbox_move(fd, c->out.data, c->out.len, true) ? WEIR_ECLOSED : rc;
}

int sound_process_main(unsigned long memory_bytes)
{
    struct error err = {0};
    struct conversion c = {0};
    av_log_set_level(AV_LOG_QUIET);
    frame_parser_init(&c.parser, INPUT_WIRE_MAX);
    bytes_init(&c.config, INPUT_WIRE_MAX);
    bytes_init(&c.tag, INPUT_WIRE_MAX);
    bytes_init(&c.out, INPUT_WIRE_MAX);
    int rc = sandbox_enter(PROCESS_FD, memory_bytes, &err);
    while (rc == 0) {
        rc = serve(&c, PROCESS_FD);
    }
    _exit(rc == WEIR_ECLOSED ? EXIT_SUCCESS : EXIT_FAILURE);
}
