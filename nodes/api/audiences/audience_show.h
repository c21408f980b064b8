/* Takes a running show from everybody whom its next live audience excludes, and gives none of its
 * earlier video to anybody new. A new password takes the place of the one that it replaces.
 *
 * A record can only replace all periods from some time on. So the show is rewritten from its oldest
 * part to its newest one, and each part's audience is within those of all later parts. Then no
 * state in between exposes video, also if the node dies there. */
#ifndef NODES_API_AUDIENCES_AUDIENCE_SHOW_H
#define NODES_API_AUDIENCES_AUDIENCE_SHOW_H

#include "nodes/api/request.h"
#include "views/accounts/audience_rule.h"

#define AUDIENCE_PERIODS_COMPARED 100

struct show_part {
    struct show_part *later;
    int64_t since_ms;
    struct audience_rule rule;
};

/* The parts to write, the oldest first, in the request's memory. `next` is protected, and excludes
 * somebody whom `live` admits. No part begins before `since_ms`. NULL: the request was answered. */
struct show_part *show_narrow(struct api_request *req, const struct audience_rule *live,
                              const struct audience_rule *next, int64_t since_ms);
/* A copy of `change` with the audience of the part, from which it borrows. NULL: as above. */
Weir__AudienceSet *show_part_record(struct api_request *req, struct show_part *part,
                                    const Weir__AudienceSet *change);

#endif
