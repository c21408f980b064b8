/* What a notification says. Loop thread. */
#ifndef NODES_API_NOTIFY_TEXT_H
#define NODES_API_NOTIFY_TEXT_H

#include "nodes/api/notify/notifier.h"
#include "nodes/common/seal.h"

struct notify_text {
    char *push;                 /* JSON for the page's service worker */
    char topic[SEAL_CODE_SIZE]; /* of web push: a newer broadcast replaces an undelivered one */
    char channel[NAME_LEN_MAX + 1];
    uint64_t broadcast;
    struct notify_channel about;
};
/* False: out of memory. */
bool notify_text_make(struct api *api, const struct lifecycle_channel *channel,
                      struct notify_text *ret_text);
void notify_text_free(struct notify_text *text);
/* The whole mail for a user, and the address in `ret_to`; the caller frees it. NULL: the user has
 * no confirmed address, or out of memory. */
char *notify_text_mail(struct api *api, const struct notify_text *text, const char *user,
                       char *ret_to, size_t size);

#endif
