/* The partitions whose replicas in this process have lost records that no other replica has. The
 * broker lists them; the node reports them, and covers them with snapshots. Any thread. */
#ifndef BASE_SYSTEM_LOST_RECORDS_H
#define BASE_SYSTEM_LOST_RECORDS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/text/strbuf.h"

#define LOST_RECORDS_MAX        256 /* further partitions are not listed */
#define LOST_RECORDS_TOPIC_SIZE 256
#define LOST_RECORDS_TEXT_SIZE  768

struct lost_records {
    char topic[LOST_RECORDS_TOPIC_SIZE];
    uint32_t partition;
    int64_t end;                       /* the offset behind the last lost record; 0: unknown */
    char text[LOST_RECORDS_TEXT_SIZE]; /* "the file and the loss; the remedy" */
};

/* The remedy on a site with one node. */
void lost_records_put_remedy(struct strbuf *b, const char *topic, uint32_t partition);

/* Adds or replaces the entry of a replica or view, and logs it if its text is new. */
void lost_records_put(const void *owner, const struct lost_records *lost);
void lost_records_drop(const void *owner);

/* False: there are not that many. */
bool lost_records_get(unsigned i, struct lost_records *ret_lost);
/* The entry's `end`; 0: there is none. */
int64_t lost_records_end(const char *topic, uint32_t partition);

#endif
