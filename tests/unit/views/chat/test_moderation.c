/* The chat fold from rules level 6 on. */
#include "../feed.h"

#include <stdio.h>
#include <string.h>

#include "views/chat/replay.h"
#include "views/chat/room.h"
#include "views/chat/settings.h"
#include "views/fold.h"
#include "views/look_alike.h"
#include "views/outbox.h"
#include "views/schema/raw.h"

#define T(text)     ((char *)(uintptr_t)(text))
#define OK(verdict) assert_int_equal(verdict, VERDICT_OK)

static struct feed f;
static struct chat_draft d;
static int64_t detail;

/* --- Counts the fold's steps, and lets one of them fail --- */

static unsigned steps, failing_step;
__typeof__(fold_read) __real_fold_read, __wrap_fold_read;
__typeof__(fold_put) __real_fold_put, __wrap_fold_put;
__typeof__(fold_alloc) __real_fold_alloc, __wrap_fold_alloc;

int __wrap_fold_read(struct fold_txn *txn, const void *key, size_t n, const uint8_t **value,
                     size_t *len)
{
    return ++steps == failing_step ? WEIR_EIO : __real_fold_read(txn, key, n, value, len);
}

int __wrap_fold_put(struct fold_txn *txn, const void *key, size_t n, const void *value, size_t len)
{
    return ++steps == failing_step ? WEIR_ENOMEM : __real_fold_put(txn, key, n, value, len);
}

void *__wrap_fold_alloc(struct fold_txn *txn, size_t size)
{
    return ++steps == failing_step ? NULL : __real_fold_alloc(txn, size);
}

/* --- Records --- */

static bool with_failures;

/* With failures, each step fails once before the record is folded. */
static enum verdict fold(void)
{
    uint8_t bytes[1024];
    struct error err;
    f.now_ms += 1000;
    const struct batch_record r = {.offset = LOG_OFFSET(f.next[VIEW_CHAT]++),
                                   .timestamp_ms = f.now_ms,
                                   .key_len = -1,
                                   .value = bytes,
                                   .value_len = (int32_t)weir__chat_record__pack(&d.record, bytes)};
    for (failing_step = with_failures, steps = 0;
         views_feed(f.views, VIEW_CHAT, 0, &r, 1, &err) != 0; failing_step++, steps = 0) {
        assert_in_range(failing_step, 1, steps);
    }
    assert_true(!with_failures || failing_step > steps);
    failing_step = 0;
    f.offset = r.offset.v;
    return f.verdict;
}

static void draft_message(const char *user)
{
    static char nonce[24];
    (void)snprintf(nonce, sizeof(nonce), "%lld", (long long)f.offset);
    chat_draft(&d, "demo", CHAT_BODY(MESSAGE));
    d.message.user = T(user);
    d.message.text = d.message.nonce = nonce;
}

static enum verdict say(const char *user)
{
    draft_message(user);
    return fold();
}

static enum verdict ban(const char *by, const char *user, uint32_t seconds)
{
    chat_draft(&d, "demo", CHAT_BODY(BAN));
    d.ban.by = T(by);
    d.ban.user = T(user);
    d.ban.seconds = seconds;
    return fold();
}

static enum verdict unban(const char *by, const char *user)
{
    chat_draft(&d, "demo", CHAT_BODY(UNBAN));
    d.unban.by = T(by);
    d.unban.user = T(user);
    return fold();
}

static enum verdict set(const char *by, uint32_t setting, uint32_t value)
{
    chat_draft(&d, "demo", CHAT_BODY(SET));
    d.set.by = T(by);
    d.set.setting = setting;
    d.set.value = value;
    return fold();
}

static enum verdict erase(const char *by, int64_t offset)
{
    chat_draft(&d, "demo", CHAT_BODY(DELETE));
    d.delete_.by = T(by);
    d.delete_.offset = offset;
    return fold();
}

static enum verdict purge(const char *by, const char *user)
{
    chat_draft(&d, "demo", CHAT_BODY(PURGE));
    d.purge.by = T(by);
    d.purge.user = T(user);
    return fold();
}

static enum verdict pin(const char *by, int64_t target)
{
    chat_draft(&d, "demo", CHAT_BODY(PIN));
    d.pin.by = T(by);
    d.pin.target = target;
    return fold();
}

static enum verdict review(const char *by, int64_t target, bool allow)
{
    chat_draft(&d, "demo", CHAT_BODY(REVIEW));
    d.review.by = T(by);
    d.review.target = target;
    d.review.allow = allow;
    return fold();
}

static enum verdict filter(const char *by, const char *pattern, const char *action)
{
    chat_draft(&d, "demo", CHAT_BODY(FILTER));
    d.filter.by = T(by);
    d.filter.pattern = T(pattern);
    d.filter.action = T(action);
    return fold();
}

static enum verdict undo(const char *by, const char *moderator, int64_t from, int64_t to)
{
    chat_draft(&d, "demo", CHAT_BODY(UNDO));
    d.undo.by = T(by);
    d.undo.moderator = T(moderator);
    d.undo.from = from;
    d.undo.to = to;
    return fold();
}

static enum verdict watch(const char *user)
{
    chat_draft(&d, "demo", CHAT_BODY(WATCH));
    d.watch.user = T(user);
    return fold();
}

static enum verdict vote(const char *user, int64_t id, uint32_t option, uint32_t points)
{
    chat_draft(&d, "demo", CHAT_BODY(VOTE));
    d.vote.user = T(user);
    d.vote.id = id;
    d.vote.option = option;
    d.vote.points = points;
    return fold();
}

static enum verdict decide(const char *by, int64_t id, const char *status, uint32_t winner)
{
    chat_draft(&d, "demo", CHAT_BODY(DECIDE));
    d.decide.by = T(by);
    d.decide.id = id;
    d.decide.status = T(status);
    d.decide.winner = winner;
    return fold();
}

static enum verdict tally(int64_t id)
{
    chat_draft(&d, "demo", CHAT_BODY(TALLY));
    d.tally.id = id;
    return fold();
}

static enum verdict raid(const char *by, const char *channel)
{
    chat_draft(&d, "demo", CHAT_BODY(RAID));
    d.raid.by = T(by);
    d.raid.channel = T(channel);
    return fold();
}

static int64_t start(const char *kind)
{
    static char *options[] = {"yes", "no", "maybe"};
    chat_draft(&d, "demo", CHAT_BODY(CONTEST));
    d.contest.kind = d.contest.title = T(kind);
    d.contest.by = T("mod");
    d.contest.options = options;
    d.contest.n_options = 3;
    d.contest.seconds = 60;
    return fold() == VERDICT_OK ? f.offset : -1;
}

static void undo_all(const char *moderator, int64_t from, int64_t to)
{
    while (undo("owner", moderator, from, to) == VERDICT_OK && detail != 0) {}
}

/* --- Queries --- */

struct seen {
    int64_t points, pin, yes;
};

static void see(void *data, const struct chat_state *s)
{
    *(struct seen *)data = (struct seen){s->standing->points, s->pin != NULL ? s->pin->target : -1,
                                         s->contests[0]->id != 0 ? s->contests[0]->votes[0] : 0};
}

static struct seen seen_by(const char *user)
{
    struct seen s;
    assert_int_equal(chat_state(f.views, "demo", user, see, &s), 0);
    return s;
}

static int is_shown(void *data, const struct chat_item *item)
{
    (void)data;
    return item->deleted_by == NULL;
}

static bool shown(int64_t offset)
{
    return chat_at(f.views, "demo", offset, is_shown, NULL) == 1;
}

/* 0: not banned. */
static int64_t ban_end(const char *user)
{
    struct chat_ban b;
    return chat_ban_of(f.views, "demo", user, f.now_ms, &b) != 0 ? 0
           : b.until_ms == 0                                     ? INT64_MAX
                                                                 : b.until_ms;
}

static void keep_detail(struct feed *feed, const struct view_event *event)
{
    (void)feed;
    detail = event->detail;
}

static int setup(void **state)
{
    (void)state;
    feed_open(&f);
    f.on_event = keep_detail;
    with_failures = true;
    feed_rules(&f, VIEW_CHAT, VIEW_RULES_5);
    OK(ban("mod", "early", 0));
    assert_int_equal(set("mod", CHAT_PAUSED, 1), VERDICT_MALFORMED);
    feed_rules(&f, VIEW_CHAT, VIEW_RULES_6);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    feed_close(&f);
    return 0;
}

/* --- Tests --- */

static void modes__are_decided_by_the_fold(void **state)
{
    static const uint32_t rows[][2] = {{CHAT_UNIQUE, VERDICT_REPEATED},
                                       {CHAT_NO_LINKS, VERDICT_LINK},
                                       {CHAT_EMOTES, VERDICT_EMOTES},
                                       {CHAT_FOLLOWERS, VERDICT_FOLLOWERS},
                                       {CHAT_PAUSED, VERDICT_PAUSED}};
    (void)state;
    for (unsigned i = 0; i < 5; i++) {
        OK(set("mod", rows[i][0], 1));
        (void)say("bob");
        draft_message("alice");
        d.message.has_link = true;
        assert_int_equal(fold(), rows[i][1]);
        d.message.exempt = true;
        OK(fold());
        OK(set("mod", rows[i][0], 0));
    }
    OK(set("mod", CHAT_FOLLOWERS, 2));
    draft_message("alice");
    d.message.follows_ms = f.now_ms;
    assert_int_equal(fold(), VERDICT_FOLLOWERS);
    assert_int_equal(detail, 1000);
    OK(fold());
}

static void held_message__appears_once_when_allowed(void **state)
{
    (void)state;
    OK(set("owner", CHAT_HOLD_FIRST, 1));
    OK(say("alice"));
    int64_t held = f.offset;
    assert_false(shown(held));
    assert_int_equal(fold(), VERDICT_HELD);
    OK(say("alice"));
    OK(say("alice"));
    assert_int_equal(say("alice"), VERDICT_LIMIT);
    OK(review("mod", held, true));
    int64_t allowed = f.offset;
    assert_true(shown(allowed));
    assert_int_equal(fold(), VERDICT_NOT_FOUND);
    OK(say("alice"));
    assert_true(shown(f.offset));
    undo_all("mod", 0, 0);
    assert_false(shown(allowed));
    OK(ban("mod", "alice", 60));
    assert_int_equal(review("mod", held + 2, true), VERDICT_FENCED);
    OK(purge("mod", "alice"));
    assert_int_equal(review("mod", held + 2, true), VERDICT_NOT_FOUND);
}

static void permanent_ban__removes_held_messages_from_level_8(void **state)
{
    (void)state;
    OK(set("owner", CHAT_HOLD_FIRST, 1));
    OK(say("alice"));
    int64_t first = f.offset;
    OK(say("bob"));
    OK(say("bob"));
    OK(say("carol"));
    OK(ban("mod", "alice", 0));
    feed_rules(&f, VIEW_CHAT, VIEW_RULES_8);
    OK(ban("mod", "bob", 0));
    OK(ban("mod", "carol", 60));
    OK(review("mod", first, false));
    assert_int_equal(review("mod", first + 1, false), VERDICT_NOT_FOUND);
    assert_int_equal(review("mod", first + 2, false), VERDICT_NOT_FOUND);
    OK(review("mod", first + 3, false));
}

static void undo__keeps_what_others_and_authors_did(void **state)
{
    Weir__ChatPolicy *policy = NULL;
    int64_t first = f.next[VIEW_CHAT];
    (void)state;
    OK(say("alice"));
    OK(say("alice"));
    OK(say("bob"));
    OK(filter("mod", "boats", "hold"));
    OK(pin("mod", first));
    OK(erase("alice", first + 1));
    OK(unban("bad", "early"));
    OK(pin("bad", -1));
    OK(filter("bad", "boats", "off"));
    OK(set("bad", CHAT_PAUSED, 1));
    OK(purge("bad", ""));
    OK(purge("mod", "bob"));
    OK(ban("mod", "early", 600));
    assert_false(shown(first));
    undo_all("bad", 0, 0);
    assert_true(shown(first) && !shown(first + 1) && !shown(first + 2));
    assert_int_equal(ban_end("early"), INT64_MAX);
    assert_int_equal(seen_by("").pin, first);
    assert_int_equal(chat_policy(f.views, "demo", &policy), 0);
    assert_int_equal(policy->n_entries, 1);
    weir__chat_policy__free_unpacked(policy, NULL);
    OK(say("alice"));
    assert_int_equal(undo("owner", "bad", 0, 0), VERDICT_NOT_FOUND);
}

static uint32_t draw(uint32_t n)
{
    static uint32_t x = 1;
    x = x * 1664525 + 1013904223;
    return (x >> 8) % n;
}

static void undo__equals_a_history_without_the_range(void **state)
{
    static const char *const names[] = {"aa", "bb", "cc"};
    static struct {
        unsigned by, user;
        int64_t ms, end;
        bool valid;
    } acts[600];
    (void)state;
    with_failures = false;
    for (unsigned n = 0; n < 600; n++) {
        unsigned by = acts[n].by = draw(3), user = acts[n].user = draw(3), seconds = draw(5) * 20,
                 what = draw(6);
        int64_t from = f.now_ms - 1000 * (int64_t)draw(40), to = from + 1000 * (int64_t)draw(30),
                ends[3] = {0};
        if (what == 0) {
            undo_all(names[by], from, to);
        } else {
            acts[n].valid = (what < 3 ? unban(names[by], names[user])
                                      : ban(names[by], names[user], seconds)) == VERDICT_OK;
            acts[n].ms = f.now_ms;
            acts[n].end = what < 3 ? 0 : seconds == 0 ? INT64_MAX : f.now_ms + seconds * 1000;
        }
        for (unsigned i = 0; i <= n; i++) {
            acts[i].valid &= what != 0 || acts[i].by != by || acts[i].ms < from || acts[i].ms > to;
            if (acts[i].valid && (acts[i].end == 0 || acts[i].end > ends[acts[i].user])) {
                ends[acts[i].user] = acts[i].end;
            }
        }
        for (unsigned i = 0; i < 3; i++) {
            assert_int_equal(ban_end(names[i]), ends[i] > f.now_ms ? ends[i] : 0);
        }
    }
}

static void undo__costs_the_same_in_a_long_history(void **state)
{
    char user[16];
    unsigned first_cost = 0;
    (void)state;
    with_failures = false;
    for (unsigned n = 10; n <= 1000; n *= 100) {
        int64_t middle = f.now_ms + n * 500;
        for (unsigned i = 0; i < n; i++) {
            (void)snprintf(user, sizeof(user), "u%u", n + i);
            OK(ban("bad", user, 0));
        }
        OK(undo("owner", "bad", middle, middle + 2000));
        first_cost = first_cost == 0 ? steps : first_cost;
        assert_int_equal(steps, first_cost);
    }
    undo_all("bad", 0, 0);
    assert_int_equal(ban_end("u10") | ban_end("u1999"), 0);
}

static void vote__counts_once_and_only_in_time(void **state)
{
    int64_t id = start("poll");
    (void)state;
    assert_int_equal(start("poll"), -1);
    OK(vote("alice", id, 0, 0));
    assert_int_equal(fold(), VERDICT_DUPLICATE);
    assert_int_equal(vote("alice", id, 1, 0), VERDICT_EXISTS);
    assert_int_equal(vote("bob", id, 3, 0), VERDICT_MALFORMED);
    assert_int_equal(vote("early", id, 0, 0), VERDICT_BANNED);
    OK(tally(id));
    assert_int_equal(tally(id), VERDICT_DUPLICATE);
    f.now_ms += 60000;
    assert_int_equal(vote("bob", id, 0, 0), VERDICT_NOT_FOUND);
    OK(tally(id));
    assert_int_equal(seen_by("").yes, 1);
    OK(vote("alice", start("poll"), 1, 0));
}

static void watch__keeps_the_time_of_the_accepted_claim(void **state)
{
    int64_t earned_ms = -1;
    (void)state;
    assert_int_equal(chat_earned_ms(f.views, "demo", "alice", &earned_ms), 0);
    assert_int_equal(earned_ms, 0);
    OK(watch("alice"));
    const int64_t accepted_ms = f.now_ms;
    f.now_ms += CHAT_WATCH_MS / 2;
    assert_int_equal(watch("alice"), VERDICT_RATE);
    assert_int_equal(chat_earned_ms(f.views, "demo", "alice", &earned_ms), 0);
    assert_int_equal(earned_ms, accepted_ms);
}

static void prediction__pays_once(void **state)
{
    (void)state;
    OK(watch("alice"));
    assert_int_equal(watch("alice"), VERDICT_RATE);
    OK(watch("bob"));
    OK(watch("carl"));
    int64_t id = start("prediction");
    assert_int_equal(vote("alice", id, 0, 11), VERDICT_LIMIT);
    OK(vote("alice", id, 0, 6));
    OK(vote("bob", id, 0, 2));
    OK(vote("carl", id, 1, 8));
    assert_int_equal(seen_by("alice").points, 4);
    assert_int_equal(decide("alice", id, "resolved", 0), VERDICT_FENCED);
    OK(decide("mod", id, "resolved", 0));
    assert_int_equal(fold(), VERDICT_DUPLICATE);
    assert_int_equal(decide("mod", id, "resolved", 1), VERDICT_EXISTS);
    assert_int_equal(decide("mod", id, "cancelled", 0), VERDICT_EXISTS);
    f.now_ms += CHAT_WATCH_MS;
    OK(watch("bob"));
    for (unsigned i = 0; i < 2; i++) { /* stakes come back without winners */
        id = start("prediction");
        OK(vote("alice", id, 0, 16));
        OK(decide("mod", id, i == 0 ? "cancelled" : "resolved", 2));
    }
    assert_int_equal(seen_by("alice").points, 16);
    assert_int_equal(seen_by("bob").points, 22);
    assert_int_equal(seen_by("carl").points, 2);
}

static void raid__reaches_the_other_room_once(void **state)
{
    Weir__ChatRecord *copy = NULL;
    (void)state;
    OK(raid("owner", "other"));
    assert_int_equal(fold(), VERDICT_EXISTS);
    assert_int_equal(outbox_from(f.views, VIEW_CHAT, 0, 1, &copy), WEIR_ENOTFOUND);
    assert_int_equal(outbox_from(f.views, VIEW_CHAT, 0, 0, &copy), 0);
    assert_string_equal(copy->room, "other");
    d.record = *copy;
    OK(fold());
    assert_int_equal(fold(), VERDICT_DUPLICATE);
    weir__chat_record__free_unpacked(copy, NULL);
}

static void look_alikes__are_found_while_the_ban_lasts(void **state)
{
    static const char *const alike[] = {"tr0llman", "troll_man", "trollman22", "tro11rnan",
                                        "trooollman_"};
    char other[NAME_LEN_MAX + 1];
    (void)state;
    OK(ban("mod", "trollman", 60));
    for (unsigned i = 0; i < 10; i++) {
        assert_int_equal(
            chat_banned_look_alike(f.views, "demo", alike[i / 2], f.now_ms + i % 2 * 60000, other),
            0);
        assert_string_equal(other, i % 2 == 0 ? "trollman" : "");
    }
    assert_false(names_look_alike("trollman", "tollman"));
}

static int count_shown(void *data, const struct chat_item *item)
{
    *(unsigned *)data += item->deleted_by == NULL;
    return 0;
}

static unsigned replayed(int64_t from_ms, int64_t to_ms)
{
    unsigned n = 0;
    assert_int_equal(chat_replay(f.views, "demo", from_ms, to_ms, false, count_shown, &n), 0);
    return n;
}

static void replay__outlasts_the_history_and_follows_moderation(void **state)
{
    (void)state;
    OK(say("before"));
    feed_rules(&f, VIEW_CHAT, VIEW_RULES_7);
    OK(say("alice"));
    OK(say("alice"));
    OK(say("bob"));
    int64_t last = f.offset, end_ms = (f.now_ms / CHAT_STEP_MS + 1) * CHAT_STEP_MS;
    with_failures = false;
    for (unsigned i = 0; i < CHAT_KEPT_MAX; i++) {
        char user[16];
        (void)snprintf(user, sizeof(user), "u%u", i);
        f.now_ms = end_ms - 1000;
        OK(say(user));
    }
    assert_int_equal(replayed(end_ms, end_ms + 1000), CHAT_REPLAY_PER_S);
    assert_int_equal(replayed(0, end_ms), 3);
    OK(erase("mod", last));
    assert_int_equal(replayed(0, end_ms), 2);
    OK(purge("bad", "alice"));
    assert_int_equal(replayed(0, end_ms), 0);
    undo_all("bad", 0, 0);
    assert_int_equal(replayed(0, end_ms), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(modes__are_decided_by_the_fold, setup, teardown),
        cmocka_unit_test_setup_teardown(held_message__appears_once_when_allowed, setup, teardown),
        cmocka_unit_test_setup_teardown(permanent_ban__removes_held_messages_from_level_8, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(undo__keeps_what_others_and_authors_did, setup, teardown),
        cmocka_unit_test_setup_teardown(undo__equals_a_history_without_the_range, setup, teardown),
        cmocka_unit_test_setup_teardown(undo__costs_the_same_in_a_long_history, setup, teardown),
        cmocka_unit_test_setup_teardown(vote__counts_once_and_only_in_time, setup, teardown),
        cmocka_unit_test_setup_teardown(watch__keeps_the_time_of_the_accepted_claim, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(prediction__pays_once, setup, teardown),
        cmocka_unit_test_setup_teardown(replay__outlasts_the_history_and_follows_moderation, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(raid__reaches_the_other_room_once, setup, teardown),
        cmocka_unit_test_setup_teardown(look_alikes__are_found_while_the_ban_lasts, setup,
                                        teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
