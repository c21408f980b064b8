/* Brings state from below rules level 9 into the form of erasure.h: removes the copies of texts and
 * what authors have deleted, and indexes the rest. What moderators have deleted gets its whole age
 * from now on. */

#include "views/chat/fold.h"
#include "views/effects.h"

struct chat_migration {
    struct view_migration migration;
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

/* --- Tables --- */

/* A pin could outlast its message. The message then becomes an item again. */
static int rewrite_pin(struct chat_fold *f, const struct stored_key *s)
{
    Weir__ChatExtras *x = NULL;
    struct chat_item item;
    struct chat_draft d;
    int rc = stored_message(s, &x);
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
    return rc == 0 ? view_put(f->txn, KEY(chat_extras, f->room), &x->base) : rc;
}

static int rewrite_item(struct chat_fold *f, const struct stored_key *s)
{
    struct chat_item item;
    bool changed = false;
    if (chat_is_block(s->value, s->value_len)) { /* of a later level */
        return 0;
    }
    int rc = chat_item_get(f->txn, f->room, stored_number(s, "offset"), &item);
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
    bool changed = false;
    int rc = stored_message(s, &a);
    if (rc != 0 || a->record == NULL) {
        return rc;
    }
    rc = index_action(f, a->record, stored_number(s, "offset"));
    rc = rc == 0 ? strip(f->txn, a->record, &changed) : rc;
    return rc == 0 && changed ? view_put(f->txn, s->parts, &a->base) : rc;
}

/* --- The list --- */

static int in_room(const struct view_migration *migration, const struct stored_key *s)
{
    const struct chat_migration *m = (const void *)migration; /* its first member */
    struct chat_fold f = {.txn = s->txn, .room = stored_text(s, "channel"), .now_ms = s->now_ms};
    return m->rewrite(&f, s);
}

#define MIGRATION(id, table) {MIGRATION_##id, CHAT_ERASURE_RULES, &(table), in_room}

static const struct chat_migration pin = {MIGRATION(PIN, chat_extras), rewrite_pin};
static const struct chat_migration items = {MIGRATION(ITEMS, chat_items), rewrite_item};
static const struct chat_migration replays = {MIGRATION(REPLAYS, chat_old_items), rewrite_item};
static const struct chat_migration held = {MIGRATION(HELD, chat_held), rewrite_action};
static const struct chat_migration logged = {MIGRATION(LOG, chat_actions), rewrite_action};
static const struct chat_migration effects = {MIGRATION(EFFECTS, effect_values), rewrite_action};

/* Items move to chat_old_items, so that table comes later. */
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
