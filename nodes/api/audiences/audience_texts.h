/* The text that more people can read after an audience has widened. Loop thread. */
#ifndef NODES_API_AUDIENCES_AUDIENCE_TEXTS_H
#define NODES_API_AUDIENCES_AUDIENCE_TEXTS_H

#include "nodes/api/audiences/audience_reach.h"
#include "views/accounts/audience_rule.h"

struct audience_change {
    enum audience_target target;
    uint64_t broadcast; /* of AUDIENCE_OF_RECORDING */
    const struct audience_rule *next;
    bool widens; /* otherwise it can still open earlier video */
};

/* The field `texts` of a preview for the channel NAME. An error answers the request. */
json_t *audience_texts(struct api_request *req, struct audience_change change);

#endif
