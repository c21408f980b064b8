/* A playout with a real view, splice and intake. Its clock, events, storage and process are
 * simulated. Each frame carries its place in its recording. */
#ifndef TESTS_UNIT_NODES_INGEST_RERUN_STUDIO_H
#define TESTS_UNIT_NODES_INGEST_RERUN_STUDIO_H

#include "../../../views/lifecycle/lifecycle_feed.h"
#include "nodes/ingest/rerun/playout.h"
#include "nodes/site/hold.h"
#include "views/accounts/audience.h"
#include "virtual_env.h"

#define STUDIO_START_S INT64_C(1900000020) /* of the first event; the clock begins 1 s earlier */
#define SECOND_US      INT64_C(1000000)
#define PICTURE_US     100000

/* The last frame of a track that the intake has passed on. */
struct shown {
    int64_t source_us, stream_us;
    unsigned n;
};

/* The recording FEED_BROADCAST has three segments of 2 s. The first event loops it for a day. */
extern struct studio {
    struct lifecycle_feed feed;
    struct virtual_env env;
    struct node node;
    struct playout playout;
    struct schedule_event events[2];
    struct zone zone;
    struct hold hold;
    struct account_audience audience, live_audience;
    int read_status, write_status;
    bool is_damaged, is_mute;
    struct shown picture, sound;
} studio;

int setup(void **state);
int teardown(void **state);
/* Plays up to that time after STUDIO_START_S, or until playout_advance has another result. */
int play_until(int64_t ms);

#endif
