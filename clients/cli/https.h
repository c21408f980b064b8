/* What a relay shares with `weir https --for-relay FOLDER`. That command puts the certificate into
 * the relay's data folder (nodes/https.h), instead of sending it to nodes. */
#ifndef CLIENTS_CLI_HTTPS_H
#define CLIENTS_CLI_HTTPS_H

#include <stdbool.h>

/* In the data folder: one file for each open challenge, named by its token. */
#define HTTPS_RELAY_ANSWERS "answers"
#define HTTPS_TOKEN_MAX     127

/* True for base64url (RFC 8555 section 8.3), which is safe as the name of a file. */
bool https_is_token(const char *text);

#endif
