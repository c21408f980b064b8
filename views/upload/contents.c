/* The fold of what a file has beside its frames. Each run of a conversion repeats these records.
 * Details that came with the upload's creation win over them. */
#include <assert.h>

#include "views/captions/priv.h"
#include "views/recording/details.h"
#include "views/upload/loss_note.h"
#include "views/upload/priv.h"

/* 1: it is done, and has no warning. */
static int is_flawless(struct lifecycle_fold *f, const Weir__Upload *u)
{
    uint32_t noted = 0;
    if (u->state != UPLOAD_DONE || u->n_losses > 0 || u->reason[0] != '\0') {
        return 0;
    }
    const int rc = loss_notes_read(f->txn, f->name, u->created->id, &noted);
    return rc == 0 ? noted == 0 : rc;
}

/* Each new upload scans its channel's states. So the thousands that an import finishes in a day
 * move to another table. */
int upload_put(struct lifecycle_fold *f, const Weir__Upload *u)
{
    const struct table_key *state = KEY(upload_states, f->name, u->created->id);
    const int moves = fold_rules(f->txn) >= UPLOAD_DETAILS_RULES ? is_flawless(f, u) : 0;
    if (moves != 1) {
        return moves == 0 ? view_put(f->txn, state, &u->base) : moves;
    }
    const int rc = view_delete(f->txn, state);
    return rc == 0 ? view_put(f->txn, KEY(upload_results, f->name, u->created->id), &u->base) : rc;
}

bool upload_losses_valid(Weir__UploadLoss *const *losses, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (losses[i]->kind >= UPLOAD_LOSS_KINDS || losses[i]->amount == 0) {
            return false;
        }
    }
    return n <= UPLOAD_LOSS_KINDS;
}

bool upload_edit_valid(const struct lifecycle_fold *f, const Weir__RecordingEdit *edit)
{
    if (edit == NULL) {
        return true;
    }
    return recording_edit_valid(edit, f->record->append_ms) &&
           (edit->which & DETAIL_THUMBNAIL) == 0 &&
           recording_chapters_valid(edit->chapters, edit->n_chapters);
}

int upload_store_edit(struct lifecycle_fold *f, uint64_t id, const Weir__RecordingEdit *edit)
{
    if (edit == NULL) {
        return 0;
    }
    const size_t n_chapters = (edit->which & DETAIL_CHAPTERS) != 0 ? edit->n_chapters : 0;
    int rc = recording_store_details(f, id, edit);
    for (size_t i = 0; rc == 0 && i < n_chapters; i++) {
        rc = recording_put_chapter(f, id, edit->chapters[i]->at_ms, edit->chapters[i]->title, "");
    }
    return rc;
}

/* A date in the future comes from a camera whose clock was wrong. */
static int set_tags(struct lifecycle_fold *f, Weir__Upload *u, const Weir__UploadTags *tags)
{
    if (!text_valid_within(tags->title, LIFECYCLE_TITLE_MAX)) {
        return VERDICT_MALFORMED;
    }
    if (u->created->prefers_file_title && tags->title[0] != '\0') {
        u->created->title = tags->title;
    }
    int rc = upload_put(f, u);
    if (rc != 0 || (u->given & DETAIL_DATE) != 0 ||
        !recording_date_valid(tags->date_ms, f->record->append_ms)) {
        return rc;
    }
    return recording_set_date(f, u->created->id, tags->date_ms);
}

static int set_audio_track(struct lifecycle_fold *f, const Weir__Upload *u,
                           Weir__UploadAudioTrack *track)
{
    Weir__UploadAudioTrack *tracks[UPLOAD_TRACKS_MAX];
    Weir__Upload changed = *u;
    if (track->number == 0 || track->number > UPLOAD_TRACKS_MAX ||
        !text_valid_within(track->title, UPLOAD_TRACK_TITLE_MAX) ||
        (track->language[0] != '\0' && !cue_language_valid(track->language))) {
        return VERDICT_MALFORMED;
    }
    changed.audio_tracks = tracks;
    changed.n_audio_tracks = 0;
    for (size_t i = 0; i < u->n_audio_tracks; i++) {
        if (u->audio_tracks[i]->number != track->number) {
            tracks[changed.n_audio_tracks++] = u->audio_tracks[i];
        }
    }
    assert(changed.n_audio_tracks < UPLOAD_TRACKS_MAX);
    tracks[changed.n_audio_tracks++] = track;
    return upload_put(f, &changed);
}

static int add_chapter(struct lifecycle_fold *f, uint64_t id, const Weir__Chapter *chapter)
{
    if (chapter->at_ms < 0 || chapter->at_ms > RECORDING_MS_MAX ||
        !text_valid_within(chapter->title, LIFECYCLE_TITLE_MAX)) {
        return VERDICT_MALFORMED;
    }
    return recording_put_chapter(f, id, chapter->at_ms, chapter->title, "");
}

static int set_description_or_cover(struct lifecycle_fold *f, const Weir__Upload *u,
                                    const Weir__UploadMedia *m)
{
    Weir__RecordingDetails details = WEIR__RECORDING_DETAILS__INIT;
    Weir__RecordingEdit edit = WEIR__RECORDING_EDIT__INIT;
    details.description = m->description;
    details.image = m->cover;
    edit.details = &details;
    edit.which = m->cover != 0 ? DETAIL_THUMBNAIL : DETAIL_DESCRIPTION;
    if (fold_rules(f->txn) < UPLOAD_DETAILS_RULES ||
        !recording_edit_valid(&edit, f->record->append_ms)) {
        return VERDICT_MALFORMED;
    }
    return (u->given & edit.which) != 0 ? VERDICT_OK : recording_store_details(f, m->id, &edit);
}

int upload_fold_contents(struct lifecycle_fold *f, Weir__Upload *u, const Weir__UploadMedia *m)
{
    if (m->tags != NULL) {
        return set_tags(f, u, m->tags);
    }
    if (m->audio_track != NULL) {
        return set_audio_track(f, u, m->audio_track);
    }
    if (m->chapter != NULL) {
        return (u->given & DETAIL_CHAPTERS) != 0 ? VERDICT_OK : add_chapter(f, m->id, m->chapter);
    }
    if (m->description[0] != '\0' || m->cover != 0) {
        return set_description_or_cover(f, u, m);
    }
    return m->captions != NULL ? captions_fold_converted(f, m->id, m->captions) : VERDICT_MALFORMED;
}
