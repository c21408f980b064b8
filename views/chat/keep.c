/* The newest events of a room, and the keys that end with them. */
#include "views/chat/fold.h"
#include "views/chat/memory.h"
#include "views/chat/replay.h"

/* A room begins blocks at so many messages in a step. Each item of a quieter room would read its
 * block from RocksDB and write it again, which costs more than keys of its own. */
#define BUSY_MESSAGES 100

/* --- Trimming --- */

struct trim {
    struct chat_fold *f;
    const struct chat_room *room;
    uint32_t left;
    int64_t last;
};

/* From rules level 6 on members stay, so that first messages can be recognised. */
static int trim_member(struct chat_fold *f, const struct chat_room *room, const char *user)
{
    struct chat_member member;
    int64_t slow_ms = (int64_t)room->settings[CHAT_SLOW] * 1000;
    int rc = chat_member_get(f->txn, f->room, user, &member);
    if (rc != 0 || member.tat_ms > f->now_ms || chat_member_banned(&member, f->now_ms) ||
        member.badge.expires_ms > f->now_ms ||
        (slow_ms > 0 && member.message_ms + slow_ms > f->now_ms)) {
        return rc;
    }
    rc = view_delete(f->txn, KEY(chat_members, f->room, user));
    return rc == 0 && member.banned ? chat_ban_index(f, user, false) : rc;
}

int chat_forget_digest(struct chat_fold *f, const struct chat_item *item)
{
    const Weir__ChatRecord *r = item->record;
    const struct table_key *key = KEY(chat_digests, f->room, r->message->digest);
    int64_t said_ms = -1;
    if ((item->flags & CHAT_DIGESTED) == 0) {
        return 0;
    }
    int rc = view_get_number(f->txn, key, &said_ms);
    return rc == 0 && said_ms == item->append_ms ? view_delete(f->txn, key) : rc;
}

static int trim_message(struct chat_fold *f, const struct chat_room *room,
                        const struct chat_item *item, bool has_tag)
{
    const Weir__ChatMessage *m = ((const Weir__ChatRecord *)item->record)->message;
    int rc = 0;
    if (m->nonce[0] != '\0' && !has_tag) {
        rc = view_delete(f->txn, KEY(chat_nonces, f->room, m->user, m->nonce));
    }
    if (rc == 0) {
        rc = chat_forget_digest(f, item);
    }
    return rc == 0 && fold_rules(f->txn) < VIEW_RULES_6 ? trim_member(f, room, m->user) : rc;
}

static int trim_notice(struct chat_fold *f, const Weir__ChatNotice *n)
{
    const struct table_key *source =
        KEY(chat_notice_floors, f->room, n->source_topic, n->source_partition);
    int64_t floor = -1;
    int rc = view_delete(
        f->txn, KEY(chat_notices, f->room, n->source_topic, n->source_partition, n->source_offset));
    if (rc == 0) {
        rc = view_get_number(f->txn, source, &floor);
    }
    if (rc != 0 || floor >= n->source_offset) {
        return rc;
    }
    return view_put_number(f->txn, source, n->source_offset);
}

static int trim_keys(const struct trim *t, const struct chat_entry *entry, bool stays)
{
    struct chat_item item;
    int rc = chat_item_decode(t->f->txn, entry, &item);
    if (rc != 0) {
        return rc;
    }
    const Weir__ChatRecord *m = item.record;
    if (m->body_case == WEIR__CHAT_RECORD__BODY_MESSAGE) {
        rc = trim_message(t->f, t->room, &item, entry->tag != 0);
    } else if (m->body_case == WEIR__CHAT_RECORD__BODY_NOTICE) {
        rc = trim_notice(t->f, m->notice);
    }
    if (rc == 0 && !stays && chat_needs_author_index(t->f, &item)) {
        rc = chat_author_index(t->f, &item, false);
    }
    return rc;
}

static int trim_item(struct trim *t, const struct chat_entry *entry)
{
    uint8_t flags = chat_item_flags(entry);
    bool stays = (flags & (CHAT_REPLAYED | CHAT_PINNED)) != 0;
    bool has_keys = entry->tag == 0 || (flags & CHAT_DIGESTED) != 0;
    t->left--;
    t->last = entry->offset;
    int rc = has_keys ? trim_keys(t, entry, stays) : 0;
    if (rc != 0 || !stays) {
        return rc;
    }
    return view_write(t->f->txn, KEY(chat_old_items, t->f->room, entry->offset), entry->item,
                      entry->len);
}

static int trim_one(void *data, const struct stored_key *kv)
{
    struct trim *t = data;
    struct chat_block block;
    int64_t key_offset = stored_number(kv, "offset");
    unsigned n = 0;
    if (t->left == 0) {
        return 1;
    }
    int rc = chat_block_decode(kv->value, kv->value_len, key_offset, &block);
    while (rc == 0 && n < block.n && t->left > 0) {
        rc = trim_item(t, &block.entries[n++]);
    }
    if (rc != 0) {
        return rc;
    }
    if (n == block.n) {
        return view_delete(kv->txn, kv->parts);
    }
    return chat_block_put(kv->txn, t->f->room, key_offset, block.entries + n, block.n - n);
}

/* Drops many at once, starting at the oldest kept one: a scan from the room's start would step over
 * every key ever deleted there. */
static int room_trim(struct chat_fold *f, struct chat_room *room)
{
    struct trim t = {
        .f = f, .room = room, .left = room->kept - CHAT_KEPT_MIN, .last = room->kept_from - 1};
    uint32_t n = t.left;
    int rc = chat_scan_from(f->txn, KEY(chat_items, f->room, room->kept_from), trim_one, &t);
    room->kept -= n - t.left;
    room->kept_from = t.last + 1;
    return rc < 0 ? rc : chat_tags_trim(f->txn, f->room, room);
}

/* --- The open block --- */

static int close_block(struct chat_fold *f, struct chat_room *room)
{
    struct bytes *value = &((struct chat_memory *)fold_state(f->txn))->value;
    struct chat_block block;
    const struct table_key *closed = KEY(chat_items, f->room, room->blocks.end - 1);
    room->blocks.n_open = 0;
    int rc = chat_block_get(f->txn, f->room, CHAT_OPEN_BLOCK, value, &block);
    if (rc == 0) {
        rc = view_write(f->txn, closed, value->data, value->len);
    }
    if (rc == 0) {
        rc = view_replace(f->txn, KEY(chat_items, f->room, CHAT_OPEN_BLOCK), NULL, 0);
    }
    return rc == 0 ? chat_tags_store(f->txn, f->room, room, &block) : rc;
}

int chat_close_block(struct chat_fold *f)
{
    struct chat_room room;
    int rc = chat_room_get(f->txn, f->room, &room);
    if (rc != 0 || room.blocks.n_open == 0) {
        return rc;
    }
    rc = close_block(f, &room);
    return rc == 0 ? chat_room_put(f->txn, f->room, &room) : rc;
}

static int add_to_block(struct chat_fold *f, struct chat_room *room, const struct chat_entry *entry)
{
    struct bytes *value = &((struct chat_memory *)fold_state(f->txn))->value;
    bytes_reset(value);
    if (room->blocks.n_open == 0) {
        chat_block_begin(value);
    }
    chat_block_add(value, entry);
    if (bytes_error(value) != 0) {
        return bytes_error(value);
    }
    int len =
        view_append(f->txn, KEY(chat_items, f->room, CHAT_OPEN_BLOCK), value->data, value->len);
    if (len < 0) {
        return len;
    }
    if (entry->tag != 0) {
        chat_tag_added(f->txn, f->room, entry->tag);
    }
    room->blocks.end = entry->offset + 1;
    bool is_full = ++room->blocks.n_open == CHAT_BLOCK_ITEMS || len >= CHAT_BLOCK_BYTES;
    return is_full ? close_block(f, room) : 0;
}

/* --- New events --- */

static int needs_block(struct chat_fold *f, const struct chat_room *room, bool *ret_needs)
{
    int64_t count = 0;
    *ret_needs = room->blocks.n_open > 0;
    if (*ret_needs || room->kept < BUSY_MESSAGES || fold_rules(f->txn) < CHAT_BLOCK_RULES) {
        return 0;
    }
    int rc = chat_step_count(f, f->now_ms, &count);
    if (rc == 0 && count < BUSY_MESSAGES && chat_room_has_blocks(room)) {
        rc = chat_step_count(f, f->now_ms - CHAT_STEP_MS, &count);
    }
    *ret_needs = count >= BUSY_MESSAGES;
    return rc;
}

static int add_item(struct chat_fold *f, struct chat_room *room, const struct chat_item *item,
                    ProtobufCBinaryData packed, uint32_t free_tag)
{
    const Weir__ChatRecord *r = item->record;
    struct chat_entry entry;
    bool is_in_block = false;
    int rc = needs_block(f, room, &is_in_block);
    if (rc == 0 && (item->flags & CHAT_REPLAYED) != 0) {
        rc = chat_replay_index(f, room, item, is_in_block);
    }
    if (rc == 0) {
        rc = chat_item_encode(f->txn, item, packed.data, packed.len, &entry);
    }
    if (rc != 0) {
        return rc;
    }
    if (is_in_block) {
        entry.tag = free_tag;
        rc = add_to_block(f, room, &entry);
    } else {
        rc = view_write(f->txn, KEY(chat_items, f->room, item->offset), entry.item, entry.len);
    }
    if (rc != 0 || entry.tag != 0 || r->body_case != CHAT_BODY(MESSAGE)) {
        return rc;
    }
    return chat_needs_author_index(f, item)
               ? chat_author_index(f, item, true)
               : chat_nonce_put(f->txn, f->room, r->message, item->offset);
}

int chat_show_in(struct chat_fold *f, const Weir__ChatRecord *r, struct chat_room *room,
                 uint32_t free_tag)
{
    ProtobufCBinaryData packed = {f->record->len, (uint8_t *)(uintptr_t)f->record->value};
    struct chat_item item = {.offset = f->record->offset,
                             .record = r,
                             .append_ms = f->now_ms,
                             .badge = f->outcome->badge,
                             .flags = f->outcome->flags};
    int rc = chat_replay_add(f, r, &item.flags);
    f->outcome->shown = r;
    if (rc == 0 && r != f->record->message) { /* listeners need a copy that lasts */
        rc = value_pack(f->txn, &r->base, &packed);
        rc = rc == 0 ? value_unpack(f->txn, packed.data, packed.len, r->base.descriptor,
                                    &f->outcome->shown)
                     : rc;
    }
    if (rc == 0) {
        rc = add_item(f, room, &item, packed, free_tag);
    }
    room->kept++;
    if (rc == 0 && room->kept > CHAT_KEPT_MAX) {
        rc = room_trim(f, room);
    }
    return rc == 0 ? chat_room_put(f->txn, f->room, room) : rc;
}

int chat_show(struct chat_fold *f, const Weir__ChatRecord *r)
{
    struct chat_room room;
    int rc = chat_room_get(f->txn, f->room, &room);
    return rc == 0 ? chat_show_in(f, r, &room, 0) : rc;
}
