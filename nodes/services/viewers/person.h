/* Tells viewers apart. A person is an account, else the random name of a page, else an address with
 * a browser. Nodes and relays get the same number for the same person. It is not verified, so
 * nodes/upstream/crowds.h limits the persons of an address. Pure; any thread. */
#ifndef NODES_SERVICES_VIEWERS_PERSON_H
#define NODES_SERVICES_VIEWERS_PERSON_H

#include "nodes/upstream/crowds.h"

/* At a relay, the page names its account or its random name in this query parameter. */
#define PERSON_PARAMETER "viewer"
/* At its own address, this cookie has the random name. */
#define PERSON_COOKIE "weir_viewer"

struct person_fields {
    const char *cookies, *named, *agent; /* may be NULL */
    const char *peer;
};
struct person person_of(const struct person_fields *fields);

struct http_exchange;
struct person person_of_request(struct http_exchange *ex);

#endif
