#include "nodes/api/field_error.h"

void api_field_error(struct api_request *req, const char *field, int status, const char *code,
                     const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    json_t *message = api_message(fmt, args);
    va_end(args);
    api_reply(req, status,
              json_pack("{s:s, s:o, s:s}", "error", code, "message", message, "field", field));
}
