#include "nodes/site/stage/upkeep.h"

#include "nodes/site/stage/budget.h"
#include "nodes/site/stage/right.h"
#include "proto/messages.h"
#include "proto/stage.pb-c.h"

#define RENEWAL_MS (STAGE_IDLE_MS / 6)
#define RETRY_NS   UINT64_C(2000000000) /* by then, a record is folded or lost */

static void remove_speaker(const struct node *node, const struct stage *stage,
                           const struct speaker *speaker)
{
    Weir__SpeakerRemove m = WEIR__SPEAKER_REMOVE__INIT;
    m.speaker = speaker->id;
    m.nonce = speaker->nonce;
    node_submit_detached(node, VIEW_LIFECYCLE, stage->channel, &m.base);
}

/* These three return true if they have written a record. */
static bool renew_if_due(const struct node *node, const struct stage *stage)
{
    const int64_t renewed_ms = stage->closes_ms - STAGE_IDLE_MS;
    const Weir__StageSet renewal = WEIR__STAGE_SET__INIT;
    struct stage_place place;
    if (env_wall_ms(node->env) < renewed_ms + RENEWAL_MS ||
        stage_place_record(node, stage->channel, true, &place) != 0 ||
        !stage_place_is_free(node, &place)) {
        return false;
    }
    node_submit_detached(node, VIEW_ACCOUNTS, place.record.subject, &place.record.base);
    node_submit_detached(node, VIEW_LIFECYCLE, stage->channel, &renewal.base);
    return true;
}

static bool remove_if_barred(const struct node *node, const struct stage *stage,
                             const struct speaker *speaker)
{
    if (stage_right_check(node, stage->channel, speaker->user) != WEIR_EAUTH) {
        return false;
    }
    remove_speaker(node, stage, speaker);
    return true;
}

static bool end_broadcast_if_barred(const struct node *node, const struct stage *stage,
                                    const struct speaker *speaker)
{
    if (speaker->broadcasts_to[0] == '\0' || stage_broadcast_check(node, speaker) != WEIR_EAUTH) {
        return false;
    }
    Weir__SpeakerBroadcast m = WEIR__SPEAKER_BROADCAST__INIT;
    m.speaker = speaker->id;
    m.user = message_text(speaker->user);
    node_submit_detached(node, VIEW_LIFECYCLE, stage->channel, &m.base);
    return true;
}

void stage_upkeep_run(struct stage_upkeep *upkeep, const struct node *node,
                      const struct stage *stage, bool has_host)
{
    const uint64_t now_ns = env_now_ns(node->env);
    if (!stage->is_open || now_ns < upkeep->next_ns) {
        return;
    }
    bool has_written = has_host && renew_if_due(node, stage);
    for (unsigned i = 0; i < stage->n_speakers; i++) {
        const struct speaker *speaker = &stage->speakers[i];
        if (remove_if_barred(node, stage, speaker) ||
            end_broadcast_if_barred(node, stage, speaker)) {
            has_written = true;
        }
    }
    if (has_written) {
        upkeep->next_ns = now_ns + RETRY_NS;
    }
}

static uint64_t absent_since(const struct stage_upkeep *upkeep, uint32_t id, uint64_t now_ns)
{
    for (unsigned i = 0; i < upkeep->n_absent; i++) {
        if (upkeep->absent[i].id == id) {
            return upkeep->absent[i].since_ns;
        }
    }
    return now_ns;
}

void stage_upkeep_remove_absent(struct stage_upkeep *upkeep, const struct node *node,
                                const struct stage *stage,
                                bool (*is_connected)(const void *data, uint32_t id),
                                const void *data)
{
    const uint64_t now_ns = env_now_ns(node->env);
    const struct stage_upkeep before = *upkeep;
    upkeep->n_absent = 0;
    for (unsigned i = 0; i < stage->n_speakers; i++) {
        const struct speaker *speaker = &stage->speakers[i];
        if (speaker->state != SPEAKER_WAITING || is_connected(data, speaker->id)) {
            continue;
        }
        uint64_t since_ns = absent_since(&before, speaker->id, now_ns);
        if (now_ns - since_ns >= STAGE_ABSENCE_MS * UINT64_C(1000000)) {
            remove_speaker(node, stage, speaker);
            since_ns = now_ns;
        }
        upkeep->absent[upkeep->n_absent++] = (struct stage_absence){speaker->id, since_ns};
    }
}
