/* Recording before the finalization of 0.5. There is no journal, so viewers wait for the log. Each
 * part is stored at once, and its record has no step. The log allows no gap in a worker's parts, so
 * a stream whose backlog is too large must shed all further ones. Front loop. */
#ifndef NODES_SERVICES_RECORDER_LEGACY_H
#define NODES_SERVICES_RECORDER_LEGACY_H

#include "nodes/services/recorder/recorder.h"

/* As recorder_new, but started. Its event `gap` means that parts wait for full disks. */
int legacy_recorder_new(struct node *node, const char *channel, int64_t worker_epoch,
                        const struct recorder_events *events, struct recorder **ret_recorder);
/* Whether the worker's output should wait, so that a burst does not fill the memory. */
bool legacy_recorder_holds_worker(const struct recorder *r, bool is_held);
bool legacy_recorder_must_shed(const struct recorder *r, bool is_worker_held);
/* Drops the entries whose puts have not begun, and returns their number. Add no more. */
unsigned legacy_recorder_shed(struct recorder *r);

#endif
