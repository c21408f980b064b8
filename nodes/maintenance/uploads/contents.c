#include "nodes/maintenance/uploads/contents.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/crc32c.h"
#include "base/logging.h"
#include "base/text/utf8.h"
#include "nodes/services/video/thumbnail.h"
#include "nodes/site/budget/storage.h"
#include "proto/messages.h"
#include "views/accounts/accounts.h"
#include "views/captions/captions.h"
#include "views/limits/reservations.h"
#include "views/recording/details.h"
#include "views/text.h"
#include "views/upload/loss_note.h"
#include "views/upload/metadata.h"

#define FREE_TEXT_BYTES 1024 /* as in a request */
#define RECORDS_MAX     (3 + FILE_AUDIO_TRACKS_MAX + FILE_CHAPTERS_MAX + FILE_SUBTITLES_MAX)

static_assert((int)FILE_LOSS_KINDS == (int)UPLOAD_LOSS_KINDS, "both number the kinds alike");
static_assert(FILE_AUDIO_TRACKS_MAX <= UPLOAD_TRACKS_MAX, "the fold accepts each track");
static_assert(FILE_DESCRIPTION_POINTS <= DETAILS_DESCRIPTION_POINTS, "an editor can save it again");

void contents_init(struct contents *c, struct task *t, const struct upload *upload)
{
    *c = (struct contents){.task = t, .upload = upload, .noted_losses = upload->noted_losses};
    for (unsigned kind = 0; kind < UPLOAD_LOSS_KINDS; kind++) {
        const struct upload_loss *loss = &upload->losses[kind];
        c->losses.of[kind] = (struct file_loss){loss->amount, loss->from_ms, loss->to_ms};
    }
}

static bool can_store(const struct task *t)
{
    return views_support(t->node->views, VIEW_LIFECYCLE, t->channel, UPLOAD_CONTENTS_RULES);
}

static int write_record(struct task *t, enum view_topic topic, const char *name,
                        const ProtobufCMessage *message)
{
    const int rc = task_write(t, topic, name, message);
    return rc != 0 ? rc : CONTENTS_WRITTEN;
}

static int write_media(struct task *t, Weir__UploadMedia *m)
{
    m->id = t->id;
    m->epoch = t->epoch;
    return write_record(t, VIEW_LIFECYCLE, t->channel, &m->base);
}

/* Against the same weekly allowance as uploaded images and files with captions. */
static int charge_log(struct task *t, size_t n_bytes, int64_t room_bytes)
{
    struct account_channel channel;
    struct storage_subject subject;
    int rc = accounts_channel(t->node->views, t->channel, &channel);
    if (rc != 0) {
        return rc;
    }
    rc = storage_subject_of(t->node->views, channel.owner, &subject);
    if (rc != 0) {
        return rc;
    }
    if (!views_support(t->node->views, VIEW_ACCOUNTS, subject.text, RESERVATION_AMOUNT_RULES)) {
        return WEIR_EUNAVAILABLE; /* the upgrade is being finalized */
    }
    const int64_t bytes_max =
        storage_log_allowance(t->node, t->channel, storage_logged(t->node, &subject) + room_bytes);
    const Weir__Reservation m = storage_log_record(t->node, &subject, (int64_t)n_bytes, bytes_max);
    return write_record(t, VIEW_ACCOUNTS, m.subject, &m.base);
}

/* --- Until an upgrade is finalized --- */

static int write_note(struct contents *c, uint32_t kinds)
{
    struct task *t = c->task;
    struct loss_note note;
    if ((kinds & ~c->noted_losses) == 0) {
        return 0;
    }
    c->noted_losses |= kinds;
    log_warn("upload_incomplete", "channel=%s upload=%016" PRIx64, t->channel, t->id);
    loss_note_init(&note, t->channel, t->id, kinds);
    return write_record(t, VIEW_LIFECYCLE, t->channel, &note.record.base);
}

static int note_losses(struct contents *c, uint32_t kinds)
{
    return can_store(c->task) ? 0 : write_note(c, kinds);
}

int contents_note_loss(struct contents *c, enum upload_loss_kind kind)
{
    return note_losses(c, 1U << kind);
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
static int note_dropped_tags(struct contents *c, const struct wire_frame *f)
{
    const struct upload *u = c->upload;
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
    return note_losses(c, kinds);
}

static int note_dropped(struct contents *c, const struct wire_frame *f)
{
    if (f->type == FILE_TAGS) {
        return note_dropped_tags(c, f);
    }
    if (f->type == FILE_CHAPTER) {
        return contents_note_loss(c, UPLOAD_LOSS_CHAPTERS);
    }
    return f->type == FILE_SUBTITLES ? contents_note_loss(c, UPLOAD_LOSS_SUBTITLE_TRACKS) : 0;
}

/* --- Tags, audio tracks and chapters --- */

static int take_tags(const struct contents *c, const struct wire_frame *f)
{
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
    return write_media(c->task, &m);
}

static int take_audio_track(struct contents *c, const struct wire_frame *f)
{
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
    return write_media(c->task, &m);
}

static int take_chapter(const struct contents *c, const struct wire_frame *f)
{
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
    return write_media(c->task, &m);
}

/* --- The description and the cover --- */

static bool can_store_details(const struct task *t)
{
    return views_support(t->node->views, VIEW_LIFECYCLE, t->channel, UPLOAD_DETAILS_RULES);
}

/* Without room in the allowance, the conversion goes on. */
static int note_refusal(struct contents *c, unsigned kind)
{
    c->task->write_verdict = VERDICT_OK;
    return write_note(c, 1U << kind);
}

static int take_description(struct contents *c, const struct wire_frame *f, int64_t room_bytes)
{
    Weir__UploadMedia m = WEIR__UPLOAD_MEDIA__INIT;
    const char *text = NULL;
    if (file_get_description(f, &text) != 0) {
        return WEIR_EPROTO;
    }
    if ((c->upload->given & DETAIL_DESCRIPTION) != 0) {
        return 0;
    }
    if (strlen(text) > FREE_TEXT_BYTES) {
        const int rc = charge_log(c->task, strlen(text), room_bytes);
        if (rc != CONTENTS_WRITTEN) {
            return rc;
        }
        if (c->task->write_verdict != VERDICT_OK) {
            return note_refusal(c, LOSS_NOTE_DESCRIPTION);
        }
    }
    m.description = message_text(text);
    return write_media(c->task, &m);
}

/* As for an uploaded thumbnail, the details name the image before it is stored. So the end of the
 * broadcast erases it. */
static int write_cover(struct contents *c, const struct bytes *webp, int64_t room_bytes)
{
    struct task *t = c->task;
    Weir__UploadMedia m = WEIR__UPLOAD_MEDIA__INIT;
    Weir__PrivateArtwork image = WEIR__PRIVATE_ARTWORK__INIT;
    char name[PRIVATE_NAME_MAX + 1];
    int rc = charge_log(t, webp->len, room_bytes);
    if (rc != CONTENTS_WRITTEN) {
        return rc;
    }
    if (t->write_verdict != VERDICT_OK) {
        return note_refusal(c, LOSS_NOTE_COVER);
    }
    m.cover = crc32c(0, webp->data, webp->len) | 1;
    rc = write_media(t, &m);
    if (rc != CONTENTS_WRITTEN || t->write_verdict != VERDICT_OK) {
        return rc;
    }
    thumbnail_image_name(t->channel, t->id, name);
    image.webp = (ProtobufCBinaryData){webp->len, webp->data};
    image.version = m.cover;
    return write_record(t, VIEW_PRIVATE, name, &image.base);
}

static int take_cover(struct contents *c, const struct wire_frame *f, int64_t room_bytes)
{
    struct bytes webp;
    if (file_check_cover(f) != 0) {
        return WEIR_EPROTO;
    }
    if ((c->upload->pending & 1U << IMPORT_THUMBNAIL) != 0) {
        return 0; /* the allowance would pay for two images */
    }
    bytes_init(&webp, f->len);
    bytes_put(&webp, f->payload, f->len);
    const int rc = bytes_error(&webp) != 0 ? bytes_error(&webp) : write_cover(c, &webp, room_bytes);
    bytes_close(&webp);
    return rc;
}

/* --- Subtitles --- */

/* Stops at the first record that is refused. */
static int write_subtitles(struct task *t, char *language, const struct bytes *cues,
                           int64_t room_bytes)
{
    Weir__UploadMedia m = WEIR__UPLOAD_MEDIA__INIT;
    Weir__CaptionTrack piece = WEIR__CAPTION_TRACK__INIT;
    m.captions = &piece;
    piece.language = language;
    piece.upload = (uint64_t)t->epoch;
    piece.more = true;
    int rc = charge_log(t, cues->len, room_bytes);
    for (; rc == CONTENTS_WRITTEN && t->write_verdict == VERDICT_OK && piece.more; piece.piece++) {
        const size_t at = (size_t)piece.piece * CAPTION_PIECE_BYTES;
        assert(at < cues->len);
        piece.cues =
            (ProtobufCBinaryData){MIN(cues->len - at, CAPTION_PIECE_BYTES), cues->data + at};
        piece.more = at + piece.cues.len < cues->len;
        rc = write_media(t, &m);
    }
    return rc;
}

/* Refused subtitles are a loss, and the conversion goes on. */
static int take_subtitles(struct contents *c, const struct wire_frame *f, int64_t room_bytes)
{
    struct task *t = c->task;
    struct file_subtitles found;
    char language[CUE_LANGUAGE_MAX + 1];
    struct bytes cues;
    if (file_get_subtitles(f, &found) != 0) {
        return WEIR_EPROTO;
    }
    text_copy(language, sizeof(language), found.language);
    bytes_init(&cues, CUE_FILE_BYTES_MAX);
    bytes_put(&cues, found.cues, found.len);
    const int rc = bytes_error(&cues) != 0 ? bytes_error(&cues)
                                           : write_subtitles(t, language, &cues, room_bytes);
    bytes_close(&cues);
    if (rc == CONTENTS_WRITTEN &&
        (t->write_verdict == VERDICT_LIMIT || t->write_verdict == VERDICT_TOO_SHORT)) {
        c->n_dropped_subtitles++;
        t->write_verdict = VERDICT_OK;
    }
    return rc;
}

int contents_take(struct contents *c, const struct wire_frame *f, int64_t room_bytes)
{
    if (f->type == FILE_LOSSES) {
        c->has_unstored_losses = true;
        int rc = file_get_losses(f, &c->losses);
        return rc == 0 ? note_losses(c, kinds_of(&c->losses)) : rc;
    }
    if (++c->n_records > RECORDS_MAX) {
        return WEIR_EPROTO;
    }
    if ((f->type == FILE_DESCRIPTION || f->type == FILE_COVER) && !can_store_details(c->task)) {
        return write_note(c,
                          1U << (f->type == FILE_COVER ? LOSS_NOTE_COVER : LOSS_NOTE_DESCRIPTION));
    }
    if (!can_store(c->task)) {
        return note_dropped(c, f);
    }
    switch (f->type) {
    case FILE_TAGS:
        return take_tags(c, f);
    case FILE_AUDIO_TRACK:
        return take_audio_track(c, f);
    case FILE_CHAPTER:
        return take_chapter(c, f);
    case FILE_DESCRIPTION:
        return take_description(c, f, room_bytes);
    case FILE_COVER:
        return take_cover(c, f, room_bytes);
    default:
        assert(f->type == FILE_SUBTITLES);
        return take_subtitles(c, f, room_bytes);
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

void contents_complete_part(struct contents *c, Weir__UploadMedia *m)
{
    if (c->has_unstored_losses && can_store(c->task)) {
        m->n_losses = list_losses(c, &c->losses);
        m->losses = c->loss_list;
        c->has_unstored_losses = false;
    }
}

void contents_complete_end(struct contents *c, Weir__UploadEnd *m)
{
    struct file_losses losses = c->losses;
    if (!can_store(c->task)) {
        return;
    }
    losses.of[FILE_LOSS_SUBTITLE_TRACKS].amount += c->n_dropped_subtitles;
    if ((c->upload->given & DETAIL_CHAPTERS) != 0) {
        losses.of[FILE_LOSS_CHAPTERS].amount = 0;
    }
    if (c->upload->audio_track != 0 &&
        c->has_audio) { /* the owner has decided against the others */
        losses.of[FILE_LOSS_AUDIO_TRACKS].amount = 0;
    }
    m->n_losses = list_losses(c, &losses);
    m->losses = c->loss_list;
}
