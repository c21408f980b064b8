/* Signed requests to a certificate authority (RFC 8555 sections 6 to 7.3). Calls block. */
#ifndef NET_ACME_SESSION_H
#define NET_ACME_SESSION_H

#include <jansson.h>

#include "base/bytes.h"
#include "base/error.h"

#define ACME_URL_SIZE  2048
#define ACME_SESSION_S 300 /* then every call fails with WEIR_ETIMEOUT */

struct acme_session {
    json_t *directory;

    /* The last answer */
    struct bytes body; /* ends with a NUL */
    json_t *json;      /* NULL: it is something else */
    char location[ACME_URL_SIZE];

    /* Internals */
    void *curl;
    const char *key;
    char account[ACME_URL_SIZE];
    char nonce[512]; /* "": used */
    long status;
    int64_t retry_after_s;
    int64_t deadline_ms;
};

/* Finds or creates the account of `key`, which accepts the authority's terms. The key is not
 * copied. Close the session also after a failure. */
int acme_session_open(struct acme_session *s, const char *directory_url, const char *key,
                      struct error *err);
void acme_session_close(struct acme_session *s);

/* `url` must not point into the last answer. WEIR_EUNAVAILABLE: no answer. WEIR_EBUSY: a rate
 * limit. WEIR_EPROTO: another refusal. */
int acme_session_read(struct acme_session *s, const char *url, struct error *err);
/* The same with a payload, whose reference it takes. NULL is WEIR_ENOMEM. */
int acme_session_post(struct acme_session *s, const char *url, json_t *payload, struct error *err);
/* Waits longer with each attempt, and at least as long as the last answer demands. */
int acme_session_pause(const struct acme_session *s, unsigned attempt, struct error *err);

/* "" for a member that is missing or no string. */
const char *acme_member(const json_t *object, const char *name);
/* The reason in a problem document, which may be NULL. */
const char *acme_problem_text(const json_t *problem);

#endif
