/* The fold of a whole track. Its pieces wait beside the old track, which the last one replaces. */
#include "views/captions/priv.h"

#define PIECES_MAX  ((CUE_FILE_BYTES_MAX / CAPTION_PIECE_BYTES) + 1)
#define UPLOAD_SIZE 8

static int drop_keys(const struct caption_track *track, const struct view_table *table)
{
    return view_delete_all(track->recording->txn, TRACK_KEY(*table, track));
}

/* --- Pieces --- */

struct assembly {
    const Weir__CaptionTrack *m;
    uint32_t n_pieces;
    struct bytes list;
};

static int add_piece(void *data, const struct stored_key *kv)
{
    struct assembly *a = data;
    if (a->n_pieces == a->m->piece || kv->value_len < UPLOAD_SIZE ||
        load_be64(kv->value) != a->m->upload) {
        return 1;
    }
    a->n_pieces++;
    bytes_put(&a->list, kv->value + UPLOAD_SIZE, kv->value_len - UPLOAD_SIZE);
    return 0;
}

/* VERDICT_FENCED: another upload or a cut has dropped the earlier pieces. */
static int assemble(const struct caption_track *track, struct assembly *a)
{
    int rc = view_scan(track->recording->txn, TRACK_KEY(caption_pieces, track), add_piece, a);
    if (rc < 0) {
        return rc;
    }
    bytes_put(&a->list, a->m->cues.data, a->m->cues.len);
    return a->n_pieces == a->m->piece ? bytes_error(&a->list) : VERDICT_FENCED;
}

static int keep_piece(const struct caption_track *track, const Weir__CaptionTrack *m)
{
    struct bytes b;
    int rc = m->piece == 0 ? drop_keys(track, &caption_pieces) : 0;
    if (rc != 0) {
        return rc;
    }
    bytes_init(&b, LIFECYCLE_VALUE_MAX);
    bytes_put_be64(&b, m->upload);
    bytes_put(&b, m->cues.data, m->cues.len);
    return view_put_bytes(track->recording->txn, TRACK_KEY(caption_pieces, track, m->piece), &b);
}

/* --- The track --- */

static int delete_track(struct caption_track *track)
{
    int rc = captions_forget_recent(track->recording, track->language);
    rc = rc == 0 ? drop_keys(track, &caption_tracks) : rc;
    rc = rc == 0 ? drop_keys(track, &caption_cues) : rc;
    rc = rc == 0 ? drop_keys(track, &caption_pieces) : rc;
    rc = rc == 0 ? drop_keys(track, &caption_heard) : rc;
    *track = (struct caption_track){.recording = track->recording, .language = track->language};
    return rc == 0 ? transcription_on_replace(track) : rc;
}

static int delete_if_only_automatic(struct caption_track *track)
{
    const bool has_human_work = track->is_authored || track->is_corrected || track->has_token_cues;
    return track->is_automatic && !has_human_work ? delete_track(track) : 0;
}

/* A file in "en" also replaces what was recognised as "en-gb". */
static int make_room(struct caption_track *track)
{
    struct recording *r = track->recording;
    int rc = delete_track(track);
    if (rc == 0) {
        rc = captions_each_matching(r, track->language, delete_if_only_automatic);
    }
    return rc == 0 ? transcription_on_file(r, track->language) : rc;
}

/* The next cue that has video. */
static bool take_kept(const struct recording *r, int64_t end_ms, struct cursor *list,
                      struct cue *ret_cue)
{
    while (cue_take(list, ret_cue) && ret_cue->start_ms < end_ms) {
        if (!captions_touch_cut(r, ret_cue)) {
            return true;
        }
    }
    return false;
}

static int replace_track(struct caption_track *track, struct cursor list)
{
    struct recording_span whole;
    struct cue cue;
    if (!cue_list_valid(list.data, list.len)) {
        return VERDICT_MALFORMED;
    }
    int rc = recording_whole(track->recording, &whole);
    if (rc != 0) {
        return recording_verdict(rc);
    }
    int64_t end_ms = whole.to.position_us / 1000;
    bool has_cue = take_kept(track->recording, end_ms, &list, &cue);
    if (!has_cue) {
        return VERDICT_TOO_SHORT;
    }
    rc = make_room(track);
    track->is_authored = true;
    while (rc == 0 && has_cue) {
        struct bytes minute;
        int64_t first_ms = cue.start_ms;
        bytes_init(&minute, CUE_MINUTE_BYTES_MAX);
        while (has_cue && cue.start_ms / CUE_MINUTE_MS == first_ms / CUE_MINUTE_MS) {
            cue_put(&minute, &cue);
            captions_count(track, &cue, 1);
            has_cue = take_kept(track->recording, end_ms, &list, &cue);
        }
        rc = captions_minute_write(track, first_ms, &minute);
    }
    return rc == 0 ? captions_track_save(track) : rc;
}

static int take_piece(struct lifecycle_fold *f, struct recording *r, const Weir__CaptionTrack *m)
{
    struct caption_track track;
    struct assembly a = {.m = m};
    int rc = captions_track_begin(r, m->language, &track);
    if (rc != 0) {
        return rc;
    }
    bytes_init(&a.list, (size_t)PIECES_MAX * CAPTION_PIECE_BYTES);
    rc = assemble(&track, &a);
    if (rc == 0 && m->more) {
        rc = keep_piece(&track, m);
    } else if (rc == 0) {
        rc = replace_track(&track, (struct cursor){.data = a.list.data, .len = a.list.len});
        f->detail = track.n_cues;
    }
    bytes_close(&a.list);
    return rc;
}

static bool is_valid(const Weir__CaptionTrack *m)
{
    return cue_language_valid(m->language) && m->piece < PIECES_MAX &&
           m->cues.len <= CAPTION_PIECE_BYTES && (m->cues.len > 0 || (!m->more && m->piece == 0));
}

int captions_fold_converted(struct lifecycle_fold *f, uint64_t id, const Weir__CaptionTrack *m)
{
    struct recording r;
    if (!is_valid(m) || m->cues.len == 0) {
        return VERDICT_MALFORMED;
    }
    int rc = recording_load(f->txn, f->name, id, &r);
    return rc == 0 ? take_piece(f, &r, m) : recording_verdict(rc);
}

int captions_fold_track(struct lifecycle_fold *f, const Weir__CaptionTrack *m)
{
    struct recording r;
    struct caption_track track;
    if (!is_valid(m)) {
        return VERDICT_MALFORMED;
    }
    int rc = recording_of_record(f, m->broadcast_id, &r);
    if (rc != 0) {
        return rc;
    }
    if (r.deleted || recording_in_trash(&r)) {
        return VERDICT_NOT_FOUND;
    }
    if (r.broadcast.ended_ms == 0) {
        return VERDICT_ORDER;
    }
    f->outcome->changed_track = f->outcome->changed_cues = !m->more;
    if (m->cues.len > 0) {
        return take_piece(f, &r, m);
    }
    rc = captions_track(&r, m->language, &track);
    if (rc == WEIR_ENOTFOUND) { /* it may be about to get its first cue */
        rc = transcription_find(&track, TRANSCRIPTION_OPEN);
    }
    return rc == 0 ? delete_track(&track) : recording_verdict(rc);
}
