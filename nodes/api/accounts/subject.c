#include "nodes/api/subject.h"
#include "nodes/api/accounts/hasher.h"
#include "nodes/api/accounts/mailboxes.h"
#include "nodes/api/accounts/setup.h"

static int start(struct api *api, struct error *err)
{
    int rc = hasher_new(api->node->env, &api->hasher, err);
    if (rc != 0) {
        return rc;
    }
    rc = mailbox_filler_new(api, &api->mailboxes, err);
    if (rc != 0) {
        return rc;
    }
    return setup_announcer_new(api, &api->setup_announcer, err);
}

static void stop(struct api *api)
{
    hasher_free(api->hasher);
    mailbox_filler_free(api->mailboxes);
    setup_announcer_free(api->setup_announcer);
}

const struct api_subject api_subject_accounts = {
    .start = start,
    .stop = stop,
};
