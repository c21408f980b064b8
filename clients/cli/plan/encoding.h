/* The transcoding that the viewers of one stream cause. docs/reference/plan.md has the model. */
#ifndef CLIENTS_CLI_PLAN_ENCODING_H
#define CLIENTS_CLI_PLAN_ENCODING_H

#include "clients/cli/plan/demand.h"

/* Averages over time. All are 0 for a stream without a ladder. */
struct plan_encoding {
    double offered;          /* lower qualities that its master playlist lists */
    double lower_viewers;    /* of an average one of them */
    double encoded, decoded; /* shares of the time: of such a quality, and of the source */
    double bytes;            /* of its lower qualities, relative to the source */
    double cores;
};

/* For a stream with a ladder, and that many viewers in all. */
struct plan_encoding plan_encoding_of(const struct plan_site *site, const double *cost,
                                      double viewers);

#endif
