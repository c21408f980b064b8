/* The relays that operators have added, and the hashes of their tokens. All are in one partition.
 * A token is `wr_<name>_<43 characters>`. Queries are as in accounts.h. */
#ifndef VIEWS_ACCOUNTS_RELAYS_H
#define VIEWS_ACCOUNTS_RELAYS_H

#include "proto/accounts.pb-c.h"
#include "views/accounts/accounts.h"

#define ACCOUNT_RELAYS_KEY       "*"
#define ACCOUNT_RELAYS_MAX       2000
#define ACCOUNT_RELAY_NAME_MAX   32  /* bytes, without NUL; also of a region */
#define ACCOUNT_RELAY_URL_MAX    191 /* the same */
#define ACCOUNT_RELAY_TOKEN_SIZE (3 + ACCOUNT_RELAY_NAME_MAX + 1 + 43 + 1)

/* A lower-case letter or a digit, then also '-', '_' and '.'. Pure. */
bool account_relay_name_valid(const char *name);
/* Makes a token for a valid name, and its hash. Pure. */
void account_relay_token_make(const char *name, const uint8_t random[ACCOUNT_RANDOM_SIZE],
                              char ret_token[ACCOUNT_RELAY_TOKEN_SIZE],
                              uint8_t ret_hash[ACCOUNT_HASH_SIZE]);
/* The name in a token; false: it is malformed. Pure. */
bool account_relay_token_name(const char *token, char ret_name[ACCOUNT_RELAY_NAME_MAX + 1]);

/* All relays, by name; a non-zero result of cb ends the walk and is returned. */
typedef int (*accounts_relay_cb)(void *data, const Weir__RelayAdd *relay);
int accounts_relays(struct views *views, accounts_relay_cb cb, void *data);
/* True for a relay that may carry protected channels. The name must be valid. */
bool accounts_relay_is_trusted(struct views *views, const char *name);
/* True for a relay that viewers should leave. The name must be valid. */
bool accounts_relay_is_drained(struct views *views, const char *name);
/* True for the token of a relay that was revoked. */
bool accounts_relay_was_revoked(struct views *views, const char *token);

#endif
