/* The fold of what a file has beside its frames. Each run of a conversion repeats these records. */
#include <assert.h>

#include "views/captions/priv.h"
#include "views/recording/details.h"
#include "views/upload/priv.h"

int upload_put(struct lifecycle_fold *f, const Weir__Upload *u)
{
    return view_put(f->txn, KEY(upload_states, f->name, u->created->id), &u->base);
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
    if (rc != 0 || !recording_date_valid(tags->date_ms, f->record->append_ms)) {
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

int upload_fold_contents(struct lifecycle_fold *f, Weir__Upload *u, const Weir__UploadMedia *m)
{
    if (m->tags != NULL) {
        return set_tags(f, u, m->tags);
    }
    if (m->audio_track != NULL) {
        return set_audio_track(f, u, m->audio_track);
    }
    if (m->chapter != NULL) {
        return add_chapter(f, m->id, m->chapter);
    }
    return m->captions != NULL ? captions_fold_converted(f, m->id, m->captions) : VERDICT_MALFORMED;
}
