/* The body of a webhook's request: the event itself, or a message for a chat service. Pure. */
#ifndef NODES_API_WEBHOOKS_FORMAT_H
#define NODES_API_WEBHOOKS_FORMAT_H

#include <jansson.h>

#include "base/bytes.h"

/* Stored: never renumber. */
enum webhook_format { WEBHOOK_JSON, WEBHOOK_DISCORD, WEBHOOK_SLACK, WEBHOOK_FORMATS };
extern const char *const webhook_format_names[WEBHOOK_FORMATS];

/* Appends the body. WEIR_ENOMEM, WEIR_ETOOBIG. */
int webhook_format_body(enum webhook_format format, const json_t *event, struct bytes *out);

#endif
