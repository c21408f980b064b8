/* Log-ins. Loop thread. */
#ifndef NODES_API_ACCOUNTS_SESSION_H
#define NODES_API_ACCOUNTS_SESSION_H

#include "nodes/api/endpoint.h"

#define SESSION_DAYS 30

/* Starts a log-in and answers with `answer` and the cookie; status 303 shows the account. `ex` NULL: the client has disconnected.
 * Owns `answer`. */
void session_start(struct api *api, struct http_exchange *ex, const char *user, int status,
                   json_t *answer);
/* The same for a token that exists already; "" deletes the cookie. */
void api_reply_session(struct http_exchange *ex, int status, json_t *answer, const char *user,
                       const char *token);
/* Answers 401 after a delay that grows with the failures of the address and of the account. */
void session_refuse(struct api *api, struct http_exchange *ex, const char *account,
                    const char *code, const char *text);
/* Waits until this node knows everything that was acknowledged about the accounts before, so that
 * old passwords fail at once. WEIR_ETIMEOUT and others: it does not reach the cluster. */
struct session_fresh {
    void *data;
    void (*cb)(void *data, int status);
    struct view_catch_up catch_up;
    struct api *api;
    char user[NAME_LEN_MAX + 1];
};
void session_fresh(struct api *api, struct session_fresh *req, const char *user,
                   void (*cb)(void *data, int status));
/* A user and the stored hash of the password, "" if there is none. WEIR_ENOTFOUND: no such user. */
int session_password(struct api *api, const char *name, struct account_user *ret_user,
                     char ret_hash[], size_t size);

#endif
