#include "nodes/api/subject.h"

extern const struct endpoint api_groups[], api_group_members[], api_invitations[], api_joining[],
    api_audience_groups[];

const struct api_subject api_subject_groups = {
    .endpoints = API_ENDPOINTS(api_groups, api_group_members, api_invitations, api_joining,
                               api_audience_groups),
};
