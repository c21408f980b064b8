#include "nodes/api/subject.h"

#include <stdlib.h>

#include "nodes/api/mail/mailer.h"

static int start(struct api *api, struct error *err)
{
    return mailer_new(api, &api->mailer, err);
}

static void stop(struct api *api)
{
    mailer_stop(api->mailer);
}

static void release(struct api *api)
{
    free(api->mailer);
}

const struct api_subject api_subject_mail = {.start = start, .stop = stop, .release = release};
