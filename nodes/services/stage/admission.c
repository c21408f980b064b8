#include "nodes/services/stage/admission.h"

#include <string.h>

#include "nodes/site/stage/right.h"

/* With HTTP_BUDGET_BURST_S, an address has 11 such hellos at once, and then five a second. */
#define DOUBTFUL_HELLO_NS UINT64_C(200000000)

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

/* --- The limit of hellos --- */

void stage_hello_limit_init(struct stage_hello_limit *limit)
{
    memset(limit, 0, sizeof(*limit));
    limit->by_address.ms_per_s = 1000;
}

static bool is_admitted_now(const struct node *node, const char *channel,
                            const struct stage_credential *credential)
{
    struct stage stage;
    uint32_t id = 0;
    return stage_read(node->views, channel, env_wall_ms(node->env), &stage) == 0 &&
           stage_admission_check(node, &stage, credential, &id).code == NULL;
}

bool stage_hello_limit_take(struct stage_hello_limit *limit, const struct node *node,
                            const char *channel, const struct stage_credential *credential,
                            const char *peer)
{
    if (is_admitted_now(node, channel, credential)) {
        return true;
    }
    const uint64_t address = http_budget_address(peer);
    const uint64_t now_ns = env_now_ns(node->env);
    if (!http_budget_left(&limit->by_address, address, now_ns)) {
        return false;
    }
    http_budget_charge(&limit->by_address, address, DOUBTFUL_HELLO_NS, now_ns);
    return true;
}
