#include "nodes/api/subject.h"
#include "nodes/api/homes.h"
#include "nodes/api/jobs.h"

extern const struct endpoint api_broadcasts[], api_recording_details[], api_recording_thumbnail[],
    api_recording_chapters[], api_collections[], api_clips[], api_editing[], api_storage[],
    api_recording_trash[];

const struct api_subject api_subject_recordings = {
    .endpoints = API_ENDPOINTS(api_broadcasts, api_recording_details, api_recording_thumbnail,
                               api_recording_chapters, api_collections, api_clips, api_editing,
                               api_storage, api_recording_trash),
    .jobs = API_JOBS(&job_erase_thumbnail),
    .home_steps = API_HOME_STEPS(&home_erase_clips, &home_purges, &home_trash),
};
