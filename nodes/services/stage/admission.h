/* Who may be in a stage's room, by the present state of the views. Front loop. */
#ifndef NODES_SERVICES_STAGE_ADMISSION_H
#define NODES_SERVICES_STAGE_ADMISSION_H

#include "net/http/budget.h"
#include "nodes/services/encoders/page_login.h"
#include "nodes/services/stage/messages.h"
#include "nodes/site/stage/keys.h"

/* What a page has shown in its hello. */
struct stage_credential {
    enum stage_role role;
    struct pass pass;         /* of the host */
    char key[STAGE_KEY_SIZE]; /* of the others */
    uint32_t seat;            /* of a source */
};

/* A refusal that is not lasting means that this node can't tell now. Without a refusal, `ret_id` is
 * the speaker's id, or else STAGE_HOST. */
struct page_refusal stage_admission_check(const struct node *node, const struct stage *stage,
                                          const struct stage_credential *credential,
                                          uint32_t *ret_id);

/* Limits the read barriers that wrong keys and log-ins cause. Only a barrier can tell them from new
 * ones, so each hello that the views don't admit yet counts for its address. */
struct stage_hello_limit {
    struct http_budget by_address;
};

void stage_hello_limit_init(struct stage_hello_limit *limit);
/* False: the hello gets no barriers. A credential that the views admit always passes, so wrong ones
 * lock nobody out who shares their address. */
bool stage_hello_limit_take(struct stage_hello_limit *limit, const struct node *node,
                            const char *channel, const struct stage_credential *credential,
                            const char *peer);

#endif
