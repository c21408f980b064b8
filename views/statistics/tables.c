#include "views/statistics/tables.h"

#include "views/views.h"

TABLE(statistics_by_broadcast, "S", "How long a broadcast was live and watched.",
      .key = {CHANNEL_PART, PART("offset", U64)},
      .value = AS_CUSTOM("u8 version; be64 broadcast, started ms, ended ms and counted ms; "
                         "be32 viewers, be64 views, sums"),
      .with_channel = ERASED_BY("statistics_erase"), .exported_as = "statistics",
      .with_broadcast = DELETED(NEVER));

TABLE(statistics_by_month, "M", "How long a channel was live and watched in a month.",
      .key = {CHANNEL_PART, PART("month", U32)},
      .value = AS_CUSTOM("u8 version, be32 broadcasts, sums"),
      .with_channel = ERASED_BY("statistics_erase"));

TABLE(statistics_video_views, "Nm", "How often a channel's recordings were viewed in a month.",
      .key = {CHANNEL_PART, PART("month", U32)}, .value = AS_NUMBER("views"),
      .with_channel = ERASED_FROM(VIEW_RULES_15));
