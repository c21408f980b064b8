/* The limit on unacknowledged bytes, for video on a line that changes after two seconds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/param.h>

#include <cmocka.h>

#include "net/flight.h"

#define CHANGE_MS     2000
#define END_MS_MAX    10000
#define PICTURE_MS    32
#define PICTURE_BYTES 10000

struct line {
    int64_t bytes_per_ms, rtt_ms;
};

struct outcome {
    int64_t queued_max, carried_after, waiting;
    unsigned n_holds;
};

static struct outcome run(struct line before, struct line after, int64_t end_ms)
{
    static int64_t passed[END_MS_MAX + 1]; /* bytes that have left the router by then */
    struct flight flight = {0};
    struct flight_sample now = {0};
    struct outcome o = {0};
    for (now.at_ms = 1; now.at_ms <= end_ms; now.at_ms++) {
        const struct line line = now.at_ms <= CHANGE_MS ? before : after;
        passed[now.at_ms] = MIN(now.sent, passed[now.at_ms - 1] + line.bytes_per_ms);
        int64_t queued = now.sent - passed[now.at_ms], acked_ms = MAX(now.at_ms - line.rtt_ms, 0);
        now.delivered = MAX(now.delivered, passed[acked_ms]);
        o.queued_max = MAX(o.queued_max, queued);
        if (now.at_ms % PICTURE_MS != 0) {
            continue;
        }
        o.waiting++;
        while (o.waiting > 0 &&
               flight_admit(&flight, &now, line.rtt_ms + queued / line.bytes_per_ms)) {
            now.sent += PICTURE_BYTES;
            o.waiting--;
        }
        o.n_holds += o.waiting > 0;
    }
    o.carried_after = passed[end_ms] - passed[CHANGE_MS];
    return o;
}

static void line__that_falls_to_a_quarter_stays_busy_with_a_short_queue(void **state)
{
    (void)state;
    const struct outcome o = run((struct line){1000, 40}, (struct line){78, 40}, CHANGE_MS + 2000);
    assert_in_range(o.queued_max, 0, 70000);
    assert_in_range(o.carried_after, 78 * 1950, 78 * 2000);
}

static void line__that_is_long_is_not_limited(void **state)
{
    (void)state;
    assert_int_equal(run((struct line){1000, 600}, (struct line){400, 660}, END_MS_MAX).n_holds, 0);
}

static void delay__by_other_traffic_does_not_starve_the_video(void **state)
{
    (void)state;
    assert_int_equal(run((struct line){1000, 40}, (struct line){1000, 500}, END_MS_MAX).waiting, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(line__that_falls_to_a_quarter_stays_busy_with_a_short_queue),
        cmocka_unit_test(line__that_is_long_is_not_limited),
        cmocka_unit_test(delay__by_other_traffic_does_not_starve_the_video),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
