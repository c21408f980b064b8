#include "nodes/site/clock.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

void site_clock_respond(struct http_exchange *ex, int64_t now_ms)
{
    char text[40];
    (void)snprintf(text, sizeof(text), "{\"now_ms\":%" PRId64 "}", now_ms);
    http_respond(ex, 200, "application/json", "Cache-Control: private, no-store\r\n" HTTP_OPEN,
                 http_body_copy(text, strlen(text)));
}
