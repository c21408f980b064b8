#include "nodes/ingest/rerun/reel.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/process.h"
#include "media/input/rerun/splice.h"
#include "nodes/services/video/reading.h"

#define INBOX_FULL_BYTES (2u << 20)
#define SOURCE           0
#define SOUND_APART_US   5000000 /* from the pictures of its segment */

enum reel_state { REEL_IDLE, REEL_READS_INIT, REEL_READS_SEGMENT };

struct reel {
    const struct node *node;
    const char *channel;
    int64_t zero_us;
    struct process *process; /* NULL: the reel is freed, and waits for its read */
    int failure;             /* of the process */

    enum reel_state state;
    int status;
    struct programme_cue cue, sent;
    struct splice_place place;
    uint64_t init_broadcast; /* of the init segment that the process has; 0: none */
    uint32_t init;

    struct bytes inbox, parsed; /* the parser borrows the second one */
    struct frame_parser parser;
    struct input_message next;
    bool has_next;
};

/* --- To the process --- */

static int send_frame(struct reel *r, enum splice_message type, const struct http_body *body)
{
    uint8_t head[SPLICE_HEAD_MAX];
    size_t head_len = splice_head_encode(type, &r->place, body->len, head);
    if (head_len == 0) {
        return WEIR_ETOOBIG;
    }
    if (process_write(r->process, head, head_len) != 0 ||
        process_write(r->process, body->data, body->len) != 0) {
        r->failure = WEIR_ENOMEM;
    }
    return r->failure;
}

static void read_next(struct reel *r);

static void on_read(void *data, int status, struct http_body *body)
{
    struct reel *r = data;
    enum splice_message type = r->state == REEL_READS_INIT ? SPLICE_INIT : SPLICE_SEGMENT;
    if (r->process == NULL) {
        free(r);
        return;
    }
    r->state = REEL_IDLE;
    r->status = status == 0 ? send_frame(r, type, body) : status;
    if (r->status != 0) {
        return;
    }
    if (type == SPLICE_INIT) {
        r->init_broadcast = r->cue.broadcast;
        read_next(r);
    } else {
        r->sent = r->cue;
    }
}

static int read_segment(void *data, const struct lifecycle_segment *s)
{
    struct reel *r = data;
    const struct reader reader = {.node = r->node,
                                  .once = true,
                                  .cb = on_read,
                                  .data = r,
                                  .channel = r->channel,
                                  .is_live = true};
    if (r->init_broadcast != r->cue.broadcast || r->init != s->init) {
        struct lifecycle_object init;
        r->state = REEL_READS_INIT;
        r->init_broadcast = 0;
        r->init = s->init;
        int rc =
            lifecycle_init(r->node->views, r->channel, r->cue.broadcast, SOURCE, s->init, &init);
        return rc == 0 ? reading_object(&reader, &init) : rc;
    }
    r->state = REEL_READS_SEGMENT;
    r->place.shift_us = r->cue.start_us - r->zero_us - s->start_us;
    r->place.jumps =
        s->discontinuity || r->cue.broadcast != r->sent.broadcast || r->cue.msn != r->sent.msn + 1;
    return reading_segment(&reader, s, NULL);
}

static void read_next(struct reel *r)
{
    r->status = lifecycle_segment(r->node->views, r->channel, r->cue.broadcast, SOURCE, r->cue.msn,
                                  read_segment, r);
    if (r->status != 0) {
        r->state = REEL_IDLE;
    }
}

bool reel_is_ready(const struct reel *reel)
{
    return reel->state == REEL_IDLE && process_queued_bytes(reel->process) == 0;
}

void reel_add(struct reel *reel, const struct programme_cue *cue, int64_t from_us, int64_t until_us)
{
    assert(reel->state == REEL_IDLE);
    from_us = from_us > cue->start_us ? from_us : cue->start_us - SOUND_APART_US;
    until_us = until_us < cue->end_us ? until_us : cue->end_us + SOUND_APART_US;
    reel->cue = *cue;
    reel->place.from_us = MAX(from_us - reel->zero_us, 0);
    reel->place.until_us = until_us - reel->zero_us;
    read_next(reel);
}

int reel_status(const struct reel *reel)
{
    return reel->status;
}

/* --- From the process --- */

static void on_output(void *data, const uint8_t *bytes, size_t n)
{
    struct reel *r = data;
    bytes_put(&r->inbox, bytes, n);
    if (bytes_error(&r->inbox) != 0) {
        r->failure = bytes_error(&r->inbox);
    }
    if (r->inbox.len >= INBOX_FULL_BYTES) {
        process_read_stop(r->process);
    }
}

static void on_drained(void *data)
{
    (void)data; /* the owner polls */
}

static void on_exited(void *data, int status, int signal)
{
    struct reel *r = data;
    (void)status;
    (void)signal;
    r->failure = WEIR_ECLOSED;
}

static int parse_next(struct reel *r)
{
    int rc = input_wire_next(&r->parser, &r->next);
    if (rc != 0 || r->inbox.len == 0) {
        return rc;
    }
    const struct bytes received = r->inbox;
    r->inbox = r->parsed;
    r->parsed = received;
    bytes_reset(&r->inbox);
    if (received.len >= INBOX_FULL_BYTES) {
        process_read_start(r->process);
    }
    rc = frame_parser_feed(&r->parser, received.data, received.len);
    return rc == 0 ? input_wire_next(&r->parser, &r->next) : rc;
}

int reel_next(struct reel *reel, int64_t now_us, struct input_message *ret_message)
{
    if (reel->failure != 0) {
        return reel->failure;
    }
    int rc = reel->has_next ? 1 : parse_next(reel);
    if (rc != 1) {
        return rc;
    }
    uint32_t now_ms = (uint32_t)((now_us - reel->zero_us) / 1000); /* it wraps like time stamps */
    reel->has_next =
        reel->next.type != INPUT_WIRE_CLOSE && (int32_t)(reel->next.number - now_ms) > 0;
    if (reel->has_next) {
        return 0;
    }
    *ret_message = reel->next;
    return 1;
}

/* --- Start and stop --- */

int reel_new(const struct node *node, const char *channel, int64_t zero_us, struct reel **ret_reel)
{
    struct error err = {0};
    struct reel *r = malloc(sizeof(*r));
    if (r == NULL) {
        return WEIR_ENOMEM;
    }
    *r = (struct reel){.node = node, .channel = channel, .zero_us = zero_us};
    bytes_init(&r->inbox, FRAME_FEED_MAX);
    bytes_init(&r->parsed, FRAME_FEED_MAX);
    frame_parser_init(&r->parser, INPUT_WIRE_MAX);
    const struct process_events events = {r, on_output, on_drained, on_exited};
    int rc = process_spawn(node->env, "splice", &events, &r->process, &err);
    if (rc != 0) {
        reel_free(r);
        return rc;
    }
    *ret_reel = r;
    return 0;
}

void reel_free(struct reel *reel)
{
    if (reel == NULL) {
        return;
    }
    process_free(reel->process);
    reel->process = NULL;
    frame_parser_close(&reel->parser);
    bytes_close(&reel->inbox);
    bytes_close(&reel->parsed);
    if (reel->state == REEL_IDLE) {
        free(reel);
    }
}
