/* The option mail.server, as libcurl needs it. Pure; any thread. */
#ifndef NODES_API_NOTIFY_MAIL_SERVER_H
#define NODES_API_NOTIFY_MAIL_SERVER_H

#include "config/config.h"

struct mail_server {
    char url[3 * CONFIG_URL_MAX + 16];
    bool needs_tls; /* it has a password, which would leave this machine */
};
/* Takes [smtp[s]://][user[:password]@]host[:port]. User and password may contain any character, and
 * %XX for one. False: another scheme, or no host. */
bool mail_server_parse(const char *text, struct mail_server *ret_server);

#endif
