#include "views/chat/state.h"

#include <string.h>

#include "proto/chat.pb-c.h"
#include "views/text.h"

#define ITEM_HEAD        25
#define MEMBER_BYTES_MAX 1024
#define ITEM_DELETED     1

/* --- Rooms --- */

#define ROOM_HEAD   12
#define ROOM_BLOCKS 37
#define HAS_BLOCKS  0x80000000u

int chat_room_get(struct fold_txn *txn, const char *room, struct chat_room *ret_room)
{
    struct cursor c;
    memset(ret_room, 0, sizeof(*ret_room));
    int rc = view_read(txn, KEY(chat_rooms, room), &c);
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
    uint8_t b[ROOM_HEAD + ROOM_BLOCKS + 4 * CHAT_SETTINGS];
    size_t head = ROOM_HEAD;
    unsigned n = CHAT_SETTINGS;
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
    /* Without trailing zeros, a program with more settings stores the same bytes. */
    while (n > 1 && value->settings[n - 1] == 0) {
        n--;
    }
    for (unsigned i = 0; i < n; i++) {
        store_be32(b + head + 4 * i, value->settings[i]);
    }
    return view_replace(txn, KEY(chat_rooms, room), b, head + 4 * n);
}

/* --- Members --- */

int chat_member_get(struct fold_txn *txn, const char *room, const char *user,
                    struct chat_member *ret_member)
{
    struct cursor c;
    memset(ret_member, 0, sizeof(*ret_member));
    int rc = view_read(txn, KEY(chat_members, room, user), &c);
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
    struct bytes b;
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
    /* INDEX_WRITERS has these members, so a message needs no second index. */
    if (rc == 0 && (member->flags & CHAT_WRITER) != 0) {
        rc = view_replace_unindexed(txn, KEY(chat_members, room, user), b.data, b.len);
    } else if (rc == 0) {
        rc = view_replace(txn, KEY(chat_members, room, user), b.data, b.len);
    }
    bytes_close(&b);
    return rc;
}

int chat_member_erase(const struct stored_key *kv)
{
    const char *room = stored_text(kv, "channel");
    const char *user = stored_text(kv, "user");
    struct chat_member old;
    int rc = chat_member_get(kv->txn, room, user, &old);
    if (rc != 0) {
        return rc;
    }
    const struct chat_member rest = {.banned = old.banned,
                                     .at_ms = old.at_ms,
                                     .until_ms = old.until_ms,
                                     .by = old.by,
                                     .reason = old.reason,
                                     .flags = old.flags & CHAT_WRITER,
                                     .held = old.held};
    if (!rest.banned && rest.flags == 0 && rest.held == 0) {
        return view_delete(kv->txn, kv->parts);
    }
    return chat_member_put(kv->txn, room, user, &rest);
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

/* --- Items --- */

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

/* --- Scans --- */

int chat_scan_from(struct fold_txn *txn, const struct table_key *from, fold_iter_cb cb, void *data)
{
    const struct view_range range = {.prefix = KEY_PREFIX(from, 1), .from = from};
    return view_scan_range(txn, range, cb, data);
}

struct offset_scan {
    chat_offset_cb cb;
    void *data;
};

static int visit_offset(void *data, const struct stored_key *kv)
{
    const struct offset_scan *s = data;
    return kv->value_len == 8 ? s->cb(s->data, (int64_t)load_be64(kv->value)) : WEIR_ECORRUPT;
}

int chat_offsets_scan(struct fold_txn *txn, const struct table_key *prefix, bool reverse,
                      chat_offset_cb cb, void *data)
{
    const struct view_range range = {.prefix = prefix, .reverse = reverse};
    return view_scan_range(txn, range, visit_offset, &(struct offset_scan){cb, data});
}

/* --- Notices --- */

int chat_notice_find(struct fold_txn *txn, const char *room, const char *topic, uint32_t partition,
                     int64_t offset, bool *ret_seen)
{
    int64_t floor = -1;
    int rc = view_get_number(txn, KEY(chat_notice_floors, room, topic, partition), &floor);
    if (rc != 0 || offset <= floor) {
        *ret_seen = true;
        return rc;
    }
    rc = view_find(txn, KEY(chat_notices, room, topic, partition, offset));
    *ret_seen = rc == 0;
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}
