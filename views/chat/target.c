/* Reads and sets what moderators change. These functions don't judge. */
#include <stdio.h>
#include <string.h>

#include "views/chat/fold.h"
#include "views/look_alike.h"
#include "views/user_index.h"

/* A target's present state, as it is being described. */
struct state {
    char *by;
    struct chat_draft *d;
    int64_t ms;
};

/* --- Bans --- */

int chat_ban_index(struct chat_fold *f, const char *user, bool banned)
{
    const struct skeletons s = skeletons_of(user);
    unsigned n = fold_rules(f->txn) >= VIEW_RULES_6 ? SKELETONS : 0;
    int rc = user_index_set(f->txn, INDEX_BANS, user, f->room, 0, banned);
    for (unsigned i = 0; i < n && rc == 0; i++) {
        rc = view_set(f->txn, KEY(chat_look_alikes, f->room, s.of[i], user), banned);
    }
    return rc == 0 ? view_set(f->txn, KEY(chat_bans, f->room, user), banned) : rc;
}

static int describe_ban(const struct stored_key *s, struct user_index_entry *e)
{
    bool fits = stored_name(s, "channel", e->channel) && stored_name(s, "user", e->user);
    return fits ? 0 : WEIR_ECORRUPT;
}

const struct user_index chat_bans_index = USER_INDEX(BANS, &chat_bans, describe_ban);

static int ban_get(struct chat_fold *f, const Weir__ChatRecord *r, struct state *s)
{
    struct chat_member member;
    char *user = message_text(chat_field(r, "user"));
    int rc = chat_member_get(f->txn, f->room, user, &member);
    if (rc != 0 || !chat_member_banned(&member, f->now_ms)) {
        chat_draft(s->d, f->room, CHAT_BODY(UNBAN));
        s->d->unban.user = user;
        s->d->unban.by = s->by;
        return rc;
    }
    chat_draft(s->d, f->room, CHAT_BODY(BAN));
    s->d->ban.user = user;
    s->d->ban.by = message_text(member.by);
    s->d->ban.reason = message_text(member.reason);
    s->d->ban.seconds =
        member.until_ms == 0 ? 0 : (uint32_t)((member.until_ms - member.at_ms) / 1000);
    s->ms = member.at_ms;
    return 0;
}

static int ban_set(struct chat_fold *f, const Weir__ChatRecord *r, int64_t ms)
{
    struct chat_member member;
    const char *user = chat_field(r, "user");
    int rc = chat_member_get(f->txn, f->room, user, &member);
    member.banned = r->body_case == CHAT_BODY(BAN);
    if (member.banned) {
        member.at_ms = ms;
        member.until_ms = r->ban->seconds == 0 ? 0 : ms + (int64_t)r->ban->seconds * 1000;
        member.by = r->ban->by;
        member.reason = r->ban->reason;
    }
    rc = rc == 0 ? chat_member_put(f->txn, f->room, user, &member) : rc;
    return rc == 0 ? chat_ban_index(f, user, member.banned) : rc;
}

/* --- The pin --- */

static int pin_get(struct chat_fold *f, const Weir__ChatRecord *r, struct state *s)
{
    Weir__ChatExtras *x = NULL;
    int rc = view_get(f->txn, KEY(chat_extras, f->room), &x);
    chat_draft(s->d, f->room, r->body_case);
    s->d->pin.target = -1;
    s->d->pin.by = s->by;
    if (rc == 0 && x->pin != NULL) {
        s->d->pin = *x->pin;
    }
    if (chat_erases(f)) {
        s->d->pin.text = message_text("");
    }
    return rc;
}

static int pin_set(struct chat_fold *f, const Weir__ChatRecord *r, int64_t ms)
{
    Weir__ChatExtras *x = NULL;
    struct chat_item item;
    (void)ms;
    int rc = chat_item_get(f->txn, f->room, r->pin->target, &item);
    rc = rc == 0 ? view_get(f->txn, KEY(chat_extras, f->room), &x) : rc;
    if (rc != 0) {
        return rc;
    }
    Weir__ChatPin pin = *r->pin;
    x->pin = pin.target >= 0 && item.deleted_by == NULL ? &pin : NULL;
    if (chat_erases(f) && item.record == NULL) {
        x->pin = NULL;
    } else if (chat_erases(f)) {
        pin.text = message_text("");
        rc = chat_keep_pinned(f, &item);
    }
    return rc == 0 ? view_put(f->txn, KEY(chat_extras, f->room), &x->base) : rc;
}

/* --- Deletions --- */

static int64_t message_of(const Weir__ChatRecord *r)
{
    return r->body_case == CHAT_BODY(DELETE) ? r->delete_->offset : r->restore->offset;
}

static int deletion_get(struct chat_fold *f, const Weir__ChatRecord *r, struct state *s)
{
    struct chat_item item;
    int rc = chat_item_get(f->txn, f->room, message_of(r), &item);
    if (item.deleted_by != NULL) {
        chat_draft(s->d, f->room, CHAT_BODY(DELETE));
        s->d->delete_.offset = message_of(r);
        s->d->delete_.by = message_text(item.deleted_by);
    } else {
        chat_draft(s->d, f->room, CHAT_BODY(RESTORE));
        s->d->restore.offset = message_of(r);
        s->d->restore.by = s->by;
    }
    return rc;
}

static int deletion_set(struct chat_fold *f, const Weir__ChatRecord *r, int64_t ms)
{
    Weir__ChatExtras *x = NULL;
    struct chat_place place;
    struct chat_item item;
    size_t packed = 0;
    (void)ms;
    int rc = chat_item_read(f->txn, f->room, message_of(r), &place);
    rc = rc == 0 ? chat_item_decode(f->txn, &place.entry, &item) : rc;
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    item.deleted_by = r->body_case == CHAT_BODY(DELETE) ? r->delete_->by : NULL;
    const uint8_t *raw = chat_item_raw(place.entry.item, place.entry.len, &packed);
    rc = chat_item_put(f->txn, &place, &item, raw, packed);
    rc = rc == 0 ? view_get(f->txn, KEY(chat_extras, f->room), &x) : rc;
    if (rc == 0 && item.deleted_by != NULL && x->pin != NULL && x->pin->target == item.offset) {
        x->pin = NULL;
        rc = view_put(f->txn, KEY(chat_extras, f->room), &x->base);
    }
    return rc;
}

/* --- Settings --- */

static uint32_t setting_of(const Weir__ChatRecord *r)
{
    return r->body_case == CHAT_BODY(SLOW) ? CHAT_SLOW : r->set->setting;
}

static int setting_get(struct chat_fold *f, const Weir__ChatRecord *r, struct state *s)
{
    struct chat_room room;
    int rc = chat_room_get(f->txn, f->room, &room);
    chat_draft(s->d, f->room, r->body_case);
    message_set_text(&s->d->body, "by", s->by);
    if (r->body_case == CHAT_BODY(SLOW)) {
        s->d->slow.seconds = room.settings[CHAT_SLOW];
    } else {
        s->d->set.setting = r->set->setting;
        s->d->set.value = room.settings[r->set->setting];
    }
    return rc;
}

static int setting_set(struct chat_fold *f, const Weir__ChatRecord *r, int64_t ms)
{
    struct chat_room room;
    int rc = chat_room_get(f->txn, f->room, &room);
    (void)ms;
    room.settings[setting_of(r)] =
        r->body_case == CHAT_BODY(SLOW) ? r->slow->seconds : r->set->value;
    return rc == 0 ? chat_room_put(f->txn, f->room, &room) : rc;
}

/* --- Entries of the policy --- */

struct entry {
    const char *name;
    bool on;
    unsigned kind, max; /* a room has at most `max` of a kind */
};

static struct entry entry_of(const Weir__ChatRecord *r)
{
    if (r->body_case == CHAT_BODY(BAN_LIST)) {
        return (struct entry){r->ban_list->channel, r->ban_list->on, 'l', CHAT_BAN_LISTS_MAX};
    }
    if (r->body_case == CHAT_BODY(EMOTE)) {
        return (struct entry){r->emote->name, !r->emote->removed, 'e', CHAT_EMOTES_MAX};
    }
    return (struct entry){r->filter->pattern, strcmp(r->filter->action, "off") != 0,
                          r->filter->regex ? 'r' : 'w',
                          r->filter->regex ? CHAT_REGEXES_MAX : CHAT_FILTERS_MAX};
}

static bool same_entry(const Weir__ChatRecord *a, const Weir__ChatRecord *b)
{
    return a->body_case == b->body_case && strcmp(entry_of(a).name, entry_of(b).name) == 0;
}

static int entry_get(struct chat_fold *f, const Weir__ChatRecord *r, struct state *s)
{
    Weir__ChatPolicy *policy = NULL;
    chat_draft(s->d, f->room, r->body_case);
    if (r->body_case == CHAT_BODY(FILTER)) {
        s->d->filter.pattern = r->filter->pattern;
        s->d->filter.action = message_text("off");
    } else {
        s->d->ban_list.channel = r->ban_list->channel;
    }
    int rc = view_get(f->txn, KEY(chat_policies, f->room), &policy);
    for (size_t i = 0; rc == 0 && i < policy->n_entries; i++) {
        if (same_entry(policy->entries[i], r)) {
            s->d->record = *policy->entries[i];
        }
    }
    return rc;
}

static int entry_set(struct chat_fold *f, const Weir__ChatRecord *r, int64_t ms)
{
    const struct entry entry = entry_of(r);
    Weir__ChatPolicy *old = NULL, policy = WEIR__CHAT_POLICY__INIT;
    Weir__ChatRecord added = *r;
    unsigned others = 0;
    (void)ms;
    const struct table_key *key = KEY(chat_policies, f->room);
    int rc = view_get(f->txn, key, &old);
    policy.entries = rc == 0 ? fold_alloc(f->txn, (old->n_entries + 1) * sizeof(void *)) : NULL;
    if (policy.entries == NULL) {
        return rc != 0 ? rc : WEIR_ENOMEM;
    }
    for (size_t i = 0; i < old->n_entries; i++) {
        if (!same_entry(old->entries[i], r)) {
            others += entry_of(old->entries[i]).kind == entry.kind;
            policy.entries[policy.n_entries++] = old->entries[i];
        }
    }
    if (entry.on) {
        policy.entries[policy.n_entries++] = &added;
    }
    return entry.on && others >= entry.max ? VERDICT_LIMIT : view_put(f->txn, key, &policy.base);
}

/* --- All kinds --- */

static const struct {
    char letter; /* stored in the names of targets */
    int (*get)(struct chat_fold *f, const Weir__ChatRecord *r, struct state *s);
    int (*set)(struct chat_fold *f, const Weir__ChatRecord *r, int64_t ms);
} kinds[] = {
    [CHAT_BODY(BAN)] = {'b', ban_get, ban_set},
    [CHAT_BODY(UNBAN)] = {'b', ban_get, ban_set},
    [CHAT_BODY(DELETE)] = {'m', deletion_get, deletion_set},
    [CHAT_BODY(RESTORE)] = {'m', deletion_get, deletion_set},
    [CHAT_BODY(SLOW)] = {'s', setting_get, setting_set},
    [CHAT_BODY(SET)] = {'s', setting_get, setting_set},
    [CHAT_BODY(PIN)] = {'p', pin_get, pin_set},
    [CHAT_BODY(FILTER)] = {'f', entry_get, entry_set},
    [CHAT_BODY(BAN_LIST)] = {'l', entry_get, entry_set},
    [CHAT_BODY(EMOTE)] = {'e', NULL, entry_set}, /* not undone */
};

void chat_target_name(const Weir__ChatRecord *r, char *out, size_t size)
{
    char letter = kinds[r->body_case].letter;
    if (letter == 'm' || letter == 's') {
        (void)snprintf(out, size, "%c%lld", letter,
                       (long long)(letter == 'm' ? message_of(r) : setting_of(r)));
    } else {
        (void)snprintf(out, size, "%c%s", letter,
                       letter == 'p'   ? ""
                       : letter == 'b' ? chat_field(r, "user")
                                       : entry_of(r).name);
    }
}

int chat_target_get(struct chat_fold *f, const Weir__ChatRecord *r, const char *by,
                    struct chat_draft *ret_state, int64_t *ret_ms)
{
    struct state s = {.by = message_text(by), .d = ret_state, .ms = f->now_ms};
    int rc = kinds[r->body_case].get(f, r, &s);
    *ret_ms = s.ms;
    return rc;
}

int chat_target_set(struct chat_fold *f, const Weir__ChatRecord *r, int64_t ms)
{
    return kinds[r->body_case].set(f, r, ms);
}
