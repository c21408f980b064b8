#include "nodes/services/stage/survey.h"

#include <assert.h>
#include <string.h>

#include "base/crc32c.h"
#include "proto/calls/stage_room.pb-c.h"

/* Each channel has its own order, so the rooms spread over the homes. A CRC alone is linear, and
 * would give one of three homes half of them. */
static uint64_t rank_of(const char *channel, uint32_t node_id)
{
    return crc32c(node_id, channel, strlen(channel)) * UINT64_C(0x9e3779b97f4a7c15);
}

bool stage_claim_wins(const char *channel, const struct stage_claim *a, const struct stage_claim *b)
{
    if ((a->room != 0) != (b->room != 0)) {
        return a->room != 0;
    }
    /* A home that was frozen still counts pages that have left it. The host's newest socket is the
     * one that works. */
    if (a->host_since_ms != b->host_since_ms) {
        return a->host_since_ms > b->host_since_ms;
    }
    if (a->n_admitted != b->n_admitted) {
        return a->n_admitted > b->n_admitted;
    }
    if (a->can_open != b->can_open) {
        return a->can_open;
    }
    return rank_of(channel, a->node_id) > rank_of(channel, b->node_id);
}

void stage_survey_cancel(struct stage_survey *survey)
{
    for (unsigned i = 0; i < HOMES_LIST_MAX; i++) {
        call_cancel(&survey->lanes[i].call);
    }
    survey->n_open = 0;
}

static void consider(struct stage_survey *s, uint32_t node_id, const Weir__StageRoomReply *reply)
{
    const struct stage_claim claim = {node_id, reply->can_open, reply->room, reply->host_since_ms,
                                      reply->admitted};
    const bool is_of_use = claim.room != 0 || claim.can_open;
    if (is_of_use && stage_claim_wins(s->channel, &claim, &s->best)) {
        s->best = claim;
    }
}

static void on_reply(void *data, int rc, const void *reply)
{
    const struct stage_survey_lane *lane = data;
    struct stage_survey *s = lane->survey;
    if (rc == 0) {
        consider(s, lane->node_id, reply);
    }
    if (--s->n_open > 0 && !(s->takes_first_room && s->best.room != 0)) {
        return;
    }
    const struct stage_claim best = s->best;
    stage_survey_cancel(s);
    s->cb(s->data, &best);
}

bool stage_survey_start(struct stage_survey *survey, const struct node *node, const char *channel,
                        enum stage_survey_kind kind, stage_survey_cb cb, void *data)
{
    Weir__StageRoomRequest request = WEIR__STAGE_ROOM_REQUEST__INIT;
    struct home_list homes;
    assert(survey->n_open == 0);
    *survey = (struct stage_survey){
        .channel = channel, .takes_first_room = kind == STAGE_SURVEY_PLACE, .cb = cb, .data = data};
    request.channel = message_text(channel);
    homes_holders(node->homes, homes_partition(node->homes, channel), &homes);
    for (unsigned i = 0; i < homes.n; i++) {
        struct stage_survey_lane *lane = &survey->lanes[i];
        *lane = (struct stage_survey_lane){.survey = survey, .node_id = homes.at[i]->id};
        if (kind == STAGE_SURVEY_RIVALS && lane->node_id == node->self->id) {
            continue;
        }
        if (call_node(node, homes.at[i], &request.base, on_reply, lane, &lane->call) != 0) {
            stage_survey_cancel(survey);
            return false;
        }
        survey->n_open++;
    }
    return survey->n_open > 0;
}
