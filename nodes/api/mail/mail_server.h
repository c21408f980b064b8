/* The options mail.server and mail.from, as libcurl needs them. Pure; any thread. */
#ifndef NODES_API_MAIL_MAIL_SERVER_H
#define NODES_API_MAIL_MAIL_SERVER_H

#include "config/config.h"

struct mail_server {
    char url[3 * CONFIG_URL_MAX + 16];
    bool needs_tls; /* it has a password, which would leave this machine */
};
/* Takes [smtp[s]://][user[:password]@]host[:port]. User and password may contain any character, and
 * %XX for one. False: another scheme, no host, or a port that is no number. */
bool mail_server_parse(const char *text, struct mail_server *ret_server);

/* The address in "address" or "Name <address>". */
void mail_sender_address(const char *text, char ret_address[CONFIG_URL_MAX]);

#endif
