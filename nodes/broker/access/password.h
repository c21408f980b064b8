/* Checks a password that a client has sent (SASL PLAIN) against its user's SCRAM keys.
 *
 * Deriving the keys takes milliseconds, so it runs in steps. A shard remembers a fingerprint of
 * each user's accepted password: when many clients reconnect at once, only the first one costs a
 * derivation. Loop thread. */
#ifndef NODES_BROKER_ACCESS_PASSWORD_H
#define NODES_BROKER_ACCESS_PASSWORD_H

#include "nodes/broker/access/access.h"

/* Erase it after use. */
struct access_password {
    char user[ACCESS_USER_SIZE];
    struct scram_keys keys; /* the user's; when the check is complete, the password's */
    struct scram_derivation derivation;
    uint8_t fingerprint[ACCESS_FINGERPRINT_SIZE];
    uint32_t slot; /* ACCESS_USERS_MAX: there is no such user */
};

/* Takes the client's message. WEIR_EPROTO. */
int access_password_begin(const struct broker *b, struct access_password *p, const uint8_t *message,
                          size_t len);
/* Works for a fraction of a millisecond. True: the check is complete. */
bool access_password_continue(const struct broker *b, struct access_password *p);
/* After a complete check. False: the name or the password is wrong. */
bool access_password_accept(struct broker *b, const struct access_password *p, const char *peer,
                            struct access_session *ret_session);

#endif
