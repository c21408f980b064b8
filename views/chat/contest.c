/* Polls, predictions and channel points.
 *
 * Deciding a prediction changes no balance. A user's payout is added when that user's standing is
 * read, and stored together with the mark `settled`. So it counts once, and a decision takes constant time. */
#include <string.h>

#include "views/chat/fold.h"
#include "views/chat/room.h"

static bool is(const char *text, const char *word)
{
    return strcmp(text, word) == 0;
}

static bool takes_votes(const Weir__ChatContest *c, int64_t now_ms)
{
    return is(c->status, "open") && now_ms < c->ends;
}

bool chat_contest_is_undecided(const Weir__ChatContest *c)
{
    return is(c->status, "open") || (is(c->status, "closed") && is(c->kind, "prediction"));
}

/* Winners share all stakes, rounded down. Without winners, everyone gets the stake back. */
static int64_t payout(const Weir__ChatContest *c, const Weir__ChatVote *stake)
{
    int64_t total = 0;
    if (!is(c->status, "resolved") || c->points[c->winner] == 0) {
        return stake->points;
    }
    for (size_t i = 0; i < c->n_points; i++) {
        total += c->points[i];
    }
    return stake->option == c->winner ? stake->points * total / c->points[c->winner] : 0;
}

int chat_standing_get(struct fold_txn *txn, const char *room, const char *user,
                      Weir__ChatStanding **ret_standing)
{
    Weir__ChatContest *c = NULL;
    int rc = view_get(txn, KEY(chat_points, room, user), ret_standing);
    Weir__ChatStanding *s = *ret_standing;
    if (rc != 0 || s->stake == NULL || s->settled) {
        return rc;
    }
    rc = view_get(txn, KEY(chat_contests, room, s->stake->id), &c);
    if (rc == 0 && !chat_contest_is_undecided(c)) {
        s->points += payout(c, s->stake);
        s->settled = true;
    }
    return rc;
}

/* The standing of a user who may take part. */
static int participant(struct chat_fold *f, const char *user, Weir__ChatStanding **ret_standing)
{
    struct chat_member member;
    int rc = name_valid(user) ? chat_member_get(f->txn, f->room, user, &member) : VERDICT_MALFORMED;
    if (rc == 0 && chat_member_banned(&member, f->now_ms)) {
        return chat_refuse(f, VERDICT_BANNED, member.until_ms);
    }
    return rc == 0 ? chat_standing_get(f->txn, f->room, user, ret_standing) : rc;
}

int chat_fold_watch(struct chat_fold *f, const Weir__ChatWatch *m)
{
    Weir__ChatStanding *s = NULL;
    int rc = participant(f, m->user, &s);
    if (rc != 0) {
        return rc;
    }
    if (s->earned_ms != 0 && f->now_ms - s->earned_ms < CHAT_WATCH_MS) {
        return chat_refuse(f, VERDICT_RATE, s->earned_ms + CHAT_WATCH_MS - f->now_ms);
    }
    s->earned_ms = f->now_ms;
    s->points += CHAT_WATCH_POINTS;
    return view_put(f->txn, KEY(chat_points, f->room, m->user), &s->base);
}

static int contest_show(struct chat_fold *f, const Weir__ChatContest *c)
{
    struct chat_draft d;
    chat_draft(&d, f->room, CHAT_BODY(CONTEST));
    d.contest = *c;
    d.contest.changed = false;
    int rc = view_put(f->txn, KEY(chat_contests, f->room, c->id), &d.contest.base);
    return rc == 0 ? chat_show(f, &d.record) : rc;
}

static bool contest_valid(const Weir__ChatContest *m)
{
    bool valid = (is(m->kind, "poll") || is(m->kind, "prediction")) && name_valid(m->by) &&
                 m->title[0] != '\0' && text_valid_within(m->title, CHAT_QUESTION_MAX) &&
                 m->seconds >= 1 && m->seconds <= CHAT_CONTEST_SECONDS_MAX && m->n_options >= 2 &&
                 m->n_options <= CHAT_OPTIONS_MAX;
    for (size_t i = 0; valid && i < m->n_options; i++) {
        valid = m->options[i][0] != '\0' && text_valid_within(m->options[i], CHAT_OPTION_MAX);
    }
    return valid;
}

int chat_fold_contest(struct chat_fold *f, const Weir__ChatContest *m)
{
    Weir__ChatContest c = *m, *previous = NULL;
    Weir__ChatExtras *x = NULL;
    int64_t zeros[CHAT_OPTIONS_MAX] = {0};
    int rc = contest_valid(m) ? view_get(f->txn, KEY(chat_extras, f->room), &x) : VERDICT_MALFORMED;
    if (rc != 0) {
        return rc;
    }
    int64_t *newest = is(m->kind, "poll") ? &x->poll : &x->prediction;
    rc = view_get(f->txn, KEY(chat_contests, f->room, *newest), &previous);
    if (rc != 0 || chat_contest_is_undecided(previous)) {
        return rc != 0 ? rc : VERDICT_EXISTS;
    }
    *newest = c.id = f->record->offset;
    c.ends = f->now_ms + (int64_t)m->seconds * 1000;
    c.status = message_text("open");
    c.votes = c.points = zeros;
    c.n_votes = c.n_points = m->n_options;
    c.winner = 0;
    rc = view_put(f->txn, KEY(chat_extras, f->room), &x->base);
    return rc == 0 ? contest_show(f, &c) : rc;
}

int chat_fold_vote(struct chat_fold *f, const Weir__ChatVote *m)
{
    Weir__ChatStanding *s = NULL;
    Weir__ChatContest *c = NULL;
    Weir__ChatVote vote = *m;
    int rc = participant(f, m->user, &s);
    rc = rc == 0 ? view_get(f->txn, KEY(chat_contests, f->room, m->id), &c) : rc;
    if (rc != 0) {
        return rc;
    }
    bool stakes = is(c->kind, "prediction");
    Weir__ChatVote **own = stakes ? &s->stake : &s->vote;
    if (*own != NULL && (*own)->id == m->id) {
        bool same = (*own)->option == m->option && (*own)->points == m->points;
        return chat_refuse(f, same ? VERDICT_DUPLICATE : VERDICT_EXISTS, -1);
    }
    if (!takes_votes(c, f->now_ms)) {
        return VERDICT_NOT_FOUND;
    }
    if (m->option >= c->n_options || m->points > CHAT_STAKE_MAX || stakes != (m->points > 0)) {
        return VERDICT_MALFORMED;
    }
    if (m->points > s->points) {
        return VERDICT_LIMIT;
    }
    *own = &vote;
    s->points -= m->points;
    s->settled = s->settled && !stakes;
    c->votes[m->option]++;
    c->points[m->option] += m->points;
    c->changed = true;
    rc = view_put(f->txn, KEY(chat_points, f->room, m->user), &s->base);
    return rc == 0 ? view_put(f->txn, KEY(chat_contests, f->room, c->id), &c->base) : rc;
}

int chat_fold_decide(struct chat_fold *f, const Weir__ChatDecide *m)
{
    Weir__ChatStanding *s = NULL;
    Weir__ChatContest *c = NULL;
    bool resolves = is(m->status, "resolved");
    if (!name_valid(m->by) ||
        !(resolves || is(m->status, "closed") || is(m->status, "cancelled"))) {
        return VERDICT_MALFORMED;
    }
    int rc = view_get(f->txn, KEY(chat_contests, f->room, m->id), &c);
    rc = rc == 0 ? chat_standing_get(f->txn, f->room, m->by, &s) : rc;
    if (rc != 0 || c->id == 0) {
        return rc != 0 ? rc : VERDICT_NOT_FOUND;
    }
    if (is(c->status, m->status) && (!resolves || c->winner == m->winner)) {
        return chat_refuse(f, VERDICT_DUPLICATE, -1);
    }
    if (!chat_contest_is_undecided(c)) {
        return VERDICT_EXISTS;
    }
    if (resolves && (is(c->kind, "poll") || m->winner >= c->n_options)) {
        return VERDICT_MALFORMED;
    }
    if (resolves && s->stake != NULL && s->stake->id == c->id) {
        return VERDICT_FENCED;
    }
    c->status = m->status;
    c->winner = resolves ? m->winner : 0;
    c->ends = f->now_ms;
    rc = chat_log(f, f->record->message, "");
    return rc == 0 ? contest_show(f, c) : rc;
}

int chat_fold_tally(struct chat_fold *f, const Weir__ChatTally *m)
{
    Weir__ChatContest *c = NULL;
    int rc = view_get(f->txn, KEY(chat_contests, f->room, m->id), &c);
    if (rc != 0 || !is(c->status, "open") || (takes_votes(c, f->now_ms) && !c->changed)) {
        return rc != 0 ? rc : chat_refuse(f, VERDICT_DUPLICATE, -1);
    }
    if (!takes_votes(c, f->now_ms)) {
        c->status = message_text("closed");
    }
    return contest_show(f, c);
}
