#include "media/input/speech/process.h"

#include <libavutil/log.h>
#include <stdlib.h>
#include <unistd.h>

#include "media/sandbox.h"

#define READ_BYTES        65536
#define SEGMENT_BYTES_MAX ((size_t)256 << 20) /* a larger one is skipped */
#define OUT_BYTES_MAX     ((size_t)64 << 20)  /* half an hour of audio */

void speech_process_init(struct speech_process *p)
{
    *p = (struct speech_process){0};
    bytes_init(&p->segment, SEGMENT_BYTES_MAX);
    bytes_init(&p->piece, INPUT_WIRE_MAX);
    bytes_init(&p->out, OUT_BYTES_MAX);
}

void speech_process_close(struct speech_process *p)
{
    speech_decoder_free(p->decoder);
    splitter_free(p->splitter);
    bytes_close(&p->segment);
    bytes_close(&p->piece);
    bytes_close(&p->out);
}

static void on_piece(void *data, const struct split_audio *piece)
{
    struct speech_process *p = data;
    const size_t len = piece->n_samples * sizeof(int16_t);
    uint8_t *bytes = bytes_reserve(&p->piece, len);
    if (bytes == NULL) {
        p->out.error = bytes_error(&p->piece);
        return;
    }
    for (size_t i = 0; i < piece->n_samples; i++) {
        store_le16(bytes + (i * sizeof(int16_t)), (uint16_t)piece->samples[i]);
    }
    speech_wire_put(&p->out,
                    &(struct speech_message){SPEECH_WIRE_PIECE, 0, piece->start_ms, bytes, len});
}

static int start(struct speech_process *p, const struct speech_message *m)
{
    if (m->type != SPEECH_WIRE_START || m->number >= SPLIT_MODES || p->splitter != NULL) {
        return WEIR_EPROTO;
    }
    p->splitter = splitter_new((enum split_mode)m->number, m->time, on_piece, p);
    p->decoder = p->splitter != NULL ? speech_decoder_new(p->splitter) : NULL;
    return p->decoder != NULL ? 0 : WEIR_ENOMEM;
}

static void report_done(struct speech_process *p)
{
    speech_wire_put(&p->out, &(struct speech_message){.type = SPEECH_WIRE_DONE,
                                                      .time = splitter_done_ms(p->splitter)});
}

static int take_media(struct speech_process *p, const struct speech_message *m)
{
    bytes_put(&p->segment, m->data, m->len);
    if (bytes_error(&p->segment) == WEIR_ENOMEM) {
        return WEIR_ENOMEM;
    }
    if (m->number == 0) {
        return 0;
    }
    if (bytes_error(&p->segment) == 0 && p->segment.len > 0) {
        speech_decoder_media(p->decoder, p->segment.data, p->segment.len, m->time);
    }
    bytes_reset(&p->segment);
    report_done(p);
    return bytes_error(&p->out);
}

int speech_process_take(struct speech_process *p, const struct speech_message *m)
{
    if (p->decoder == NULL) {
        return start(p, m);
    }
    switch (m->type) {
    case SPEECH_WIRE_INIT:
        speech_decoder_init(p->decoder, m->data, m->len);
        return bytes_error(&p->out);
    case SPEECH_WIRE_MEDIA:
        return take_media(p, m);
    case SPEECH_WIRE_BREAK:
        speech_decoder_break(p->decoder);
        report_done(p);
        return bytes_error(&p->out);
    default:
        return WEIR_EPROTO;
    }
}

static int serve(struct speech_process *p, struct frame_parser *parser, int fd)
{
    static uint8_t input[READ_BYTES];
    struct input_message message;
    struct speech_message m;
    const ssize_t n = read(fd, input, sizeof(input));
    int rc = n > 0 ? frame_parser_feed(parser, input, (size_t)n) : WEIR_ECLOSED;
    while (rc == 0 && (rc = input_wire_next(parser, &message)) == 1) {
        rc = speech_wire_get(&message, &m) ? speech_process_take(p, &m) : WEIR_EPROTO;
    }
    if (rc == 0 && !sandbox_move(fd, p->out.data, p->out.len, true)) {
        return WEIR_ECLOSED;
    }
    bytes_reset(&p->out);
    return rc;
}

int speech_process_main(unsigned long memory_bytes)
{
    struct error err = {0};
    struct speech_process p;
    struct frame_parser parser;
    av_log_set_level(AV_LOG_QUIET);
    speech_process_init(&p);
    frame_parser_init(&parser, INPUT_WIRE_MAX);
    int rc = sandbox_enter(PROCESS_FD, memory_bytes, &err);
    while (rc == 0) {
        rc = serve(&p, &parser, PROCESS_FD);
    }
    _exit(rc == WEIR_ECLOSED ? EXIT_SUCCESS : EXIT_FAILURE);
}
