#include "media/input/file/selection.h"

#include <stdlib.h>
#include <string.h>

#include "media/input/file/matroska.h"

#define PAIR_SLACK (FILE_HZ / 2) /* between the ends of two channels */
#define SUPPLEMENTARY                                                                              \
    (AV_DISPOSITION_VISUAL_IMPAIRED | AV_DISPOSITION_HEARING_IMPAIRED | AV_DISPOSITION_COMMENT |   \
     AV_DISPOSITION_DESCRIPTIONS | AV_DISPOSITION_DEPENDENT | AV_DISPOSITION_CLEAN_EFFECTS |       \
     AV_DISPOSITION_KARAOKE)

struct candidate {
    const AVStream *stream;
    enum file_track track;
    struct file_stream_count count;
    bool is_disabled, is_requested, is_used;
};

struct selector {
    const struct file_container *container;
    const struct file_inventory *inventory;
    struct candidate all[FILE_STREAMS_MAX];
    unsigned n;
    int program; /* of the video */
    struct file_selection result;
};

static bool has_flag(const AVStream *s, int flags)
{
    return (s->disposition & flags) != 0;
}

/* --- Candidates --- */

static enum file_track track_of(const AVStream *s)
{
    if (s->codecpar->codec_type == AVMEDIA_TYPE_VIDEO) {
        return FILE_VIDEO;
    }
    return s->codecpar->codec_type == AVMEDIA_TYPE_AUDIO ? FILE_AUDIO : FILE_TRACKS;
}

/* For MP4 and MOV, libavformat reports the flag "enabled" of `tkhd` as "default". In other
 * containers, "default" is only a preference. Some muxers set the flag on no track. */
static bool marks_enabled_tracks(const struct file_container *c)
{
    for (unsigned i = 0; file_container_is(c, "mov") && i < c->format->nb_streams; i++) {
        const AVStream *s = c->format->streams[i];
        if (track_of(s) != FILE_TRACKS && has_flag(s, AV_DISPOSITION_DEFAULT)) {
            return true;
        }
    }
    return false;
}

static void list_candidates(struct selector *s)
{
    const struct file_container *file = s->container;
    const bool has_marks = marks_enabled_tracks(file);
    struct matroska_tracks matroska = {0};
    unsigned n[FILE_TRACKS] = {0};
    if (file_container_is(file, "matroska")) {
        matroska = matroska_read_tracks(file->source);
    }
    for (unsigned i = 0; i < file->format->nb_streams; i++) {
        struct candidate c = {.stream = file->format->streams[i]};
        c.track = track_of(c.stream);
        if (c.track == FILE_TRACKS) {
            continue;
        }
        if (has_flag(c.stream, AV_DISPOSITION_ATTACHED_PIC)) {
            if (s->result.cover < 0 && file_codec_of(c.stream) != NULL) {
                s->result.cover = (int)i;
            }
            continue;
        }
        c.is_disabled = matroska.is_disabled[c.track][n[c.track]++] ||
                        (has_marks && !has_flag(c.stream, AV_DISPOSITION_DEFAULT));
        s->result.has_disabled[c.track] |= c.is_disabled;
        if (s->inventory != NULL) {
            c.count = s->inventory->streams[i];
        }
        if (s->inventory == NULL || c.count.n_packets > 0) {
            s->all[s->n++] = c;
        }
    }
}

/* A track that can't be decoded is not offered: its choice would get the file refused. */
static void number_audio(struct selector *s, unsigned requested)
{
    unsigned number = 0;
    for (struct candidate *c = s->all; c < s->all + s->n && number < FILE_AUDIO_TRACKS_MAX; c++) {
        number += c->track == FILE_AUDIO;
        if (c->track == FILE_AUDIO && file_codec_of(c->stream) != NULL) {
            s->result.audio_numbers[c->stream->index] = (uint8_t)number;
            c->is_requested = number == requested;
        }
    }
}

/* --- The choice --- */

static unsigned rank_of(const struct selector *s, const struct candidate *c)
{
    const bool by_importance[] = {
        c->is_requested,
        file_codec_of(c->stream) != NULL,
        c->count.n_packets > 1,
        c->track == FILE_AUDIO && c->count.program == s->program,
        !has_flag(c->stream, SUPPLEMENTARY),
        has_flag(c->stream, AV_DISPOSITION_DEFAULT),
    };
    unsigned rank = 0;
    for (size_t i = 0; i < sizeof(by_importance) / sizeof(by_importance[0]); i++) {
        rank = rank << 1 | by_importance[i];
    }
    return rank;
}

static bool can_continue(const struct selector *s, const AVStream *used, const AVStream *next)
{
    return s->inventory != NULL && file_container_is(s->container, "mpegts,mpeg,flv,live_flv") &&
           file_codec_of(next) != NULL &&
           !file_inventory_overlaps(s->inventory, (unsigned)used->index, (unsigned)next->index);
}

static bool is_available(const struct selector *s, const struct candidate *c)
{
    if (c->is_used || (c->is_disabled && !c->is_requested)) {
        return false;
    }
    for (const struct candidate *o = s->all; o < s->all + s->n; o++) {
        if (o->is_used && o->track == c->track && !can_continue(s, o->stream, c->stream)) {
            return false;
        }
    }
    return true;
}

/* NULL: none is left. */
static const struct candidate *use_best(struct selector *s, enum file_track track)
{
    struct candidate *best = NULL;
    for (struct candidate *c = s->all; c < s->all + s->n; c++) {
        if (c->track == track && is_available(s, c) &&
            (best == NULL || rank_of(s, c) > rank_of(s, best))) {
            best = c;
        }
    }
    if (best != NULL) {
        best->is_used = s->result.uses[track][best->stream->index] = true;
    }
    return best;
}

/* Returns whether there were any. */
static bool use_continuations(struct selector *s, enum file_track track)
{
    bool has_any = false;
    while (use_best(s, track) != NULL) {
        has_any = true;
    }
    return has_any;
}

static bool is_plain_mono(const struct candidate *c)
{
    return c->track == FILE_AUDIO && c->stream->codecpar->ch_layout.nb_channels == 1 &&
           !c->is_disabled && !c->is_requested && !has_flag(c->stream, SUPPLEMENTARY);
}

/* Cameras and editors store each channel as a track. */
static bool is_pair(const struct candidate *a, const struct candidate *b)
{
    return a != b && is_plain_mono(a) && is_plain_mono(b) &&
           a->stream->codecpar->codec_id == b->stream->codecpar->codec_id &&
           a->count.program == b->count.program &&
           llabs(a->count.end - b->count.end) <= PAIR_SLACK &&
           strcmp(file_tag(a->stream->metadata, "language"),
                  file_tag(b->stream->metadata, "language")) == 0;
}

static void choose_audio(struct selector *s)
{
    const struct candidate *best = use_best(s, FILE_AUDIO);
    if (best == NULL || use_continuations(s, FILE_AUDIO)) {
        return;
    }
    for (struct candidate *c = s->all; c < s->all + s->n; c++) {
        if (is_pair(best, c)) {
            c->is_used = true;
            s->result.right_channel = c->stream->index;
            return;
        }
    }
}

/* Nobody misses a thumbnail, or the disabled copy of the audio in a phone's own codec. */
static bool is_left_out(const struct candidate *c)
{
    return !c->is_used && c->count.n_packets > (c->track == FILE_VIDEO) &&
           (!c->is_disabled || file_codec_of(c->stream) != NULL);
}

struct file_selection file_select(const struct file_container *c,
                                  const struct file_inventory *inventory, unsigned audio_track)
{
    struct selector s = {
        .container = c, .inventory = inventory, .result = {.cover = -1, .right_channel = -1}};
    list_candidates(&s);
    number_audio(&s, audio_track);
    const struct candidate *video = use_best(&s, FILE_VIDEO);
    const bool is_joined = use_continuations(&s, FILE_VIDEO);
    s.program = video != NULL ? video->count.program : 0;
    choose_audio(&s);
    for (unsigned i = 0; i < s.n; i++) {
        s.result.n_left_out[s.all[i].track] += is_left_out(&s.all[i]);
    }
    /* With a second video beside it, a change of the stream is no join. */
    if (inventory != NULL && is_joined && s.result.n_left_out[FILE_VIDEO] == 0 &&
        file_container_is(c, "mpegts")) {
        s.result.joins = inventory->video_changes;
    }
    return s.result;
}
