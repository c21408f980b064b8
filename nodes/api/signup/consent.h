/* Consent to the site's terms and privacy page at a sign-up. */
#ifndef NODES_API_SIGNUP_CONSENT_H
#define NODES_API_SIGNUP_CONSENT_H

#include "nodes/api/request.h"

/* Answers 400 if the site has one of these pages, and the member `consent` is not true. */
bool consent_require(struct api_request *req);
/* Stores for req->user which texts were accepted, if any. */
bool consent_store(struct api_request *req);

#endif
