#include "nodes/maintenance/listen/stream.h"

#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "base/metrics.h"
#include "nodes/maintenance/listen/audio.h"
#include "nodes/maintenance/listen/record.h"
#include "nodes/services/journal/published.h"
#include "nodes/services/speech/consent.h"
#include "nodes/services/speech/speech.h"
#include "nodes/site/audience/right.h"
#include "views/captions/speech.h"
#include "views/lifecycle/journal.h"

METRIC_STATIC(gauge, streams_gauge, "weir_live_captions_streams",
              "Live streams whose automatic captions this node makes.");
METRIC_STATIC(counter, missed_total, "weir_live_captions_missed_total",
              "Live utterances without cues, because the speech server was too slow or failed.");

#define TICK_US    250000
#define RESTART_US 1000000 /* after a failure of the process */
#define LATE_MS    6000    /* after the end of the speech; a split may need 3 s of these */

/* What has become of the newest utterances. */
enum outcome {
    OUTCOME_PROMPT,
    OUTCOME_LATE,
    OUTCOME_DROPPED, /* it stays until one is prompt */
    OUTCOME_SERVER_FAILED,
    OUTCOME_PROCESS_FAILED,
    OUTCOME_TRACK_FULL,
    OUTCOMES
};

static const struct listen_status statuses[OUTCOMES] = {
    [OUTCOME_PROMPT] = {"working", ""},
    [OUTCOME_LATE] = {"late", "server_slow"},
    [OUTCOME_DROPPED] = {"missing", "server_slow"},
    [OUTCOME_SERVER_FAILED] = {"missing", "server_failed"},
    [OUTCOME_PROCESS_FAILED] = {"missing", "node_failed"},
    [OUTCOME_TRACK_FULL] = {"missing", "limit"},
};

struct stream {
    struct task *task;
    struct env_timer timer;
    struct fiber_signal has_news;
    struct live_audio audio;
    bool has_ended;
    struct listen_status pause; /* state NULL: none */
    char language[CUE_LANGUAGE_MAX + 1];
    char announced[CUE_LANGUAGE_MAX + 1];
    struct speech_memory memory;
    const struct request *request; /* the one that waits for the server; NULL: none */
    enum outcome outcome;
};

struct request {
    struct stream *stream;
    struct live_utterance utterance;
    char language[CUE_LANGUAGE_MAX + 1];
};

const struct lifecycle_channel *listen_channel(const struct node *node, const char *channel,
                                               uint64_t id)
{
    const struct lifecycle_channel *c = published_live(node, channel);
    const bool is_wanted =
        c != NULL && c->first_broadcast == id && speech_mode_of(node, channel) == SPEECH_LIVE;
    return is_wanted ? c : NULL;
}

/* --- Conditions --- */

static struct listen_status find_pause(struct stream *s, const struct lifecycle_channel *c)
{
    const struct node *node = s->task->node;
    const enum speech_obstacle obstacle =
        speech_obstacle_of(node, c->name, WATCH_LIVE, s->language);
    if (lifecycle_is_rerun(&c->broadcast)) {
        return (struct listen_status){"paused", "rerun"};
    }
    if (live_audio_has_captions(&s->audio)) {
        return (struct listen_status){"paused", "encoder"};
    }
    if (captions_has_live_author(node->views, c->name, s->language)) {
        return (struct listen_status){"paused", "token"};
    }
    if (obstacle != SPEECH_READY) {
        return (struct listen_status){"missing", speech_obstacle_name(obstacle)};
    }
    return (struct listen_status){0};
}

static void read_conditions(struct stream *s)
{
    const struct task *t = s->task;
    const struct lifecycle_channel *c = listen_channel(t->node, t->channel, t->id);
    s->has_ended |= c == NULL;
    if (c != NULL) {
        s->pause = find_pause(s, c);
        live_audio_poll(&s->audio, c, s->pause.state != NULL);
    }
}

/* The stream may be gone when this returns. */
static void on_tick(struct env_timer *timer)
{
    struct stream *s = timer->data;
    env_timer_start_aligned(timer, TICK_US, on_tick);
    read_conditions(s);
    fiber_signal_raise(&s->has_news);
}

static bool is_still_wanted(void *data)
{
    const struct request *r = data;
    struct stream *s = r->stream;
    read_conditions(s);
    return !s->has_ended && live_audio_allows(&s->audio, &r->utterance.speech) &&
           strcmp(r->language, s->language) == 0;
}

/* --- Status --- */

static bool is_late(const struct request *r)
{
    return live_audio_age_ms(&r->stream->audio, r->utterance.speech.end_ms) > LATE_MS;
}

static void set_outcome(struct stream *s, enum outcome outcome)
{
    if (outcome == s->outcome) {
        return;
    }
    s->outcome = outcome;
    log_info("live_captions", "channel=%s state=%s reason=%s", s->task->channel,
             statuses[outcome].state, statuses[outcome].reason);
}

struct listen_status listen_stream_status(const struct task *t)
{
    const struct stream *s = t->progress;
    if (s->pause.state != NULL) {
        return s->pause;
    }
    if (live_audio_is_lost(&s->audio)) {
        return statuses[OUTCOME_PROCESS_FAILED];
    }
    if (s->outcome != OUTCOME_PROMPT) {
        return statuses[s->outcome];
    }
    if (s->request != NULL && is_late(s->request)) {
        return statuses[OUTCOME_LATE];
    }
    return s->announced[0] != '\0' ? statuses[OUTCOME_PROMPT]
                                   : (struct listen_status){"starting", ""};
}

bool listen_stream_is_paused(const struct task *t)
{
    const struct stream *s = t->progress;
    return s->pause.state != NULL;
}

/* --- Records --- */

/* NULL: the stream has no video yet, or has ended. */
static const struct lifecycle_rendition *source_of(const struct task *t)
{
    const struct lifecycle_channel *c = published_live(t->node, t->channel);
    const struct lifecycle_rendition *source =
        c != NULL && c->first_broadcast == t->id ? lifecycle_rendition_by_id(c, 0) : NULL;
    return source != NULL && source->n_segments > 0 ? source : NULL;
}

static int write_speech(struct task *t, Weir__LiveSpeech m)
{
    Weir__PublishedEnd end;
    m.published = lifecycle_published_end(published_live(t->node, t->channel),
                                          env_wall_ms(t->node->env), &end);
    return task_write(t, VIEW_LIFECYCLE, t->channel, &m.base);
}

/* Players over HLS list only the languages that exist when they start. */
static int announce(struct stream *s)
{
    char language[CUE_LANGUAGE_MAX + 1];
    Weir__LiveSpeech m = WEIR__LIVE_SPEECH__INIT;
    m.language = memcpy(language, s->language, sizeof(language));
    const int rc = write_speech(s->task, m);
    if (rc != 0) {
        return rc;
    }
    if (s->task->write_verdict == VERDICT_LIMIT) {
        set_outcome(s, OUTCOME_TRACK_FULL);
    } else if (s->task->write_verdict != VERDICT_OK) {
        return fiber_sleep(TICK_US);
    }
    memcpy(s->announced, language, sizeof(language));
    return 0;
}

static int write_cues(struct request *r, const struct bytes *list)
{
    struct stream *s = r->stream;
    const struct utterance *speech = &r->utterance.speech;
    const struct lifecycle_rendition *source = source_of(s->task);
    const struct heard_utterance heard = {.silent_from_ms = r->utterance.silent_from_ms,
                                          .start_ms = speech->start_ms,
                                          .end_ms = speech->end_ms,
                                          .cues = list};
    struct speech_record record;
    if (source == NULL || !speech_record_fill(source, &heard, &record)) {
        return 0;
    }
    record.message.language = r->language;
    const int rc = write_speech(s->task, record.message);
    if (rc != 0) {
        return rc;
    }
    if (s->task->write_verdict == VERDICT_LIMIT) {
        set_outcome(s, OUTCOME_TRACK_FULL);
    } else if (!is_late(r)) {
        set_outcome(s, OUTCOME_PROMPT);
    } else if (s->outcome != OUTCOME_DROPPED) {
        set_outcome(s, OUTCOME_LATE);
    }
    return 0;
}

/* --- Utterances --- */

static int recognise(struct request *r, struct bytes *ret_cues)
{
    struct stream *s = r->stream;
    const struct task *t = s->task;
    const struct utterance *speech = &r->utterance.speech;
    const struct lifecycle_channel *c = lifecycle_live(t->node->views, t->channel);
    struct lifecycle_info info = {0};
    if (c != NULL) {
        (void)lifecycle_info(t->node->views, t->channel, c->broadcast.id, &info);
    }
    const struct speech_piece piece = {
        .channel = t->channel,
        .language = r->language,
        .title = info.title,
        .wav = speech->wav,
        .wav_len = speech->wav_len,
        .duration_ms = (uint32_t)(speech->end_ms - speech->start_ms),
        .is_live = true,
        .waited_ms = (uint32_t)MIN(live_audio_age_ms(&s->audio, speech->end_ms), INT32_MAX),
        .may_send = is_still_wanted,
        .data = r,
        .memory = &s->memory};
    s->request = r;
    const int rc = speech_recognise(t->node, &piece, ret_cues, NULL);
    s->request = NULL;
    return rc;
}

static void note_miss(struct stream *s, int error)
{
    metric_add(missed_total, 1);
    if (error != WEIR_EBUSY) {
        set_outcome(s, OUTCOME_SERVER_FAILED);
    } else if (s->outcome != OUTCOME_SERVER_FAILED) { /* else it has waited for that failure */
        set_outcome(s, OUTCOME_DROPPED);
    }
}

/* An utterance without a record is left to the recording's task. */
static int caption(struct request *r)
{
    struct bytes cues = {0};
    int rc = recognise(r, &cues);
    if (rc == 0 && is_still_wanted(r)) {
        rc = write_cues(r, &cues);
    } else if (rc != 0 && rc != WEIR_ECLOSED) {
        if (rc != WEIR_EAUTH) {
            note_miss(r->stream, rc);
        }
        rc = 0;
    }
    bytes_close(&cues);
    return rc;
}

static int step(struct stream *s)
{
    struct request r = {.stream = s};
    const int rc = live_audio_take(&s->audio, &r.utterance);
    if (rc == 1) {
        memcpy(r.language, s->language, sizeof(r.language));
        return caption(&r);
    }
    if (rc < 0) {
        set_outcome(s, OUTCOME_PROCESS_FAILED);
        return fiber_sleep(RESTART_US);
    }
    if (s->outcome == OUTCOME_PROCESS_FAILED && live_audio_is_splitting(&s->audio)) {
        set_outcome(s, OUTCOME_PROMPT);
    }
    if (s->pause.state == NULL && strcmp(s->announced, s->language) != 0 &&
        source_of(s->task) != NULL) {
        return announce(s);
    }
    return fiber_signal_await(&s->has_news, "speech");
}

int listen_stream_run(struct task *t)
{
    struct stream s = {.task = t};
    /* Without a claim, every home would send the audio. */
    if (t->epoch == 0 || env_timer_init(t->node->env, &s.timer) != 0) {
        return WEIR_EUNAVAILABLE;
    }
    s.timer.data = &s;
    live_audio_init(&s.audio, t->node, &s.has_news);
    metric_add(streams_gauge, 1);
    t->progress = &s;

    int rc = 0;
    on_tick(&s.timer);
    while (rc == 0 && !s.has_ended) {
        rc = step(&s);
    }

    t->progress = NULL;
    metric_add(streams_gauge, -1);
    live_audio_close(&s.audio);
    env_timer_close(&s.timer);
    /* A cancellation is no failure: the next holder would have to wait. */
    return rc == WEIR_ECLOSED ? task_yield(t) : rc;
}
