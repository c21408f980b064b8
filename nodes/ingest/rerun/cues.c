#include "nodes/ingest/rerun/cues.h"

#include <stdio.h>
#include <stdlib.h>

#include "nodes/ingest/recent.h"
#include "proto/lifecycle.pb-c.h"
#include "views/origin/origin.h"

/* UNSENT -> SENDING -> STORED. A failure or a new cue leads back to UNSENT. */
enum cue_state { CUE_UNSENT, CUE_SENDING, CUE_STORED };

struct cues {
    struct views *views;
    struct publisher *publisher; /* NULL: it is freed, and waits for its record */
    char channel[NAME_LEN_MAX + 1];
    enum cue_state state;
    struct view_submit submit;
    Weir__RerunCue cue; /* the newest one */
    Weir__OriginPoint plays;
    uint64_t run;      /* of that cue */
    int64_t offset_us; /* from the recording's timeline to the rerun's, for that cue */
    /* The last keyframe. A session begins with it, and repeats it while only audio plays. */
    Weir__OriginPoint key;
    Weir__RerunCue first;
};

struct cues *cues_new(struct views *views, const char *channel, struct publisher *publisher)
{
    struct cues *c = malloc(sizeof(*c));
    if (c == NULL) {
        return NULL;
    }
    *c = (struct cues){.views = views,
                       .publisher = publisher,
                       .submit.data = c,
                       .cue = WEIR__RERUN_CUE__INIT,
                       .first = WEIR__RERUN_CUE__INIT};
    c->cue.session_epoch = LIFECYCLE_NO_EPOCH;
    c->cue.plays = &c->plays;
    (void)snprintf(c->channel, sizeof(c->channel), "%s", channel);
    return c;
}

void cues_free(struct cues *c)
{
    c->publisher = NULL;
    if (c->state != CUE_SENDING) {
        free(c);
    }
}

static void on_folded(struct view_submit *submit, int status, enum verdict verdict)
{
    struct cues *c = submit->data;
    c->state = status == 0 && verdict == VERDICT_OK ? CUE_STORED : CUE_UNSENT;
    if (c->publisher == NULL) {
        free(c);
    }
}

static Weir__OriginPoint point_of(const struct playout_origin *origin)
{
    Weir__OriginPoint point = WEIR__ORIGIN_POINT__INIT;
    point.broadcast_id = origin->broadcast;
    point.us = origin->us;
    point.audience = origin->audience;
    return point;
}

/* Begins a new cue, unless the last one describes the frame. */
static void follow_frame(struct cues *c, int64_t epoch, const struct rtmp_message *frame,
                         const struct playout_origin *origin)
{
    const bool is_video = frame->type == RTMP_VIDEO;
    const bool continues = epoch == c->cue.session_epoch && origin->run == c->run;
    const int64_t at_us =
        1000 * session_timeline_ms(c->publisher->session, (enum rtmp_media)frame->type,
                                   frame->timestamp_ms);
    const bool is_in_place = llabs(at_us - origin->us - c->offset_us) <= PLAYOUT_SAME_US;
    if (continues && (!is_video || (is_in_place && c->cue.still == NULL))) {
        return;
    }
    c->state = CUE_UNSENT;
    c->run = origin->run;
    c->offset_us = at_us - origin->us;
    c->plays = point_of(origin);
    c->cue.session_epoch = epoch;
    c->cue.number++;
    c->cue.from_us = at_us;
    c->cue.duration_us = origin->left_us;
    c->cue.still = is_video ? NULL : c->first.plays;
}

static void send_cue(struct cues *c)
{
    if (views_submit_message(c->views, VIEW_LIFECYCLE, c->channel, &c->cue.base, &c->submit,
                             on_folded) == 0) {
        c->state = CUE_SENDING;
    }
}

bool cues_admit(struct cues *c, const struct input_message *tag, struct playout_origin origin)
{
    if (!views_support(c->views, VIEW_LIFECYCLE, c->channel, ORIGIN_RULES)) {
        return true;
    }
    const struct session_progress session = session_progress(c->publisher->session);
    if (session.is_claiming || c->state == CUE_SENDING) {
        return false; /* a claim names the keyframe that the session has now */
    }
    const struct rtmp_message m = {.type = tag->type == INPUT_WIRE_VIDEO ? RTMP_VIDEO : RTMP_AUDIO,
                                   .timestamp_ms = tag->number,
                                   .body = tag->data,
                                   .len = tag->len};
    static const struct recent with_video = {.has_video = true};
    const enum packet_kind kind = recent_kind(&with_video, &m);
    if (session.is_live && (kind == PACKET_START || kind == PACKET_FRAME)) {
        follow_frame(c, session.epoch, &m, &origin);
        if (c->state == CUE_UNSENT) {
            send_cue(c);
            return false;
        }
    }
    if (kind == PACKET_START) {
        c->key = point_of(&origin);
        c->first.plays = &c->key;
        c->first.duration_us = origin.left_us;
        c->publisher->first_cue = &c->first;
    }
    return true;
}
