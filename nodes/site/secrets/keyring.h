/* Which of the configured keys encrypts personal data. The record `keys/site` of the topic
 * `private` decides: it holds the permanent key of hashes, sealed with the key in use. A node tries
 * accounts.key, accounts.old_key, cluster.secret and cluster.other_secret on it.
 *
 * So a node with a new key keeps using the old one until all nodes have the new one. Then the
 * record is sealed with the new key, and the other records follow (nodes/api/keys/). Front loop. */
#ifndef NODES_SITE_SECRETS_KEYRING_H
#define NODES_SITE_SECRETS_KEYRING_H

#include "nodes/runtime/role.h"
#include "nodes/site/secrets/seal.h"
#include "views/accounts/private.h"

#define KEYRING_NAME         "site"
#define KEYRING_ID_SIZE      9
#define KEYRING_PROBLEM_SIZE 512

enum keyring_state {
    KEYRING_UNKNOWN,    /* the view can't be read */
    KEYRING_UNRECORDED, /* there is no record yet */
    KEYRING_MISFIT,     /* no configured key opens the data */
    KEYRING_WAITING,    /* the key in use is not accounts.key yet */
    KEYRING_RESEALING,  /* it is, but some records may have an earlier key */
    KEYRING_CURRENT,
};

struct keyring {
    enum keyring_state state;
    struct seal seal;              /* usable in every state */
    uint8_t wanted[SEAL_KEY_SIZE]; /* of accounts.key, or without it of cluster.secret */
    char id[KEYRING_ID_SIZE];      /* of the record: the value for accounts.lost_key */
    bool has_data;                 /* keyring_check has found sealed records */
};

/* Reads one record. */
void keyring_load(const struct node *node, struct keyring *ret_keyring);
/* The same. Without the record, it also tries the keys on sealed records. */
void keyring_check(const struct node *node, struct keyring *ret_keyring);
/* True when this node's keys don't fit and the operator has not given the data up. The text names
 * the remedy. */
bool keyring_problem(const struct node *node, char ret_text[KEYRING_PROBLEM_SIZE]);
/* True when the views have the record, and no key of the configuration opens it. */
bool keyring_misfits(const struct config *config, struct views *views);
/* Writes the record: `key` is in use from then on. A failure shows in the next keyring_load. */
void keyring_store(const struct node *node, const uint8_t hash_key[SEAL_KEY_SIZE],
                   const uint8_t key[SEAL_KEY_SIZE], bool complete);

/* The kinds of records whose fields of type `bytes` are sealed, ended by 0. */
extern const Weir__PrivateRecord__BodyCase keyring_sealed_kinds[];
/* Field i of those; NULL: it has no more. */
ProtobufCBinaryData *keyring_sealed_field(const Weir__PrivateRecord *record, unsigned i);

/* The call `keys`. */
void keyring_serve(struct node *node);

#endif
