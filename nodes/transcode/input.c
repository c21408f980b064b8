#include "nodes/transcode/input.h"

#include <string.h>
#include <sys/param.h>

#include "media/package/part_length.h"

#define OUT_MAX      (2 * (size_t)WIRE_PAYLOAD_MAX)
#define OUT_KEEP_MAX (256u << 10)

void input_init(struct input *in, struct loan *loan)
{
    *in = (struct input){.lends = loan == NULL};
    bytes_init(&in->out, OUT_MAX);
    if (loan != NULL) {
        in->loan = loan_ref(loan);
        return;
    }
    struct pool *pool = pool_new();
    in->loan = loan_new(pool);
    pool_unref(pool);
}

void input_close(struct input *in)
{
    pool_buffer_close(&in->frame);
    bytes_close(&in->out);
    loan_unref(in->loan);
    in->loan = NULL;
}

static bool is_to_lend(const struct input *in, const struct wire_frame *f)
{
    return in->lends && in->loan != NULL && f->type == WIRE_VIDEO && f->track == 0;
}

static void take_frame(struct input *in, const uint8_t *bytes, const struct wire_frame *f)
{
    struct wire_video picture;
    struct wire_start start;
    if (f->type == WIRE_START && wire_get_start(f, &start) == 0) {
        in->part_target_ms = part_target_ms_of_limit(start.part_ticks);
        in->start = (struct claim_start){.on_demand = start.on_demand,
                                         .paused = start.paused,
                                         .replaces_source = start.first_target_ms != 0};
        in->has_start = true;
    }
    bool is_video = f->type == WIRE_VIDEO || f->type == WIRE_LENT;
    if (is_video && f->track == 0 && wire_get_video(f, &picture) == 0) {
        int64_t next_dts = picture.dts + (picture.dts - in->last_dts);
        in->last_dts = picture.dts;
        in->is_urgent |= picture.key || next_dts > in->due;
        if (is_to_lend(in, f) && loan_lend(in->loan, &picture, &in->out)) {
            return;
        }
    } else if (f->type != WIRE_AUDIO) {
        in->is_urgent = true;
        in->due = 0; /* it may have started other work */
    }
    bytes_put(&in->out, bytes, f->size);
}

static int read_header(struct input *in, struct cursor *c)
{
    struct wire_frame f;
    size_t n = MIN(cursor_left(c), WIRE_HEADER_SIZE - in->header_len);
    memcpy(in->header + in->header_len, cursor_take(c, n), n);
    in->header_len += n;
    int rc = wire_peek(in->header, in->header_len, &f, NULL);
    if (rc > 0) {
        pool_buffer_open(&in->frame, is_to_lend(in, &f) ? loan_pool(in->loan) : NULL, f.size);
        bytes_expect(&in->frame.bytes, f.size);
        bytes_put(&in->frame.bytes, in->header, WIRE_HEADER_SIZE);
    }
    return rc;
}

/* For a frame that comes in several pieces. */
static int read_piece(struct input *in, struct cursor *c)
{
    struct bytes *frame = &in->frame.bytes;
    struct wire_frame f;
    int rc = in->header_len < WIRE_HEADER_SIZE ? read_header(in, c) : 1;
    if (rc <= 0) {
        return rc;
    }
    size_t n = MIN(cursor_left(c), frame->max - frame->len);
    bytes_put(frame, cursor_take(c, n), n);
    if (bytes_error(frame) != 0) {
        return bytes_error(frame);
    }
    rc = wire_next(frame->data, frame->len, &f, NULL);
    if (rc > 0) {
        take_frame(in, frame->data, &f);
        pool_buffer_close(&in->frame);
        in->header_len = 0;
    }
    return rc;
}

int input_put(struct input *in, const uint8_t *bytes, size_t n)
{
    struct cursor c;
    cursor_init(&c, bytes, n);
    while (cursor_left(&c) > 0) {
        struct wire_frame f;
        int rc = in->header_len == 0 ? wire_next(bytes + c.pos, cursor_left(&c), &f, NULL) : 0;
        if (rc > 0) {
            take_frame(in, cursor_take(&c, f.size), &f);
        } else if (rc == 0) {
            rc = read_piece(in, &c);
        }
        if (rc < 0) {
            return rc;
        }
    }
    return bytes_error(&in->out);
}

bool input_can_wait(const struct input *in)
{
    return in->due > 0 && !in->is_urgent && in->out.len <= INPUT_WAITING_MAX;
}

void input_sent(struct input *in)
{
    if (in->out.cap > OUT_KEEP_MAX) {
        bytes_close(&in->out);
    }
    bytes_reset(&in->out);
    in->is_urgent = false;
}
