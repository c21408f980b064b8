#include "nodes/api/subject.h"
#include "nodes/api/homes.h"

extern const struct endpoint api_bans[], api_reports[], api_staff[];

const struct api_subject api_subject_moderation = {
    .endpoints = API_ENDPOINTS(api_bans, api_reports, api_staff),
    .home_steps = API_HOME_STEPS(&home_report, &home_shared_ban),
};
