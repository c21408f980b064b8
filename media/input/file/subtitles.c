/* libavcodec turns each format into events of ASS. They are collected as WebVTT, so that the rules
 * and limits of a caption file apply. */
#include "media/input/file/subtitles.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "media/input/file/decoder.h"
#include "media/input/file/metadata.h"
#include "media/text/caption_file.h"
#include "media/text/webvtt.h"

#define WEBVTT_BYTES_MAX (2 * CUE_FILE_BYTES_MAX)
#define EVENT_BYTES_MAX  65536
#define ASS_FIELDS       8             /* before an event's text */
#define USUAL_DURATION   (4 * FILE_HZ) /* of a cue that states none */

struct track {
    char language[CUE_LANGUAGE_MAX + 1]; /* "": it has had no packet */
    AVCodecContext *decoder;             /* NULL: it has bitmaps, or another unsupported codec */
    struct bytes webvtt;
    bool is_incomplete;
};

struct file_subtitle_reader {
    struct file_demux *demux;
    const struct file_survey *survey;
    struct track tracks[FILE_STREAMS_MAX];
};

/* --- Events --- */

/* The style \p1 turns the text into the outline of a shape, and \p0 ends that. */
static bool draws_after(const char *styles, const char *end, bool draws)
{
    for (const char *at = styles; at + 2 < end; at++) {
        if (at[0] == '\\' && at[1] == 'p' && at[2] >= '0' && at[2] <= '9') {
            draws = at[2] != '0';
        }
    }
    return draws;
}

/* Returns the number of bytes taken. */
static size_t put_character(struct strbuf *out, const char *at)
{
    static const char escapes[] = "Nnh{}\\", meanings[] = "\n\n {}\\";
    /* FFmpeg 7 adds an empty style to an opening brace, and a word joiner to a backslash. */
    static const char brace[] = "\\{{}", backslash[] = "\\\xe2\x81\xa0";
    if (strncmp(at, brace, strlen(brace)) == 0) {
        strbuf_put(out, "{");
        return strlen(brace);
    }
    if (strncmp(at, backslash, strlen(backslash)) == 0) {
        strbuf_put(out, "\\");
        return strlen(backslash);
    }
    const char *escape = at[0] == '\\' && at[1] != '\0' ? strchr(escapes, at[1]) : NULL;
    strbuf_put_n(out, escape != NULL ? &meanings[escape - escapes] : at, 1);
    return escape != NULL ? 2 : 1;
}

/* Braces without a style are a comment in ASS, but text in other formats. False: it is too long. */
static bool text_of_event(const char *at, bool is_ass, char ret_text[CUE_TEXT_MAX + 1])
{
    char raw[2 * CUE_TEXT_MAX];
    struct strbuf out = strbuf_over(raw, sizeof(raw));
    bool draws = false;
    if (strlen(at) > EVENT_BYTES_MAX) {
        return false;
    }
    for (unsigned n = 0; n < ASS_FIELDS && *at != '\0'; at++) {
        n += *at == ',';
    }
    while (*at != '\0') {
        const char *end = at[0] == '{' && (is_ass || at[1] == '\\') ? strchr(at, '}') : NULL;
        if (end != NULL) {
            draws = draws_after(at, end, draws);
            at = end + 1;
        } else {
            at += draws ? 1 : put_character(&out, at);
        }
    }
    return strbuf_fits(&out) && cue_text_clean(raw, ret_text);
}

static void add_event(struct track *t, const char *event, struct cue cue)
{
    char text[CUE_TEXT_MAX + 1];
    if (event == NULL || t->webvtt.len > WEBVTT_BYTES_MAX ||
        !text_of_event(event, t->decoder->codec_id == AV_CODEC_ID_ASS, text)) {
        t->is_incomplete = true;
        return;
    }
    if (text[0] != '\0') {
        cue.text = text;
        webvtt_put_cue(&t->webvtt, &cue);
    }
}

/* --- Packets --- */

static int64_t recording_ms(const struct file_survey *s, int64_t ticks)
{
    return av_clip64(ticks - s->origin, 0, s->duration) * 1000 / FILE_HZ;
}

static int add_packet(struct track *t, const struct file_demux *d, const struct file_survey *s)
{
    AVPacket *p = d->packet;
    const AVRational base = d->stream->time_base;
    const int64_t start = file_ticks(p->pts, base) + d->clocks[FILE_VIDEO].shift;
    const int64_t end = start + (p->duration > 0 ? file_ticks(p->duration, base) : USUAL_DURATION);
    const struct cue times = {recording_ms(s, start), recording_ms(s, end), NULL};
    AVSubtitle subtitle = {0};
    int has_subtitle = 0;
    if (times.start_ms >= times.end_ms) {
        return 0;
    }
    int av = avcodec_decode_subtitle2(t->decoder, &subtitle, &has_subtitle, p);
    t->is_incomplete |= av < 0;
    for (unsigned i = 0; av >= 0 && i < subtitle.num_rects; i++) {
        add_event(t, subtitle.rects[i]->ass, times);
    }
    avsubtitle_free(&subtitle);
    return av == AVERROR(ENOMEM) ? WEIR_ENOMEM : bytes_error(&t->webvtt);
}

static int on_packet(void *data, const struct file_demux *d)
{
    struct file_subtitle_reader *r = data;
    struct track *t = &r->tracks[d->stream->index];
    if (d->stream->codecpar->codec_type != AVMEDIA_TYPE_SUBTITLE || d->packet->size == 0) {
        return 0;
    }
    if (t->language[0] == '\0') {
        if (!file_language_of(d->stream, t->language)) {
            memcpy(t->language, "und", sizeof("und"));
        }
        if (file_codec_open(d->stream, &t->decoder, NULL) == WEIR_ENOMEM) {
            return WEIR_ENOMEM;
        }
        t->is_incomplete = t->decoder == NULL;
    }
    return t->decoder != NULL ? add_packet(t, d, r->survey) : 0;
}

/* --- Tracks --- */

static bool is_fullest(const struct file_subtitle_reader *r, const struct track *t)
{
    for (const struct track *o = r->tracks; o < r->tracks + FILE_STREAMS_MAX; o++) {
        if (strcmp(o->language, t->language) == 0 &&
            (o->webvtt.len > t->webvtt.len || (o->webvtt.len == t->webvtt.len && o < t))) {
            return false;
        }
    }
    return true;
}

static int put_track(struct track *t, struct bytes *out)
{
    struct bytes list;
    struct caption_faults faults = {0};
    bytes_put_u8(&t->webvtt, 0);
    if (bytes_error(&t->webvtt) != 0) {
        return WEIR_ENOMEM;
    }
    bytes_init(&list, CUE_FILE_BYTES_MAX);
    int rc = caption_file_parse((char *)t->webvtt.data, &list, &faults, NULL);
    if (rc == 0) {
        file_put_subtitles(out, &(struct file_subtitles){t->language, list.data, list.len});
    }
    t->is_incomplete |= rc != 0 || faults.n > 0;
    bytes_close(&list);
    return rc == WEIR_ENOMEM ? rc : 0;
}

int file_subtitles_put(struct file_subtitle_reader *r, struct bytes *out)
{
    int rc = r->survey->has_subtitles, n_sent = 0, n_incomplete = 0;
    while (rc == 1) {
        rc = file_demux_next(r->demux, FILE_TRACKS);
    }
    for (struct track *t = r->tracks; rc == 0 && t < r->tracks + FILE_STREAMS_MAX; t++) {
        if (t->webvtt.len > 0 && n_sent < FILE_SUBTITLES_MAX && is_fullest(r, t)) {
            rc = put_track(t, out);
            n_sent++;
        } else if (t->webvtt.len > 0) {
            t->is_incomplete = true;
        }
        n_incomplete += t->is_incomplete;
    }
    return rc < 0 ? rc : n_incomplete;
}

int file_subtitles_new(struct file_demux *demux, const struct file_survey *survey,
                       struct file_subtitle_reader **ret_reader)
{
    struct file_subtitle_reader *r = calloc(1, sizeof(*r));
    if (r == NULL) {
        return WEIR_ENOMEM;
    }
    r->demux = demux;
    r->survey = survey;
    for (unsigned i = 0; i < FILE_STREAMS_MAX; i++) {
        bytes_init(&r->tracks[i].webvtt, WEBVTT_BYTES_MAX + EVENT_BYTES_MAX);
    }
    demux->observe = on_packet;
    demux->observer = r;
    *ret_reader = r;
    return 0;
}

void file_subtitles_free(struct file_subtitle_reader *r)
{
    for (unsigned i = 0; r != NULL && i < FILE_STREAMS_MAX; i++) {
        avcodec_free_context(&r->tracks[i].decoder);
        bytes_close(&r->tracks[i].webvtt);
    }
    free(r);
}
