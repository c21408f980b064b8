#include "nodes/api/subject.h"
#include "nodes/api/homes.h"

const struct api_subject api_subject_moderation = {
    .home_steps = API_HOME_STEPS(&home_report),
};
