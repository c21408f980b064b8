/* The site's name, logo, colour and pages in its mails. They are read when a mail is sent. A site
 * that has none of them sends plain text, with the words as they are. Loop thread. */
#ifndef NODES_API_MAIL_MAIL_BRAND_H
#define NODES_API_MAIL_MAIL_BRAND_H

#include "nodes/api/mail/delivery.h"

/* Like smtp_transfer, for a mail without `sender` and `html`. NULL: out of memory. */
struct transfer *mail_brand_transfer(const struct node *node, struct transfer_lane *lane,
                                     const struct mail *mail);

#endif
