#include "nodes/api/subject.h"
#include "nodes/api/notify/notifier.h"

static int start(struct api *api, struct error *err)
{
    return notifier_new(api, &api->notifier, err);
}

static void stop(struct api *api)
{
    notifier_stop(api->notifier);
}

static void release(struct api *api)
{
    notifier_free(api->notifier);
}

const struct api_subject api_subject_notify = {.start = start, .stop = stop, .release = release};
