/* The reports about one channel that a relay sends in one request (docs/internals/relays.md).
 *
 * Reports of undisturbed viewing are added up. One with a start, a stall or an error stays a row of
 * its own, with its sender's address. So a home limits those for each address, over all relays.
 *
 *     {"version": 1, "rows": [{REPORT, "reports": 812}, {REPORT, "address": "192.0.2.1:5000"}]}
 *
 * REPORT stands for the members of a player's report. Pure. */
#ifndef NODES_EDGE_PLAYBACK_SUMS_H
#define NODES_EDGE_PLAYBACK_SUMS_H

#include <stdbool.h>

#include "nodes/edge/playback/report.h"

/* With `?channel=NAME`. Without it, 200 says that all nodes take sums. */
#define PLAYBACK_SUMS_PATH        "/api/relay/playback"
#define PLAYBACK_SUMS_VERSION     1
#define PLAYBACK_SUMS_ROWS_MAX    128
#define PLAYBACK_SUMS_REPORTS_MAX 4096
#define PLAYBACK_SUMS_BYTES_MAX   (160u << 10)
#define PLAYBACK_ADDRESS_SIZE     64

struct playback_row {
    struct playback_report report;
    char address[PLAYBACK_ADDRESS_SIZE]; /* "": the row is a sum */
};

/* Zeroed: empty. */
struct playback_sums {
    struct playback_row *rows;
    size_t n_rows;
    int64_t n_reports;
};

/* Leaves it empty. */
void playback_sums_clear(struct playback_sums *sums);
bool playback_sums_is_full(const struct playback_sums *sums);
/* For a report that is not weighed. WEIR_EBUSY: it is full. WEIR_EINVAL, WEIR_ENOMEM. */
int playback_sums_add(struct playback_sums *sums, const struct playback_report *report,
                      const char *address);

/* The caller frees it. NULL: out of memory. */
char *playback_sums_encode(const struct playback_sums *sums);
/* All rows must be about `channel`. WEIR_EINVAL, WEIR_ENOMEM. */
int playback_sums_parse(const void *json, size_t len, const char *channel,
                        struct playback_sums *ret_sums, struct error *err);

#endif
