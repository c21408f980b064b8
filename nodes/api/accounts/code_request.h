/* A device's request to log in with a code, as the log has it.
 *
 *     WAITING --a user answers--> APPROVED --the device polls--> USED
 *                             \-> DENIED
 *
 * Each step takes the only place of a reservation (views/limits/reservations.h), whose item has the
 * step's data. So the fold decides between parallel requests on all nodes, and the entries expire
 * by themselves. The log has only keyed hashes of the two codes and of the device's address.
 *
 * The request waits for these functions. False: it is answered. */
#ifndef NODES_API_ACCOUNTS_CODE_REQUEST_H
#define NODES_API_ACCOUNTS_CODE_REQUEST_H

#include "nodes/api/accounts/device.h"
#include "nodes/api/request.h"

#define CODE_REQUEST_RULES  VIEW_RULES_16
#define CODE_REQUEST_LIFE_S 600
/* After its life, so that the next poll still gets an answer from the last seconds. */
#define CODE_REQUEST_GRACE_S 30

enum code_state { CODE_UNKNOWN, CODE_WAITING, CODE_APPROVED, CODE_DENIED, CODE_USED };

#define CODE_SESSION_DIGITS 14 /* they and the longest name fill an item */

struct code_request {
    enum code_state state; /* CODE_UNKNOWN also after the grace */
    char subject[SEAL_HASH_SIZE];
    char secret_hash[SEAL_HASH_SIZE]; /* of the device code */
    struct device device;
    bool is_of_this_network; /* it came from the address of the HTTP request that reads it */
    int64_t started_ms;
    /* Who has approved it: the user, and the start of the session's id. */
    char user[NAME_LEN_MAX + 1], session[CODE_SESSION_DIGITS + 1];
};

/* Reads it after a barrier. */
bool code_request_find(struct api_request *req, const char *user_code,
                       struct code_request *ret_request);
/* A user code is short, so another device code may lead to the same request. */
bool code_request_has_secret(const struct api_request *req, const struct code_request *request,
                             const char *device_code);

/* These three set req->verdict to VERDICT_LIMIT if another request has taken the step. */
bool code_request_start(struct api_request *req, const char *device_code);
/* In the name of req->who. The same session can repeat its answer. */
bool code_request_answer(struct api_request *req, const struct code_request *request,
                         bool approves);
bool code_request_use(struct api_request *req, const struct code_request *request);

#endif
