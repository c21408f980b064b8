/* Brings state from below rules level 9 into the form of erasure.h: removes the copies of texts and
 * what authors have deleted, and indexes the rest. What moderators have deleted gets its whole age
 * from now on. */

#include "views/chat/fold.h"

struct chat_migration {
    struct view_migration migration;
    size_t room_at; /* position of the room in its keys */
    int (*rewrite)(struct chat_fold *f, const struct stored_key *s);
};

/* --- Copies of a text --- */

static bool strip_plain(Weir__ChatRecord *r)
{
    char **text = NULL;
    if (r->body_case == CHAT_BODY(PIN)) {
        text = &r->pin->text;
    } else if (r->body_case == CHAT_BODY(RESTORE)) {
        text = &r->restore->text;
    } else if (r->body_case == CHAT_BODY(REVIEW) && r->review->allow) {
        text = &r->review->text;
    }
    if (text == NULL || (*text)[0] == '\0') {
        return false;
    }
    *text = message_text("");
    return true;
}

static int strip(struct fold_txn *txn, Weir__ChatRecord *r, bool *ret_changed)
{
    size_t n_changes = r->body_case == CHAT_BODY(UNDO) ? r->undo->n_changes : 0;
    int rc = 0;
    *ret_changed = strip_plain(r);
    for (size_t i = 0; rc == 0 && i < n_changes; i++) {
        ProtobufCBinaryData *packed = &r->undo->changes[i];
        Weir__ChatRecord *change = NULL;
        rc = value_unpack(txn, packed->data, packed->len, r->base.descriptor, &change);
        if (rc == 0 && strip_plain(change)) {
            *ret_changed = true;
            rc = value_pack(txn, &change->base, packed);
        }
    }
    return rc;
}

/* --- Kinds of keys --- */

/* A pin could outlast its message. The message then becomes an item again. */
static int rewrite_pin(struct chat_fold *f, const struct stored_key *s)
{
    Weir__ChatExtras *x = NULL;
    struct chat_item item;
    struct chat_draft d;
    int rc = value_unpack(f->txn, s->value, s->value_len, &weir__chat_extras__descriptor, &x);
    if (rc != 0 || x->pin == NULL || x->pin->text[0] == '\0') {
        return rc;
    }
    rc = chat_item_get(f->txn, f->room, x->pin->target, &item);
    if (rc == 0 && item.record == NULL) {
        chat_draft(&d, f->room, CHAT_BODY(MESSAGE));
        d.message.user = x->pin->user;
        d.message.text = x->pin->text;
        item = (struct chat_item){.offset = x->pin->target, .record = &d.record};
    }
    rc = rc == 0 ? chat_keep_pinned(f, &item) : rc;
    x->pin->text = message_text("");
    return rc == 0 ? chat_extras_put(f->txn, f->room, x) : rc;
}

static int rewrite_item(struct chat_fold *f, const struct stored_key *s)
{
    struct chat_item item;
    bool changed = false;
    if (chat_is_block(s->value, s->value_len)) { /* of a later level */
        return 0;
    }
    int rc = chat_item_get(f->txn, f->room, stored_key_number(s), &item);
    if (rc != 0 || item.record == NULL) {
        return rc;
    }
    Weir__ChatRecord *r = (Weir__ChatRecord *)(uintptr_t)item.record; /* decoded for this call */
    if (r->body_case == CHAT_BODY(MESSAGE)) {
        rc = chat_note_writer(f, r->message->user);
    }
    if (rc == 0 && chat_needs_author_index(f, &item)) {
        rc = chat_author_index(f, &item, true);
    }
    if (rc == 0 && item.deleted_by != NULL) {
        return chat_withdrawn(&item) ? chat_blank(f, &item) : chat_settle(f, item.offset);
    }
    rc = rc == 0 ? strip(f->txn, r, &changed) : rc;
    return rc == 0 && changed ? chat_item_rewrite(f, &item) : rc;
}

/* What else an action needs: a held message, an entry of the log, or an effect. */
static int index_action(struct chat_fold *f, const Weir__ChatRecord *r, int64_t offset)
{
    struct chat_item item = {0};
    if (r->body_case == CHAT_BODY(MESSAGE)) {
        return chat_note_writer(f, r->message->user);
    }
    if (r->body_case == CHAT_BODY(REVIEW) && !r->review->allow && r->review->text[0] != '\0') {
        return chat_note_rejection(f, r->review->user, offset);
    }
    int rc = 0;
    if (r->body_case == CHAT_BODY(PIN)) { /* an undo may bring it back */
        rc = chat_item_get(f->txn, f->room, r->pin->target, &item);
    }
    return rc == 0 && item.record != NULL ? chat_keep_pinned(f, &item) : rc;
}

static int rewrite_action(struct chat_fold *f, const struct stored_key *s)
{
    Weir__ChatAction *a = NULL;
    struct view_key k = {0};
    bool changed = false;
    int rc = value_unpack(f->txn, s->value, s->value_len, &weir__chat_action__descriptor, &a);
    if (rc != 0 || a->record == NULL) {
        return rc;
    }
    view_key_bytes(&k, s->key, s->key_len);
    rc = index_action(f, a->record, stored_key_number(s));
    rc = rc == 0 ? strip(f->txn, a->record, &changed) : rc;
    return rc == 0 && changed ? value_put(f->txn, &k, &a->base) : rc;
}

/* --- The list --- */

static int in_room(const struct view_migration *migration, const struct stored_key *s)
{
    const struct chat_migration *m = (const void *)migration; /* its first member */
    char room[NAME_LEN_MAX + 1];
    struct chat_fold f = {.txn = s->txn, .room = room, .now_ms = s->now_ms};
    struct cursor c;
    cursor_init(&c, s->key, s->key_len);
    (void)cursor_take(&c, m->room_at);
    text_take(&c, room, sizeof(room));
    return cursor_ok(&c) ? m->rewrite(&f, s) : WEIR_ECORRUPT;
}

#define MIGRATION(id, prefix) {id, CHAT_ERASURE_RULES, prefix, in_room}
#define EFFECTS               "\377effect"

static const struct chat_migration pin = {MIGRATION(MIGRATION_PIN, "x"), 1, rewrite_pin};
static const struct chat_migration items = {MIGRATION(MIGRATION_ITEMS, "m"), 1, rewrite_item};
static const struct chat_migration replays = {MIGRATION(MIGRATION_REPLAYS, "a"), 1, rewrite_item};
static const struct chat_migration held = {MIGRATION(MIGRATION_HELD, "q"), 1, rewrite_action};
static const struct chat_migration logged = {MIGRATION(MIGRATION_LOG, "l"), 1, rewrite_action};
static const struct chat_migration effects = {MIGRATION(MIGRATION_EFFECTS, EFFECTS),
                                              sizeof(EFFECTS), rewrite_action};

/* Items move from 'm' to 'a', so 'a' comes later. */
const struct view_migration *const chat_migrations[] = {
    &chat_bans_index.migration,
    &pin.migration,
    &items.migration,
    &replays.migration,
    &held.migration,
    &logged.migration,
    &effects.migration,
    NULL,
};
