/* Publishers from any node compete for the same channels. They leave properly or abruptly, are
 * replaced by each other, and return. Paused transcoders and nodes wake up as zombies. A reader of
 * every edge records its playlists and parts; at the end every edge is read completely. Operations:
 * publisher.h, reader.h, archive.h. */
#include <stdlib.h>

#include "jepsen/workloads/stage.h"

#define PUBLISHERS   5
#define RECONNECT_MS 2000

static int start(struct run *run, void **ret_state, struct error *err)
{
    const struct stage_options options = {
        .n_channels = STAGE_CHANNELS, .n_publishers = PUBLISHERS, .reconnect_ms = RECONNECT_MS};
    struct stage *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory");
    }
    int rv = stage_open(run, &options, s, err);
    if (rv == 0) {
        *ret_state = s;
    }
    return rv;
}

static void next(void *state, struct process *p)
{
    stage_next(state, p);
}

static void final(void *state)
{
    stage_final(state);
}

static void stop(void *state)
{
    struct stage *s = state;
    struct run *run = s->run;
    stage_close(s);
    free(s);
    run_stopped(run);
}

const struct workload workload_lifecycle = {
    .name = "lifecycle",
    .about = "publishers that compete for channels; every edge's playlists and parts",
    .checker = "lifecycle",
    .config = WORKLOAD_TRIMMING("4") STAGE_CONFIG,
    .channel_prefix = "live",
    .n_channels = STAGE_WATCHED,
    .views = true,
    .media = true,
    .processes = 10,
    .pause_us = 100000,
    .start = start,
    .next = next,
    .final = final,
    .stop = stop,
};
