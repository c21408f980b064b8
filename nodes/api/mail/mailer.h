/* Mails to users. A mail waits as a record in the topic `private`. The node that claims its task
 * sends it through mail.server, and erases the record. So it is sent at least once, also when the
 * mail server or a node was down; twice only if that node fails in between. A mail is given up
 * after three days, or when the server refuses its recipient or its text. Loop thread. */
#ifndef NODES_API_MAIL_MAILER_H
#define NODES_API_MAIL_MAILER_H

#include "nodes/api/mail/mail_words.h"
#include "nodes/api/request.h"

struct mailer;
/* The errors of mailer_new that follow from the configuration. */
int mailer_check(const struct config *config, struct error *err);
/* *ret_mailer is NULL without mail.server. */
int mailer_new(struct api *api, struct mailer **ret_mailer, struct error *err);
void mailer_stop(struct mailer *mailer); /* may be NULL; the role frees it later */

/* Starts to store the mail, and does not wait. The next wait of `req` includes it; `req` may be
 * NULL. Without mail.server, nothing happens. `language`, `key` and `values` are
 * those of mail_words_make. */
void mailer_start_queue(struct api *api, struct api_request *req, const char *to,
                        const char *language, const char *key, const struct mail_value *values);

#endif
