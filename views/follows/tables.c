#include "views/follows/tables.h"

#include "proto/lifecycle.pb-c.h"

#define KEPT_FOR_USER KEPT("a follow belongs to its user, who can end it")
#define FORGOTTEN     EXPIRES("within two days of the follow's end")

TABLE(follows_by_user, "f", "A follow, on the user's side.", .key = {USER_PART, CHANNEL_PART},
      .value = AS_MESSAGE(follow_state), .with_user = ERASED_BY("follows_erase"),
      .with_channel = KEPT_FOR_USER, .exported_as = "follows", .split = SPLIT_WITH_USER);

TABLE(follows_ended_by_user, "a", "An imported follow that has ended, on the user's side.",
      .key = {USER_PART, CHANNEL_PART}, .value = AS_MESSAGE(follow_state),
      .with_user = ERASED_BY("follows_erase"), .with_channel = FORGOTTEN, .split = SPLIT_WITH_USER);

TABLE(follows_user_totals, "U", "How many channels a user follows.", .key = {USER_PART},
      .value = AS_MESSAGE(follow_totals),
      .with_user = KEPT("it refuses late follows of the deleted account"),
      .split = SPLIT_WITH_USER);

TABLE(follows_deliveries, "q", "A change that the channel's side may lack.",
      .key = {USER_PART, CHANNEL_PART}, .value = AS_MESSAGE(follow_state),
      .with_user = EXPIRES("when it is delivered"), .with_channel = EXPIRES("when it is delivered"),
      .split = SPLIT_WITH_USER);

TABLE(follows_by_channel, "v", "A follow, on the channel's side.", .key = {CHANNEL_PART, USER_PART},
      .value = AS_MESSAGE(follow_state), .with_user = ERASED_BY("follower_change"),
      .with_channel = KEPT_FOR_USER);

TABLE(follows_ended_by_channel, "y", "A follow that has ended, on the channel's side.",
      .key = {CHANNEL_PART, USER_PART}, .value = AS_MESSAGE(follow_state), .with_user = FORGOTTEN,
      .with_channel = FORGOTTEN);

TABLE(follows_channel_totals, "F", "How many followers a channel has.", .key = {CHANNEL_PART},
      .value = AS_MESSAGE(follow_totals), .with_channel = KEPT_FOR_USER);

TABLE(follows_by_time, "z", "An index of a channel's followers by time.",
      .key = {CHANNEL_PART, PART("since_ms", U64), USER_PART},
      .with_user = ERASED_BY("follower_change"), .with_channel = KEPT_FOR_USER);

TABLE(follows_sweeps, "G", "How far the partition's follows are checked after a restore.",
      .key = {PART("name", TEXT)}, .value = AS_MESSAGE(follows_sweep),
      .with_user = EXPIRES("with the sweep's next step"),
      .with_channel = EXPIRES("with the sweep's next step"));
