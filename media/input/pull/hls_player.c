#include "media/input/pull/hls_player.h"

#include <stdlib.h>
#include <sys/param.h>

#define SECOND       INT64_C(90000)
#define JUMP_TICKS   (SECOND / 2)
#define APART_TICKS  (30 * SECOND) /* between lanes whose times belong together */
#define WAIT_TICKS   (4 * SECOND)  /* for separate sound */
#define QUEUED_BYTES (64u << 20)

void hls_player_init(struct hls_player *p, struct tags_stream *stream)
{
    *p = (struct hls_player){.stream = stream};
    for (unsigned i = 0; i < HLS_LANES; i++) {
        list_init(&p->lanes[i].frames);
    }
    tags_init(&p->video, TAGS_H264, stream);
    tags_init(&p->aac, TAGS_AAC, stream);
}

void hls_player_close(struct hls_player *p)
{
    for (unsigned i = 0; i < HLS_LANES; i++) {
        while (!list_empty(&p->lanes[i].frames)) {
            free(list_entry(list_pop(&p->lanes[i].frames), struct hls_frame, link));
        }
    }
    tags_close(&p->video);
    tags_close(&p->aac);
    input_audio_free(p->sound);
}

/* Sound and picture agree only with the same offset. So a lane that jumps second takes that of the
 * first, and a gap in one of two lanes stays a gap. */
static void place(struct hls_lane *l, const struct hls_lane *other, int64_t start,
                  bool is_discontinuous)
{
    int64_t gap = start + l->offset - l->end;
    int64_t gap_max = other->epoch > 0 ? APART_TICKS / 2 : JUMP_TICKS;
    if (l->epoch > 0 && !is_discontinuous && gap > -JUMP_TICKS && gap < gap_max) {
        return;
    }
    if (other->epoch > l->epoch && llabs(start + other->offset - l->end) < APART_TICKS) {
        l->offset = other->offset;
        l->epoch = other->epoch;
    } else {
        l->offset = l->end - start;
        l->epoch = MAX(l->epoch, other->epoch) + 1;
    }
}

void hls_player_add(struct hls_player *p, unsigned lane, struct hls_segment *s,
                    bool is_discontinuous)
{
    struct hls_lane *l = &p->lanes[lane];
    place(l, &p->lanes[1 - lane], s->start, is_discontinuous);
    l->end = s->end + l->offset;
    while (!list_empty(&s->frames)) {
        struct hls_frame *f = list_entry(list_pop(&s->frames), struct hls_frame, link);
        f->frame.dts += l->offset;
        f->frame.pts += l->offset;
        if (!f->is_video && f->frame.dts < p->position - SECOND) {
            free(f);
            continue;
        }
        l->bytes += hls_frame_size(f);
        list_push_back(&l->frames, &f->link);
    }
}

bool hls_player_wants(const struct hls_player *p, unsigned lane, uint32_t target_ms)
{
    const struct hls_lane *l = &p->lanes[lane];
    return (lane == 0 || p->lanes[0].epoch > 0) && l->bytes < QUEUED_BYTES &&
           l->end - p->position < 3 * SECOND * target_ms / 1000;
}

/* Sound that can't be decoded is left out, and intake fills in silence. */
static void put_sound(struct hls_player *p, const struct hls_frame *f)
{
    if (f->codec == AV_CODEC_ID_AAC && f->frame.config_len > 0) {
        tags_put(&p->aac, &f->frame);
        return;
    }
    if (p->sound_codec != f->codec) {
        input_audio_free(p->sound);
        p->sound = NULL;
        p->sound_codec = f->codec;
    }
    if (p->sound != NULL || input_audio_new(f->codec, p->stream, &p->sound) == 0) {
        (void)input_audio_put(p->sound, &f->frame, false, NULL);
    }
}

static void check_sound(struct hls_player *p, int64_t ticks)
{
    struct hls_lane *sound = &p->lanes[1];
    bool is_late = sound->is_expected && sound->end <= p->position;
    bool has_picture = p->lanes[0].end > p->position;
    p->waited = is_late && has_picture && !p->is_mute ? p->waited + ticks : 0;
    p->is_mute = is_late && (p->is_mute || p->waited > WAIT_TICKS);
    if (p->is_mute) { /* its next segment is placed like a first one */
        sound->epoch = 0;
        sound->end = p->position;
    }
}

unsigned hls_player_play(struct hls_player *p, int64_t ticks)
{
    int64_t until = p->position + ticks;
    check_sound(p, ticks);
    for (unsigned i = 0; i < HLS_LANES; i++) {
        if (p->lanes[i].is_expected && (i == 0 || !p->is_mute)) {
            until = MIN(until, p->lanes[i].end);
        }
    }
    p->position = MAX(p->position, until);
    for (unsigned n = 0;; n++) {
        struct hls_lane *l = &p->lanes[hls_frames_next_dts(&p->lanes[1].frames) <
                                       hls_frames_next_dts(&p->lanes[0].frames)];
        if (hls_frames_next_dts(&l->frames) >= p->position) {
            return n;
        }
        struct hls_frame *f = list_entry(list_pop(&l->frames), struct hls_frame, link);
        if (f->is_video) {
            p->video.codec = f->codec == AV_CODEC_ID_HEVC ? TAGS_HEVC : TAGS_H264;
            tags_put(&p->video, &f->frame);
        } else {
            put_sound(p, f);
        }
        l->bytes -= hls_frame_size(f);
        free(f);
    }
}

bool hls_player_has_ended(const struct hls_player *p)
{
    return !p->lanes[0].is_expected && list_empty(&p->lanes[0].frames);
}
