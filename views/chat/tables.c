#include "views/chat/tables.h"

#include "proto/chat.pb-c.h"
#include "views/chat/state.h"
#include "views/effects.h"
#include "views/receipts/receipts.h"

#define OFFSET_PART PART("offset", U64)
#define WITH_ROOM   ERASED_FROM(VIEW_RULES_8)
#define MODERATION  KEPT("bans and the acts of moderators belong to the room")
#define BLANKED     KEPT("ChatEraseUser removes the text, but a message keeps its place and author")
#define BRIDGED     KEPT("the bridge would repeat its events")

/* --- Rooms and their members --- */

TABLE(chat_rooms, "k", "A room's settings, and the range of its newest items.",
      .key = {CHANNEL_PART},
      .value = AS_CUSTOM("u32 items, u64 first offset; if the highest bit of items is set: u64 end "
                         "of blocks, u64 first page, u32 pages, u8 open items, u64 ms and u64 "
                         "offset of the open run; u32 for each setting"),
      .with_channel = KEPT("it is reset, and marks the end of the erased history"));
TABLE(chat_extras, "x", "A room's pin and newest contests, and the offset of its last erasure.",
      .key = {CHANNEL_PART}, .value = AS_MESSAGE(chat_extras), .with_user = MODERATION,
      .with_channel = ERASED_FROM(VIEW_RULES_8, .except = "that offset"));
TABLE(chat_policies, "w", "A room's filters, shared ban lists and emotes.", .key = {CHANNEL_PART},
      .value = AS_MESSAGE(chat_policy), .with_user = MODERATION, .with_channel = WITH_ROOM,
      .exported_as = "chat");
TABLE(chat_members, "u", "A user's message rate, badge and ban in a room.",
      .key = {CHANNEL_PART, USER_PART},
      .value = AS_CUSTOM("u64 due ms, u64 message ms, u32 tier, u32 months, u64 expiry ms, u8 "
                         "banned; if banned: u64 start ms, u64 end ms, moderator, reason; "
                         "optional: u8 flags, u8 held, u64 end ms of each tier"),
      .with_user = ERASED_FROM(VIEW_RULES_15, .except = "bans", .erase = chat_member_erase),
      .with_channel = WITH_ROOM, .exported_as = "chat_rooms");
TABLE(chat_contests, "g", "A poll or a prediction.", .key = {CHANNEL_PART, PART("id", U64)},
      .value = AS_MESSAGE(chat_contest), .with_user = MODERATION, .with_channel = WITH_ROOM);
TABLE(chat_points, "p", "A viewer's channel points, vote and stake.",
      .key = {CHANNEL_PART, USER_PART}, .value = AS_MESSAGE(chat_standing),
      .with_user = ERASED_FROM(VIEW_RULES_15), .with_channel = WITH_ROOM, .exported_as = "points");

/* --- Items: the records that a room has shown --- */

TABLE(chat_items, "m", "The newest events of a room.", .key = {CHANNEL_PART, OFFSET_PART},
      .value = AS_CUSTOM("an item as in chat_old_items, or a block of them (views/chat/block.h)"),
      .is_secret = true, .with_user = BLANKED, .with_channel = WITH_ROOM);
TABLE(chat_old_items, "a", "An older event that a replay or a pin needs.",
      .key = {CHANNEL_PART, OFFSET_PART},
      .value = AS_CUSTOM("u8 flags, u64 append ms, u32 tier, u32 months, u64 expiry ms, deleted "
                         "by, ChatRecord"),
      .is_secret = true, .with_user = BLANKED, .with_channel = WITH_ROOM);
TABLE(chat_items_by_user, "y", "An index of items that are replayed, were pinned or have no nonce.",
      .key = {CHANNEL_PART, USER_PART, OFFSET_PART}, .value = AS_NUMBER("the same offset"),
      .with_user = ERASED_FROM(VIEW_RULES_9), .with_channel = WITH_ROOM);
TABLE(chat_nonces, "d", "The nonce of a held message, or of a recent one without a tag.",
      .key = {CHANNEL_PART, USER_PART, PART("nonce", TEXT)},
      .value = AS_NUMBER("the message's offset"), .with_user = ERASED_FROM(VIEW_RULES_9),
      .with_channel = WITH_ROOM);
TABLE(chat_tag_pages, "i", "Hashes of the authors and nonces of messages in closed blocks.",
      .key = {CHANNEL_PART, PART("page", U64)},
      .value = AS_CUSTOM("a page of tags (views/chat/tag_page.h)"),
      .with_channel = ERASED_BY("erase"));
TABLE(chat_digests, "e", "The digest of a recent message that had to be unique.",
      .key = {CHANNEL_PART, PART("digest", U64)}, .value = AS_NUMBER("append time, ms"),
      .with_channel = WITH_ROOM);
TABLE(chat_replay_times, "t", "An index of replayed items by append time.",
      .key = {CHANNEL_PART, PART("ms", U64), OFFSET_PART},
      .value = AS_CUSTOM("empty for one item, or a run: u8 version, then for each item u16 ms "
                         "after the key's time, u64 offset"),
      .with_channel = WITH_ROOM);
TABLE(chat_replay_steps, "v", "The number of a room's messages in 10 seconds.",
      .key = {CHANNEL_PART, PART("step", U64)},
      .value = AS_NUMBER("256 times all messages, plus the replayed ones"),
      .with_channel = WITH_ROOM);

/* --- Moderation --- */

TABLE(chat_bans, "b", "An index of banned members.", .key = {CHANNEL_PART, USER_PART},
      .with_user = MODERATION, .with_channel = WITH_ROOM, .exported_as = "bans");
TABLE(chat_look_alikes, "s", "An index of banned members by the skeletons of their names.",
      .key = {CHANNEL_PART, PART("skeleton", TEXT), USER_PART}, .with_user = MODERATION,
      .with_channel = WITH_ROOM);
TABLE(chat_held, "q", "A message that waits for a moderator.", .key = {CHANNEL_PART, OFFSET_PART},
      .value = AS_MESSAGE(chat_action), .is_secret = true, .with_user = ERASED_BY("erase_user"),
      .with_channel = WITH_ROOM);
TABLE(chat_actions, "l", "The moderation log.", .key = {CHANNEL_PART, OFFSET_PART},
      .value = AS_MESSAGE(chat_action), .is_secret = true, .with_user = MODERATION,
      .with_channel = WITH_ROOM);
TABLE(chat_actions_by_user, "c", "An index of the moderation log by the affected user.",
      .key = {CHANNEL_PART, USER_PART, OFFSET_PART}, .with_user = MODERATION,
      .with_channel = WITH_ROOM);
TABLE(chat_rejections, "r", "An index of the log's entries that have a rejected message's text.",
      .key = {CHANNEL_PART, USER_PART, OFFSET_PART}, .value = AS_NUMBER("the same offset"),
      .with_user = ERASED_BY("erase_user"), .with_channel = WITH_ROOM);
TABLE(chat_expiries, "E", "Deleted text that can still be restored, by the time of its deletion.",
      .key = {PART("queue", U8), PART("ms", U64), CHANNEL_PART, OFFSET_PART},
      .with_channel = EXPIRES("after at most 7 days"));
TABLE(chat_expiry_starts, "N", "Where a scan of chat_expiries begins.", .key = {PART("queue", U8)},
      .value = AS_NUMBER("ms, at most those of the queue's first entry"), .split = SPLIT_TO_ALL,
      IMPERSONAL);

/* --- Events from other partitions --- */

TABLE(chat_notices, "n", "The source record of a recent notice.",
      .key = {CHANNEL_PART, PART("topic", TEXT), PART("partition", U32), OFFSET_PART},
      .with_channel = BRIDGED);
TABLE(chat_notice_floors, "f", "The source records of notices that are no longer kept.",
      .key = {CHANNEL_PART, PART("topic", TEXT), PART("partition", U32)},
      .value = AS_NUMBER("their highest offset"), .with_channel = BRIDGED);
TABLE(chat_copies, "o", "A room's position in the outbox of a partition.",
      .key = {CHANNEL_PART, PART("topic", U64), PART("partition", U64)},
      .value = AS_NUMBER("the number of the newest copied event"), .with_channel = BRIDGED);

/* A table precedes those that it refers to, because other records may come between two erasures. */
const struct view_table *const chat_tables[] = {&effect_actors,
                                                &effect_values,
                                                &chat_rejections,
                                                &chat_actions_by_user,
                                                &chat_actions,
                                                &chat_held,
                                                &chat_nonces,
                                                &chat_items_by_user,
                                                &chat_replay_times,
                                                &chat_replay_steps,
                                                &chat_old_items,
                                                &chat_items,
                                                &chat_bans,
                                                &chat_look_alikes,
                                                &chat_members,
                                                &chat_digests,
                                                &chat_contests,
                                                &chat_points,
                                                &chat_extras,
                                                &chat_policies,
                                                &chat_tag_pages,
                                                &chat_rooms,
                                                &chat_expiries,
                                                &chat_expiry_starts,
                                                &chat_notices,
                                                &chat_notice_floors,
                                                &chat_copies,
                                                &request_receipts,
                                                NULL};
