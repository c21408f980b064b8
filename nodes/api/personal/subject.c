#include "nodes/api/subject.h"
#include "nodes/api/homes.h"

extern const struct endpoint api_positions[];
extern const struct api_home_step home_positions;

static void release(struct api *api)
{
    memo_close(&api->upcoming);
}

const struct api_subject api_subject_personal = {
    .endpoints = API_ENDPOINTS(api_positions),
    .home_steps = API_HOME_STEPS(&home_positions),
    .release = release,
};
