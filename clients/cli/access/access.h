/* The commands of `weir access`: users of the log, their rights and quotas. */
#ifndef CLIENTS_CLI_ACCESS_ACCESS_H
#define CLIENTS_CLI_ACCESS_ACCESS_H

#include "clients/cli/ask.h"
#include "proto/access_rule.h"

extern const struct cli_command cli_access_commands[];

int access_add(int argc, char **argv);
int access_password(int argc, char **argv);
int access_remove(int argc, char **argv);
int access_quota(int argc, char **argv);
int access_allow(int argc, char **argv);
int access_deny(int argc, char **argv);
int access_revoke(int argc, char **argv);
int access_list(int argc, char **argv);

/* Takes a user's name from the command line. A wrong one ends the process, as argp does. */
void access_take_user(struct argp_state *state, char **at, char *arg);
/* Stores the change, and waits until the connected nodes apply it. Counts the rules that its
 * filters have removed; `ret_n_removed` may be NULL. */
enum cli_exit access_send_change(struct ask *ask, const Weir__AccessChange *change,
                                 size_t *ret_n_removed);
/* Prints "USER: DONE", or both as JSON. */
enum cli_exit access_print_done(const struct cli_cluster *cluster, const char *user,
                                const char *done);

#endif
