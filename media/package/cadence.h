/* Restores a constant frame rate in an MP4 file's tables. Encoders' times are rounded to ms, so
 * that 29.97 pictures a second have steps of 33 and 34 ms. Editors take that for a variable rate.
 *
 * If nearly all pictures are within CADENCE_TOLERANCE of a usual frame rate, they get its exact
 * times. No time moves further than that. Pure. */
#ifndef MEDIA_PACKAGE_CADENCE_H
#define MEDIA_PACKAGE_CADENCE_H

#include "base/bytes.h"

#define CADENCE_TOLERANCE 180 /* ticks of 90 kHz */

/* The tables have the rows of stts and ctts: a count and a value. Returns the change of the total
 * duration. Errors stick in the tables. */
int64_t cadence_restore(struct bytes *durations, struct bytes *compositions);
/* Adds one sample to such a table. */
void cadence_put(struct bytes *table, uint32_t value);

#endif
