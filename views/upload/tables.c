#include "views/upload/tables.h"

#include "proto/lifecycle.pb-c.h"
#include "views/lifecycle/tables.h"

TABLE(upload_states, "O", "An upload and its progress.", .key = {CHANNEL_PART, BROADCAST_PART},
      .value = AS_MESSAGE(upload), .is_secret = true, .with_channel = ERASED_BY("upload_end"),
      .exported_as = "uploads", .with_broadcast = DELETED(BY_SUBJECT));

TABLE(upload_results, "Nu", "An upload that is done and needs no attention, until it expires.",
      .key = {CHANNEL_PART, BROADCAST_PART}, .value = AS_MESSAGE(upload), .is_secret = true,
      .with_channel = ERASED_BY("broadcast_delete"), .exported_as = "broadcasts",
      .with_broadcast = DELETED(BY_SUBJECT));

TABLE(upload_pieces, "P", "A piece of an unfinished upload, or of a kept original.",
      .key = {CHANNEL_PART, BROADCAST_PART, PART("offset", U64)},
      .value = AS_CUSTOM("u8 1, " OBJECT_LAYOUT), .with_channel = ERASED_BY("upload_end"),
      .with_broadcast = DELETED(AT_ONCE), .media = {FILES_OBJECT, FILES_TEMPORARY, 5});

TABLE(recording_sources, "Nr", "Where an upload comes from, and what its import has left to do.",
      .key = {CHANNEL_PART, BROADCAST_PART}, .value = AS_MESSAGE(recording_source),
      .with_channel = ERASED_BY("broadcast_delete"), .exported_as = "broadcasts",
      .with_broadcast = DELETED(AT_ONCE));

TABLE(source_index, "Ni", "An index of a channel's uploads by their sources.",
      .key = {CHANNEL_PART, PART("source", TEXT)}, .value = AS_NUMBER("the broadcast"),
      .with_channel = ERASED_BY("broadcast_delete"));
