/* The groups in an audience of the channel NAME. */
#ifndef NODES_API_GROUPS_OF_AUDIENCE_H
#define NODES_API_GROUPS_OF_AUDIENCE_H

#include "nodes/api/request.h"
#include "views/accounts/audience.h"

#define AUDIENCE_GROUPS_FIELD OPTIONAL("groups", STRINGS, .items_max = AUDIENCE_GROUPS_MAX)

/* Their ids, without deleted groups and those of a former owner. */
json_t *audience_groups_json(struct api_request *req, const struct group_ids *groups);
/* Sets the groups of a record that has its level and guests. They are in the request's memory. */
void audience_groups_read(struct api_request *req, const struct account_audience *old,
                          Weir__AudienceSet *record);

#endif
