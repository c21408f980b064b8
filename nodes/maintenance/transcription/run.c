/* A run works through the ranges that are not heard yet. Each utterance becomes one record, which
 * also covers the silence before it. A cut makes the run choose its range again. */
#include "nodes/maintenance/transcription/run.h"

#include <string.h>
#include <sys/param.h>

#include "base/text/utf8.h"
#include "nodes/maintenance/transcription/audio.h"
#include "nodes/services/speech/consent.h"
#include "nodes/services/speech/speech.h"
#include "views/text.h"

#define SILENCE_MS   60000 /* of video; so much without speech is stored as progress */
#define LINGER_MS    500   /* of an utterance's last cue */
#define SHORTEST_MS  500   /* of a cue that is delayed for the one before */
#define CUES_BYTES   (CUE_MINUTE_BYTES_MAX / 2)
#define FAILURES_MAX 8 /* in a row; then rejected or unreadable audio stops the task */

/* Why the work on a range stops, beside errors. 0: it goes on. */
enum { STOP_RANGE_DONE = 1, STOP_CUT, STOP_TURN_OVER, STOP_NOTHING_LEFT };

struct transcribing {
    struct task *task;
    char language[CUE_LANGUAGE_MAX + 1];
    struct lifecycle_info info;
    struct speech_memory memory;
    struct recorded_audio audio;
    int64_t version;  /* of the recording, when the range was chosen */
    int64_t heard_ms; /* the log has the range up to here */
    int64_t shown_ms; /* the end of the last cue */
};

static int fail(struct task *t, int status, const char *message)
{
    if (!fiber_is_cancelled()) {
        (void)utf8_printable(t->error, sizeof(t->error), message, strlen(message));
    }
    return status;
}

static int refuse(struct task *t, const char *message)
{
    t->refusal = message;
    return WEIR_EAUTH;
}

/* --- What may be sent --- */

/* NULL: nothing is against it. The language of the request stays, whatever the channel's is now. */
static const char *objection(const struct task *t)
{
    char language[CUE_LANGUAGE_MAX + 1];
    if (speech_mode_of(t->node, t->channel) == SPEECH_OFF) {
        return "the channel's automatic captions were turned off";
    }
    const enum speech_obstacle obstacle = speech_obstacle_of(t->node, t->channel, t->id, language);
    return obstacle != SPEECH_READY ? speech_obstacle_text(obstacle) : NULL;
}

/* Segments that the child already has may be cut by now. */
static bool is_unchanged(const struct transcribing *w)
{
    const struct task *t = w->task;
    struct recording r;
    const bool is_same = recording_open_listed(t->node->views, t->channel, t->id, &r) == 0 &&
                         r.version == w->version;
    recording_close(&r);
    return is_same;
}

static bool may_send(void *data)
{
    const struct transcribing *w = data;
    return is_unchanged(w) && objection(w->task) == NULL;
}

/* Another node may have acknowledged a cut, a narrower audience or a changed setting. */
static int catch_up(struct task *t)
{
    int rc = task_catch_up(t, VIEW_ACCOUNTS, t->channel);
    for (uint32_t i = 0; rc == 0 && i < views_partitions(t->node->views, VIEW_PRIVATE); i++) {
        rc = task_catch_up_partition(t, VIEW_PRIVATE, i);
    }
    return rc == 0 ? task_catch_up(t, VIEW_LIFECYCLE, t->channel) : rc;
}

/* --- Results --- */

/* Stores that the range is heard up to `to_ms`. */
static int commit(struct transcribing *w, int64_t to_ms, int64_t speech_ms,
                  const struct bytes *cues)
{
    struct task *t = w->task;
    Weir__RecordedSpeech m = WEIR__RECORDED_SPEECH__INIT;
    if (to_ms <= w->heard_ms) {
        return 0;
    }
    m.broadcast_id = t->id;
    m.epoch = t->epoch;
    m.from_ms = w->heard_ms;
    m.to_ms = to_ms;
    m.speech_ms = (uint32_t)speech_ms;
    if (cues != NULL) {
        m.cues = (ProtobufCBinaryData){cues->len, cues->data};
    }
    const int rc = task_write(t, VIEW_LIFECYCLE, t->channel, &m.base);
    if (rc != 0) {
        return rc;
    }
    switch (t->write_verdict) {
    case VERDICT_OK:
    case VERDICT_DUPLICATE:
        w->heard_ms = to_ms;
        return 0;
    case VERDICT_ORDER:
        return is_unchanged(w) ? fail(t, WEIR_EBUSY, "a cut is not complete yet") : STOP_CUT;
    case VERDICT_EXISTS:
        return refuse(t, "a person has supplied captions in this language");
    case VERDICT_LIMIT:
        return refuse(t, "the recording has too many languages; delete one first");
    case VERDICT_MALFORMED:
        return fail(t, WEIR_EPROTO, "the speech server's text could not be stored");
    default:
        return WEIR_EFENCED;
    }
}

/* From the utterance's times to positions. */
static void place_cues(struct transcribing *w, const struct utterance *u, const struct bytes *heard,
                       struct bytes *out)
{
    struct cursor list = {.data = heard->data, .len = heard->len};
    int64_t earliest_ms = w->heard_ms;
    for (struct cue cue; out->len + CUE_TEXT_MAX < CUES_BYTES && cue_take(&list, &cue);) {
        cue.start_ms += u->start_ms;
        cue.end_ms += u->start_ms;
        cue.start_ms = MAX(cue.start_ms, MIN(w->shown_ms, cue.end_ms - SHORTEST_MS));
        cue.start_ms = MIN(MAX(cue.start_ms, earliest_ms), u->end_ms - 1);
        cue.end_ms = MIN(MAX(cue.end_ms, cue.start_ms + 1), w->audio.range.to_ms);
        cue_put(out, &cue);
        earliest_ms = cue.start_ms;
        w->shown_ms = cue.end_ms;
    }
}

static int recognise(struct transcribing *w, const struct utterance *u, struct bytes *ret_cues)
{
    struct task *t = w->task;
    const struct speech_piece piece = {
        .channel = t->channel,
        .language = w->language,
        .title = w->info.title,
        .wav = u->wav,
        .wav_len = u->wav_len,
        .duration_ms = (uint32_t)(u->end_ms - u->start_ms),
        .linger_ms = (uint32_t)MIN(w->audio.range.to_ms - u->end_ms, LINGER_MS),
        .may_send = may_send,
        .data = w,
        .memory = &w->memory};
    struct error err = {0};
    int rc = catch_up(t);
    if (rc != 0) {
        return rc;
    }
    rc = speech_recognise(t->node, &piece, ret_cues, &err);
    if (rc == WEIR_EAUTH) {
        return STOP_CUT; /* choosing the next range finds out why */
    }
    if (rc == WEIR_EINVAL && t->stored.failures >= FAILURES_MAX) {
        return refuse(t, "the speech server keeps rejecting this audio or its language");
    }
    return rc != 0 ? fail(t, rc, err.text) : 0;
}

static int take_utterance(struct transcribing *w, const struct utterance *u)
{
    struct bytes heard = {0}, placed;
    bytes_init(&placed, CAPTION_PIECE_BYTES);
    int rc = recognise(w, u, &heard);
    if (rc == 0) {
        place_cues(w, u, &heard, &placed);
        rc = bytes_error(&placed);
    }
    if (rc == 0) {
        rc = commit(w, u->end_ms, u->end_ms - u->start_ms, &placed);
    }
    bytes_close(&heard);
    bytes_close(&placed);
    return rc;
}

/* --- A range --- */

static int fail_to_read(const struct transcribing *w, int status)
{
    struct task *t = w->task;
    if (status == WEIR_ENOTFOUND && !is_unchanged(w)) {
        return STOP_CUT;
    }
    if ((status == WEIR_EPROTO || status == WEIR_ENOTFOUND) && t->stored.failures >= FAILURES_MAX) {
        return refuse(t, "the recording's audio is missing, or can't be decoded");
    }
    return fail(t, status, "the recording's audio could not be read");
}

static int take_next(struct transcribing *w)
{
    struct utterance u;
    const int64_t heard_before_ms = w->heard_ms, end_ms = w->audio.range.to_ms;
    int rc = recorded_audio_next(&w->audio, &u);
    if (rc < 0) {
        return fail_to_read(w, rc);
    }
    if (rc == AUDIO_ENDED) {
        rc = commit(w, end_ms, 0, NULL);
        return rc != 0 ? rc : STOP_RANGE_DONE;
    }
    const int64_t done_ms = MIN(w->audio.utterances.done_ms, end_ms);
    if (rc == AUDIO_UTTERANCE) {
        rc = u.end_ms > w->heard_ms ? take_utterance(w, &u) : 0;
    } else {
        rc = done_ms >= w->heard_ms + SILENCE_MS ? commit(w, done_ms, 0, NULL) : 0;
    }
    const bool ends_turn = rc == 0 && w->heard_ms > heard_before_ms && task_delays_others(w->task);
    return ends_turn ? STOP_TURN_OVER : rc;
}

static int open_range(struct transcribing *w, struct recording *r)
{
    Weir__Transcription *state = NULL;
    struct speech_rest rest;
    int rc = transcription_get(r, &state);
    if (rc != 0) {
        return rc;
    }
    text_copy(w->language, sizeof(w->language), state->language);
    rc = speech_rest(r, w->language, &rest);
    if (rc != 0) {
        return rc;
    }
    if (rest.left_ms == 0) {
        return STOP_NOTHING_LEFT;
    }
    w->version = r->version;
    w->heard_ms = rest.next.from_ms;
    w->shown_ms = 0;
    w->memory = (struct speech_memory){0}; /* a result that a cut has discarded comes again */
    return recorded_audio_open(&w->audio, w->task, r, rest.next);
}

static int transcribe_next_range(struct transcribing *w)
{
    struct task *t = w->task;
    struct recording r;
    int rc = catch_up(t);
    if (rc != 0) {
        return rc;
    }
    const char *reason = objection(t);
    if (reason != NULL) {
        return refuse(t, reason);
    }
    (void)lifecycle_info(t->node->views, t->channel, t->id, &w->info); /* it may have no title */
    rc = recording_open_listed(t->node->views, t->channel, t->id, &r);
    if (rc != 0) {
        return rc;
    }
    rc = open_range(w, &r);
    recording_close(&r);
    while (rc == 0) {
        rc = take_next(w);
    }
    recorded_audio_close(&w->audio);
    w->audio = (struct recorded_audio){0};
    return rc;
}

int transcriber_run(struct task *t)
{
    struct transcribing w = {.task = t};
    int rc = 0;
    do {
        rc = transcribe_next_range(&w);
    } while (rc == STOP_CUT || (rc == STOP_RANGE_DONE && !task_delays_others(t)));
    if (rc == STOP_TURN_OVER || rc == STOP_RANGE_DONE) {
        return task_yield(t);
    }
    return rc == STOP_NOTHING_LEFT ? 0 : rc;
}
