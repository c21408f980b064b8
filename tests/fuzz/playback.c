/* Reports of players, and the sums of relays. */
#include <stdlib.h>
#include <string.h>

#include "nodes/edge/playback/sums.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require_within(int64_t value, int64_t max)
{
    if (value < 0 || value > max) {
        abort();
    }
}

/* What a node has accepted, it accepts again after a relay has encoded it. */
static void read_as_sums(const uint8_t *data, size_t size)
{
    struct playback_sums sums;
    struct playback_sums again;
    if (playback_sums_parse(data, size, "river", &sums, NULL) != 0) {
        return;
    }
    require_within(sums.n_reports, PLAYBACK_SUMS_REPORTS_MAX);
    char *text = playback_sums_encode(&sums);
    if (text == NULL || playback_sums_parse(text, strlen(text), "river", &again, NULL) != 0 ||
        again.n_reports != sums.n_reports) {
        abort();
    }
    for (size_t i = 0; i < sums.n_rows; i++) {
        playback_report_weigh(&sums.rows[i].report, UINT64_MAX);
    }
    free(text);
    playback_sums_clear(&again);
    playback_sums_clear(&sums);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct playback_report report;
    struct error err = {0};
    read_as_sums(data, size);
    if (playback_report_parse(data, size, &report, &err) != 0) {
        return 0;
    }
    if (!name_valid(report.channel)) {
        abort();
    }
    const struct playback_figures *f = &report.figures;
    require_within(report.mode, PLAYBACK_RECORDING);
    require_within(f->viewing_ms, PLAYBACK_TIME_MAX_MS);
    require_within(f->stalled_ms, f->viewing_ms);
    require_within(f->stalls, PLAYBACK_EVENTS_MAX);
    require_within(f->errors, PLAYBACK_EVENTS_MAX);
    require_within(f->starts, 1);
    require_within(f->start_ms, f->starts * PLAYBACK_TIME_MAX_MS);
    require_within(report.n_qualities, PLAYBACK_QUALITIES_MAX);
    playback_report_weigh(&report, UINT64_MAX);
    int64_t left_ms = f->viewing_ms;
    for (unsigned i = 0; i < report.n_qualities; i++) {
        require_within(report.qualities[i].played_ms, left_ms);
        left_ms -= report.qualities[i].played_ms;
    }
    return 0;
}
