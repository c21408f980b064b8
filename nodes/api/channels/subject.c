#include "nodes/api/subject.h"
#include "nodes/api/jobs.h"

extern const struct endpoint api_channels[], api_audience[], api_tickets[], api_whip[],
    api_health[], api_playback[], api_supporters[], api_settings[], api_restream[], api_pull[],
    api_emotes[], api_artwork[], api_address[], api_channel_trash[];

const struct api_subject api_subject_channels = {
    .endpoints = API_ENDPOINTS(api_channels, api_audience, api_tickets, api_whip, api_health,
                               api_playback, api_supporters, api_settings, api_restream, api_pull,
                               api_emotes, api_artwork, api_address, api_channel_trash),
    .jobs = API_JOBS(&job_erase_channel),
};
