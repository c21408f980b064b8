/* Serves the reads of a `weir convert` from an upload, and writes the records of its output. */
#include "nodes/maintenance/uploads/conversion.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "media/input/file/wire.h"
#include "nodes/maintenance/uploads/contents.h"
#include "nodes/services/video/converter.h"
#include "nodes/services/video/reading.h"
#include "proto/messages.h"
#include "views/text.h"

#define CRASHES_MAX    4
#define FAILURES_MAX   180 /* about a day */
#define AT_ONCE        2   /* so that one account never has all places */
#define PART_TICKS_MAX (60 * FILE_HZ)

/* Why the conversion stops, beside errors. 0: it goes on. */
enum { STOP_COMPLETE = 1, STOP_REFUSED, STOP_TURN_OVER };

struct conversion {
    struct task *task;
    struct converter converter;
    struct contents contents;
    struct upload upload;
    struct file_plan plan; /* ticks 0: it has not come */
    int64_t done_ticks;
    uint64_t thumbnail_msn; /* the least of the next one */
    bool drops_original;
    const char *reason, *message; /* of a refusal or a warning; "": none */
    /* These two may hold those texts. */
    struct file_refusal refusal;
    char quota_message[UPLOAD_MESSAGE_MAX + 1];
};

/* --- Ends --- */

static Weir__UploadEnd end_of(const struct task *t, enum upload_ending how, const char *reason,
                              const char *message)
{
    Weir__UploadEnd m = WEIR__UPLOAD_END__INIT;
    m.id = t->id;
    m.how = how;
    m.epoch = t->epoch;
    m.reason = message_text(reason);
    m.message = message_text(message);
    return m;
}

static int write_end(struct task *t, const Weir__UploadEnd *m)
{
    static const char *const results[] = {[UPLOAD_EXPIRED] = "expired",
                                          [UPLOAD_CONVERTED] = "converted",
                                          [UPLOAD_UNUSABLE] = "refused"};
    log_info("upload_ended", "channel=%s upload=%016" PRIx64 " result=%s reason=" LOG_Q, t->channel,
             t->id, results[m->how], m->message);
    const int rc = task_write(t, VIEW_LIFECYCLE, t->channel, &m->base);
    if (rc != 0) {
        return rc;
    }
    return t->write_verdict == VERDICT_OK ? 0 : WEIR_EFENCED;
}

int upload_task_end(struct task *t, enum upload_ending how, const char *reason, const char *message)
{
    const Weir__UploadEnd m = end_of(t, how, reason, message);
    return write_end(t, &m);
}

static int end_converted(struct conversion *c)
{
    Weir__UploadEnd m = end_of(c->task, UPLOAD_CONVERTED, c->reason, c->message);
    m.drops_original = c->drops_original;
    contents_complete_end(&c->contents, &m);
    return write_end(c->task, &m);
}

/* Borrows the texts until the end of the run. */
static int refuse(struct conversion *c, const char *reason, const char *message)
{
    c->reason = reason;
    c->message = message;
    return STOP_REFUSED;
}

static int count_crash(struct task *t)
{
    const Weir__UploadEnd m = end_of(t, UPLOAD_CRASHED, "", "");
    const int rc = task_write(t, VIEW_LIFECYCLE, t->channel, &m.base);
    return rc != 0 ? rc : WEIR_EPROTO;
}

/* Refuses the upload after too many failures. Returns the result of the run. */
static int handle_failure(const struct conversion *c, int status)
{
    struct task *t = c->task;
    if (converter_is_dismissed(status)) {
        return WEIR_ECLOSED;
    }
    log_warn("upload_interrupted", "channel=%s upload=%016" PRIx64 " error=" LOG_Q, t->channel,
             t->id, status == WEIR_EPROTO ? "the converter has failed" : error_name(status));
    if (status == WEIR_EPROTO && c->upload.n_crashes >= CRASHES_MAX) {
        return upload_task_end(t, UPLOAD_UNUSABLE, "damaged",
                               "the conversion of this file fails again and again");
    }
    if (status == WEIR_EPROTO) {
        return count_crash(t);
    }
    if (t->stored.failures < FAILURES_MAX) {
        return status;
    }
    const char *message = status == WEIR_ENOMEM
                              ? "the site has too little memory to convert the file"
                              : "the site can't read the file or store the recording";
    return upload_task_end(t, UPLOAD_UNUSABLE, "storage", message);
}

/* --- Reads --- */

static int send_piece(struct conversion *c, const struct upload_piece *piece)
{
    const struct task *t = c->task;
    struct store_wait wait;
    const struct reader reader = {.node = t->node,
                                  .once = true,
                                  .cb = store_wait_on_read,
                                  .data = &wait,
                                  .channel = t->channel};
    struct bytes frame;
    if (store_wait_begin(&wait) != 0) {
        return WEIR_ECLOSED;
    }
    const int rc = store_wait_end(&wait, reading_object(&reader, &piece->object));
    if (rc != 0) {
        return rc;
    }
    bytes_init(&frame, WIRE_HEADER_SIZE + WIRE_PAYLOAD_MAX);
    file_put_range(&frame, FILE_PIECE,
                   &(struct file_range){piece->offset, wait.body->data, wait.body->len});
    http_body_unref(wait.body);
    return converter_send(&c->converter, &frame);
}

static int serve_read(struct conversion *c, const struct wire_frame *f)
{
    const struct task *t = c->task;
    struct file_range wanted;
    struct upload_piece piece;
    if (file_get_range(f, &wanted) != 0 || wanted.offset >= c->upload.length) {
        return WEIR_EPROTO;
    }
    int rc = upload_piece_at(t->node->views, t->channel, c->upload.file_id, wanted.offset, &piece);
    if (rc == WEIR_ENOTFOUND && c->upload.file_id != t->id) {
        return refuse(c, "original", "the original file was erased during this conversion");
    }
    return rc != 0 ? rc : send_piece(c, &piece);
}

/* --- Room --- */

static int check_room(struct conversion *c, const struct storage_report *report)
{
    const struct storage_room room = storage_room(report);
    if (room.bytes >= 0) {
        return 0;
    }
    (void)snprintf(c->quota_message, sizeof(c->quota_message),
                   "with its qualities, the recording exceeds the storage of %s",
                   storage_limit_name(room.limit));
    return refuse(c, "quota", c->quota_message);
}

static int check_after_record(struct conversion *c)
{
    struct storage_report report;
    const int rc = converter_check_verdict(&c->converter);
    if (rc != 0) {
        return rc;
    }
    return converter_measure_if_due(&c->converter, &report) ? check_room(c, &report) : 0;
}

/* STOP_COMPLETE: the whole recording fits. */
static int check_final_room(struct conversion *c)
{
    const struct task *t = c->task;
    struct storage_report report;
    int rc = converter_measure(&c->converter, &report);
    if (rc != 0) {
        return rc;
    }
    rc = check_room(c, &report);
    if (rc != 0) {
        return rc;
    }
    if (report.is_incomplete && report.site_max != STORAGE_UNLIMITED &&
        views_support(t->node->views, VIEW_LIFECYCLE, t->channel, VIEW_RULES_15)) {
        return WEIR_EUNAVAILABLE; /* below that level, a node may be too old to reply */
    }
    c->drops_original =
        !storage_fits_original(&report, (int64_t)c->upload.length) &&
        views_support(t->node->views, VIEW_LIFECYCLE, t->channel, UPLOAD_ALLOWANCE_RULES);
    return STOP_COMPLETE;
}

/* --- Output --- */

static int commit(struct conversion *c, Weir__UploadMedia *record)
{
    struct task *t = c->task;
    record->id = t->id;
    const int rc = task_write(t, VIEW_LIFECYCLE, t->channel, &record->base);
    return rc != 0 ? rc : check_after_record(c);
}

static int take_plan(struct conversion *c, const struct wire_frame *f)
{
    if (c->plan.ticks != 0 || file_get_plan(f, &c->plan) != 0) {
        return WEIR_EPROTO;
    }
    text_copy(c->plan.renditions.names[0], WIRE_NAME_SIZE, "source");
    return 0;
}

static int take_rendition(struct conversion *c, const struct wire_frame *f)
{
    Weir__UploadMedia record = WEIR__UPLOAD_MEDIA__INIT;
    struct wire_rendition m;
    struct store_holders holders;
    if (wire_get_rendition(f, &m) != 0 || m.paused) {
        return WEIR_EPROTO;
    }
    Weir__RenditionStart start =
        worker_output_start(&c->converter.output, &m, c->plan.renditions.names[m.rendition]);
    start.part_target_ms = m.target_duration_ms;
    const int rc = converter_store(&c->converter, m.init, m.init_len, &holders);
    if (rc != 0) {
        return rc;
    }
    start.init_nodes = holders.nodes;
    start.n_init_nodes = holders.n;
    record.start = &start;
    return commit(c, &record);
}

static int take_part(struct conversion *c, const struct wire_frame *f)
{
    Weir__UploadMedia record = WEIR__UPLOAD_MEDIA__INIT;
    struct wire_part m;
    struct store_holders holders;
    if (wire_get_part(f, &m) != 0 || m.n_ranges != 0 || m.part != 0 || !m.last || m.start < 0 ||
        m.start > c->plan.ticks || m.duration > PART_TICKS_MAX) {
        return WEIR_EPROTO;
    }
    if (converter_ends_turn(&c->converter)) {
        log_info("upload_paused", "channel=%s upload=%016" PRIx64, c->task->channel, c->task->id);
        return STOP_TURN_OVER;
    }
    c->done_ticks = MAX(c->done_ticks, m.start + m.duration);
    Weir__PartCommitted part =
        worker_output_part(&c->converter.output, &m, c->plan.renditions.names[m.rendition], m.data);
    part.wall_ms = c->upload.created_ms + part.start_us / 1000;
    contents_complete_part(&c->contents, &record);
    const int rc = converter_store(&c->converter, m.data, m.len, &holders);
    if (rc != 0) {
        return rc;
    }
    part.nodes = holders.nodes;
    part.n_nodes = holders.n;
    record.part = &part;
    return commit(c, &record);
}

static int take_thumbnail(struct conversion *c, const struct wire_frame *f)
{
    Weir__UploadMedia record = WEIR__UPLOAD_MEDIA__INIT;
    struct wire_thumbnail m;
    struct store_holders holders;
    if (wire_get_thumbnail(f, &m) != 0) {
        return WEIR_EPROTO;
    }
    if (m.msn < c->thumbnail_msn) {
        return 0;
    }
    c->thumbnail_msn = m.msn + 1;
    Weir__Thumbnail thumbnail = worker_output_thumbnail(&c->converter.output, &m);
    const int rc = converter_store(&c->converter, m.data, m.len, &holders);
    if (rc != 0) {
        return rc;
    }
    thumbnail.nodes = holders.nodes;
    thumbnail.n_nodes = holders.n;
    record.thumbnail = &thumbnail;
    return commit(c, &record);
}

static int take_refusal(struct conversion *c, const struct wire_frame *f)
{
    if (file_get_refusal(f, &c->refusal) != 0) {
        return WEIR_EPROTO;
    }
    return refuse(c, c->refusal.reason, c->refusal.message);
}

static int take_warning(struct conversion *c, const struct wire_frame *f)
{
    int rc = 0;
    struct wire_text m;
    if (wire_get_text(f, &m) != 0) {
        return WEIR_EPROTO;
    }
    if (m.code == WIRE_WARN_AUDIO_DISABLED) {
        c->reason = "audio_disabled";
        c->message = "the file's audio track is disabled, so the recording has no audio";
        rc = contents_note_loss(&c->contents, UPLOAD_LOSS_AUDIO_TRACKS);
    } else if (m.code == WIRE_WARN_VIDEO_DISABLED) {
        c->reason = "video_disabled";
        c->message = "the file's video track is disabled, so the recording has only audio";
        rc = contents_note_loss(&c->contents, UPLOAD_LOSS_VIDEO_TRACKS);
    }
    return rc == CONTENTS_WRITTEN ? check_after_record(c) : rc;
}

static int take_contents(struct conversion *c, const struct wire_frame *f)
{
    const int rc = contents_take(&c->contents, f, c->converter.room_bytes);
    return rc == CONTENTS_WRITTEN ? check_after_record(c) : rc;
}

static int take_next_frame(struct conversion *c)
{
    struct wire_frame f;
    const int rc = converter_next_frame(&c->converter, &f);
    if (rc != 0) {
        return rc;
    }
    switch (f.type) {
    case FILE_READ:
        return serve_read(c, &f);
    case FILE_PLAN:
        return take_plan(c, &f);
    case FILE_REFUSAL:
        return take_refusal(c, &f);
    case WIRE_RENDITION:
        return take_rendition(c, &f);
    case WIRE_PART:
        return take_part(c, &f);
    case WIRE_THUMBNAIL:
        return take_thumbnail(c, &f);
    case WIRE_END:
        return c->done_ticks == 0 ? WEIR_EPROTO : STOP_COMPLETE;
    case WIRE_WARNING:
        return take_warning(c, &f);
    case FILE_TAGS:
    case FILE_AUDIO_TRACK:
    case FILE_CHAPTER:
    case FILE_SUBTITLES:
    case FILE_LOSSES:
        return take_contents(c, &f);
    case FILE_DESCRIPTION:
    case FILE_COVER: /* the run that has stored the first segment has stored these too */
        return c->done_ticks == 0 ? take_contents(c, &f) : 0;
    case WIRE_DUE:
        return 0;
    default:
        return WEIR_EPROTO;
    }
}

/* --- The task --- */

/* Times in records are rounded down from ticks. */
static int take_newest(void *data, const struct lifecycle_segment *s)
{
    struct file_position *next = data;
    int64_t end_us = s->start_us + (int64_t)s->duration_us;
    *next = (struct file_position){s->msn + 1, (end_us * 9 + 99) / 100};
    return 1;
}

/* The claim is folded here, so the view has all that earlier holders have stored. */
static int read_progress(struct conversion *c, struct file_job *job)
{
    const struct task *t = c->task;
    struct recording r;
    int rc = recording_open(t->node->views, t->channel, t->id, &r);
    recording_close(&r);
    for (uint32_t i = 0; rc >= 0 && i < WIRE_RENDITIONS; i++) {
        rc = lifecycle_segments(t->node->views, t->channel, t->id, i, true, take_newest,
                                &job->next[i]);
    }
    c->done_ticks = job->next[0].ticks;
    c->thumbnail_msn = r.broadcast.thumbnail.msn + (r.broadcast.thumbnail.object.size > 0);
    return MIN(rc, 0);
}

static int start_process(struct conversion *c)
{
    const struct task *t = c->task;
    struct file_job job = {.length = c->upload.length,
                           .adapts_timing = c->upload.adapts_timing,
                           .segment_ms = MIN(c->upload.segment_ms, FILE_SEGMENT_MS_MAX),
                           .audio_track = (uint8_t)c->upload.audio_track,
                           .losses = c->contents.losses};
    struct bytes frame;
    text_copy(job.ladder, sizeof(job.ladder), c->upload.ladder);
    int rc = read_progress(c, &job);
    if (rc != 0) {
        return rc;
    }
    rc = converter_start(&c->converter, NULL);
    if (rc != 0) {
        return rc;
    }
    log_info("upload_converting", "channel=%s upload=%016" PRIx64 " segment=%" PRIu64 " pid=%ld",
             t->channel, t->id, job.next[0].msn, process_pid(c->converter.child.process));
    bytes_init(&frame, WIRE_HEADER_SIZE + WIRE_PAYLOAD_MAX);
    file_put_job(&frame, &job);
    return converter_send(&c->converter, &frame);
}

/* Returns the result of the run. */
static int convert(struct conversion *c)
{
    int rc = start_process(c);
    while (rc == 0) {
        rc = take_next_frame(c);
    }
    child_stop(&c->converter.child);
    if (rc == STOP_COMPLETE) {
        rc = check_final_room(c);
    }
    switch (rc) {
    case STOP_COMPLETE:
        return end_converted(c);
    case STOP_REFUSED:
        return upload_task_end(c->task, UPLOAD_UNUSABLE, c->reason, c->message);
    case STOP_TURN_OVER:
        return task_yield(c->task);
    default:
        return handle_failure(c, rc);
    }
}

static int run(struct task *t)
{
    struct conversion c = {.task = t, .reason = "", .message = ""};
    int rc = upload_get(t->node->views, t->channel, t->id, &c.upload);
    if (rc != 0) {
        return rc;
    }
    converter_init(&c.converter, t, STORAGE_FOR_CONVERSION);
    contents_init(&c.contents, t, &c.upload);
    t->progress = &c;
    rc = convert(&c);
    t->progress = NULL;
    converter_close(&c.converter);
    return rc;
}

static bool is_wanted(const struct task *t)
{
    struct upload u;
    return upload_get(t->node->views, t->channel, t->id, &u) == 0 && u.state == UPLOAD_CONVERTING;
}

static unsigned conversion_percent(const struct task *t)
{
    const struct conversion *c = t->progress;
    return c->plan.ticks > 0 ? (unsigned)MIN(c->done_ticks * 100 / c->plan.ticks, 99) : 0;
}

const struct task_work upload_conversion_work = {.kind = TASK_UPLOAD,
                                                 .running_max = AT_ONCE,
                                                 .order = TASK_BY_TIME,
                                                 .wanted = is_wanted,
                                                 .run = run,
                                                 .percent = conversion_percent};
