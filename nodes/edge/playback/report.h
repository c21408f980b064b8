/* What a player reports about some seconds of viewing (docs/reference/metrics.md). Pure. */
#ifndef NODES_EDGE_PLAYBACK_REPORT_H
#define NODES_EDGE_PLAYBACK_REPORT_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

#include "base/error.h"
#include "nodes/runtime/field.h"
#include "views/name.h"

/* clients/web/src/player/quality/ keeps to the same limits. */
#define PLAYBACK_REPORT_BYTES_MAX  512
#define PLAYBACK_TIME_MAX_MS       120000
#define PLAYBACK_EVENTS_MAX        20
#define PLAYBACK_QUALITIES_MAX     8
#define PLAYBACK_RENDITION_LEN_MAX 16
/* About so many players of a channel report. */
#define PLAYBACK_SAMPLE 1000

enum playback_mode { PLAYBACK_INSTANT, PLAYBACK_HLS, PLAYBACK_RECORDING };

struct playback_figures {
    int64_t viewing_ms, stalled_ms; /* the first includes the second */
    int64_t stalls, errors;
    int64_t starts, start_ms; /* the time of all starts together */
};

struct playback_quality {
    char rendition[PLAYBACK_RENDITION_LEN_MAX + 1];
    int64_t played_ms;
};

struct playback_report {
    char channel[NAME_LEN_MAX + 1];
    enum playback_mode mode;
    struct playback_figures figures;
    int64_t weight;    /* the number of players that it stands for */
    int64_t n_reports; /* above 1 in a relay's sum */
    unsigned n_qualities;
    struct playback_quality qualities[PLAYBACK_QUALITIES_MAX];
};

extern const struct field playback_fields[];
/* The failure of the first invalid field, which the caller frees. False: there is none. */
bool playback_report_fails(const json_t *object, int64_t n_reports, json_t **ret_failure);

/* Reads JSON, and ignores unknown members. WEIR_ETOOBIG, WEIR_EINVAL. */
int playback_report_parse(const void *json, size_t len, struct playback_report *ret_report,
                          struct error *err);

/* The same for the sum of `n_reports`, whose times may be that much longer. WEIR_EINVAL. */
int playback_report_read(const json_t *object, int64_t n_reports,
                         struct playback_report *ret_report, struct error *err);
/* For a report that is not weighed. NULL: out of memory. */
json_t *playback_report_json(const struct playback_report *report);

/* Limits the weight to that of a sample of `viewers`, and multiplies all figures by it. */
void playback_report_weigh(struct playback_report *report, uint64_t viewers);

void playback_figures_add(struct playback_figures *sum, const struct playback_figures *more);

#endif
