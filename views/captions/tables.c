#include "views/captions/tables.h"

#include "proto/lifecycle.pb-c.h"
#include "views/views.h"

#define TRACK_PARTS(byte) CHANNEL_PART, BROADCAST_PART, FIXED_PART(byte), PART("language", TEXT)

TABLE(caption_tracks, "C", "The size of a recording's captions in one language.",
      .key = {TRACK_PARTS('t')},
      .value = AS_CUSTOM("be64 cues, be64 bytes; from level 16 on also be32 checksum, u8 flags"),
      .with_channel = ERASED_BY("broadcast_delete"), .exported_as = "captions",
      .with_broadcast = DELETED(AFTER_CLIPS));

TABLE(caption_cues, "C", "The cues of a track that start in one minute.",
      .key = {TRACK_PARTS('c'), PART("minute", U64)},
      .value = AS_CUSTOM("a list of base/text/cues.h"),
      .with_channel = ERASED_BY("broadcast_delete"), .with_broadcast = DELETED(AFTER_CLIPS));

TABLE(caption_pieces, "C", "A piece of a track that is being uploaded.",
      .key = {TRACK_PARTS('p'), PART("piece", U64)},
      .value = AS_CUSTOM("be64 upload, the next bytes of the list"),
      .with_channel = ERASED_BY("broadcast_delete"), .with_broadcast = DELETED(AT_ONCE));

TABLE(caption_heard, "C", "The parts of a recording that need no recognition in one language.",
      .key = {TRACK_PARTS('h')}, .value = AS_MESSAGE(heard_ranges),
      .with_channel = ERASED_BY("broadcast_delete"), .with_broadcast = DELETED(AT_ONCE));

TABLE(caption_transcriptions, "C", "The state of a recording's automatic captions.",
      .key = {CHANNEL_PART, BROADCAST_PART, FIXED_PART('s')}, .value = AS_MESSAGE(transcription),
      .with_channel = ERASED_BY("broadcast_delete"), .with_broadcast = DELETED(AT_ONCE));

TABLE(caption_usage, "Ns", "How much of a channel's audio the speech server has recognised.",
      .key = {CHANNEL_PART}, .value = AS_NUMBER("milliseconds"),
      .with_channel = ERASED_FROM(VIEW_RULES_16));

TABLE(caption_streams, "V", "The languages and the rate of a channel's live captions.",
      .key = {CHANNEL_PART},
      .value = AS_CUSTOM("be64 since ms, cues, version, second and cues in it; the languages; "
                         "if some are automatic, an empty one and be16 with a bit for each"),
      .with_channel = ERASED_FROM(VIEW_RULES_15));

TABLE(caption_live_cues, "W", "One of a channel's newest live cues.",
      .key = {CHANNEL_PART, PART("slot", U8)},
      .value = AS_CUSTOM("be64 number, version, since ms, broadcast, position, start, duration, "
                         "shown from and shown until; u8 flags, language, id, text"),
      .with_channel = ERASED_BY("broadcast_delete"), .with_broadcast = DELETED(BY_SUBJECT));
