#include "log/space/reserved.h"

#include "log/partition_priv.h"

uint64_t partition_reserved_bytes(const struct partition *p)
{
    if (p->n_segments == 0) {
        return 0;
    }
    const struct segment *seg = p->segments[p->n_segments - 1];
    const uint64_t open_bytes = seg->file != NULL ? seg->size : 0;
    const uint64_t next_bytes = p->next_state == NEXT_READY ? p->next_size : 0;
    const uint64_t bytes = open_bytes + next_bytes;
    return bytes > seg->s.end ? bytes - seg->s.end : 0;
}
