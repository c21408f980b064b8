/* What a reader requests between two playlists, about the broadcast of the last one.
 *
 *   :recording {:edge "n1", :channel 0, :rendition "source", :broadcast "63f5.."}
 *     -> :recorded [[first-msn last-msn] ..], the segments that the disks have now
 *   :fetch, the same with :segment 7 or :init 0 -> :crc and :size */
#ifndef JEPSEN_WORKLOADS_SAMPLER_H
#define JEPSEN_WORKLOADS_SAMPLER_H

#include "jepsen/workloads/reader.h"

/* Overwrites the reader's playlist. False: the process is still free. */
bool sampler_next(struct reader *r);

#endif
