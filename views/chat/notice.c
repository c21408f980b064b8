/* Events that come from other partitions, or go to them. */
#include <string.h>

#include "views/accounts/accounts.h"
#include "views/chat/fold.h"
#include "views/outbox.h"

#define RAID_PAUSE_MS 60000

static int give_flag(struct chat_fold *f, const char *user, uint8_t flag, bool *ret_had)
{
    struct chat_member member;
    int rc = chat_member_get(f->txn, f->room, user, &member);
    *ret_had = (member.flags & flag) != 0;
    member.flags |= flag;
    return rc == 0 ? chat_member_put(f->txn, f->room, user, &member) : rc;
}

static bool notice_valid(const Weir__ChatNotice *n)
{
    return text_is_word(n->source_topic, 1, CHAT_TOPIC_MAX) && n->source_offset >= 0 &&
           text_is_word(n->kind, 1, CHAT_KIND_MAX) && name_valid(n->user) &&
           n->tier <= CHAT_TIER_MAX && text_valid_within(n->text, CHAT_NOTICE_TEXT_MAX);
}

static bool details_valid(const Weir__ChatNotice *n)
{
    const Weir__ChatTip *tip = n->tip;
    return text_is_word(n->cause, 0, CHAT_KIND_MAX) &&
           (tip == NULL || (tip->minor >= 0 && text_is_word(tip->currency, 3, 3) &&
                            text_valid_within(tip->message, CHAT_NOTICE_TEXT_MAX)));
}

static void set_badge(const struct chat_fold *f, const Weir__ChatNotice *n,
                      struct chat_member *member)
{
    size_t n_tiers = fold_rules(f->txn) >= VIEW_RULES_8 ? n->n_tier_until_ms : 0;
    member->badge = (struct chat_badge){n->tier, n->months, n->expires_ms};
    for (size_t i = 0; i < CHAT_TIER_MAX; i++) {
        member->tier_until_ms[i] = i < n_tiers ? n->tier_until_ms[i] : 0;
    }
}

int chat_fold_notice(struct chat_fold *f, const Weir__ChatNotice *n)
{
    struct chat_member member;
    bool seen = false;
    if (!notice_valid(n) || (fold_rules(f->txn) >= VIEW_RULES_16 && !details_valid(n))) {
        return VERDICT_MALFORMED;
    }
    int rc = chat_notice_find(f->txn, f->room, n->source_topic, n->source_partition,
                              n->source_offset, &seen);
    if (rc != 0) {
        return rc;
    }
    if (seen) {
        return chat_refuse(f, VERDICT_DUPLICATE, -1);
    }
    const struct table_key *source =
        KEY(chat_notices, f->room, n->source_topic, n->source_partition, n->source_offset);
    rc = view_set(f->txn, source, true);
    if (rc == 0) {
        rc = chat_member_get(f->txn, f->room, n->user, &member);
    }
    if (rc == 0 && n->tier > 0) {
        set_badge(f, n, &member);
        f->outcome->badge = member.badge;
        rc = chat_member_put(f->txn, f->room, n->user, &member);
    }
    if (rc == 0 && fold_rules(f->txn) >= VIEW_RULES_6 && name_valid(n->by)) {
        rc = give_flag(f, n->by, CHAT_GIFTER, &seen);
    }
    if (rc != 0 || (n->hidden && fold_rules(f->txn) >= VIEW_RULES_8)) {
        return rc;
    }
    return chat_show(f, f->record->message);
}

static bool copy_valid(const Weir__ChatCopy *m)
{
    return m->number >= 0 && text_is_word(m->kind, 1, CHAT_KIND_MAX) &&
           text_is_word(m->user, 0, NAME_LEN_MAX) && text_is_word(m->channel, 0, NAME_LEN_MAX) &&
           text_is_word(m->broadcast, 0, 16) && text_valid_within(m->title, ACCOUNT_TITLE_MAX) &&
           text_valid_within(m->category, ACCOUNT_CATEGORY_MAX);
}

int chat_fold_copy(struct chat_fold *f, const Weir__ChatCopy *m)
{
    struct chat_draft d;
    int64_t newest = -1;
    bool again = false;
    const struct table_key *key = KEY(chat_copies, f->room, m->source_topic, m->source_partition);
    int rc = copy_valid(m) ? view_get_number(f->txn, key, &newest) : VERDICT_MALFORMED;
    if (rc != 0 || m->number <= newest) {
        return rc != 0 ? rc : chat_refuse(f, VERDICT_DUPLICATE, -1);
    }
    rc = view_put_number(f->txn, key, m->number);
    if (rc == 0 && strcmp(m->kind, "follow") == 0) {
        rc = give_flag(f, m->user, CHAT_FOLLOWED, &again);
    }
    if (fold_rules(f->txn) >= VIEW_RULES_8 && (again || m->hidden)) {
        return rc;
    }
    chat_draft(&d, f->room, CHAT_BODY(COPY));
    d.copy = *m;
    d.copy.again = again;
    return rc == 0 ? chat_show(f, &d.record) : rc;
}

int chat_fold_raid(struct chat_fold *f, const Weir__ChatRaid *m)
{
    Weir__ChatCopy event = WEIR__CHAT_COPY__INIT;
    Weir__ChatExtras *x = NULL;
    bool valid = name_valid(m->by) && name_valid(m->channel) && strcmp(m->channel, f->room) != 0;
    int rc = valid ? view_get(f->txn, KEY(chat_extras, f->room), &x) : VERDICT_MALFORMED;
    if (rc != 0 || (x->raid_ms != 0 && f->now_ms - x->raid_ms < RAID_PAUSE_MS)) {
        return rc != 0 ? rc : VERDICT_EXISTS;
    }
    x->raid_ms = f->now_ms;
    event.channel = message_text(f->room);
    event.viewers = m->viewers;
    rc = view_put(f->txn, KEY(chat_extras, f->room), &x->base);
    rc = rc == 0 ? outbox_post(f->txn, m->channel, "raided", &event) : rc;
    return rc == 0 ? chat_show(f, f->record->message) : rc;
}
