#include "views/lifecycle/tables.h"

#include "proto/lifecycle.pb-c.h"
#include "views/captions/tables.h"
#include "views/effects.h"
#include "views/follows/tables.h"
#include "views/idempotency/attempts.h"
#include "views/lifecycle/priv.h"
#include "views/limits/tables.h"
#include "views/origin/tables.h"
#include "views/positions/positions.h"
#include "views/recording/tables.h"
#include "views/schedule/priv.h"
#include "views/stage/priv.h"
#include "views/statistics/tables.h"
#include "views/upload/tables.h"

TABLE(broadcast_sessions, "c", "A live channel's session and worker.",
      .key = {PART("channel", TAIL)},
      .value = AS_CUSTOM("u8 1, be64 broadcast, be64 session epoch, be64 session ms, "
                         "session node, encoder, be64 worker epoch, be64 worker ms, worker node[, "
                         "be64 first broadcast, be64 its start ms[, be64 show]]"),
      .with_channel = ERASED_BY("broadcast_end"));

TABLE(broadcast_summaries, "b", "A broadcast's times, thumbnail, origin and state in the trash.",
      .key = {CHANNEL_PART, BROADCAST_PART},
      .value = AS_CUSTOM("u8 1, be64 id, be64 started ms, be64 ended ms, be64 start offset, "
                         "be64 duration us, reason; the thumbnail: be32 width, be32 height, "
                         "be64 msn, " OBJECT_LAYOUT
                         "[; the trash: be64 offset, be64 since ms, be64 until ms, u8 by staff, "
                         "by[; be64 start ms of the show[, u8 origin, plus 128 for a camera]]]"),
      .with_user = EXPIRES("when the broadcast leaves the trash"),
      .with_channel = ERASED_BY("broadcast_delete"), .exported_as = "broadcasts",
      .with_broadcast = DELETED(AT_ONCE), .media = {FILES_THUMBNAIL, FILES_MOVABLE, 0});

TABLE(broadcast_order, "n", "An index of a channel's broadcasts by their start.",
      .key = {CHANNEL_PART, PART("offset", U64)}, .value = AS_NUMBER("the broadcast"),
      .with_channel = ERASED_BY("broadcast_delete"), .with_broadcast = DELETED(BY_SUBJECT));

TABLE(broadcast_infos, "i", "A broadcast's title, category and viewers over time.",
      .key = {CHANNEL_PART, BROADCAST_PART},
      .value = AS_CUSTOM("u8 2, be32 peak viewers, be64 views, title, category, be32 ms per step, "
                         "be32 viewers now, be32 steps, a varint with the peak of each step"),
      .with_channel = ERASED_BY("broadcast_delete"), .with_broadcast = DELETED_IN_STEPS(AT_ONCE));

TABLE(broadcast_renditions, "r", "A rendition, as it was last started.",
      .key = {CHANNEL_PART, BROADCAST_PART, PART("rendition", U8)},
      .value = AS_CUSTOM("u8 1, u8 id, name, codecs; be32 width, height, frames per 1000 s, "
                         "bandwidth, part target ms, target duration ms and init; init object; "
                         "be64 worker epoch, session epoch and start msn; "
                         "u8 start (1 discontinuity, 2 in the same session, 4 joins, "
                         "8 its session joins, 16 had other formats)[, be64 msn after them, "
                         "be32 their width, height and frames per 1000 s, their codecs], "
                         "be64 next msn, be32 peak bandwidth, u8 dependent[, u8 traits[, "
                         "u8 is paused]]"),
      .with_channel = ERASED_BY("broadcast_delete"),
      .with_broadcast = DELETED_IN_STEPS(AFTER_CLIPS));

TABLE(broadcast_inits, "d", "An init segment of a rendition.",
      .key = {CHANNEL_PART, BROADCAST_PART, PART("rendition", U8), PART("init", U32)},
      .value = AS_CUSTOM("u8 1, " OBJECT_LAYOUT), .with_channel = ERASED_BY("broadcast_delete"),
      .with_broadcast = DELETED_IN_STEPS(AFTER_CLIPS), .media = {FILES_OBJECT, FILES_MOVABLE, 1});

TABLE(broadcast_segments, "s", "A segment with its parts.",
      .key = {CHANNEL_PART, BROADCAST_PART, PART("rendition", U8), PART("msn", U64)},
      .value = AS_CUSTOM("u8 1; be64 start us, wall ms, append ms, us before and bytes before; "
                         "be32 init, be32 discontinuities, u8 flags (1 discontinuity, "
                         "2 complete, 4 ends a pause, 8 a gap that was pending, 16 joins, "
                         "32 has ends)[, be32 crc32c of init, video end and audio end], "
                         "be16 extents (object name, u8 nodes, node ...), "
                         "be16 parts (be32 duration us, be32 size, be32 crc32c, be64 position, "
                         "be16 extent, u8 flags (1 independent, 2 pending))"
                         "[, u8 reason of its gap, be32 waited ms]"),
      .with_channel = ERASED_BY("broadcast_delete"),
      .with_broadcast = DELETED_IN_STEPS(AFTER_CLIPS), .media = {FILES_SEGMENT, FILES_MOVABLE, 4});

TABLE(broadcast_tails, "t", "A copy of a live stream's segment from before its last division.",
      .key = {CHANNEL_PART, PART("rendition", U8), PART("msn", U64)},
      .value = AS_CUSTOM("be64 broadcast, a segment"), .with_channel = ERASED_BY("broadcast_end"));

TABLE(broadcast_journals, "Jj", "The members of a live channel's journal, and its skipped numbers.",
      .key = {CHANNEL_PART}, .value = AS_MESSAGE(journal_state),
      .with_channel = ERASED_BY("broadcast_end"));

TABLE(broadcast_steps, "Js", "How much of a rendition the log has from the open journal.",
      .key = {CHANNEL_PART, PART("rendition", U8)}, .value = AS_NUMBER("the newest step"),
      .with_channel = ERASED_BY("broadcast_end"));

TABLE(broadcast_pending, "Jp", "A segment with parts that are only in memory.",
      .key = {CHANNEL_PART, BROADCAST_PART, PART("rendition", U8), PART("msn", U64)},
      .with_channel = ERASED_BY("broadcast_delete"), .with_broadcast = DELETED(AFTER_CLIPS));

TABLE(broadcast_deletions, "x", "A deleted broadcast.", .key = {BROADCAST_PART},
      .value = AS_CUSTOM("u8 1, u8 entries are left, channel"),
      .with_channel = KEPT("nodes that were down must still erase its files"),
      .with_broadcast = DELETED(NEVER), .channel_of = lifecycle_channel_of_deletion);

TABLE(lifecycle_tasks, "w\0", "A task; for some kinds, its channel is a user or a fixed word.",
      .key = {PART("kind", U64), CHANNEL_PART, PART("id", U64)}, .value = AS_MESSAGE(task),
      .is_secret = true, .with_user = EXPIRES("when the task is done"),
      .with_channel = EXPIRES("when the task is done"));

const struct view_table *const lifecycle_tables[] = {
    &broadcast_sessions,
    &broadcast_summaries,
    &broadcast_order,
    &broadcast_infos,
    &broadcast_renditions,
    &broadcast_inits,
    &broadcast_segments,
    &broadcast_tails,
    &broadcast_journals,
    &broadcast_steps,
    &broadcast_deletions,
    &lifecycle_tasks,
    &recording_edits,
    &recording_gaps,
    &recording_unstored_inits,
    &recording_ladders,
    &recording_incomplete,
    &recording_pictures,
    &recording_chapter_marks,
    &recording_export_pieces,
    &recording_trash,
    &recording_quotas,
    &recording_removal_log,
    &clip_details,
    &clip_order,
    &clip_counts,
    &clip_segments,
    &caption_tracks,
    &caption_cues,
    &caption_pieces,
    &caption_streams,
    &caption_live_cues,
    &caption_heard,
    &caption_transcriptions,
    &caption_usage,
    &statistics_by_broadcast,
    &statistics_by_month,
    &follows_by_user,
    &follows_ended_by_user,
    &follows_user_totals,
    &follows_deliveries,
    &follows_by_channel,
    &follows_ended_by_channel,
    &follows_channel_totals,
    &follows_by_time,
    &follows_sweeps,
    &watch_positions,
    &upload_states,
    &upload_pieces,
    &recording_details,
    &recording_view_counts,
    &statistics_video_views,
    &collection_contents,
    &collection_order,
    &lifecycle_reservations,
    &lifecycle_reservation_ends,
    &event_links,
    &event_broadcasts,
    &rerun_cues,
    &copy_origins,
    &copy_ranges,
    &copy_index,
    &copy_pending_cuts,
    &effect_actors,
    &watch_choices,
    &broadcast_pending,
    &attempt_keys,
    &attempt_claims,
    &recording_sources,
    &source_index,
    &upload_results,
    &stage_states,
    &stage_speakers,
    &stage_link_states,
    &stage_appearances,
    NULL,
};
