#include "media/worker.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "media/aac.h"
#include "media/downmix.h"
#include "media/low_rendition.h"
#include "media/packager.h"
#include "media/sandbox.h"
#include "media/worker_wire.h"

#define READ_BYTES      (64u << 10)
#define IN_MAX          (WIRE_PAYLOAD_MAX + WIRE_HEADER_SIZE + READ_BYTES)
#define HELD_MAX        (256u << 20) /* a first segment of 20 s at 100 Mbit/s */
#define BUFFER_KEEP_MAX (256u << 10)
#define LONG_GOP_TICKS  (4 * CMAF_VIDEO_HZ)
#define NO_VIDEO_S      10
#define WORKER_NICE     5
/* Shorter segments are too short to measure a rendition. */
#define MEASURED_TICKS_MIN CMAF_VIDEO_HZ

struct worker;

/* Output of one rendition. The first segment of a broadcast is held back until it is complete: its
 * target duration and bandwidth are unknown before, and no player could start. */
struct sink {
    struct worker *worker;
    struct wire_rendition rendition;
    struct bytes init, fragment, held;
    bool described;         /* the last RENDITION sent is still correct */
    bool known;             /* one was sent */
    uint64_t segment_bytes; /* of the open segment */
    int64_t segment_ticks;
    uint32_t segment_frames;
    uint32_t bps, frame_rate_milli; /* of the last complete segment; 0: none yet */
    uint64_t msn_offset;            /* number of a segment in this rendition minus the source's */
};

struct worker {
    int fd;
    pthread_mutex_t write_lock;
    struct bytes in;
    bool done, long_gop_reported;
    int status;
    struct wire_start start;
    struct packager *packager; /* NULL before START */
    struct low_rendition *low_rendition;
    struct sink sinks[WIRE_RENDITIONS];
    /* The last configuration sent to the low rendition, and one waiting for its key frame. */
    struct codec_video video_config;
    bool video_config_new, has_video;
    int64_t first_audio;
    struct codec_audio audio_config;
    bool has_audio;
    struct downmix *downmix; /* for a channel layout that browsers do not play; else NULL */
};

/* --- Output --- */

static int write_all(int fd, const uint8_t *data, size_t len)
{
    while (len > 0) {
        ssize_t n = write(fd, data, len);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            return WEIR_ECLOSED;
        }
        data += n;
        len -= (size_t)n;
    }
    return 0;
}

/* Both threads send whole frames. */
static int send_frames(struct worker *w, const struct bytes *frames)
{
    if (bytes_error(frames) != 0) {
        return bytes_error(frames);
    }
    pthread_mutex_lock(&w->write_lock);
    int rc = write_all(w->fd, frames->data, frames->len);
    pthread_mutex_unlock(&w->write_lock);
    return rc;
}

static void send_warning(struct worker *w, enum wire_warning code, const char *text)
{
    struct bytes b;
    bytes_init(&b, 1024);
    wire_put_warning(&b, code, text);
    (void)send_frames(w, &b);
    bytes_close(&b);
}

/* The stream must end; the peer sends the streamer the text. */
static void send_error(struct worker *w, const char *text)
{
    struct bytes b;
    bytes_init(&b, 1024);
    wire_put_error(&b, text);
    (void)send_frames(w, &b);
    bytes_close(&b);
    w->done = true;
}

static void free_large(struct bytes *b)
{
    if (b->cap > BUFFER_KEEP_MAX) {
        bytes_close(b);
    }
    bytes_reset(b);
}

/* --- Renditions --- */

static int sink_config(void *data, const struct codec_video *video, const struct codec_audio *audio,
                       uint64_t first_msn, bool again)
{
    struct sink *s = data;
    bytes_reset(&s->init);
    cmaf_put_init(&s->init, video, audio);
    struct wire_rendition *r = &s->rendition;
    r->discontinuity = again;
    r->width = video->display_width;
    r->height = video->height;
    bytes_reset(&s->fragment);
    bytes_printf(&s->fragment, "%s%s%s", video->name, audio != NULL ? "," : "",
                 audio != NULL ? audio->name : "");
    if (bytes_error(&s->fragment) != 0 || s->fragment.len >= sizeof(r->codecs)) {
        return WEIR_ENOMEM;
    }
    memcpy(r->codecs, s->fragment.data, s->fragment.len + 1);
    s->described = false;
    s->bps = s->frame_rate_milli = 0;
    (void)first_msn; /* the next part has the number */
    return bytes_error(&s->init);
}

static uint32_t bits_per_second(uint64_t n_bytes, int64_t ticks)
{
    uint64_t bps = ticks > 0 ? n_bytes * 8 * CMAF_VIDEO_HZ / (uint64_t)ticks : 0;
    return bps < UINT32_MAX ? (uint32_t)bps : UINT32_MAX;
}

static uint32_t frames_per_1000_s(const struct sink *s)
{
    uint64_t frames = (uint64_t)s->segment_frames * 1000 * CMAF_VIDEO_HZ;
    return s->segment_ticks > 0 ? (uint32_t)(frames / (uint64_t)s->segment_ticks) : 0;
}

/* Ignores small changes, as each one is a record. The rate measured from a few parts may be much
 * too high, because they start with a key frame. */
static bool sink_has_changed(const struct sink *s, uint32_t bps, uint32_t rate)
{
    const struct wire_rendition *r = &s->rendition;
    /* Twice in a row: a pause of the encoder does not change the frame rate. */
    bool steady =
        rate > 0 && rate / 5 >= s->frame_rate_milli / 6 && s->frame_rate_milli / 5 >= rate / 6;
    bool faster = rate / 3 > r->frame_rate_milli / 2, slower = r->frame_rate_milli / 3 > rate / 2;
    return (steady && (faster || slower)) || bps > r->bandwidth ||
           (s->bps == 0 && bps < r->bandwidth / 2);
}

/* Schedules a new description, with the next segment, when the last one is far from the measured
 * values. */
static void sink_end_segment(struct sink *s)
{
    uint32_t bps = bits_per_second(s->segment_bytes, s->segment_ticks);
    uint32_t rate = frames_per_1000_s(s);
    if (s->segment_ticks >= MEASURED_TICKS_MIN) {
        bool again = s->described && sink_has_changed(s, bps, rate);
        s->bps = bps;
        s->frame_rate_milli = rate > 0 ? rate : s->frame_rate_milli;
        s->described = s->described && !again;
    }
    s->segment_bytes = 0;
    s->segment_ticks = 0;
    s->segment_frames = 0;
}

/* Sends the description, based on the last complete segment, else on the open one. */
static int sink_describe(struct sink *s, const struct wire_part *next, uint32_t target_ms)
{
    struct worker *w = s->worker;
    struct wire_rendition *r = &s->rendition;
    uint32_t bps = s->bps != 0 ? s->bps : bits_per_second(s->segment_bytes, s->segment_ticks);
    r->bandwidth = bps / 4 < UINT32_MAX - bps ? bps + bps / 4 : bps; /* peaks come later */
    r->target_duration_ms = target_ms;
    r->frame_rate_milli = s->frame_rate_milli != 0 ? s->frame_rate_milli : frames_per_1000_s(s);
    r->first_msn = next->msn;
    /* The log already has it if another worker started the segment. */
    r->discontinuity = r->discontinuity && (next->part == 0 || w->start.target_duration_ms == 0);
    r->init = s->init.data;
    r->init_len = s->init.len;
    struct bytes b;
    bytes_init(&b, WIRE_PAYLOAD_MAX);
    wire_put_rendition(&b, r);
    int rc = send_frames(w, &b);
    bytes_close(&b);
    s->described = s->known = rc == 0;
    r->discontinuity = false; /* only this segment starts with one */
    return rc;
}

static int sink_send(struct sink *s, const struct wire_part *part, uint32_t target_ms)
{
    bool hold = !s->known && s->worker->start.target_duration_ms == 0;
    wire_put_part(&s->held, part);
    if (hold && !part->last) {
        return bytes_error(&s->held);
    }
    int rc = s->described ? 0 : sink_describe(s, part, target_ms);
    if (rc == 0) {
        rc = send_frames(s->worker, &s->held);
    }
    free_large(&s->held);
    return rc;
}

static bool already_sent(const struct sink *s, uint64_t msn, uint32_t part)
{
    const struct wire_position *next = &s->worker->start.next[s->rendition.rendition];
    return msn < next->msn || (msn == next->msn && part < next->part);
}

static int sink_part(void *data, const struct packager_part *part)
{
    struct sink *s = data;
    uint64_t msn = part->msn + s->msn_offset;
    bytes_reset(&s->fragment);
    cmaf_put_fragment(&s->fragment, (uint32_t)(msn * 64 + part->part % 64 + 1), &part->video,
                      &part->audio);
    if (bytes_error(&s->fragment) != 0) {
        return bytes_error(&s->fragment);
    }
    s->segment_bytes += s->fragment.len;
    s->segment_ticks += part->duration;
    s->segment_frames += part->video.n_samples;
    int rc = 0;
    if (!already_sent(s, msn, part->part)) {
        struct wire_part out = {.rendition = s->rendition.rendition,
                                .independent = part->independent,
                                .last = part->last,
                                .part = part->part,
                                .msn = msn,
                                .start = part->start,
                                .duration = part->duration,
                                .data = s->fragment.data,
                                .len = s->fragment.len};
        rc = sink_send(s, &out, part->target_ms);
    }
    free_large(&s->fragment);
    return rc;
}

static int send_stats(struct worker *w, uint64_t msn)
{
    struct sink *s = &w->sinks[0];
    struct wire_stats stats = {.msn = msn,
                               .bps = bits_per_second(s->segment_bytes, s->segment_ticks),
                               .segment_ms = (uint32_t)(s->segment_ticks * 1000 / CMAF_VIDEO_HZ),
                               .frame_rate_milli = frames_per_1000_s(s)};
    struct bytes b;
    bytes_init(&b, 256);
    wire_put_stats(&b, &stats);
    int rc = send_frames(w, &b);
    bytes_close(&b);
    return rc;
}

/* --- The source rendition, on the main thread --- */

static int source_config(void *data, const struct codec_video *video,
                         const struct codec_audio *audio, uint64_t first_msn, bool again)
{
    struct worker *w = data;
    if (audio == NULL) {
        send_warning(w, WIRE_WARN_NO_AUDIO, "the encoder sends no sound");
    }
    low_rendition_announce(w->low_rendition, audio, first_msn, again);
    return sink_config(&w->sinks[0], video, audio, first_msn, again);
}

static int source_part(void *data, const struct packager_part *part)
{
    struct worker *w = data;
    low_rendition_part(w->low_rendition, part);
    int rc = sink_part(&w->sinks[0], part);
    if (rc == 0 && part->last) {
        rc = send_stats(w, part->msn);
        sink_end_segment(&w->sinks[0]);
    }
    return rc;
}

static void warn_long_gop(struct worker *w)
{
    uint32_t gop = packager_gop_ticks(w->packager);
    if (w->long_gop_reported || gop <= LONG_GOP_TICKS) {
        return;
    }
    w->long_gop_reported = true;
    struct bytes b;
    bytes_init(&b, 256);
    bytes_printf(&b, "key frames are %u.%u s apart: set the encoder's keyframe interval to 2 s",
                 gop / CMAF_VIDEO_HZ, gop % CMAF_VIDEO_HZ * 10 / CMAF_VIDEO_HZ);
    if (bytes_error(&b) == 0) {
        send_warning(w, WIRE_WARN_LONG_GOP, (const char *)b.data);
    }
    bytes_close(&b);
}

/* --- The low rendition, on its own thread --- */

static int low_rendition_part_made(void *data, const struct packager_part *part)
{
    struct sink *s = data;
    int rc = sink_part(s, part);
    if (part->last) {
        sink_end_segment(s);
    }
    return rc;
}

static void thumbnail_made(void *data, uint64_t msn, uint32_t width, uint32_t height,
                           const uint8_t *jpeg, size_t len)
{
    struct sink *s = data;
    struct wire_thumbnail m = {
        .msn = msn, .width = width, .height = height, .data = jpeg, .len = len};
    struct bytes b;
    bytes_init(&b, WIRE_PAYLOAD_MAX);
    wire_put_thumbnail(&b, &m);
    (void)send_frames(s->worker, &b);
    bytes_close(&b);
}

static void low_rendition_thin(void *data, bool thin, const char *why)
{
    struct sink *s = data;
    char text[ERROR_TEXT_MAX];
    (void)snprintf(text, sizeof(text), "%s%s", why,
                   thin ? ": the lower rendition shows key frames only" : "");
    send_warning(s->worker, WIRE_WARN_LOW_RENDITION_THIN, text);
}

static void low_rendition_dropped(void *data, const char *why)
{
    struct sink *s = data;
    send_warning(s->worker, WIRE_WARN_LOW_RENDITION_DROPPED, why);
}

/* --- Input --- */

static int on_start(struct worker *w, const struct wire_frame *f, struct error *err)
{
    if (w->packager != NULL || wire_get_start(f, &w->start) < 0) {
        return error_set(err, WEIR_EPROTO, "malformed start");
    }
    struct packager_options options = {w->start.part_ticks, w->start.segment_ticks,
                                       w->start.first_msn[0]};
    uint64_t offset = w->start.first_msn[1] - w->start.first_msn[0]; /* wraps when negative */
    w->sinks[1].msn_offset = offset;
    struct packager_events events = {w, source_config, source_part};
    int rc = packager_new(&options, &events, &w->packager);
    if (rc == 0) {
        packager_set_target(w->packager, w->start.target_duration_ms);
        struct wire_position next = {w->start.next[1].msn - offset, w->start.next[1].part};
        struct low_rendition_options low_rendition = {w->start.low_rendition_height,
                                                      w->start.low_rendition_bps,
                                                      w->start.low_rendition_started, next};
        struct low_rendition_events low_rendition_events = {
            &w->sinks[1],   sink_config,        low_rendition_part_made,
            thumbnail_made, low_rendition_thin, low_rendition_dropped};
        rc = low_rendition_new(&low_rendition, &low_rendition_events, &w->low_rendition);
    }
    return rc < 0 ? error_set(err, rc, "starting: %s", error_name(rc)) : 0;
}

static int on_video_config(struct worker *w, const struct wire_frame *f, struct error *err)
{
    struct codec_video avc;
    int rc = packager_video_config(w->packager, f->payload, f->len, err);
    if (rc < 0 || codec_video_parse(f->payload, f->len, &avc, err) < 0) {
        return rc;
    }
    if (!w->has_video || avc.config_len != w->video_config.config_len ||
        memcmp(avc.config, w->video_config.config, avc.config_len) != 0) {
        w->video_config = avc;
        w->has_video = w->video_config_new = true;
        if (!codec_is_common(avc.name)) {
            send_warning(w, WIRE_WARN_PROFILE,
                         "few browsers play the source's colour format: set the encoder to 8 bits "
                         "and 4:2:0 (yuv420p)");
        }
    }
    return 0;
}

static int on_audio_config(struct worker *w, const struct wire_frame *f, struct error *err)
{
    const uint8_t *config = f->payload;
    size_t len = f->len;
    downmix_free(w->downmix);
    w->downmix = NULL;
    if (aac_channel_config(config, len) == 0) {
        int mixed = downmix_new(config, len, &w->downmix, err);
        if (mixed < 0) {
            return mixed;
        }
        config = downmix_config(w->downmix, &len);
    }
    int rc = packager_audio_config(w->packager, config, len, err);
    if (rc == 0) {
        rc = codec_audio_parse(config, len, &w->audio_config, err);
        w->has_audio = rc == 0;
    }
    return rc;
}

static int on_video(struct worker *w, const struct wire_frame *f, struct error *err)
{
    struct wire_video frame;
    if (wire_get_video(f, &frame) < 0) {
        return error_set(err, WEIR_EPROTO, "malformed video frame");
    }
    int rc = packager_video(w->packager, &frame, err);
    if (rc < 0 || !w->has_video) {
        return rc;
    }
    if (frame.key && w->video_config_new) {
        w->video_config_new = false;
        low_rendition_config(w->low_rendition, &w->video_config);
    }
    if (!w->video_config_new) {
        low_rendition_video(w->low_rendition, &frame, packager_msn(w->packager));
    }
    warn_long_gop(w);
    return 0;
}

static int audio_mixed(void *data, const struct wire_audio *frame)
{
    struct worker *w = data;
    return packager_audio(w->packager, frame, NULL);
}

static int on_audio(struct worker *w, const struct wire_frame *f, struct error *err)
{
    struct wire_audio frame;
    if (wire_get_audio(f, &frame) < 0) {
        return error_set(err, WEIR_EPROTO, "malformed audio frame");
    }
    if (!w->has_video && w->has_audio) {
        if (w->first_audio < 0) {
            w->first_audio = frame.samples;
        }
        if ((frame.samples - w->first_audio) / w->audio_config.sample_rate >= NO_VIDEO_S) {
            return error_set(err, WEIR_EPROTO, "the encoder sends no video");
        }
    }
    if (w->downmix != NULL) {
        int rc = downmix_frame(w->downmix, &frame, audio_mixed, w);
        return rc < 0 ? error_set(err, rc, "mixing sound: %s", error_name(rc)) : 0;
    }
    return packager_audio(w->packager, &frame, err);
}

static int on_finish(struct worker *w, const struct wire_frame *f, struct error *err)
{
    (void)f;
    int rc = packager_finish(w->packager, err);
    low_rendition_finish(w->low_rendition);
    if (rc == 0) {
        struct bytes b;
        bytes_init(&b, 64);
        wire_put_empty(&b, WIRE_END);
        rc = send_frames(w, &b);
        bytes_close(&b);
        w->done = true;
    }
    return rc;
}

static int handle(struct worker *w, const struct wire_frame *f, struct error *err)
{
    static int (*const handlers[])(struct worker *, const struct wire_frame *, struct error *) = {
        [WIRE_START] = on_start,
        [WIRE_VIDEO_CONFIG] = on_video_config,
        [WIRE_AUDIO_CONFIG] = on_audio_config,
        [WIRE_VIDEO] = on_video,
        [WIRE_AUDIO] = on_audio,
        [WIRE_FINISH] = on_finish,
    };
    size_t n = sizeof(handlers) / sizeof(handlers[0]);
    if (f->type >= n || handlers[f->type] == NULL) {
        return error_set(err, WEIR_EPROTO, "unknown frame type %u", f->type);
    }
    if (w->packager == NULL && f->type != WIRE_START) {
        return error_set(err, WEIR_EPROTO, "frame before the start");
    }
    return handlers[f->type](w, f, err);
}

static void parse(struct worker *w)
{
    size_t at = 0;
    while (!w->done) {
        struct wire_frame f;
        struct error err = {0};
        int rc = wire_next(w->in.data + at, w->in.len - at, &f, &err);
        if (rc == 0) {
            break;
        }
        if (rc > 0) {
            rc = handle(w, &f, &err);
            at += f.size;
        }
        if (rc < 0) {
            send_error(w, err.code != 0 ? err.text : error_name(rc));
        }
    }
    bytes_consume(&w->in, at);
    if (w->in.len == 0) {
        free_large(&w->in);
    }
}

static void read_loop(struct worker *w)
{
    while (!w->done) {
        uint8_t *to = bytes_reserve(&w->in, READ_BYTES);
        if (to == NULL) {
            w->status = 1;
            return;
        }
        ssize_t n = read(w->fd, to, READ_BYTES);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            return; /* the peer is gone, and the rest of the work useless */
        }
        w->in.len += (size_t)n;
        parse(w);
    }
}

static void worker_init(struct worker *w, int fd)
{
    *w = (struct worker){.fd = fd, .first_audio = -1};
    pthread_mutex_init(&w->write_lock, NULL);
    bytes_init(&w->in, IN_MAX);
    for (uint8_t i = 0; i < WIRE_RENDITIONS; i++) {
        struct sink *s = &w->sinks[i];
        s->worker = w;
        s->rendition.rendition = i;
        bytes_init(&s->init, 64u << 10);
        bytes_init(&s->fragment, WIRE_PAYLOAD_MAX);
        bytes_init(&s->held, HELD_MAX);
    }
}

static void worker_close(struct worker *w)
{
    low_rendition_free(w->low_rendition);
    downmix_free(w->downmix);
    packager_free(w->packager);
    for (size_t i = 0; i < WIRE_RENDITIONS; i++) {
        bytes_close(&w->sinks[i].init);
        bytes_close(&w->sinks[i].fragment);
        bytes_close(&w->sinks[i].held);
    }
    bytes_close(&w->in);
    pthread_mutex_destroy(&w->write_lock);
}

int media_worker_main(int fd)
{
    struct worker w;
    struct error err = {0};
    worker_init(&w, fd);
    signal(SIGPIPE, SIG_IGN);
    (void)!nice(WORKER_NICE); /* the log's fsyncs on this machine have priority */
    if (sandbox_enter(fd, WORKER_MEMORY_BYTES, &err) < 0) {
        send_error(&w, err.text);
        w.status = 1;
    }
    read_loop(&w);
    worker_close(&w);
    _exit(w.status); /* exit handlers of libraries may violate the sandbox */
}
