/* Lets a producer that a partition does not know begin at a sequence other than 0. It does so when
 * its topic was created again, or restored.
 *
 * Its batch may also have overtaken an earlier one, which would be lost. So the batch first fails
 * with an error that clients retry. They repeat their oldest unacknowledged batch first. A batch is
 * therefore admitted when it comes again, and none with a lower sequence has come since.
 * One per connection; pure. */
#ifndef NODES_BROKER_KAFKA_RECORDS_RESUME_H
#define NODES_BROKER_KAFKA_RECORDS_RESUME_H

#include <stdbool.h>
#include <stdint.h>

#include "log/batch.h"

/* Further batches are refused until there is room. */
#define RESUME_BATCHES_MAX 1024u
/* A batch that has not come again for so long gives up its room. */
#define RESUME_EXPIRY_NS 10000000000u

struct resume_batch {
    uint64_t partition; /* any number that identifies it */
    struct batch_producer producer;
    uint64_t serial; /* of its request, on this connection */
    uint64_t now_ns;
};

/* Zeroed at first. */
struct resumptions {
    struct resume_batch *expected; /* one for each partition and producer */
    unsigned n;
};

void resumptions_close(struct resumptions *r);
/* For a batch of an unknown producer. False: it must fail. */
bool resumptions_admit(struct resumptions *r, const struct resume_batch *batch);
/* For every batch that fails, and every one that is proposed. */
void resumptions_failed(struct resumptions *r, const struct resume_batch *batch);
void resumptions_proposed(struct resumptions *r, const struct resume_batch *batch);

#endif
