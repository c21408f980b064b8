/* The messages from a node to one page of a stage, in their order. A page that stops reading is
 * disconnected. Front loop. */
#ifndef NODES_SERVICES_STAGE_OUTLET_H
#define NODES_SERVICES_STAGE_OUTLET_H

#include <jansson.h>

#include "base/bytes.h"
#include "net/ws.h"

struct stage_outlet {
    struct ws_conn *socket; /* NULL: it sends nothing more */
    struct bytes frames;    /* that wait for the socket */
    json_t *state;          /* the last one; NULL: none */
};

void stage_outlet_init(struct stage_outlet *outlet, struct ws_conn *socket);
/* After the socket has closed. */
void stage_outlet_close(struct stage_outlet *outlet);

/* These take the reference. NULL stands for a failed allocation, and hangs up. */
void stage_outlet_send(struct stage_outlet *outlet, json_t *message);
/* Sends nothing if the state has not changed. */
void stage_outlet_send_state(struct stage_outlet *outlet, json_t *state);

/* Sends the error unless the socket is blocked, and hangs up. */
void stage_outlet_refuse(struct stage_outlet *outlet, const char *code, const char *text);
/* When the socket is writable again. */
void stage_outlet_flush(struct stage_outlet *outlet);

#endif
