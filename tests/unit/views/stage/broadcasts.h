/* Feeds the broadcasts of the channel in records.h. Each record must be accepted. */
#ifndef TESTS_UNIT_VIEWS_STAGE_BROADCASTS_H
#define TESTS_UNIT_VIEWS_STAGE_BROADCASTS_H

#include <stdint.h>

void go_live(uint64_t id);
/* Advances the time, and adds a segment for each half second. */
void play_for(int64_t ms);
void end_broadcast(void);

void cut_video(uint64_t id, int64_t from_ms, int64_t to_ms);
void trash_video(uint64_t id);
void delete_video(uint64_t id);

#endif
