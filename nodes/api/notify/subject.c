#include <stdlib.h>

#include "nodes/api/mail/mailer.h"
#include "nodes/api/notify/notifier.h"
#include "nodes/api/subject.h"

extern const struct endpoint api_notifications[], api_unsubscribe[];

static int start(struct api *api, struct error *err)
{
    int rc = mailer_new(api, &api->mailer, err);
    if (rc != 0) {
        return rc;
    }
    return notifier_new(api, &api->notifier, err);
}

static void stop(struct api *api)
{
    notifier_stop(api->notifier);
    mailer_stop(api->mailer);
}

static void release(struct api *api)
{
    notifier_free(api->notifier);
    free(api->mailer);
}

const struct api_subject api_subject_notify = {
    .endpoints = API_ENDPOINTS(api_notifications, api_unsubscribe),
    .start = start,
    .stop = stop,
    .release = release,
};
