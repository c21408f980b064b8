/* Parts that the log has, while their bytes are only in memory (docs/internals/live.md).
 *
 * - A part in an open journal may be pending. It names the nodes that hold it in memory, and counts
 *   like a recorded one. So the journal can close without waiting for the disks.
 * - A PendingEnd makes it recorded or a gap, also after the end of its broadcast. The first one
 *   counts, and later ones are VERDICT_DUPLICATE. A part that is cut becomes no gap.
 * - One for a part that the log lacks is VERDICT_ORDER while that worker's journal is open, and
 *   VERDICT_NOT_FOUND afterwards.
 *
 * Queries return 0, or an error of the views. Loop thread of the views. */
#ifndef VIEWS_LIFECYCLE_PENDING_H
#define VIEWS_LIFECYCLE_PENDING_H

#include "views/recording/recording.h"

#define PENDING_RULES VIEW_RULES_16

bool pending_in_channel(struct views *views, const char *channel);
bool pending_in_recording(const struct recording *r);
/* False also if it is cut or deleted. One in the trash counts. */
bool pending_has_part(struct views *views, const char *channel, const Weir__PartCommitted *m);
/* The channels with pending parts in a partition. One may be repeated. */
int pending_channels(struct views *views, uint32_t partition,
                     void (*cb)(void *data, const char *channel), void *data);

/* A RenditionStart or PartCommitted, which is borrowed. A negative result ends the walk. */
typedef int (*pending_record_cb)(void *data, const ProtobufCMessage *message);
/* The pending parts of one broadcast of the channel, in up to `segments_max` segments. A start
 * precedes those whose init segment no disk has. */
int pending_records(struct views *views, const char *channel, unsigned segments_max,
                    pending_record_cb cb, void *data);

#endif
