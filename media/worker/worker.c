#include "media/worker/worker.h"

#include <errno.h>
#include <libavutil/cpu.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/system/resources.h"
#include "media/codec/aac.h"
#include "media/codec/g711.h"
#include "media/codec/nal.h"
#include "media/sandbox.h"
#include "media/worker/blank.h"
#include "media/worker/encoder.h"
#include "media/worker/encoding/startup.h"
#include "media/worker/extras.h"
#include "media/worker/ladder.h"
#include "media/worker/sound.h"

#define READ_BYTES      (128u << 10)
#define IN_MAX          (WIRE_PAYLOAD_MAX + WIRE_HEADER_SIZE + READ_BYTES)
#define BUFFER_KEEP_MAX (512u << 10)
#define LONG_GOP_TICKS  (4 * CMAF_VIDEO_HZ)
#define NO_VIDEO_S      10
#define ARENAS_MAX      2 /* each one takes 64 MiB of the address space */

struct worker {
    struct outlet outlet;
    struct bytes in;
    bool started, done, long_gop_reported;
    int status;
    struct packager *packager;
    struct ladder *ladder;
    struct extras *extras;
    struct demand demand;
    struct sink sinks[WIRE_RENDITIONS];
    struct blank blank;
    struct chunker *chunkers[WIRE_RENDITIONS + 1]; /* of the renditions with video, and `blank` */
    unsigned n_chunkers;
    struct moment_clock clock;
    struct follower_part part; /* what the other renditions get with the next one */
    struct sound converted;    /* their sound, if the source's is Opus or 5.1 */
    /* The last configuration sent to the ladder, or one waiting for its key frame. */
    struct codec_video video_config;
    bool video_config_new, has_video;
    int64_t first_audio;
    struct codec_audio audio_config;
    bool has_audio;
    struct downmix *downmix; /* for a channel layout that browsers do not play; else NULL */
};

/* The stream must end; the peer sends the streamer the text. */
static void send_error(struct worker *w, const char *text)
{
    struct bytes b;
    bytes_init(&b, 1024);
    wire_put_error(&b, text);
    (void)outlet_send(&w->outlet, &b);
    w->done = true;
}

/* --- The source's parts, which all renditions follow --- */

/* Converting Opus costs several times more than all else for a stream. If all renditions may pause,
 * each sink converts it while it runs. */
static bool shares_conversion(const struct wire_start *start)
{
    for (unsigned id = 1; id < WIRE_RENDITIONS; id++) {
        if (start->names[id][0] != '\0' && (start->on_demand >> id & 1) == 0 &&
            rendition_of(start->names[id]).kind != RENDITION_CAPTIONS) {
            return true;
        }
    }
    return false;
}

static int source_config(void *data, const struct codec_video *video,
                         const struct codec_audio *audio, uint64_t first_msn, bool again)
{
    struct worker *w = data;
    int rc = 0;
    w->part = (struct follower_part){.announces = true, .again = again};
    sound_close(&w->converted);
    if (audio == NULL) {
        outlet_warn(&w->outlet, WIRE_WARN_NO_AUDIO, "the encoder sends no audio");
    } else if (!sound_needs_conversion(audio, &w->outlet.start) ||
               !shares_conversion(&w->outlet.start)) {
        w->part.audio = *audio;
    } else {
        rc = sound_convert(&w->converted, audio, NULL);
        w->part.audio = w->converted.codec;
    }
    if (rc == 0) {
        rc = sink_config(&w->sinks[0], video, audio, first_msn, again);
    }
    const uint32_t previous_init = w->outlet.start.joins[0].ends.init_crc32c;
    if (!again && previous_init != 0) {
        w->outlet.joins = previous_init == w->sinks[0].join.init_crc32c;
    }
    return rc;
}

static int source_part(void *data, const struct packager_part *part)
{
    struct worker *w = data;
    int rc = sink_part(&w->sinks[0], part);
    w->part.part = *part;
    if (rc == 0 && w->converted.downmix != NULL) {
        rc = sound_run(&w->converted, &part->audio);
        w->part.part.audio = sound_take(&w->converted);
    }
    if (rc == 0) {
        ladder_part(w->ladder, &w->part);
        extras_part(w->extras, &w->part);
    }
    w->part.announces = false;
    return rc;
}

static void warn_long_gop(struct worker *w)
{
    uint32_t gop = packager_gop_ticks(w->packager);
    if (!w->long_gop_reported && gop > LONG_GOP_TICKS) {
        w->long_gop_reported = true;
        outlet_warn(&w->outlet, WIRE_WARN_LONG_GOP,
                    "keyframes are %u.%u s apart: set the encoder's keyframe interval to 2 s",
                    gop / CMAF_VIDEO_HZ, gop % CMAF_VIDEO_HZ * 10 / CMAF_VIDEO_HZ);
    }
}

/* --- Input --- */

static int on_start(struct worker *w, const struct wire_frame *f, struct error *err)
{
    struct wire_start *start = &w->outlet.start;
    if (w->started || wire_get_start(f, start) < 0) {
        return error_set(err, WEIR_EPROTO, "malformed start");
    }
    w->started = true;
    demand_init(&w->demand, start);
    dates_init(&w->outlet.dates, start->wall_ms);
    if (!start->planned && start->low_rendition_height > 0) {
        (void)snprintf(start->names[1], WIRE_NAME_SIZE, "%up", start->low_rendition_height);
    }
    for (uint8_t i = 0; i < WIRE_RENDITIONS; i++) {
        sink_init(&w->sinks[i], &w->outlet, i);
        if (i == 0 || (start->names[i][0] != '\0' && rendition_has_video(start->names[i]))) {
            w->chunkers[w->n_chunkers++] = &w->sinks[i].chunker;
        }
    }
    w->chunkers[w->n_chunkers++] = &w->blank.chunker;
    struct packager_options options = {start->part_ticks, start->segment_ticks, start->first_msn[0],
                                       start->has_even_parts, start->gop_ticks};
    struct packager_events events = {w, source_config, source_part};
    int rc = packager_new(&options, &events, &w->packager);
    rc = rc < 0 ? rc : extras_new(&w->outlet, w->sinks, &w->extras);
    rc = rc < 0 ? rc : ladder_new(&w->outlet, w->sinks, &w->ladder);
    if (rc < 0) {
        return error_set(err, rc, "starting: %s", error_name(rc));
    }
    packager_set_pool(w->packager, w->outlet.pool);
    packager_set_target(w->packager, start->target_duration_ms != 0 ? start->target_duration_ms
                                                                    : start->first_target_ms);
    return 0;
}

static void follow_demand(struct worker *w)
{
    ladder_demand(w->ladder, &w->demand.bits);
    extras_demand(w->extras, &w->demand.bits);
}

static int on_watch(struct worker *w, const struct wire_frame *f, struct error *err)
{
    struct wire_watch watch;
    if (wire_get_watch(f, &watch) < 0) {
        return error_set(err, WEIR_EPROTO, "malformed watch");
    }
    for (unsigned i = 0; i < w->n_chunkers; i++) {
        chunker_watch(w->chunkers[i], &watch);
    }
    if ((watch.requested >> WIRE_THUMBNAILS & 1) != 0) {
        ladder_request_thumbnail(w->ladder);
    }
    if (demand_watch(&w->demand, &watch)) {
        follow_demand(w);
    }
    return 0;
}

static int on_grant(struct worker *w, const struct wire_frame *f, struct error *err)
{
    struct wire_grant grant;
    if (wire_get_grant(f, &grant) < 0) {
        return error_set(err, WEIR_EPROTO, "malformed grant");
    }
    demand_grant(&w->demand, &grant);
    follow_demand(w);
    return 0;
}

static int on_date(struct worker *w, const struct wire_frame *f, struct error *err)
{
    struct wire_date date;
    if (wire_get_date(f, &date) < 0) {
        return error_set(err, WEIR_EPROTO, "malformed date");
    }
    return outlet_set_date(&w->outlet, &date);
}

static int on_video_config(struct worker *w, const struct wire_frame *f, struct error *err)
{
    struct codec_video avc;
    int rc = packager_video_config(w->packager, f->payload, f->len, err);
    if (rc < 0 || codec_video_parse(f->payload, f->len, &avc, err) < 0) {
        return rc;
    }
    avc.orientation = w->video_config.orientation;
    if (!codec_video_equal(&avc, &w->video_config)) {
        w->video_config = avc;
        w->has_video = w->video_config_new = true;
        if (avc.id == CODEC_H264 && !codec_is_common(avc.name)) {
            outlet_warn(&w->outlet, WIRE_WARN_PROFILE,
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
    struct codec_audio input;
    downmix_free(w->downmix);
    w->downmix = NULL;
    if (codec_audio_parse(config, len, &input, NULL) == 0 &&
        (codec_is_g711(input.id) ||
         (input.id == CODEC_AAC && aac_channel_config(config, len) == 0))) {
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
    for (unsigned i = 0; rc == 0 && i < w->n_chunkers; i++) {
        chunker_audio_config(w->chunkers[i], &w->audio_config);
    }
    return rc;
}

static void add_to_source_traits(struct worker *w, unsigned traits)
{
    for (unsigned id = 0; id < WIRE_RENDITIONS; id++) {
        if (id == 0 || strcmp(w->outlet.start.names[id], RENDITION_WITH_AAC) == 0) {
            sink_add_traits(&w->sinks[id], traits);
        }
    }
}

static void inspect_key_frame(struct worker *w, const struct wire_video *frame)
{
    struct codec_video *config = &w->video_config;
    struct codec_orientation now = sei_orientation(config->id, frame->data, frame->len);
    if (now.quarters != config->orientation.quarters ||
        now.mirrored != config->orientation.mirrored) {
        config->orientation = now;
        w->video_config_new = true;
    }
    packager_orientation(w->packager, now);
    if (nal_is_open_key(config->id, frame->data, frame->len)) {
        add_to_source_traits(w, RENDITION_OPEN_GOP);
    }
}

static void send_chunks(struct worker *w, const struct wire_video *frame)
{
    int64_t moment = moment_next(&w->clock, frame);
    chunker_moment(w->chunkers[0], moment);
    chunker_video(w->chunkers[0], frame, &w->video_config, CHUNKER_UNKNOWN);
    for (unsigned i = 1; i < w->n_chunkers; i++) {
        chunker_moment(w->chunkers[i], moment);
    }
    blank_follow(&w->blank, frame, moment);
}

static int on_video(struct worker *w, const struct wire_frame *f, struct error *err)
{
    struct wire_video frame;
    if (wire_get_video(f, &frame) < 0) {
        return error_set(err, WEIR_EPROTO, "malformed video frame");
    }
    if (w->has_video && frame.key) {
        inspect_key_frame(w, &frame);
    }
    if (w->has_video) {
        send_chunks(w, &frame);
    }
    int rc = packager_video(w->packager, &frame, err);
    if (rc < 0 || !w->has_video) {
        return rc;
    }
    if (frame.key && w->video_config_new) {
        w->video_config_new = false;
        ladder_config(w->ladder, &w->video_config);
    }
    if (!w->video_config_new) {
        ladder_video(w->ladder, &frame, packager_msn(w->packager));
    }
    if (demand_advance(&w->demand, frame.dts)) {
        follow_demand(w);
    }
    warn_long_gop(w);
    return 0;
}

static int take_audio(struct worker *w, const struct wire_audio *frame, struct error *err)
{
    for (unsigned i = 0; w->has_audio && i < w->n_chunkers; i++) {
        chunker_audio(w->chunkers[i], frame);
    }
    return packager_audio(w->packager, frame, err);
}

static int audio_mixed(void *data, const struct wire_audio *frame)
{
    return take_audio(data, frame, NULL);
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
        return rc < 0 ? error_set(err, rc, "mixing audio: %s", error_name(rc)) : 0;
    }
    return take_audio(w, &frame, err);
}

static int on_finish(struct worker *w, const struct wire_frame *f, struct error *err)
{
    (void)f;
    int rc = packager_finish(w->packager, err);
    extras_finish(w->extras);
    ladder_finish(w->ladder);
    if (rc == 0) {
        struct bytes b;
        bytes_init(&b, 64);
        wire_put_empty(&b, WIRE_END);
        rc = outlet_send(&w->outlet, &b);
        w->done = true;
    }
    return rc;
}

static int handle(struct worker *w, struct wire_frame *f, struct error *err)
{
    static int (*const handlers[])(struct worker *, const struct wire_frame *, struct error *) = {
        [WIRE_START] = on_start,
        [WIRE_VIDEO_CONFIG] = on_video_config,
        [WIRE_AUDIO_CONFIG] = on_audio_config,
        [WIRE_VIDEO] = on_video,
        [WIRE_AUDIO] = on_audio,
        [WIRE_FINISH] = on_finish,
        [WIRE_WATCH] = on_watch,
        [WIRE_DATE] = on_date,
        [WIRE_GRANT] = on_grant,
    };
    size_t n = sizeof(handlers) / sizeof(handlers[0]);
    if (f->type == WIRE_LENT && wire_resolve_lent(f, &w->outlet.pool) < 0) {
        return error_set(err, WEIR_EPROTO, "video frame outside of the pool");
    }
    if (f->type >= n || handlers[f->type] == NULL) {
        return error_set(err, WEIR_EPROTO, "unknown frame type %u", f->type);
    }
    if (!w->started && (f->type != WIRE_START || f->track != 0)) {
        return error_set(err, WEIR_EPROTO, "frame before the start");
    }
    int rc = f->track == 0 ? handlers[f->type](w, f, err) : 0;
    if (rc == 0) {
        extras_input(w->extras, f);
    }
    return rc;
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
    if (w->in.len == 0 && w->in.cap > BUFFER_KEEP_MAX) {
        bytes_close(&w->in);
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
        ssize_t n = read(w->outlet.fd, to, READ_BYTES);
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

static void worker_close(struct worker *w)
{
    ladder_free(w->ladder);
    extras_free(w->extras);
    downmix_free(w->downmix);
    packager_free(w->packager);
    sound_close(&w->converted);
    for (size_t i = 0; w->started && i < WIRE_RENDITIONS; i++) {
        sink_close(&w->sinks[i]);
    }
    blank_close(&w->blank);
    bytes_close(&w->in);
    outlet_close(&w->outlet);
}

/* FFmpeg counts the processors of the affinity, but knows no quota. */
static void limit_threads(void)
{
    struct resources resources;
    resources_read(&resources);
    av_cpu_force_count((int)resources_threads(&resources));
}

/* `hardware` "": x264. */
static void run_trial(struct worker *w, unsigned long memory_bytes, const char *hardware)
{
    const bool is_x264 = hardware[0] == '\0';
    struct error err = {0};
    struct bytes end;
    if (startup_enter_sandbox(memory_bytes, is_x264 ? NULL : hardware, &err, &err) != 0 ||
        err.code != 0 || (is_x264 && encoder_probe(&err) != 0)) {
        send_error(w, err.text);
        return;
    }
    if (!encoder_limits_bitrate()) {
        outlet_warn(&w->outlet, WIRE_WARN_HARDWARE,
                    "the driver has only a constant quantizer, so bitrates have no limit");
    }
    bytes_init(&end, WIRE_HEADER_SIZE);
    wire_put_empty(&end, WIRE_END);
    (void)outlet_send(&w->outlet, &end);
}

static void run_stream(struct worker *w, unsigned long memory_bytes, const char *hardware)
{
    struct error failure, err = {0};
    if (startup_enter_sandbox(memory_bytes, hardware, &failure, &err) != 0) {
        send_error(w, err.text);
        w->status = 1;
        return;
    }
    if (failure.code != 0) {
        outlet_warn(&w->outlet, WIRE_WARN_HARDWARE, "%.240s; x264 is used", failure.text);
    }
    read_loop(w);
}

int media_worker_main(unsigned long memory_bytes, const char *argument)
{
    struct worker w = {.first_audio = -1};
    outlet_init(&w.outlet, PROCESS_FD);
    w.outlet.pool = pool_view_map(PROCESS_SOCKET_FD);
    blank_init(&w.blank, &w.outlet);
    bytes_init(&w.in, IN_MAX);
    sound_init(&w.converted);
    signal(SIGPIPE, SIG_IGN);
    (void)mallopt(M_ARENA_MAX, ARENAS_MAX);
    limit_threads();
    if (argument != NULL && strncmp(argument, WORKER_TRIAL, strlen(WORKER_TRIAL)) == 0) {
        run_trial(&w, memory_bytes, argument + strlen(WORKER_TRIAL));
    } else {
        run_stream(&w, memory_bytes, argument);
    }
    worker_close(&w);
    _exit(w.status); /* exit handlers of libraries may violate the sandbox */
}
