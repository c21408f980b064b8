#include "nodes/api/subject.h"
#include "nodes/api/cluster/state.h"
#include "nodes/api/cluster/tasks.h"
#include "nodes/api/homes.h"
#include "nodes/services/backups/reports.h"

static int start(struct api *api, struct error *err)
{
    nodes_state_serve(api->node);
    api_tasks_serve(api);
    return backup_gauge_new(api->node, NULL, &api->backup_gauge, err);
}

static void stop(struct api *api)
{
    backup_gauge_free(api->backup_gauge);
}

const struct api_subject api_subject_cluster = {
    .home_steps = API_HOME_STEPS(&home_recordings, &home_restored_event),
    .start = start,
    .stop = stop,
};
