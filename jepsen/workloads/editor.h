/* Cuts and deletions, now and then instead of a reader's operation. Each first takes a sample of a
 * source segment, which the final reads search on every disk. Every relay is asked for it, too, so
 * that it is in their caches.
 *
 *   :remove {:edge "n1", :channel 0} -> and :broadcast, :msn of the sample, and :cut or :delete true
 *     A cut up to now also has :live-msn of the newest part before it, which is usually only in
 *     memory, and the :live-status of that part right afterwards.
 *   :clear, as :remove: a deletion after the final reads, also of long broadcasts
 *   :disk {:node "n1", :channel 0, :broadcast "63f5..", :msn 4} -> and :found, files with the sample */
#ifndef JEPSEN_WORKLOADS_EDITOR_H
#define JEPSEN_WORKLOADS_EDITOR_H

#include "jepsen/workloads/stage.h"

/* The sampled segment of a cut or a deletion. */
struct editor_removal {
    unsigned channel;
    char broadcast[17];
    uint64_t msn;
    char path[128];
};

struct editor *editor_new(struct stage *s); /* for free(); NULL: no memory */
/* False: it is not time, and the process is still free. */
bool editor_next(struct editor *e, struct process *p);
/* The acknowledged ones, oldest first. */
unsigned editor_n_removals(const struct editor *e);
const struct editor_removal *editor_removal(const struct editor *e, unsigned index);
/* Deletes some broadcasts, then records the samples of acknowledged removals. False: call it again.
 * With `patient` it waits while a sample is found. */
bool editor_search(struct editor *e, struct process *p, bool patient);

#endif
