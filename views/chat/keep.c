/* The newest events of a room, and the keys that end with them. */
#include "views/chat/fold.h"

struct trim {
    struct chat_fold *f;
    const struct chat_room *room;
    uint32_t left;
    int64_t last;
};

/* From rules level 6 on members stay, so that first messages can be recognised. */
static int trim_member(struct chat_fold *f, const struct chat_room *room, const char *user)
{
    struct view_key k;
    struct chat_member member;
    int64_t slow_ms = (int64_t)room->settings[CHAT_SLOW] * 1000;
    int rc = chat_member_get(f->txn, f->room, user, &member);
    if (rc != 0 || member.tat_ms > f->now_ms || chat_member_banned(&member, f->now_ms) ||
        member.badge.expires_ms > f->now_ms ||
        (slow_ms > 0 && member.message_ms + slow_ms > f->now_ms)) {
        return rc;
    }
    chat_key_member(&k, f->room, user);
    rc = fold_delete(f->txn, k.data, k.len);
    return rc == 0 && member.banned ? chat_ban_index(f, user, false) : rc;
}

static int trim_message(struct chat_fold *f, const struct chat_room *room,
                        const struct chat_item *item)
{
    const Weir__ChatMessage *m = ((const Weir__ChatRecord *)item->record)->message;
    struct view_key k;
    int64_t said_ms = -1;
    int rc = 0;
    if (m->nonce[0] != '\0') {
        chat_key_nonce(&k, f->room, m->user, m->nonce);
        rc = fold_delete(f->txn, k.data, k.len);
    }
    if (rc == 0 && (item->flags & CHAT_DIGESTED) != 0) {
        chat_key_numbered(&k, 'e', f->room, (int64_t)m->digest);
        rc = value_get_number(f->txn, &k, &said_ms);
        rc = rc == 0 && said_ms == item->append_ms ? fold_delete(f->txn, k.data, k.len) : rc;
    }
    return rc == 0 && fold_rules(f->txn) < VIEW_RULES_6 ? trim_member(f, room, m->user) : rc;
}

static int trim_notice(struct chat_fold *f, const Weir__ChatNotice *n)
{
    struct view_key k;
    int64_t floor = -1;
    chat_key_notice(&k, f->room, n->source_topic, n->source_partition, n->source_offset);
    int rc = fold_delete(f->txn, k.data, k.len);
    if (rc == 0) {
        rc = chat_floor_get(f->txn, f->room, n->source_topic, n->source_partition, &floor);
    }
    if (rc != 0 || floor >= n->source_offset) {
        return rc;
    }
    return chat_floor_put(f->txn, f->room, n->source_topic, n->source_partition, n->source_offset);
}

static int trim_one(void *data, const struct stored_key *kv)
{
    struct trim *t = data;
    struct chat_item item;
    if (t->left == 0) {
        return 1;
    }
    t->left--;
    int rc = chat_item_decode(t->f->txn, kv->key, kv->key_len, kv->value, kv->value_len, &item);
    if (rc != 0) {
        return rc;
    }
    const Weir__ChatRecord *m = item.record;
    t->last = item.offset;
    if (m->body_case == WEIR__CHAT_RECORD__BODY_MESSAGE) {
        rc = trim_message(t->f, t->room, &item);
    } else if (m->body_case == WEIR__CHAT_RECORD__BODY_NOTICE) {
        rc = trim_notice(t->f, m->notice);
    }
    bool stays = (item.flags & (CHAT_REPLAYED | CHAT_PINNED)) != 0;
    if (rc == 0 && !stays && chat_needs_author_index(t->f, &item)) {
        rc = chat_author_index(t->f, &item, false);
    }
    if (rc == 0 && stays) {
        struct view_key k;
        chat_key_numbered(&k, 'a', t->f->room, item.offset);
        rc = fold_put(t->f->txn, k.data, k.len, kv->value, kv->value_len);
    }
    return rc == 0 ? fold_delete(t->f->txn, kv->key, kv->key_len) : rc;
}

/* Drops many at once, starting at the oldest kept one: a scan from the room's start would step over
 * every key ever deleted there. */
static int room_trim(struct chat_fold *f, struct chat_room *room)
{
    struct view_key k, from;
    struct trim t = {
        .f = f, .room = room, .left = room->kept - CHAT_KEPT_MIN, .last = room->kept_from - 1};
    uint32_t n = t.left;
    chat_key_items(&k, f->room);
    chat_key_item(&from, f->room, room->kept_from);
    int rc = fold_scan_from(f->txn, k.data, k.len, from.data, from.len, false, trim_one, &t);
    room->kept -= n - t.left;
    room->kept_from = t.last + 1;
    return rc > 0 ? 0 : rc;
}

int chat_show(struct chat_fold *f, const Weir__ChatRecord *r)
{
    struct chat_room room;
    struct view_key k;
    ProtobufCBinaryData packed = {f->record->len, (uint8_t *)(uintptr_t)f->record->value};
    struct chat_item item = {.offset = f->record->offset,
                             .record = r,
                             .append_ms = f->now_ms,
                             .badge = f->outcome->badge,
                             .flags = f->outcome->flags};
    int rc = chat_room_get(f->txn, f->room, &room);
    f->outcome->shown = r;
    if (rc == 0 && r != f->record->message) { /* listeners need a copy that lasts */
        rc = value_pack(f->txn, &r->base, &packed);
        rc = rc == 0 ? value_unpack(f->txn, packed.data, packed.len, r->base.descriptor,
                                    &f->outcome->shown)
                     : rc;
    }
    rc = rc == 0 ? chat_replay_add(f, r, &item.flags) : rc;
    chat_key_item(&k, f->room, f->record->offset);
    rc = rc == 0 ? chat_item_put(f->txn, &k, &item, packed.data, packed.len) : rc;
    if (rc == 0 && chat_needs_author_index(f, &item)) {
        rc = chat_author_index(f, &item, true);
    }
    room.kept++;
    if (rc == 0 && room.kept > CHAT_KEPT_MAX) {
        rc = room_trim(f, &room);
    }
    return rc == 0 ? chat_room_put(f->txn, f->room, &room) : rc;
}
