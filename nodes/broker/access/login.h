/* What the log-ins of both protocols share. Any thread; no state. */
#ifndef NODES_BROKER_ACCESS_LOGIN_H
#define NODES_BROKER_ACCESS_LOGIN_H

#include "nodes/broker/access/session.h"

/* The same for every cause, so that it does not show which users exist. */
#define ACCESS_REFUSED "the user's name or password is wrong"

/* The keys to check a password against. A user without any gets false ones, which fit no password.
 * Their salt is the same on every broker, as a true one is. */
void access_login_keys(const struct access_table *t, const char *user, enum scram_hash hash,
                       struct scram_keys *ret_keys);
/* The peer, as from env_stream_peer, has proven `keys`. False: they are not the user's, or no
 * longer. */
bool access_login_accept(const struct access_table *t, const char *user, enum scram_hash hash,
                         const struct scram_keys *keys, const char *peer,
                         struct access_session *ret_session);
/* The session of a peer on a port that needs no log-in. */
void access_login_anonymous(const char *peer, struct access_session *ret_session);

/* Connections of users to one port of a shard. */
struct access_connections {
    unsigned of_user, of_all;
};
/* WEIR_EBUSY: the session would be one too many, beside the `others`. */
int access_login_check_connections(const struct access_session *s, struct access_connections others,
                                   struct access_connections most, struct error *err);

#endif
