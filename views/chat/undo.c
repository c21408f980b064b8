/* The moderation log, and undoing its entries (views/effects.h). */
#include <string.h>

#include "base/fault.h"
#include "views/chat/fold.h"
#include "views/effects.h"

/* For one record. They bound its time and the size of its event. */
#define EFFECTS_MAX      32
#define CHANGE_BYTES_MAX 3000

Weir__ChatAction chat_action(const Weir__ChatRecord *r, int64_t ms)
{
    Weir__ChatAction action = WEIR__CHAT_ACTION__INIT;
    action.time = ms;
    action.record = (Weir__ChatRecord *)(uintptr_t)r; /* packing only reads */
    return action;
}

int chat_log(struct chat_fold *f, const Weir__ChatRecord *r, const char *user)
{
    const Weir__ChatAction action = chat_action(r, f->now_ms);
    if (fold_rules(f->txn) < VIEW_RULES_6) {
        return 0;
    }
    f->outcome->for_moderators = true;
    int rc = view_put(f->txn, KEY(chat_actions, f->room, f->record->offset), &action.base);
    if (rc != 0 || user[0] == '\0') {
        return rc;
    }
    return view_set(f->txn, KEY(chat_actions_by_user, f->room, user, f->record->offset), true);
}

int chat_effect(struct chat_fold *f, const Weir__ChatRecord *r)
{
    char target[EFFECT_TARGET_SIZE];
    const struct effect e = {f->room, chat_field(r, "by"), target, f->now_ms, f->record->offset};
    struct chat_draft state;
    Weir__ChatAction before = WEIR__CHAT_ACTION__INIT, after = chat_action(r, f->now_ms);
    before.record = &state.record;
    chat_target_name(r, target, sizeof(target));
    int rc = chat_target_get(f, r, e.actor, &state, &before.time);
    rc = rc == 0 ? chat_target_set(f, r, f->now_ms) : rc;
    return rc == 0 && fold_rules(f->txn) >= VIEW_RULES_6
               ? effects_note(f->txn, &e, &before.base, &after.base)
               : rc;
}

/* --- Undo --- */

struct undoing {
    struct chat_fold *f;
    const Weir__ChatUndo *m;
    Weir__ChatAction *valid; /* decides the present target */
    size_t n_effects, n_changes, bytes;
    ProtobufCBinaryData changes[EFFECTS_MAX];
};

static int64_t ban_end(const Weir__ChatAction *a)
{
    uint32_t seconds = a->record->ban->seconds;
    return seconds == 0 ? INT64_MAX : a->time + (int64_t)seconds * 1000;
}

/* The newest value decides. Of the bans since the last unban, the longest one does. */
static int choose(void *data, const struct stored_key *kv)
{
    struct undoing *u = data;
    Weir__ChatAction *a = NULL;
    int rc = stored_message(kv, &a);
    if (rc != 0) {
        return rc;
    }
    bool ban = a->record->body_case == CHAT_BODY(BAN);
    if (u->valid == NULL || (ban && ban_end(a) > ban_end(u->valid))) {
        u->valid = a;
    }
    return !ban || ban_end(a) == INT64_MAX;
}

/* Adds the target's new state to the event. Filters and ban lists are not public. */
static int describe(struct undoing *u, const Weir__ChatRecord *r, const struct chat_item *item)
{
    struct chat_fold *f = u->f;
    struct chat_draft d;
    int64_t ms = 0;
    if (r->body_case == CHAT_BODY(FILTER) || r->body_case == CHAT_BODY(BAN_LIST)) {
        return 0;
    }
    int rc = chat_target_get(f, r, u->m->by, &d, &ms);
    if (d.record.body_case == CHAT_BODY(BAN) && d.ban.seconds > 0) {
        d.ban.seconds -= (uint32_t)((f->now_ms - ms) / 1000);
    } else if (d.record.body_case == CHAT_BODY(RESTORE) && !chat_erases(f)) {
        d.restore.text = message_text(chat_field(item->record, "text"));
    }
    rc = rc == 0 ? value_pack(f->txn, &d.record.base, &u->changes[u->n_changes]) : rc;
    u->bytes += u->changes[u->n_changes++].len;
    return rc;
}

static int apply_valid(struct undoing *u, const char *actor)
{
    const Weir__ChatRecord *r = u->valid->record;
    struct chat_item item = {0};
    bool deletes = r->body_case == CHAT_BODY(DELETE);
    if (deletes || r->body_case == CHAT_BODY(RESTORE)) {
        int rc = chat_item_get(u->f->txn, u->f->room,
                               deletes ? r->delete_->offset : r->restore->offset, &item);
        if (rc != 0 || item.record == NULL || chat_is_blank(u->f, &item) ||
            (chat_withdrawn(&item) && strcmp(item.deleted_by, actor) != 0)) {
            return rc;
        }
    }
    int rc = fault_on("undo_lost") ? 0 : chat_target_set(u->f, r, u->valid->time);
    if (rc == 0 && deletes) {
        rc = chat_settle(u->f, item.offset);
    }
    return rc >= 0 ? describe(u, r, &item) : rc; /* a full policy stays as it is */
}

static int on_invalid(void *data, const struct effect *e)
{
    struct undoing *u = data;
    Weir__ChatAction *logged = NULL;
    u->valid = NULL;
    int rc = effects_of(u->f->txn, e, choose, u);
    rc = rc >= 0 ? view_get(u->f->txn, KEY(chat_actions, e->scope, e->offset), &logged) : rc;
    if (rc != 0 || u->valid == NULL || logged->record == NULL) {
        return rc != 0 ? rc : WEIR_ECORRUPT;
    }
    logged->undone_by = u->m->by;
    rc = view_put(u->f->txn, KEY(chat_actions, e->scope, e->offset), &logged->base);
    rc = rc == 0 ? apply_valid(u, e->actor) : rc;
    return rc != 0 ? rc : ++u->n_effects == EFFECTS_MAX || u->bytes >= CHANGE_BYTES_MAX;
}

int chat_fold_undo(struct chat_fold *f, const Weir__ChatUndo *m)
{
    struct effect_range range = {f->room, m->moderator, m->from, m->to == 0 ? INT64_MAX : m->to,
                                 m->target};
    struct undoing u = {.f = f, .m = m};
    struct chat_draft d;
    if (!name_valid(m->moderator) || !name_valid(m->by) || m->from < 0 || range.to_ms < m->from ||
        m->n_changes > 0) {
        return VERDICT_MALFORMED;
    }
    if (m->target != 0) {
        Weir__ChatAction *logged = NULL;
        int rc = view_get(f->txn, KEY(chat_actions, f->room, m->target), &logged);
        if (rc != 0 || logged->record == NULL) {
            return rc != 0 ? rc : VERDICT_NOT_FOUND;
        }
        range.from_ms = range.to_ms = logged->time;
    }
    int more = effects_invalidate(f->txn, &range, on_invalid, &u);
    if (more < 0 || u.n_effects == 0) {
        return more < 0 ? more : VERDICT_NOT_FOUND;
    }
    f->detail = more;
    f->outcome->for_moderators = true;
    chat_draft(&d, f->room, CHAT_BODY(UNDO));
    d.undo = *m;
    d.undo.changes = u.changes;
    d.undo.n_changes = u.n_changes;
    return u.n_changes > 0 ? chat_show(f, &d.record) : 0;
}
