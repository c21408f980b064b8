/* A user of the log, and a link's log-in as that user (docs/reference/protocol.md). Loop thread. */
#ifndef CLIENTS_LOG_USER_H
#define CLIENTS_LOG_USER_H

#include "base/env.h"
#include "proto/messages.h"

/* Name and password. Its links share the derived keys. */
struct link_user;
/* Copies both. WEIR_EINVAL, WEIR_ENOMEM. */
int link_user_new(const char *name, const char *password, struct link_user **ret_user,
                  struct error *err);
/* Erases the password. NULL is allowed. */
void link_user_free(struct link_user *user);

/* Free it with free(). The messages that it fills borrow from it. */
struct link_login;
/* NULL: no memory. */
struct link_login *link_login_begin(struct env *env, const struct link_user *user,
                                    Weir__AccessLogin *ret_first);
/* WEIR_EPROTO. */
int link_login_prove(struct link_login *login, struct link_user *user,
                     const Weir__AccessLogin *challenge, Weir__AccessLogin *ret_final);
/* Whether the broker has proven that it has the user's keys. */
bool link_login_trusts(const struct link_login *login, const Weir__BrokerWelcome *welcome);

#endif
