/* The parts that the requests of all subjects share. */
#include <stdlib.h>

#include "nodes/api/homes.h"
#include "nodes/api/jobs.h"
#include "nodes/api/list.h"
#include "nodes/api/subject.h"

static int start(struct api *api, struct error *err)
{
    int rc = api_jobs_new(api, &api->jobs, err);
    if (rc != 0) {
        return rc;
    }
    return api_lists_new(api, &api->lists, err);
}

static void stop(struct api *api)
{
    api_jobs_stop(api->jobs);
}

static void release(struct api *api)
{
    api_lists_free(api->lists);
    memo_close(&api->refusals);
    free(api->jobs);
}

const struct api_subject api_subject_requests = {
    .home_steps = API_HOME_STEPS(&home_reach, &home_shared_ban),
    .start = start,
    .stop = stop,
    .release = release,
};
