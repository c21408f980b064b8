#include "nodes/api/subject.h"
#include "nodes/api/homes.h"
#include "nodes/api/jobs.h"

const struct api_subject api_subject_ownership = {
    .jobs = API_JOBS(&job_delete_user, &job_erase_channel),
    .home_steps = API_HOME_STEPS(&home_export_user, &home_export_channel, &home_erase_channel,
                                 &home_suspend_channel, &home_message_index, &home_erase_messages,
                                 &home_clear_channel),
};
