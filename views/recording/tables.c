#include "views/recording/tables.h"

#include "proto/lifecycle.pb-c.h"
#include "views/lifecycle/tables.h"
#include "views/views.h"

TABLE(recording_edits, "e", "A recording's cuts, number of clips, export and storage.",
      .key = {CHANNEL_PART, BROADCAST_PART},
      .value = AS_CUSTOM("u8 flags (1 in the bucket, 2 moved, 4 converted export, 8 gaps, "
                         "16 cuts ahead of the log, 32 ladder); be64 version, "
                         "clips, cut bytes, export epoch and index bytes; "
                         "with flag 4: be64 video bytes; with flag 16: be16 cuts ahead "
                         "(be64 from and to position, be64 until us, u8 up to now); "
                         "for each cut a span: be64 msn, us, "
                         "position and byte of its start, then of its end"),
      .with_channel = KEPT("it tells the nodes and the bucket which files to erase"),
      .with_broadcast = DELETED(NEVER));

TABLE(recording_gaps, "Jg", "The live video that a recording lacks.",
      .key = {CHANNEL_PART, BROADCAST_PART},
      .value = AS_CUSTOM("for each gap: a span, u8 reason (1 no space, 2 no memory, 3 lost; "
                         "plus 128 if its length is unknown)"),
      .with_channel = ERASED_BY("broadcast_delete"), .with_broadcast = DELETED(AFTER_CLIPS));

TABLE(recording_unstored_inits, "Ji", "An init segment that repairs and backups must not expect.",
      .key = {CHANNEL_PART, BROADCAST_PART, PART("rendition", U8), PART("init", U32)},
      .with_channel = ERASED_BY("broadcast_delete"), .with_broadcast = DELETED(AFTER_CLIPS));

TABLE(recording_ladders, "Jl", "The state of the renditions that are added to a recording.",
      .key = {CHANNEL_PART, BROADCAST_PART}, .value = AS_MESSAGE(ladder),
      .with_channel = ERASED_BY("broadcast_delete"), .with_broadcast = DELETED(AFTER_CLIPS));

TABLE(recording_incomplete, "Jm", "An added rendition that lacks frames.",
      .key = {CHANNEL_PART, BROADCAST_PART, PART("rendition", U8)},
      .with_channel = ERASED_BY("broadcast_delete"), .with_broadcast = DELETED(AFTER_CLIPS));

TABLE(recording_pictures, "p", "A preview picture.",
      .key = {CHANNEL_PART, BROADCAST_PART, PART("msn", U64)},
      .value = AS_CUSTOM("be64 msn, be32 width, be32 height, u8 use, an object"),
      .with_channel = ERASED_BY("broadcast_delete"), .with_broadcast = DELETED(BY_SUBJECT),
      .media = {FILES_PICTURE, FILES_MOVABLE, 3});

TABLE(recording_chapter_marks, "m", "The start of a chapter.",
      .key = {CHANNEL_PART, BROADCAST_PART, PART("position_ms", U64)},
      .value = AS_CUSTOM("title, category, and 1 if a person wrote it; empty if it was removed"),
      .with_channel = ERASED_BY("broadcast_delete"), .with_broadcast = DELETED(AT_ONCE));

TABLE(recording_details, "D", "A recording's own date, description and thumbnail.",
      .key = {CHANNEL_PART, BROADCAST_PART}, .value = AS_MESSAGE(recording_details),
      .with_channel = ERASED_BY("broadcast_delete"), .exported_as = "broadcasts",
      .with_broadcast = DELETED(AT_ONCE));

TABLE(recording_view_counts, "Nv", "How often a recording was viewed.",
      .key = {CHANNEL_PART, BROADCAST_PART}, .value = AS_NUMBER("views"),
      .with_channel = ERASED_BY("broadcast_delete"), .exported_as = "broadcasts",
      .with_broadcast = DELETED(AT_ONCE));

TABLE(collection_contents, "Nc", "A collection's texts and recordings.",
      .key = {CHANNEL_PART, ID_PART("collection")}, .value = AS_MESSAGE(collection),
      .with_channel = ERASED_FROM(VIEW_RULES_15), .exported_as = "collections");

TABLE(collection_order, "No", "The order of a channel's collections.", .key = {CHANNEL_PART},
      .value = AS_MESSAGE(collection_order), .with_channel = ERASED_FROM(VIEW_RULES_15));

TABLE(recording_export_pieces, "h", "A piece of an export's index.",
      .key = {CHANNEL_PART, BROADCAST_PART, PART("piece", U64)},
      .value = AS_CUSTOM("u8 1, " OBJECT_LAYOUT), .with_channel = ERASED_BY("broadcast_delete"),
      .with_broadcast = DELETED(AT_ONCE), .media = {FILES_OBJECT, FILES_ON_DISKS, 2});

TABLE(recording_trash, "j", "An index of the recordings in the trash.",
      .key = {CHANNEL_PART, BROADCAST_PART}, .with_channel = ERASED_BY("broadcast_delete"),
      .exported_as = "trash", .with_broadcast = DELETED(AT_ONCE));

TABLE(recording_quotas, "l", "A channel's retention limits, and the size of its clips.",
      .key = {CHANNEL_PART}, .value = AS_MESSAGE(channel_limits),
      .with_channel = ERASED_FROM(VIEW_RULES_15));

TABLE(recording_removal_log, "g\0", "A cut or a deletion, by its time.",
      .key = {PART("ms", U64), BROADCAST_PART, CHANNEL_PART},
      .with_channel = KEPT("caches must learn which video to drop"),
      .with_broadcast = DELETED(NEVER));

TABLE(clip_details, "k", "A clip.", .key = {CHANNEL_PART, ID_PART("clip")},
      .value = AS_CUSTOM("be64 broadcast, offset, created ms and bytes; a span, user, title"),
      .with_user = ERASED_BY("clip_delete"), .with_channel = ERASED_BY("clip_delete"),
      .exported_as = "clips", .with_broadcast = DELETED(NEVER));

TABLE(clip_order, "o", "An index of a channel's clips by their creation.",
      .key = {CHANNEL_PART, PART("offset", U64)}, .value = AS_NUMBER("the clip"),
      .with_channel = ERASED_BY("clip_delete"));

TABLE(clip_counts, "u", "How many clips a user has made in a channel on one day.",
      .key = {CHANNEL_PART, USER_PART}, .value = AS_NUMBER("day * (CLIPS_PER_DAY + 1) + clips"),
      .with_user = ERASED_FROM(VIEW_RULES_15), .with_channel = ERASED_FROM(VIEW_RULES_15),
      .exported_as = "clip_counts");

TABLE(clip_segments, "K", "How many clips share a segment, and its size.",
      .key = {CHANNEL_PART, BROADCAST_PART, PART("msn", U64)}, .value = AS_MESSAGE(clip_segment),
      .with_channel = ERASED_BY("clip_delete"), .with_broadcast = DELETED(BY_SUBJECT));
