#include <sys/param.h>

#include "views/recording/details.h"
#include "views/upload/priv.h"

#define SWEEP_PIECES 256 /* between searches for the files of failed requests */

static bool knows_contents(const struct lifecycle_fold *f)
{
    return fold_rules(f->txn) >= UPLOAD_CONTENTS_RULES;
}

/* Also ends any claim of its task: a piece overtakes an expiry that is under way. */
static int save(struct lifecycle_fold *f, Weir__Upload *u)
{
    Weir__Task task = WEIR__TASK__INIT;
    const bool expires = u->state != UPLOAD_CONVERTING && !u->keeps_original;
    u->expires_ms = expires ? f->record->append_ms + u->created->keep_ms : 0;
    task.channel = message_text(f->name);
    task.broadcast_id = u->created->id;
    task.due_ms = u->expires_ms;
    int rc = upload_put(f, u);
    if (rc != 0) {
        return rc;
    }
    return u->keeps_original ? task_delete(f->txn, TASK_UPLOAD, &task)
                             : task_put(f->txn, TASK_UPLOAD, &task);
}

int upload_forget(struct lifecycle_fold *f, uint64_t id)
{
    const Weir__Task task = {.channel = message_text(f->name), .broadcast_id = id};
    int rc = task_delete(f->txn, TASK_UPLOAD, &task);
    if (rc == 0 && fold_rules(f->txn) >= UPLOAD_DETAILS_RULES) {
        rc = view_delete(f->txn, KEY(upload_results, f->name, id));
    }
    return rc == 0 ? view_delete(f->txn, KEY(upload_states, f->name, id)) : rc;
}

static int load(struct lifecycle_fold *f, uint64_t id, Weir__Upload **ret_upload)
{
    f->outcome->broadcast = id;
    return recording_verdict(upload_load(f->txn, f->name, id, ret_upload));
}

/* VERDICT_FENCED: no node holds its task. */
static int read_epoch(struct lifecycle_fold *f, uint64_t id, int64_t *ret_epoch)
{
    Weir__Task *task = NULL;
    int rc = task_get(f->txn, TASK_UPLOAD, f->name, id, &task);
    if (rc != 0) {
        return recording_verdict(rc);
    }
    *ret_epoch = task->epoch;
    return task->epoch != 0 ? VERDICT_OK : VERDICT_FENCED;
}

/* --- Receiving --- */

static int check_creation(struct lifecycle_fold *f, const Weir__UploadCreate *m)
{
    struct upload_room room = {.bytes = m->room_bytes};
    struct recording known;
    if (m->id == 0 || m->length == 0 || m->length > UPLOAD_LENGTH_MAX || m->segment_ms == 0 ||
        !text_valid_within(m->title, LIFECYCLE_TITLE_MAX) ||
        !text_valid_within(m->metadata, UPLOAD_METADATA_MAX) ||
        !text_valid_within(m->ladder, UPLOAD_LADDER_MAX) || !upload_edit_valid(f, m->edit)) {
        return VERDICT_MALFORMED;
    }
    int rc = recording_load(f->txn, f->name, m->id, &known);
    if (rc != WEIR_ENOTFOUND) {
        return rc == 0 ? VERDICT_DUPLICATE : rc;
    }
    rc = upload_source_check(
        f, m); /* before the limits, so that a repeat always learns of the first */
    if (rc != VERDICT_OK) {
        return rc;
    }
    rc = upload_count_open(f->txn, f->name, &room);
    return rc == 0 ? (int)upload_room_check(&room, m->length) : rc;
}

static int check_original(struct lifecycle_fold *f, const Weir__UploadCreate *m)
{
    Weir__Upload *keeper = NULL;
    int rc = recording_verdict(upload_load(f->txn, f->name, m->original_id, &keeper));
    if (rc != VERDICT_OK) {
        return rc;
    }
    if (m->length != keeper->created->length || m->audio_track > UPLOAD_TRACKS_MAX) {
        return VERDICT_MALFORMED;
    }
    return keeper->keeps_original ? VERDICT_OK : VERDICT_NOT_FOUND;
}

static int add_broadcast(struct lifecycle_fold *f, uint64_t id)
{
    const struct lifecycle_broadcast b = {.id = id,
                                          .started_ms = f->record->append_ms,
                                          .since_ms = f->record->append_ms,
                                          .start_offset = f->record->offset,
                                          .reason = LIFECYCLE_REASON_UPLOAD};
    const struct table_key *order = KEY(broadcast_order, f->name, b.start_offset);
    int rc = lifecycle_put_broadcast(f->txn, f->name, &b);
    return rc == 0 ? view_put_number(f->txn, order, (int64_t)id) : rc;
}

/* Each piece rewrites the upload's state, so the details go to the recording's tables at once. */
static int move_details(struct lifecycle_fold *f, Weir__Upload *u)
{
    const Weir__RecordingEdit *edit = u->created->edit;
    u->created->edit = NULL;
    u->given = edit != NULL ? edit->which : 0;
    const int rc = upload_store_edit(f, u->created->id, edit);
    return rc == 0 ? upload_source_add(f, u->created) : rc;
}

int upload_fold_create(struct lifecycle_fold *f, const Weir__UploadCreate *m)
{
    Weir__Upload u = WEIR__UPLOAD__INIT;
    Weir__UploadCreate created = *m;
    if (fold_rules(f->txn) < UPLOAD_DETAILS_RULES) {
        created.edit = NULL;
        created.source = message_text("");
        created.pending = 0;
    }
    int rc = check_creation(f, &created);
    if (rc == VERDICT_OK && m->original_id != 0 && knows_contents(f)) {
        rc = check_original(f, m);
        u.offset = m->length;
        u.state = UPLOAD_CONVERTING;
    }
    if (rc != VERDICT_OK) {
        return rc;
    }
    f->outcome->broadcast = m->id;
    u.created = &created;
    u.created_ms = f->record->append_ms;
    rc = add_broadcast(f, m->id);
    if (rc == 0) {
        rc = move_details(f, &u);
    }
    return rc == 0 ? save(f, &u) : rc;
}

static int add_piece(struct lifecycle_fold *f, const Weir__UploadPiece *m)
{
    char name[LIFECYCLE_OBJECT_MAX + 1];
    struct lifecycle_object object;
    upload_piece_name(m, name);
    lifecycle_object_set(&object, name, m->size, m->crc32c, m->n_nodes, m->nodes);
    return lifecycle_put_object(f->txn, KEY(upload_pieces, f->name, m->id, m->offset), &object);
}

int upload_fold_piece(struct lifecycle_fold *f, const Weir__UploadPiece *m)
{
    Weir__Upload *u = NULL;
    if (m->size == 0 || m->size > UPLOAD_PIECE_MAX ||
        !lifecycle_nodes_valid(m->n_nodes, m->nodes)) {
        return VERDICT_MALFORMED;
    }
    int rc = load(f, m->id, &u);
    if (rc != VERDICT_OK) {
        return rc;
    }
    if (m->offset != u->offset) {
        return VERDICT_ORDER;
    }
    if (m->size > u->created->length - u->offset || u->pieces == UPLOAD_PIECES_MAX) {
        return VERDICT_LIMIT;
    }
    if (u->state != UPLOAD_RECEIVING) {
        return VERDICT_ORDER;
    }
    u->offset += m->size;
    u->pieces++;
    if (u->offset == u->created->length) {
        u->state = UPLOAD_CONVERTING;
    }
    f->outcome->discards = u->pieces % SWEEP_PIECES == 0;
    rc = add_piece(f, m);
    return rc == 0 ? save(f, u) : rc;
}

/* --- Converting --- */

static int add_media(struct lifecycle_fold *f, const Weir__UploadMedia *m, int64_t epoch)
{
    struct lifecycle_channel state;
    struct lifecycle_fold inner = *f;
    inner.channel = &state;
    int rc = lifecycle_channel_read(f->txn, f->name, m->id, &state);
    if (rc == 0) {
        state.worker_epoch = epoch;
        rc = lifecycle_fold_media(&inner, m);
    }
    lifecycle_channel_close(&state);
    f->outcome->has_rendition = false;
    return rc;
}

int upload_fold_media(struct lifecycle_fold *f, const Weir__UploadMedia *m)
{
    Weir__Upload *u = NULL;
    int64_t epoch = 0;
    int rc = load(f, m->id, &u);
    if (rc != VERDICT_OK) {
        return rc;
    }
    if (u->state != UPLOAD_CONVERTING) {
        return VERDICT_ORDER;
    }
    rc = read_epoch(f, m->id, &epoch);
    if (rc != VERDICT_OK) {
        return rc;
    }
    if (!knows_contents(f)) {
        return add_media(f, m, epoch);
    }
    if (m->epoch != 0) {
        return m->epoch == epoch ? upload_fold_contents(f, u, m) : VERDICT_FENCED;
    }
    if (!upload_losses_valid(m->losses, m->n_losses)) {
        return VERDICT_MALFORMED;
    }
    rc = add_media(f, m, epoch);
    if (rc != VERDICT_OK || m->n_losses == 0) {
        return rc;
    }
    u->losses = m->losses;
    u->n_losses = m->n_losses;
    return upload_put(f, u);
}

/* The nodes erase the files. With a version, they also check that after each start, and backups
 * notice the change. */
static int discard_unused_files(struct lifecycle_fold *f, struct recording *r)
{
    r->version = f->record->offset;
    f->outcome->discards = true;
    return recording_save(r);
}

static int end_broadcast(struct lifecycle_fold *f, uint64_t id)
{
    struct recording r;
    struct recording_span whole;
    int rc = recording_load(f->txn, f->name, id, &r);
    if (rc == 0) {
        rc = recording_whole(&r, &whole);
    }
    if (rc != 0) {
        return recording_verdict(rc);
    }
    r.broadcast.duration_us = whole.to.position_us;
    r.broadcast.ended_ms = MAX(f->record->append_ms, r.broadcast.started_ms + 1);
    rc = lifecycle_put_broadcast(f->txn, f->name, &r.broadcast);
    return rc == 0 ? discard_unused_files(f, &r) : rc;
}

static int finish(struct lifecycle_fold *f, Weir__Upload *u, const Weir__UploadEnd *m)
{
    Weir__BroadcastInfo info = WEIR__BROADCAST_INFO__INIT;
    info.broadcast_id = u->created->id;
    info.title = u->created->title;
    int rc = end_broadcast(f, u->created->id);
    if (rc != VERDICT_OK) {
        return rc;
    }
    rc = lifecycle_store_info(f, &info, u->created_ms);
    if (rc == VERDICT_OK && (u->given & DETAIL_CHAPTERS) != 0) {
        rc = recording_drop_late_chapters(f, u->created->id);
    }
    if (rc != VERDICT_OK) {
        return rc;
    }
    u->state = UPLOAD_DONE;
    const bool needs_original = u->n_losses > 0 && u->pieces > 0;
    u->has_dropped_original =
        needs_original && m->drops_original && fold_rules(f->txn) >= UPLOAD_ALLOWANCE_RULES;
    u->keeps_original = needs_original && !u->has_dropped_original;
    if (!u->keeps_original) {
        rc = view_delete_all(f->txn, KEY(upload_pieces, f->name, u->created->id));
    }
    return rc == 0 ? save(f, u) : rc;
}

/* --- Ends --- */

/* The upload still names its losses, until it expires. */
static int drop_original(struct lifecycle_fold *f, Weir__Upload *u)
{
    struct recording r;
    if (!u->keeps_original) {
        return 0;
    }
    int rc = recording_load(f->txn, f->name, u->created->id, &r);
    if (rc != 0) {
        return rc;
    }
    rc = view_delete_all(f->txn, KEY(upload_pieces, f->name, r.id));
    if (rc != 0) {
        return rc;
    }
    u->keeps_original = false;
    rc = discard_unused_files(f, &r);
    return rc == 0 ? save(f, u) : rc;
}

int upload_on_cut(struct lifecycle_fold *f, uint64_t id)
{
    Weir__Upload *u = NULL;
    int rc = upload_load(f->txn, f->name, id, &u);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    return drop_original(f, u);
}

static int request_audience_removal(struct lifecycle_fold *f, uint64_t id)
{
    Weir__Task task = WEIR__TASK__INIT;
    task.channel = message_text(f->name);
    task.broadcast_id = id;
    task.erases = true;
    return task_put(f->txn, TASK_UPLOAD, &task);
}

static int discard(struct lifecycle_fold *f, const Weir__Upload *u)
{
    Weir__BroadcastDelete deletion = WEIR__BROADCAST_DELETE__INIT;
    deletion.broadcast_id = u->created->id;
    if (u->state == UPLOAD_DONE) {
        return upload_forget(f, u->created->id);
    }
    int rc = u->state == UPLOAD_REFUSED ? upload_forget(f, u->created->id)
                                        : lifecycle_fold_delete(f, &deletion);
    f->outcome->removed = false; /* no viewer has seen it */
    return rc == 0 ? request_audience_removal(f, u->created->id) : rc;
}

static int count_crash(struct lifecycle_fold *f, Weir__Upload *u)
{
    f->outcome->changes_no_video = true;
    u->crashes++;
    return upload_put(f, u);
}

struct refusals {
    unsigned n;
    uint64_t oldest_id;
    int64_t oldest_ms;
};

static int count_refusal(void *data, const struct stored_key *kv)
{
    struct refusals *r = data;
    Weir__Upload *u = NULL;
    const int rc = stored_message(kv, &u);
    if (rc != 0 || u->state != UPLOAD_REFUSED) {
        return rc;
    }
    if (r->n++ == 0 || u->expires_ms < r->oldest_ms) {
        r->oldest_id = (uint64_t)stored_number(kv, "broadcast");
        r->oldest_ms = u->expires_ms;
    }
    return 0;
}

/* A refused file costs its sender nothing, but each later upload would scan its state. */
static int make_room_for_refusal(struct lifecycle_fold *f)
{
    struct refusals r = {0};
    if (fold_rules(f->txn) < UPLOAD_DETAILS_RULES) {
        return 0;
    }
    int rc = view_scan(f->txn, KEY(upload_states, f->name), count_refusal, &r);
    if (rc != 0 || r.n < UPLOADS_REFUSED_MAX) {
        return rc;
    }
    rc = upload_forget(f, r.oldest_id);
    return rc == 0 ? request_audience_removal(f, r.oldest_id) : rc;
}

static int refuse(struct lifecycle_fold *f, Weir__Upload *u, const Weir__UploadEnd *m)
{
    int rc = make_room_for_refusal(f);
    if (rc == 0) {
        rc = discard(f, u);
    }
    u->state = UPLOAD_REFUSED;
    u->reason = m->reason;
    u->message = m->message;
    return rc == 0 ? save(f, u) : rc;
}

static bool is_valid_end(const struct lifecycle_fold *f, const Weir__UploadEnd *m)
{
    if (!text_valid_within(m->reason, UPLOAD_REASON_MAX) ||
        !text_valid_within(m->message, UPLOAD_MESSAGE_MAX)) {
        return false;
    }
    if (!knows_contents(f)) {
        return m->how <= UPLOAD_CRASHED;
    }
    return m->how <= UPLOAD_ORIGINAL_LOST && upload_losses_valid(m->losses, m->n_losses);
}

static int end_by_task(struct lifecycle_fold *f, Weir__Upload *u, const Weir__UploadEnd *m)
{
    int64_t epoch = 0;
    int rc = read_epoch(f, m->id, &epoch);
    if (rc != VERDICT_OK) {
        return rc;
    }
    if (m->epoch != epoch) {
        return VERDICT_FENCED;
    }
    if ((m->how == UPLOAD_EXPIRED) == (u->state == UPLOAD_CONVERTING) || u->keeps_original) {
        return VERDICT_ORDER;
    }
    if (m->how == UPLOAD_EXPIRED) {
        return discard(f, u);
    }
    if (m->how == UPLOAD_CRASHED) {
        return count_crash(f, u);
    }
    if (knows_contents(f)) { /* a converted file can have a warning */
        u->reason = m->reason;
        u->message = m->message;
        u->losses = m->losses;
        u->n_losses = m->n_losses;
    }
    return m->how == UPLOAD_CONVERTED ? finish(f, u, m) : refuse(f, u, m);
}

int upload_fold_end(struct lifecycle_fold *f, const Weir__UploadEnd *m)
{
    Weir__Upload *u = NULL;
    if (!is_valid_end(f, m)) {
        return VERDICT_MALFORMED;
    }
    int rc = load(f, m->id, &u);
    if (rc != VERDICT_OK) {
        return rc;
    }
    switch (m->how) {
    case UPLOAD_CANCELLED:
        rc = drop_original(f, u);
        return rc == 0 ? discard(f, u) : rc;
    case UPLOAD_UNSUPPORTED:
        return u->state == UPLOAD_RECEIVING ? refuse(f, u, m) : VERDICT_ORDER;
    case UPLOAD_ORIGINAL_LOST:
        return drop_original(f, u);
    default:
        return end_by_task(f, u, m);
    }
}
