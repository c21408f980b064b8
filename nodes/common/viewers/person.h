/* Tells viewers apart. A person is an account, else an address with a browser. Nodes and relays get
 * the same number for the same person. It is not verified: a false account counts like one more
 * browser. Pure; any thread. */
#ifndef NODES_COMMON_VIEWERS_PERSON_H
#define NODES_COMMON_VIEWERS_PERSON_H

#include <stdint.h>

/* The page names its account in this query parameter where its cookie does not count. */
#define PERSON_PARAMETER "viewer"

struct person_fields {
    const char *cookies, *named, *agent; /* may be NULL */
    const char *peer;
};
uint64_t person_of(const struct person_fields *fields);

struct http_exchange;
uint64_t person_of_request(struct http_exchange *ex);

#endif
