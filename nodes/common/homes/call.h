/* Internal HTTP requests to a home of a partition. Front loop. */
#ifndef NODES_COMMON_HOMES_CALL_H
#define NODES_COMMON_HOMES_CALL_H

#include "nodes/common/role.h"

/* The answer of a node that does not serve the partition. It has done nothing. */
#define HOME_MISDIRECTED 421

struct home_request {
    uint32_t partition; /* of the homes, or HOMES_DIRECTORY. Partition p of a topic is also p. */
    const char *method; /* NULL: GET */
    const char *path;   /* with its query; copied */
    struct http_body *body; /* referenced; may be NULL */
    bool is_repeatable;     /* it may arrive twice; true for every GET */
    uint32_t try_ms;        /* for one home */
    uint32_t total_ms;      /* no try begins later; 0: each home is tried once */
    size_t response_max;
};

/* Asks this node if it serves the partition, and else the homes in their order. It goes on to the
 * next one after a refused connection or HOME_MISDIRECTED. A repeatable request also does so after
 * other failures and 503. When none is left, cb gets a negative status and no body. That is
 * WEIR_EUNKNOWN for a request other than GET that may have reached a home. cb runs in a later turn
 * of the loop, and the call is freed before. WEIR_ENOMEM. */
struct home_call;
int home_call(const struct node *node, const struct home_request *request, http_call_cb cb,
              void *data, struct home_call **ret_call);
/* cb does not run. May be NULL. */
void home_call_cancel(struct home_call *call);

/* For the route that answers: checks the secret, and that this node serves the partition. False: it
 * has answered. */
bool home_admits(const struct node *node, struct http_exchange *ex, uint32_t partition);

/* A name with this prefix (at most 16 characters) in a partition of the homes: a task of that name
 * is run by its homes. */
void home_name_in(const struct node *node, const char *prefix, uint32_t partition,
                  char ret_name[NAME_LEN_MAX + 1]);

#endif
