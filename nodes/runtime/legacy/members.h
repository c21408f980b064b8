/* Members before 0.4 do not name their roles. */
#ifndef NODES_RUNTIME_LEGACY_MEMBERS_H
#define NODES_RUNTIME_LEGACY_MEMBERS_H

#include <jansson.h>

#include "net/http.h"
#include "nodes/homes/members.h"

#define LEGACY_STORE_PATH "/internal/store/"
#define LEGACY_VIEWS_PATH "/internal/views"

/* Completes the facts from the answer to /internal/version, which is NULL if it was no JSON. */
void legacy_read_version(const json_t *answer, struct member_facts *facts);
/* The same from the status of a GET of LEGACY_STORE_PATH. */
void legacy_read_store_status(int status, struct member_facts *facts);

/* Adds the member `divided`, which commands of 0.3 need, to the answer of /internal/views. */
json_t *legacy_describe_views(const struct homes *homes, json_t *answer);

/* A route of 0.3 names a partition, but not their count. The number means the same channels only
 * when both nodes have the controller's table, which they then keep. The other node states that in
 * its answer to LEGACY_VIEWS_PATH. */
bool legacy_has_table(const struct homes *homes);
bool legacy_peer_has_table(const struct http_body *views);

#endif
