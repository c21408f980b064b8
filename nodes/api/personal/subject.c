#include "nodes/api/subject.h"
#include "nodes/api/homes.h"

extern const struct api_home_step home_history, home_judge_channels, home_positions;

static void release(struct api *api)
{
    memo_close(&api->upcoming);
}

const struct api_subject api_subject_personal = {
    .home_steps = API_HOME_STEPS(&home_history, &home_judge_channels, &home_positions),
    .release = release,
};
