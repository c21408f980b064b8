/* Divides a segment into parts of about equal length.
 *
 * Parts of the greatest length would often leave a very short last one. hls.js skips a last part
 * below 0.2 s, and then stalls at the hole. LL-HLS allows the other parts only 85 to 100 % of the
 * declared part target, so that target must suit the segment's length too. Pure; times are in ticks
 * unless their names say otherwise. */
#ifndef MEDIA_PACKAGE_PART_LENGTH_H
#define MEDIA_PACKAGE_PART_LENGTH_H

#include <stdint.h>

#define PART_PERCENT_MIN 85

/* The part target for segments of that length. It is at most `part_ms_max`. */
uint32_t part_even_target_ms(uint32_t part_ms_max, uint32_t segment_ms);

/* The longest part for a declared target, and the reverse. They differ, because encoders round the
 * times of frames to milliseconds. */
uint32_t part_limit_of_target(uint32_t target_ms);
uint32_t part_target_ms_of_limit(uint32_t limit);

/* A part ends at the first frame that gives it the least length. If that frame comes too late, it
 * ends with the greatest length, in the middle of a frame. */
struct part_length {
    int64_t least, greatest;
};
/* With `rest` left of the segment, and frames of that duration. */
struct part_length part_even_length(int64_t rest, int64_t frame, uint32_t limit);

#endif
