#include <stdlib.h>

#include "nodes/api/follows/mover.h"
#include "nodes/api/homes.h"
#include "nodes/api/jobs.h"
#include "nodes/api/subject.h"

static int start(struct api *api, struct error *err)
{
    return follows_mover_new(api, &api->follows_mover, err);
}

static void stop(struct api *api)
{
    follows_mover_stop(api->follows_mover);
}

static void release(struct api *api)
{
    memo_close(&api->follow_lists);
    free(api->follows_mover);
}

const struct api_subject api_subject_follows = {
    .jobs = API_JOBS(&job_check_follower, &job_sweep_follows, &job_deliver_follows,
                     &job_forget_follows),
    .home_steps = API_HOME_STEPS(&home_erase_follows, &home_follows),
    .start = start,
    .stop = stop,
    .release = release,
};
