/* Asks a channel's homes for the room of its stage (docs/internals/stage.md). Front loop. */
#ifndef NODES_SERVICES_STAGE_SURVEY_H
#define NODES_SERVICES_STAGE_SURVEY_H

#include "nodes/homes/homes.h"
#include "nodes/runtime/calls/calls.h"

/* What a home replies. The members are those of StageRoomReply. */
struct stage_claim {
    uint32_t node_id; /* 0: no home has replied */
    bool can_open;
    uint64_t room;
    int64_t host_since_ms;
    uint32_t n_admitted;
};

/* True if the channel's pages belong to the home of `a` rather than to that of `b`. All nodes come
 * to the same result. Pure. */
bool stage_claim_wins(const char *channel, const struct stage_claim *a,
                      const struct stage_claim *b);

/* `best` is borrowed. If no home has a room or can open one, its `node_id` is 0. */
typedef void (*stage_survey_cb)(void *data, const struct stage_claim *best);

/* A zeroed one is idle. It must not move. */
struct stage_survey {
    const char *channel;
    bool takes_first_room;
    struct stage_claim best;
    struct stage_survey_lane {
        struct stage_survey *survey;
        struct call *call;
        uint32_t node_id;
    } lanes[HOMES_LIST_MAX];
    unsigned n_open; /* 0: it is idle */
    stage_survey_cb cb;
    void *data;
};

enum stage_survey_kind {
    STAGE_SURVEY_PLACE,  /* asks all homes, and ends at the first room */
    STAGE_SURVEY_RIVALS, /* asks the other homes, and waits for all of them */
};

/* The survey must be idle, and is so again when `cb` runs. `channel` is borrowed until then.
 * False: there is no home to ask, or memory is short. */
bool stage_survey_start(struct stage_survey *survey, const struct node *node, const char *channel,
                        enum stage_survey_kind kind, stage_survey_cb cb, void *data);
void stage_survey_cancel(struct stage_survey *survey);

#endif
