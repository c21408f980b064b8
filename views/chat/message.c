/* Accepts, holds or rejects messages. */
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "base/fault.h"
#include "views/chat/fold.h"

#define BURST_MS      ((int64_t)CHAT_RATE_MS * CHAT_BURST)
#define TEAM_BURST_MS ((int64_t)CHAT_TEAM_RATE_MS * (CHAT_TEAM_MESSAGES - 1) + BURST_MS)

/* The state that decides a message. It is read once. */
struct sender {
    struct chat_room room;
    struct chat_member member;
    const uint32_t *settings; /* for exempt authors, all are off */
    uint32_t free_tag;
};

static int sender_get(struct chat_fold *f, const Weir__ChatMessage *m, struct sender *ret_sender)
{
    static const uint32_t all_off[CHAT_SETTINGS];
    ret_sender->settings = m->exempt ? all_off : ret_sender->room.settings;
    ret_sender->free_tag = 0;
    int rc = chat_room_get(f->txn, f->room, &ret_sender->room);
    return rc == 0 ? chat_member_get(f->txn, f->room, m->user, &ret_sender->member) : rc;
}

bool chat_text_valid(const char *text)
{
    size_t len = strnlen(text, CHAT_TEXT_MAX + 1), points = 0;
    return len > 0 && len <= CHAT_TEXT_MAX && text_valid(text, len, &points) &&
           points <= CHAT_TEXT_CODEPOINTS_MAX;
}

static bool message_valid(const Weir__ChatMessage *m)
{
    return name_valid(m->user) &&
           (m->display_name[0] == '\0' || strcasecmp(m->user, m->display_name) == 0) &&
           chat_text_valid(m->text) && text_valid_within(m->nonce, CHAT_NONCE_MAX);
}

/* Generic cell rate algorithm (ITU-T I.371 annex A), virtual scheduling: tat is the time when the
 * next message is due. */
static int rate_judge(struct chat_fold *f, const Weir__ChatMessage *m, struct chat_member *member)
{
    bool is_team = m->exempt && fold_rules(f->txn) >= CHAT_TEAM_RULES;
    int64_t wait_ms = member->tat_ms - (is_team ? TEAM_BURST_MS : BURST_MS) - f->now_ms;
    if (wait_ms > 0) {
        return chat_refuse(f, VERDICT_RATE, wait_ms);
    }
    member->tat_ms = MAX(member->tat_ms, f->now_ms) + (is_team ? CHAT_TEAM_RATE_MS : CHAT_RATE_MS);
    return 0;
}

/* Its verdict comes first: a message sent again after a lost answer gets the first one's. */
static int nonce_judge(struct chat_fold *f, const Weir__ChatMessage *m, struct sender *s)
{
    struct chat_nonce nonce;
    int rc = chat_nonce_find(f->txn, f->room, &s->room, m, &nonce);
    s->free_tag = nonce.free_tag;
    if (rc != 0 || nonce.first < 0) {
        return rc;
    }
    return chat_judge_used_nonce(f, m, nonce.first);
}

/* Only reads. */
static int judge(struct chat_fold *f, const Weir__ChatMessage *m, const struct sender *s)
{
    struct chat_attempt attempt = {
        .message = m, .member = &s->member, .now_ms = f->now_ms, .said_ms = -1};
    int rc = 0;
    if (chat_member_banned(&s->member, f->now_ms) &&
        !(f->record != NULL && fault_on("ban_at_gateway"))) {
        return chat_refuse(f, VERDICT_BANNED, s->member.until_ms);
    }
    if (s->settings[CHAT_UNIQUE] != 0) {
        rc = view_get_number(f->txn, KEY(chat_digests, f->room, m->digest), &attempt.said_ms);
    }
    if (rc != 0 || (f->record != NULL && fault_on("slow_at_gateway"))) {
        return rc;
    }
    return (int)chat_settings_judge(s->settings, &attempt, &f->detail);
}

static int forecast(struct chat_fold *f, const Weir__ChatMessage *m, bool find_repeats,
                    struct chat_forecast *ret_forecast)
{
    struct sender s;
    int rc = sender_get(f, m, &s);
    if (rc != 0) {
        return rc;
    }
    rc = judge(f, m, &s);
    ret_forecast->screened =
        rc != VERDICT_BANNED && s.member.message_ms == 0 && s.settings[CHAT_HOLD_SUSPECTS] != 0;
    int repeat = rc > 0 || find_repeats ? nonce_judge(f, m, &s) : 0;
    rc = repeat != 0 ? repeat : rc;
    if (rc == VERDICT_BANNED || (rc > 0 && f->now_ms >= s.member.message_ms)) {
        ret_forecast->verdict = (enum verdict)rc;
        ret_forecast->detail = f->detail;
    }
    return rc < 0 ? rc : 0;
}

int chat_forecast(struct views *views, const char *name, const Weir__ChatMessage *m, int64_t now_ms,
                  bool find_repeats, struct chat_forecast *ret_forecast)
{
    struct chat_fold f = {.room = name, .now_ms = now_ms};
    *ret_forecast = (struct chat_forecast){.verdict = VERDICT_OK};
    int rc = chat_read_begin(views, name, &f.txn);
    if (rc == 0) {
        rc = forecast(&f, m, find_repeats, ret_forecast);
        views_read_end(f.txn);
    }
    return rc;
}

int chat_judge_modes(struct views *views, const char *room, const uint32_t settings[CHAT_SETTINGS],
                     const Weir__ChatMessage *m, int64_t now_ms, enum verdict *ret_verdict)
{
    struct fold_txn *txn = NULL;
    struct chat_member member;
    const struct chat_attempt attempt = {
        .message = m, .member = &member, .now_ms = now_ms, .said_ms = -1};
    int64_t wait_ms = 0;
    int rc = chat_read_begin(views, room, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = chat_member_get(txn, room, m->user, &member);
    if (rc == 0) {
        *ret_verdict = chat_settings_judge(settings, &attempt, &wait_ms);
    }
    views_read_end(txn);
    return rc;
}

/* Stores the author. */
static int remember(struct chat_fold *f, const Weir__ChatMessage *m, struct chat_member *member)
{
    int rc = 0;
    if (chat_erases(f) && (member->flags & CHAT_WRITER) == 0) {
        member->flags |= CHAT_WRITER;
        rc = chat_note_writer(f, m->user);
    }
    return rc == 0 ? chat_member_put(f->txn, f->room, m->user, member) : rc;
}

static int publish(struct chat_fold *f, const Weir__ChatRecord *r, struct sender *s)
{
    struct chat_member *member = &s->member;
    int rc = 0;
    if (member->badge.expires_ms > f->now_ms) {
        f->outcome->badge = chat_member_badge(member, f->now_ms);
    }
    if (fold_rules(f->txn) >= VIEW_RULES_6) {
        f->outcome->flags |=
            (uint8_t)((member->flags & CHAT_GIFTER) | (member->message_ms == 0 ? CHAT_FIRST : 0));
        if (member->banned && !chat_member_banned(member, f->now_ms)) {
            member->banned = false;
            rc = chat_ban_index(f, r->message->user, false);
        }
    }
    member->message_ms = f->now_ms;
    rc = rc == 0 ? remember(f, r->message, member) : rc;
    return rc == 0 ? chat_show_in(f, r, &s->room, s->free_tag) : rc;
}

/* --- Held messages --- */

/* NULL: none. */
static const char *reason_to_hold(const Weir__ChatMessage *m, const struct sender *s)
{
    if (m->hold[0] != '\0') {
        return m->hold;
    }
    if (m->has_link && s->settings[CHAT_HOLD_LINKS] != 0) {
        return "link";
    }
    return s->member.message_ms == 0 && s->settings[CHAT_HOLD_FIRST] != 0 ? "first" : NULL;
}

static int hold(struct chat_fold *f, const Weir__ChatMessage *m, struct chat_member *member,
                const char *reason)
{
    Weir__ChatExtras *x = NULL;
    struct chat_draft d;
    int rc = view_get(f->txn, KEY(chat_extras, f->room), &x);
    if (rc != 0 || x->held >= CHAT_HELD_MAX || member->held >= CHAT_HELD_PER_USER_MAX) {
        return rc != 0 ? rc : VERDICT_LIMIT;
    }
    chat_draft(&d, f->room, CHAT_BODY(MESSAGE));
    d.message = *m;
    d.message.hold = message_text(reason);
    const Weir__ChatAction held = chat_action(&d.record, f->now_ms);
    x->held++;
    member->held++;
    f->detail = 1;
    f->outcome->for_moderators = true;
    rc = view_put(f->txn, KEY(chat_held, f->room, f->record->offset), &held.base);
    rc = rc == 0 ? view_put(f->txn, KEY(chat_extras, f->room), &x->base) : rc;
    rc = rc == 0 ? chat_nonce_put(f->txn, f->room, m, f->record->offset) : rc;
    return rc == 0 ? remember(f, m, member) : rc;
}

int chat_release(struct chat_fold *f, int64_t offset, Weir__ChatMessage **ret_message)
{
    Weir__ChatAction *held = NULL;
    Weir__ChatExtras *x = NULL;
    struct chat_member member;
    int rc = view_get(f->txn, KEY(chat_held, f->room, offset), &held);
    if (rc != 0 || held->record == NULL) {
        return rc != 0 ? rc : VERDICT_NOT_FOUND;
    }
    const Weir__ChatMessage *m = *ret_message = held->record->message;
    rc = view_get(f->txn, KEY(chat_extras, f->room), &x);
    rc = rc == 0 ? chat_member_get(f->txn, f->room, m->user, &member) : rc;
    if (rc != 0) {
        return rc;
    }
    x->held--;
    member.held--;
    f->outcome->for_moderators = true;
    rc = view_delete(f->txn, KEY(chat_held, f->room, offset));
    rc = rc == 0 ? view_delete(f->txn, KEY(chat_nonces, f->room, m->user, m->nonce)) : rc;
    rc = rc == 0 ? view_put(f->txn, KEY(chat_extras, f->room), &x->base) : rc;
    return rc == 0 ? chat_member_put(f->txn, f->room, m->user, &member) : rc;
}

/* The message starts as deleted and is restored by the moderator: an undo then hides it. */
static int allow(struct chat_fold *f, const Weir__ChatMessage *m, char *by)
{
    struct sender s;
    struct chat_draft d;
    chat_draft(&d, f->room, CHAT_BODY(MESSAGE));
    d.message = *m;
    int rc = sender_get(f, m, &s);
    rc = rc == 0 ? publish(f, &d.record, &s) : rc;
    chat_draft(&d, f->room, CHAT_BODY(DELETE));
    d.delete_.offset = f->record->offset;
    d.delete_.by = by;
    rc = rc == 0 ? chat_target_set(f, &d.record, f->now_ms) : rc;
    chat_draft(&d, f->room, CHAT_BODY(RESTORE));
    d.restore.offset = f->record->offset;
    d.restore.by = by;
    return rc == 0 ? chat_effect(f, &d.record) : rc;
}

static int may_allow(struct chat_fold *f, int64_t offset)
{
    Weir__ChatAction *held = NULL;
    struct chat_member member = {0};
    int rc = view_get(f->txn, KEY(chat_held, f->room, offset), &held);
    if (rc == 0 && held->record != NULL) {
        rc = chat_member_get(f->txn, f->room, held->record->message->user, &member);
    }
    return rc == 0 && chat_member_banned(&member, f->now_ms) ? VERDICT_FENCED : rc;
}

int chat_fold_review(struct chat_fold *f, const Weir__ChatReview *m)
{
    Weir__ChatMessage *held = NULL;
    struct chat_draft d;
    int rc = !name_valid(m->by) ? VERDICT_MALFORMED : m->allow ? may_allow(f, m->target) : 0;
    rc = rc == 0 ? chat_release(f, m->target, &held) : rc;
    if (rc != 0) {
        return rc;
    }
    chat_draft(&d, f->room, CHAT_BODY(REVIEW));
    d.review = *m;
    f->outcome->reviewed = d.review.user = held->user;
    d.review.text = m->allow && chat_erases(f) ? message_text("") : held->text;
    rc = chat_log(f, &d.record, held->user);
    if (rc != 0) {
        return rc;
    }
    return m->allow ? allow(f, held, m->by) : chat_note_rejection(f, held->user, f->record->offset);
}

int chat_fold_message(struct chat_fold *f, const Weir__ChatMessage *m)
{
    struct sender s;
    int rc = message_valid(m) ? sender_get(f, m, &s) : VERDICT_MALFORMED;
    rc = rc == 0 ? nonce_judge(f, m, &s) : rc;
    rc = rc == 0 ? judge(f, m, &s) : rc;
    rc = rc == 0 ? rate_judge(f, m, &s.member) : rc;
    if (rc != 0) {
        return rc;
    }
    const char *reason = fold_rules(f->txn) >= VIEW_RULES_6 ? reason_to_hold(m, &s) : NULL;
    if (reason != NULL) {
        return hold(f, m, &s.member, reason);
    }
    if (s.settings[CHAT_UNIQUE] != 0) {
        f->outcome->flags = CHAT_DIGESTED;
        rc = view_put_number(f->txn, KEY(chat_digests, f->room, m->digest), f->now_ms);
    }
    return rc == 0 ? publish(f, f->record->message, &s) : rc;
}
