#include "views/chat/erasure.h"

#include <string.h>
#include <sys/param.h>

#include "views/chat/fold.h"
#include "views/erasure/index.h"
#include "views/user_slices.h"

#define WRITES_PER_TEXT 10

/* Stored: never renumber. */
enum queue { QUEUE_AUTHORS, QUEUE_MODERATORS, QUEUES };

/* The work of one record. */
struct erasing {
    struct chat_fold *f;
    uint64_t writes_before;
    const char *user;
    int64_t until_ms, next_ms;
};

static bool is_full(const struct erasing *e)
{
    return fold_writes(e->f->txn) - e->writes_before + WRITES_PER_TEXT >= CHAT_WRITES_MAX;
}

/* --- Indexes by author --- */

int chat_note_writer(struct chat_fold *f, const char *user)
{
    return chat_erases(f) ? user_index_set(f->txn, INDEX_WRITERS, user, f->room, 0, true) : 0;
}

bool chat_needs_author_index(const struct chat_fold *f, const struct chat_item *item)
{
    const Weir__ChatRecord *r = item->record;
    return chat_erases(f) && r->body_case == CHAT_BODY(MESSAGE) && r->message->nonce[0] == '\0';
}

int chat_author_index(struct chat_fold *f, const struct chat_item *item, bool present)
{
    const char *user = chat_field(item->record, "user");
    const struct table_key *key = KEY(chat_items_by_user, f->room, user, item->offset);
    return present ? view_put_number(f->txn, key, item->offset) : view_delete(f->txn, key);
}

/* --- Items --- */

int chat_item_rewrite(struct chat_fold *f, const struct chat_item *item)
{
    struct chat_place place;
    ProtobufCBinaryData packed;
    int rc = chat_item_read(f->txn, f->room, item->offset, &place);
    if (rc != 0 && rc != WEIR_ENOTFOUND) { /* a new one is not among the newest */
        return rc;
    }
    rc = value_pack(f->txn, item->record, &packed);
    return rc == 0 ? chat_item_put(f->txn, &place, item, packed.data, packed.len) : rc;
}

int chat_keep_pinned(struct chat_fold *f, const struct chat_item *item)
{
    struct chat_item kept = *item;
    if (!chat_erases(f) || (item->flags & CHAT_PINNED) != 0) {
        return 0;
    }
    kept.flags |= CHAT_PINNED;
    int rc = chat_item_rewrite(f, &kept);
    return rc == 0 ? chat_author_index(f, &kept, true) : rc;
}

bool chat_is_blank(const struct chat_fold *f, const struct chat_item *item)
{
    return chat_erases(f) && item->deleted_by != NULL &&
           chat_field(item->record, "text")[0] == '\0';
}

int chat_blank(struct chat_fold *f, const struct chat_item *item)
{
    struct chat_item blank = *item;
    Weir__ChatRecord r = *(const Weir__ChatRecord *)item->record;
    Weir__ChatMessage message;
    Weir__ChatNotice notice;
    int rc = 0;
    if (r.body_case == CHAT_BODY(MESSAGE)) {
        message = *r.message;
        rc = chat_forget_digest(f, item); /* a short text can be guessed from it */
        message.text = message.hold_detail = message_text("");
        message.n_emotes = 0;
        message.digest = 0;
        r.message = &message;
    } else if (r.body_case == CHAT_BODY(NOTICE)) {
        notice = *r.notice;
        notice.text = message_text("");
        notice.tip = NULL;
        r.notice = &notice;
    }
    blank.flags &= (uint8_t)~CHAT_DIGESTED;
    blank.record = &r;
    return rc == 0 ? chat_item_rewrite(f, &blank) : rc;
}

/* The author may still be repeating the message. */
static int blank_with_receipt(struct chat_fold *f, const struct chat_item *item)
{
    int rc = chat_note_removed_text(f, item);
    return rc == 0 ? chat_blank(f, item) : rc;
}

static int blank_rejection(struct chat_fold *f, int64_t offset)
{
    Weir__ChatAction *logged = NULL;
    int rc = view_get(f->txn, KEY(chat_actions, f->room, offset), &logged);
    if (rc != 0 || logged->record == NULL || logged->record->body_case != CHAT_BODY(REVIEW)) {
        return rc;
    }
    Weir__ChatReview *review = logged->record->review;
    review->text = message_text("");
    rc = view_put(f->txn, KEY(chat_actions, f->room, offset), &logged->base);
    return rc == 0 ? view_delete(f->txn, KEY(chat_rejections, f->room, review->user, offset)) : rc;
}

/* --- Expiry --- */

static int64_t queue_age_ms(enum queue queue, int64_t age_ms)
{
    return queue == QUEUE_AUTHORS ? MIN(age_ms, CHAT_UNDO_MS) : age_ms;
}

/* -1: it is empty. Scans begin there: before it are only deleted keys, which are slow to skip. */
static int queue_start(struct fold_txn *txn, enum queue queue, int64_t *ret_ms)
{
    return view_get_number(txn, KEY(chat_expiry_starts, queue), ret_ms);
}

static int enqueue(struct chat_fold *f, enum queue queue, int64_t offset)
{
    int64_t start_ms = -1, now_ms = MAX(f->now_ms, 0);
    int rc = queue_start(f->txn, queue, &start_ms);
    if (rc == 0 && (start_ms < 0 || now_ms < start_ms)) {
        rc = view_put_number(f->txn, KEY(chat_expiry_starts, queue), now_ms);
    }
    return rc == 0 ? view_set(f->txn, KEY(chat_expiries, queue, now_ms, f->room, offset), true)
                   : rc;
}

int chat_settle(struct chat_fold *f, int64_t offset)
{
    struct chat_item item = {0};
    int rc = chat_erases(f) ? chat_item_get(f->txn, f->room, offset, &item) : 0;
    if (rc != 0 || item.deleted_by == NULL || chat_is_blank(f, &item)) {
        return rc;
    }
    const Weir__ChatRecord *r = item.record;
    if (!chat_withdrawn(&item)) {
        return enqueue(f, QUEUE_MODERATORS, offset);
    }
    bool may_restore = r->body_case != CHAT_BODY(MESSAGE) || r->message->exempt;
    return may_restore ? enqueue(f, QUEUE_AUTHORS, offset) : blank_with_receipt(f, &item);
}

int chat_note_rejection(struct chat_fold *f, const char *user, int64_t offset)
{
    if (!chat_erases(f)) {
        return 0;
    }
    int rc = view_put_number(f->txn, KEY(chat_rejections, f->room, user, offset), offset);
    rc = rc == 0 ? chat_note_writer(f, user) : rc;
    return rc == 0 ? enqueue(f, QUEUE_MODERATORS, offset) : rc;
}

/* The message may have been restored since. */
static int expire_text(struct chat_fold *f, enum queue queue, int64_t offset)
{
    struct chat_item item;
    int rc = chat_item_get(f->txn, f->room, offset, &item);
    if (rc != 0 || item.record == NULL) {
        return rc == 0 ? blank_rejection(f, offset) : rc;
    }
    bool is_due = queue == QUEUE_AUTHORS ? chat_withdrawn(&item) : item.deleted_by != NULL;
    return is_due && !chat_is_blank(f, &item) ? blank_with_receipt(f, &item) : 0;
}

static int expire_one(void *data, const struct stored_key *kv)
{
    struct erasing *e = data;
    struct chat_fold in_room = *e->f;
    enum queue queue = (enum queue)stored_number(kv, "queue");
    int64_t ms = stored_number(kv, "ms");
    if (ms > e->until_ms || is_full(e)) {
        e->next_ms = ms;
        return 1;
    }
    in_room.room = stored_text(kv, "channel");
    int rc = expire_text(&in_room, queue, stored_number(kv, "offset"));
    return rc == 0 ? view_delete(e->f->txn, kv->parts) : rc;
}

static int expire_queue(struct erasing *e, enum queue queue, int64_t age_ms)
{
    struct fold_txn *txn = e->f->txn;
    const struct table_key *start = KEY(chat_expiry_starts, queue);
    int64_t start_ms = -1;
    e->until_ms = MAX(e->f->now_ms, 0) - queue_age_ms(queue, age_ms);
    int rc = queue_start(txn, queue, &start_ms);
    if (rc != 0 || start_ms < 0 || start_ms > e->until_ms) {
        return rc;
    }
    rc = chat_scan_from(txn, KEY(chat_expiries, queue, start_ms), expire_one, e);
    if (rc <= 0) {
        return rc == 0 ? view_delete(txn, start) : rc;
    }
    return view_put_number(txn, start, e->next_ms);
}

int chat_fold_expire(struct chat_fold *f, const Weir__ChatExpire *m)
{
    struct erasing e = {.f = f, .writes_before = fold_writes(f->txn)};
    int rc = m->age_ms > 0 ? 0 : VERDICT_MALFORMED;
    for (enum queue queue = 0; rc == 0 && queue < QUEUES; queue++) {
        rc = expire_queue(&e, queue, m->age_ms);
    }
    return rc == 0 && fold_writes(f->txn) == e.writes_before ? VERDICT_NOT_FOUND : rc;
}

int chat_expiry_due(struct views *views, uint32_t partition, int64_t age_ms, int64_t *ret_ms)
{
    struct fold_txn *txn = NULL;
    int64_t due_ms = INT64_MAX;
    int rc = views_read_begin(views, VIEW_CHAT, partition, &txn);
    if (rc != 0) {
        return rc;
    }
    for (enum queue queue = 0; rc == 0 && queue < QUEUES; queue++) {
        int64_t start_ms = -1;
        rc = queue_start(txn, queue, &start_ms);
        if (start_ms >= 0) {
            due_ms = MIN(due_ms, start_ms + queue_age_ms(queue, age_ms));
        }
    }
    views_read_end(txn);
    if (rc != 0 || due_ms == INT64_MAX) {
        return rc != 0 ? rc : WEIR_ENOTFOUND;
    }
    *ret_ms = due_ms;
    return 0;
}

/* --- The words of a deleted user --- */

static int release_held(void *data, const struct stored_key *kv)
{
    struct erasing *e = data;
    Weir__ChatAction *held = NULL;
    Weir__ChatMessage *released = NULL;
    int rc = stored_message(kv, &held);
    if (rc != 0 || strcmp(held->record->message->user, e->user) != 0) {
        return rc;
    }
    rc = chat_release(e->f, stored_number(kv, "offset"), &released);
    return MIN(rc, 0);
}

/* Notices stay: the ledger has their text anyway. */
static int erase_message(struct chat_fold *f, const char *user, int64_t offset)
{
    struct chat_item item;
    struct chat_draft d;
    int rc = chat_item_get(f->txn, f->room, offset, &item);
    const Weir__ChatRecord *r = item.record;
    if (rc != 0 || r == NULL || r->body_case != CHAT_BODY(MESSAGE) || chat_is_blank(f, &item)) {
        return rc;
    }
    chat_draft(&d, f->room, CHAT_BODY(DELETE));
    d.delete_.offset = offset;
    item.deleted_by = d.delete_.by = message_text(user);
    rc = chat_target_set(f, &d.record, f->now_ms); /* also ends its pin */
    return rc == 0 ? chat_blank(f, &item) : rc;
}

/* For the keys of an index by author. Each one is deleted, so the next record continues here. */
static int erase_indexed(void *data, const struct stored_key *kv)
{
    struct erasing *e = data;
    if (kv->value_len != 8 || is_full(e)) {
        return kv->value_len != 8 ? WEIR_ECORRUPT : 1;
    }
    int64_t offset = (int64_t)load_be64(kv->value);
    int rc = kv->parts->table == &chat_rejections ? blank_rejection(e->f, offset)
                                                  : erase_message(e->f, e->user, offset);
    return rc == 0 ? view_delete(e->f->txn, kv->parts) : rc;
}

static int erase_tagged(void *data, int64_t offset)
{
    struct erasing *e = data;
    return is_full(e) ? 1 : erase_message(e->f, e->user, offset);
}

static int erase_in_blocks(struct erasing *e)
{
    const struct chat_tagged tagged = {
        .room = e->f->room, .user = e->user, .erases = true, .cb = erase_tagged, .data = e};
    int rc = chat_close_block(e->f);
    return rc == 0 ? chat_tagged_each(e->f->txn, &tagged) : rc;
}

static int forget_writer(struct chat_fold *f, const char *user)
{
    struct chat_member member;
    int rc = chat_member_get(f->txn, f->room, user, &member);
    if (rc == 0 && (member.flags & CHAT_WRITER) != 0) {
        member.flags &= (uint8_t)~CHAT_WRITER;
        rc = chat_member_put(f->txn, f->room, user, &member);
    }
    return rc == 0 ? user_index_set(f->txn, INDEX_WRITERS, user, f->room, 0, false) : rc;
}

int chat_fold_erase_user(struct chat_fold *f, const Weir__ChatEraseUser *m)
{
    struct erasing e = {.f = f, .writes_before = fold_writes(f->txn), .user = m->user};
    struct chat_member member;
    if (!name_valid(m->user)) {
        return VERDICT_MALFORMED;
    }
    int64_t since = -1;
    int rc = user_index_writer_since(f->txn, m->user, f->room, &since);
    if (rc != 0) {
        return rc;
    }
    if (m->before > 0 && since >= m->before) { /* the name may have a new owner */
        return VERDICT_FENCED;
    }
    rc = chat_member_get(f->txn, f->room, m->user, &member);
    if (rc == 0 && member.held > 0) {
        rc = view_scan(f->txn, KEY(chat_held, f->room), release_held, &e);
    }
    if (rc == 0) {
        rc = erase_in_blocks(&e);
    }
    for (const struct view_table *const *table = chat_tables; rc == 0 && *table != NULL; table++) {
        if ((*table)->with_user.level == CHAT_ERASURE_RULES) { /* the indexes of messages */
            rc = view_scan(f->txn, KEY(**table, f->room, m->user), erase_indexed, &e);
        }
    }
    if (rc == 0) {
        rc = view_scan(f->txn, KEY(chat_rejections, f->room, m->user), erase_indexed, &e);
    }
    f->detail = rc > 0;
    return rc == 0 ? forget_writer(f, m->user) : MIN(rc, 0);
}

struct room_search {
    struct views *views;
    uint32_t partition;
    char *room;
};

/* A program can write a room's records to another partition. Nobody reads or reaches those. */
static int take_room(void *data, const char *room, int64_t unused)
{
    const struct room_search *s = data;
    (void)unused;
    text_copy(s->room, NAME_LEN_MAX + 1, room);
    return chat_partition(s->views, room) == s->partition;
}

int chat_room_of_writer_in(struct views *views, uint32_t partition, const char *user,
                           char ret_room[NAME_LEN_MAX + 1])
{
    char room[NAME_LEN_MAX + 1];
    struct room_search s = {.views = views, .partition = partition, .room = room};
    struct fold_txn *txn = NULL;
    int rc =
        name_valid(user) ? views_read_begin(views, VIEW_CHAT, partition, &txn) : WEIR_ENOTFOUND;
    if (rc == 0) {
        rc = user_index_scan(txn, INDEX_WRITERS, user, take_room, &s);
        views_read_end(txn);
    }
    if (rc <= 0) {
        return rc == 0 ? WEIR_ENOTFOUND : rc;
    }
    memcpy(ret_room, room, sizeof(room));
    return 0;
}

/* --- What the engine's index lacks --- */

struct writer_walk {
    struct views *views;
    const char *user;
    user_index_cb cb;
    void *data;
};

static int visit_unindexed(void *data, const char *room, int64_t unused)
{
    const struct writer_walk *w = data;
    struct fold_txn *txn = NULL;
    int rc = chat_read_begin(w->views, room, &txn);
    if (rc != 0) {
        return rc == WEIR_EUNAVAILABLE ? 0 : rc; /* written to another partition */
    }
    rc = erasure_index_find(txn, KEY(chat_members, room, w->user), OWNER_USER);
    views_read_end(txn);
    return rc == WEIR_ENOTFOUND ? w->cb(w->data, room, unused) : rc;
}

int user_slice_rooms(struct views *views, struct user_slice slice, user_index_cb cb, void *data)
{
    static const struct user_index writers = {.kind = INDEX_WRITERS};
    struct writer_walk w = {.views = views, .user = slice.user, .cb = cb, .data = data};
    return user_index_slice(views, VIEW_CHAT, &writers, slice, visit_unindexed, &w);
}

struct points_search {
    const char *user;
    char *room;
};

static int look_in_room(void *data, const struct stored_key *kv)
{
    const struct points_search *s = data;
    text_copy(s->room, NAME_LEN_MAX + 1, stored_text(kv, "channel"));
    int rc = view_find(kv->txn, KEY(chat_points, s->room, s->user));
    if (rc == 0) {
        return WEIR_EEXISTS;
    }
    return rc == WEIR_ENOTFOUND ? 1 : rc;
}

int chat_search_points(struct views *views, uint32_t partition, const char *user,
                       char room[NAME_LEN_MAX + 1])
{
    const struct view_range later_rooms = {.prefix = KEY(chat_points),
                                           .from = KEY(chat_points, room, "\xff")};
    return views_scan_range(views, VIEW_CHAT, partition, later_rooms, look_in_room,
                            &(struct points_search){user, room});
}
