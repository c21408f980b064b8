/* weir user password|reset|role|invite|setup-code|setup-link. */
#ifndef CLIENTS_CLI_ACCOUNT_H
#define CLIENTS_CLI_ACCOUNT_H

int user_password(int argc, char **argv);
int user_reset(int argc, char **argv);
int user_role(int argc, char **argv);
int user_invite(int argc, char **argv);
int user_setup_code(int argc, char **argv);
int user_setup_link(int argc, char **argv);

#endif
