/* Votes and watch time in combined records, with a log in memory. */
#include "../feed.h"

#include <stdio.h>
#include <string.h>

#include <uv.h>

#include "../../run_until.h"
#include "../fake_log.h"
#include "base/env_uv.h"
#include "proto/messages.h"
#include "views/chat/combiner.h"

#define ROOM      "demo"
#define USERS_MAX ((CHAT_COMBINED_IN_FLIGHT_MAX + 1) * CHAT_COMBINED_MAX)

struct answer {
    struct view_submit submit;
    bool done;
    int status;
    enum verdict verdict;
};

static uv_loop_t loop;
static struct env *env;
static struct views *views;
static struct combiner *combiner;
static char dir[64];
static struct answer answers[USERS_MAX + 1];
static unsigned n_asked, n_done;
static int64_t poll;

static void on_answer(struct view_submit *submit, int status, enum verdict verdict)
{
    struct answer *a = submit->data;
    assert_false(a->done);
    a->done = true;
    a->status = status;
    a->verdict = verdict;
    n_done++;
}

static struct answer *next_answer(void)
{
    struct answer *a = &answers[n_asked++];
    *a = (struct answer){.submit.data = a};
    return a;
}

static void await_all(void)
{
    fake_log_release();
    RUN_UNTIL(n_done == n_asked);
}

/* A record of its own. */
static const struct answer *submit(const struct chat_draft *d)
{
    struct answer *a = next_answer();
    assert_int_equal(
        views_submit_message(views, VIEW_CHAT, ROOM, &d->record.base, &a->submit, on_answer), 0);
    await_all();
    return a;
}

static const struct answer *combine(const struct chat_draft *d)
{
    struct answer *a = next_answer();
    assert_true(combiner_takes(combiner, &d->record));
    a->status = combiner_submit(combiner, &d->record, &a->submit, on_answer);
    n_done += a->status != 0;
    return a;
}

static const struct answer *vote(const char *user, uint32_t option)
{
    struct chat_draft d;
    chat_draft(&d, ROOM, CHAT_BODY(VOTE));
    d.vote.id = poll;
    d.vote.user = message_text(user);
    d.vote.option = option;
    return combine(&d);
}

static const struct answer *watch(const char *room, const char *user)
{
    struct chat_draft d;
    chat_draft(&d, room, CHAT_BODY(WATCH));
    d.watch.user = message_text(user);
    return combine(&d);
}

/* Of the greatest length. */
static const char *user_number(unsigned i)
{
    static char name[NAME_LEN_MAX + 1];
    (void)snprintf(name, sizeof(name), "%0*u", NAME_LEN_MAX, i);
    return name;
}

struct sums {
    int64_t votes[2], points;
};

static void take_sums(void *data, const struct chat_state *state)
{
    struct sums *sums = data;
    for (size_t i = 0; i < state->contests[0]->n_votes; i++) {
        sums->votes[i] = state->contests[0]->votes[i];
    }
    sums->points = state->standing->points;
}

static struct sums sums_of(const char *room, const char *user)
{
    struct sums sums = {0};
    assert_int_equal(chat_state(views, room, user, take_sums, &sums), 0);
    return sums;
}

static void expect(const struct answer *a, enum verdict verdict)
{
    assert_int_equal(a->status, 0);
    assert_int_equal(a->verdict, verdict);
}

static void raise_rules(uint32_t level)
{
    fake_log_rules("chat", level);
    RUN_UNTIL(views_rules(views, VIEW_CHAT, 0) == level);
}

static int setup_level_8(void **state)
{
    char *options[] = {message_text("yes"), message_text("no")};
    struct chat_draft d;
    (void)state;
    n_asked = n_done = 0;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(env_uv_new(&loop, &env, NULL), 0);
    make_folder(dir);
    fake_log_open(env);
    assert_int_equal(views_open(env, fake_log_client(), dir, &views, NULL), 0);
    assert_int_equal(combiner_open(env, views, &combiner), 0);
    RUN_UNTIL(views_ready(views));
    raise_rules(VIEW_RULES_8);
    chat_draft(&d, ROOM, CHAT_BODY(CONTEST));
    d.contest.kind = message_text("poll");
    d.contest.title = message_text("Again?");
    d.contest.by = message_text("mod");
    d.contest.options = options;
    d.contest.n_options = 2;
    d.contest.seconds = 1800;
    poll = submit(&d)->submit.offset;
    n_asked = n_done = fake_log.n_produced = 0;
    return 0;
}

static int setup(void **state)
{
    (void)setup_level_8(state);
    raise_rules(VIEW_RULES_9);
    fake_log.n_produced = 0;
    return 0;
}

static void on_closed(void *data)
{
    *(bool *)data = true;
}

static int teardown(void **state)
{
    bool closed = false;
    (void)state;
    combiner_close(combiner);
    views_close(views, on_closed, &closed);
    RUN_UNTIL(closed);
    fake_log_close();
    env_uv_free(env);
    assert_int_equal(uv_loop_close(&loop), 0);
    remove_folder(dir);
    return 0;
}

static void votes__behind_one_in_flight_share_a_record_but_not_a_verdict(void **state)
{
    struct chat_draft d;
    (void)state;
    chat_draft(&d, ROOM, CHAT_BODY(BAN));
    d.ban.user = message_text("bad");
    d.ban.by = message_text("mod");
    expect(submit(&d), VERDICT_OK);
    fake_log.n_produced = 0;

    const struct answer *first = vote("ann", 0);
    assert_int_equal(fake_log.n_produced, 1);
    const struct answer *rest[] = {vote("bob", 1), vote("bob", 1), vote("bob", 0), vote("bad", 0),
                                   vote("cid", 2), vote("ann", 0), vote("dan", 1)};
    const enum verdict verdicts[] = {VERDICT_OK,     VERDICT_DUPLICATE, VERDICT_EXISTS,
                                     VERDICT_BANNED, VERDICT_MALFORMED, VERDICT_DUPLICATE,
                                     VERDICT_OK};
    await_all();
    assert_int_equal(fake_log.n_produced, 2);
    expect(first, VERDICT_OK);
    for (size_t i = 0; i < sizeof(rest) / sizeof(rest[0]); i++) {
        expect(rest[i], verdicts[i]);
        assert_int_equal(rest[i]->submit.offset, first->submit.offset + 1);
    }
    assert_int_equal(sums_of(ROOM, "").votes[0], 1);
    assert_int_equal(sums_of(ROOM, "").votes[1], 2);
}

static void watch_time__of_several_rooms_shares_a_record(void **state)
{
    (void)state;
    fake_log.ack_first = true;
    (void)vote("ann", 0);
    (void)vote("bob", 0); /* waits, and so do the next ones */
    const struct answer *here = watch(ROOM, "ann"), *there = watch("other", "ann");
    const struct answer *again = watch("other", "ann");
    await_all();
    assert_int_equal(fake_log.n_produced, 2);
    expect(here, VERDICT_OK);
    expect(there, VERDICT_OK);
    expect(again, VERDICT_RATE);
    assert_int_equal(again->submit.detail, CHAT_WATCH_MS);
    assert_int_equal(sums_of(ROOM, "ann").points, CHAT_WATCH_POINTS);
    assert_int_equal(sums_of("other", "ann").points, CHAT_WATCH_POINTS);
}

static void watch_time__delays_no_vote_and_is_sent_without_one(void **state)
{
    (void)state;
    (void)watch(ROOM, "ann");
    combiner_flush(combiner, ROOM);
    assert_int_equal(fake_log.n_produced, 1);
    (void)vote("ann", 0);
    assert_int_equal(fake_log.n_produced, 2);
    await_all();
    const struct answer *last = watch(ROOM, "bob");
    await_all();
    expect(last, VERDICT_OK);
}

static void watch_time__waits_for_the_rest_of_a_burst(void **state)
{
    (void)state;
    const struct answer *first = watch(ROOM, "ann");
    assert_int_equal(fake_log.n_produced, 0);
    const struct answer *second = watch(ROOM, "bob");
    await_all();
    expect(first, VERDICT_OK);
    expect(second, VERDICT_OK);
    assert_int_equal(fake_log.n_produced, 1);
}

static void a_record_that_is_stored_twice__counts_once(void **state)
{
    (void)state;
    fake_log.twice = true;
    const struct answer *voted = vote("ann", 0), *watched = watch(ROOM, "ann");
    combiner_flush(combiner, ROOM);
    await_all();
    expect(voted, VERDICT_OK);
    expect(watched, VERDICT_OK);
    assert_int_equal(sums_of(ROOM, "ann").votes[0], 1);
    assert_int_equal(sums_of(ROOM, "ann").points, CHAT_WATCH_POINTS);
}

static void a_retry_after_an_unknown_outcome__counts_once(void **state)
{
    (void)state;
    fake_log.produce_status = WEIR_EUNKNOWN;
    const struct answer *first = vote("ann", 0);
    await_all();
    assert_int_equal(first->status, WEIR_EUNKNOWN);
    fake_log.produce_status = 0;
    const struct answer *second = vote("ann", 0);
    await_all();
    expect(second, VERDICT_DUPLICATE);
    assert_int_equal(sums_of(ROOM, "").votes[0], 1);
}

static void votes__beyond_the_limit_are_busy(void **state)
{
    unsigned n = 0;
    (void)state;
    while (vote(user_number(n), 0)->status == 0) {
        n++;
    }
    assert_int_equal(answers[n].status, WEIR_EBUSY);
    assert_int_equal(n, 1 + CHAT_COMBINED_IN_FLIGHT_MAX * CHAT_COMBINED_MAX);
    await_all();
    assert_int_equal(fake_log.n_produced, 1 + CHAT_COMBINED_IN_FLIGHT_MAX);
    assert_int_equal(sums_of(ROOM, "").votes[0], n);
}

static void closing__sends_what_waits_and_acknowledges_only_what_counts(void **state)
{
    (void)state;
    (void)vote("ann", 0);
    const struct answer *refused = vote("ann", 1), *accepted = vote("bob", 1);
    combiner_close(combiner);
    combiner = NULL;
    await_all();
    assert_int_equal(refused->status, WEIR_EUNKNOWN);
    expect(accepted, VERDICT_OK);
}

static const struct answer *submit_entries(Weir__ChatEntry *entry, size_t n)
{
    Weir__ChatEntry *entries[CHAT_COMBINED_MAX + 1];
    struct chat_draft d;
    for (size_t i = 0; i < n; i++) {
        entries[i] = entry;
    }
    chat_draft(&d, ROOM, CHAT_BODY(COMBINED));
    d.combined.entries = entries;
    d.combined.n_entries = n;
    return submit(&d);
}

static void the_fold__refuses_malformed_records_and_entries(void **state)
{
    Weir__ChatEntry entry = WEIR__CHAT_ENTRY__INIT;
    Weir__ChatWatch watched = WEIR__CHAT_WATCH__INIT;
    Weir__ChatVote voted = WEIR__CHAT_VOTE__INIT;
    (void)state;
    watched.user = voted.user = message_text("ann");
    voted.id = poll;
    entry.room = message_text(ROOM);
    assert_int_equal(submit_entries(&entry, 1)->submit.detail, 1);
    entry.watch = &watched;
    expect(submit_entries(&entry, 0), VERDICT_MALFORMED);
    expect(submit_entries(&entry, CHAT_COMBINED_MAX + 1), VERDICT_MALFORMED);
    entry.vote = &voted;
    assert_int_equal(submit_entries(&entry, 1)->submit.detail, 1);
    entry.vote = NULL;
    entry.room = message_text("No room");
    assert_int_equal(submit_entries(&entry, 1)->submit.detail, 1);
    assert_int_equal(sums_of(ROOM, "ann").points, 0);
    entry.room = message_text(ROOM);
    assert_int_equal(submit_entries(&entry, CHAT_COMBINED_MAX)->submit.detail, ~INT64_C(1));
}

static void below_level_9__nothing_is_combined(void **state)
{
    Weir__ChatEntry entry = WEIR__CHAT_ENTRY__INIT;
    struct chat_draft d;
    (void)state;
    chat_draft(&d, ROOM, CHAT_BODY(WATCH));
    d.watch.user = message_text("ann");
    assert_false(combiner_takes(combiner, &d.record));
    entry.room = message_text(ROOM);
    entry.watch = &d.watch;
    expect(submit_entries(&entry, 1), VERDICT_MALFORMED);
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(votes__behind_one_in_flight_share_a_record_but_not_a_verdict),
        T(watch_time__of_several_rooms_shares_a_record),
        T(watch_time__waits_for_the_rest_of_a_burst),
        T(watch_time__delays_no_vote_and_is_sent_without_one),
        T(a_record_that_is_stored_twice__counts_once),
        T(a_retry_after_an_unknown_outcome__counts_once),
        T(votes__beyond_the_limit_are_busy),
        T(closing__sends_what_waits_and_acknowledges_only_what_counts),
        T(the_fold__refuses_malformed_records_and_entries),
        cmocka_unit_test_setup_teardown(below_level_9__nothing_is_combined, setup_level_8,
                                        teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
