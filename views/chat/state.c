#include "views/chat/state.h"

#include <string.h>

#include "proto/chat.pb-c.h"
#include "views/text.h"

#define ITEM_HEAD        25
#define MEMBER_BYTES_MAX 1024
#define ITEM_DELETED     1

/* --- Keys --- */

void chat_key_items(struct view_key *k, const char *room)
{
    view_key_begin(k, 'm', room);
}

void chat_key_item(struct view_key *k, const char *room, int64_t offset)
{
    chat_key_numbered(k, 'm', room, offset);
}

void chat_key_member(struct view_key *k, const char *room, const char *user)
{
    chat_key_named(k, 'u', room, user);
}

void chat_key_ban(struct view_key *k, const char *room, const char *user)
{
    chat_key_named(k, 'b', room, user);
}

void chat_key_nonce(struct view_key *k, const char *room, const char *user, const char *nonce)
{
    view_key_begin(k, 'd', room);
    view_key_text(k, user);
    view_key_text(k, nonce);
}

void chat_key_numbered(struct view_key *k, char kind, const char *room, int64_t number)
{
    view_key_begin(k, kind, room);
    view_key_number(k, number);
}

void chat_key_named(struct view_key *k, char kind, const char *room, const char *name)
{
    view_key_begin(k, kind, room);
    view_key_text(k, name);
}

void chat_key_copied(struct view_key *k, const char *room, const Weir__ChatCopy *copy)
{
    chat_key_numbered(k, 'o', room, copy->source_topic);
    view_key_number(k, copy->source_partition);
}

static void key_source(struct view_key *k, char kind, const char *room, const char *topic,
                       uint32_t partition)
{
    chat_key_named(k, kind, room, topic);
    view_key_u32(k, partition);
}

void chat_key_notice(struct view_key *k, const char *room, const char *topic, uint32_t partition,
                     int64_t offset)
{
    key_source(k, 'n', room, topic, partition);
    view_key_number(k, offset);
}

/* --- Rooms: u32 kept, u64 kept from, u32 each setting; trailing settings that are off are omitted,
 * so that a program with more of them stores the same bytes. With HAS_BLOCKS in `kept`, these come
 * before the settings: u64 end, u64 first page, u32 pages, u8 items in the open block, u64 ms and u64 offset of the open run --- */

#define ROOM_HEAD   12
#define ROOM_BLOCKS 37
#define HAS_BLOCKS  0x80000000u

int chat_room_get(struct fold_txn *txn, const char *room, struct chat_room *ret_room)
{
    struct view_key k;
    struct cursor c;
    view_key_begin(&k, 'k', room);
    memset(ret_room, 0, sizeof(*ret_room));
    int rc = value_read(txn, &k, &c);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    ret_room->kept = cursor_be32(&c);
    ret_room->kept_from = (int64_t)cursor_be64(&c);
    if ((ret_room->kept & HAS_BLOCKS) != 0) {
        ret_room->kept ^= HAS_BLOCKS;
        ret_room->blocks.end = (int64_t)cursor_be64(&c);
        ret_room->blocks.first_page = (int64_t)cursor_be64(&c);
        ret_room->blocks.n_pages = cursor_be32(&c);
        ret_room->blocks.n_open = cursor_u8(&c);
        ret_room->blocks.run_ms = (int64_t)cursor_be64(&c);
        ret_room->blocks.run_offset = (int64_t)cursor_be64(&c);
    }
    for (unsigned i = 0; i < CHAT_SETTINGS && cursor_left(&c) > 0; i++) {
        ret_room->settings[i] = cursor_be32(&c);
    }
    return cursor_ok(&c) ? 0 : WEIR_ECORRUPT;
}

int chat_room_put(struct fold_txn *txn, const char *room, const struct chat_room *value)
{
    struct view_key k;
    uint8_t b[ROOM_HEAD + ROOM_BLOCKS + 4 * CHAT_SETTINGS];
    size_t head = ROOM_HEAD;
    unsigned n = CHAT_SETTINGS;
    view_key_begin(&k, 'k', room);
    store_be32(b, value->kept);
    store_be64(b + 4, (uint64_t)value->kept_from);
    if (chat_room_has_blocks(value)) {
        store_be32(b, value->kept | HAS_BLOCKS);
        store_be64(b + head, (uint64_t)value->blocks.end);
        store_be64(b + head + 8, (uint64_t)value->blocks.first_page);
        store_be32(b + head + 16, value->blocks.n_pages);
        b[head + 20] = value->blocks.n_open;
        store_be64(b + head + 21, (uint64_t)value->blocks.run_ms);
        store_be64(b + head + 29, (uint64_t)value->blocks.run_offset);
        head += ROOM_BLOCKS;
    }
    while (n > 1 && value->settings[n - 1] == 0) {
        n--;
    }
    for (unsigned i = 0; i < n; i++) {
        store_be32(b + head + 4 * i, value->settings[i]);
    }
    return fold_replace(txn, k.data, k.len, b, head + 4 * n);
}

/* --- Members: u64 tat ms, u64 message ms, u32 tier, u32 months, u64 expires ms, u8 banned, when
 * banned: u64 at ms, u64 until ms, by, reason; unless both are 0: u8 flags, u8 held --- */

int chat_member_get(struct fold_txn *txn, const char *room, const char *user,
                    struct chat_member *ret_member)
{
    struct view_key k;
    struct cursor c;
    chat_key_member(&k, room, user);
    memset(ret_member, 0, sizeof(*ret_member));
    int rc = value_read(txn, &k, &c);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    ret_member->tat_ms = (int64_t)cursor_be64(&c);
    ret_member->message_ms = (int64_t)cursor_be64(&c);
    ret_member->badge.tier = cursor_be32(&c);
    ret_member->badge.months = cursor_be32(&c);
    ret_member->badge.expires_ms = (int64_t)cursor_be64(&c);
    ret_member->banned = cursor_u8(&c) != 0;
    if (ret_member->banned) {
        ret_member->at_ms = (int64_t)cursor_be64(&c);
        ret_member->until_ms = (int64_t)cursor_be64(&c);
        ret_member->by = text_borrow(&c);
        ret_member->reason = text_borrow(&c);
    }
    if (cursor_left(&c) > 0) {
        ret_member->flags = cursor_u8(&c);
        ret_member->held = cursor_u8(&c);
    }
    for (unsigned i = 0; i < CHAT_TIER_MAX && cursor_left(&c) > 0; i++) {
        ret_member->tier_until_ms[i] = (int64_t)cursor_be64(&c);
    }
    return cursor_ok(&c) ? 0 : WEIR_ECORRUPT;
}

int chat_member_put(struct fold_txn *txn, const char *room, const char *user,
                    const struct chat_member *member)
{
    struct view_key k;
    struct bytes b;
    chat_key_member(&k, room, user);
    bytes_init(&b, MEMBER_BYTES_MAX);
    bytes_put_be64(&b, (uint64_t)member->tat_ms);
    bytes_put_be64(&b, (uint64_t)member->message_ms);
    bytes_put_be32(&b, member->badge.tier);
    bytes_put_be32(&b, member->badge.months);
    bytes_put_be64(&b, (uint64_t)member->badge.expires_ms);
    bytes_put_u8(&b, member->banned);
    if (member->banned) {
        bytes_put_be64(&b, (uint64_t)member->at_ms);
        bytes_put_be64(&b, (uint64_t)member->until_ms);
        text_put(&b, member->by);
        text_put(&b, member->reason);
    }
    unsigned n_tiers = CHAT_TIER_MAX;
    while (n_tiers > 0 && member->tier_until_ms[n_tiers - 1] == 0) {
        n_tiers--;
    }
    if (member->flags != 0 || member->held != 0 || n_tiers > 0) {
        bytes_put_u8(&b, member->flags);
        bytes_put_u8(&b, member->held);
    }
    for (unsigned i = 0; i < n_tiers; i++) {
        bytes_put_be64(&b, (uint64_t)member->tier_until_ms[i]);
    }
    int rc = bytes_error(&b);
    if (rc == 0) {
        rc = fold_replace(txn, k.data, k.len, b.data, b.len);
    }
    bytes_close(&b);
    return rc;
}

struct chat_badge chat_member_badge(const struct chat_member *member, int64_t now_ms)
{
    struct chat_badge badge = member->badge;
    for (unsigned i = 0; i < CHAT_TIER_MAX; i++) {
        if (member->tier_until_ms[i] > now_ms) {
            badge.tier = i + 1;
        }
    }
    return badge.expires_ms > now_ms ? badge : (struct chat_badge){0};
}

bool chat_member_banned(const struct chat_member *member, int64_t now_ms)
{
    return member->banned && (member->until_ms == 0 || member->until_ms > now_ms);
}

/* --- Items: u8 flags, u64 append ms, u32 tier, u32 months, u64 expires ms, deleted by, the
 * packed record --- */

static void item_cursor(struct cursor *c, const uint8_t *value, size_t len, struct chat_item *item)
{
    cursor_init(c, value, len);
    uint8_t flags = cursor_u8(c);
    item->flags = flags & (uint8_t)~ITEM_DELETED;
    item->append_ms = (int64_t)cursor_be64(c);
    item->badge.tier = cursor_be32(c);
    item->badge.months = cursor_be32(c);
    item->badge.expires_ms = (int64_t)cursor_be64(c);
    const char *by = text_borrow(c);
    item->deleted_by = (flags & ITEM_DELETED) != 0 ? by : NULL;
}

const uint8_t *chat_item_raw(const uint8_t *value, size_t len, size_t *ret_len)
{
    struct cursor c;
    struct chat_item item;
    item_cursor(&c, value, len, &item);
    *ret_len = cursor_left(&c);
    return cursor_take(&c, *ret_len);
}

uint8_t chat_item_flags(const struct chat_entry *entry)
{
    return entry->len > 0 ? entry->item[0] & (uint8_t)~ITEM_DELETED : 0;
}

int chat_item_decode(struct fold_txn *txn, const struct chat_entry *entry,
                     struct chat_item *ret_item)
{
    struct cursor c;
    memset(ret_item, 0, sizeof(*ret_item));
    item_cursor(&c, entry->item, entry->len, ret_item);
    size_t n = cursor_left(&c);
    const uint8_t *raw = cursor_take(&c, n);
    if (!cursor_ok(&c)) {
        return WEIR_ECORRUPT;
    }
    ret_item->offset = entry->offset;
    const Weir__ChatRecord *m = weir__chat_record__unpack(fold_allocator(txn), n, raw);
    if (m == NULL) {
        return fold_unpack_failed(txn) != 0 ? WEIR_ENOMEM : WEIR_ECORRUPT;
    }
    if (m->body_case == WEIR__CHAT_RECORD__BODY__NOT_SET) {
        return WEIR_ECORRUPT;
    }
    ret_item->record = m;
    return 0;
}

int chat_item_encode(struct fold_txn *txn, const struct chat_item *item, const uint8_t *raw,
                     size_t raw_len, struct chat_entry *ret_entry)
{
    const char *by = item->deleted_by != NULL ? item->deleted_by : "";
    size_t by_size = strlen(by) + 1, len = ITEM_HEAD + by_size + raw_len;
    uint8_t *b = fold_alloc(txn, len);
    if (b == NULL) {
        return WEIR_ENOMEM;
    }
    b[0] = item->flags | (item->deleted_by != NULL ? ITEM_DELETED : 0);
    store_be64(b + 1, (uint64_t)item->append_ms);
    store_be32(b + 9, item->badge.tier);
    store_be32(b + 13, item->badge.months);
    store_be64(b + 17, (uint64_t)item->badge.expires_ms);
    memcpy(b + ITEM_HEAD, by, by_size);
    memcpy(b + ITEM_HEAD + by_size, raw, raw_len);
    *ret_entry = (struct chat_entry){.offset = item->offset, .item = b, .len = len};
    return 0;
}

/* --- Protobuf values --- */

int chat_extras_get(struct fold_txn *txn, const char *room, Weir__ChatExtras **ret_extras)
{
    struct view_key k;
    view_key_begin(&k, 'x', room);
    return value_get(txn, &k, &weir__chat_extras__descriptor, ret_extras);
}

int chat_extras_put(struct fold_txn *txn, const char *room, const Weir__ChatExtras *extras)
{
    struct view_key k;
    view_key_begin(&k, 'x', room);
    return value_put(txn, &k, &extras->base);
}

int chat_action_get(struct fold_txn *txn, const char *room, enum chat_list list, int64_t offset,
                    Weir__ChatAction **ret_action)
{
    struct view_key k;
    chat_key_numbered(&k, (char)list, room, offset);
    return value_get(txn, &k, &weir__chat_action__descriptor, ret_action);
}

int chat_action_put(struct fold_txn *txn, enum chat_list list, int64_t offset,
                    const Weir__ChatAction *action)
{
    struct view_key k;
    chat_key_numbered(&k, (char)list, action->record->room, offset);
    return value_put(txn, &k, &action->base);
}

int chat_contest_get(struct fold_txn *txn, const char *room, int64_t id,
                     Weir__ChatContest **ret_contest)
{
    struct view_key k;
    chat_key_numbered(&k, 'g', room, id);
    return value_get(txn, &k, &weir__chat_contest__descriptor, ret_contest);
}

/* --- Notices --- */

int chat_floor_get(struct fold_txn *txn, const char *room, const char *topic, uint32_t partition,
                   int64_t *ret_offset)
{
    struct view_key k;
    key_source(&k, 'f', room, topic, partition);
    return value_get_number(txn, &k, ret_offset);
}

int chat_floor_put(struct fold_txn *txn, const char *room, const char *topic, uint32_t partition,
                   int64_t offset)
{
    struct view_key k;
    key_source(&k, 'f', room, topic, partition);
    return value_put_number(txn, &k, offset);
}

int chat_notice_find(struct fold_txn *txn, const char *room, const char *topic, uint32_t partition,
                     int64_t offset, bool *ret_seen)
{
    struct view_key k;
    int64_t floor = -1;
    int rc = chat_floor_get(txn, room, topic, partition, &floor);
    if (rc != 0 || offset <= floor) {
        *ret_seen = true;
        return rc;
    }
    chat_key_notice(&k, room, topic, partition, offset);
    rc = value_find(txn, &k);
    *ret_seen = rc == 0;
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}
