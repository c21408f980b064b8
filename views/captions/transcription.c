/* The state, the task and the results of a recording's transcription (speech.h). */
#include <string.h>
#include <sys/param.h>

#include "views/captions/priv.h"

/* Each announcement purges caches and renders playlists again, so new cues share one. */
#define ANNOUNCE_MS 10000

#define STATE_KEY(r) KEY(caption_transcriptions, (r)->channel, (r)->id)
#define TASK_KEY(r)  KEY(lifecycle_tasks, TASK_TRANSCRIBE, (r)->channel, (r)->id)

int transcription_get(const struct recording *r, Weir__Transcription **ret_state)
{
    return view_get(r->txn, STATE_KEY(r), ret_state);
}

static int save(const struct recording *r, const Weir__Transcription *state)
{
    return view_put(r->txn, STATE_KEY(r), &state->base);
}

static bool is_open(const Weir__Transcription *state)
{
    return state->language[0] != '\0' && state->ending == TRANSCRIPTION_OPEN;
}

static void announce(struct lifecycle_fold *f, Weir__Transcription *state)
{
    f->outcome->changed_track = true;
    state->announced_ms = f->record->append_ms;
    state->has_unannounced = false;
}

/* --- Recognised time --- */

/* Also for the channel, whose sum outlasts its recordings. The caller saves the state. */
static int count_recognised(struct lifecycle_fold *f, Weir__Transcription *state, uint32_t ms)
{
    int64_t sum_ms = 0;
    if (ms == 0) {
        return 0;
    }
    state->recognised_ms += ms;
    const int rc = view_get_number(f->txn, KEY(caption_usage, f->name), &sum_ms);
    return rc == 0 ? view_put_number(f->txn, KEY(caption_usage, f->name), MAX(sum_ms, 0) + ms) : rc;
}

int speech_recognised_ms(struct views *views, const char *channel, int64_t *ret_ms)
{
    struct fold_txn *txn = NULL;
    int64_t sum_ms = 0;
    int rc = lifecycle_read_begin(views, channel, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = view_get_number(txn, KEY(caption_usage, channel), &sum_ms);
    views_read_end(txn);
    if (rc == 0) {
        *ret_ms = MAX(sum_ms, 0);
    }
    return rc;
}

int transcription_count_live(struct lifecycle_fold *f, uint32_t ms)
{
    const struct recording r = {.txn = f->txn, .channel = f->name, .id = f->channel->broadcast.id};
    Weir__Transcription *state = NULL;
    int rc = transcription_get(&r, &state);
    if (rc == 0) {
        rc = count_recognised(f, state, ms);
    }
    return rc == 0 ? save(&r, state) : rc;
}

/* --- Requests --- */

/* As captions_track_begin. VERDICT_EXISTS: it counts as complete. */
static int begin_track(struct recording *r, const char *language, struct caption_track *ret_track)
{
    const int rc = captions_track_begin(r, language, ret_track);
    return rc == 0 && ret_track->is_authored ? VERDICT_EXISTS : rc;
}

/* VERDICT_EXISTS: it is a file, or has only cues of a token, which made no long pause. */
static int refuse_if_complete(struct caption_track *track)
{
    struct speech_rest rest;
    if (track->is_authored || track->is_automatic) {
        return track->is_authored ? VERDICT_EXISTS : VERDICT_OK;
    }
    const int rc = speech_rest(track->recording, track->language, &rest);
    if (rc != 0 || rest.left_ms > 0) {
        return recording_verdict(rc);
    }
    return VERDICT_EXISTS;
}

int transcription_check_request(struct recording *r, const char *language)
{
    struct caption_track track;
    struct speech_rest rest;
    if (r->deleted || recording_in_trash(r) || !lifecycle_is_recording(&r->broadcast)) {
        return VERDICT_NOT_FOUND;
    }
    int rc = captions_each_matching(r, language, refuse_if_complete);
    if (rc == VERDICT_OK) {
        rc = begin_track(r, language, &track);
    }
    if (rc != VERDICT_OK) {
        return rc;
    }
    rc = view_find(r->txn, TASK_KEY(r));
    if (rc != WEIR_ENOTFOUND) {
        return rc == 0 ? VERDICT_DUPLICATE : rc;
    }
    Weir__Transcription *state = NULL;
    rc = transcription_get(r, &state);
    if (rc != 0 || state->ending != TRANSCRIPTION_DONE) {
        return rc;
    }
    rc = speech_rest(r, language, &rest);
    return rc == 0 && rest.left_ms == 0 ? VERDICT_DUPLICATE : recording_verdict(rc);
}

static int request(struct lifecycle_fold *f, uint64_t id, const Weir__TranscriptionRequest *m)
{
    struct recording r;
    Weir__Transcription *state = NULL;
    int rc = recording_load(f->txn, f->name, id, &r);
    if (rc != 0) {
        return recording_verdict(rc);
    }
    rc = transcription_check_request(&r, m->language);
    if (rc != VERDICT_OK) {
        return rc;
    }
    rc = transcription_get(&r, &state);
    if (rc != 0) {
        return rc;
    }
    if (m->is_first && state->language[0] != '\0') {
        return VERDICT_DUPLICATE;
    }
    state->language = m->language;
    state->ending = TRANSCRIPTION_OPEN;
    state->message = message_text("");
    rc = save(&r, state);
    return rc == 0 ? recording_request(&r, TASK_TRANSCRIBE, false) : rc;
}

/* The event's detail is the number of new tasks. Without any, the last refusal is the verdict. */
int transcription_fold_request(struct lifecycle_fold *f, const Weir__TranscriptionRequest *m)
{
    if (!cue_language_valid(m->language) || m->n_broadcasts > TRANSCRIPTION_REQUEST_MAX) {
        return VERDICT_MALFORMED;
    }
    int rc = VERDICT_MALFORMED;
    for (size_t i = 0; rc >= 0 && i < m->n_broadcasts; i++) {
        rc = request(f, m->broadcasts[i], m);
        f->detail += rc == VERDICT_OK;
    }
    return rc >= 0 && f->detail > 0 ? VERDICT_OK : rc;
}

static int count_task(void *n, const struct stored_key *kv)
{
    (void)kv;
    ++*(int64_t *)n;
    return 0;
}

int transcriptions_count(struct views *views, const char *channel, int64_t *ret_n)
{
    struct fold_txn *txn = NULL;
    int rc = lifecycle_read_begin(views, channel, &txn);
    if (rc != 0) {
        return rc;
    }
    *ret_n = 0;
    rc = view_scan(txn, KEY(lifecycle_tasks, TASK_TRANSCRIBE, channel), count_task, ret_n);
    views_read_end(txn);
    return rc;
}

/* --- The task --- */

int transcription_cancel_task(struct recording *r)
{
    const int rc = view_find(r->txn, TASK_KEY(r));
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    return view_delete(r->txn, TASK_KEY(r));
}

int transcription_resume(struct recording *r)
{
    Weir__Transcription *state = NULL;
    const int rc = transcription_get(r, &state);
    return rc == 0 && is_open(state) ? recording_request(r, TASK_TRANSCRIBE, false) : rc;
}

int transcription_find(const struct caption_track *track, enum transcription_ending ending)
{
    Weir__Transcription *state = NULL;
    const int rc = transcription_get(track->recording, &state);
    if (rc != 0) {
        return rc;
    }
    const bool is_found = strcmp(state->language, track->language) == 0 && state->ending == ending;
    return is_found ? 0 : WEIR_ENOTFOUND;
}

int transcription_on_replace(const struct caption_track *track)
{
    struct recording *r = track->recording;
    Weir__Transcription *state = NULL;
    int rc = transcription_get(r, &state);
    if (rc != 0 || strcmp(state->language, track->language) != 0) {
        return rc;
    }
    state->ending = TRANSCRIPTION_STOPPED;
    state->message = message_text("");
    rc = save(r, state);
    return rc == 0 ? transcription_cancel_task(r) : rc;
}

int transcription_on_file(struct recording *r, const char *language)
{
    Weir__Transcription *state = NULL;
    const int rc = transcription_get(r, &state);
    if (rc != 0 || !captions_languages_match(state->language, language)) {
        return rc;
    }
    return transcription_on_replace(
        &(struct caption_track){.recording = r, .language = state->language});
}

struct running {
    struct recording recording;
    Weir__Task *task;
    Weir__Transcription *state;
};

static int load_running(struct lifecycle_fold *f, uint64_t id, struct running *ret)
{
    int rc = recording_of_record(f, id, &ret->recording);
    if (rc != VERDICT_OK) {
        return rc;
    }
    rc = recording_task(&ret->recording, TASK_TRANSCRIBE, &ret->task);
    return rc == 0 ? transcription_get(&ret->recording, &ret->state) : recording_verdict(rc);
}

int transcription_fold_task(struct lifecycle_fold *f, const Weir__TaskStep *m)
{
    struct running t;
    f->outcome->changes_no_video = true;
    int rc = m->step != TASK_REQUEST ? load_running(f, m->broadcast_id, &t) : VERDICT_MALFORMED;
    if (rc != VERDICT_OK) {
        return rc;
    }
    if (task_advance(t.task, m, f->record) != VERDICT_OK) {
        return VERDICT_FENCED;
    }
    const bool ends = m->step == TASK_DONE || m->step == TASK_REFUSED;
    const bool is_due =
        m->step != TASK_PROGRESS || f->record->append_ms >= t.state->announced_ms + ANNOUNCE_MS;
    if (t.state->has_unannounced && is_due) {
        announce(f, t.state);
    }
    if (ends) {
        t.state->ending = m->step == TASK_DONE ? TRANSCRIPTION_DONE : TRANSCRIPTION_STOPPED;
        t.state->message = m->error;
    }
    if (ends || f->outcome->changed_track) {
        rc = save(&t.recording, t.state);
    }
    if (rc != 0) {
        return rc;
    }
    return ends ? task_delete(f->txn, TASK_TRANSCRIBE, t.task)
                : task_put(f->txn, TASK_TRANSCRIBE, t.task);
}

/* --- Results --- */

static bool is_valid_speech(const Weir__RecordedSpeech *m)
{
    struct cursor list = {.data = m->cues.data, .len = m->cues.len};
    if (m->from_ms < 0 || m->to_ms <= m->from_ms || m->to_ms > CUE_START_MS_MAX ||
        m->speech_ms > SPEECH_PIECE_MS_MAX || list.len > CAPTION_PIECE_BYTES ||
        (list.len > 0 && !cue_list_valid(list.data, list.len))) {
        return false;
    }
    for (struct cue cue; cue_take(&list, &cue);) {
        if (cue.start_ms < m->from_ms || cue.start_ms >= m->to_ms) {
            return false;
        }
    }
    return true;
}

/* Skips it if a person has added one there, or if it has no room. */
static int add_cue(struct lifecycle_fold *f, struct caption_track *track, const struct cue *cue)
{
    int rc = heard_contains(track, cue->start_ms);
    if (rc == 0) {
        rc = captions_check_room(track, cue, 0);
    }
    if (rc != 0 || captions_touch_cut(track->recording, cue)) {
        return rc < 0 ? rc : 0;
    }
    track->is_automatic = f->outcome->changed_cues = true;
    return captions_insert(track, cue);
}

static int store_speech(struct lifecycle_fold *f, struct running *t, struct caption_track *track,
                        const Weir__RecordedSpeech *m)
{
    struct cursor list = {.data = m->cues.data, .len = m->cues.len};
    const bool was_empty = track->n_cues == 0;
    for (struct cue cue; cue_take(&list, &cue);) {
        const int rc = add_cue(f, track, &cue);
        if (rc != 0) {
            return rc;
        }
    }
    int rc = heard_add(track, (struct speech_range){m->from_ms, m->to_ms});
    if (rc == 0) {
        rc = count_recognised(f, t->state, m->speech_ms);
    }
    if (rc != 0) {
        return rc;
    }
    t->state->has_unannounced |= f->outcome->changed_cues;
    if (was_empty && f->outcome->changed_cues) {
        announce(f, t->state); /* master playlists get a language */
    }
    if (m->speech_ms > 0) { /* the server works again */
        t->task->failures = 0;
        t->task->error = message_text("");
    }
    rc = task_put(f->txn, TASK_TRANSCRIBE, t->task);
    return rc == 0 ? save(&t->recording, t->state) : rc;
}

/* VERDICT_ORDER: a cut has taken some of the range. The server's times are too rough to tell which
 * of its words lie there, so the task must send the rest again. */
int transcription_fold_speech(struct lifecycle_fold *f, const Weir__RecordedSpeech *m)
{
    struct running t;
    struct caption_track track;
    int rc = is_valid_speech(m) ? load_running(f, m->broadcast_id, &t) : VERDICT_MALFORMED;
    if (rc != VERDICT_OK) {
        return rc;
    }
    if (m->epoch == 0 || m->epoch != t.task->epoch) {
        return VERDICT_FENCED;
    }
    if (speech_touches_cut(&t.recording, (struct speech_range){m->from_ms, m->to_ms})) {
        return VERDICT_ORDER;
    }
    rc = begin_track(&t.recording, t.state->language, &track);
    if (rc != VERDICT_OK) {
        return rc;
    }
    rc = heard_covers(&track, (struct speech_range){m->from_ms, m->to_ms});
    if (rc != 0) {
        return rc == 1 ? VERDICT_DUPLICATE : rc;
    }
    return store_speech(f, &t, &track, m);
}
