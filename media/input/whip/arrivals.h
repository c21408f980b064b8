/* Reports when each packet has arrived. Browsers derive their bit rate from that
 * (draft-holmer-rmcat-transport-wide-cc-extensions-01, 3.1). Starts zeroed. Pure. */
#ifndef MEDIA_INPUT_WHIP_ARRIVALS_H
#define MEDIA_INPUT_WHIP_ARRIVALS_H

#include "base/bytes.h"

#define ARRIVALS_MAX 448 /* in one report */

struct rtp_arrivals {
    bool is_started;
    uint16_t first, n;
    uint8_t n_reports;
    int64_t times_us[ARRIVALS_MAX]; /* 0: missing */
};

/* False: write the report first. */
bool rtp_arrivals_add(struct rtp_arrivals *a, uint16_t counter, int64_t now_us);
/* Appends the report's body, and starts the next one. Requires a->n > 0. */
void rtp_arrivals_put_report(struct rtp_arrivals *a, struct bytes *out);

#endif
