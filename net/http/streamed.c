#include "net/http/streamed.h"

#include <stdlib.h>
#include <string.h>

#include "net/http/internal.h"
#include "net/http/send_buffer.h"

bool http_method_is_safe(const char *method)
{
    return strcmp(method, "GET") == 0 || strcmp(method, "HEAD") == 0 ||
           strcmp(method, "OPTIONS") == 0;
}

const struct http_head *http_request_head(const struct http_exchange *ex)
{
    return &ex->head;
}

bool http_respond_streamed(struct http_exchange *ex, const struct http_streamed_answer *answer,
                           const struct http_flow_events *events)
{
    if (ex->piece_of != NULL) {
        http_respond(ex, answer->status, "", answer->headers, NULL);
        return false;
    }
    bool flows =
        ex->conn != NULL && answer->length > 0 && !exchange_is_bodiless(ex, answer->status);
    ex->abort_cb = NULL;
    if (flows) {
        ex->flow = malloc(sizeof(*ex->flow));
        if (ex->flow == NULL) {
            http_respond_text(ex, 503, "503 Service Unavailable: out of memory");
            return false;
        }
        *ex->flow = (struct http_flow){.events = *events, .left = answer->length};
    }
    /* The sender before this proxy sees only its reads, and gives up after a long pause. */
    if (flows && answer->length >= DOWNLOAD_BYTES && ex->conn->stream != NULL) {
        send_buffer_limit(ex->conn->stream);
    }
    const struct http_answer head = {.status = answer->status,
                                     .content_type = answer->content_type,
                                     .headers = answer->headers,
                                     .more = "",
                                     .len = answer->length};
    exchange_answer(ex, &head);
    return flows;
}
