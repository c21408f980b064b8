#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "views/ladder/cache.h"
#include "views/upload/loss_note.h"
#include "views/upload/priv.h"

int upload_load(struct fold_txn *txn, const char *channel, uint64_t id, Weir__Upload **ret_upload)
{
    int rc = view_get(txn, KEY(upload_states, channel, id), ret_upload);
    if (rc == 0 && (*ret_upload)->created == NULL) {
        rc = view_get(txn, KEY(upload_results, channel, id), ret_upload);
    }
    return rc == 0 && (*ret_upload)->created == NULL ? WEIR_ENOTFOUND : rc;
}

static int unpack(const struct stored_key *kv, Weir__Upload **ret_upload)
{
    int rc = stored_message(kv, ret_upload);
    return rc == 0 && (*ret_upload)->created == NULL ? WEIR_ECORRUPT : rc;
}

static void describe_contents(const Weir__Upload *u, struct upload *ret)
{
    ret->file_id = u->created->original_id != 0 ? u->created->original_id : u->created->id;
    ret->audio_track = u->created->audio_track;
    ret->given = u->given;
    ret->pending = u->created->pending;
    ret->has_losses = u->n_losses > 0;
    ret->keeps_original = u->keeps_original;
    ret->has_dropped_original = u->has_dropped_original;
    for (size_t i = 0; i < u->n_losses; i++) {
        const Weir__UploadLoss *loss = u->losses[i];
        ret->losses[loss->kind] = (struct upload_loss){loss->amount, loss->from_ms, loss->to_ms};
    }
    ret->n_audio_tracks = (unsigned)u->n_audio_tracks;
    for (size_t i = 0; i < u->n_audio_tracks; i++) {
        const Weir__UploadAudioTrack *from = u->audio_tracks[i];
        struct upload_track *to = &ret->audio_tracks[i];
        *to = (struct upload_track){
            .number = from->number, .channels = from->channels, .is_used = from->is_used};
        text_copy(to->language, sizeof(to->language), from->language);
        text_copy(to->title, sizeof(to->title), from->title);
    }
}

static int describe(struct fold_txn *txn, const char *channel, const Weir__Upload *u,
                    struct upload *ret)
{
    Weir__Task *task = NULL;
    if (!upload_losses_valid(u->losses, u->n_losses) || u->n_audio_tracks > UPLOAD_TRACKS_MAX) {
        return WEIR_ECORRUPT;
    }
    int rc = task_get(txn, TASK_UPLOAD, channel, u->created->id, &task);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    *ret = (struct upload){.id = u->created->id,
                           .length = u->created->length,
                           .offset = u->offset,
                           .state = (enum upload_state)u->state,
                           .created_ms = u->created_ms,
                           .expires_ms = u->expires_ms,
                           .segment_ms = u->created->segment_ms,
                           .adapts_timing = u->created->adapts_timing,
                           .n_pieces = u->pieces,
                           .n_crashes = u->crashes,
                           .percent = u->state == UPLOAD_DONE ? 100 : task->percent};
    text_copy(ret->title, sizeof(ret->title), u->created->title);
    text_copy(ret->metadata, sizeof(ret->metadata), u->created->metadata);
    text_copy(ret->ladder, sizeof(ret->ladder), u->created->ladder);
    text_copy(ret->source, sizeof(ret->source), u->created->source);
    text_copy(ret->reason, sizeof(ret->reason), u->reason);
    text_copy(ret->message, sizeof(ret->message), u->message);
    describe_contents(u, ret);
    rc = loss_notes_read(txn, channel, ret->id, &ret->noted_losses);
    ret->has_losses |= ret->noted_losses != 0;
    return rc;
}

int upload_get(struct views *views, const char *channel, uint64_t id, struct upload *ret_upload)
{
    struct fold_txn *txn = NULL;
    Weir__Upload *u = NULL;
    int rc = lifecycle_read_begin(views, channel, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = upload_load(txn, channel, id, &u);
    if (rc == 0) {
        rc = describe(txn, channel, u, ret_upload);
    }
    views_read_end(txn);
    return rc;
}

/* --- Lists --- */

struct walk {
    upload_cb each;
    recording_name_cb unfinished;
    void *data;
};

static int visit(void *data, const struct stored_key *kv)
{
    const struct walk *w = data;
    const char *channel = stored_text(kv, "channel");
    Weir__Upload *u = NULL;
    struct upload upload;
    int rc = unpack(kv, &u);
    if (rc != 0) {
        return rc;
    }
    if (w->unfinished != NULL) {
        return u->state < UPLOAD_DONE ? w->unfinished(w->data, channel, u->created->id) : 0;
    }
    rc = describe(kv->txn, channel, u, &upload);
    return rc == 0 ? w->each(w->data, &upload) : rc;
}

int uploads_each(struct views *views, const char *channel, upload_cb cb, void *data)
{
    const struct view_range all = {.prefix = KEY(upload_states, channel)};
    return lifecycle_scan(views, all, visit, &(struct walk){.each = cb, .data = data});
}

int uploads_unfinished(struct views *views, uint32_t partition, recording_name_cb cb, void *data)
{
    const struct view_range all = {.prefix = KEY(upload_states)};
    struct walk w = {.unfinished = cb, .data = data};
    return views_scan_range(views, VIEW_LIFECYCLE, partition, all, visit, &w);
}

/* --- Pieces --- */

void upload_piece_name(const Weir__UploadPiece *piece, char ret_name[LIFECYCLE_OBJECT_MAX + 1])
{
    (void)snprintf(ret_name, LIFECYCLE_OBJECT_MAX + 1,
                   "%016" PRIx64 "/upload-%" PRIu32 "-%" PRIu64 ".bin", piece->id, piece->nonce,
                   piece->offset);
}

static int take_piece(void *data, const struct stored_key *kv)
{
    struct upload_piece *piece = data;
    piece->offset = (uint64_t)stored_number(kv, "offset");
    int rc = lifecycle_decode_object(kv->value, kv->value_len, &piece->object);
    return rc == 0 ? 1 : rc;
}

int upload_piece_at(struct views *views, const char *channel, uint64_t id, uint64_t offset,
                    struct upload_piece *ret_piece)
{
    const struct table_key *from = KEY(upload_pieces, channel, id, offset);
    const struct view_range range = {KEY_PREFIX(from, 2), from, .reverse = true};
    struct upload_piece piece = {0};
    int rc = lifecycle_scan(views, range, take_piece, &piece);
    if (rc < 0) {
        return rc;
    }
    if (offset - piece.offset >= piece.object.size) {
        return WEIR_ENOTFOUND;
    }
    *ret_piece = piece;
    return 0;
}

int upload_piece_has_lost(const struct recording *r, const char *file, int64_t offset)
{
    const struct table_key *from = KEY(upload_pieces, r->channel, r->id, offset);
    const struct view_range range = {KEY_PREFIX(from, 2), from, .reverse = true};
    struct upload_piece winner = {0};
    int rc = view_scan_range(r->txn, range, take_piece, &winner);
    if (rc < 0) {
        return rc;
    }
    const char *slash = strchr(winner.object.name, '/');
    return (uint64_t)offset - winner.offset < winner.object.size && slash != NULL &&
           strcmp(slash + 1, file) != 0;
}

int upload_piece_is_unused(const struct recording *r, const char *file, int64_t offset)
{
    int rc = view_find(r->txn, KEY(upload_pieces, r->channel, r->id, offset));
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 1 : rc;
    }
    return upload_piece_has_lost(r, file, offset);
}

/* --- Room --- */

int upload_original_bytes(const struct recording *r, int64_t *ret_bytes)
{
    Weir__Upload *u = NULL;
    *ret_bytes = 0;
    if (!lifecycle_is_upload(&r->broadcast)) {
        return 0;
    }
    int rc = upload_load(r->txn, r->channel, r->id, &u);
    if (rc == 0 && u->keeps_original) {
        *ret_bytes = (int64_t)u->created->length;
    }
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

static int count_open(void *data, const struct stored_key *kv)
{
    struct upload_room *room = data;
    Weir__Upload *u = NULL;
    int rc = unpack(kv, &u);
    if (rc == 0 && u->state < UPLOAD_DONE) {
        room->n_open++;
        room->reserved += u->created->length;
    } else if (rc == 0 && u->keeps_original && fold_rules(kv->txn) < UPLOAD_ALLOWANCE_RULES) {
        room->originals += u->created->length;
    }
    return rc;
}

int upload_count_open(struct fold_txn *txn, const char *channel, struct upload_room *room)
{
    return view_scan(txn, KEY(upload_states, channel), count_open, room);
}

static int subtract_recording(void *data, const struct stored_key *kv)
{
    struct upload_room *room = data;
    struct recording r;
    struct recording_sizes sizes = {0};
    int rc = recording_load(kv->txn, stored_text(kv, "channel"),
                            (uint64_t)stored_number(kv, "broadcast"), &r);
    if (rc == 0 && !recording_in_trash(&r) && !lifecycle_is_unfinished_upload(&r.broadcast) &&
        r.broadcast.origin != ORIGIN_RERUN) {
        rc = recording_sizes(&r, &sizes);
    }
    const int64_t bytes = sizes.own + (fold_rules(kv->txn) < LADDER_CACHE_RULES ? sizes.cached : 0);
    room->bytes -= MIN(room->bytes, (uint64_t)bytes);
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

static int measure(struct fold_txn *txn, const char *channel, uint32_t site_quota_mib,
                   struct upload_room *room)
{
    Weir__ChannelLimits limits;
    int rc = recording_limits_get(txn, channel, &limits);
    if (rc != 0) {
        return rc;
    }
    room->bytes = recording_limit_bytes(&limits, site_quota_mib);
    if (room->bytes == 0) {
        room->bytes = UINT64_MAX;
        return 0;
    }
    return view_scan(txn, KEY(broadcast_summaries, channel), subtract_recording, room);
}

int upload_room(struct views *views, const char *channel, uint32_t site_quota_mib,
                struct upload_room *ret_room)
{
    struct fold_txn *txn = NULL;
    *ret_room = (struct upload_room){0};
    int rc = lifecycle_read_begin(views, channel, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = measure(txn, channel, site_quota_mib, ret_room);
    if (rc == 0) {
        rc = upload_count_open(txn, channel, ret_room);
    }
    views_read_end(txn);
    return rc;
}

int upload_room_add_open(struct views *views, const char *channel, struct upload_room *room)
{
    const struct view_range all = {.prefix = KEY(upload_states, channel)};
    return lifecycle_scan(views, all, count_open, room);
}

enum verdict upload_room_check(const struct upload_room *room, uint64_t length)
{
    if (room->n_open >= UPLOADS_OPEN_MAX) {
        return VERDICT_RATE;
    }
    return room->reserved + room->originals + length > room->bytes ? VERDICT_LIMIT : VERDICT_OK;
}
