/* In a divided cluster, an edge may deliver a segment that only a former home still has. So the
 * segments of the final reads are also looked up on the disks of their channel's present homes. */
#ifndef JEPSEN_WORKLOADS_COPIES_H
#define JEPSEN_WORKLOADS_COPIES_H

#include <stddef.h>

#include "jepsen/hosts/hosts.h"

#define COPIES_WANTED 2 /* media.replicas by default */

struct copies_segment {
    const char *channel, *rendition; /* borrowed */
    char broadcast[20];
    uint64_t msn;
};

/* Parts are counted singly: two workers may have written one segment, into different objects. */
struct copies_part {
    struct copies_segment segment;
    uint8_t *bytes;
    size_t size;
};

/* All zero when empty. */
struct copies {
    struct copies_part *at;
    size_t n, cap;
};

void copies_expect(struct copies *c, const struct copies_segment *segment, const uint8_t *bytes,
                   size_t size);
/* The number of hosts that have the part, among those with a bit in `serving`. Blocks. */
unsigned copies_count(const struct copies_part *part, const struct hosts *h, unsigned serving);
/* The first segment with a part on fewer than COPIES_WANTED homes; NULL: none. Blocks. */
const struct copies_segment *copies_find_lacking(const struct copies *c, const struct hosts *h);
void copies_close(struct copies *c);

#endif
