#include "nodes/api/subject.h"
#include "nodes/api/captions/usage.h"
#include "nodes/api/homes.h"
#include "nodes/api/jobs.h"

const struct api_subject api_subject_recordings = {
    .jobs = API_JOBS(&job_erase_thumbnail),
    .home_steps = API_HOME_STEPS(&home_erase_clips, &home_purges, &home_speech_usage, &home_trash),
};
