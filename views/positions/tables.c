#include "views/positions/positions.h"
#include "views/schema/table.h"

TABLE(watch_positions, "X", "Where a user has stopped watching a recording.",
      .key = {USER_PART, ID_PART("video")}, .value = AS_MESSAGE(stored_position),
      .with_user = ERASED_FROM(VIEW_RULES_15),
      .with_channel = KEPT("a position belongs to its user, and newer ones replace it"),
      .exported_as = "positions", .split = SPLIT_WITH_USER);
