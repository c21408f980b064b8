/* The language of a user's mails: a code without a region, such as "de". Loop thread. */
#ifndef NODES_API_ACCOUNTS_LANGUAGE_H
#define NODES_API_ACCOUNTS_LANGUAGE_H

#include "nodes/api/request.h"

struct language {
    char code[4]; /* "": none */
};

struct language language_of_user(struct views *views, const struct account_user *user);
/* That of req->user, or else the first one of the request's Accept-Language. */
struct language language_of_request(const struct api_request *req);

#endif
