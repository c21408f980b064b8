/* The folds of live cues. Each finds the cue's place, checks the limits, and only then writes. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "views/captions/priv.h"

#define OPEN_MS      5000 /* a cue without an end lasts so long after its last change */
#define SHORTEST_MS  1000 /* of one that the next cue ends */
#define READING_MS   2000 /* the least for a late text */
#define IN_FLIGHT_MS 1000 /* of video that is newer than the last part */

/* The source's ring, and its newest published segment if the log lacks some of that. */
struct source {
    unsigned n_segments;
    const struct lifecycle_segment *segments[LIFECYCLE_RING_SEGMENTS + 1];
    struct lifecycle_segment published;
};

struct cue_fold {
    struct lifecycle_fold *f;
    const Weir__CaptionCue *m;
    const struct source *source;
    int64_t now_ms; /* on the timeline */
    bool is_automatic;
    struct caption_stream stream;
    struct live_cue cue;
    struct live_cue replaced, open; /* number 0: none */
};

/* --- Times --- */

static int64_t end_ms_of(const struct lifecycle_segment *s)
{
    return (s->start_us + (int64_t)s->duration_us) / 1000;
}

/* Returns the present time on the timeline; nothing without segments. */
static int64_t read_source(const struct cue_fold *c, struct source *ret)
{
    const struct lifecycle_fold *f = c->f;
    const struct lifecycle_rendition *r = lifecycle_rendition_by_id(f->channel, 0);
    const Weir__PublishedEnd *end = lifecycle_published_if_valid(f, c->m->published);
    ret->n_segments = r != NULL ? r->n_segments : 0;
    for (unsigned i = 0; i < ret->n_segments; i++) {
        ret->segments[i] = r->segments[i];
    }
    if (end != NULL && (r == NULL || end->start_us + end->duration_us > r->end_us)) {
        ret->published = (struct lifecycle_segment){.start_us = end->start_us,
                                                    .wall_ms = end->wall_ms,
                                                    .duration_us = (uint64_t)end->duration_us,
                                                    .us_before = end->position_us,
                                                    .append_ms = f->record->append_ms,
                                                    .waited_ms = end->idle_ms};
        ret->segments[ret->n_segments++] = &ret->published;
    }
    if (ret->n_segments == 0) {
        return 0;
    }
    const struct lifecycle_segment *newest = ret->segments[ret->n_segments - 1];
    int64_t since_part_ms = MAX(f->record->append_ms - recording_row_of(newest).append_ms, 0);
    return end_ms_of(newest) + MIN(since_part_ms, IN_FLIGHT_MS);
}

/* A date at which the encoder was away belongs to the start of the next segment. */
static int64_t time_of_date(const struct source *source, int64_t date_ms)
{
    unsigned i = source->n_segments - 1;
    while (i > 0 && source->segments[i]->wall_ms > date_ms) {
        i--;
    }
    const struct lifecycle_segment *s = source->segments[i];
    int64_t ms = (s->start_us / 1000) + (date_ms - s->wall_ms);
    return i + 1 < source->n_segments ? MIN(ms, source->segments[i + 1]->start_us / 1000) : ms;
}

static void place_at(struct cue_fold *c, int64_t ms)
{
    unsigned newest = c->source->n_segments - 1, i = newest;
    while (i > 0 && c->source->segments[i]->start_us / 1000 > ms) {
        i--;
    }
    const struct lifecycle_segment *s = c->source->segments[i];
    const int64_t unknown_us = s == &c->source->published ? s->us_before : 0; /* before it */
    c->cue.start_ms = MAX(ms, (s->start_us / 1000) - (unknown_us / 1000));
    c->cue.position_ms = c->cue.start_ms - (s->start_us / 1000) + (s->us_before / 1000);
    c->cue.broadcast = c->f->channel->broadcast.id;
    const bool ends_log = i == newest || c->source->segments[i + 1] == &c->source->published;
    if (s->earlier_broadcast != 0 && ends_log && ms >= end_ms_of(s)) {
        c->cue.position_ms = ms - end_ms_of(s); /* the stream has just been divided */
    } else if (s->earlier_broadcast != 0) {
        c->cue.broadcast = s->earlier_broadcast;
    }
}

static int set_start(struct cue_fold *c)
{
    if (c->m->start_ms == 0 && c->replaced.number != 0) {
        return VERDICT_OK;
    }
    int64_t ms = c->m->start_ms != 0 ? time_of_date(c->source, c->m->start_ms) : c->now_ms;
    if (llabs(ms - c->now_ms) > CAPTION_DISTANCE_MS_MAX) {
        return VERDICT_ORDER;
    }
    place_at(c, ms);
    return c->cue.position_ms <= CUE_START_MS_MAX ? VERDICT_OK : VERDICT_ORDER;
}

static void set_duration(struct cue_fold *c)
{
    struct live_cue *cue = &c->cue;
    if (c->m->duration_ms != 0) {
        cue->duration_ms = c->m->duration_ms;
        cue->is_open = false;
    } else if (cue->is_open) {
        int64_t age_ms = MAX(c->now_ms - cue->start_ms, 0);
        cue->duration_ms = MIN(age_ms + OPEN_MS, CUE_DURATION_MS_MAX);
    }
}

static void set_showing(struct cue_fold *c)
{
    struct live_cue *cue = &c->cue;
    int64_t end_ms = cue->start_ms + cue->duration_ms;
    bool is_late = cue->start_ms < c->now_ms && end_ms < c->now_ms + SHORTEST_MS;
    if (!is_late) {
        cue->shown.start_ms = cue->start_ms;
        cue->shown.end_ms = end_ms;
    } else if (c->replaced.number == 0 || cue->shown.start_ms > c->now_ms) {
        cue->shown.start_ms = c->now_ms;
        cue->shown.end_ms = c->now_ms + MAX(cue->duration_ms, READING_MS);
    } else if (c->replaced.is_open && cue->shown.end_ms > c->now_ms) {
        cue->shown.end_ms = c->now_ms + READING_MS;
    }
}

/* --- Checks --- */

static int count_in_stream(struct cue_fold *c)
{
    struct caption_stream *s = &c->stream;
    int64_t second = c->f->record->append_ms / 1000;
    int rc = captions_stream_read(c->f->txn, c->f->name, s);
    if (rc != 0) {
        return rc;
    }
    s->since_ms = c->f->channel->since_ms;
    s->in_second = s->second == second ? s->in_second + 1 : 1;
    s->second = second;
    if (s->in_second > CAPTION_CUES_PER_S) {
        return VERDICT_RATE;
    }
    unsigned i = 0;
    while (i < s->languages.n && strcmp(s->languages.tags[i], c->m->language) != 0) {
        i++;
    }
    if (i == CAPTION_LANGUAGES_MAX) {
        return VERDICT_LIMIT;
    }
    text_copy(s->languages.tags[i], CUE_LANGUAGE_MAX + 1, c->m->language);
    s->languages.is_automatic[i] = c->is_automatic;
    s->languages.n = MAX(s->languages.n, i + 1);
    return VERDICT_OK;
}

static int find_related(void *data, const struct live_cue *other)
{
    struct cue_fold *c = data;
    if (other->since_ms != c->stream.since_ms || strcmp(other->language, c->m->language) != 0 ||
        other->start_ms < c->now_ms - CAPTION_DISTANCE_MS_MAX) {
        return 0;
    }
    if (c->m->id[0] != '\0' && strcmp(other->id, c->m->id) == 0) {
        return captions_recent_copy(c->f->txn, other, &c->replaced);
    }
    bool is_newest_open = other->is_open && other->number > c->open.number;
    return is_newest_open ? captions_recent_copy(c->f->txn, other, &c->open) : 0;
}

/* The words of removed video are accepted, but reach nobody. */
static int check_track(struct cue_fold *c)
{
    const struct cue spoken = captions_as_spoken(&c->cue);
    struct recording r;
    struct caption_track track;
    struct cursor minute;
    int rc = recording_load(c->f->txn, c->f->name, c->cue.broadcast, &r);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    if (spoken.text[0] == '\0' || r.deleted || captions_touch_cut(&r, &spoken)) {
        c->cue.is_erased = spoken.text[0] != '\0';
        c->cue.shown.text = "";
        return VERDICT_OK;
    }
    rc = captions_track_begin(&r, c->cue.language, &track);
    if (rc != 0) {
        return rc;
    }
    if ((size_t)track.bytes + cue_size(&spoken) > CAPTION_TRACK_BYTES_MAX) {
        return VERDICT_LIMIT;
    }
    rc = captions_minute_read(&track, spoken.start_ms, &minute);
    return rc == 0 && minute.len + cue_size(&spoken) > CUE_MINUTE_BYTES_MAX ? VERDICT_RATE : rc;
}

static int make_cue(struct cue_fold *c)
{
    int rc = captions_recent_each(c->f->txn, c->f->name, find_related, c);
    if (rc != 0) {
        return rc;
    }
    c->cue = c->replaced;
    if (c->cue.is_erased) { /* other times would bring its words back */
        return VERDICT_OK;
    }
    if (c->replaced.number == 0) {
        c->cue = (struct live_cue){.number = ++c->stream.n_cues,
                                   .since_ms = c->stream.since_ms,
                                   .is_open = true,
                                   .is_automatic = c->is_automatic,
                                   .language = c->m->language,
                                   .id = c->m->id};
    }
    c->cue.shown.text = c->m->text;
    rc = set_start(c);
    if (rc != VERDICT_OK) {
        return rc;
    }
    set_duration(c);
    set_showing(c);
    return check_track(c);
}

/* --- Writing --- */

static int change_track(const struct cue_fold *c, const struct live_cue *cue,
                        int (*change)(struct caption_track *, const struct cue *))
{
    if (cue->number == 0 || cue->shown.text[0] == '\0') {
        return 0;
    }
    struct recording r = {.txn = c->f->txn, .channel = c->f->name, .id = cue->broadcast};
    const struct cue spoken = captions_as_spoken(cue);
    struct caption_track track;
    int rc = captions_track(&r, cue->language, &track);
    track.is_automatic |= cue->is_automatic;
    track.has_token_cues |= !cue->is_automatic;
    return rc == 0 || rc == WEIR_ENOTFOUND ? change(&track, &spoken) : rc;
}

static int replace(struct cue_fold *c, const struct live_cue *old, const struct live_cue *cue)
{
    int rc = change_track(c, old, captions_remove);
    if (rc != 0) {
        return rc;
    }
    rc = change_track(c, cue, captions_insert);
    return rc == 0 ? captions_recent_write(c->f->txn, c->f->name, &c->stream, cue) : rc;
}

static int end_open_cue(struct cue_fold *c)
{
    if (c->replaced.number != 0 || c->open.number == 0) {
        return 0;
    }
    struct live_cue ended = c->open;
    int64_t spoken_ms = MAX(c->cue.start_ms - ended.start_ms, SHORTEST_MS);
    int64_t next_ms = MAX(c->cue.shown.start_ms, c->now_ms);
    next_ms = MAX(next_ms, ended.shown.start_ms + SHORTEST_MS);
    ended.is_open = false;
    ended.duration_ms = MIN(ended.duration_ms, spoken_ms);
    ended.shown.end_ms = MIN(ended.shown.end_ms, next_ms);
    return replace(c, &c->open, &ended);
}

/* An utterance, or a cue and the one that it replaces or ends, can lie around a division. */
static void note_broadcasts(const struct cue_fold *c)
{
    struct lifecycle_outcome *outcome = c->f->outcome;
    const uint64_t others[] = {outcome->broadcast, c->replaced.broadcast, c->open.broadcast};
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        if (others[i] != 0 && others[i] != c->cue.broadcast) {
            outcome->other_with_cues = others[i];
        }
    }
    outcome->broadcast = c->cue.broadcast;
    outcome->changed_cues = true;
}

/* A token's cues lag their speech, and their author may leave out words on purpose. So recognition
 * keeps its distance, and fills only pauses that are longer than CAPTION_AUTHOR_IDLE_MS. */
static int reserve_for_author(const struct cue_fold *c)
{
    const struct cue spoken = captions_as_spoken(&c->cue);
    if (c->is_automatic || spoken.text[0] == '\0' || fold_rules(c->f->txn) < CAPTION_SPEECH_RULES) {
        return 0;
    }
    struct recording r = {.txn = c->f->txn, .channel = c->f->name, .id = c->cue.broadcast};
    const int64_t distance_ms = CAPTION_AUTHOR_IDLE_MS / 2;
    return heard_add(
        &(struct caption_track){.recording = &r, .language = c->cue.language},
        (struct speech_range){MAX(spoken.start_ms - distance_ms, 0), spoken.end_ms + distance_ms});
}

static int store_cue(struct cue_fold *c)
{
    int rc = end_open_cue(c);
    if (rc == 0) {
        rc = reserve_for_author(c);
    }
    if (rc != 0) {
        return rc;
    }
    c->f->channel->version++;
    note_broadcasts(c);
    rc = replace(c, &c->replaced, &c->cue);
    return rc == 0 ? captions_stream_write(c->f->txn, c->f->name, &c->stream) : rc;
}

static int add_cue(struct cue_fold *c)
{
    int rc = count_in_stream(c);
    if (rc != VERDICT_OK) {
        return rc;
    }
    rc = make_cue(c);
    return rc == VERDICT_OK ? store_cue(c) : rc;
}

int captions_fold_cue(struct lifecycle_fold *f, const Weir__CaptionCue *m)
{
    struct source source = {0};
    struct cue_fold c = {.f = f, .m = m, .source = &source};
    if (!cue_language_valid(m->language) || !text_valid_within(m->id, CAPTION_ID_MAX) ||
        !cue_text_valid(m->text) || m->duration_ms > CUE_DURATION_MS_MAX || m->start_ms < 0) {
        return VERDICT_MALFORMED;
    }
    if (m->start_ms > INT64_MAX / 2) {
        return VERDICT_ORDER;
    }
    c.now_ms = f->channel != NULL ? read_source(&c, &source) : 0;
    return source.n_segments > 0 ? add_cue(&c) : VERDICT_NOT_FOUND;
}

/* --- Recognised speech --- */

struct place {
    uint64_t broadcast;
    int64_t position_ms;
};

/* A date before the ring gets the ring's start. */
static struct place place_of_date(const struct cue_fold *of, int64_t date_ms)
{
    struct cue_fold c = *of;
    place_at(&c, time_of_date(c.source, date_ms));
    return (struct place){c.cue.broadcast, c.cue.position_ms};
}

static bool is_valid_speech(const Weir__LiveSpeech *m)
{
    if (m->n_cues > SPEECH_LIVE_CUES_MAX || m->from_ms <= 0 || m->to_ms <= m->from_ms ||
        m->to_ms > INT64_MAX / 2 || m->speech_ms > SPEECH_PIECE_MS_MAX) {
        return false;
    }
    for (size_t i = 0; i < m->n_cues; i++) {
        const Weir__CaptionCue *cue = m->cues[i];
        if (cue->text[0] == '\0' || !cue_text_valid(cue->text) || cue->duration_ms == 0 ||
            cue->duration_ms > CUE_DURATION_MS_MAX || cue->start_ms < m->from_ms ||
            cue->start_ms >= m->to_ms) {
            return false;
        }
    }
    return true;
}

/* Calls `visit` for these dates in each recording that has some of them. An utterance can cross a
 * division. The earlier recording's range then exceeds its end. */
static int each_range(const struct cue_fold *c, int64_t from_ms, int64_t to_ms,
                      int (*visit)(const struct caption_track *track, struct speech_range range))
{
    const struct place from = place_of_date(c, from_ms), to = place_of_date(c, to_ms);
    struct speech_range range = {from.position_ms, to.position_ms};
    struct recording r;
    const struct caption_track track = {.recording = &r, .language = c->m->language};
    if (from.broadcast != to.broadcast) {
        range.to_ms = from.position_ms + (to_ms - from_ms);
        int rc = recording_load(c->f->txn, c->f->name, from.broadcast, &r);
        if (rc == 0 && !r.deleted) {
            rc = visit(&track, range);
        }
        if (rc != 0 && rc != WEIR_ENOTFOUND) {
            return rc;
        }
        range = (struct speech_range){0, to.position_ms};
    }
    const int rc = recording_load(c->f->txn, c->f->name, to.broadcast, &r);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    return r.deleted ? 0 : visit(&track, range);
}

/* The server's times are too rough to tell which of its words lie in a cut. */
static int refuse_if_cut(const struct caption_track *track, struct speech_range range)
{
    return speech_touches_cut(track->recording, range) ? VERDICT_FENCED : VERDICT_OK;
}

/* 1: a person has uploaded or deleted that track of an ended recording. */
static int is_taken_over(struct recording *r, const char *language)
{
    struct caption_track track;
    int rc = captions_track(r, language, &track);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    if (track.is_authored) {
        return 1;
    }
    rc = transcription_find(&track, TRANSCRIPTION_STOPPED);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    return 1;
}

/* VERDICT_DUPLICATE: the speech at this date has its captions. */
static int check_unheard(const struct cue_fold *c, int64_t date_ms)
{
    const struct place at = place_of_date(c, date_ms);
    struct recording r = {.txn = c->f->txn, .channel = c->f->name, .id = at.broadcast};
    const struct caption_track track = {.recording = &r, .language = c->m->language};
    int rc = heard_contains(&track, at.position_ms);
    if (rc == 0 && at.broadcast != c->f->channel->broadcast.id) {
        rc = is_taken_over(&r, track.language);
    }
    return rc == 1 ? VERDICT_DUPLICATE : rc;
}

/* Only the refusal of the first cue rejects the record, because the others follow a write. */
static int add_spoken_cues(const struct cue_fold *blank, const Weir__LiveSpeech *m)
{
    bool has_written = false;
    for (size_t i = 0; i < m->n_cues; i++) {
        Weir__CaptionCue cue = *blank->m;
        struct cue_fold c = *blank;
        cue.text = m->cues[i]->text;
        cue.start_ms = m->cues[i]->start_ms;
        cue.duration_ms = m->cues[i]->duration_ms;
        c.m = &cue;
        int rc = check_unheard(&c, cue.start_ms);
        if (rc == VERDICT_OK) {
            rc = add_cue(&c);
        }
        if (rc < 0 || (rc != VERDICT_OK && rc != VERDICT_DUPLICATE && !has_written)) {
            return rc;
        }
        has_written |= rc == VERDICT_OK;
    }
    return VERDICT_OK;
}

static int check_speech(const struct cue_fold *c, const Weir__LiveSpeech *m)
{
    if (llabs(time_of_date(c->source, m->to_ms) - c->now_ms) > CAPTION_DISTANCE_MS_MAX) {
        return VERDICT_ORDER;
    }
    int rc = captions_find_author(c->f->txn, c->f->channel, m->language);
    if (rc != 0) {
        return rc == 1 ? VERDICT_PAUSED : rc;
    }
    rc = check_unheard(c, m->to_ms - SPEECH_HOLE_MS);
    return rc == VERDICT_OK ? each_range(c, m->to_ms - m->speech_ms, m->to_ms, refuse_if_cut) : rc;
}

/* Players over HLS get only the languages that exist when they start. */
static int announce_language(struct cue_fold *c)
{
    struct lifecycle_fold *f = c->f;
    int rc = captions_find_author(f->txn, f->channel, c->m->language);
    if (rc != 0) {
        return rc == 1 ? VERDICT_PAUSED : rc;
    }
    rc = count_in_stream(c);
    if (rc != VERDICT_OK) {
        return rc;
    }
    f->channel->version++;
    return captions_stream_write(f->txn, f->name, &c->stream);
}

int captions_fold_speech(struct lifecycle_fold *f, const Weir__LiveSpeech *m)
{
    struct source source = {0};
    Weir__CaptionCue common = WEIR__CAPTION_CUE__INIT;
    struct cue_fold c = {.f = f, .m = &common, .source = &source, .is_automatic = true};
    const bool only_announces = m->to_ms == 0 && m->n_cues == 0;
    if (!cue_language_valid(m->language) || (!only_announces && !is_valid_speech(m))) {
        return VERDICT_MALFORMED;
    }
    common.language = m->language;
    common.published = m->published;
    c.now_ms = f->channel != NULL ? read_source(&c, &source) : 0;
    if (source.n_segments == 0) {
        return VERDICT_NOT_FOUND;
    }
    if (only_announces) {
        return announce_language(&c);
    }
    int rc = check_speech(&c, m);
    if (rc != VERDICT_OK) {
        return rc;
    }
    rc = add_spoken_cues(&c, m);
    if (rc != VERDICT_OK) {
        return rc;
    }
    rc = each_range(&c, m->from_ms, m->to_ms, heard_add);
    return rc == 0 ? transcription_count_live(f, m->speech_ms) : rc;
}
