#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/edge/playback/quota.h"
#include "nodes/edge/playback/sums.h"
#include "nodes/edge/playback/tally.h"

#define HOUR_MS 3600000u
#define HEAD    "{\"channel\":\"river\",\"mode\":\"hls\""

static int parse(const char *text, struct playback_report *ret_report, struct error *err)
{
    return playback_report_parse(text, strlen(text), ret_report, err);
}

static void report__has_optional_figures(void **state)
{
    (void)state;
    struct playback_report r;
    assert_int_equal(parse(HEAD ",\"viewing_ms\":9,\"stalled_ms\":4,\"stalls\":2,\"errors\":1,"
                                "\"start_ms\":0,\"later\":[]}",
                           &r, NULL),
                     0);
    const struct playback_figures all = {
        .viewing_ms = 9, .stalled_ms = 4, .stalls = 2, .errors = 1, .starts = 1};
    assert_string_equal(r.channel, "river");
    assert_int_equal(r.mode, PLAYBACK_HLS);
    assert_memory_equal(&r.figures, &all, sizeof(all));
    assert_int_equal(parse(HEAD "}", &r, NULL), 0);
    assert_int_equal(r.figures.starts, 0);
}

static void report__names_what_is_wrong(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"", "JSON object"},
        {"[]", "JSON object"},
        {HEAD, "JSON object"},
        {"{\"channel\":\"a\\\"b\",\"mode\":\"hls\"}", "channel"},
        {"{\"channel\":7,\"mode\":\"hls\"}", "channel"},
        {"{\"channel\":\"river\",\"mode\":\"dash\"}", "mode"},
        {HEAD ",\"viewing_ms\":120001}", "viewing_ms"},
        {HEAD ",\"viewing_ms\":-1}", "viewing_ms"},
        {HEAD ",\"viewing_ms\":1.5}", "viewing_ms"},
        {HEAD ",\"viewing_ms\":1,\"stalled_ms\":2}", "stalled_ms"},
        {HEAD ",\"stalls\":21}", "stalls"},
        {HEAD ",\"errors\":\"1\"}", "errors"},
        {HEAD ",\"start_ms\":null}", "start_ms"},
        {HEAD ",\"weight\":0}", "weight"},
        {HEAD ",\"weight\":1.5}", "weight"},
        {HEAD ",\"qualities\":[]}", "qualities"},
        {HEAD ",\"qualities\":{\"a\":-1}}", "qualities"},
        {HEAD ",\"qualities\":{\"seventeenletters1\":0}}", "qualities"},
        {HEAD ",\"viewing_ms\":3,\"qualities\":{\"a\":2,\"b\":2}}", "qualities"},
        {HEAD ",\"qualities\":{\"a\":0,\"b\":0,\"c\":0,\"d\":0,\"e\":0,\"f\":0,\"g\":0,\"h\":0,"
              "\"i\":0}}",
         "qualities"},
    };
    struct playback_report r;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct error err = {0};
        assert_int_equal(parse(cases[i][0], &r, &err), WEIR_EINVAL);
        assert_non_null(strstr(err.text, cases[i][1]));
    }
    const char large[PLAYBACK_REPORT_BYTES_MAX + 1] = HEAD "}";
    assert_int_equal(playback_report_parse(large, sizeof(large), &r, NULL), WEIR_ETOOBIG);
}

static void weight__is_limited_by_the_audience(void **state)
{
    (void)state;
    static const uint64_t cases[][2] = {{0, 1}, {999, 1}, {2500, 3}, {1000000, 50}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct playback_report r;
        assert_int_equal(
            parse(HEAD ",\"viewing_ms\":9,\"weight\":50,\"qualities\":{\"source\":7}}", &r, NULL),
            0);
        playback_report_weigh(&r, cases[i][0]);
        assert_int_equal(r.figures.viewing_ms, 9 * cases[i][1]);
        assert_int_equal(r.qualities[0].played_ms, 7 * cases[i][1]);
    }
}

static void quota__limits_the_starts_of_an_address_in_a_broadcast(void **state)
{
    (void)state;
    static struct playback_quota quota;
    unsigned n = 0;
    for (uint64_t now_ms = 0; now_ms <= HOUR_MS; now_ms += 1000) {
        n += playback_quota_charge_start(&quota, 1, 70, now_ms);
    }
    assert_int_equal(n, 10);
    assert_true(playback_quota_charge_start(&quota, 2, 70, HOUR_MS));
    assert_true(playback_quota_charge_start(&quota, 1, 80, HOUR_MS));
}

/* What one address gets accepted in an hour, if it sends `figures` every `step_ms`. */
static struct playback_figures accepted_of(struct playback_figures figures, uint64_t step_ms)
{
    struct playback_figures sum = {0};
    struct playback_quota *quota = calloc(1, sizeof(*quota));
    assert_non_null(quota);
    for (uint64_t now_ms = 0; now_ms < HOUR_MS; now_ms += step_ms) {
        if (playback_quota_charge(quota, 1, &figures, now_ms) == 0) {
            playback_figures_add(&sum, &figures);
        }
    }
    assert_int_equal(playback_quota_charge(quota, 2, &figures, HOUR_MS), 0);
    free(quota);
    return sum;
}

static void quota__limits_what_an_address_adds(void **state)
{
    (void)state;
    const struct playback_figures smooth = {.viewing_ms = 30000},
                                  stalled = {.viewing_ms = 10000, .stalled_ms = 10000},
                                  errors = {.errors = 1};
    assert_int_equal(accepted_of(smooth, 30000 / 4).viewing_ms, 4 * HOUR_MS);
    assert_in_range(accepted_of(smooth, 100).viewing_ms, 4 * HOUR_MS, 4.4 * HOUR_MS);
    assert_in_range(accepted_of(stalled, 100).stalled_ms, 6 * 60000, 7 * 60000);
    assert_in_range(accepted_of(errors, 100).errors, 720, 800);
}

static void quota__limits_the_reports_of_a_second(void **state)
{
    (void)state;
    const struct playback_figures figures = {.viewing_ms = 30000};
    struct playback_quota *quota = calloc(1, sizeof(*quota));
    assert_non_null(quota);
    for (unsigned i = 0; i < 10 * QUOTA_REPORTS_PER_S; i++) { /* uses little of the node's limit */
        (void)playback_quota_charge(quota, QUOTA_SLOTS - 1, &figures, 1000);
    }
    uint32_t address = 0;
    while (playback_quota_charge(quota, address, &figures, 1999) == 0) {
        address++;
    }
    assert_in_range(address, QUOTA_REPORTS_PER_S - 50, QUOTA_REPORTS_PER_S);
    assert_int_equal(playback_quota_charge(quota, address, &figures, 1999), QUOTA_NODE_PAUSE_S);
    assert_int_equal(playback_quota_charge(quota, address, &figures, 2000), 0);
    free(quota);
}

static void add(struct playback_tally *tally, const char *channel, int64_t stalls, uint64_t now_ms)
{
    struct playback_report report = {.figures.stalls = stalls};
    (void)snprintf(report.channel, sizeof(report.channel), "%s", channel);
    playback_tally_add(tally, &report, now_ms);
}

static void tally__sums_the_last_hour(void **state)
{
    (void)state;
    struct playback_tally tally;
    playback_tally_init(&tally);
    add(&tally, "river", 1, 0);
    add(&tally, "river", 2, HOUR_MS / 2);
    add(&tally, "lake", 4, HOUR_MS / 2);
    assert_int_equal(playback_tally_sum(&tally, "river", HOUR_MS - 1).stalls, 3);
    assert_int_equal(playback_tally_sum(&tally, NULL, HOUR_MS - 1).stalls, 7);
    assert_int_equal(playback_tally_sum(&tally, "sea", HOUR_MS - 1).stalls, 0);
    assert_int_equal(playback_tally_sum(&tally, "river", HOUR_MS).stalls, 2);
    add(&tally, "river", 8, HOUR_MS);
    assert_int_equal(playback_tally_sum(&tally, "river", HOUR_MS).stalls, 10);
    assert_int_equal(playback_tally_sum(&tally, NULL, 2 * HOUR_MS).stalls, 0);
    add(&tally, "sea", 16, 100 * HOUR_MS);
    assert_int_equal(playback_tally_sum(&tally, NULL, 100 * HOUR_MS).stalls, 16);
    assert_int_equal(tally.channels.n, 1);
    playback_tally_close(&tally);
}

static void tally__replaces_the_channel_with_the_oldest_report(void **state)
{
    (void)state;
    struct playback_tally tally;
    playback_tally_init(&tally);
    for (unsigned i = 0; i < TALLY_CHANNELS_MAX; i++) {
        char name[16];
        (void)snprintf(name, sizeof(name), "c%u", i);
        add(&tally, name, 1, 0);
    }
    add(&tally, "c0", 1, 0);
    add(&tally, "river", 1, 0);
    assert_int_equal(tally.channels.n, TALLY_CHANNELS_MAX);
    assert_int_equal(playback_tally_sum(&tally, "c0", 0).stalls, 2);
    assert_int_equal(playback_tally_sum(&tally, "c1", 0).stalls, 0);
    assert_int_equal(playback_tally_sum(&tally, NULL, 0).stalls, TALLY_CHANNELS_MAX + 2);
    playback_tally_close(&tally);
}

#define ADDRESS "192.0.2.1:5000"
#define GOLDEN  "tests/golden/playback/sums.json"

static int add_text(struct playback_sums *sums, const char *text)
{
    struct playback_report report;
    assert_int_equal(parse(text, &report, NULL), 0);
    return playback_sums_add(sums, &report, ADDRESS);
}

static void fill_example(struct playback_sums *sums)
{
    static const char *const texts[] = {
        HEAD ",\"viewing_ms\":120000,\"qualities\":{\"source\":100000,\"audio\":5}}",
        HEAD ",\"viewing_ms\":9,\"stalled_ms\":4,\"stalls\":2,\"errors\":1,\"start_ms\":0}",
        HEAD ",\"viewing_ms\":30000,\"qualities\":{\"360p\":7,\"source\":20000}}",
        HEAD ",\"viewing_ms\":30000,\"weight\":3}",
        "{\"channel\":\"river\",\"mode\":\"instant\",\"viewing_ms\":1}",
    };
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        assert_int_equal(add_text(sums, texts[i]), 0);
    }
}

static void sums__are_written_and_read_as_the_golden_file(void **state)
{
    (void)state;
    char golden[1024] = "";
    struct playback_sums sums = {0};
    FILE *file = fopen(GOLDEN, "re");
    assert_non_null(file);
    assert_non_null(fgets(golden, sizeof(golden), file));
    assert_int_equal(fclose(file), 0);
    golden[strcspn(golden, "\n")] = '\0';
    fill_example(&sums);
    for (unsigned round = 0; round < 2; round++) {
        char *text = playback_sums_encode(&sums);
        assert_string_equal(text, golden);
        assert_int_equal(sums.n_reports, 5);
        free(text);
        playback_sums_clear(&sums);
        assert_int_equal(playback_sums_parse(golden, strlen(golden), "river", &sums, NULL), 0);
    }
    playback_sums_clear(&sums);
}

static void sums__lose_no_quality_to_invented_ones(void **state)
{
    (void)state;
    struct playback_sums sums = {0};
    assert_int_equal(add_text(&sums, HEAD ",\"viewing_ms\":1,\"qualities\":{\"a\":1,\"b\":0,"
                                          "\"c\":0,\"d\":0,\"e\":0,\"f\":0,\"g\":0,\"h\":0}}"),
                     0);
    assert_int_equal(
        add_text(&sums, HEAD ",\"viewing_ms\":9,\"qualities\":{\"a\":2,\"source\":7}}"), 0);
    assert_int_equal(sums.n_rows, 2);
    assert_int_equal(sums.rows[0].report.qualities[0].played_ms, 1);
    assert_int_equal(sums.rows[1].report.qualities[1].played_ms, 7);
    playback_sums_clear(&sums);
}

/* Returns the number of reports that fit. A node must take that many. */
static int64_t fill_with(const char *report)
{
    struct playback_sums sums = {0};
    int rc = 0;
    while (rc == 0) {
        rc = add_text(&sums, report);
    }
    assert_int_equal(rc, WEIR_EBUSY);
    char *text = playback_sums_encode(&sums);
    assert_in_range(strlen(text), 1, PLAYBACK_SUMS_BYTES_MAX);
    playback_sums_clear(&sums);
    assert_int_equal(playback_sums_parse(text, strlen(text), "river", &sums, NULL), 0);
    int64_t n = sums.n_reports;
    playback_sums_clear(&sums);
    free(text);
    return n;
}

static void sums__have_limits(void **state)
{
    (void)state;
    assert_int_equal(fill_with(HEAD ",\"viewing_ms\":120000}"), PLAYBACK_SUMS_REPORTS_MAX);
    assert_int_equal(fill_with(HEAD ",\"errors\":1}"), PLAYBACK_SUMS_ROWS_MAX);
}

#define ROWS(rows) "{\"version\":1,\"rows\":[" rows "]}"

static void sums__name_what_is_wrong(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"", "version"},
        {"{\"version\":2,\"rows\":[]}", "version"},
        {"{\"version\":1}", "rows"},
        {ROWS(HEAD "}"), "reports"},
        {ROWS(HEAD ",\"reports\":4096}," HEAD ",\"reports\":1}"), "reports"},
        {ROWS(HEAD ",\"reports\":2,\"viewing_ms\":240001}"), "viewing_ms"},
        {ROWS(HEAD ",\"address\":\"a\",\"reports\":2,\"viewing_ms\":120001}"), "viewing_ms"},
        {ROWS(HEAD ",\"reports\":2,\"stalls\":1}"), "address"},
        {ROWS(HEAD ",\"address\":\"\",\"start_ms\":1}"), "address"},
        {ROWS("{\"channel\":\"lake\",\"mode\":\"hls\",\"reports\":1}"), "channel"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct playback_sums sums;
        struct error err = {0};
        const char *text = cases[i][0];
        assert_int_equal(playback_sums_parse(text, strlen(text), "river", &sums, &err),
                         WEIR_EINVAL);
        assert_non_null(strstr(err.text, cases[i][1]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(report__has_optional_figures),
        cmocka_unit_test(report__names_what_is_wrong),
        cmocka_unit_test(weight__is_limited_by_the_audience),
        cmocka_unit_test(quota__limits_the_starts_of_an_address_in_a_broadcast),
        cmocka_unit_test(quota__limits_what_an_address_adds),
        cmocka_unit_test(quota__limits_the_reports_of_a_second),
        cmocka_unit_test(tally__sums_the_last_hour),
        cmocka_unit_test(tally__replaces_the_channel_with_the_oldest_report),
        cmocka_unit_test(sums__are_written_and_read_as_the_golden_file),
        cmocka_unit_test(sums__lose_no_quality_to_invented_ones),
        cmocka_unit_test(sums__have_limits),
        cmocka_unit_test(sums__name_what_is_wrong),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
