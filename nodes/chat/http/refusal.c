#include "nodes/chat/http/refusal.h"

#include <string.h>

#include "net/json/text.h"

/* Takes `failure`. */
static void respond_failure(struct http_exchange *ex, int status, json_t *failure)
{
    char *text = json_to_text(failure, JSON_COMPACT);
    json_decref(failure);
    http_respond(ex, status, "application/json", HTTP_OPEN,
                 text != NULL ? http_body_new((uint8_t *)text, strlen(text)) : NULL);
}

void chat_http_refuse(struct http_exchange *ex, int status, const char *code, const char *text)
{
    respond_failure(ex, status, json_pack("{s:s, s:s}", "error", code, "message", text));
}

bool chat_http_check_query(const struct endpoint_call *call)
{
    json_t *failure = NULL;
    if (!endpoint_query_fails(call, &failure)) {
        return true;
    }
    respond_failure(call->ex, 400, failure);
    return false;
}
