#include "nodes/maintenance/uploads/contents.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "base/text/utf8.h"
#include "nodes/maintenance/uploads/conversion.h"
#include "nodes/site/budget/storage.h"
#include "proto/messages.h"
#include "views/accounts/accounts.h"
#include "views/captions/captions.h"
#include "views/limits/reservations.h"
#include "views/recording/details.h"
#include "views/text.h"
#include "views/upload/loss_note.h"
#include "views/upload/metadata.h"

#define RECORDS_MAX (1 + FILE_AUDIO_TRACKS_MAX + FILE_CHAPTERS_MAX + FILE_SUBTITLES_MAX)

static_assert((int)FILE_LOSS_KINDS == (int)UPLOAD_LOSS_KINDS, "both number the kinds alike");
static_assert(FILE_AUDIO_TRACKS_MAX <= UPLOAD_TRACKS_MAX, "the fold accepts each track");

void contents_init(struct contents *c, const struct upload *upload, task_step_cb stored)
{
    *c =
        (struct contents){.upload = upload, .stored = stored, .noted_losses = upload->noted_losses};
    bytes_init(&c->cues, CUE_FILE_BYTES_MAX);
    for (unsigned kind = 0; kind < UPLOAD_LOSS_KINDS; kind++) {
        const struct upload_loss *loss = &upload->losses[kind];
        c->losses.of[kind] = (struct file_loss){loss->amount, loss->from_ms, loss->to_ms};
    }
}

void contents_close(struct contents *c)
{
    bytes_close(&c->cues);
}

static bool can_store(const struct task *t)
{
    return views_support(t->node->views, VIEW_LIFECYCLE, t->channel, UPLOAD_CONTENTS_RULES);
}

static void write_record(struct task *t, Weir__UploadMedia *m, task_step_cb next)
{
    m->id = t->id;
    m->epoch = t->epoch;
    task_write(t, VIEW_LIFECYCLE, t->channel, &m->base, next);
}

/* --- Until an upgrade is finalized --- */

static int note_losses(struct task *t, uint32_t kinds)
{
    struct contents *c = conversion_contents(t);
    struct loss_note note;
    if (can_store(t) || (kinds & ~c->noted_losses) == 0) {
        return 0;
    }
    c->noted_losses |= kinds;
    log_warn("upload_incomplete", "channel=%s upload=%016" PRIx64, t->channel, t->id);
    loss_note_init(&note, t->channel, t->id, kinds);
    task_write(t, VIEW_LIFECYCLE, t->channel, &note.record.base, c->stored);
    return 1;
}

int contents_note_loss(struct task *t, enum upload_loss_kind kind)
{
    return note_losses(t, 1U << kind);
}

static uint32_t kinds_of(const struct file_losses *losses)
{
    uint32_t kinds = 0;
    for (unsigned kind = 0; kind < UPLOAD_LOSS_KINDS; kind++) {
        kinds |= losses->of[kind].amount > 0 ? 1U << kind : 0;
    }
    return kinds;
}

/* Only those that the recording would have got after the finalization. */
static int note_dropped_tags(struct task *t, const struct wire_frame *f)
{
    const struct upload *u = conversion_contents(t)->upload;
    struct upload_metadata given;
    struct file_tags found;
    uint32_t kinds = 0;
    if (file_get_tags(f, &found) != 0) {
        return WEIR_EPROTO;
    }
    const bool prefers_tag =
        upload_metadata_parse(u->metadata, &given) && upload_metadata_prefers_tag(&given);
    if (prefers_tag && found.title[0] != '\0' && strcmp(found.title, u->title) != 0) {
        kinds |= 1U << LOSS_NOTE_TITLE;
    }
    if (found.date_ms != 0 && recording_date_valid(found.date_ms, u->created_ms)) {
        kinds |= 1U << LOSS_NOTE_DATE;
    }
    return note_losses(t, kinds);
}

static int note_dropped(struct task *t, const struct wire_frame *f)
{
    if (f->type == FILE_TAGS) {
        return note_dropped_tags(t, f);
    }
    if (f->type == FILE_CHAPTER) {
        return contents_note_loss(t, UPLOAD_LOSS_CHAPTERS);
    }
    return f->type == FILE_SUBTITLES ? contents_note_loss(t, UPLOAD_LOSS_SUBTITLE_TRACKS) : 0;
}

/* --- Tags, audio tracks and chapters --- */

static int take_tags(struct task *t, const struct wire_frame *f)
{
    const struct contents *c = conversion_contents(t);
    Weir__UploadMedia m = WEIR__UPLOAD_MEDIA__INIT;
    Weir__UploadTags tags = WEIR__UPLOAD_TAGS__INIT;
    char title[LIFECYCLE_TITLE_MAX + 1];
    struct file_tags found;
    if (file_get_tags(f, &found) != 0) {
        return WEIR_EPROTO;
    }
    tags.title = utf8_printable(title, sizeof(title), found.title, strlen(found.title));
    tags.date_ms = found.date_ms;
    m.tags = &tags;
    write_record(t, &m, c->stored);
    return 1;
}

static int take_audio_track(struct task *t, const struct wire_frame *f)
{
    struct contents *c = conversion_contents(t);
    Weir__UploadMedia m = WEIR__UPLOAD_MEDIA__INIT;
    Weir__UploadAudioTrack track = WEIR__UPLOAD_AUDIO_TRACK__INIT;
    char title[UPLOAD_TRACK_TITLE_MAX + 1];
    struct file_audio_track found;
    if (file_get_audio_track(f, &found) != 0) {
        return WEIR_EPROTO;
    }
    c->has_audio |= found.is_used;
    track.number = found.number;
    track.is_used = found.is_used;
    track.channels = found.channels;
    track.language = message_text(found.language);
    track.title = utf8_printable(title, sizeof(title), found.title, strlen(found.title));
    m.audio_track = &track;
    write_record(t, &m, c->stored);
    return 1;
}

static int take_chapter(struct task *t, const struct wire_frame *f)
{
    const struct contents *c = conversion_contents(t);
    Weir__UploadMedia m = WEIR__UPLOAD_MEDIA__INIT;
    Weir__Chapter chapter = WEIR__CHAPTER__INIT;
    char title[LIFECYCLE_TITLE_MAX + 1];
    struct file_chapter found;
    if (file_get_chapter(f, &found) != 0) {
        return WEIR_EPROTO;
    }
    chapter.at_ms = found.start_ms;
    chapter.title = utf8_printable(title, sizeof(title), found.title, strlen(found.title));
    m.chapter = &chapter;
    write_record(t, &m, c->stored);
    return 1;
}

/* --- Subtitles --- */

/* Follows the charge, and each piece. Refused subtitles are a loss, and the conversion goes on. */
static void write_next_piece(struct task *t)
{
    struct contents *c = conversion_contents(t);
    Weir__UploadMedia m = WEIR__UPLOAD_MEDIA__INIT;
    if (t->write_verdict == VERDICT_LIMIT || t->write_verdict == VERDICT_TOO_SHORT) {
        c->n_dropped_subtitles++;
        c->piece.more = false;
        t->write_verdict = VERDICT_OK;
    }
    if (t->write_verdict != VERDICT_OK || !c->piece.more) {
        c->stored(t);
        return;
    }
    Weir__CaptionTrack piece = c->piece;
    const size_t at = (size_t)c->piece.piece++ * CAPTION_PIECE_BYTES;
    assert(at < c->cues.len);
    piece.cues =
        (ProtobufCBinaryData){MIN(c->cues.len - at, CAPTION_PIECE_BYTES), c->cues.data + at};
    piece.more = c->piece.more = at + piece.cues.len < c->cues.len;
    m.captions = &piece;
    write_record(t, &m, write_next_piece);
}

/* They count against the same weekly allowance as files with captions. */
static int charge_subtitles(struct task *t, int64_t room_bytes)
{
    const struct contents *c = conversion_contents(t);
    struct account_channel channel;
    struct storage_subject subject;
    int rc = accounts_channel(t->node->views, t->channel, &channel);
    if (rc == 0) {
        rc = storage_subject_of(t->node->views, channel.owner, &subject);
    }
    if (rc != 0) {
        return rc;
    }
    if (!views_support(t->node->views, VIEW_ACCOUNTS, subject.text, RESERVATION_AMOUNT_RULES)) {
        return WEIR_EUNAVAILABLE; /* the upgrade is being finalized */
    }
    const int64_t bytes_max =
        storage_log_allowance(t->node, t->channel, storage_logged(t->node, &subject) + room_bytes);
    const Weir__Reservation m =
        storage_log_record(t->node, &subject, (int64_t)c->cues.len, bytes_max);
    task_write(t, VIEW_ACCOUNTS, m.subject, &m.base, write_next_piece);
    return 1;
}

static int take_subtitles(struct task *t, const struct wire_frame *f, int64_t room_bytes)
{
    struct contents *c = conversion_contents(t);
    struct file_subtitles found;
    if (file_get_subtitles(f, &found) != 0) {
        return WEIR_EPROTO;
    }
    text_copy(c->language, sizeof(c->language), found.language);
    bytes_reset(&c->cues);
    bytes_put(&c->cues, found.cues, found.len);
    weir__caption_track__init(&c->piece);
    c->piece.language = c->language;
    c->piece.upload = (uint64_t)t->epoch;
    c->piece.more = true;
    return bytes_error(&c->cues) != 0 ? bytes_error(&c->cues) : charge_subtitles(t, room_bytes);
}

int contents_take(struct task *t, const struct wire_frame *f, int64_t room_bytes)
{
    struct contents *c = conversion_contents(t);
    if (f->type == FILE_LOSSES) {
        c->has_unstored_losses = true;
        int rc = file_get_losses(f, &c->losses);
        return rc == 0 ? note_losses(t, kinds_of(&c->losses)) : rc;
    }
    if (++c->n_records > RECORDS_MAX) {
        return WEIR_EPROTO;
    }
    if (!can_store(t)) {
        return note_dropped(t, f);
    }
    switch (f->type) {
    case FILE_TAGS:
        return take_tags(t, f);
    case FILE_AUDIO_TRACK:
        return take_audio_track(t, f);
    case FILE_CHAPTER:
        return take_chapter(t, f);
    default:
        assert(f->type == FILE_SUBTITLES);
        return take_subtitles(t, f, room_bytes);
    }
}

/* --- Losses --- */

/* Fills c->loss_list, and returns its length. */
static size_t list_losses(struct contents *c, const struct file_losses *losses)
{
    size_t n = 0;
    for (unsigned kind = 0; kind < UPLOAD_LOSS_KINDS; kind++) {
        Weir__UploadLoss *m = &c->loss_messages[kind];
        weir__upload_loss__init(m);
        m->kind = kind;
        m->amount = losses->of[kind].amount;
        m->from_ms = losses->of[kind].start_ms;
        m->to_ms = losses->of[kind].end_ms;
        if (m->amount > 0) {
            c->loss_list[n++] = m;
        }
    }
    return n;
}

void contents_complete_part(struct task *t, Weir__UploadMedia *m)
{
    struct contents *c = conversion_contents(t);
    if (c->has_unstored_losses && can_store(t)) {
        m->n_losses = list_losses(c, &c->losses);
        m->losses = c->loss_list;
        c->has_unstored_losses = false;
    }
}

void contents_complete_end(struct task *t, Weir__UploadEnd *m)
{
    struct contents *c = conversion_contents(t);
    struct file_losses losses = c->losses;
    if (!can_store(t)) {
        return;
    }
    losses.of[FILE_LOSS_SUBTITLE_TRACKS].amount += c->n_dropped_subtitles;
    if (c->upload->audio_track != 0 &&
        c->has_audio) { /* the owner has decided against the others */
        losses.of[FILE_LOSS_AUDIO_TRACKS].amount = 0;
    }
    m->n_losses = list_losses(c, &losses);
    m->losses = c->loss_list;
}
