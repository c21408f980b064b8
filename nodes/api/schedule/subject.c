#include <stdlib.h>

#include "nodes/api/schedule/reminders.h"
#include "nodes/api/subject.h"

static int start(struct api *api, struct error *err)
{
    int rc = zones_new(api->node->env, &api->zones, err);
    if (rc != 0) {
        return rc;
    }
    return reminders_new(api, &api->reminders, err);
}

static void stop(struct api *api)
{
    reminders_stop(api->reminders);
}

static void release(struct api *api)
{
    zones_free(api->zones);
    free(api->reminders);
}

const struct api_subject api_subject_schedule = {
    .start = start,
    .stop = stop,
    .release = release,
};
