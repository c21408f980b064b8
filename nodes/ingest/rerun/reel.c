#include "nodes/ingest/rerun/reel.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#include "media/input/rerun/splice.h"
#include "nodes/runtime/children/child.h"
#include "nodes/services/video/reading.h"

#define READ_AHEAD_BYTES (2u << 20)
#define SOURCE           0
#define SOUND_APART_US   5000000 /* from the pictures of its segment */

enum reel_state { REEL_IDLE, REEL_READS_INIT, REEL_READS_SEGMENT };

struct reel {
    const struct node *node;
    const char *channel;
    int64_t zero_us;
    struct child child; /* stopped: the reel is freed, and waits for its read */

    enum reel_state state;
    int status;
    struct programme_cue cue, sent;
    struct splice_place place;
    uint64_t init_broadcast; /* of the init segment that the process has; 0: none */
    uint32_t init;
};

/* --- To the process --- */

static int send_frame(struct reel *r, enum splice_message type, const struct http_body *body)
{
    uint8_t head[SPLICE_HEAD_MAX];
    size_t head_len = splice_head_encode(type, &r->place, body->len, head);
    if (head_len == 0) {
        return WEIR_ETOOBIG;
    }
    child_send(&r->child, head, head_len);
    child_send(&r->child, body->data, body->len);
    return r->child.end.error;
}

static void read_next(struct reel *r);

static void on_read(void *data, int status, struct http_body *body)
{
    struct reel *r = data;
    enum splice_message type = r->state == REEL_READS_INIT ? SPLICE_INIT : SPLICE_SEGMENT;
    if (!r->child.is_started) {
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
    return reel->state == REEL_IDLE && child_is_drained(&reel->child);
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

/* A message that exceeds the limit must still arrive completely. */
static void limit_output(void *data)
{
    struct child *c = data;
    struct input_message m;
    bool is_full = c->output.len - c->taken >= READ_AHEAD_BYTES && child_next_message(c, &m);
    if (is_full) {
        child_put_back(c);
    }
    child_hold(c, is_full);
}

int reel_next(struct reel *reel, int64_t now_us, struct input_message *ret_message)
{
    uint32_t now_ms = (uint32_t)((now_us - reel->zero_us) / 1000); /* it wraps like time stamps */
    if (child_next_message(&reel->child, ret_message)) {
        if (ret_message->type == INPUT_WIRE_CLOSE || (int32_t)(ret_message->number - now_ms) <= 0) {
            return 1;
        }
        child_put_back(&reel->child);
    }
    limit_output(&reel->child);
    return reel->child.end.error;
}

void reel_put_back(struct reel *reel)
{
    child_put_back(&reel->child);
}

/* --- Start and stop --- */

int reel_new(const struct node *node, const char *channel, int64_t zero_us, struct reel **ret_reel)
{
    struct reel *r = malloc(sizeof(*r));
    if (r == NULL) {
        return WEIR_ENOMEM;
    }
    *r = (struct reel){.node = node, .channel = channel, .zero_us = zero_us};
    const struct child_options options = {CHILD_SPLICE, .data = &r->child, .output = limit_output};
    int rc = child_start(&r->child, node->env, &options);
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
    child_close(&reel->child);
    if (reel->state == REEL_IDLE) {
        free(reel);
    }
}
