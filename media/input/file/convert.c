/* Gives a file's frames to the parts of a live worker, but in one thread: nothing is dropped when
 * the machine is slow. Each segment is one part. */
#include "media/input/file/convert.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "media/input/file/check.h"
#include "media/input/file/copy.h"
#include "media/input/file/metadata.h"
#include "media/input/file/pictures.h"
#include "media/input/file/sound.h"
#include "media/input/file/subtitles.h"
#include "media/worker/ladder.h"
#include "media/worker/pipeline.h"
#include "media/worker/sound.h"
#include "media/worker/thumbnail.h"

/* As the packager's limits, so that it cuts only at key frames. */
#define NEVER_S  50
#define FAST_FPS 40

struct conversion {
    struct file_survey survey;
    struct file_position from;
    struct file_demux demux;
    struct file_sound *sound; /* NULL: none */
    struct file_subtitle_reader *subtitles;
    struct bytes metadata; /* frames that follow PLAN */
    struct file_loss_report losses;
    int64_t output_end;
    struct outlet outlet;
    struct sink sinks[WIRE_RENDITIONS];
    struct packager *packager;
    struct sink *sound_sink; /* of the rendition `audio`; NULL: none */
    struct sound sound_alone;
    struct pipeline pipeline;
    struct rung rungs[WIRE_RENDITIONS];
    struct codec_video config; /* config_len 0: no frame has come */
    struct follower_part part;
    int64_t thumbnail_due;
    int frame_status; /* the encoder reports every error of its callback alike */
    struct error err;
};

/* --- Frames --- */

static int on_config(void *data, const struct codec_video *video, const struct codec_audio *audio,
                     uint64_t first_msn, bool again)
{
    struct conversion *c = data;
    c->part.announces = true;
    if (audio != NULL) {
        c->part.audio = *audio;
    }
    return sink_config(&c->sinks[0], video, audio, first_msn, again);
}

static int send_sound_alone(struct conversion *c)
{
    struct packager_part part = c->part.part;
    int rc = 0;
    if (c->part.announces) {
        rc = sound_config(&c->sound_alone, &c->part.audio, NULL);
    }
    if (rc == 0 && c->part.announces) {
        rc = sink_config(c->sound_sink, NULL, &c->part.audio, part.msn, false);
    }
    if (rc == 0) {
        rc = sound_run(&c->sound_alone, &part.audio);
    }
    if (rc == 0) {
        rc = sound_take_alone(&c->sound_alone, &part, &part.audio);
    }
    part.video = (struct cmaf_run){0};
    return rc == 0 ? sink_part(c->sound_sink, &part) : rc;
}

static int send_losses(struct conversion *c)
{
    struct bytes out;
    bytes_init(&out, WIRE_PAYLOAD_MAX);
    file_losses_put(&c->losses, &out);
    return outlet_send(&c->outlet, &out);
}

static int on_part(void *data, const struct packager_part *part)
{
    struct conversion *c = data;
    const struct item item = {.type = ITEM_PART, .owned = &c->part};
    c->part.part = *part;
    c->part.part.target_ms = c->outlet.start.target_duration_ms;
    c->output_end = part->start + part->duration;
    int rc = send_losses(c);
    if (rc == 0) {
        rc = sink_part(&c->sinks[0], &c->part.part);
    }
    if (rc == 0 && c->sound_sink != NULL) {
        rc = send_sound_alone(c);
    }
    if (rc == 0) {
        rc = pipeline_handle(&c->pipeline, &item, 0, &c->err);
    }
    c->part.announces = false;
    return rc;
}

static int send_thumbnail(struct conversion *c, const struct wire_video *frame)
{
    struct bytes out;
    c->thumbnail_due = frame->dts + (int64_t)LADDER_THUMBNAIL_TICKS;
    bytes_init(&out, WIRE_PAYLOAD_MAX);
    thumbnail_put(&out, &c->config, frame, packager_msn(c->packager), THUMBNAIL_HEIGHT);
    return outlet_send(&c->outlet, &out);
}

static int take_frame(struct conversion *c, const struct wire_video *frame,
                      const struct codec_video *config)
{
    const struct item item = {.type = ITEM_VIDEO, .video = *frame};
    int rc = 0;
    if (c->config.config_len == 0) {
        c->config = *config;
        rc = packager_video_config(c->packager, config->config, config->config_len, &c->err);
    } else if (c->sound != NULL) {
        rc = file_sound_until(c->sound, frame->dts);
    }
    if (rc != 0) {
        return rc;
    }
    rc = packager_video(c->packager, frame, &c->err);
    if (rc == 0 && frame->key && frame->dts >= c->thumbnail_due) {
        rc = send_thumbnail(c, frame);
    }
    return rc == 0 ? pipeline_handle(&c->pipeline, &item, 0, &c->err) : rc;
}

static int on_encoded(void *data, const struct wire_video *frame, const struct codec_video *config)
{
    struct conversion *c = data;
    c->frame_status = take_frame(c, frame, config);
    return c->frame_status;
}

static int encode_video(struct conversion *c)
{
    const struct encoder_events events = {.data = c, .frame = on_encoded};
    int rc =
        file_pictures_encode(&c->demux, &c->survey, c->from.ticks, &c->losses, &events, &c->err);
    return c->frame_status != 0 ? c->frame_status : rc;
}

static int copy_video(struct conversion *c)
{
    struct file_copy copy;
    struct file_check check;
    int rc = file_check_open(&check, c->demux.container.source, &c->losses, &c->err);
    file_copy_init(&copy);
    while (rc == 0 && (rc = file_demux_next(&c->demux, FILE_VIDEO)) == 1) {
        if (file_copy_take(&copy, &c->demux) != 1) { /* it has passed the survey */
            rc = WEIR_ENOMEM;
            break;
        }
        struct wire_video frame = copy.frame;
        frame.dts -= c->survey.origin;
        rc = file_check_until(&check, c->demux.packet->pts);
        if (rc == 0 && frame.dts >= c->from.ticks) {
            rc = take_frame(c, &frame, &copy.config);
        }
    }
    file_check_close(&check);
    file_copy_close(&copy);
    return rc;
}

static int send_texts_and_losses(struct conversion *c)
{
    struct file_loss *losses = c->losses.found.of;
    struct bytes out;
    bytes_init(&out, WIRE_PAYLOAD_MAX);
    int n_incomplete = file_subtitles_put(c->subtitles, &out);
    if (n_incomplete < 0) {
        bytes_close(&out);
        return n_incomplete;
    }
    losses[FILE_LOSS_SUBTITLE_TRACKS].amount = (uint32_t)n_incomplete;
    losses[FILE_LOSS_CHAPTERS].amount =
        file_chapters_put(&out, c->demux.container.format, &c->survey);
    file_losses_check_end(&c->losses, MAX(c->output_end, c->from.ticks));
    file_losses_put(&c->losses, &out);
    return outlet_send(&c->outlet, &out);
}

static int finish(struct conversion *c)
{
    int rc = c->sound != NULL ? file_sound_until(c->sound, c->survey.duration) : 0;
    if (rc != 0) {
        return rc;
    }
    if (c->sound != NULL && c->from.msn == 0 && file_sound_is_unreadable(c->sound)) {
        return error_set(&c->err, FILE_REFUSED, "damaged the audio of the file can't be decoded");
    }
    rc = packager_finish(c->packager, &c->err);
    if (rc != 0) {
        return rc;
    }
    rc = pipeline_handle(&c->pipeline, &(struct item){.type = ITEM_FINISH}, 0, &c->err);
    return rc == 0 ? send_texts_and_losses(c) : rc;
}

/* --- Renditions --- */

/* A cover needs no lower qualities. */
static struct plan make_plan(const struct file_survey *s, const char *ladder)
{
    const struct plan_input in = {.lines = s->has_video ? MIN(s->width, s->height) : 0,
                                  .common = true,
                                  .fast = av_q2d(s->rate) > FAST_FPS};
    struct plan plan;
    (void)plan_make(&in, ladder, false, &plan);
    if (!s->has_sound) {
        memset(plan.names[plan_find(&plan, "audio")], 0, WIRE_NAME_SIZE);
    }
    return plan;
}

/* All renditions begin with the first segment that one of them lacks. Sinks skip stored ones. */
static int send_plan(struct conversion *c, const struct file_job *job)
{
    const struct file_plan plan = {c->survey.duration, make_plan(&c->survey, job->ladder)};
    struct wire_start *start = &c->outlet.start;
    struct bytes out;
    c->from = job->next[0];
    for (unsigned i = 1; i < WIRE_RENDITIONS; i++) {
        if (plan.renditions.names[i][0] != '\0' && job->next[i].msn < c->from.msn) {
            c->from = job->next[i];
        }
    }
    for (unsigned i = 0; i < WIRE_RENDITIONS; i++) {
        start->first_msn[i] = c->from.msn;
        start->next[i].msn = job->next[i].msn;
    }
    memcpy(start->names, plan.renditions.names, sizeof(start->names));
    start->planned = true;
    /* The last picture of a copy adds up to a third of a second. */
    start->target_duration_ms =
        (uint32_t)MAX((c->survey.segment_max + FILE_HZ * 5 / 6) / FILE_HZ, 1) * 1000;
    bytes_init(&out, WIRE_PAYLOAD_MAX);
    file_put_plan(&out, &plan);
    if (c->survey.lacks_disabled) {
        wire_put_warning(
            &out, c->survey.has_video ? WIRE_WARN_AUDIO_DISABLED : WIRE_WARN_VIDEO_DISABLED, "");
    }
    int rc = outlet_send(&c->outlet, &out);
    return rc == 0 ? outlet_send(&c->outlet, &c->metadata) : rc;
}

static int open_renditions(struct conversion *c, uint32_t segment_ticks)
{
    const struct packager_options options = {
        .part_ticks = NEVER_S * FILE_HZ, .segment_ticks = segment_ticks, .msn = c->from.msn};
    const struct packager_events events = {c, on_config, on_part};
    for (unsigned i = 0; i < WIRE_RENDITIONS; i++) {
        const struct rendition what = rendition_of(c->outlet.start.names[i]);
        if (what.kind == RENDITION_ENCODED) {
            rung_init(&c->rungs[i], &what, &c->config, &c->sinks[i]);
            rung_use_file_profile(&c->rungs[i], file_survey_frame_ticks(&c->survey));
            pipeline_add(&c->pipeline, &c->rungs[i], false);
        } else if (what.kind == RENDITION_SOUND) {
            c->sound_sink = &c->sinks[i];
        }
    }
    int rc = packager_new(&options, &events, &c->packager);
    if (rc != 0) {
        return rc;
    }
    packager_set_target(c->packager, NEVER_S * 1000);
    return 0;
}

static int prepare(struct conversion *c, const struct file_source *source,
                   const struct file_job *job)
{
    uint32_t segment_ticks = job->segment_ms * (uint32_t)(FILE_HZ / 1000);
    int rc = file_survey(source, job, &c->metadata, &c->survey, &c->err);
    if (rc != 0) {
        return rc;
    }
    if (job->adapts_timing) {
        file_survey_adapt_timing(&c->survey);
    }
    rc = send_plan(c, job);
    if (rc != 0) {
        return rc;
    }
    file_losses_init(&c->losses, &c->survey, &job->losses, c->from.ticks);
    rc = open_renditions(c, segment_ticks);
    if (rc == 0 && c->survey.has_sound) {
        rc = file_sound_new(source, &c->survey, c->from.ticks, &c->losses, c->packager, &c->sound,
                            &c->err);
    }
    if (rc != 0) {
        return rc;
    }
    rc = file_demux_open(&c->demux, source, &c->survey.selection, &c->err);
    return rc == 0 ? file_subtitles_new(&c->demux, &c->survey, &c->subtitles) : rc;
}

/* Other errors may pass, and a refusal erases the file. */
static int send_result(struct conversion *c, int status)
{
    struct bytes out;
    if (status != 0 && status != FILE_REFUSED) {
        return status;
    }
    bytes_init(&out, WIRE_PAYLOAD_MAX);
    if (status == 0) {
        wire_put_empty(&out, WIRE_END);
    } else {
        file_put_refusal(&out, c->err.text);
    }
    return outlet_send(&c->outlet, &out);
}

static void conversion_free(struct conversion *c)
{
    for (unsigned i = 0; i < c->pipeline.n_rungs; i++) {
        rung_close(c->pipeline.steps[i].rung);
    }
    pipeline_close(&c->pipeline);
    sound_close(&c->sound_alone);
    file_sound_free(c->sound);
    file_subtitles_free(c->subtitles);
    bytes_close(&c->metadata);
    file_demux_close(&c->demux);
    packager_free(c->packager);
    for (unsigned i = 0; i < WIRE_RENDITIONS; i++) {
        sink_close(&c->sinks[i]);
    }
    outlet_close(&c->outlet);
    free(c);
}

int file_convert(const struct file_source *source, const struct file_job *job, int fd)
{
    struct conversion *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    av_log_set_level(AV_LOG_QUIET);
    bytes_init(&c->metadata, WIRE_PAYLOAD_MAX);
    outlet_init(&c->outlet, fd);
    sound_init(&c->sound_alone);
    pipeline_init(&c->pipeline, 0);
    for (uint8_t i = 0; i < WIRE_RENDITIONS; i++) {
        sink_init(&c->sinks[i], &c->outlet, i);
    }
    int rc = prepare(c, source, job);
    if (rc == 0) {
        rc = c->survey.copies ? copy_video(c) : encode_video(c);
    }
    rc = send_result(c, rc == 0 ? finish(c) : rc);
    conversion_free(c);
    return rc;
}
