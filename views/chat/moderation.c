/* Judges the records of moderators. */
#include <string.h>

#include "views/chat/fold.h"

static int act_unseen(struct chat_fold *f, const Weir__ChatRecord *r, const char *user)
{
    int rc = chat_effect(f, r);
    return rc == 0 ? chat_log(f, r, user) : rc;
}

static int act(struct chat_fold *f, const Weir__ChatRecord *r, const char *user)
{
    int rc = act_unseen(f, r, user);
    return rc == 0 ? chat_show(f, r) : rc;
}

/* --- Messages --- */

/* Of notices, those with a user's own words. */
static bool may_delete(const struct chat_fold *f, const Weir__ChatRecord *r)
{
    return r->body_case == WEIR__CHAT_RECORD__BODY_MESSAGE ||
           (r->body_case == WEIR__CHAT_RECORD__BODY_NOTICE && fold_rules(f->txn) >= VIEW_RULES_4 &&
            strcmp(r->notice->kind, CHAT_NOTICE_TIP) == 0);
}

/* `r` deletes or restores the message at this offset. */
static int mark(struct chat_fold *f, const Weir__ChatRecord *r, int64_t offset)
{
    const char *by = chat_field(r, "by");
    bool deleted = r->body_case == CHAT_BODY(DELETE);
    struct chat_item item;
    int rc = name_valid(by) && offset >= 0 ? chat_item_get(f->txn, f->room, offset, &item)
                                           : VERDICT_MALFORMED;
    if (rc != 0 || item.record == NULL || !may_delete(f, item.record)) {
        return rc != 0 ? rc : VERDICT_NOT_FOUND;
    }
    if ((item.deleted_by != NULL) == deleted) {
        return VERDICT_EXISTS;
    }
    if (chat_is_blank(f, &item)) {
        return chat_withdrawn(&item) ? VERDICT_FENCED : VERDICT_NOT_FOUND;
    }
    const char *author = chat_field(item.record, "user");
    if (strcmp(author, by) == 0 && (deleted || chat_withdrawn(&item))) { /* no act of moderation */
        rc = chat_target_set(f, r, f->now_ms);
        rc = rc == 0 ? chat_show(f, r) : rc;
    } else if (fold_rules(f->txn) >= VIEW_RULES_6 && chat_withdrawn(&item)) {
        return VERDICT_FENCED;
    } else {
        rc = act(f, r, author);
    }
    return rc == 0 ? chat_settle(f, offset) : rc;
}

int chat_fold_delete(struct chat_fold *f, const Weir__ChatDelete *m)
{
    return mark(f, f->record->message, m->offset);
}

int chat_fold_restore(struct chat_fold *f, const Weir__ChatRestore *m)
{
    struct chat_draft d;
    if (!chat_erases(f)) {
        return chat_text_valid(m->text) ? mark(f, f->record->message, m->offset)
                                        : VERDICT_MALFORMED;
    }
    chat_draft(&d, f->room, CHAT_BODY(RESTORE));
    d.restore.offset = m->offset;
    d.restore.by = m->by;
    return mark(f, &d.record, m->offset);
}

#define PURGED_MAX 20000 /* by one record; more than a room's newest events */

struct purging {
    struct chat_fold *f;
    const Weir__ChatPurge *m;
    bool own;
    unsigned n;
};

static int purge_one(void *data, int64_t offset)
{
    struct purging *p = data;
    struct chat_fold *f = p->f;
    struct chat_item item;
    struct chat_draft d;
    Weir__ChatMessage *held = NULL;
    bool all = p->m->user[0] == '\0';
    if (p->n >= PURGED_MAX) {
        return 1;
    }
    chat_draft(&d, f->room, CHAT_BODY(DELETE));
    d.delete_.offset = offset;
    d.delete_.by = p->m->by;
    int rc = chat_item_get(f->txn, f->room, d.delete_.offset, &item);
    if (rc == 0 && item.record == NULL) {
        p->n++;
        rc = chat_release(f, d.delete_.offset, &held);
        return rc < 0 ? rc : 0;
    }
    /* What another moderator deleted is deleted again: it must stay hidden if that is undone. */
    if (rc != 0 || !may_delete(f, item.record) || chat_withdrawn(&item) ||
        (item.deleted_by != NULL && (all || p->own || strcmp(item.deleted_by, p->m->by) == 0))) {
        return rc;
    }
    p->n++;
    rc = p->own ? chat_target_set(f, &d.record, f->now_ms) : chat_effect(f, &d.record);
    return rc == 0 ? chat_settle(f, item.offset) : rc;
}

static int purge_entry(void *data, const struct chat_entry *entry)
{
    return purge_one(data, entry->offset);
}

static int purge_user(struct purging *p)
{
    struct chat_fold *f = p->f;
    const struct chat_tagged tagged = {
        .room = f->room, .user = p->m->user, .cb = purge_one, .data = p};
    int rc = chat_offsets_scan(f->txn, KEY(chat_nonces, f->room, p->m->user), false, purge_one, p);
    if (rc == 0) {
        rc = chat_tagged_each(f->txn, &tagged);
    }
    const struct table_key *others = KEY(chat_items_by_user, f->room, p->m->user);
    return rc == 0 ? chat_offsets_scan(f->txn, others, true, purge_one, p) : rc;
}

int chat_fold_purge(struct chat_fold *f, const Weir__ChatPurge *m)
{
    struct purging p = {.f = f, .m = m, .own = strcmp(m->user, m->by) == 0};
    if (!name_valid(m->by) || (m->user[0] != '\0' && !name_valid(m->user))) {
        return VERDICT_MALFORMED;
    }
    int rc = m->user[0] != '\0' ? purge_user(&p)
                                : chat_items_scan(f->txn, f->room, 0, false, purge_entry, &p);
    rc = rc < 0 ? rc : 0;
    if (rc == 0 && p.n == 0 && m->user[0] != '\0') {
        return VERDICT_NOT_FOUND;
    }
    rc = rc == 0 && !p.own ? chat_log(f, f->record->message, m->user) : rc;
    return rc == 0 ? chat_show(f, f->record->message) : rc;
}

int chat_fold_pin(struct chat_fold *f, const Weir__ChatPin *m)
{
    struct chat_item item;
    struct chat_draft d;
    int rc = name_valid(m->by) && m->target >= -1 ? chat_item_get(f->txn, f->room, m->target, &item)
                                                  : VERDICT_MALFORMED;
    if (rc != 0) {
        return rc;
    }
    chat_draft(&d, f->room, CHAT_BODY(PIN));
    d.pin.target = m->target;
    d.pin.by = m->by;
    if (m->target >= 0) {
        if (item.record == NULL || !may_delete(f, item.record) || item.deleted_by != NULL) {
            return VERDICT_NOT_FOUND;
        }
        d.pin.user = message_text(chat_field(item.record, "user"));
        d.pin.text = message_text(chat_erases(f) ? "" : chat_field(item.record, "text"));
    }
    return act(f, &d.record, "");
}

/* --- Bans --- */

/* True when the current ban ends later than one until until_ms. */
static bool ban_outlasts(const struct chat_member *member, int64_t now_ms, int64_t until_ms)
{
    return chat_member_banned(member, now_ms) && until_ms != 0 &&
           (member->until_ms == 0 || member->until_ms > until_ms);
}

static int drop_held(void *data, int64_t offset)
{
    Weir__ChatMessage *held = NULL;
    int rc = chat_release(data, offset, &held);
    return rc < 0 ? rc : 0;
}

int chat_fold_ban(struct chat_fold *f, const Weir__ChatBan *m)
{
    struct chat_member member;
    if (!name_valid(m->user) || !name_valid(m->by) || m->seconds > CHAT_BAN_SECONDS_MAX ||
        !text_valid_within(m->reason, CHAT_REASON_MAX)) {
        return VERDICT_MALFORMED;
    }
    int rc = chat_member_get(f->txn, f->room, m->user, &member);
    if (rc != 0) {
        return rc;
    }
    int64_t now = f->now_ms;
    int64_t until_ms = m->seconds == 0 ? 0 : now + (int64_t)m->seconds * 1000;
    if (fold_rules(f->txn) >= VIEW_RULES_2 && ban_outlasts(&member, now, until_ms)) {
        return chat_refuse(f, VERDICT_EXISTS, member.until_ms);
    }
    if (fold_rules(f->txn) >= VIEW_RULES_8 && until_ms == 0 && member.held > 0) {
        rc = chat_offsets_scan(f->txn, KEY(chat_nonces, f->room, m->user), false, drop_held, f);
    }
    return rc < 0 ? rc : act(f, f->record->message, m->user);
}

int chat_fold_unban(struct chat_fold *f, const Weir__ChatUnban *m)
{
    struct chat_member member;
    if (!name_valid(m->user) || !name_valid(m->by)) {
        return VERDICT_MALFORMED;
    }
    int rc = chat_member_get(f->txn, f->room, m->user, &member);
    if (rc != 0) {
        return rc;
    }
    if (!chat_member_banned(&member, f->now_ms)) {
        return VERDICT_NOT_FOUND;
    }
    return act(f, f->record->message, m->user);
}

/* --- The stage --- */

int chat_fold_stage_action(struct chat_fold *f, const Weir__ChatStageAction *m)
{
    const bool invites = strcmp(m->action, "invite") == 0;
    const bool is_known = invites || strcmp(m->action, "mute") == 0 ||
                          strcmp(m->action, "unmute") == 0 || strcmp(m->action, "remove") == 0;
    if (!is_known || !name_valid(m->by) || (m->user[0] != '\0' && !name_valid(m->user))) {
        return VERDICT_MALFORMED;
    }
    return chat_log(f, f->record->message, m->user);
}

/* --- Settings and the policy --- */

static int set(struct chat_fold *f, uint32_t setting, uint32_t value, const char *by)
{
    bool valid = setting < CHAT_SETTINGS && value <= chat_setting_infos[setting].max &&
                 name_valid(by) && fold_rules(f->txn) >= chat_setting_infos[setting].level;
    return valid ? act(f, f->record->message, "") : VERDICT_MALFORMED;
}

int chat_fold_slow(struct chat_fold *f, const Weir__ChatSlow *m)
{
    return set(f, CHAT_SLOW, m->seconds, m->by);
}

int chat_fold_set(struct chat_fold *f, const Weir__ChatSet *m)
{
    return set(f, m->setting, m->value, m->by);
}

bool chat_filter_valid(const Weir__ChatFilter *m)
{
    bool valid = m->pattern[0] != '\0' && text_valid_within(m->pattern, CHAT_PATTERN_MAX) &&
                 m->n_exceptions <= CHAT_EXCEPTIONS_MAX;
    for (size_t i = 0; valid && i < m->n_exceptions; i++) {
        valid = text_valid_within(m->exceptions[i], CHAT_PATTERN_MAX);
    }
    return valid && (strcmp(m->action, "hold") == 0 || strcmp(m->action, "block") == 0 ||
                     strcmp(m->action, "off") == 0);
}

int chat_fold_filter(struct chat_fold *f, const Weir__ChatFilter *m)
{
    return name_valid(m->by) && chat_filter_valid(m) ? act_unseen(f, f->record->message, "")
                                                     : VERDICT_MALFORMED;
}

int chat_fold_ban_list(struct chat_fold *f, const Weir__ChatBanList *m)
{
    bool valid = name_valid(m->by) && name_valid(m->channel) && strcmp(m->channel, f->room) != 0;
    return valid ? act_unseen(f, f->record->message, "") : VERDICT_MALFORMED;
}

int chat_fold_emote(struct chat_fold *f, const Weir__ChatEmote *m)
{
    struct chat_draft d;
    if (!text_is_word(m->name, 2, CHAT_EMOTE_NAME_MAX) || m->tier > CHAT_TIER_MAX) {
        return VERDICT_MALFORMED;
    }
    chat_draft(&d, f->room, CHAT_BODY(EMOTE));
    d.emote = *m;
    d.emote.version = f->record->offset;
    int rc = chat_target_set(f, &d.record, f->now_ms);
    return rc == 0 ? chat_show(f, &d.record) : rc;
}
