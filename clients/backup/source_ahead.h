/* Requests to a node that start before their answers are needed. Loop thread. */
#ifndef CLIENTS_BACKUP_SOURCE_AHEAD_H
#define CLIENTS_BACKUP_SOURCE_AHEAD_H

#include "clients/backup/source.h"
#include "net/http.h"

struct early_call {
    char *path;                /* NULL: unused */
    struct http_call *call;    /* NULL: it has ended */
    struct http_body *body;    /* NULL: it runs, or has failed */
    void (*ended)(void *data); /* may be set while it runs */
    void *data;
};

/* A zeroed one is empty. */
struct source_ahead {
    struct early_call calls[SOURCE_AHEAD];
    unsigned next;
};

/* Replaces the oldest one. A request that can't start is left out. */
void source_ahead_start(struct source_ahead *ahead, struct http_client *client,
                        const struct http_call_options *options);
/* NULL: there is none. */
struct early_call *source_ahead_find(struct source_ahead *ahead, const char *path);
void source_ahead_drop(struct early_call *early);
void source_ahead_close(struct source_ahead *ahead);

#endif
