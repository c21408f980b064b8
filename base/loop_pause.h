/* Measures how long a loop is busy between two polls: the longest time that a socket can wait for
 * it. Publishes the longest pause of the last one to two minutes. */
#ifndef BASE_LOOP_PAUSE_H
#define BASE_LOOP_PAUSE_H

#include <uv.h>

#include "base/metrics.h"

struct loop_pause {
    uv_prepare_t prepare;
    struct metric *longest;
    uint64_t polled_ns, idle_ns; /* at the previous poll */
    uint64_t window_end_ns, window_max_ns, previous_max_ns;
};

void loop_pause_init(uv_loop_t *loop, struct loop_pause *pause);
/* For the front loop, before it runs. */
void loop_pause_start(struct loop_pause *pause);
/* The memory is in use until the loop has run again. */
void loop_pause_close(struct loop_pause *pause);

#endif
