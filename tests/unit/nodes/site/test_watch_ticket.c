/* The text of tickets for watching. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/site/audience/ticket.h"

/* Made from the layout in ticket.h, with Python's hashlib. */
#define GOLDEN "AQECAAAAAAAAE4gAAAAAAAAPoAECAwQFBgcIAAAAAAAAAAl0ZW_hbWE-bAqet2v99VFXURCW"

static const struct config config = {.secret = "one secret"};
static const struct watch_ticket sample = {.kind = WATCH_TICKET_LOGIN,
                                           .expires_ms = 5000,
                                           .proof = 0x0102030405060708,
                                           .extra = 9,
                                           .user = "teo",
                                           .tier = 2,
                                           .paid_until_ms = 4000};

static void ticket__has_the_documented_layout(void **state)
{
    struct watch_ticket read;
    char text[WATCH_TICKET_SIZE];
    (void)state;
    watch_ticket_write(&config, "mara", &sample, text);
    assert_string_equal(text, GOLDEN);
    assert_true(watch_ticket_read(&config, "mara", GOLDEN, 4999, &read));
    watch_ticket_write(&config, "mara", &read, text);
    assert_string_equal(text, GOLDEN);
}

static void ticket__holds_only_in_time_for_its_channel_and_cluster(void **state)
{
    static const struct config other = {.secret = "another"};
    static const struct config rotating = {.secret = "another", .other_secret = "one secret"};
    struct watch_ticket read;
    (void)state;
    assert_false(watch_ticket_read(&config, "mara", GOLDEN, 5000, &read));
    assert_false(watch_ticket_read(&config, "mar", GOLDEN, 0, &read));
    assert_false(watch_ticket_read(&other, "mara", GOLDEN, 0, &read));
    assert_true(watch_ticket_read(&rotating, "mara", GOLDEN, 0, &read));
}

static void ticket__fits_with_the_longest_name_and_survives_no_cut(void **state)
{
    struct watch_ticket longest = sample, read;
    char text[WATCH_TICKET_SIZE];
    (void)state;
    memset(longest.user, 'x', NAME_LEN_MAX);
    watch_ticket_write(&config, "mara", &longest, text);
    assert_true(watch_ticket_read(&config, "mara", text, 0, &read));
    assert_string_equal(read.user, longest.user);
    for (size_t n = strlen(text); n-- > 0;) {
        text[n] = '\0';
        assert_false(watch_ticket_read(&config, "mara", text, 0, &read));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ticket__has_the_documented_layout),
        cmocka_unit_test(ticket__holds_only_in_time_for_its_channel_and_cluster),
        cmocka_unit_test(ticket__fits_with_the_longest_name_and_survives_no_cut),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
