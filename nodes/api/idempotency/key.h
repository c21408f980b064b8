/* The headers of docs/reference/http/idempotency.md. Pure; any thread. */
#ifndef NODES_API_IDEMPOTENCY_KEY_H
#define NODES_API_IDEMPOTENCY_KEY_H

#include <stdbool.h>

#define IDEMPOTENCY_KEY_MAX 255

/* A line for http_add_header. */
#define IDEMPOTENCY_STATUS(word) "Idempotency-Status: " word "\r\n"

/* Takes a string of RFC 9651, or the bare key. False: it is malformed. */
bool idempotency_key_parse(const char *header, char ret_key[IDEMPOTENCY_KEY_MAX + 1]);

#endif
