/* The fold of the topic `lifecycle`. Its decisions use the live channels in memory, which can be
 * reloaded from the store at any offset. Each change goes to memory and to the store together.
 * Rules: lifecycle.h. */
#include "views/lifecycle/lifecycle.h"

#include <stdlib.h>
#include <string.h>

#include "proto/lifecycle.pb-c.h"
#include "views/captions/priv.h"
#include "views/follows/priv.h"
#include "views/idempotency/attempts.h"
#include "views/ladder/priv.h"
#include "views/limits/reservations.h"
#include "views/origin/priv.h"
#include "views/positions/positions.h"
#include "views/recording/collections.h"
#include "views/recording/details.h"
#include "views/recording/priv.h"
#include "views/schedule/priv.h"
#include "views/stage/priv.h"
#include "views/statistics/priv.h"
#include "views/text.h"
#include "views/upload/priv.h"

/* A split finds the partition of the places by their subject. */
static int fold_reservation(struct lifecycle_fold *f, const Weir__Reservation *m)
{
    if (strcmp(m->subject, f->name) != 0) {
        return VERDICT_MALFORMED;
    }
    return reservation_fold(f->txn, VIEW_LIFECYCLE, m, f->record->append_ms, &f->detail);
}

#define RECORD_BODY(name) WEIR__LIFECYCLE_RECORD__BODY_##name
#define RECORDS(X)                                                                                 \
    X(SESSION_CLAIM, 1, lifecycle_fold_claim, RESTORE_SPECIAL, EVENT_OWN, VIDEO_LIVE)              \
    X(TRANSCODE_ASSIGN, 1, lifecycle_fold_assign, RESTORE_UNDO, EVENT_NONE, VIDEO_LIVE)            \
    X(RENDITION_START, 1, lifecycle_fold_start, RESTORE_UNDO, EVENT_OWN, VIDEO_LIVE)               \
    X(PART_COMMITTED, 1, lifecycle_fold_part, RESTORE_UNDO, EVENT_NONE, VIDEO_LIVE)                \
    X(BROADCAST_END, 1, lifecycle_fold_end, RESTORE_SPECIAL, EVENT_OWN, VIDEO_LIVE)                \
    X(THUMBNAIL, 1, lifecycle_fold_thumbnail, RESTORE_UNDO, EVENT_NONE, VIDEO_LIVE)                \
    X(BROADCAST_DIVIDE, 10, lifecycle_fold_divide, RESTORE_UNDO, EVENT_OWN, VIDEO_LIVE)            \
    X(JOURNAL_OPEN, 15, lifecycle_fold_journal_open, RESTORE_UNDO, EVENT_NONE, VIDEO_LIVE)         \
    X(JOURNAL_CLOSE, 15, lifecycle_fold_journal_close, RESTORE_SPECIAL, EVENT_NONE, VIDEO_LIVE)    \
    X(PENDING_END, 16, pending_fold_end, RESTORE_UNDO, EVENT_NONE, VIDEO_ANY)                      \
    X(BROADCAST_DELETE, 2, lifecycle_fold_delete, RESTORE_SPECIAL, EVENT_OWN, VIDEO_ANY)           \
    X(BROADCAST_INFO, 3, lifecycle_fold_info, RESTORE_SPECIAL, EVENT_OWN, VIDEO_ANY)               \
    X(BROADCAST_EVENT, 15, event_link_fold, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)                  \
    X(STATISTICS_ERASE, 10, statistics_fold_erase, RESTORE_SPECIAL, EVENT_NONE, VIDEO_ANY)         \
    X(BROADCAST_PLAYBACK, 10, statistics_fold_playback, RESTORE_UNDO, EVENT_NONE, VIDEO_ANY)       \
    X(BROADCAST_CUT, 7, recording_fold_cut, RESTORE_KEEP, EVENT_OWN, VIDEO_ANY)                    \
    X(CLIP_CREATE, 7, recording_fold_clip, RESTORE_UNDO, EVENT_OWN, VIDEO_ANY)                     \
    X(CLIP_DELETE, 7, recording_fold_clip_delete, RESTORE_SPECIAL, EVENT_OWN, VIDEO_ANY)           \
    X(CHANNEL_LIMITS, 7, recording_fold_limits, RESTORE_UNDO, EVENT_NONE, VIDEO_ANY)               \
    X(TASK_STEP, 7, task_fold, RESTORE_SPECIAL, EVENT_NONE, VIDEO_ANY)                             \
    X(RECORDING_RESTORE, 9, recording_fold_restore, RESTORE_KEEP, EVENT_NONE, VIDEO_ANY)           \
    X(BROADCAST_TRASH, 9, recording_fold_trash, RESTORE_SPECIAL, EVENT_OWN, VIDEO_ANY)             \
    X(RERUN_CUE, 15, origins_fold_cue, RESTORE_UNDO, EVENT_NONE, VIDEO_LIVE)                       \
    X(COPIES_CUT, 15, copies_fold_cut, RESTORE_SPECIAL, EVENT_NONE, VIDEO_ANY)                     \
    X(CHAPTER_DELETE, 15, recording_fold_chapter_delete, RESTORE_SPECIAL, EVENT_NONE, VIDEO_ANY)   \
    X(LADDER_MEDIA, 15, ladder_fold_media, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)                   \
    X(LADDER_END, 15, ladder_fold_end, RESTORE_UNDO, EVENT_NONE, VIDEO_ANY)                        \
    X(LADDER_USE, 16, ladder_fold_use, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)                       \
    X(LADDER_EVICT, 16, ladder_fold_evict, RESTORE_UNDO, EVENT_NONE, VIDEO_ANY)                    \
    X(RECORDING_EDIT, 15, recording_fold_edit, RESTORE_SPECIAL, EVENT_NONE, VIDEO_ANY)             \
    X(RECORDING_VIEWS, 15, recording_fold_views, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)             \
    X(COLLECTION_EDIT, 15, collection_fold_edit, RESTORE_SPECIAL, EVENT_NONE, VIDEO_NONE)          \
    X(COLLECTION_VIDEOS, 15, collection_fold_videos, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)         \
    X(COLLECTION_DELETE, 15, collection_fold_delete, RESTORE_SPECIAL, EVENT_NONE, VIDEO_NONE)      \
    /* The records of uploads and captions concern only the channel's owner. */                    \
    X(UPLOAD_CREATE, 14, upload_fold_create, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)                 \
    X(UPLOAD_PIECE, 14, upload_fold_piece, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)                   \
    X(UPLOAD_MEDIA, 14, upload_fold_media, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)                   \
    X(SOURCE_PROGRESS, 16, upload_source_fold_progress, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)      \
    X(UPLOAD_END, 14, upload_fold_end, RESTORE_SPECIAL, EVENT_NONE, VIDEO_ANY)                     \
    X(CAPTION_CUE, 14, captions_fold_cue, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)                    \
    X(CAPTION_TRACK, 14, captions_fold_track, RESTORE_SPECIAL, EVENT_NONE, VIDEO_ANY)              \
    X(CAPTION_EDIT, 16, captions_fold_edit, RESTORE_SPECIAL, EVENT_NONE, VIDEO_NONE)               \
    X(LIVE_SPEECH, 16, captions_fold_speech, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)                 \
    X(RECORDED_SPEECH, 16, transcription_fold_speech, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)        \
    X(TRANSCRIPTION_REQUEST, 16, transcription_fold_request, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE) \
    X(POSITION_SET, 15, positions_fold_set, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)                  \
    X(POSITIONS_CLEAR, 16, positions_fold_clear, RESTORE_KEEP, EVENT_NONE, VIDEO_NONE)             \
    X(HISTORY_CHOICE, 16, positions_fold_choice, RESTORE_KEEP, EVENT_NONE, VIDEO_NONE)             \
    X(POSITION_DELETE, 15, positions_fold_delete, RESTORE_KEEP, EVENT_NONE, VIDEO_NONE)            \
    X(ATTEMPT_CLAIM, 16, attempts_fold_claim, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)                \
    X(ATTEMPT_END, 16, attempts_fold_end, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)                    \
    X(STAGE_SET, 16, stage_fold_set, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)                         \
    X(STAGE_CLOSE, 16, stage_fold_close, RESTORE_KEEP, EVENT_NONE, VIDEO_NONE)                     \
    X(STAGE_LINK_CREATE, 16, stage_fold_link_create, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)         \
    X(STAGE_LINK_REVOKE, 16, stage_fold_link_revoke, RESTORE_KEEP, EVENT_NONE, VIDEO_NONE)         \
    X(STAGE_SOURCES_RESET, 16, stage_fold_sources_reset, RESTORE_KEEP, EVENT_NONE, VIDEO_NONE)     \
    X(STAGE_JOIN, 16, stage_fold_join, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)                       \
    X(SPEAKER_SET, 16, stage_fold_speaker_set, RESTORE_SPECIAL, EVENT_NONE, VIDEO_NONE)            \
    X(SPEAKER_BROADCAST, 16, stage_fold_broadcast, RESTORE_SPECIAL, EVENT_NONE, VIDEO_NONE)        \
    X(SPEAKER_REMOVE, 16, stage_fold_speaker_remove, RESTORE_KEEP, EVENT_NONE, VIDEO_NONE)         \
    /* The room has the event of a follow. After a restore, tasks repeat what was undone. */       \
    X(FOLLOW_CHANGE, 13, follows_fold_change, RESTORE_SPECIAL, EVENT_NONE, VIDEO_NONE)             \
    X(FOLLOWER_CHANGE, 13, follows_fold_follower, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)            \
    X(FOLLOWS_CONFIRM, 13, follows_fold_confirm, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)             \
    X(FOLLOWS_ERASE, 13, follows_fold_erase, RESTORE_SPECIAL, EVENT_NONE, VIDEO_NONE)              \
    X(FOLLOWS_IMPORT, 13, follows_fold_import, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)               \
    X(RESERVATION, 13, fold_reservation, RESTORE_SPECIAL, EVENT_NONE, VIDEO_NONE)                  \
    X(FOLLOW_CHECK, 13, follows_fold_check, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)                  \
    X(FOLLOWS_FORGET, 13, follows_fold_forget, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)               \
    X(FOLLOWS_SWEEP, 13, follows_fold_sweep, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)

RECORDS(RECORD_FOLD)
static const struct record_type types[] = {RECORDS(RECORD_TYPE_WITH_VIDEO)};

/* The record may be about a past broadcast, whose end the live playlists may still list. */
static int fold_for_any_broadcast(struct lifecycle_fold *f)
{
    int rc = f->record->type->fold(f, f->record->body);
    if (rc != VERDICT_OK || f->channel == NULL || !f->outcome->removed) {
        return rc;
    }
    f->channel->version++;
    return lifecycle_tail_mark_removed(f->txn, f->channel);
}

static int fold_message(struct lifecycle_fold *f, const Weir__LifecycleRecord *m)
{
    const struct record_type *type = f->record->type;
    if (type == NULL || !name_valid(m->channel)) {
        return VERDICT_MALFORMED;
    }
    f->name = f->outcome->channel = m->channel;
    f->channel = lifecycle_find(f->state, f->record->partition, m->channel);
    f->outcome->changes_no_video = type->changes_video == VIDEO_NONE;
    if (type->changes_video != VIDEO_LIVE) {
        return fold_for_any_broadcast(f);
    }
    if (f->channel == NULL && type->body != WEIR__LIFECYCLE_RECORD__BODY_SESSION_CLAIM) {
        return VERDICT_NOT_FOUND;
    }
    bool begins = f->channel == NULL;
    int64_t worker = begins ? LIFECYCLE_NO_EPOCH : f->channel->worker_epoch;
    int rc = type->fold(f, f->record->body);
    if (rc == VERDICT_OK) {
        f->channel->version++;
        /* A replaced worker may leave files of cut video. */
        f->outcome->discards |=
            f->channel->cut_us != 0 && (f->outcome->ended || f->channel->worker_epoch != worker);
        f->outcome->broadcast = f->channel->broadcast.id;
        f->outcome->began = begins;
    }
    if (rc == VERDICT_OK && f->outcome->ended) {
        rc = lifecycle_show_end(f);
        lifecycle_channel_free(f->state, f->channel);
    }
    return rc;
}

static int lifecycle_fold(void *state, struct fold_txn *txn, const struct fold_record *record,
                          struct view_event *ret_event, struct error *err)
{
    struct lifecycle_fold f = {
        .state = state, .txn = txn, .record = record, .outcome = record->outcome};
    int rc = fold_message(&f, record->message);
    if (rc < 0) {
        return error_set(err, rc, "lifecycle record at %lld: %s", (long long)record->offset,
                         error_name(rc));
    }
    ret_event->verdict = (enum verdict)rc;
    ret_event->detail = f.detail;
    ret_event->outcome = rc == VERDICT_OK ? f.outcome : NULL;
    return 0;
}

static int lifecycle_open(struct views *views, void **ret_state, struct error *err)
{
    struct lifecycle_state *state = calloc(1, sizeof(*state));
    if (state == NULL) {
        return error_set(err, WEIR_ENOMEM, "lifecycle view: out of memory");
    }
    state->views = views;
    *ret_state = state;
    return 0;
}

static void lifecycle_close(void *data)
{
    struct lifecycle_state *state = data;
    MAP_FOREACH(it, &state->live)
    {
        lifecycle_channel_free(state, container_of(it, struct lifecycle_channel, link));
    }
    for (unsigned i = 0; i < LIFECYCLE_RECENT_SEGMENTS; i++) {
        lifecycle_segment_free(state->recent[i].segment);
    }
    free(state);
}

static const struct view_migration *const migrations[] = {&recording_clips_index.migration,
                                                          &statistics_migration, NULL};

const struct view_ops lifecycle_view = {
    .topic = VIEW_LIFECYCLE,
    .version = 7,
    .message = &weir__lifecycle_record__descriptor,
    .bytes_max = SIZE_MAX,
    .outcome_size = sizeof(struct lifecycle_outcome),
    .types = types,
    .tables = lifecycle_tables,
    .migrations = migrations,
    .n_types = sizeof(types) / sizeof(types[0]),
    .open = lifecycle_open,
    .load = lifecycle_load,
    .close = lifecycle_close,
    .fold = lifecycle_fold,
};
