/* Sends the mails that wait in the topic `private`, through mail.server.
 *
 * A node first writes into the record that it sends this mail, and erases the record afterwards.
 * Other nodes take a mail over when its sender has been silent for MAILER_LEASE_MS. They look at new
 * mails one after the other, by their rank, so that no two take the same one. A mail is given up
 * after three days, or when the server refuses it for good. Loop thread; the transfer has its own. */
#ifndef NODES_API_NOTIFY_MAILER_H
#define NODES_API_NOTIFY_MAILER_H

#include "nodes/api/api.h"

#define MAILER_LEASE_MS 120000

struct mailer;
int mailer_new(struct api *api, struct mailer **ret_mailer, struct error *err);
/* A transfer in progress ends within seconds, and the role after it. May be NULL. */
void mailer_free(struct mailer *mailer);

#endif
