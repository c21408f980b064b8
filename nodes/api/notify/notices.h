/* Mails and pushes about a problem that an operator or an owner must solve, or about an invitation
 * to a stage. A full or frozen disk stops the log, so these are sent directly. Only this process
 * remembers who got one. Loop thread. */
#ifndef NODES_API_NOTIFY_NOTICES_H
#define NODES_API_NOTIFY_NOTICES_H

#include "nodes/api/api.h"

#define NOTICE_NAME_MAX 272

struct problem_notice {
    const char *key;   /* in mails.arb */
    const char *name;  /* of what has the problem */
    const char *path;  /* of the screen with the details */
    int64_t full_in_s; /* of a disk; -1: unknown */
    /* Tells notices with the same key and name apart. Up to 16 bytes; may be NULL. */
    const char *occasion;
    bool obeys_mail_setting; /* for a queued one: only users who want notifications get a mail */
};

struct problem_notices {
    struct api *api;
    struct memo sent;
    struct list sending;
    unsigned n_sending;
};

void problem_notices_init(struct problem_notices *all, struct api *api);
void problem_notices_close(struct problem_notices *all);
/* Repeat it while the cause lasts. The user's mailbox and each browser get it once a day. */
void problem_notices_offer(struct problem_notices *all, const struct problem_notice *notice,
                           const char *user);
void problem_notices_offer_to_operators(struct problem_notices *all,
                                        const struct problem_notice *notice);
/* For a notice that is not repeated: the request waits until its mails are in the log. `user` NULL:
 * all operators. */
bool problem_notices_queue(struct api_request *req, const struct problem_notice *notice,
                           const char *user);

#endif
