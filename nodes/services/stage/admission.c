#include "nodes/services/stage/admission.h"

#include "nodes/site/stage/right.h"

static const struct page_refusal closed = {"closed", "The stage is closed.", true};
static const struct page_refusal removed = {"removed", "You are no longer on this stage.", true};
static const struct page_refusal wrong_key = {"unauthorized", "This key is wrong or has ended.",
                                              true};
static const struct page_refusal forbidden = {"forbidden", "This channel can't have a stage now.",
                                              true};

static struct page_refusal refusal_of(int rc, struct page_refusal if_refused)
{
    if (rc == 0) {
        return (struct page_refusal){0};
    }
    if (rc == WEIR_EAUTH) {
        return if_refused;
    }
    return (struct page_refusal){PAGE_UNAVAILABLE, "Rights can't be checked now.", false};
}

static struct page_refusal check_host(const struct node *node, const struct stage *stage,
                                      const struct pass *pass)
{
    const struct page_refusal refusal = page_login_check(node, pass, stage->channel);
    if (refusal.code != NULL) {
        return refusal;
    }
    if (!stage->is_open) {
        return closed;
    }
    return refusal_of(stage_right_check(node, stage->channel, ""), forbidden);
}

static struct page_refusal check_speaker(const struct node *node, const struct stage *stage,
                                         const char *key, uint32_t *ret_id)
{
    const struct speaker *speaker = NULL;
    const int rc = stage_speaker_key_check(node, stage, key, &speaker);
    if (rc == WEIR_ENOTFOUND) {
        return stage->is_open ? removed : closed;
    }
    if (rc != 0) {
        return refusal_of(rc, wrong_key);
    }
    *ret_id = speaker->id;
    return refusal_of(stage_right_check(node, stage->channel, speaker->user), removed);
}

static struct page_refusal check_source(const struct node *node, const struct stage *stage,
                                        const struct stage_credential *credential)
{
    const int rc = stage_source_key_check(node, stage, credential->seat, credential->key);
    if (rc != 0) {
        return refusal_of(rc, wrong_key);
    }
    return refusal_of(stage_right_check(node, stage->channel, ""), forbidden);
}

struct page_refusal stage_admission_check(const struct node *node, const struct stage *stage,
                                          const struct stage_credential *credential,
                                          uint32_t *ret_id)
{
    *ret_id = STAGE_HOST;
    if (credential->role == STAGE_AS_HOST) {
        return check_host(node, stage, &credential->pass);
    }
    if (credential->role == STAGE_AS_SPEAKER) {
        return check_speaker(node, stage, credential->key, ret_id);
    }
    return check_source(node, stage, credential);
}
