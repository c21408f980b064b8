/* Cuts and deletions, now and then instead of a reader's operation. Each first takes a sample of a
 * source segment, which the final reads search on every disk.
 *
 *   :remove {:edge "n1", :channel 0} -> and :broadcast, :msn of the sample, and :cut or :delete true
 *   :clear, as :remove: a deletion after the final reads, also of long broadcasts
 *   :disk {:node "n1", :channel 0, :broadcast "63f5..", :msn 4} -> and :found, files with the sample */
#ifndef JEPSEN_WORKLOADS_EDITOR_H
#define JEPSEN_WORKLOADS_EDITOR_H

#include "jepsen/workloads/stage.h"

struct editor *editor_new(struct stage *s); /* for free(); NULL: no memory */
/* False: it is not time, and the process is still free. */
bool editor_next(struct editor *e, struct process *p);
/* Deletes some broadcasts, then records the samples of acknowledged removals. False: call it again.
 * With `patient` it waits while a sample is found. */
bool editor_search(struct editor *e, struct process *p, bool patient);

#endif
