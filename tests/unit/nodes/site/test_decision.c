/* The access decision, for every standing, audience, proof and purpose. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/site/audience/decision.h"

#define STATES    (ACCOUNT_CLOSED + 1)
#define BANS      (ACCESS_BAN_UNKNOWN + 1)
#define ROLES     (ACCOUNT_OPERATOR + 1)
#define PURPOSES  (ACCESS_LIST_ON_SITE + 1)
#define VISITS    (2 * STATES * BANS * ROLES * PURPOSES)
#define AUDIENCES (AUDIENCE_LEVELS * 16)

/* What a visitor can have. Each rule below is the set of keys of which one suffices. */
enum key {
    ANYBODY = 1 << 0,
    URL = 1 << 1,
    PASSWORD = 1 << 2,
    ADDRESS = 1 << 3,
    LOGIN = 1 << 4,
    GUEST = 1 << 5,
    PAID = 1 << 6,
    TEAM = 1 << 7,
    EDITS = 1 << 8,
    STAFF = 1 << 9,
};

static const unsigned level_needs[AUDIENCE_LEVELS] = {
    [AUDIENCE_PUBLIC] = ANYBODY,
    [AUDIENCE_UNLISTED] = URL | GUEST | TEAM,
    [AUDIENCE_PASSWORD] = PASSWORD | ADDRESS | GUEST | TEAM,
    [AUDIENCE_USERS] = ADDRESS | LOGIN,
    [AUDIENCE_INVITED] = ADDRESS | GUEST | TEAM,
    [AUDIENCE_SUBSCRIBERS] = PAID | ADDRESS | GUEST | TEAM,
};

static const struct {
    unsigned usually, when_banned;
} role_gives[ROLES] = {
    [ACCOUNT_VIP] = {TEAM, 0},
    [ACCOUNT_MODERATOR] = {TEAM, 0},
    [ACCOUNT_EDITOR] = {TEAM | EDITS, 0},
    [ACCOUNT_OWNER] = {TEAM | EDITS, TEAM | EDITS},
    [ACCOUNT_STAFF] = {TEAM | EDITS | STAFF, TEAM | EDITS | STAFF},
    [ACCOUNT_OPERATOR] = {TEAM | EDITS | STAFF, TEAM | EDITS | STAFF},
};

static unsigned take_digit(unsigned *number, unsigned base)
{
    unsigned digit = *number % base;
    *number /= base;
    return digit;
}

static struct access_facts nth_visit(unsigned n)
{
    struct access_facts f = {0};
    f.purpose = (enum access_purpose)take_digit(&n, PURPOSES);
    f.user.is_logged_in = take_digit(&n, 2) != 0;
    f.user.state = (enum account_state)take_digit(&n, STATES);
    f.user.ban = (enum access_ban)take_digit(&n, BANS);
    f.user.given_role = (enum account_role)n;
    return f;
}

static struct access_audience nth_audience(unsigned n)
{
    return (struct access_audience){.is_guest = (n & 1) != 0,
                                    .has_paid = (n & 2) != 0,
                                    .has_password = (n & 4) != 0,
                                    .has_address = (n & 8) != 0,
                                    .level = (enum audience_level)(n / 16)};
}

static unsigned keys_of(const struct user_standing *u, const struct access_audience *a, bool lists)
{
    unsigned keys = ANYBODY;
    if (!lists) {
        keys |= URL | (a->has_password ? PASSWORD : 0U) | (a->has_address ? ADDRESS : 0U);
    }
    if (u->is_logged_in && u->state == ACCOUNT_ACTIVE) {
        keys |= LOGIN | (a->is_guest ? GUEST : 0U) | (a->has_paid ? PAID : 0U);
        keys |= u->ban == ACCESS_NOT_BANNED ? role_gives[u->given_role].usually
                                            : role_gives[u->given_role].when_banned;
    }
    return keys;
}

static bool opens_video(const struct access_facts *f, const struct access_video *v)
{
    unsigned needs = v->is_draft ? EDITS | ADDRESS : level_needs[v->audience.level];
    return (keys_of(&f->user, &v->audience, f->purpose != ACCESS_WATCH) & needs) != 0;
}

static bool opens_channel(const struct access_facts *f)
{
    bool lists = f->purpose == ACCESS_LIST_ON_SITE;
    const unsigned needs[STATES] = {
        [ACCOUNT_ACTIVE] = level_needs[f->channel.level], [ACCOUNT_SUSPENDED] = lists ? 0 : STAFF};
    return (keys_of(&f->user, &f->channel, lists) & needs[f->channel_state]) != 0;
}

static void check(const struct access_facts *f, unsigned n)
{
    bool expected = opens_channel(f) && opens_video(f, &f->video) && opens_video(f, &f->origin);
    if (access_is_allowed(f) != expected) {
        fail_msg("case %u must be %s", n, expected ? "allowed" : "refused");
    }
}

static void channel__needs_its_state_and_its_audience(void **state)
{
    (void)state;
    for (unsigned i = 0; i < VISITS * AUDIENCES * STATES; i++) {
        unsigned n = i;
        struct access_facts f = nth_visit(take_digit(&n, VISITS));
        f.channel = nth_audience(take_digit(&n, AUDIENCES));
        f.channel_state = (enum account_state)n;
        check(&f, i);
    }
}

static void video_and_origin__follow_the_same_rules(void **state)
{
    (void)state;
    for (unsigned i = 0; i < VISITS * AUDIENCES * 4; i++) {
        unsigned n = i;
        struct access_facts f = nth_visit(take_digit(&n, VISITS));
        struct access_video *video = take_digit(&n, 2) != 0 ? &f.origin : &f.video;
        video->is_draft = take_digit(&n, 2) != 0;
        video->audience = nth_audience(n);
        check(&f, i);
    }
}

static void right_for_one_audience__opens_no_other(void **state)
{
    (void)state;
    for (unsigned i = 0; i < AUDIENCES * AUDIENCES * AUDIENCES; i++) {
        unsigned n = i;
        struct access_facts f = {.user = {.is_logged_in = true}};
        f.channel = nth_audience(take_digit(&n, AUDIENCES));
        f.video.audience = nth_audience(take_digit(&n, AUDIENCES));
        f.origin.audience = nth_audience(n);
        check(&f, i);
    }
}

static void speaking__needs_an_open_channel_and_good_standing_but_no_audience(void **state)
{
    (void)state;
    for (unsigned i = 0; i < VISITS * AUDIENCES * STATES; i++) {
        unsigned n = i;
        struct access_facts f = nth_visit(take_digit(&n, VISITS));
        f.purpose = ACCESS_SPEAK;
        f.channel = nth_audience(take_digit(&n, AUDIENCES));
        f.channel_state = (enum account_state)n;
        const bool is_barred = f.user.is_logged_in &&
                               (f.user.state != ACCOUNT_ACTIVE || f.user.ban != ACCESS_NOT_BANNED);
        assert_int_equal(access_is_allowed(&f), f.channel_state == ACCOUNT_ACTIVE && !is_barred);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(channel__needs_its_state_and_its_audience),
        cmocka_unit_test(video_and_origin__follow_the_same_rules),
        cmocka_unit_test(right_for_one_audience__opens_no_other),
        cmocka_unit_test(speaking__needs_an_open_channel_and_good_standing_but_no_audience),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
