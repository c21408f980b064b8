#include "clients/backup/source_ahead.h"

#include <stdlib.h>
#include <string.h>

static void on_answer(void *data, int status, struct http_body *body)
{
    struct early_call *early = data;
    early->call = NULL;
    early->body = status == 200 ? http_body_ref(body) : NULL;
    if (early->ended != NULL) {
        early->ended(early->data);
    }
}

void source_ahead_start(struct source_ahead *ahead, struct http_client *client,
                        const struct http_call_options *options)
{
    struct early_call *early = &ahead->calls[ahead->next++ % SOURCE_AHEAD];
    source_ahead_drop(early);
    early->path = strdup(options->path);
    if (early->path != NULL) {
        (void)http_call(client, options, on_answer, early, &early->call, NULL);
    }
}

struct early_call *source_ahead_find(struct source_ahead *ahead, const char *path)
{
    for (size_t i = 0; i < SOURCE_AHEAD; i++) {
        if (ahead->calls[i].path != NULL && strcmp(ahead->calls[i].path, path) == 0) {
            return &ahead->calls[i];
        }
    }
    return NULL;
}

void source_ahead_drop(struct early_call *early)
{
    if (early->call != NULL) {
        http_call_cancel(early->call);
    }
    http_body_unref(early->body);
    free(early->path);
    *early = (struct early_call){0};
}

void source_ahead_close(struct source_ahead *ahead)
{
    for (size_t i = 0; i < SOURCE_AHEAD; i++) {
        source_ahead_drop(&ahead->calls[i]);
    }
}
