/* Keeps api->seal in step with the log, and carries out a change of accounts.key
 * (nodes/site/secrets/keyring.h).
 *
 *   unrecorded   any node writes the record, with the key that fits
 *   waiting      all nodes have the new key: the record is sealed with it
 *   resealing    all nodes use it: the other records follow, then the record says `complete`
 *
 * The last two steps need an answer from every node. Of the directory's homes with the role `api`,
 * the one with the lowest id takes them. Each can be repeated. Front loop. */
#ifndef NODES_API_KEYS_ROTATION_H
#define NODES_API_KEYS_ROTATION_H

#include "nodes/api/api.h"

struct rotation;

/* After the parts that derive keys from api->seal. */
int rotation_new(struct api *api, struct rotation **ret_rotation, struct error *err);
/* May be NULL. */
void rotation_free(struct rotation *rotation);

#endif
