#include "views/origin/tables.h"

#include "proto/lifecycle.pb-c.h"

TABLE(rerun_cues, "Rc", "What a running rerun shows from a time on.",
      .key = {CHANNEL_PART, PART("number", U32)}, .value = AS_MESSAGE(rerun_cue),
      .with_channel = ERASED_BY("broadcast_end"));

TABLE(copy_origins, "Ro", "The recordings whose video a rerun contains.",
      .key = {CHANNEL_PART, BROADCAST_PART}, .value = AS_MESSAGE(copy_origins),
      .with_channel = ERASED_BY("broadcast_delete"), .with_broadcast = DELETED(AFTER_CLIPS));

TABLE(copy_ranges, "Rr", "A range of a rerun, and its place in a recording.",
      .key = {CHANNEL_PART, BROADCAST_PART, ID_PART("origin"), PART("is_still", U8),
              PART("from_us", U64)},
      .value = AS_MESSAGE(copy_range), .with_channel = ERASED_BY("broadcast_delete"),
      .with_broadcast = DELETED_IN_STEPS(AFTER_CLIPS));

TABLE(copy_index, "Ri", "An index of the reruns that contain a recording's video.",
      .key = {CHANNEL_PART, ID_PART("origin"), BROADCAST_PART},
      .with_channel = ERASED_BY("broadcast_delete"), .with_broadcast = DELETED(BY_SUBJECT));

TABLE(copy_pending_cuts, "Rp", "A cut or a deletion that has yet to reach a rerun.",
      .key = {CHANNEL_PART, BROADCAST_PART, PART("offset", U64)}, .value = AS_MESSAGE(pending_cut),
      .with_channel = ERASED_BY("broadcast_delete"), .with_broadcast = DELETED(AFTER_CLIPS));
