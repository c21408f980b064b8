#include "nodes/api/subject.h"
#include "nodes/api/homes.h"

extern const struct endpoint api_broadcasts[], api_recording_title[], api_clips[], api_editing[],
    api_storage[], api_recording_trash[];

const struct api_subject api_subject_recordings = {
    .endpoints = API_ENDPOINTS(api_broadcasts, api_recording_title, api_clips, api_editing,
                               api_storage, api_recording_trash),
    .home_steps = API_HOME_STEPS(&home_erase_clips, &home_purges, &home_trash),
};
