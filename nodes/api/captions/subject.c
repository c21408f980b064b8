#include "nodes/api/subject.h"

extern const struct endpoint api_live_captions[], api_caption_files[];

const struct api_subject api_subject_captions = {
    .endpoints = API_ENDPOINTS(api_live_captions, api_caption_files)};
