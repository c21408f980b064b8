/* The copies with which a recording was stored. Loop thread of the views. */
#ifndef VIEWS_RECORDING_COPIES_H
#define VIEWS_RECORDING_COPIES_H

#include "views/recording/recording.h"

/* The number of disks that the log names for the source's newest stored segment. Repair may have
 * added others. 0: the recording has no such segment near its end. */
unsigned recording_newest_copies(struct recording *r);

#endif
