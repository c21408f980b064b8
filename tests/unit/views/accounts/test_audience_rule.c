/* Compares and narrows all pairs of small audiences, and checks the results with all viewers. */
#include "../feed.h"

#include "views/accounts/audience_rule.h"

/* An audience is a level and three bits. */
enum { WITH_GUEST = 1, WITH_GROUP = 2, SECOND_TIER_AND_PASSWORD = 4, VARIANTS = 8 };
#define RULES (AUDIENCE_LEVELS * VARIANTS)

enum {
    KNOWS_FIRST = 1,
    KNOWS_SECOND = 2,
    LOGGED_IN = 4,
    IS_GUEST = 8,
    IS_MEMBER = 16,
    PAYS = 32,
    PAYS_MORE = 64,
    VIEWERS = 128
};

static struct audience_rule video, channel, narrowed;

static void make_rule(unsigned number, struct audience_rule *ret)
{
    const uint8_t choice = (number & SECOND_TIER_AND_PASSWORD) != 0 ? 2 : 1;
    ret->audience = (struct account_audience){.level = (enum audience_level)(number / VARIANTS),
                                              .tier = choice,
                                              .password = {choice},
                                              .groups = {(number & WITH_GROUP) != 0, {7}}};
    ret->n_guests = 0;
    if ((number & WITH_GUEST) != 0) {
        assert_int_equal(audience_rule_invite(ret, "bob", 1), 0);
    }
}

static bool admits(const struct audience_rule *rule, unsigned viewer)
{
    const struct account_audience *a = &rule->audience;
    if (!audience_is_protected(a->level) ||
        (a->level == AUDIENCE_PASSWORD && (viewer & a->password[0]) != 0)) {
        return true;
    }
    unsigned rights = a->level == AUDIENCE_USERS ? LOGGED_IN : 0;
    rights |= rule->n_guests > 0 ? IS_GUEST : 0;
    rights |= a->groups.n > 0 ? IS_MEMBER : 0;
    if (a->level == AUDIENCE_SUBSCRIBERS) {
        rights |= a->tier == 1 ? PAYS | PAYS_MORE : PAYS_MORE;
    }
    return (viewer & LOGGED_IN) != 0 && (viewer & rights) != 0;
}

static bool admits_nobody_else(const struct audience_rule *inner, const struct audience_rule *outer)
{
    for (unsigned viewer = 0; viewer < VIEWERS; viewer++) {
        if (admits(inner, viewer) && !admits(outer, viewer)) {
            return false;
        }
    }
    return inner->audience.level != AUDIENCE_PUBLIC || outer->audience.level == AUDIENCE_PUBLIC;
}

static void within__means_that_nobody_else_is_admitted(void **state)
{
    (void)state;
    for (unsigned pair = 0; pair < RULES * RULES; pair++) {
        make_rule(pair / RULES, &video);
        make_rule(pair % RULES, &channel);
        assert_int_equal(audience_rule_is_within(&video, &channel),
                         admits_nobody_else(&video, &channel));
    }
}

static void narrowing__admits_nobody_new_and_is_exact_for_nested_audiences(void **state)
{
    (void)state;
    for (unsigned pair = 0; pair < RULES * RULES; pair++) {
        make_rule(pair / RULES, &video);
        make_rule(pair / RULES, &narrowed);
        make_rule(pair % RULES, &channel);
        (void)audience_rule_narrow(&narrowed, &channel);
        assert_true(admits_nobody_else(&narrowed, &video));
        assert_true(admits_nobody_else(&narrowed, &channel));
        if (admits_nobody_else(&video, &channel)) {
            assert_true(admits_nobody_else(&video, &narrowed));
        }
        if (admits_nobody_else(&channel, &video) && video.audience.level != AUDIENCE_UNLISTED) {
            assert_true(admits_nobody_else(&channel, &narrowed));
        }
    }
}

static void kept_password__outlasts_later_ones_of_the_channel(void **state)
{
    (void)state;
    make_rule(0, &video);
    make_rule(AUDIENCE_PASSWORD * VARIANTS, &channel);
    assert_true(audience_rule_narrow(&video, &channel));
    make_rule((AUDIENCE_PASSWORD * VARIANTS) + SECOND_TIER_AND_PASSWORD, &channel);
    (void)audience_rule_narrow(&video, &channel);
    assert_true(admits(&video, KNOWS_FIRST));
    assert_false(admits(&video, KNOWS_SECOND));
}

static void guests__are_sorted_and_named_once(void **state)
{
    const char *const names[] = {"cy", "al", "cy", "bo"};
    (void)state;
    make_rule(0, &video);
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(audience_rule_invite(&video, names[i], 0), 0);
    }
    assert_int_equal(video.n_guests, 3);
    assert_string_equal(video.guests[1].name, "bo");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(within__means_that_nobody_else_is_admitted),
        cmocka_unit_test(narrowing__admits_nobody_new_and_is_exact_for_nested_audiences),
        cmocka_unit_test(kept_password__outlasts_later_ones_of_the_channel),
        cmocka_unit_test(guests__are_sorted_and_named_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
